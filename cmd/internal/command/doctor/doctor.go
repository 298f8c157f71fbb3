// Package doctor has the command that looks at everything there is of a node or cluster, and says first what is to blame.
package doctor

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/forecast"
	"github.com/kraftctl/kraftctl/forecast/disks"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
)

var checks = []string{"log directories", "configurations", "certificates", "running nodes", "controllers", "partitions", "logs"}

// report is what doctor has found. Its JSON form is stable at Version 1.
type report struct {
	Version    int               `json:"version"`
	Findings   []finding.Finding `json:"findings"` // the worst first, and of those equally bad the cause before what follows from it
	Checked    []string          `json:"checked"`
	NotChecked []finding.Skipped `json:"notChecked"`
}

// NewDoctor builds the command doctor.
func NewDoctor(app *cli.App) *cobra.Command {
	e := &examination{app: app, found: report{Version: 1, NotChecked: []finding.Skipped{}}, reading: map[string]config.Options{}}
	cmd := &cobra.Command{
		Use:   "doctor [FILE | PATH | kafka://HOST:PORT]...",
		Short: "Find out why a node or cluster is not working",
		Long: `Find out why a node or cluster is not working. The command lists the problems that it finds,
starting with the root cause, and shows the evidence and a suggested fix for each. It does not
change anything.

Pass any combination of these arguments. The more you pass, the more doctor can cross-check.
  FILE               the server.properties of a node on this machine. doctor also checks that
                     node's log directories, certificates, server log, process and cluster.
  PATH               a directory of configuration files, a log directory, an archive of a log
                     directory, or a server log such as server.log
  kafka://HOST:PORT  a running cluster

Without arguments, doctor looks for a running Kafka process on this machine. If there is none, it
looks for a configuration file in the standard locations.

doctor checks for:
  - configuration errors, and configuration files that were edited after the broker started
  - problems that would prevent a node from starting
  - replicas on disk that do not match the cluster metadata
  - nodes that are not ready, and problems with the controller quorum or partition availability
  - known error messages in server logs

Exit codes:
  0  no problems were found
  1  problems were found
  2  invalid arguments`,
		Example: `  kraftctl doctor
  kraftctl doctor /etc/kafka/server.properties
  kraftctl doctor configs/ kafka://broker1:9092
  kraftctl doctor server.properties /var/log/kafka/server.log`,
		RunE: func(_ *cobra.Command, args []string) error {
			if err := e.gather(args); err != nil {
				return err
			}
			app.EndInTime()
			r := e.run()
			if len(r.Checked)+len(r.Findings) == 0 {
				return r.nothing()
			}
			err := app.Print(r, func(io.Writer) error { return r.text(app) })
			return cli.Verdict(err, len(r.Findings) == 0)
		},
	}
	cmd.Flags().StringArrayVarP(&e.configs, "config", "c", nil, "server.properties `file` of a node on this machine, same as the FILE argument (repeatable)")
	cli.RegisterKafkaVersion(cmd, &e.kafkaVersion)
	app.RegisterOutput(cmd)
	app.RegisterRemote(cmd.Flags())
	return cmd
}

// An examination has what a person named, or what was found on this machine, and what is wrong with it.
type examination struct {
	app          *cli.App
	configs      []string
	kafkaVersion string

	release         release.Release
	sources         *validate.Found
	nodes           []*node
	dirs, addresses []string
	logs            []*log
	reading         map[string]config.Options // says how the configurations of nodes are read, by their paths

	mu    sync.Mutex
	found report
}

