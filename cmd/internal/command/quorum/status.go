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
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// outputOpenMetrics is the --output format for Prometheus.
const outputOpenMetrics = "openmetrics"

// statusJSON is the report of quorum status. It is also the data of metrics.tmpl.
type statusJSON struct {
	Version int `json:"version"`
	*quorum.Status

	// FaultTolerance is the number of further voters that can fail without a loss of majority.
	FaultTolerance int               `json:"faultTolerance"`
	Findings       []finding.Finding `json:"findings"`

	// NotChecked lists the controllers that follow the leader, but cannot be queried from this
	// machine.
	NotChecked []finding.Skipped `json:"notChecked"`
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
	t.register(app, cmd, outputOpenMetrics)
	return cmd
}

func runStatus(app *cli.App, t *target) error {
	// Opening port-forwards does not count toward --timeout.
	if cli.IsCluster(t.File) {
		if _, err := app.ClusterOptions(t.File); err != nil {
			return err
		}
	}

	app.StartDeadline()
	c, node, err := t.connect(app)
	if err != nil {
		return err
	}
	defer c.Close()

	ctx := context.Background()
	status, err := quorum.Describe(ctx, c, c.Servers()...)
	if err != nil {
		// Monitoring needs a metric for a quorum without a leader. A failure to write the
		// metric is less important than err.
		if app.Output == outputOpenMetrics && cli.ExitCode(err) == int(cli.ExitFindings) {
			_ = writeMetrics(app.Out, statusJSON{})
		}
		return err
	}

	report := statusJSON{Version: 1, Status: status, FaultTolerance: max(0, status.SpareVoters())}
	origin := app.OriginOf(t.File, status)
	place := finding.Place{File: remote.Scheme + c.Servers()[0]}
	if kube.IsAddress(t.File) {
		place.File = t.File
	}
	probes := quorum.Probe(ctx, c, status)
	asNode := node != nil
	report.Findings, report.NotChecked = quorum.Assess(status, probes, origin, place, asNode)

	if app.Output == outputOpenMetrics {
		err = writeMetrics(app.Out, report)
	} else {
		err = app.Print(report, func(out io.Writer) error { return printStatus(out, text.Escaped(report)) })
	}
	return cli.Verdict(err, len(report.Findings) == 0)
}

// printStatus writes the text form of a report whose strings have been escaped.
func printStatus(out io.Writer, r statusJSON) error {
	fmt.Fprintf(out, "Cluster  %s\n", cmp.Or(r.ClusterID, "(ID unknown)"))
	fmt.Fprintf(out, "Leader   node %d, epoch %d, high watermark %d\n", r.LeaderID, r.LeaderEpoch, r.HighWatermark)
	fmt.Fprintf(out, "Voters   %d (fault tolerance: %d)\n\n", len(r.Voters), r.FaultTolerance)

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
		fmt.Fprintf(tab, "%d\t%s\t%d\t%s\t%s\t%s\n", row.ID, role, row.Lag, formatAge(row.FetchedAgo),
			cmp.Or(row.DirectoryID, "-"), cmp.Or(strings.Join(row.Endpoints, " "), "-"))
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
	for _, skipped := range r.NotChecked {
		fmt.Fprintf(out, "\nnot checked: %s: %s", skipped.What, skipped.Because)
	}
	if len(r.Findings)+len(r.NotChecked) > 0 {
		fmt.Fprintln(out)
	}
	return nil
}

// formatAge formats an age in milliseconds. A negative age is unknown.
func formatAge(millis int64) string {
	if millis < 0 {
		return "unknown"
	}
	return (time.Duration(millis) * time.Millisecond).Round(100*time.Millisecond).String() + " ago"
}

//go:embed metrics.tmpl
var metricsTemplate string

// writeMetrics writes a report in the OpenMetrics text format. For the zero report, it writes
// only that the quorum has no leader.
func writeMetrics(out io.Writer, r statusJSON) error {
	toSeconds := func(millis int64) float64 { return float64(millis) / 1000 }
	page := template.New("").Funcs(template.FuncMap{"seconds": toSeconds})
	return template.Must(page.Parse(metricsTemplate)).Execute(out, r)
}
