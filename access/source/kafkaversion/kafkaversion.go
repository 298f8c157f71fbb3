// Package kafkaversion determines the Kafka version that runs a node:
//
//  1. The user names it with --kafka-version or KRAFTCTL_KAFKA_VERSION or, for validate, in
//     .kraftctl.yaml.
//  2. Otherwise, the node's own image or installation does. $KAFKA_HOME and the PATH count only
//     for a node on this machine.
//  3. Otherwise, the result is a guess. A command that writes then needs --release-version or a
//     formatted disk; see [Result.ChooseLayout]. One that reads assumes [NewestAccepting].
package kafkaversion

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// The names of the flag and of the environment variables that select a version.
const (
	Flag     = "--kafka-version"
	Variable = "KRAFTCTL_KAFKA_VERSION"
	Home     = "KAFKA_HOME"
)

// Sources holds the sources of the Kafka version. All fields except LookupEnv are optional.
type Sources struct {
	Flag         string                          // the value of --kafka-version
	LookupEnv    func(key string) (string, bool) // like [os.LookupEnv]
	Settings     string                          // the value of kafka-version in the settings file
	SettingsName string                          // the name of the settings file
	Manifests    Result                          // the version that all manifests agree on, or the zero Result

	// Paths lists files that may be part of a Kafka installation: the configurations, and
	// the program if it replaces one of Kafka's tools.
	Paths []string

	// IsLocal is true if the node runs on this machine, so that $KAFKA_HOME and the PATH count.
	// A workstation's Kafka says nothing about a copied log or a remote cluster.
	IsLocal bool
}

// ForConfigs returns the sources for the nodes with the given configuration files, if any. flag is
// the value of --kafka-version.
func ForConfigs(flag string, files ...string) Sources {
	return Sources{Flag: flag, Paths: files, IsLocal: len(files) > 0}
}

// Result is a Kafka version and its source.
type Result struct {
	Release release.Release
	Patch   release.Patch // the zero value if the source has no patch number
	From    string        // a flag, a variable, a file or "image tags", to be printed after "from"

	// Guess explains why the version is unknown, and is empty otherwise. For a guess,
	// Release is the newest version, and From is empty or the JAR of an unsupported version.
	Guess string
}

// isFound reports whether the result has a source. The zero Result has none.
func (r Result) isFound() bool {
	return r.From != ""
}

// isSupported reports whether the result is a version that kraftctl supports, and not a guess.
func (r Result) isSupported() bool {
	return r.isFound() && r.Guess == ""
}

// Find returns the version from the first source that has one. It returns a
// [*release.UnknownError] if the flag, the variable or the setting is invalid. The result is
// then that of the remaining sources, for a command that must continue.
func (s Sources) Find() (Result, error) {
	explicit := []struct{ value, source string }{
		{value: s.Flag, source: Flag},
		{value: s.getenv(Variable), source: Variable},
		{value: s.Settings, source: s.SettingsName},
	}
	var invalid error
	for _, setting := range explicit {
		if setting.value == "" {
			continue
		}
		version, err := release.Parse(setting.value)
		if err != nil {
			invalid = cmp.Or(invalid, fmt.Errorf("%s: %w", setting.source, err))
			continue
		}
		return Result{Release: version, Patch: release.PatchOf(setting.value), From: setting.source}, invalid
	}
	return s.detect(), invalid
}

// detect returns the version from the sources that the user does not set explicitly.
func (s Sources) detect() Result {
	if s.Manifests.isFound() {
		return s.Manifests
	}
	for result := range s.installations {
		if result.isFound() {
			return result
		}
	}
	return Result{Release: release.Newest(), Guess: "cannot detect the Kafka version"}
}

// installations yields a result for each of s.Paths and, for a local node, for $KAFKA_HOME and the
// start script on $PATH. A result is zero if its source does not lead to an installation.
func (s Sources) installations(yield func(Result) bool) {
	for _, path := range s.Paths {
		if !yield(installationOf(path)) {
			return
		}
	}
	if !s.IsLocal {
		return
	}
	if home := s.getenv(Home); home != "" && !yield(findClientsJAR(home, archiveLibDirs)) {
		return
	}
	if script := StartScriptOnPath(s.getenv("PATH")); script != "" {
		yield(installationOf(script))
	}
}

func (s Sources) getenv(key string) string {
	value, _ := s.LookupEnv(key)
	return value
}

// A Check parses a node's configuration as the given Kafka version does.
type Check func(release.Release) *config.Verdict

// NewestAccepting returns the newest of the candidates that accepts all configurations. It returns
// false if there is none.
func NewestAccepting(candidates release.Range, configs ...Check) (release.Release, bool) {
	for _, version := range slices.Backward(release.All()) {
		isRejected := func(check Check) bool { return check(version).Refusal != nil }
		if candidates.Contains(version) && !slices.ContainsFunc(configs, isRejected) {
			return version, true
		}
	}
	return 0, false
}

// FutureNote returns the note that a command prints once if its Kafka version is newer than kraftctl.
func FutureNote(version release.Release) string {
	return fmt.Sprintf("Kafka %s is newer than this kraftctl; using the rules of Kafka %s. "+
		"Upgrade kraftctl to check new settings and features", version, version.Known())
}
