package cli

import (
	"os"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/ensure"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/rescue/resume"
	"github.com/kraftctl/kraftctl/source/kafkaversion"
)

// This file describes kraftctl's environment to the packages that prepare a node for a start.

// EnsureEnv returns the environment for package ensure.
func (app *App) EnsureEnv() ensure.Env {
	return ensure.Env{
		Now:              app.Now,
		After:            time.After,
		Rand:             app.Rand,
		Connector:        app,
		Notes:            app.Notes(),
		Interruptible:    withInterrupt,
		OverlapDiskReads: app.OverlapDiskReads,
	}
}

// ResumeEnv returns the environment for package resume.
func (app *App) ResumeEnv() resume.Env {
	return resume.Env{Ensure: app.EnsureEnv(), Notes: app.Notes(), Hostname: os.Hostname}
}

// EnsureConfig combines a node's configuration with what the environment reveals about the
// Kafka that will read it.
func (app *App) EnsureConfig(
	file *Configuration, overrides []config.Property, detected kafkaversion.Result,
) ensure.Config {
	version := VersionFact(detected, []*Configuration{file}, overrides)
	options := file.Options(version.Value, overrides...)
	return ensure.Config{
		Text:         file.Text,
		Options:      options,
		Detected:     detected,
		Version:      version,
		UsesJAASFile: app.UsesJAASFile(),
		ClassPath:    app.ClassPath(options.File, version.Value),
	}
}

// AllowedTokens returns the override tokens from --allow and the environment.
func (app *App) AllowedTokens(fromFlag []string) []string {
	variable, _ := app.LookupEnv(ensure.AllowVariable)
	isSeparator := func(r rune) bool { return r == ',' || r == ' ' }
	return slices.Concat(fromFlag, strings.FieldsFunc(variable, isSeparator))
}
