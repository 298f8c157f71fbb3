package startup

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/access/collect"
	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/access/source/kafkaversion"
	"github.com/kraftctl/kraftctl/access/source/nodeconfig"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/adapt"
	"github.com/kraftctl/kraftctl/diagnose/health/settings"
	"github.com/kraftctl/kraftctl/diagnose/start"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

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
		Use:   "preflight (FILE | DIR | ADDRESS)... [--kafka-version VERSION]",
		Short: "Check whether a start, upgrade or downgrade will work",
		Long: `Predict what will happen when Kafka starts, without starting it. The nodes can keep running.

Pass each node in any of these forms. The same checks run on all of them.
  FILE               the configuration file of a node whose disks are on this machine
  --from-env IMAGE   the KAFKA_* variables of this container, in place of FILE
  DIR                a log directory, a parent of several, or an archive
  ssh://HOST/PATH    a node on another host (see 'kraftctl help ssh')
  k8s://NAMESPACE/NAME
                     the volumes of Kubernetes pods (see 'kraftctl help kubernetes')

The command simulates starting the nodes together. With FILE, it also checks the node's settings,
listeners and certificates, and queries any other controllers over the network. It reports:
  - which nodes will start, which will exit (with Kafka's error), and which will wait indefinitely
  - which controller can be elected leader
  - which topics and records would be lost
  - which dynamic configs a broker would reject
  - which deleted dynamic configs a broker would load again from an old metadata snapshot

To check a disk that you have copied from another machine, pass the copy together with the node's
configuration file. The command matches them by node ID, unless one of the configured log directories
exists on this machine.

For a Compose file, the command checks the configuration of each Kafka service, and compares it with
the meta.properties files in the service's bind mounts.

Before an upgrade or downgrade, pass the target version as --kafka-version. The findings include the
records, feature levels and topic configs that this version would reject or ignore. To check those for
a running cluster, pass kafka://HOST:PORT. The report also shows whether you can upgrade
metadata.version afterward.

If you omit --kafka-version and no Kafka installation is detected, the command assumes the newest
version that accepts the files.

Exit codes:
  0  the nodes can start; there may be warnings, such as corruption that Kafka repairs at startup
  1  a node will not start, must not start yet, or would lose or ignore data, even if the finding is
     a warning; or a required check could not run
  2  invalid arguments or input, or the answer depends on records that kraftctl cannot read`,
		Example: `  kraftctl preflight -c server.properties
  kraftctl preflight -c controller1.properties -c controller2.properties -c controller3.properties
  kraftctl preflight /var/lib/kafka --kafka-version 4.4
  kraftctl preflight backup.tar.zst --kafka-version 3.9
  kraftctl preflight kafka://controller1:9093 --kafka-version 4.4
  kraftctl preflight /var/lib/kafka -c server.properties --output json | jq -r '.nodes[].verdict'`,
		RunE: func(cmd *cobra.Command, args []string) error {
			return opts.run(cmd.Context(), app, args)
		},
	}

	cmd.Flags().StringVar(&opts.kafkaVersion, "kafka-version", "",
		fmt.Sprintf("Kafka `version` to check against: %s to %s (default: auto-detect)",
			release.Oldest(), release.Newest()))
	cmd.Flags().StringArrayVarP(&opts.configs, "config", "c", nil,
		"server.properties `file` of a node; can also be passed as an argument (repeatable)")
	cli.RegisterFromEnv(cmd)
	opts.overrides.Register(cmd)
	app.RegisterOutput(cmd)
	app.RegisterRemote(cmd.Flags())
	app.RegisterHosts(cmd.Flags())
	app.Declare(cmd, source.Needs{
		Default: source.FromLocalNode, Volumes: source.AllVolumes, OnlyReads: true, Config: source.ConfigIsTarget,
	})
	return cmd
}

// preflightReport is the result of preflight. Its JSON form is stable at version 1.
type preflightReport struct {
	*check.Report

	// Warnings repeats the warnings on standard error, which are not findings.
	Warnings []string `json:"warnings"`
}

