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

// DetectKafkaVersion detects the Kafka version from the sources in q, the environment, and the kraftctl
// settings file in the working directory.
func (app *App) DetectKafkaVersion(q whichkafka.Sources) (whichkafka.Result, error) {
	settings, err := LoadSettings("")
	if err != nil {
		return whichkafka.Result{}, err
	}

	q.LookupEnv = app.LookupEnv
	if settings != nil {
		q.Settings = settings.KafkaVersion
		q.SettingsName = validate.SettingsName
	}

	answer, err := app.FindKafkaVersion(q)
	return answer, UsageError(err, "")
}

// OrNewest takes the results of [App.DetectKafkaVersion] for a command that can fall back to the newest
// version. It prints a note if the version was not detected.
func (app *App) OrNewest(answer whichkafka.Result, err error) (release.Release, error) {
	app.NoteAssumedVersion(answer)
	return answer.Release, err
}

// NoteAssumedVersion tells the user if the Kafka version is only a guess.
func (app *App) NoteAssumedVersion(answer whichkafka.Result) {
	if answer.Guess != "" {
		fmt.Fprintf(app.Err, "kraftctl: note: %s; assuming Kafka %s. Use --kafka-version to specify the version\n",
			answer.Guess, answer.Release)
	}
}

// KafkaRelease detects the Kafka version, and falls back to the newest with a note. flag is
// the value of --kafka-version, and paths are files that may belong to a Kafka installation.
func (app *App) KafkaRelease(flag string, paths ...string) (release.Release, error) {
	return app.OrNewest(app.DetectKafkaVersion(whichkafka.Sources{Flag: flag, Paths: paths}))
}

// ReleaseOr is like [App.KafkaRelease], but silently falls back to otherwise. It is for
// commands whose help states the default version.
func (app *App) ReleaseOr(flag string, otherwise release.Release, configs ...string) (release.Release, error) {
	answer, err := app.DetectKafkaVersion(whichkafka.Sources{Flag: flag, Paths: configs})
	if answer.Guess != "" {
		return otherwise, nil
	}
	return answer.Release, err
}

// LoadSettings reads the kraftctl settings file called name, which must exist. If name is
// empty, it reads the file in the working directory, and returns nil if there is none.
func LoadSettings(name string) (*validate.Settings, error) {
	optional := name == ""
	if optional {
		name = validate.SettingsName
	}

	// After sudo -u kafka, the working directory is often one that the user cannot search.
	if _, err := os.Lstat(name); optional && errors.Is(err, fs.ErrPermission) {
		return nil, nil
	}

	text, err := fsx.OS{}.ReadFile(name)
	if optional && errors.Is(err, fs.ErrNotExist) {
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
