package cli

import (
	"cmp"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cluster/source"
	"github.com/kraftctl/kraftctl/cluster/source/kafkaversion"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
)

// This file determines which Kafka version's rules a command applies.

// RegisterKafkaVersion adds the --kafka-version flag, whose value is stored in into.
func RegisterKafkaVersion(cmd *cobra.Command, into *string) {
	cmd.Flags().StringVar(into, "kafka-version", "",
		fmt.Sprintf("Kafka `version` that the nodes run or will run, %s or later (default: auto-detect)",
			release.Oldest()))
}

// DetectKafkaVersion detects the Kafka version from sources, the environment, and the
// kraftctl settings file in the working directory. Even with an error, it returns the version
// from the usable sources.
func (app *App) DetectKafkaVersion(sources kafkaversion.Sources) (kafkaversion.Result, error) {
	settings, settingsErr := DefaultSettings(fsx.OS{})
	sources.LookupEnv = app.LookupEnv
	sources.Manifests = cmp.Or(sources.Manifests, source.ImageVersion(sources.Paths...))
	if settings != nil {
		sources.Settings = settings.KafkaVersion
		sources.SettingsName = validate.SettingsName
	}

	detected, err := app.FindKafkaVersion(sources)
	if err != nil {
		err = UsageError(err, "")
	}
	if detected.Release.IsFuture() && !app.hasNotedFutureVersion {
		app.hasNotedFutureVersion = true
		app.Notes().Note(kafkaversion.FutureNote(detected.Release))
	}
	return detected, cmp.Or(settingsErr, err)
}

// FindKafkaVersion detects the Kafka version from exactly the given sources, and logs the
// result for --trace. Its patch release applies to all configuration files of the command.
func (app *App) FindKafkaVersion(sources kafkaversion.Sources) (kafkaversion.Result, error) {
	detected, err := sources.Find()
	app.Opener.UseVersion(detected)
	if err != nil {
		return detected, err
	}

	if detected.Guess != "" {
		app.trace.printf("the Kafka version was not detected (%s)", detected.Guess)
	} else {
		app.trace.printf("using Kafka version %s from %s", detected.Release, detected.From)
	}
	return detected, nil
}

// NoteAssumedVersion tells the user if the Kafka version is only a guess.
func (app *App) NoteAssumedVersion(detected kafkaversion.Result) {
	if detected.Guess != "" {
		app.Logf("kraftctl: note: %s; assuming Kafka %s. Use --kafka-version to specify the version\n",
			detected.Guess, detected.Release)
	}
}

// KafkaRelease detects the Kafka version, and falls back to the newest with a note. flag is
// the value of --kafka-version, and paths are files that may belong to a Kafka installation.
func (app *App) KafkaRelease(flag string, paths ...string) (release.Release, error) {
	detected, err := app.DetectKafkaVersion(kafkaversion.Sources{Flag: flag, Paths: paths})
	if err != nil {
		return 0, err
	}
	app.NoteAssumedVersion(detected)
	return detected.Release, nil
}

// ReleaseOr is like [App.KafkaRelease], but returns fallback without a note if the version is
// unknown. It is for commands whose help states the default version.
func (app *App) ReleaseOr(flag string, fallback release.Release, paths ...string) (release.Release, error) {
	detected, err := app.DetectKafkaVersion(kafkaversion.Sources{Flag: flag, Paths: paths})
	if err != nil {
		return 0, err
	}
	if detected.Guess != "" {
		return fallback, nil
	}
	return detected.Release, nil
}