// run predicts what happens when the nodes that args refer to start, and prints the result.
func (o *preflightOptions) run(ctx context.Context, app *cli.App, args []string) error {
	overrides, err := o.overrides.Properties(app, o.kafkaVersion, slices.Concat(args, o.configs)...)
	if err != nil {
		return err
	}
	set, err := o.open(ctx, app, args, overrides)
	if err != nil {
		return err
	}
	for _, file := range set.Configs() {
		if err := nodeconfig.RejectJoinedPaths(file.Check(release.Newest(), overrides...)); err != nil {
			return err
		}
	}
	if files := set.AllConfigs(); len(files) == 1 {
		app.WarnAboutIgnoredVariables(files[0], overrides)
	}

	checks := start.ClusterChecks()
	if len(set.Lint.Sources) > 0 {
		// Only the linter knows the nodes in a Compose file.
		checks.Health = append(checks.Health, settings.LintCheck)
	}
	collected, needs, err := o.collectFacts(ctx, app, set, checks, overrides)
	if err != nil {
		return err
	}
	if err := requireArguments(collected.Clusters, args); err != nil {
		return err
	}
	if err := requireLogs(set, collected); err != nil {
		return err
	}

	report := &preflightReport{Report: checkStarts(collected, checks)}
	for _, cluster := range collected.Clusters {
		adapt.NameVariables(report.Findings, cluster.Nodes)
	}
	for _, file := range set.CopiedConfigs {
		report.NotChecked = append(report.NotChecked, finding.Skipped{
			What:    "the start of the node configured in " + file.Name,
			Because: "none of its log directories exists on this machine",
		})
	}
	report.NotChecked = append(report.NotChecked, uncheckedContainers(set)...)
	if needs.IsVersionTarget {
		report.Findings = append(report.Findings, upgradeFindings(collected)...)
	}

	adapt.CompleteCommands(report.Findings, set.ConfigNames(), overrides)
	attributeToCopies(report.Findings, set)
	report.MarkNodesWithErrors()
	report.Warnings = app.Warnings()
	err = app.Print(report, cli.Text(preflightText(app, report.Report)))
	if err == nil && dependsOnUnreadRecords(report.Report) {
		reason := facts.UnreadRecordsReason(report.UnreadRecords)
		return &cli.ExitError{
			Code: cli.ExitUsage, Err: errors.New("cannot tell whether the start is safe"),
			Details: []string{reason.Message}, Hint: reason.Hint,
		}
	}
	return cli.Verdict(err, start.IsSafe(report.Report))
}

// dependsOnUnreadRecords reports whether only records that kraftctl cannot read keep a report from
// having a verdict.
func dependsOnUnreadRecords(report *check.Report) bool {
	if report.Reaches(finding.Error) || slices.ContainsFunc(report.Findings, start.IsUnsafe) {
		return false
	}
	return len(report.UnreadRecords) > 0
}

// open opens the arguments. Unlike doctor, preflight fails if one of them cannot be read,
// because a prediction without that node could be wrong.
func (o *preflightOptions) open(
	ctx context.Context, app *cli.App, args []string, overrides []config.Property,
) (*source.Set, error) {
	if len(args) == 0 && len(o.configs) == 0 {
		return nil, cli.UsageError(errors.New("missing configuration file or log directory"),
			"pass the configuration file of each node to start, or a log directory: "+
				"kraftctl preflight -c server.properties")
	}
	sources := source.Args{
		Names: args, Configs: o.configs, Overrides: overrides, OnlyNodes: true, CopiesClusterLogs: true,
	}
	set, err := source.Open(ctx, sources, app.Opener)
	if err != nil {
		return nil, err
	}

	// Some pods of a workload may be unreadable, as long as something else can be checked.
	hasInputs := len(set.Nodes)+len(set.Clusters) > 0
	var failures []error
	for _, input := range set.Unusable {
		if !hasInputs || slices.Contains(args, input.Name) {
			failures = append(failures, input.Err)
		}
	}
	return set, fault.Join(failures)
}

