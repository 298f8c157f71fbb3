package recovery

import (
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/scram"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
)

const (
	authorizerKey    = "authorizer.class.name"
	allowEveryoneKey = "allow.everyone.if.no.acl.found"
)

// securityKeys are the settings on which the warnings about users and ACLs depend.
var securityKeys = []string{
	authorizerKey, allowEveryoneKey, "sasl.mechanism.inter.broker.protocol", "sasl.mechanism.controller.protocol",
}

// nodeSettings holds the configurations that the nodes will start with, by node ID.
type nodeSettings map[int32]config.Node

// selectIDs returns the sorted IDs of the nodes that satisfy a condition.
func (s nodeSettings) selectIDs(satisfies func(*config.Node) bool) []int32 {
	return sliceutil.Filter(sliceutil.SortedKeys(s), func(id int32) bool { return satisfies(new(s[id])) })
}

// missingIDs returns those of ids that have no configuration.
func (s nodeSettings) missingIDs(ids []int32) []int32 {
	return sliceutil.Reject(ids, func(id int32) bool { return s[id].File != "" })
}

// lostProtectionWarnings returns the warnings about the users, ACLs and safety settings that a
// recovery without metadata loses. configs may lack some of the brokers. For partial, see
// [Options.PartialConfigs].
func lostProtectionWarnings(configs map[int32]config.Node, partial, brokers []int32) Sentences {
	known := nodeSettings{}
	withSecurity := nodeSettings{}
	for id, node := range configs {
		// A node without a file is only assumed to exist; see withAssumedBrokers.
		if node.File == "" {
			continue
		}
		known[id] = node
		if !slices.Contains(partial, id) && !slices.ContainsFunc(securityKeys, node.Unresolved) {
			withSecurity[id] = node
		}
	}

	warnings := slices.Concat(lostUserWarnings(withSecurity), lostACLWarnings(withSecurity))
	unknownBrokers := withSecurity.missingIDs(brokers)
	if len(unknownBrokers) > 0 {
		warnings.Addf("kraftctl cannot tell whether the configuration of %s depends on the lost SCRAM users, or "+
			"allows every client now that the ACLs are lost. To find out, pass each broker's configuration file "+
			"with -c and create the plan again.", text.Nodes("broker", unknownBrokers))
	}
	return append(warnings, minISRWarning(known, len(known.missingIDs(brokers)) > 0), uncleanElectionWarning(known),
		"flush.messages and flush.ms fall back to the brokers' log.flush.interval.* settings, and "+
			"max.message.bytes falls back to message.max.bytes.")
}

// lostUserWarnings returns a warning for each kind of connection between nodes that uses SCRAM.
func lostUserWarnings(nodes nodeSettings) Sentences {
	var warnings Sentences
	replicating := nodes.selectIDs(func(n *config.Node) bool {
		return n.IsBroker() && connectsWithSCRAM(n, n.InterBrokerListenerName)
	})
	if len(replicating) > 0 {
		warnings.Addf("REPLICATION WILL FAIL on %s, because it authenticates with a lost SCRAM user. Before you "+
			"start a broker, set sasl.mechanism.inter.broker.protocol to another mechanism, and enable that "+
			"mechanism on the inter-broker listener.", text.Nodes("broker", replicating))
	}

	registering := nodes.selectIDs(func(n *config.Node) bool {
		return n.IsBroker() && connectsWithSCRAM(n, n.ControllerListenerName())
	})
	if len(registering) > 0 {
		warnings.Addf("REGISTRATION WILL FAIL on %s, because it authenticates with a lost SCRAM user. Before you "+
			"start any node, set sasl.mechanism.controller.protocol to another mechanism, and enable that "+
			"mechanism on the controller listener.", text.Nodes("broker", registering))
	}
	return warnings
}

