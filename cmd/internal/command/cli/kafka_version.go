package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/whichkafka"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
)

// This file determines which Kafka version's rules a command applies.

// RegisterKafkaVersion adds the --kafka-version flag, whose value is stored in into.
func RegisterKafkaVersion(cmd *cobra.Command, into *string) {
	cmd.Flags().StringVar(into, "kafka-version", "",
		fmt.Sprintf("Kafka `version` that you run, from %s to %s (default: auto-detect)",
			release.Oldest(), release.Newest()))
}

// DetectKafkaVersion detects the Kafka version from sources, the environment, and the
// kraftctl settings file in the working directory.
func (app *App) DetectKafkaVersion(sources whichkafka.Sources) (whichkafka.Result, error) {
	settings, err := LoadSettings("")
	if err != nil {
		return whichkafka.Result{}, err
	}

	sources.LookupEnv = app.LookupEnv
	if settings != nil {
		sources.Settings = settings.KafkaVersion
		sources.SettingsName = validate.SettingsName
	}

	detected, err := app.FindKafkaVersion(sources)
	return detected, UsageError(err, "")
}

// FindKafkaVersion detects the Kafka version from exactly the given sources, and logs the
// result for --verbose.
func (app *App) FindKafkaVersion(sources whichkafka.Sources) (whichkafka.Result, error) {
	detected, err := sources.Find()
	if err != nil {
		return detected, err
	}

	if detected.Guess != "" {
		app.verbose.printf("the Kafka version was not detected (%s)", detected.Guess)
	} else {
		app.verbose.printf("using Kafka version %s from %s", detected.Release, detected.From)
	}
	return detected, nil
}

// OrNewest wraps a call of [App.DetectKafkaVersion] and returns only the version. If detection
// failed, that is the newest version, and OrNewest prints a note.
func (app *App) OrNewest(detected whichkafka.Result, err error) (release.Release, error) {
	app.NoteAssumedVersion(detected)
	return detected.Release, err
}

// NoteAssumedVersion tells the user if the Kafka version is only a guess.
func (app *App) NoteAssumedVersion(detected whichkafka.Result) {
	if detected.Guess != "" {
		fmt.Fprintf(app.Err, "kraftctl: note: %s; assuming Kafka %s. Use --kafka-version to specify the version\n",
			detected.Guess, detected.Release)
	}
}

// KafkaRelease detects the Kafka version, and falls back to the newest with a note. flag is
// the value of --kafka-version, and paths are files that may belong to a Kafka installation.
func (app *App) KafkaRelease(flag string, paths ...string) (release.Release, error) {
	return app.OrNewest(app.DetectKafkaVersion(whichkafka.Sources{Flag: flag, Paths: paths}))
}

// ReleaseOr is like [App.KafkaRelease], but returns fallback without a note if detection
// fails. It is for commands whose help states the default version.
func (app *App) ReleaseOr(flag string, fallback release.Release, configs ...string) (release.Release, error) {
	detected, err := app.DetectKafkaVersion(whichkafka.Sources{Flag: flag, Paths: configs})
	if detected.Guess != "" {
		return fallback, nil
	}
	return detected.Release, err
}

// LoadSettings reads the kraftctl settings file called name, which must exist. If name is
// empty, it reads the file in the working directory, and returns nil if there is none.
func LoadSettings(name string) (*validate.Settings, error) {
	isOptional := name == ""
	if isOptional {
		name = validate.SettingsName
	}

	// After sudo -u kafka, the working directory is often one that the user cannot search.
	if _, err := os.Lstat(name); isOptional && errors.Is(err, fs.ErrPermission) {
		return nil, nil
	}

	text, err := fsx.OS{}.ReadFile(name)
	if isOptional && errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, UsageError(fmt.Errorf("cannot read the kraftctl settings file: %w", err), "")
	}

	settings, err := validate.ParseSettings(text)
	if err != nil {
		return nil, UsageError(fmt.Errorf("%s: %w", name, err), "")
	}
	return settings, nil
}
