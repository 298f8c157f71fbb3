package rescue

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/check/start"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/inspect/preflight"
	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/source"
	"github.com/kraftctl/kraftctl/source/kafkaversion"
)

// allReleases is the value of --kafka-version that selects every supported version.
const allReleases = "all"

// preflightOptions holds the flags of the preflight command.
type preflightOptions struct {
	kafkaVersion string
	configs      []string
	overrides    cli.Overrides
}

// NewPreflight returns the preflight command.
func NewPreflight(app *cli.App) *cobra.Command {
	var opts preflightOptions
	cmd := &cobra.Command{
		Use:   "preflight -c FILE... | DIR... [-c FILE] [--kafka-version VERSION]",
		Short: "Check whether nodes will start, or whether an upgrade or downgrade will work",
		Long: `Predict what will happen when Kafka starts, without starting it. The command has two modes.

Before a start, pass the nodes' configuration files with -c. Run the command on the machine that has
those nodes' disks. It simulates starting the nodes together, and queries any other controllers over
the network. It reports:
  - which nodes will start, which will exit (with Kafka's error), and which will wait indefinitely
  - which controller can be elected leader
  - which topics and records would be lost
  - which dynamic configs a broker would reject
  - which deleted dynamic configs a broker would load again from an old metadata snapshot

Before an upgrade or downgrade, pass a log directory as DIR and the target version
as --kafka-version. The node can keep running. The command reports:
  - whether the target version can load the metadata in DIR
  - which records or feature levels prevent loading, with Kafka's error and the fix
  - which topics have a config value that the target version rejects
  - which feature levels you can upgrade afterward, and whether you can downgrade them again

DIR can also be a parent of several log directories, an archive, ssh://HOST/PATH for a node on
another host (see 'kraftctl help ssh'), or kafka://HOST:PORT for a running cluster.

To also check a node's configuration file against the target version, pass -c in addition to DIR.
The command does not simulate a start in that case.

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
  kraftctl preflight /var/lib/kafka -c server.properties --kafka-version 4.0 ` +
			`--output json | jq -r '.reports[].verdict'`,
		RunE: func(_ *cobra.Command, args []string) error {
			paths := sliceutil.Reject(args, source.IsTextFile)
			opts.configs = append(opts.configs, sliceutil.Filter(args, source.IsTextFile)...)

			switch {
			case len(paths) == 0:
				return runForecast(app, &opts)
			case len(opts.configs) > 1:
				return source.MultipleConfigsError(opts.configs)
			}
			return runVersionCheck(app, paths, &opts)
		},
	}

	cmd.Flags().StringVar(&opts.kafkaVersion, "kafka-version", "",
		fmt.Sprintf("Kafka `version` to check against: %s to %s, or all (default: auto-detect)",
			release.Oldest(), release.Newest()))
	cmd.Flags().StringArrayVarP(&opts.configs, "config", "c", nil,
		"server.properties `file` of a node; can also be passed as an argument (repeatable)")
	opts.overrides.Register(cmd)
	app.RegisterOutput(cmd)
	app.RegisterRemote(cmd.Flags())
	app.RegisterHosts(cmd.Flags())
	return cmd
}

// preflightReleases returns the Kafka versions to check a directory against: the one that
// is specified or detected, or else all of them.
func preflightReleases(app *cli.App, opts *preflightOptions) ([]release.Release, error) {
	if opts.kafkaVersion == allReleases {
		return release.All(), nil
	}

	detected, err := app.DetectKafkaVersion(kafkaversion.Sources{Flag: opts.kafkaVersion, Paths: opts.configs})
	if err != nil {
		return nil, err
	}
	if detected.Guess != "" {
		return release.All(), nil
	}

	if detected.From != kafkaversion.Flag {
		app.Logf(
			"kraftctl: note: checking against Kafka %s (from %s); pass --kafka-version all to check every version\n",
			detected.Release, detected.From)
	}
	return []release.Release{detected.Release}, nil
}

