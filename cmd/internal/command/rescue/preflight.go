package rescue

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/cmd/internal/whichkafka"
	"github.com/kraftctl/kraftctl/forecast"
	"github.com/kraftctl/kraftctl/forecast/preflight"
	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/kraft/remote"
	"github.com/kraftctl/kraftctl/metaprops"
)

const allReleases = "all"

type preflightOptions struct {
	kafkaVersion string
	configs      []string
}

// NewPreflight builds the command preflight.
func NewPreflight(app *cli.App) *cobra.Command {
	var opts preflightOptions
	cmd := &cobra.Command{
		Use:   "preflight -c FILE... | DIR... [--kafka-version VERSION]",
		Short: "Check whether nodes will start, or whether an upgrade or downgrade will work",
		Long: `Predict what will happen when Kafka starts, without starting it. The command has two modes.

Before a start, pass the nodes' configuration files with -c. Run the command on the machine that has
those nodes' disks. It simulates starting the nodes together, and queries any other controllers over
the network. It reports:
  - which nodes will start, which will exit (with Kafka's error), and which will wait indefinitely
  - which controller can be elected leader
  - which topics and records would be lost

Before an upgrade or downgrade, pass a log directory as DIR and the target version
as --kafka-version. The node can keep running. The command reports:
  - whether the target version can load the metadata in DIR
  - if not, the records or feature levels that are the cause, Kafka's error, and the fix
  - which feature levels you can upgrade afterward, and whether you can downgrade them again

DIR can also be a parent of several log directories, an archive, or kafka://HOST:PORT for a running
cluster. If you pass both DIR and -c, the configuration file is also checked against the target
version.

To check DIR against every supported Kafka version, pass --kafka-version all. The command also does
this if you omit --kafka-version and no Kafka installation is detected.

Exit codes:
  0  all nodes will start without data loss, or the target version can load every DIR
  1  a problem or a corrupt file was found
  2  invalid arguments or input`,
		Example: `  kraftctl preflight -c server.properties
  kraftctl preflight -c controller1.properties -c controller2.properties -c controller3.properties
  kraftctl preflight /var/lib/kafka --kafka-version 4.4
  kraftctl preflight backup.tar.zst --kafka-version 3.9
  kraftctl preflight kafka://controller1:9093 --kafka-version 4.4
  kraftctl preflight /var/lib/kafka
  kraftctl preflight /var/lib/kafka -c server.properties --kafka-version 4.0 --output json | jq -r '.reports[].verdict'`,
		RunE: func(_ *cobra.Command, args []string) error {
			var paths []string
			for _, arg := range args {
				if cli.IsConfig(arg) {
					opts.configs = append(opts.configs, arg)
				} else {
					paths = append(paths, arg)
				}
			}
			switch {
			case len(paths) == 0:
				return runForecast(app, &opts)
			case len(opts.configs) > 1:
				return cli.GivenTwice(opts.configs)
			}
			return runPreflight(app, paths, &opts)
		},
	}
	cmd.Flags().StringVar(&opts.kafkaVersion, "kafka-version", "",
		fmt.Sprintf("Kafka `version` to check against: %s to %s, or all (default: auto-detect)",
			release.Oldest(), release.Newest()))
	cmd.Flags().StringArrayVarP(&opts.configs, "config", "c", nil, "server.properties `file` of a node; can also be passed as an argument (repeatable)")
	app.RegisterOutput(cmd)
	app.RegisterRemote(cmd.Flags())
	return cmd
}

// preflightReleases returns the Kafka versions to check a directory against: the one that
// is specified or detected, or else all of them.
func preflightReleases(app *cli.App, opts *preflightOptions) ([]release.Release, error) {
	if opts.kafkaVersion == allReleases {
		return release.All(), nil
	}
	answer, err := app.Which(whichkafka.Question{Flag: opts.kafkaVersion, Paths: opts.configs})
	if err != nil {
		return nil, err
	}
	if answer.Guess != "" {
		return release.All(), nil
	}
	if answer.From != whichkafka.Flag {
		fmt.Fprintf(app.Err, "kraftctl: note: checking against Kafka %s (from %s); pass --kafka-version all to check every version\n",
			answer.Release, answer.From)
	}
	return []release.Release{answer.Release}, nil
}

