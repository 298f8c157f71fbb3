package operate

import (
	"cmp"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"text/template"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/access/collect"
	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/diagnose/check/nodestate"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/table"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// outputOpenMetrics is the --output format for Prometheus.
const outputOpenMetrics = "openmetrics"

// quorumStatusJSON is the report of quorum status. It is also the data of metrics.tmpl.
type quorumStatusJSON struct {
	Version int `json:"version"`
	*quorum.Status

	// FaultTolerance is the number of further voters that can fail without a loss of majority.
	FaultTolerance int `json:"faultTolerance"`

	// Nodes has the same states as the report of "kraftctl status".
	Nodes []nodestate.Node `json:"nodes"`

	// The report lists a controller as not checked if it follows the leader, but cannot be
	// queried from this machine.
	finding.Report
}

// newQuorumStatus returns the quorum status command.
func newQuorumStatus(app *cli.App) *cobra.Command {
	t := &target{isUsable: namesControllers}
	cmd := &cobra.Command{
		Use:     "status -c FILE | kafka://HOST:PORT[,HOST:PORT] | k8s://NAMESPACE/NAME",
		Aliases: []string{"describe"},
		Short:   "Show the quorum leader, replication lag and fault tolerance",
		Long: `Show the leader, voters and observers of the controller quorum. The command also reports problems,
such as a lagging voter, a controller whose directory ID differs from its voter entry, or a second
cluster with the same cluster ID.

Pass a node's configuration file with -c, or the address of any broker or controller. The default is
$KRAFTCTL_ADDRESS, or else the Kafka process on this machine (see 'kraftctl help connect').

How the command reports a controller that it cannot reach depends on what you pass:
  -c FILE     The controller always counts as a problem.
  an address  If the leader reports the unreachable controller as caught up, the controller is only
              listed as "not checked", because your machine may simply have no access to it.
              Otherwise, the controller counts as a problem.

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
		RunE: func(*cobra.Command, []string) error { return runQuorumStatus(app, t) },
	}
	t.register(app, cmd, outputOpenMetrics)
	app.Declare(cmd, source.Needs{Default: source.FromLocalNode, OnlyReads: true, Config: source.ConfigIsTarget})
	return cmd
}

// namesControllers reports whether a configuration shows how to connect to the controllers.
func namesControllers(node *config.Node) bool {
	return len(quorum.ControllerOptions(node).Servers) > 0
}

// runQuorumStatus queries the quorum, checks it for problems, and prints the report.
func runQuorumStatus(app *cli.App, t *target) error {
	node, options, err := t.quorumOptions(app)
	if err != nil {
		if app.Opener.HasLocalLogs(t.File) {
			return cli.UsageError(errors.New(err.Error()),
				"to see the last state of the quorum on these disks, run: "+app.Suggest("status", t.File).String())
		}
		return err
	}
	opener := app.Opener.WithSession()
	cluster, err := opener.Kafka.Connect(options)
	if err != nil {
		return err
	}
	defer cluster.Close()

	ctx := context.Background()
	status, err := quorum.Describe(ctx, cluster, cluster.Servers()...)
	if err != nil {
		// Monitoring needs a metric for a quorum without a leader, which Describe reports
		// as an error with the exit code for findings.
		hasNoLeader := cli.ExitCode(err) == int(cli.ExitFindings)
		if hasNoLeader && app.Output == outputOpenMetrics {
			_ = writeMetrics(app.Out, quorumStatusJSON{}) // err matters more than a failed write
		}
		return err
	}

	// With a node's configuration file, kraftctl connects as that node would, so an
	// unreachable controller is always a problem.
	asNode := node != nil
	origin := app.Opener.OriginOf(t.File, status)
	place := t.findingPlace(cluster)
	var probes quorum.Probes
	var progress quorum.Progress
	var group sync.WaitGroup
	group.Go(func() {
		prober := cluster
		if !asNode && options.Dial == nil {
			prober = cluster.Skipping(quorum.FirewalledControllers(cluster, status))
		}
		probes = quorum.Probe(ctx, prober, status)
	})
	group.Go(func() { progress = quorum.WatchProgress(ctx, cluster, status) })
	collected := t.collectState(ctx, app, opener, node)
	group.Wait()

	// The table must describe the same answer of the leader as the rest of the report.
	collected.Quorums = []*facts.QuorumQuery{{Status: facts.Observe(status), Progress: progress}}
	states := nodestate.Of(collected)

	report := quorumStatusJSON{
		Version:        1,
		Status:         status,
		FaultTolerance: max(0, status.SpareVoters()),
		Report:         quorum.Assess(status, probes, progress, origin, place, asNode, states.VoterState),
		Nodes:          states.Nodes,
	}
	if progress.State == quorum.Stalled {
		report.FaultTolerance = 0 // the fetches in status predate the stall
	}
	if app.Output == outputOpenMetrics {
		err = writeMetrics(app.Out, report)
	} else {
		err = app.Print(report, cli.Text(formatQuorumStatus(report, app.VerboseRenderer(), app.TableWidth())))
	}
	return cli.Verdict(err, len(report.Findings) == 0)
}

// collectState returns the facts for the states of the nodes. node is nil if the target is an address.
func (t *target) collectState(
	ctx context.Context, app *cli.App, opener *source.Opener, node *config.Node,
) *facts.Cluster {
	// The metrics have no states, and a scrape must not download the metadata.
	if app.Output == outputOpenMetrics {
		return &facts.Cluster{}
	}

	cluster := t.cluster
	if node != nil {
		cluster = &source.Cluster{Address: t.File, Options: quorum.ControllerOptions(node)}
	}
	needs := collect.Needs{Now: app.Now, Opener: opener}
	return collect.State(ctx, &source.Set{Clusters: []*source.Cluster{cluster}}, needs).Clusters[0]
}

// findingPlace returns the location that the findings name: the argument if it is a k8s://
// address, and otherwise the address of the cluster's first server.
func (t *target) findingPlace(cluster *kafka.Cluster) finding.Place {
	if t.cluster != nil && t.cluster.Workload != nil {
		return finding.Place{File: t.cluster.Address}
	}
	return finding.Place{File: kafka.Scheme + cluster.Servers()[0]}
}

// formatQuorumStatus returns the text form of a report, with a table that is fitted to width.
func formatQuorumStatus(report quorumStatusJSON, renderer output.Renderer, width int) string {
	out := new(strings.Builder)
	report.Status = text.Escaped(report.Status)
	fmt.Fprintf(out, "Cluster  %s\n", cmp.Or(report.ClusterID, "(ID unknown)"))
	fmt.Fprintf(out, "Leader   node %d, epoch %d, high watermark %d\n",
		report.LeaderID, report.LeaderEpoch, report.HighWatermark)
	fmt.Fprintf(out, "Voters   %d (fault tolerance: %d)\n\n", len(report.Voters), report.FaultTolerance)

	out.WriteString(replicaTable(report.Status, nodestate.Table{Nodes: report.Nodes}).Fit(width))

	if problems := renderer.Report(report.Report); problems != "" {
		fmt.Fprintf(out, "\n%s\n", strings.TrimRight(problems, "\n"))
	}
	return out.String()
}

// replicaTable has one row for each voter, followed by one for each observer.
func replicaTable(status *quorum.Status, states nodestate.Table) *table.Table {
	replicas := &table.Table{Columns: []table.Column{
		{Heading: "NODE"},
		{Heading: "ROLE"},
		{Heading: "STATE"},
		{Heading: "LAG"},
		{Heading: "LAST CONTACT"},
		{Heading: "DIRECTORY ID", HideOrder: 1},
		{Heading: "ENDPOINTS", HideOrder: 2},
	}}
	for i, replica := range slices.Concat(status.Voters, status.Observers) {
		isVoter := i < len(status.Voters)
		var role string
		switch {
		case replica.ID == status.LeaderID:
			role = "leader"
		case isVoter:
			role = "voter"
		default:
			role = "observer"
		}

		// The leader still lists an observer for some minutes after it has left the cluster.
		state := cmp.Or(states.Node(replica.ID).State, nodestate.Down)
		directoryID := cmp.Or(replica.DirectoryID, "-")
		endpoints := cmp.Or(strings.Join(replica.Endpoints, " "), "-")
		replicas.Add(replica.ID, role, state, replica.Lag, formatAge(replica.FetchedAgo), directoryID, endpoints)
	}
	return replicas
}

// formatAge formats an age in milliseconds. A negative age is unknown.
func formatAge(millis int64) string {
	if millis < 0 {
		return "unknown"
	}
	const precision = 100 * time.Millisecond
	age := time.Duration(millis) * time.Millisecond
	return age.Round(precision).String() + " ago"
}

//go:embed metrics.tmpl
var metricsTemplate string

// writeMetrics writes a report in the OpenMetrics text format. For the zero report, it writes
// only that the quorum has no leader.
func writeMetrics(out io.Writer, r quorumStatusJSON) error {
	toSeconds := func(millis int64) float64 { return float64(millis) / 1000 }
	page := template.New("").Funcs(template.FuncMap{"seconds": toSeconds})
	return template.Must(page.Parse(metricsTemplate)).Execute(out, r)
}