// runVersionCheck checks whether the target Kafka versions can load the metadata in paths.
func runVersionCheck(app *cli.App, paths []string, opts *preflightOptions) error {
	releases, err := preflightReleases(app, opts)
	if err != nil {
		return err
	}
	_, logs, err := app.Opener.OpenLogs(paths, source.AllLogDirs)
	if err != nil {
		return err
	}

	reportsByDir, err := checkLogs(app, logs, releases, opts)
	if err != nil {
		return err
	}

	document := map[string]any{"version": 1, "reports": slices.Concat(reportsByDir...)}
	err = app.Print(document, cli.Text(preflightText(app, reportsByDir, len(releases))))
	return cli.Verdict(err, allDirectoriesLoad(reportsByDir))
}

// directoryReports are the reports about one log directory, one for each Kafka version.
type directoryReports []*preflight.Report

// allDirectoriesLoad reports whether every directory can be loaded by at least one of the
// versions.
func allDirectoriesLoad(reportsByDir []directoryReports) bool {
	loads := func(r *preflight.Report) bool { return r.Verdict == preflight.Loads }
	for _, reports := range reportsByDir {
		if !slices.ContainsFunc(reports, loads) {
			return false
		}
	}
	return true
}

// checkLogs checks every log against every version.
func checkLogs(
	app *cli.App, logs []*metalog.Log, releases []release.Release, opts *preflightOptions,
) ([]directoryReports, error) {
	overrides, err := opts.overrides.Properties()
	if err != nil {
		return nil, err
	}

	// The command accepts at most one configuration file together with directories.
	var file *source.ConfigFile
	if len(opts.configs) > 0 {
		file, err = app.Opener.ReadConfig(opts.configs[0])
		if err != nil {
			return nil, err
		}
	}

	var reportsByDir []directoryReports
	for _, log := range logs {
		reports, err := checkLog(app, log, releases, file, overrides)
		if err != nil {
			return nil, err
		}
		reportsByDir = append(reportsByDir, reports)
	}
	return reportsByDir, nil
}

// checkLog checks one log against every version. If file is not nil, it also checks that
// configuration with the given overrides.
func checkLog(
	app *cli.App, log *metalog.Log, releases []release.Release, file *source.ConfigFile, overrides []config.Property,
) (directoryReports, error) {
	verified := verify.Log(log) // the same for all versions

	var reports directoryReports
	for _, version := range releases {
		options := preflight.Options{Release: version, Verified: verified}
		var parsed *collect.Config
		if file != nil {
			parsed = collect.ParseConfigFile(file, version, overrides)
			options.Config = parsed.Verdict
		}

		report, _, err := preflight.Check(log, options)
		if err != nil {
			return nil, err
		}
		if parsed != nil {
			addVersionChangeFindings(app, report, parsed, version)
		}
		reports = append(reports, report)
	}
	return reports, nil
}

// addVersionChangeFindings adds to report what would happen if the configured node started
// with version. The checks read the node's disks, so they are skipped if the report is
// about a copy instead of one of the node's own directories.
func addVersionChangeFindings(app *cli.App, report *preflight.Report, parsed *collect.Config, version release.Release) {
	if parsed.Refusal != nil || !containsDir(parsed.Node.Directories(), report.Directory) {
		return
	}

	cluster := collect.Collect(collect.Request{
		Kinds:   start.VersionChangeChecks().Needs(),
		Version: collect.Observe(version),
		Nodes:   []collect.NodeRequest{{Config: collect.Observe(parsed), UsesJAASFile: app.UsesJAASFile()}},
	})
	cluster.Partial = true // the other nodes are unknown
	cluster.Premises.TrustsOwnConfigs = true
	report.Add(check.Run(cluster, start.VersionChangeChecks()).Findings)
}

// preflightText returns the full reports if one version was checked, and otherwise one
// line for each directory and version.
func preflightText(app *cli.App, reportsByDir []directoryReports, releaseCount int) string {
	if releaseCount == 1 {
		reports := slices.Concat(reportsByDir...)
		format := func(r *preflight.Report) string { return app.Renderer().Sections(r.Sections()) }
		return strings.Join(sliceutil.Map(reports, format), "\n")
	}

	var b strings.Builder
	for _, dirReports := range reportsByDir {
		b.WriteString(text.Escape(dirReports[0].Directory) + "\n")
		for _, report := range dirReports {
			b.WriteString(report.Line())
		}
	}
	return b.String()
}
