package cli

import (
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/cluster/ensure"
	"github.com/kraftctl/kraftctl/cluster/source"
	"github.com/kraftctl/kraftctl/cluster/source/kafkaversion"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// This file describes kraftctl's environment to the packages that prepare a node for a start.

// EnsureEnv returns the environment for package ensure.
func (app *App) EnsureEnv() ensure.Env {
	return ensure.Env{
		Now:              app.Now,
		After:            time.After,
		Rand:             app.Rand,
		Connector:        app.Opener.Kafka,
		Notes:            app.Notes(),
		Interruptible:    withInterrupt,
		OverlapDiskReads: app.OverlapDiskReads,
	}
}

// EnsureInput combines a node's configuration with what the environment reveals about the
// Kafka that will read it.
func (app *App) EnsureInput(
	file *source.ConfigFile, overrides []config.Property, detected kafkaversion.Result,
) ensure.Input {
	return ensure.Input{
		File:         file,
		Overrides:    overrides,
		Detected:     detected,
		Version:      DetectedVersion(detected),
		UsesJAASFile: app.UsesJAASFile(),
		ClassPath:    app.ClassPath,
	}
}

// AllowedTokens returns the override tokens from --allow and the environment.
func (app *App) AllowedTokens(fromFlag []string) []string {
	variable, _ := app.LookupEnv(ensure.AllowVariable)
	isSeparator := func(r rune) bool { return r == ',' || r == ' ' }
	return slices.Concat(fromFlag, strings.FieldsFunc(variable, isSeparator))
}