func runPreflight(app *cli.App, paths []string, opts *preflightOptions) error {
	releases, err := preflightReleases(app, opts)
	if err != nil {
		return err
	}
	_, logs, err := cli.Logs(cli.OpenNodeDirs(app, paths))
	if err != nil {
		return err
	}
	reports, err := preflightAll(app, logs, releases, opts.configs)
	if err != nil {
		return err
	}
	err = app.Print(map[string]any{"version": 1, "reports": reports}, cli.Text(preflightText(reports, len(releases))))
	well := true
	for directory := range slices.Chunk(reports, len(releases)) {
		well = well && slices.ContainsFunc(directory, func(r *preflight.Report) bool { return r.Verdict == preflight.Loads })
	}
	return cli.Verdict(err, well)
}

func preflightAll(app *cli.App, logs []*metalog.Log, releases []release.Release, configs []string) (reports []*preflight.Report, err error) {
	var read *cli.Configuration
	if len(configs) > 0 { // there is one at most
		if read, err = app.ReadConfig(configs[0]); err != nil {
			return nil, err
		}
	}
	for _, log := range logs {
		verified := verify.Log(log)
		for _, r := range releases {
			o := preflight.Options{Release: r, Verified: verified}
			if read != nil {
				o.Config = read.Check(r)
			}
			report, err := preflight.Check(log, o)
			if err != nil {
				return nil, err
			}
			own := func(dir string) bool { return fsx.Same(fsx.OS{}, dir, report.Directory) } // it is no copy
			if read != nil && o.Config.Refusal == nil && slices.ContainsFunc(o.Config.Node.Directories(), own) {
				f, err := forecast.Of(forecast.Facts{Release: r, Nodes: []forecast.Start{{Verdict: o.Config}}, Partial: true, Quick: true, JavaLogin: true})
				if err != nil {
					return nil, err
				}
				report.Add(f.Findings)
			}
			reports = append(reports, report)
		}
	}
	return reports, nil
}

// preflightText returns a page for each report, or a line for each release that was asked about.
func preflightText(reports []*preflight.Report, releases int) string {
	if releases == 1 {
		return strings.Join(text.Each(reports, (*preflight.Report).Text), "\n")
	}
	var b strings.Builder
	for directory := range slices.Chunk(reports, releases) {
		b.WriteString(text.Escape(directory[0].Directory) + "\n" + strings.Join(text.Each(directory, (*preflight.Report).Line), ""))
	}
	return b.String()
}

func runForecast(app *cli.App, opts *preflightOptions) error {
	if len(opts.configs) == 0 {
		return cli.UsageError(errors.New("missing configuration file or log directory"),
			"pass the configuration file of each node to start, or a log directory: kraftctl preflight -c server.properties")
	}
	if opts.kafkaVersion == allReleases {
		return cli.UsageError(errors.New("--kafka-version all requires a log directory"),
			"pass a single version with --kafka-version, or pass a log directory to check against all versions")
	}
	r, err := app.KafkaRelease(opts.kafkaVersion, opts.configs...)
	if err != nil {
		return err
	}
	javaOptions, _ := app.LookupEnv("KAFKA_OPTS")
	facts := forecast.Facts{
		Release: r, Now: app.Now(),
		JavaLogin: strings.Contains(javaOptions, "java.security.auth.login.config"),
	}
	named := sync.OnceValue(ownName)
	for _, file := range opts.configs {
		read, err := app.ReadConfig(file)
		if err != nil {
			return err
		}
		if filepath.Base(file) == metaprops.Name || !config.OfNode(read.Text) {
			return cli.UsageError(fmt.Errorf("file %s is not a Kafka server configuration file", file), "pass the node's server.properties or its log directory")
		}
		start := forecast.Start{Verdict: read.Check(r)}
		if lock, user, err := lockNode(start.Verdict.Node.MetadataLogDir); err == nil && user == "" {
			start.Listen, start.OwnName = canListen, named()
			_ = lock.Close() // it was only asked for
		}
		facts.Nodes = append(facts.Nodes, start)
	}
	var silent error
	facts.Running, silent = running(app, facts.Nodes)
	facts.Partial = remote.IsClientError(silent) // The other controllers may well be running.
	report, err := forecast.Of(facts)
	if err != nil {
		return err
	}
	if silent != nil {
		report.NotChecked = append(report.NotChecked, finding.Skipped{What: "the other controllers", Because: silent.Error()})
	}
	report.NotChecked = append(report.NotChecked, unknownHosts(facts.Nodes)...)
	err = app.Print(report, cli.Text(forecastText(app, report)))
	return cli.Verdict(err, report.Fine())
}

