package formatting

import (
	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/access/source/kafkaversion"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file implements version-mapping and feature-dependencies.

// A Lookup is a command that prints information about a Kafka version. The embedded command
// has only the flags of the kafka-storage subcommand of the same name, and no run function.
// The caller turns it into either a kraftctl command or a drop-in replacement.
type Lookup struct {
	*cobra.Command

	// Answer returns the answer both as a JSON report and as the lines that kafka-storage prints.
	// After an error, lines has the answers for the arguments that preceded the invalid one.
	Answer func(release.Release) (report any, lines []string, err error)
}

// nativeCommand completes l as a kraftctl command with the given help texts.
func (l Lookup) nativeCommand(app *cli.App, long, example string) *cobra.Command {
	cmd := l.Command
	cmd.Annotations = map[string]string{"rare": "true"} // omitted from the first help screen
	cmd.Long = long
	cmd.Example = example
	cmd.Args = cobra.NoArgs

	var kafkaVersion string
	cmd.RunE = func(*cobra.Command, []string) error {
		version, err := app.KafkaRelease(kafkaversion.Sources{Flag: kafkaVersion})
		if err != nil {
			return err
		}
		report, lines, err := l.Answer(version.Known())
		if err != nil {
			return err
		}
		return app.Print(report, cli.Lines(lines))
	}

	cli.RegisterKafkaVersion(cmd, &kafkaVersion)
	app.RegisterOutput(cmd)
	return cmd
}

// NewVersionMapping returns the version-mapping command.
func NewVersionMapping(app *cli.App) *cobra.Command {
	const long = `Print the metadata.version and feature levels that a new cluster gets when you format it with a
given --release-version.

--release-version is the value to look up. --kafka-version is the Kafka version that you run, which
determines the metadata versions and features that are available.`
	const example = `  kraftctl version-mapping
  kraftctl version-mapping --release-version 4.0 --kafka-version 4.1
  kraftctl version-mapping -r 3.9 --output json`
	return VersionMapping().nativeCommand(app, long, example)
}

// versionMappingJSON is the JSON report of version-mapping.
type versionMappingJSON struct {
	Version      int    `json:"version"`
	KafkaVersion string `json:"kafkaVersion"`
	*format.Mapping
}

// VersionMapping returns the lookup of the default feature levels for a --release-version.
func VersionMapping() Lookup {
	var releaseVersion *string // nil if the flag was not passed
	cmd := &cobra.Command{
		Use:   "version-mapping",
		Short: "Print the default metadata.version and feature levels of a Kafka version",
	}
	cmd.Flags().VarP(cli.Optional(&releaseVersion), "release-version", "r",
		"Kafka `version` or metadata.version to look up (default: the latest stable version)")

	answer := func(kafkaVersion release.Release) (any, []string, error) {
		name := kafkaVersion.LatestStableMetadataVersion().Name
		if releaseVersion != nil {
			name = *releaseVersion
		}
		mapping, err := format.VersionMapping(kafkaVersion, name)
		if err != nil {
			return nil, nil, err
		}
		report := versionMappingJSON{Version: 1, KafkaVersion: kafkaVersion.String(), Mapping: mapping}
		return report, mapping.Lines(), nil
	}
	return Lookup{Command: cmd, Answer: answer}
}

// NewFeatureDependencies returns the feature-dependencies command.
func NewFeatureDependencies(app *cli.App) *cobra.Command {
	const long = `Print the minimum metadata.version that a feature level requires. Use this command before you
enable a feature, to see whether you must upgrade metadata.version first.`
	const example = `  kraftctl feature-dependencies -f eligible.leader.replicas.version=1
  kraftctl feature-dependencies -f group.version=1 -f metadata.version=25 --kafka-version 4.0`
	return FeatureDependencies().nativeCommand(app, long, example)
}

// featureDependenciesJSON is the JSON report of feature-dependencies.
type featureDependenciesJSON struct {
	Version      int                  `json:"version"`
	KafkaVersion string               `json:"kafkaVersion"`
	Features     []*format.Dependency `json:"features"`
}

// FeatureDependencies returns the lookup of the requirements of each --feature.
func FeatureDependencies() Lookup {
	var features []string
	cmd := &cobra.Command{
		Use:   "feature-dependencies -f NAME=LEVEL",
		Short: "Print the metadata.version that a feature level requires",
	}
	cmd.Flags().StringArrayVarP(&features, "feature", "f", nil,
		"feature level to look up, as `NAME=LEVEL` (repeatable)")
	_ = cmd.MarkFlagRequired("feature") // fails only for an undefined flag

	answer := func(kafkaVersion release.Release) (any, []string, error) {
		report := featureDependenciesJSON{Version: 1, KafkaVersion: kafkaVersion.String()}
		var lines []string
		for _, feature := range features {
			dependency, err := format.Dependencies(kafkaVersion, feature)
			if err != nil {
				return nil, lines, err
			}
			report.Features = append(report.Features, dependency)
			lines = append(lines, dependency.Lines()...)
		}
		return report, lines, nil
	}
	return Lookup{Command: cmd, Answer: answer}
}