func (e *examination) run() *report {
	var group sync.WaitGroup
	configurations := e.configurations()
	all := e.clusters(configurations)
	first := e.app.Half() // what else there is to ask needs time, too
	for _, c := range all {
		group.Go(func() { c.ask(first) })
		defer c.close()
	}
	group.Wait()
	e.mistakes(configurations)
	for _, c := range merged(all) {
		group.Go(c.examine)
	}
	group.Go(e.directories)
	for _, l := range e.logs {
		group.Go(func() {
			e.checked("logs")
			e.explainLog(nodeLog, l, "")
		})
	}
	group.Wait()
	e.found.Findings = e.grouped(e.found.Findings)
	e.found.Checked = slices.DeleteFunc(slices.Clone(checks), func(check string) bool { return !slices.Contains(e.found.Checked, check) })
	slices.SortFunc(e.found.NotChecked, func(a, b finding.Skipped) int {
		return cmp.Or(cmp.Compare(a.What, b.What), cmp.Compare(a.Because, b.Because))
	})
	e.found.NotChecked = slices.Compact(e.found.NotChecked)
	return &e.found
}

func (e *examination) checked(check string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.found.Checked = append(e.found.Checked, check)
}

// add adds a finding, unless it is there already: several nodes may see the same.
func (e *examination) add(found ...finding.Finding) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, f := range found {
		if !slices.ContainsFunc(e.found.Findings, f.Duplicates) {
			e.found.Findings = append(e.found.Findings, f)
		}
	}
}

