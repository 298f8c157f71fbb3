// Package kafkaversion determines the Kafka version that a command works with. It uses the
// first of these sources that specifies a version:
//
//  1. the --kafka-version flag
//  2. the environment variable KRAFTCTL_KAFKA_VERSION
//  3. kafka-version in .kraftctl.yaml
//  4. the image tag in --from-env, or the image tags or Strimzi resources in the manifests
//  5. the kafka-clients JAR of the installation that contains the program or configuration
//  6. the kafka-clients JAR in $KAFKA_HOME
//  7. the kafka-clients JAR of the installation whose kafka-server-start is on the PATH
//  8. the metadata.version in the log directory
//
// To format a node, --release-version comes before the last source; see [Result.ChooseLayout].
//
// The result names its source. If no source applies, the result is marked as a guess,
// which commands that write to disk must not use.
package kafkaversion

import (
	"cmp"
	"fmt"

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

	// Directory reads the version from the log directory. It returns a Result with an
	// empty From if there is none.
	Directory func() Result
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
	if s.Directory != nil {
		if result := s.Directory(); result.isFound() {
			return result
		}
	}
	return Result{Release: release.Newest(), Guess: "cannot detect the Kafka version"}
}

// installations yields a result for each of s.Paths, $KAFKA_HOME and the start script on $PATH.
// A result is zero if its source does not lead to an installation.
func (s Sources) installations(yield func(Result) bool) {
	for _, path := range s.Paths {
		if !yield(installationOf(path)) {
			return
		}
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

// FutureNote returns the note that a command prints once if its Kafka version is newer than kraftctl.
func FutureNote(version release.Release) string {
	return fmt.Sprintf("Kafka %s is newer than this kraftctl; using the rules of Kafka %s. "+
		"Upgrade kraftctl to check new settings and features", version, version.Known())
}
