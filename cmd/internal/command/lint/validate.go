// Package lint has the commands that check configurations, explain what is wrong with them, and write good ones.
package lint

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/cmd/internal/whichkafka"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
)

type validateOptions struct {
	validate.Options
	kafkaVersion, upgradeTo   string
	profile, failLevel        string
	settings, baseline        string
	configs                   []string
	writeBaseline, fix, write bool
	disk, listRules, resolve  bool
	overrides                 cli.Overrides
	rendering                 renderOptions

	failOnUnchecked bool

	detected whichkafka.Answer // set by findRelease
}

// NewValidate builds the command validate.
func NewValidate(app *cli.App) *cobra.Command {
	var o validateOptions
	cmd := &cobra.Command{
		Use:     "validate PATH...",
		Aliases: []string{"lint"},
		Short:   "Check Kafka configuration files for errors and inconsistencies",
		Long: `Check Kafka configuration files before you deploy them, for example in CI. The command checks each
node's configuration against its Kafka version, and then compares the nodes of each cluster with
each other.

Each finding (a reported problem) shows the line, the consequence, the fix, and the name of the rule
that found it. For more about a rule, run 'kraftctl explain RULE'.

PATH is a file, a directory, a glob pattern, or - for standard input. These inputs are supported:
  - *.properties files
  - Docker Compose files, and the output of 'docker inspect'
  - GitHub Actions and GitLab CI services, and 'docker run' commands in scripts
  - Kubernetes manifests, Strimzi resources, and the output of 'kubectl get -o yaml'
  - Helm charts and Kustomize overlays, if you pass --render

--render runs your helm or kustomize (or kubectl) program, without plugins or downloads. Findings
point to the values file, template, base or patch. Pass a chart's values files with --values.

Other files that configure a KRaft node, such as templates, Dockerfiles and Terraform files, are
listed as not checked, with the reason and the next step. They do not change the exit code unless
you pass --fail-on-unchecked.

Start scripts of containers are read but never run. If a script computes a value that is known only
in the running container, that key is reported as not checked.

A finding that rests on an assumption, such as how an unknown image reads its variables, is a
warning that states the assumption.

The command works out which nodes belong to the same cluster, and shows the grouping in its report.
To treat all nodes as one cluster, pass --cluster.

By default, only the files under PATH are read. If the configurations refer to environment
variables, config providers or other local files, pass --resolve to read those too.

If you start Kafka with --override, pass the same settings with --set. They apply to every
.properties file.

To suppress the findings of a rule, do one of the following:
  - Add the comment "# kraftctl:ignore RULE reason" anywhere in the configuration file.
  - List the rule under "ignore" in the .kraftctl.yaml file in your working directory.
  - Pass --ignore RULE.

To report only new findings, save the current ones with --baseline FILE --write-baseline. Then
pass --baseline FILE on later runs.

Exit codes:
  0  no finding has the --fail-level severity or higher (by default, no errors were found)
  1  at least one finding has the --fail-level severity or higher, or --fail-on-unchecked is set
     and a node was not checked or no node was found
  2  the arguments are invalid, or a file that you passed cannot be read`,
		Example: `  kraftctl validate .
  kraftctl validate /etc/kafka/server.properties
  docker inspect my-kafka | kraftctl validate -
  kraftctl validate --render --values production.yaml charts/kafka
  kraftctl validate --profile production --kafka-version 3.9 configs/
  kraftctl validate --upgrade-to 4.3 --kafka-version 3.9 configs/
  kraftctl validate --output sarif configs/ > findings.sarif
  kraftctl validate --list-rules`,
		RunE: func(cmd *cobra.Command, paths []string) error {
			if o.listRules {
				return listRules(app)
			}
			if paths = append(o.configs, paths...); len(paths) == 0 {
				return cli.UsageError(fmt.Errorf("missing PATH: specify a file, a directory, a glob "+
					"pattern, or - for standard input"), "run 'kraftctl validate --help' for examples")
			}
			return runValidate(app, &o, cmd.Flags().Changed, paths)
		},
	}
	o.register(app, cmd)
	return cmd
}

