package connection

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// An authorizer holds the settings of a node's authorizer, which no listener can override.
type authorizer struct {
	class         Setting
	isStandard    bool
	superUsers    []string
	isListUnknown bool // super.users has a reference
	allowEveryone Setting
}

func readAuthorizer(n *config.Node) authorizer {
	return authorizer{
		class:         nodeSetting(n, config.AuthorizerKey),
		isStandard:    n.UsesStandardAuthorizer(),
		superUsers:    n.SuperUsers(),
		isListUnknown: nodeSetting(n, config.SuperUsersKey).IsUnknown,
		allowEveryone: nodeSetting(n, AllowEveryoneKey),
	}
}

// mayAllowEveryone reports whether the authorizer allows all access to a resource without ACLs, or
// whether that is unknown.
func (a authorizer) mayAllowEveryone() bool {
	return a.allowEveryone.IsUnknown || strings.EqualFold(a.allowEveryone.Value, "true")
}

// findPrincipal returns the principal that the server assigns to the client, or "" if it is unknown.
// isSubject is true if the principal certainly derives from the subject of the client's certificate.
//
// Source: DefaultKafkaPrincipalBuilder.
func findPrincipal(client *Client, server *Server, stores *Stores) (principal string, isSubject bool) {
	builder := server.principalBuilder
	if builder.IsUnknown || builder.Value != "" && !strings.HasSuffix(builder.Value, ".DefaultKafkaPrincipalBuilder") {
		return "", false
	}

	if client.UsesSASL() {
		if user := client.Username(); user != "" {
			return userPrefix + user, false
		}
		return "", false
	}

	clientAuth := server.ClientAuth().Value
	if !client.UsesTLS() || clientAuth == "none" || client.Keystore == Missing {
		return config.Anonymous, false
	}

	switch {
	case server.mappingRules.IsUnknown || clientAuth == "":
		return "", false
	case stores == nil || mayConnectAnonymously(server, stores):
		return "", clientAuth == "required"
	case stores.ClientPrincipal == "" || stores.ClientPrincipal == config.Anonymous:
		return stores.ClientPrincipal, true
	}

	if name := server.mapSubject(stores.ClientPrincipal); name != "" {
		return userPrefix + name, true
	}
	return "", false
}

const userPrefix = "User:"

// MapsSubjects reports whether the server has rules that change the subjects of certificates.
func (s *Server) MapsSubjects() bool {
	return s.mappingRules.IsSet && s.mappingRules.Value != "DEFAULT"
}

// mapSubject is [config.MapSubject] with the server's rules, for a principal such as User:CN=kafka1.
// It returns "" if no rule matches, or if the rules cannot be evaluated.
func (s *Server) mapSubject(principal string) string {
	subject := strings.TrimPrefix(principal, userPrefix)
	if !s.MapsSubjects() {
		return subject
	}
	name, _ := config.MapSubject(s.mappingRules.Value, subject)
	return name
}

// mayBeSuperUser reports whether a principal that is not known can be one of the super users.
func (s *Server) mayBeSuperUser(isSubject bool) bool {
	if !isSubject {
		return len(s.authorizer.superUsers) > 0
	}

	return slices.ContainsFunc(s.authorizer.superUsers, func(user string) bool {
		if !strings.Contains(user, "=") {
			return s.MapsSubjects()
		}

		// The entry is a subject. If the rules reduce it to a short name, the entry matches no client.
		name := s.mapSubject(user)
		return name == "" || strings.Contains(name, "=")
	})
}

