package operate

import (
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/access/collect/online"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/access/source/kube"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// readyPollInterval is the pause between two checks during --wait.
const readyPollInterval = 500 * time.Millisecond

// readyJSON is the JSON report of the ready command.
type readyJSON struct {
	Version int            `json:"version"`
	Ready   bool           `json:"ready"`
	Checks  []quorum.Check `json:"checks"`

	// Warnings repeats the warnings on standard error.
	Warnings []string `json:"warnings"`
}

// NewReady returns the ready command.
func NewReady(app *cli.App) *cobra.Command {
	t := &target{usesStoredNodeID: true, isUsable: hasListenerForEachRole}
	var wait time.Duration
	cmd := &cobra.Command{
		Use:   "ready -c FILE | kafka://HOST:PORT | k8s://NAMESPACE/NAME",
		Short: "Check whether a running broker or controller is ready",
		Long: `Check whether a running broker or controller is ready. The check does not start a JVM.
  - A broker is ready when it is unfenced and has caught up with the quorum leader.
  - A controller is ready when it is a voter and has caught up with the quorum leader.
  - No node is ready while the quorum does not commit records.

Select the node in one of these ways:
  -c FILE            the node on this machine, using the addresses and security settings in FILE
  --from-env IMAGE   the node in this container, using its KAFKA_* variables in place of FILE
  kafka://HOST:PORT  the node at this address. If you list more addresses, separated by commas,
                     they are used only to find the quorum leader.
  k8s://NAMESPACE/NAME
                     one pod, or every pod of a StatefulSet or Strimzi cluster (see 'kraftctl help
                     kubernetes')

The command needs only the roles, listeners, controller addresses and credentials in FILE. Any other
invalid setting causes a warning, so that a typo does not make a running node unready.

If no unfenced broker advertises HOST:PORT, the state is "unknown" unless the broker is fenced. To
find that out, kraftctl needs the DescribeConfigs permission on the cluster. Without that permission,
such a broker is not ready while any running broker is fenced.

If meta.properties and FILE have different node IDs, the command uses the ID in meta.properties and
prints a note. The IDs can differ if you start Kafka with --override node.id.

If FILE has no SASL credentials, the command reads them from the node's JAAS file. It finds that file
through the running Kafka process or KAFKA_OPTS. To use other credentials, pass --command-config.
If the broker and controller listeners need different settings, pass --broker-command-config
and --controller-command-config. With a kafka:// address, pass the file for that address in
--command-config instead of its role's flag.

Use this command as a readiness probe, and set publishNotReadyAddresses on the nodes' Services (see
'kraftctl help readiness'). Do not use it for these probes:
  - A liveness probe on any node. If the quorum loses its majority, every node would be restarted.
  - A startup probe on a controller. A controller is not ready while it waits for other controllers,
    and restarting it only delays the election.

kraftctl needs the Describe permission on the cluster. Without that permission:
  - A broker that has not caught up can pass the check, with the state "unknown".
  - Checking a controller fails with exit code 2.

Exit codes:
  0  the node is ready, or its state is "unknown"
  1  the node is not ready
  2  invalid arguments, listeners or security settings`,
		Example: `  kraftctl ready -c /etc/kafka/server.properties
  kraftctl ready -c server.properties --wait 60s
  kraftctl ready kafka://localhost:9092 --output json`,
		RunE: func(*cobra.Command, []string) error { return runReady(app, t, wait) },
	}
	t.register(app, cmd)
	t.RegisterFromEnv(cmd)
	cmd.Flags().DurationVar(&wait, "wait", 0, "how long to wait for the node to become ready (default: check once)")
	app.Declare(cmd, source.Needs{Default: source.NoDefault, OnlyReads: true, Config: source.ConfigIsTarget})
	return cmd
}

// hasListenerForEachRole reports whether a configuration shows where each role of the node can be
// checked. With a misspelled role, the node would pass without a check of that role.
func hasListenerForEachRole(node *config.Node) bool {
	roles := slices.Compact(slices.Sorted(slices.Values(node.List("process.roles"))))
	listeners, err := quorum.Listeners(node)
	return err == nil && len(roles) > 0 && len(listeners) == len(roles)
}

// runReady checks the target until it is ready or wait has elapsed, and prints the last result.
func runReady(app *cli.App, t *target, wait time.Duration) error {
	node, options, err := t.read(app)
	if err != nil {
		return err
	}
	if node != nil && len(node.Roles.Names()) == 0 { // Kafka 3 accepts that for a ZooKeeper broker
		return cli.UsageError(fmt.Errorf("%s does not set process.roles", t.File), "pass the file of a KRaft node")
	}

	endStep := app.Progress.Begin("Waiting for the node to become ready")
	defer endStep()

	deadline := app.Now().Add(wait)
	for {
		report, err := t.checkReady(app, node, options)
		if err != nil {
			return err
		}
		if report.Ready || !app.Now().Before(deadline) {
			printErr := app.Print(report, cli.Lines(describeChecks(report.Checks)))
			return cli.Verdict(printErr, report.Ready)
		}
		time.Sleep(readyPollInterval)
	}
}

// checkReady checks each listener of the target once. node is the configuration if the
// target is a file. For an address, node is nil and options describes the connection.
func (t *target) checkReady(app *cli.App, node *config.Node, options kafka.Options) (readyJSON, error) {
	// The listeners are determined anew for each check. Their credentials can come from the
	// JAAS file of the node's process, which may start while the command waits.
	listeners, unchecked, err := t.listeners(app, node, options)
	if err != nil {
		return readyJSON{}, err
	}

	scope, end := app.Scope()
	defer end()
	checks, err := online.CheckListeners(scope.Opener.WithSession().Kafka, listeners)
	if err != nil {
		return readyJSON{}, err
	}
	checks = append(checks, unchecked...)

	hasFailed := slices.ContainsFunc(checks, func(c quorum.Check) bool { return c.State == quorum.NotReady })
	return readyJSON{Version: 1, Ready: !hasFailed, Checks: checks, Warnings: app.Warnings()}, nil
}

// describeChecks returns the lines of the text report.
func describeChecks(checks []quorum.Check) []string {
	var lines []string
	for _, check := range checks {
		lines = append(lines, fmt.Sprintf("%s %s: %s", check.Role, check.State, check.Reason))
		if check.Hint != "" {
			lines = append(lines, "  hint: "+check.Hint)
		}
	}
	return lines
}

// listeners returns the listeners to check, and a result for each role that cannot be checked.
func (t *target) listeners(
	app *cli.App, node *config.Node, options kafka.Options,
) ([]quorum.Listener, []quorum.Check, error) {
	if node != nil {
		listeners, err := quorum.Listeners(node)
		return listeners, nil, err
	}
	if t.cluster.Workload == nil {
		const unknownID = -1 // a kafka:// address does not show the node ID
		listener := quorum.Listener{Self: quorum.Member{ID: unknownID}, Options: options}
		return []quorum.Listener{listener}, nil, nil
	}

	listeners, unchecked := listenersOfPods(t.cluster.Workload, options, app.Opener.Kafka.HasRoleConfig())
	return listeners, unchecked, nil
}

// listenersOfPods is [target.listeners] for a Kubernetes workload. options describes the
// connection to the workload's controllers. hasRoleConfig is true if the user passed
// separate client settings for brokers or controllers.
func listenersOfPods(
	workload *kube.Workload, options kafka.Options, hasRoleConfig bool,
) (listeners []quorum.Listener, unchecked []quorum.Check) {
	var controllerProtocol string // of the first controller; empty if the workload has none
	for _, controller := range workload.ControllerListeners() {
		if controllerProtocol == "" {
			controllerProtocol = controller.Protocol
		}
		listeners = append(listeners, newPodListener("controller", controller, options))
	}

	// --command-config has the settings for only one security protocol. Without separate
	// settings for brokers, a broker that uses another protocol cannot be checked.
	requiresSameProtocol := !hasRoleConfig && controllerProtocol != ""
	for _, broker := range workload.BrokerListeners() {
		if requiresSameProtocol && broker.Protocol != controllerProtocol {
			cause := "its broker listener uses " + broker.Protocol + ", but the controllers use " + controllerProtocol
			unchecked = append(unchecked, uncheckedBroker(broker.Member, cause))
			continue
		}
		listeners = append(listeners, newPodListener("broker", broker, options))
	}

	for _, member := range workload.Members {
		if member.Config == nil {
			unchecked = append(unchecked, uncheckedBroker(member, "kraftctl cannot determine its roles and listeners"))
		}
	}
	return listeners, unchecked
}

// newPodListener returns the listener to check for one role of a pod. The first server is
// the pod itself, and the servers in options are used only to find the quorum leader.
func newPodListener(role string, listener kube.Listener, options kafka.Options) quorum.Listener {
	options.Role = kafka.Role(role)
	options.Servers = append([]string{listener.Server}, options.Servers...)
	return quorum.Listener{Role: role, Self: quorum.Member{ID: listener.NodeID}, Options: options}
}

// uncheckedBroker returns the result for a pod whose broker role cannot be checked.
func uncheckedBroker(member *kube.Member, cause string) quorum.Check {
	reason := fmt.Sprintf("pod %s was not checked because %s", member.Name(), cause)
	return quorum.Check{Role: "broker", State: quorum.Unknown, Reason: reason}
}