func (o *validateOptions) register(app *cli.App, cmd *cobra.Command) {
	flags := cmd.Flags()
	cli.RegisterKafkaVersion(cmd, &o.kafkaVersion)
	flags.StringVar(&o.upgradeTo, "upgrade-to", "",
		"report settings that this newer Kafka `version` would reject or ignore")
	cli.RegisterChoice(cmd, &o.profile, "profile", "",
		"rule `set` to apply: default, or production to add best-practice checks", "default", "production")
	cli.RegisterChoice(cmd, &o.failLevel, "fail-level", "",
		"exit with code 1 for findings of this `severity` or higher: error, warning or info", "error", "warning",
		"info")
	flags.BoolVar(&o.failOnUnchecked, "fail-on-unchecked", false,
		"exit with code 1 if a node could not be checked, or if no node was found")
	app.RegisterForms(cmd, output.Names...)
	flags.StringVar(&o.ClusterID, "cluster-id", "",
		"require this cluster `ID` in every meta.properties (implies --cluster)")
	flags.StringVar(&o.settings, "settings", "",
		"read kraftctl settings from this `file` (default: ./.kraftctl.yaml, if it exists)")
	flags.StringArrayVarP(&o.configs, "config", "c", nil, "check this `file`, the same as a PATH argument (repeatable)")
	flags.StringSliceVar(&o.Ignored, "ignore", nil, "suppress the findings of this `rule` (repeatable)")
	flags.StringVar(&o.baseline, "baseline", "", "suppress the findings recorded in this baseline `file`")
	flags.BoolVar(&o.writeBaseline, "write-baseline", false,
		"record the current findings in the --baseline file instead of reporting them")
	flags.BoolVar(&o.disk, "disk", false,
		"also read the log directories on this machine and predict whether the nodes will start")
	o.overrides.Register(cmd)
	o.rendering.register(cmd)
	flags.BoolVar(&o.OneCluster, "cluster", false, "treat all files as one cluster")
	flags.BoolVar(&o.resolve, "resolve", false,
		"resolve references to local environment variables, config providers and files outside PATH")
	flags.BoolVar(&o.Partial, "partial", false,
		"treat the files as part of a larger cluster, and do not report missing nodes")
	flags.BoolVar(&o.fix, "fix", false, "print automatic fixes as a diff; add --write to apply them")
	flags.BoolVar(&o.write, "write", false, "apply the fixes to the files (requires --fix)")
	flags.BoolVar(&o.listRules, "list-rules", false, "list the rules and exit")
}

func runValidate(app *cli.App, o *validateOptions, given func(flag string) bool, paths []string) error {
	var failLevel finding.Severity
	_ = failLevel.UnmarshalText([]byte(o.failLevel)) // it is one
	switch {
	case o.writeBaseline && o.baseline == "":
		return cli.UsageError(errors.New("--write-baseline requires --baseline FILE"), "")
	case o.write && !o.fix:
		return cli.UsageError(errors.New("--write requires --fix"), "")
	case o.fix && app.Output != cli.OutputText:
		return cli.UsageError(fmt.Errorf("--fix prints a diff and cannot be used with --output %s", app.Output), "")
	}
	env := app.LookupEnv
	if !o.resolve {
		env = nil
	}
	renderer, err := o.rendering.newRenderer()
	if err != nil {
		return err
	}
	found, err := validate.FindAndRender(fsx.OS{}, env, app.In, paths, renderer)
	if o.rendering.interrupted {
		return errors.New("rendering was interrupted")
	}
	if err != nil {
		return cli.UsageError(err, "pass a file, a directory, a quoted glob pattern, or - for standard input")
	}
	from, err := o.complete(app, given, found, paths)
	if err != nil {
		return err
	}
	report := validate.Check(found.Sources, o.Options)
	report.ReleaseFrom = from
	found.Ignore(o.Settings)
	report.Notes = append(report.Notes, found.Summary()...)
	report.NotChecked = append(report.NotChecked, found.NotChecked...)
	report.FailOnUnchecked = o.failOnUnchecked
	if o.writeBaseline {
		return writeBaseline(app, o.baseline, report)
	}
	if o.baseline != "" {
		if err := applyBaseline(app, o.baseline, report); err != nil {
			return err
		}
	}
	if o.fix {
		if report, err = fixFiles(app, o, found.Sources, report); err != nil {
			return err
		}
		return reportExit(report, failLevel)
	}
	out := app.Out
	if app.Output == cli.OutputText {
		out = output.Wrapped(out)
	}
	shown := output.Options{Color: output.Colored(app.Out, app.LookupEnv), Version: cli.VersionText(), FailLevel: failLevel}
	if err := output.Reporters[app.Output](out, report, shown); err != nil {
		return &cli.ExitError{Code: cli.ExitFailure, Err: fmt.Errorf("cannot write the report: %w", err)}
	}
	return reportExit(report, failLevel)
}

