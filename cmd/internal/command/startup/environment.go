package startup

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/source/kafkaversion"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/ensure"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file describes kraftctl's environment to the packages that check a node and prepare it for a start.

// EnsureEnv returns the environment for package ensure.
func EnsureEnv(app *cli.App) ensure.Env {
	return ensure.Env{
		Now:              app.Now,
		After:            time.After,
		Rand:             app.Rand,
		Connector:        app.Opener.Kafka,
		Notes:            ensureNotes{Notes: app.Notes(), app: app},
		Interruptible:    cli.WithInterrupt,
		OverlapDiskReads: func() func() { return overlapDiskReads(app) },
	}
}

// AllowedTokens returns the override tokens from --allow and the environment.
func AllowedTokens(app *cli.App, fromFlag []string) []string {
	variable, _ := app.LookupEnv(ensure.AllowVariable)
	isSeparator := func(r rune) bool { return r == ',' || r == ' ' }
	return slices.Concat(fromFlag, strings.FieldsFunc(variable, isSeparator))
}

// UsesJAASFile reports whether KAFKA_OPTS points Kafka to a JAAS file. If it does not, the
// answer is unknown, because Kafka may be started with another environment.
func UsesJAASFile(app *cli.App) facts.Fact[bool] {
	options, _ := app.LookupEnv("KAFKA_OPTS")
	if strings.Contains(options, kafka.JAASFileProperty) {
		return facts.Observe(true)
	}
	return facts.NotKnown[bool](facts.Reason{
		Cause:   facts.NotAvailable,
		Message: "KAFKA_OPTS does not name a JAAS file",
	})
}

// classPathFinder returns a function that finds the class path of the Kafka installation that a
// configuration file belongs to, or that the environment points to.
func classPathFinder(app *cli.App) func(string, release.Release) facts.Fact[[]string] {
	return func(configFile string, version release.Release) facts.Fact[[]string] {
		sources := kafkaversion.Sources{LookupEnv: app.LookupEnv, Paths: []string{configFile}}
		if entries := sources.ClassPath(version); entries != nil {
			return facts.Observe(entries)
		}
		return facts.NotKnown[[]string](facts.Reason{
			Cause:   facts.NotAvailable,
			Message: fmt.Sprintf("cannot find the libs directory of Apache Kafka %s", version),
			Hint:    "set KAFKA_HOME to the Kafka installation",
		})
	}
}

// minProcsForDiskReads is the lowest GOMAXPROCS with which many small reads overlap well.
const minProcsForDiskReads = 16

// overlapDiskReads prepares the process for thousands of small, concurrent reads. It has no
// effect if GOMAXPROCS is set, or if the command does not own the process. The caller must
// call stop.
//
// A goroutine that waits for the disk keeps its scheduler slot until the Go runtime notices,
// which can take as long as the read itself. With the two slots of a small machine or
// container, few reads are therefore in progress at once.
func overlapDiskReads(app *cli.App) (stop func()) {
	setting, _ := app.LookupEnv("GOMAXPROCS")
	if setting != "" || !app.OwnsProcess || runtime.GOMAXPROCS(0) >= minProcsForDiskReads {
		return func() {}
	}

	runtime.GOMAXPROCS(minProcsForDiskReads)
	return runtime.SetDefaultGOMAXPROCS
}
