package image

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// This file replays the records for ACLs, SCRAM credentials and delegation tokens.
// Decoded strings and byte slices alias the read buffer, so the image stores copies.

func (b *Builder) addACL(r *metadata.AccessControlEntryRecord) {
	b.img.ACLs[r.Id] = &ACL{
		ID:           r.Id,
		ResourceType: EnumName(ResourceTypes, r.ResourceType),
		ResourceName: b.intern(r.ResourceName),
		PatternType:  EnumName(PatternTypes, r.PatternType),
		Principal:    b.intern(r.Principal),
		Host:         b.intern(r.Host),
		Operation:    EnumName(Operations, r.Operation),
		Permission:   EnumName(Permissions, r.PermissionType),
	}
}

func (b *Builder) removeACL(r *metadata.RemoveAccessControlEntryRecord) {
	if b.img.ACLs[r.Id] == nil {
		b.reportSkipped(UnknownACL, "/acls/"+r.Id.String(),
			"tried to remove ACL %s, which does not exist", r.Id.String())
		return
	}
	delete(b.img.ACLs, r.Id)
}

func (b *Builder) putCredential(r *metadata.UserScramCredentialRecord) {
	b.img.Users[User{Name: strings.Clone(r.Name), Mechanism: r.Mechanism}] = &Credential{
		Salt:       slices.Clone(r.Salt),
		StoredKey:  slices.Clone(r.StoredKey),
		ServerKey:  slices.Clone(r.ServerKey),
		Iterations: r.Iterations,
	}
}

func (b *Builder) putToken(r *metadata.DelegationTokenRecord) {
	t := &Token{
		ID:        strings.Clone(r.TokenId),
		Owner:     b.intern(r.Owner),
		Requester: b.intern(r.Requester),
		Renewers:  sliceutil.Map(r.Renewers, b.intern),
		Issued:    Timestamp(r.IssueTimestamp),
		Max:       Timestamp(r.MaxTimestamp),
		Expires:   Timestamp(r.ExpirationTimestamp),
	}
	b.img.Tokens[t.ID] = t
}
