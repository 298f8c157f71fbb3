package validate

import (
	"cmp"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
)

// This file has the rules about authorizers and super users.

// standardAuthorizer is the authorizer that stores ACLs in the KRaft metadata log.
const standardAuthorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"

// ZooKeeperAuthorizerName returns the simple name of an authorizer class, and reports whether
// the class is one of Kafka's authorizers that store ACLs in ZooKeeper.
func ZooKeeperAuthorizerName(class string) (name string, needsZooKeeper bool) {
	name = afterLast(class, '.')
	isKafkaClass := strings.HasPrefix(class, "kafka.security.auth")
	hasZooKeeperName := name == "AclAuthorizer" || name == "SimpleAclAuthorizer"
	return name, isKafkaClass && hasZooKeeperName
}

// checkZooKeeperAuthorizer reports a ZooKeeper-based authorizer on a KRaft node.
func checkZooKeeperAuthorizer(n *node, r *Rule) {
	if name, needsZooKeeper := ZooKeeperAuthorizerName(n.text(authorizerKey)); n.kraft && needsZooKeeper {
		r.at(n, authorizerKey, "%s stores ACLs in ZooKeeper and does not work on a KRaft node", name).
			edit(finding.SetValue, authorizerKey, standardAuthorizer)
	}
}

// authorizer returns the authorizer class of a node as a [trait].
func authorizer(n *node) string {
	if n.zkBroker {
		return "" // the broker keeps a ZooKeeper-based authorizer until it has migrated
	}
	return n.valueTrait(authorizerKey)
}

// checkAuthorizerDiffers reports nodes whose authorizer differs from that of the majority.
func checkAuthorizerDiffers(c *cluster, r *Rule) {
	r.reportOptionalDifference(c, authorizer, func(*node) string { return authorizerKey })
}

// checkAuthorizerOnPlaintext reports listeners whose clients the authorizer cannot tell apart.
func checkAuthorizerOnPlaintext(n *node, r *Rule) {
	if n.valueTrait(authorizerKey) != none {
		r.reportExposed(n, n.listeners, "PLAINTEXT",
			"the authorizer treats every client of listener %s as User:ANONYMOUS")
	}
}

// checkAuthorizerMissing reports nodes that authenticate clients but do not authorize
// their requests.
func checkAuthorizerMissing(n *node, r *Rule) {
	if n.IsSet(authorizerKey) {
		return
	}

	for _, e := range n.listeners {
		_, clientAuth := n.listenerSetting(e.Name, "ssl.client.auth")
		usesMutualTLS := e.Protocol == "SSL" && strings.EqualFold(clientAuth, "required")
		if n.usesSASL(e.Name) || usesMutualTLS {
			r.at(n, authorizerKey, "listener %s authenticates clients, but authorizer.class.name is not set", e.Name)
		}
	}
}

// checkAllowEveryone reports nodes that allow any access to resources without ACLs.
func checkAllowEveryone(n *node, r *Rule) {
	const key = "allow.everyone.if.no.acl.found"
	if value, _ := n.ExplicitValue(key); strings.EqualFold(value, "true") {
		r.at(n, key, "allow.everyone.if.no.acl.found is true").edit(finding.DeleteKey, key, "")
	}
}

// superUsers returns the super users of a node as a [trait]. They are compared only on
// nodes that have an authorizer.
func superUsers(n *node) string {
	class := authorizer(n)
	hasAuthorizer := class != "" && class != none
	if !hasAuthorizer || n.isUnknown(superUsersKey) {
		return ""
	}
	return cmp.Or(asSet(java.List(n.text(superUsersKey), ";")), none)
}

// checkSuperUsersDiffer reports nodes whose super users differ from those of the majority.
func checkSuperUsersDiffer(c *cluster, r *Rule) {
	r.reportDifference(c, superUsers, superUsersKey, "super.users differs from other nodes")
}

// commaBeforePrincipal matches a comma that is followed by a principal type, as in
// "User:a,User:b". It does not match in a distinguished name such as "User:CN=a,OU=b".
var commaBeforePrincipal = text.LazyRegexp(`,\s*[A-Za-z]+:`)

// checkSuperUsersSeparator reports super users that are separated by commas.
func checkSuperUsersSeparator(n *node, r *Rule) {
	value, ok := n.ExplicitValue(superUsersKey)
	if !ok || !commaBeforePrincipal().MatchString(value) {
		return
	}

	fixed := commaBeforePrincipal().ReplaceAllStringFunc(value, func(match string) string {
		return ";" + strings.TrimLeft(match, ", \t")
	})

	r.at(n, superUsersKey, "super.users is separated by commas instead of semicolons").
		edit(finding.SetValue, superUsersKey, fixed)
}
