package cli

import (
	"cmp"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/access/source/kafkaversion"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file determines which Kafka version's rules a command applies.

// RegisterKafkaVersion adds the --kafka-version flag, whose value is stored in into.
func RegisterKafkaVersion(cmd *cobra.Command, into *string) {
	cmd.Flags().StringVar(into, "kafka-version", "",
		fmt.Sprintf("Kafka `version` that the nodes run or will run, %s or later (default: auto-detect)",
			release.Oldest()))
}

// DetectKafkaVersion detects the Kafka version from sources and the environment. Even with an
// error, it returns the version from the usable sources.
func (app *App) DetectKafkaVersion(sources kafkaversion.Sources) (kafkaversion.Result, error) {
	sources.LookupEnv = app.LookupEnv
	sources.Manifests = cmp.Or(sources.Manifests, source.ImageVersion(sources.Paths...))

	detected, err := app.FindKafkaVersion(sources)
	if err != nil {
		err = UsageError(err, "")
	}
	if detected.Release.IsFuture() && !app.hasNotedFutureVersion {
		app.hasNotedFutureVersion = true
		app.Notes().Note(kafkaversion.FutureNote(detected.Release))
	}
	return detected, err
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

// KafkaRelease detects the Kafka version, and falls back to the newest with a note.
func (app *App) KafkaRelease(sources kafkaversion.Sources) (release.Release, error) {
	detected, err := app.DetectKafkaVersion(sources)
	if err != nil {
		return 0, err
	}
	app.NoteAssumedVersion(detected)
	return detected.Release, nil
}

// DetectedVersion returns the Kafka version that was detected. If detection failed, the fact is
// unknown, and package collect assumes a version.
func DetectedVersion(detected kafkaversion.Result) facts.Fact[release.Release] {
	if detected.Guess != "" {
		return facts.Fact[release.Release]{}
	}
	return facts.Observe(detected.Release)
}