// checkAuthorization checks that the server allows the client ClusterAction, which nodes need for votes,
// registrations, heartbeats and replication.
func (r *Result) checkAuthorization(facts Facts) {
	server := &r.Server.End
	a := r.Server.authorizer

	var isSubject bool
	r.Principal, isSubject = findPrincipal(r.Client, r.Server, facts.Stores)

	switch {
	case a.class.IsUnknown:
		r.doubt(StepAuthorization, UnknownValue, server, config.AuthorizerKey)
	case a.class.Value == "":
		// Without an authorizer, everything is allowed.
	case !a.isStandard && !r.isFromControllerToACLAuthorizer():
		r.doubt(StepAuthorization, UsesPlugin, server, config.AuthorizerKey)
	case slices.Contains(a.superUsers, r.Principal):
	case a.isListUnknown:
		r.doubt(StepAuthorization, UnknownValue, server, config.SuperUsersKey)
	case r.Principal == "" && r.Server.mayBeSuperUser(isSubject):
		r.doubt(StepAuthorization, UnknownPrincipal, server, config.SuperUsersKey)
	case r.Kind == BetweenVoters:
		// Until there is a leader, StandardAuthorizer cannot load the ACLs, and accepts only super users,
		// even with allow.everyone.if.no.acl.found=true (seen on 4.3.1).
		r.fail(StepAuthorization, NotSuperUser, server, config.SuperUsersKey)
	default:
		r.checkACLs(facts.Metadata)
	}
}

// isFromControllerToACLAuthorizer reports whether a dedicated controller connects to a ZooKeeper broker
// with Kafka's own authorizer, which treats super users as StandardAuthorizer does. Connections between
// such brokers are not predicted, because they already work with the ACLs in ZooKeeper.
func (r *Result) isFromControllerToACLAuthorizer() bool {
	client := r.Client.Node
	return client.IsController() && !client.IsBroker() && r.Server.Node.IsZooKeeperBroker() &&
		r.Server.authorizer.class.Value == "kafka.security.authorizer.AclAuthorizer"
}

// checkACLs checks the permission of a client that is not a super user. It assumes that the client's host
// matches every ALLOW rule, and no DENY rule for a single host.
//
// Source: StandardAuthorizerData.authorize.
func (r *Result) checkACLs(metadata *image.Image) {
	server := &r.Server.End
	if metadata == nil {
		reason := NotSuperUser
		if r.Server.authorizer.mayAllowEveryone() {
			reason = NeedsMetadata
		}
		r.doubt(StepAuthorization, reason, server, config.SuperUsersKey)
		return
	}

	var hasClusterACL, isAllowed, isDenied bool
	for _, acl := range metadata.ACLs {
		if coversCluster(acl) {
			hasClusterACL = true
			isAllowed = isAllowed || acl.Permission == "ALLOW" && covers(acl, r.Principal)
			isDenied = isDenied || DeniesClusterAction(acl, r.Principal)
		}
	}

	// allow.everyone.if.no.acl.found applies only to a resource without any ACL.
	switch {
	case !hasClusterACL && r.Server.authorizer.allowEveryone.IsUnknown:
		r.doubt(StepAuthorization, UnknownValue, server, AllowEveryoneKey)
	case !hasClusterACL && r.Server.authorizer.mayAllowEveryone():
	case !hasClusterACL:
		r.fail(StepAuthorization, NotSuperUser, server, config.SuperUsersKey)
	case r.Principal == "":
		r.doubt(StepAuthorization, UnknownPrincipal, server, config.SuperUsersKey)
	case isDenied || !isAllowed:
		r.fail(StepAuthorization, DeniedByACLs, server, config.SuperUsersKey)
	}
}

// DeniesClusterAction reports whether acl denies ClusterAction to principal, which overrides every ALLOW
// rule. It ignores a rule for a single host, because a node's address is not known.
func DeniesClusterAction(acl *image.ACL, principal string) bool {
	return acl.Permission == "DENY" && acl.Host == "*" && coversCluster(acl) && covers(acl, principal)
}

// coversCluster reports whether an ACL applies to the cluster resource.
func coversCluster(acl *image.ACL) bool {
	return acl.ResourceType == "CLUSTER" && acl.PatternType == "LITERAL"
}

// covers reports whether an ACL applies to the ClusterAction operation of principal.
func covers(acl *image.ACL, principal string) bool {
	coversOperation := acl.Operation == "ALL" || acl.Operation == "CLUSTER_ACTION"
	return coversOperation && (acl.Principal == principal || acl.Principal == "User:*")
}
