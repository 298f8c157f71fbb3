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
	nodes := sliceutil.Map(c.Nodes, func(n *model.Node) *config.Node { return n.Node })
	for _, n := range c.Controllers {
		if found, ok := findUnreachableBroker(r, ConnectByFiles(n.Node, nodes)); ok {
			f := r.Report(n, found.Key, "%s", found.Message)
			f.Severity = found.Severity
			f.Evidence = found.Evidence
			f.Fix = found.Fix
			if found.Severity == finding.Warning {
				f.ErrorUnless("you start the controller with a JAAS file")
			}
		}
	}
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
// ZooKeeper brokers fails. The finding is a warning if a JAAS file could make the connection work.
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
	return doubtful, doubtful.Rule != ""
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
	broker := "a ZooKeeper broker"
	if id := r.Server.Node.NodeID; id >= 0 {
		broker = fmt.Sprint("broker ", id)
	}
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
