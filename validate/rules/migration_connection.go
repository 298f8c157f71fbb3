package rules

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/connection"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/model"
)

// This file checks the connection from a migrating controller to the ZooKeeper brokers. The controller
// opens it with its own inter-broker settings, as a follower would (ControllerChannelManager).

// MigrationBrokerUnreachable reports a migrating controller that cannot connect to a ZooKeeper broker.
var MigrationBrokerUnreachable = &model.Rule{
	Rule:         failure("migration-broker-unreachable"),
	Range:        release.Migrating,
	CheckCluster: checkMigrationBrokerUnreachable,
}

func checkMigrationBrokerUnreachable(c *model.Cluster, r *model.Rule) {
	for _, n := range c.Controllers {
		results := connectInCluster(n, c)
		found, ok := findUnreachableBroker(r, results)
		if !ok {
			continue
		}

		f := r.Report(n, found.Key, "%s", found.Message)
		f.Severity = found.Severity
		f.Evidence = found.Evidence
		f.Why = found.Why
		f.Fix = found.Fix

		// The files do not show the principal of a certificate, so that denial remains a warning.
		denied, _ := sliceutil.Find(results, mayDenyController)
		switch {
		case found.Severity != finding.Warning:
		case found.Key != config.SuperUsersKey:
			f.ErrorUnless("you start the controller with a JAAS file")
		case denied.Principal != "":
			f.ErrorUnless("an ACL allows ClusterAction for the controllers")
		}
	}
}

// connectInCluster is [ConnectByFiles] for a controller of c.
func connectInCluster(controller *model.Node, c *model.Cluster) []connection.Result {
	return ConnectByFiles(controller.Node, sliceutil.Map(c.Nodes, func(n *model.Node) *config.Node { return n.Node }))
}

// ConnectsToBroker reports whether controller is migrating and broker runs in ZooKeeper mode.
func ConnectsToBroker(controller, broker *config.Node) bool {
	return controller.IsController() && controller.Bool(config.MigrationKey) && broker.IsZooKeeperBroker()
}

// ConnectByFiles predicts the connections from a migrating controller to the ZooKeeper brokers among
// nodes, from the configurations alone.
func ConnectByFiles(controller *config.Node, nodes []*config.Node) []connection.Result {
	var results []connection.Result
	for _, broker := range nodes {
		if ConnectsToBroker(controller, broker) {
			client, server := connection.Ends(controller, broker, connection.ToBroker)
			results = append(results, connection.Connect(client, server, connection.ToBroker, connection.Facts{}))
		}
	}
	return results
}

// FindUnreachableBroker returns a finding without a place if one of a controller's connections to the
// ZooKeeper brokers fails. The finding is a warning if a JAAS file or an ACL could make the
// connection work.
func FindUnreachableBroker(results []connection.Result) (finding.Finding, bool) {
	return findUnreachableBroker(MigrationBrokerUnreachable, results)
}

// findUnreachableBroker takes the rule as an argument, because the rule's own check cannot refer to it.
func findUnreachableBroker(rule *model.Rule, results []connection.Result) (finding.Finding, bool) {
	var doubtful finding.Finding
	for _, r := range results {
		if r.Failure != nil && !isFaultOfServerAlone(r) {
			return describeUnreachableBroker(rule, r, *r.Failure, "cannot"), true
		}

		// If the broker's entry is in a JAAS file, the controller's entry probably is too.
		for _, doubt := range r.Doubts {
			if doubt.Reason == connection.LoginMissing && doubt.At == &r.Client.End && r.Server.Node.IsSet(doubt.Key) {
				doubtful = describeUnreachableBroker(rule, r, doubt, "may be unable to")
				doubtful.Severity = finding.Warning
			}
		}
	}
	if doubtful.Rule != "" {
		return doubtful, true
	}

	if r, isDenied := sliceutil.Find(results, mayDenyController); isDenied {
		return describeDeniedController(rule, r), true
	}
	return finding.Finding{}, false
}

// mayDenyController reports whether the files suggest that a ZooKeeper broker denies ClusterAction to the
// controller. The ACLs are in ZooKeeper, so that is never certain.
func mayDenyController(r connection.Result) bool {
	dependsOnSuperUsers := slices.ContainsFunc(r.Doubts, func(o connection.Obstacle) bool {
		return o.Reason == connection.NotSuperUser || o.Reason == connection.UnknownPrincipal
	})
	if !dependsOnSuperUsers {
		return false
	}
	if r.Principal == "" {
		return len(superUsersOnlyOnController(r)) > 0
	}

	// The brokers are in service, so an ACL allows the principal with which they replicate.
	follower := connection.NewClient(r.Server.Node, connection.ToBroker)
	return r.Principal != connection.Authorize(follower, r.Server, connection.ToBroker, connection.Facts{}).Principal
}

// superUsersOnlyOnController returns the controller's super users that the broker lacks. Voters must be
// each other's super users, so these probably include the controller's own principal.
func superUsersOnlyOnController(r connection.Result) []string {
	return sliceutil.Reject(r.Client.Node.SuperUsers(), func(user string) bool {
		return config.HasReference(user) || user == config.Anonymous ||
			slices.Contains(r.Server.Node.SuperUsers(), user)
	})
}