func (e *examination) skip(what string, err error) {
	because := strings.ReplaceAll(err.Error(), "\n", "; ")
	if known, ok := errors.AsType[*cli.ExitError](err); ok && known.Hint != "" {
		because += "; " + known.Hint
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.found.NotChecked = append(e.found.NotChecked, finding.Skipped{What: what, Because: because})
}

const argumentsHint = "pass a configuration file, a log directory, a server log, or kafka://HOST:PORT"

func (r *report) nothing() error {
	err := &cli.ExitError{Code: cli.ExitUsage, Err: errors.New("none of the checks could run"), Hint: argumentsHint}
	for _, one := range r.NotChecked {
		err.Details = append(err.Details, one.What+": "+one.Because)
	}
	return err
}

const most = 6

func (r *report) text(app *cli.App) error {
	var b strings.Builder
	detailed := slices.Clone(r.Findings[:min(most, len(r.Findings))])
	for i, f := range detailed {
		if len(f.Related) > 0 {
			detailed[i] = f.WithEvidence("related to this problem:")
		}
	}
	b.WriteString(output.Findings(detailed, output.Colored(app.Out, app.LookupEnv)))
	for i, f := range r.Findings[min(most, len(r.Findings)):] {
		if i == 2*most {
			fmt.Fprintf(&b, "... and %d more; use --output json to list all findings\n", len(r.Findings)-3*most)
			break
		}
		fmt.Fprintf(&b, "%s: %s: %s [%s]\n", text.Escape(f.File), f.Severity, text.Escape(f.Message), f.Rule)
		for _, line := range f.Evidence {
			fmt.Fprintf(&b, "  %s\n", text.Escape(line))
		}
	}
	for _, one := range text.Escaped(r.NotChecked) {
		fmt.Fprintf(&b, "not checked: %s\n  reason: %s\n", one.What, one.Because)
	}
	sum := "No problems found"
	if n := len(r.Findings); n > 0 {
		sum = "Found " + text.Count(n, "problem")
	}
	if len(r.Findings) > 1 {
		sum += ", listed root cause first"
	}
	fmt.Fprintf(&b, "%s (checked: %s)\n", sum, strings.Join(r.Checked, ", "))
	return cli.Text(b.String())(app.Out)
}

// causes are the rules in the order in which one thing leads to another. nil stands for those of configurations, and of what happens when a node
// starts.
var causes = slices.Concat(
	[]*finding.Rule{disks.LastReplica, forecast.DiskFull, forecast.FileOwner},
	[]*finding.Rule{forecast.OtherCluster, forecast.StaleLeader, damagedLeader, nil, controllersAddress, forecast.Certificate, nodeStopped}, ofControllers,
	[]*finding.Rule{nodeLog, notReady, advertised, brokerDown, tooFewBrokers, replicasBehind, edited, overridden, replicas},
)

var (
	ofControllers = append([]*finding.Rule{controllers}, quorum.Rules...)
	leaderless    = append([]*finding.Rule{controllers, forecast.StaleLeader}, forecast.NoVoters, forecast.NoLeader)
)

func isAbout(rules []*finding.Rule, rule string) bool {
	return slices.ContainsFunc(rules, func(r *finding.Rule) bool { return r.Slug == rule })
}

// rank returns the place of a finding among the causes. Kafka comes to a disk only when it has accepted the configuration.
func (e *examination) rank(f *finding.Finding) int {
	if i := slices.IndexFunc(causes, func(r *finding.Rule) bool { return r != nil && r.Slug == f.Rule }); i >= 0 {
		return i
	}
	if n := e.owner(f.File); n != nil && n.refused && f.File == n.File {
		return 0
	}
	return slices.Index(causes, nil)
}

// inOrder puts the worst first, and of those equally bad the cause before what follows from it. The checks find them in any order. Of two that say
// the same, the one with a line comes first.
func (e *examination) inOrder(a, b finding.Finding) int {
	return cmp.Or(cmp.Compare(b.Severity, a.Severity), cmp.Compare(e.rank(&a), e.rank(&b)), cmp.Compare(a.File, b.File),
		cmp.Compare(a.Rule, b.Rule), -cmp.Compare(min(a.Line, 1), min(b.Line, 1)))
}

// grouped puts what follows from a finding, and the same in other files, below it.
func (e *examination) grouped(findings []finding.Finding) []finding.Finding {
	slices.SortStableFunc(findings, e.inOrder)
	causes := []finding.Finding{}
	for _, f := range findings {
		if slices.ContainsFunc(causes, func(cause finding.Finding) bool {
			return cause.Rule == f.Rule && cause.File == f.File && (f.Line == 0 && cause.Line > 0 || f.Line == cause.Line && f.Excerpt == "" && cause.Excerpt != "")
		}) {
			continue // validate and forecast say the same
		}
		at := slices.IndexFunc(causes, func(cause finding.Finding) bool { return e.explains(&cause, &f) })
		if at < 0 {
			causes = append(causes, f)
			continue
		}
		if causes[at].Place == f.Place {
			f.Excerpt = ""
		}
		causes[at].Related = append(append(causes[at].Related, finding.Related{Place: f.Place, Message: f.MessageWithEvidence()}), f.Related...)
	}
	return causes
}

func (e *examination) explains(cause, f *finding.Finding) bool {
	failed := e.owner(cause.File)
	same := failed != nil && failed == e.owner(f.File)
	switch {
	case cause.Rule == f.Rule && (cause.MessageWithEvidence() == f.MessageWithEvidence() || cause.Place == f.Place && f.Line > 0):
		return true
	case cause.Why == f.Why && (same || cause.File == f.File) && (cause.Rule != f.Rule || cause.Fix == f.Fix):
		return true
	case isAbout(ofControllers, cause.Rule) && isAbout(ofControllers, f.Rule):
		return cause.File == f.File
	case cause.Severity < finding.Error:
		return false
	case cause.Rule == disks.LastReplica.Slug && same: // and what else is wrong there must not be cured first
		return true
	case isAbout(ofControllers, f.Rule):
		return failed != nil && failed.IsController()
	}
	switch f.Rule {
	case replicasBehind.Slug:
		return same || cause.Rule == forecast.BrokerLoginRefused.Slug && cause.Cluster == f.Cluster
	case nodeStopped.Slug, advertised.Slug:
		return same
	case nodeLog.Slug, notReady.Slug:
		return same || isAbout(leaderless, cause.Rule) && cause.Cluster == f.Cluster
	case brokerDown.Slug:
		return same && f.File == failed.File || cause.Rule == advertised.Slug || cause.Rule == forecast.StaleLeader.Slug
	}
	return false
}