// requireArguments returns an error if the facts in one of the arguments are invalid.
func requireArguments(clusters []*facts.Cluster, args []string) error {
	for _, cluster := range clusters {
		for _, input := range cluster.UnusableInputs {
			if slices.Contains(args, input.Name) {
				return cli.UsageError(errors.New(input.Reason.Message), input.Reason.Hint)
			}
		}
	}
	return nil
}

// collectFacts collects the facts for the Kafka version that is specified or detected, or else for an
// assumption that fits the files. It also returns what it has requested.
func (o *preflightOptions) collectFacts(
	ctx context.Context, app *cli.App, set *source.Set, checks check.Suite, overrides []config.Property,
) (*collect.Result, collect.Needs, error) {
	leaderLogs, err := fetchLeaderLogs(app, set)
	if err != nil {
		return nil, collect.Needs{}, err
	}
	detected, err := app.DetectKafkaVersion(kafkaversion.Sources{
		Flag: o.kafkaVersion, Paths: set.InstallationPaths, IsLocal: true, // the Kafka that is about to start
	})
	if err != nil {
		return nil, collect.Needs{}, err
	}
	hasPassedLogs := len(leaderLogs)+len(logsInDirectories(set)) > 0
	if hasPassedLogs && detected.Guess == "" && detected.From != kafkaversion.Flag && !detected.Release.IsFuture() {
		app.Logf("kraftctl: note: checking against Kafka %s (from %s)\n", detected.Release, detected.From)
	}

	needs := collect.Needs{
		Kinds:                 checks.Needs(),
		Version:               cli.DetectedVersion(detected),
		PrefersLoadingVersion: true,
		IsVersionTarget:       detected.Guess == "",
		Now:                   app.Now,
		Opener:                app.Opener,
		Overrides:             overrides,
		ClassPath:             classPathFinder(app),
		VerifyAllSegments:     true,
		LeaderLogs:            leaderLogs,

		// preflight is documented to run in Kafka's environment. If KAFKA_OPTS names no JAAS file
		// here, that is therefore an observation about Kafka and not an assumption.
		UsesJAASFile: facts.Observe(UsesJAASFile(app).Value),
	}
	app.Opener.KeepDownloads()
	collected := collect.Collect(ctx, set, needs)

	detected.Release = collected.Version
	app.NoteAssumedVersion(detected)
	return collected, needs, nil
}

// uncheckedContainers returns what is not checked about the nodes in Compose files.
func uncheckedContainers(set *source.Set) []finding.Skipped {
	if len(set.Lint.Sources) == 0 {
		return nil
	}
	return []finding.Skipped{{
		What: "the metadata logs and replicas of the Compose services",
		Because: "only the configuration and the meta.properties files in bind mounts were read; " +
			"to check the rest, pass the mounted directories",
	}}
}

// checkStarts runs the checks on each cluster, and returns the combined report.
func checkStarts(collected *collect.Result, checks check.Suite) *check.Report {
	var reports []*check.Report
	for _, cluster := range collected.Clusters {
		cluster.Premises.VersionMayChange = true
		report := check.Run(cluster, checks)
		reports = append(reports, report)

		if live := cluster.LiveMetadata; !live.Known() && live.Reason.Cause != facts.NotCollected {
			skipped := finding.Skipped{What: "the other controllers", Because: live.Reason.Message}
			skipped.IsFailure = live.Reason.IsFailure()
			report.NotChecked = append(report.NotChecked, skipped)
		}
		for _, input := range cluster.UnusableInputs {
			report.NotChecked = append(report.NotChecked, input.Skipped())
		}
	}
	for _, log := range collected.LeaderLogs {
		reports = append(reports, reportOnLeaderLog(log.Value))
	}

	return check.Merge(reports)
}

// attributeToCopies sets the node ID of the findings in the configurations of copied disks.
func attributeToCopies(findings []finding.Finding, set *source.Set) {
	for _, node := range set.Nodes {
		if node.CopiedConfig == nil {
			continue
		}
		properties, err := node.Dirs[0].Log.LogDir().Properties()
		if err != nil || properties.NoNodeID {
			continue
		}
		for i, f := range findings {
			if f.NodeID == nil && f.File == node.CopiedConfig.Name {
				findings[i].NodeID = new(properties.NodeID)
			}
		}
	}
}