// describeDeniedController returns the warning for a connection for which [mayDenyController] is true.
func describeDeniedController(rule *model.Rule, r connection.Result) finding.Finding {
	broker := nameZooKeeperBroker(r.Server.Node)
	evidence := fmt.Sprintf("the controller connects as %s, which is not in super.users on %s", r.Principal, broker)
	if r.Principal == "" {
		evidence = fmt.Sprintf("super.users has %s on the controller, but not on %s",
			strings.Join(superUsersOnlyOnController(r), ";"), broker)
	}

	f := rule.Finding(finding.Place{}, "%s may deny the requests of the migrating controller", broker).
		WithEvidence(evidence)
	f.Severity = finding.Warning
	f.Key = config.SuperUsersKey
	f.Why = "Unless an ACL allows the controller ClusterAction, the ZooKeeper brokers will receive no metadata " +
		"after the controller takes over, and writes will fail."
	f.Fix = finding.Fixf("Add the principal of each controller to super.users on every node, including the " +
		"ZooKeeper brokers.")
	if r.Principal == "" {
		f.Fix = finding.Fixf("Use the same super.users on every node, including the ZooKeeper brokers. The list " +
			"must have the principal of each controller.")
	}
	if r.Principal == config.Anonymous {
		f.Fix = finding.Fixf("Give each controller a keystore for listener %s.", r.Client.Listener).Then(f.Fix)
	}
	f.Fix = f.Fix.Thenf("Restart the changed nodes one at a time.")
	return f
}

func nameZooKeeperBroker(n *config.Node) string {
	if n.NodeID < 0 {
		return "a ZooKeeper broker"
	}
	return fmt.Sprint("broker ", n.NodeID)
}

// isFaultOfServerAlone reports whether the server lacks a keystore or a JAAS entry. No setting of the client
// can correct that, and the checks of the server report it.
func isFaultOfServerAlone(r connection.Result) bool {
	isIncomplete := r.Failure.Reason == connection.KeystoreMissing || r.Failure.Step == connection.StepLogin
	return isIncomplete && r.Failure.At == &r.Server.End
}

func describeUnreachableBroker(
	rule *model.Rule, r connection.Result, o connection.Obstacle, verb string,
) finding.Finding {
	broker := nameZooKeeperBroker(r.Server.Node)
	x := Explain(r, o, "the controller", broker)
	if o.Step == connection.StepListener {
		x.Detail = fmt.Sprintf("%s selects listener %s on the controller, but %s does not advertise that listener",
			config.InterBrokerKey, r.Client.Listener, broker)
	}

	f := rule.Finding(finding.Place{}, "the migrating controller %s connect to %s: %s", verb, broker, x.Cause).
		WithEvidence(x.Detail)
	f.Key = o.Key
	f.Fix = finding.Lines(x.Fix)

	// The brokers are in service, so the controller must adapt to them.
	settingSteps := []connection.Step{
		connection.StepListener, connection.StepProtocol, connection.StepMechanism, connection.StepLogin,
	}
	if slices.Contains(settingSteps, o.Step) && o.Reason != connection.LoginInvalid {
		f.Fix = adoptInterBrokerSettings(r.Client, connection.NewClient(r.Server.Node, connection.ToBroker)).
			Or(finding.Fixf("Copy the inter-broker listener's name, protocol and SASL settings from %s.", broker))
	}
	return f
}

// adoptInterBrokerSettings returns the edits after which the controller connects as the broker does. The
// fix is empty if the broker's settings are unknown.
func adoptInterBrokerSettings(controller, broker *connection.Client) finding.Fix {
	n := controller.Node
	name, protocol, mechanism := broker.Listener, broker.Protocol.Value, broker.Mechanism.Value
	if name == "" || protocol == "" || broker.UsesSASL() && mechanism == "" {
		return finding.Fix{}
	}

	var fix finding.Fix
	if n.IsSet(config.InterBrokerProtocolKey) {
		fix = fix.Thenf("Remove %s from the controller.", config.InterBrokerProtocolKey)
	}
	if !n.IsSet(config.InterBrokerKey) || controller.Listener != name {
		fix = fix.Thenf("On the controller, set %s=%s.", config.InterBrokerKey, name)
	}
	switch {
	case n.ProtocolMap[name] == protocol:
	case n.IsSet(config.ProtocolMapKey):
		fix = fix.Thenf("On the controller, map listener %s to %s in %s.", name, protocol, config.ProtocolMapKey)
	default:
		// An explicit map replaces the default map, so it must have the controller's own listeners too.
		entries := sliceutil.Map(n.ControllerListenerNames, func(own string) string {
			return own + ":" + n.ProtocolMap[strings.ToUpper(own)]
		})
		fix = fix.Thenf("On the controller, set %s=%s.",
			config.ProtocolMapKey, strings.Join(append(entries, name+":"+protocol), ","))
	}

	if broker.UsesSASL() {
		if controller.Mechanism.Value != mechanism {
			fix = fix.Thenf("On the controller, set %s=%s.", config.BrokerMechanismKey, mechanism)
		}
		// Kafka rejects a mechanism that the inter-broker listener does not enable, even on a controller.
		if !slices.Contains(connection.ListenerSetting(n, name, config.EnabledMechanismsKey).List(), mechanism) {
			fix = fix.Thenf("On the controller, set %s=%s.",
				config.ListenerPrefix(name)+config.EnabledMechanismsKey, mechanism)
		}
		if key := connection.LoginKey(name, mechanism); !n.IsSet(key) {
			fix = fix.Thenf("Give the controller the brokers' JAAS entry, in %s or in a JAAS file.", key)
		}
	}
	if broker.UsesTLS() && !controller.UsesTLS() {
		fix = fix.Thenf("Give the controller a truststore for listener %s, and a keystore if the brokers "+
			"require client certificates.", name)
	}
	return fix
}