// reportExit returns the error that carries the exit code; what is wrong has been printed already.
func reportExit(report *validate.Report, failLevel finding.Severity) error {
	if report.Unreadable() {
		return &cli.ExitError{Code: cli.ExitUsage}
	}
	if report.FailsAsIncomplete() {
		return cli.Verdict(nil, false)
	}
	return cli.Verdict(nil, !slices.ContainsFunc(report.Findings, func(f finding.Finding) bool { return f.Severity >= failLevel }))
}

// complete puts flags, settings and what lies beside the files together. from says where the release was read.
func (o *validateOptions) complete(app *cli.App, given func(string) bool, found *validate.Found, paths []string) (from string, err error) {
	if o.Settings, err = cli.LoadSettings(o.settings); err != nil {
		return "", err
	}
	for _, slug := range o.Ignored {
		if err := validate.CheckSlug(slug); err != nil {
			return "", cli.UsageError(fmt.Errorf("--ignore: %w", err), "")
		}
	}
	if o.resolve {
		options := map[string]config.Options{}
		for _, source := range found.Sources {
			options[source.Path] = app.ReferenceOptions(source.Authority)
			if source.Authority.Restricted() && config.HasReference(string(source.Text)) {
				found.Notes = append(found.Notes, source.Path+
					": ${...} references were resolved without root's permissions and environment, because other "+
					"users can write to the file")
			}
		}
		o.Reading = func(path string) config.Options { return options[path] }
	}
	overrides, err := o.overrides.Properties()
	if err != nil {
		return "", err
	}
	if len(overrides) > 0 {
		if err := o.applyOverrides(overrides, found); err != nil {
			return "", err
		}
	}
	o.Partial, o.Metas = o.Partial || found.Partial, found.Metas
	if !given("fail-on-unchecked") && o.Settings != nil {
		o.failOnUnchecked = o.Settings.FailOnUnchecked
	}
	if !given("profile") && o.Settings != nil {
		o.profile = o.Settings.Profile
	}
	if o.Profile = cmp.Or(validate.Profile(o.profile), validate.DefaultProfile); o.Profile != validate.DefaultProfile && o.Profile != validate.Production {
		return "", cli.UsageError(fmt.Errorf("invalid profile %q: must be default or production", o.profile), "")
	}
	if from, err = o.findRelease(app, found, paths); err != nil {
		return "", err
	}
	if o.upgradeTo != "" {
		to, err := release.Parse(o.upgradeTo)
		if err != nil {
			return "", cli.UsageError(fmt.Errorf("--upgrade-to: %w", err), "")
		}
		if to <= o.Release {
			return "", cli.UsageError(fmt.Errorf("--upgrade-to %s must be newer than the current Kafka "+
				"version, %s", to, o.Release),
				"pass a newer version to --upgrade-to, or correct the current version with --kafka-version")
		}
		o.UpgradeTo = &to
	}
	if o.disk {
		o.Metas = append(o.Metas, validate.OnDisk(fsx.OS{}, found, o.Release, o.Reading)...)
		checker := &diskChecker{app: app, detected: o.detected, overrides: overrides, metas: o.Metas}
		o.Forecast = checker.check
	}
	return from, nil
}

