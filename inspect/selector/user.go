package selector

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// userPrefix turns the name of a user into a principal.
const userPrefix = "User:"

// allUsers is the principal of an ACL that applies to every user.
const allUsers = userPrefix + wildcard

// userEntity is the type of entity that a quota has for a user.
const userEntity = "user"

// UserName returns the name of a user that is given as a name or as a principal, such as User:alice.
func UserName(user string) string { return strings.TrimPrefix(user, userPrefix) }

// MatchUser is like [MatchName] for a user. Both arguments can be a name or a principal.
func MatchUser(pattern, user string) bool { return MatchName(UserName(pattern), UserName(user)) }

// CoversUser reports whether an ACL for principal applies to a user that matches pattern.
func CoversUser(principal, pattern string) bool {
	return principal == allUsers || MatchUser(pattern, principal)
}

// QuotaCoversUser reports whether entity has the default user or a user that matches pattern.
func QuotaCoversUser(entity []image.QuotaEntity, pattern string) bool {
	return slices.ContainsFunc(entity, func(e image.QuotaEntity) bool {
		return e.Type == userEntity && (e.Default || MatchUser(pattern, *e.Name))
	})
}

// TokenConcernsUser reports whether a user that matches pattern owns, has requested or can renew token.
func TokenConcernsUser(token *image.Token, pattern string) bool {
	r := metadata.DelegationTokenRecord{Owner: token.Owner, Requester: token.Requester, Renewers: token.Renewers}
	return ConcernsUser(&r, pattern)
}

// ConcernsUser reports whether rec is a credential, token, ACL or quota of a user that matches pattern.
// A quota of the default user, whose name is null, concerns every user.
func ConcernsUser(rec metadata.Record, pattern string) bool {
	matches := func(user string) bool { return MatchUser(pattern, user) }
	switch r := rec.(type) {
	case *metadata.UserScramCredentialRecord:
		return matches(r.Name)
	case *metadata.RemoveUserScramCredentialRecord:
		return matches(r.Name)
	case *metadata.DelegationTokenRecord:
		return matches(r.Owner) || matches(r.Requester) || slices.ContainsFunc(r.Renewers, matches)
	case *metadata.AccessControlEntryRecord:
		return CoversUser(r.Principal, pattern)
	case *metadata.AccessControlRecord:
		return CoversUser(r.Principal, pattern)
	case *metadata.ClientQuotaRecord:
		return slices.ContainsFunc(r.Entity, func(e metadata.QuotaEntity) bool {
			return e.EntityType == userEntity && (!e.EntityName.Valid || matches(e.EntityName.String))
		})
	}
	return false
}