// unknownHosts returns the controllers whose names this machine does not know. The machines of the nodes may.
func unknownHosts(nodes []forecast.Start) (unknown []finding.Skipped) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	asked := map[string]bool{}
	for _, n := range nodes {
		for _, v := range n.Verdict.Node.Voters {
			if asked[v.Host] {
				continue
			}
			asked[v.Host] = true
			if _, err := net.DefaultResolver.LookupHost(ctx, v.Host); err != nil {
				unknown = append(unknown, finding.Skipped{What: fmt.Sprintf("the host name of controller %d", v.ID), Because: err.Error()})
			}
		}
	}
	return unknown
}

// ownName reports why the C library, and so Java, does not know the address of this machine's name; nil when it does, or that is not known.
func ownName() error {
	if order, err := (fsx.OS{}).ReadFile("/etc/nsswitch.conf"); err != nil || strings.Contains(string(order), "myhostname") {
		return nil //nolint:nilerr // without the file the order is not known
	}
	name, err := os.Hostname()
	if err == nil {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		_, err = net.DefaultResolver.LookupHost(ctx, name)
	}
	if unknown, ok := errors.AsType[*net.DNSError](err); ok && unknown.IsNotFound {
		return err
	}
	return nil
}

// canListen reports why this machine cannot listen at an address. It does not take the port: the node may just start.
func canListen(host string, port int) error {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", net.JoinHostPort(host, "0"))
	if err != nil {
		return err
	}
	defer listener.Close() //nolint:errcheck // nobody has connected to it
	if at, ok := listener.Addr().(*net.TCPAddr); ok && at.IP.IsLoopback() && net.ParseIP(host) == nil && !strings.HasPrefix(host, "localhost") {
		return forecast.OnlyHereError(at.IP.String())
	}
	if conn, err := new(net.Dialer).DialContext(ctx, "tcp", remote.Server(host, port)); err == nil {
		return errors.Join(syscall.EADDRINUSE, conn.Close())
	}
	return nil
}

// running returns the state of the cluster, when a controller that is not among the nodes knows it.
func running(app *cli.App, nodes []forecast.Start) (*image.Image, error) {
	here, controllers := map[int32]bool{}, 0
	for _, n := range nodes {
		if here[n.Verdict.Node.NodeID] = true; n.Verdict.Node.IsController() {
			controllers++
		}
	}
	for _, n := range nodes {
		node := n.Verdict.Node
		if n.Verdict.Refusal != nil || len(node.Voters) > 0 && !slices.ContainsFunc(node.Voters, func(v config.Voter) bool { return !here[v.ID] }) {
			continue
		}
		state, err := cli.StateOf(app, quorum.Controllers(node))
		if len(node.Voters) > 0 || !node.IsController() {
			return state, err
		}
		if remote.IsLeaderless(err) && len(node.BootstrapServers) <= controllers {
			return nil, nil // these addresses may all be those of the nodes
		}
		if err == nil && !slices.ContainsFunc(slices.Collect(maps.Keys(state.Voters)), func(id int32) bool { return !here[id] }) {
			return nil, nil
		}
		return state, err
	}
	return nil, nil
}

// fateLabels describe the outcomes in the text report. JSON has the Fate values themselves.
var fateLabels = map[forecast.Fate]string{
	forecast.Starts:  "will start",
	forecast.Refuses: "will fail to start",
	forecast.Waits:   "will never become ready",
}

func forecastText(app *cli.App, r *forecast.Forecast) string {
	var b strings.Builder
	b.WriteString(output.Findings(r.Findings, output.Colored(app.Out, app.LookupEnv)))
	r = text.Escaped(r)
	text.Table(&b, "", "NODE\tROLES\tON KAFKA "+r.Release.String()+"\tFILE", r.Nodes, func(n forecast.Node) string {
		return fmt.Sprintf("%d\t%s\t%s\t%s", n.NodeID, strings.Join(n.Roles, ","), fateLabels[n.Fate], n.File)
	})
	for _, n := range r.Nodes {
		if n.Kafka != "" {
			fmt.Fprintf(&b, "Node %d will log: %s\n", n.NodeID, n.Kafka)
		}
	}
	if r.Leader != nil {
		fmt.Fprintf(&b, "Node %d can be elected quorum leader (metadata log end offset: %d).\n", r.Leader.NodeID, r.Leader.EndOffset)
	}
	for _, one := range r.NotChecked {
		fmt.Fprintf(&b, "not checked: %s\n  reason: %s\n", one.What, one.Because)
	}
	return b.String()
}