// applyOverrides makes the linter read every .properties file with the values of --set.
func (o *validateOptions) applyOverrides(overrides []config.Property, found *validate.Found) error {
	if o.fix {
		return cli.UsageError(errors.New("--fix cannot be used with --set"),
			"remove --set, so that the fixes are based only on the content of the files")
	}
	if slices.ContainsFunc(found.Sources, func(s validate.Source) bool { return s.Container.Lines != nil }) {
		found.Notes = append(found.Notes, "--set applies only to .properties files, not to Compose files or manifests")
	}

	withoutOverrides := o.Reading
	o.Reading = func(path string) config.Options {
		var options config.Options
		if withoutOverrides != nil {
			options = withoutOverrides(path)
		}
		options.Overrides = overrides
		return options
	}
	return nil
}

// findRelease finds the release whose rules apply, and says where it was read; "" for the flag, or when nothing names one.
// What a person says overrules the tags of single images.
func (o *validateOptions) findRelease(app *cli.App, found *validate.Found, paths []string) (string, error) {
	q := whichkafka.Question{Flag: o.kafkaVersion, LookupEnv: app.LookupEnv, Images: found.OneRelease(), Paths: paths}
	if o.Settings != nil {
		q.Settings, q.SettingsName = o.Settings.KafkaVersion, validate.SettingsName
	}
	answer, err := app.FindKafkaVersion(q)
	o.detected = answer
	o.Release = answer.Release
	o.Patch = answer.Patch
	switch {
	case answer.Guess != "":
		o.ReleaseAssumed = true
		found.AssumeZooKeeperVersion()
		if slices.ContainsFunc(found.Sources, func(s validate.Source) bool { return s.Err == nil && s.Release == nil }) {
			found.Notes = append(found.Notes,
				fmt.Sprintf("%s; assuming the latest version, Kafka %s (pass --kafka-version to change it)",
					answer.Guess, o.Release))
		}
		return "", nil
	case err != nil:
		return "", cli.UsageError(err, "")
	}
	switch answer.From {
	case whichkafka.Flag, whichkafka.Variable, q.SettingsName:
		for i := range found.Sources {
			found.Sources[i].Release = nil
		}
	}
	if answer.From == whichkafka.Flag {
		return "", nil
	}
	return answer.From, nil
}

// fixFiles shows what can be fixed, and writes it when asked. The result is the report of what is left.
func fixFiles(app *cli.App, o *validateOptions, sources []validate.Source, report *validate.Report) (*validate.Report, error) {
	fixes := validate.Fixes(sources, report.Findings)
	var diffs strings.Builder
	fixed := 0
	for i := range fixes {
		diffs.WriteString(fixes[i].Diff())
		fixed += len(fixes[i].Findings)
	}
	shown := output.Diff(diffs.String(), output.Colored(app.Out, app.LookupEnv))
	if o.write {
		if err := writeFixes(fixes); err != nil {
			return nil, err
		}
		before := report
		report = validate.Check(sources, o.Options)
		report.NotChecked = before.NotChecked
		report.FailOnUnchecked = before.FailOnUnchecked
		shown += fmt.Sprintf("Fixed %s in %s (%d remaining).\n", text.Count(fixed, "finding"), text.Count(len(fixes),
			"file"), len(report.Findings))
	} else if len(report.Findings) == 0 {
		shown += "Found no problems to fix.\n"
	} else if fixed == 0 {
		shown += fmt.Sprintf("Nothing can be fixed automatically. Run the command without --fix to see %s.\n",
			text.Count(len(report.Findings), "finding"))
	} else {
		shown += fmt.Sprintf("Can fix %d of %s in %s. Pass --write to apply the changes.\n", fixed,
			text.Count(len(report.Findings), "finding"), text.Count(len(fixes), "file"))
	}
	isFile := func(s validate.Source) bool { return s.Container.Lines == nil }
	if left := len(slices.DeleteFunc(slices.Clone(sources), isFile)); left > 0 {
		shown += fmt.Sprintf("Skipped %s from Compose files or manifests, because --fix changes only "+
			".properties files.\n", text.Count(left, "node"))
	}
	shown += output.Incomplete(report)
	_, err := io.WriteString(app.Out, shown)
	return report, err
}

