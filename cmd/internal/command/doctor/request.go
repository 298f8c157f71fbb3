// This file turns the arguments of doctor into a [collect.SurveyRequest], which lists the
// files and running clusters to examine.

package doctor

import (
	"github.com/kraftctl/kraftctl/check/health"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/source"
	"github.com/kraftctl/kraftctl/source/kafkaversion"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// newRequest returns the request for the arguments that are not collected nodes. It
// finds the targets in args, detects the Kafka version, and reads the configuration files.
func (o *options) newRequest(
	app *cli.App, args []source.Argument, collected *collectedNodes, manifests []manifest.File,
) (collect.SurveyRequest, error) {
	request := newBaseRequest(app)

	overrides, err := o.overrides.Properties()
	if err != nil {
		return collect.SurveyRequest{}, err
	}
	targets, err := collect.FindTargets(collect.TargetRequest{
		Args:           args,
		Configs:        o.configs,
		Archives:       collected.withLogs,
		Manifests:      manifests,
		HasOtherInputs: !collected.isEmpty(),
		Stdin:          app.In,
		LookupEnv:      app.LookupEnv,
	})
	if err != nil {
		return collect.SurveyRequest{}, cli.UsageError(err, "")
	}

	const defaultSettingsFile = "" // .kraftctl.yaml, if it exists
	settings, err := cli.LoadSettings(fsx.OS{}, defaultSettingsFile)
	if err != nil {
		return collect.SurveyRequest{}, err
	}
	versionSources := kafkaversion.Sources{Flag: o.kafkaVersion, Paths: targets.InstallationPaths()}
	detected, err := app.DetectKafkaVersion(versionSources)
	if err != nil {
		return collect.SurveyRequest{}, err
	}
	configs, err := readConfigs(app, targets, detected.Release)
	if err != nil {
		return collect.SurveyRequest{}, err
	}

	targets.Unusable = append(targets.Unusable, collected.unusable...)
	targets.Unusable = append(targets.Unusable, configs.unusable...)
	request.Targets = targets
	request.Overrides = overrides
	request.LintSettings = settings
	request.Configs = configs.forSurvey
	request.Version = cli.VersionFact(detected, configs.files, overrides)
	return request, nil
}

// newBaseRequest returns a request that has no targets yet, and that uses app for all
// access to disks and clusters.
func newBaseRequest(app *cli.App) collect.SurveyRequest {
	return collect.SurveyRequest{
		Kinds:        health.Checks().Needs(),
		UsesJAASFile: app.UsesJAASFile(),
		Now:          app.Now,
		Connector:    app,
		HalfTime:     func() collect.Connector { return app.WithHalfDeadline() },
		OptionsOf:    app.ClusterOptions,
		OriginOf:     app.OriginOf,
		OpenLogs: func(paths []string) ([]*metalog.Log, error) {
			_, logs, err := cli.OpenLogs(app, paths, cli.AllLogDirs)
			return logs, err
		},
	}
}

// nodeConfigs is the result of reading the configuration files of the local nodes.
type nodeConfigs struct {
	files     []*cli.Configuration
	forSurvey []collect.ConfigFile    // the same files, each with the process that uses it
	unusable  []collect.UnusableInput // the files that could not be read
}

// readConfigs reads the configuration files among targets. An unreadable file is an error
// only if the user passed it. If doctor discovered the file, it is listed as unusable.
func readConfigs(app *cli.App, targets *collect.Targets, version release.Release) (*nodeConfigs, error) {
	configs := &nodeConfigs{}
	for _, name := range targets.Configs {
		file, process, err := readConfig(app, targets, name)
		if err != nil {
			if !targets.Discovered {
				return nil, err
			}
			reason := collect.ReasonOf(collect.LocalError, err)
			configs.unusable = append(configs.unusable, collect.UnusableInput{Name: name, Reason: reason})
			continue
		}

		configs.files = append(configs.files, file)
		configs.forSurvey = append(configs.forSurvey, collect.ConfigFile{
			Text:    file.Text,
			Options: file.Options(version),
			Process: process,
		})
	}
	return configs, nil
}

// readConfig reads a configuration file, and returns it with the Kafka process that uses it.
//
// It tries the processes that use the file, the most trusted first, and reads the file with
// the permissions of each process's user. Without a process that can read the file, it uses
// the permissions of the file's owner and returns a nil process.
func readConfig(app *cli.App, targets *collect.Targets, name string) (*cli.Configuration, *collect.Process, error) {
	processes, err := targets.ProcessesOf(name)
	if err != nil {
		return nil, nil, cli.UnreadableConfig(err)
	}

	var readErr error
	for _, process := range processes {
		// Even if root runs the node, another user may control the content of the file,
		// so the permissions of the file's owner apply.
		runsAsRoot := process.User.UID == 0
		if runsAsRoot {
			file, err := app.ReadConfig(name)
			return file, process, err
		}

		user, err := fsx.As(process.User.WithReason("runs the Kafka process"))
		if err != nil {
			return nil, nil, err
		}
		file, err := cli.ReadConfigAs(user, process, name)
		if err == nil {
			return file, process, nil
		}
		readErr = err
	}

	// A process that cannot read the file is not a real node. If doctor discovered the file
	// by itself, such a process must not be able to make kraftctl read it.
	if readErr != nil && targets.Discovered {
		return nil, nil, readErr
	}
	file, err := app.ReadConfig(name)
	return file, nil, err
}
