package quorum

import (
	"cmp"
	"context"
	_ "embed"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"text/template"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/kube"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

type readyJSON struct {
	Version int            `json:"version"`
	Ready   bool           `json:"ready"`
	Checks  []quorum.Check `json:"checks"`
}

// NewReady builds the command ready.
func NewReady(app *cli.App) *cobra.Command {
	t := &target{usesStoredNodeID: true}
	var wait time.Duration
	cmd := &cobra.Command{
		Use:   "ready -c FILE | kafka://HOST:PORT | k8s://NAMESPACE/NAME",
		Short: "Check whether a running broker or controller is ready",
		Long: `Check whether a running broker or controller is ready. The check does not start a JVM.
  - A broker is ready when it is unfenced and has caught up with the quorum leader.
  - A controller is ready when it is a voter and has caught up with the quorum leader.

Select the node in one of these ways:
  -c FILE            the node on this machine, using the addresses and security settings in FILE
  kafka://HOST:PORT  the node at this address. If you list more addresses, separated by commas,
                     they are used only to find the quorum leader.
  k8s://NAMESPACE/NAME
                     one pod, or every pod of a StatefulSet or Strimzi cluster (see 'kraftctl help
                     kubernetes')

If the node ID in meta.properties differs from the one in FILE, for example because Kafka is started
with --override node.id, the command uses the ID in meta.properties and prints a note.

If FILE has no SASL credentials, the command reads the JAAS file that the node's process or
KAFKA_OPTS names. To use other credentials, pass --command-config, or --broker-command-config and
--controller-command-config if the listeners differ. A node that refuses connections is reported as
not ready even if kraftctl does not support its security settings.

Use this command as a startup or readiness probe, never as a liveness probe. A controller is not
ready while it waits for other controllers, and restarting it only delays the election.

If kraftctl lacks an ACL permission for one of the checks, it skips that check and reports the
omission. The node can still count as ready.

Exit codes:
  0  the node is ready
  1  the node is not ready
  2  invalid arguments, configuration or security settings`,
		Example: `  kraftctl ready -c /etc/kafka/server.properties
  kraftctl ready -c server.properties --wait 60s
  kraftctl ready kafka://localhost:9092 --output json`,
		RunE: func(*cobra.Command, []string) error { return runReady(app, t, wait) },
	}
	t.register(app, cmd)
	cmd.Flags().DurationVar(&wait, "wait", 0, "how long to wait for the node to become ready (default: check once)")
	return cmd
}

func runReady(app *cli.App, t *target, wait time.Duration) error {
	node, at, err := t.read(app)
	if err != nil {
		return err
	}
	report := readyJSON{Version: 1}
	for end := app.Now().Add(wait); ; time.Sleep(pause) {
		// The node's process, which names its JAAS file, may start while the command waits.
		listeners, unchecked, err := t.listeners(app, node, at)
		if err != nil {
			return err
		}

		app.EndInTime()
		if report.Checks, err = collect.CheckListeners(app, listeners); err != nil {
			return err
		}
		report.Checks = append(report.Checks, unchecked...)
		report.Ready = !slices.ContainsFunc(report.Checks, func(c quorum.Check) bool { return c.State == quorum.NotReady })
		if report.Ready || !app.Now().Before(end) {
			break
		}
	}
	var lines []string
	for _, check := range report.Checks {
		lines = append(lines, fmt.Sprintf("%s %s: %s", check.Role, check.State, check.Reason))
		if check.Hint != "" {
			lines = append(lines, "  hint: "+check.Hint)
		}
	}
	return cli.Verdict(app.Print(report, cli.Lines(lines)), report.Ready)
}

// listeners returns the listeners to check, and a result for each role that cannot be checked.
func (t *target) listeners(
	app *cli.App, node *config.Node, at remote.Options,
) ([]quorum.Listener, []quorum.Check, error) {
	switch {
	case node != nil:
		listeners, err := quorum.Listeners(node)
		return listeners, nil, err
	case !kube.IsAddress(t.File):
		return []quorum.Listener{{Self: quorum.Member{ID: -1}, Options: at}}, nil, nil
	}

	workload, err := app.FindWorkload(t.File)
	if err != nil {
		return nil, nil, err
	}
	listeners, unchecked := listenersOfPods(workload, at, app.HasRoleConfig())
	return listeners, unchecked, nil
}

// listenersOfPods is [target.listeners] for a workload whose controllers are reached with at.
func listenersOfPods(
	workload *kube.Workload, at remote.Options, hasRoleConfig bool,
) ([]quorum.Listener, []quorum.Check) {
	var listeners []quorum.Listener
	var unchecked []quorum.Check
	add := func(role string, listener kube.Listener) {
		options := at
		options.Role = remote.Role(role)
		options.Servers = append([]string{listener.Server}, at.Servers...)
		listeners = append(listeners,
			quorum.Listener{Role: role, Self: quorum.Member{ID: listener.NodeID}, Options: options})
	}
	skipBroker := func(member *kube.Member, because string) {
		reason := fmt.Sprintf("pod %s was not checked because %s", member.Name(), because)
		unchecked = append(unchecked, quorum.Check{Role: "broker", State: quorum.Unclear, Reason: reason})
	}

	protocol := ""
	for _, controller := range workload.ControllerListeners() {
		protocol = cmp.Or(protocol, controller.Protocol)
		add("controller", controller)
	}

	// --command-config has the settings for only one security protocol.
	for _, broker := range workload.BrokerListeners() {
		if hasRoleConfig || protocol == "" || broker.Protocol == protocol {
			add("broker", broker)
		} else {
			skipBroker(broker.Member, "its broker listener uses "+broker.Protocol+", but the controllers use "+protocol)
		}
	}
	for _, member := range workload.Members {
		if !member.Config.Known() {
			skipBroker(member, "its roles and listeners are not known")
		}
	}
	return listeners, unchecked
}

const pause = 500 * time.Millisecond

const openMetrics = "openmetrics"

type statusJSON struct {
	Version int `json:"version"`
	*quorum.Status
	FaultTolerance int               `json:"faultTolerance"` // how many more voters may fail before the cluster stops
	Findings       []finding.Finding `json:"findings"`
	NotChecked     []finding.Skipped `json:"notChecked"` // controllers that follow the leader, and cannot be asked from here
}

func newStatus(app *cli.App) *cobra.Command {
	t := &target{}
	cmd := &cobra.Command{
		Use:   "status -c FILE | kafka://HOST:PORT[,HOST:PORT] | k8s://NAMESPACE/NAME",
		Short: "Show the quorum leader, replication lag and fault tolerance",
		Long: `Show the leader, voters and observers of the controller quorum. The command also reports problems,
such as a lagging voter, a controller whose directory ID differs from its voter entry, or a second
cluster with the same cluster ID.

Pass a node's configuration file with -c, or the address of any broker or controller. The choice
affects how the command reports a controller that it cannot reach:
  - With -c, the command reports the unreachable controller as a problem.
  - With an address, your machine may simply have no access to that controller, so the command
    relies on the leader. If the leader reports that the controller has caught up, the controller is
    listed as "not checked" and does not count as a problem. Otherwise, it counts as a problem.

For a cluster on Kubernetes, pass k8s://NAMESPACE/NAME (see 'kraftctl help kubernetes').

To print Prometheus metrics, for example for the node_exporter textfile collector, pass --output
openmetrics.

Requires the Describe permission on the cluster.

Exit codes:
  0  no problems were found
  1  a problem was found, or the quorum has no leader
  2  invalid arguments, configuration or security settings`,
		Example: `  kraftctl quorum status -c /etc/kafka/server.properties
  kraftctl quorum status kafka://broker1:9092 --command-config client.properties
  kraftctl quorum status k8s://prod/kafka
  kraftctl quorum status kafka://broker1:9092 --output openmetrics`,
		RunE: func(*cobra.Command, []string) error { return runStatus(app, t) },
	}
	t.register(app, cmd, openMetrics)
	return cmd
}

func runStatus(app *cli.App, t *target) error {
	// Opening port-forwards does not count toward --timeout.
	if cli.IsCluster(t.File) {
		if _, err := app.ClusterOptions(t.File); err != nil {
			return err
		}
	}

	app.EndInTime()
	c, node, err := t.cluster(app)
	if err != nil {
		return err
	}
	defer c.Close()
	ctx := context.Background()
	status, err := quorum.Describe(ctx, c, c.Servers()...)
	if err != nil {
		if app.Output == openMetrics && cli.ExitCode(err) == int(cli.ExitFindings) {
			_ = metrics(app.Out, statusJSON{}) // the error counts more
		}
		return err
	}
	report := statusJSON{Version: 1, Status: status, FaultTolerance: max(0, status.Spare())}
	origin := app.OriginOf(t.File, status)
	place := finding.Place{File: remote.Scheme + c.Servers()[0]}
	if kube.IsAddress(t.File) {
		place.File = t.File
	}
	probes := quorum.Probe(ctx, c, status)
	report.Findings, report.NotChecked = quorum.Assess(status, probes, origin, place, node != nil)
	if app.Output == openMetrics {
		err = metrics(app.Out, report)
	} else {
		err = app.Print(report, func(out io.Writer) error { return printStatus(out, text.Escaped(report)) })
	}
	return cli.Verdict(err, len(report.Findings) == 0)
}

func printStatus(out io.Writer, r statusJSON) error {
	fmt.Fprintf(out, "Cluster  %s\nLeader   node %d, epoch %d, high watermark %d\nVoters   %d (fault tolerance: %d)\n\n",
		cmp.Or(r.ClusterID, "(ID unknown)"), r.LeaderID, r.LeaderEpoch, r.HighWatermark, len(r.Voters), r.FaultTolerance)
	tab := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(tab, "NODE\tROLE\tLAG\tLAST CONTACT\tDIRECTORY ID\tENDPOINTS")
	for i, row := range slices.Concat(r.Voters, r.Observers) {
		role := "voter"
		switch {
		case row.ID == r.LeaderID:
			role = "leader"
		case i >= len(r.Voters):
			role = "observer"
		}
		fmt.Fprintf(tab, "%d\t%s\t%d\t%s\t%s\t%s\n", row.ID, role, row.Lag, ago(row.FetchedAgo), cmp.Or(row.DirectoryID, "-"),
			cmp.Or(strings.Join(row.Endpoints, " "), "-"))
	}
	if err := tab.Flush(); err != nil {
		return err
	}
	for _, f := range r.Findings {
		fmt.Fprintf(out, "\n%s: %s [%s]", f.Severity, f.MessageWithEvidence(), f.Rule)
		if f.Fix != "" {
			fmt.Fprintf(out, "\n  fix: %s", f.Fix)
		}
	}
	for _, one := range r.NotChecked {
		fmt.Fprintf(out, "\nnot checked: %s: %s", one.What, one.Because)
	}
	if len(r.Findings)+len(r.NotChecked) > 0 {
		fmt.Fprintln(out)
	}
	return nil
}

func ago(millis int64) string {
	if millis < 0 {
		return "unknown"
	}
	return (time.Duration(millis) * time.Millisecond).Round(100*time.Millisecond).String() + " ago"
}

//go:embed metrics.tmpl
var openMetricsText string

// metrics writes the status in the text format of OpenMetrics. Without a leader there is only that to say.
func metrics(out io.Writer, r statusJSON) error {
	page := template.New("").Funcs(template.FuncMap{"seconds": func(millis int64) float64 { return float64(millis) / 1000 }})
	return template.Must(page.Parse(openMetricsText)).Execute(out, r)
}