// writeFixes changes the files, and the texts of their sources.
func writeFixes(fixes []validate.Fix) error {
	for i, fix := range fixes {
		if fix.Path == validate.Stdin {
			return cli.UsageError(errors.New("cannot apply fixes to standard input"), "omit --write, or "+
				"pass the path of the file")
		}
		resolved, err := fsx.OS{}.Resolve(fix.Path)
		if err == nil {
			err = stage.Replace(fsx.OS{}, resolved, fix.Text, fix.After)
		}
		if err != nil {
			return fault.New(fault.Failure, text.Count(i, "file")+" already fixed; resolve the error and "+
				"run the command again", "cannot fix %s: %w", fix.Path, err)
		}
		fix.Text = fix.After
	}
	return nil
}

// applyBaseline takes what a baseline accepts out of the report.
func applyBaseline(app *cli.App, name string, report *validate.Report) error {
	data, err := app.ReadFile(name)
	if err != nil {
		return cli.UsageError(cli.FlagFileError("read", "--baseline", name, err),
			"create a baseline with --write-baseline")
	}
	baseline, err := validate.ParseBaseline(data)
	if err != nil {
		return cli.UsageError(fmt.Errorf("file %s is not a valid baseline (a list of accepted findings): %w", name, err), "create a baseline "+
			"with --write-baseline")
	}
	if gone := baseline.Apply(report); len(gone) > 0 {
		report.Notes = append(report.Notes,
			fmt.Sprintf("baseline %s lists %s that this run did not report; pass --write-baseline to update "+
				"the file", name,
				text.Count(len(gone), "finding")))
	}
	return nil
}

// writeBaseline makes the file, or replaces it where it is a baseline.
func writeBaseline(app *cli.App, name string, report *validate.Report) error {
	ctx, stop := cli.Interruptible()
	defer stop()
	var before []byte
	path, err := fsx.OS{}.Resolve(name)
	if err == nil {
		before, err = fsx.OS{}.ReadFile(path)
	}
	switch {
	case errors.Is(err, fs.ErrNotExist):
		write := func(w io.Writer) error { _, err := w.Write(report.Baseline()); return err }
		err = stage.NewFile(ctx, fsx.OS{}, stage.Result{Path: name, Mode: stage.Shared, Write: write})
	case err == nil:
		if _, err := validate.ParseBaseline(before); err != nil {
			return fault.New(fault.Conflict, "set --baseline to a new file name, or to a file that "+
				"--write-baseline created",
				"file %s already exists and is not a baseline (a list of accepted findings); nothing was written", name)
		}
		err = stage.Replace(fsx.OS{}, path, before, report.Baseline())
	}
	if err != nil {
		return cli.FlagFileError("write", "--baseline", name, err)
	}
	_, err = fmt.Fprintf(app.Out, "Recorded %s as accepted in the baseline file %s.\n",
		text.Count(len(report.Findings), "finding"), name)
	return err
}

func listRules(app *cli.App) error {
	rows := []output.RuleInfo{}
	for _, r := range validate.Rules() {
		rows = append(rows, output.NewRuleInfo(&r.Rule))
	}
	var table strings.Builder
	text.Table(&table, "", "RULE\tSEVERITY\tSCOPE\tVERSIONS\tPROFILE", rows, func(r output.RuleInfo) string {
		return fmt.Sprintf("%s\t%s\t%s\t%s–%s\t%s", r.Slug, r.Severity, r.Scope, r.Since, r.Until, r.Profile)
	})
	return app.Print(map[string]any{"version": 1, "rules": rows}, cli.Text(table.String()))
}