// connectsWithSCRAM reports whether a node uses SCRAM when it connects to a listener of another node.
func connectsWithSCRAM(n *config.Node, listener string) bool {
	settings, _, _ := n.ClientProperties(listener) // an unresolved password does not affect the mechanism
	_, isSCRAM := scram.Mechanisms[settings["sasl.mechanism"]]
	return isSCRAM && strings.HasPrefix(settings["security.protocol"], "SASL")
}

// lostACLWarnings describes what the authorizers decide when there are no ACLs.
func lostACLWarnings(nodes nodeSettings) Sentences {
	// Other authorizers may keep their rules outside the metadata log.
	usesACLs := func(n *config.Node) bool {
		class, _ := n.Text(authorizerKey)
		return strings.HasSuffix(class, ".StandardAuthorizer")
	}
	allowsEveryone := func(n *config.Node) bool {
		value, _ := n.ExplicitValue(allowEveryoneKey)
		return strings.EqualFold(strings.TrimSpace(value), "true")
	}

	var warnings Sentences
	if open := nodes.selectIDs(func(n *config.Node) bool { return usesACLs(n) && allowsEveryone(n) }); len(open) > 0 {
		warnings.Addf("EVERY CLIENT WILL HAVE FULL ACCESS, because the ACLs are lost and %s is true on %s. Block "+
			"the clients' network access until you have created the ACLs again.",
			allowEveryoneKey, text.Nodes("node", open))
	}
	closed := nodes.selectIDs(func(n *config.Node) bool { return usesACLs(n) && !allowsEveryone(n) })
	if len(closed) > 0 {
		warnings.Addf("The ACLs are lost, so the authorizer on %s will deny everyone except super users. Before "+
			"you start any node, make sure that super.users has the principals of all brokers and controllers, and "+
			"of the client that will create the ACLs again.", text.Nodes("node", closed))
	}
	return warnings
}

// minISRWarning names the value to which min.insync.replicas falls back. The leader of a
// partition applies its own value, so the lowest value of any broker counts.
func minISRWarning(nodes nodeSettings, hasUnknownBrokers bool) string {
	var values []int64
	for _, id := range nodes.selectIDs((*config.Node).IsBroker) {
		value, isValid := new(nodes[id]).Int(facts.MinISR)
		if !isValid || new(nodes[id]).Unresolved(facts.MinISR) {
			hasUnknownBrokers = true
			continue
		}
		values = append(values, value)
	}

	const consequence = " With 1, Kafka acknowledges an acks=all write that only one replica has."
	const subject = "The " + facts.MinISR + " of your topics falls back to "
	switch {
	case slices.Contains(values, 1):
		return subject + "1." + consequence
	case hasUnknownBrokers || len(values) == 0:
		return subject + "the value in the brokers' configuration files, which is 1 by default." + consequence
	default:
		return subject + strconv.FormatInt(slices.Min(values), 10) + ", the value in the brokers' configuration files."
	}
}

// uncleanElectionWarning names the value to which unclean.leader.election.enable falls back. The
// active controller applies its own value.
func uncleanElectionWarning(nodes nodeSettings) string {
	const subject = facts.Unclean + " falls back to "
	controllers := nodes.selectIDs((*config.Node).IsController)
	enabling := nodes.selectIDs(func(n *config.Node) bool { return n.IsController() && n.Bool(facts.Unclean) })
	isUnresolved := func(id int32) bool {
		// A backup keeps the text of an unresolved reference, but not its config provider.
		value, _ := new(nodes[id]).ExplicitValue(facts.Unclean)
		return new(nodes[id]).Unresolved(facts.Unclean) || strings.Contains(value, "${")
	}

	switch {
	case len(enabling) > 0:
		return subject + "true, the value on " + text.Nodes("controller", enabling) + ". A replica that lacks " +
			"records can then become the leader. Set the value to false before you start a controller."
	case len(controllers) == 0 || slices.ContainsFunc(controllers, isUnresolved):
		return subject + "the value in the controllers' configuration files, which is false by default."
	default:
		return subject + "false."
	}
}
