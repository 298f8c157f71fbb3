package whichkafka

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/release"
)

// ClassPath returns the class path with which kafka-run-class.sh would start a Kafka version
// in this environment. It returns nil unless an installation of that version is found.
//
// If several installations are found, the result covers all of them, so that a class is
// missing from it only if it is missing whichever installation runs.
func (q Sources) ClassPath(version release.Release) []string {
	var installations []Result
	for _, path := range q.Paths {
		installations = append(installations, installationOf(path))
	}
	if home := q.getenv(Home); home != "" {
		installations = append(installations, findClientsJAR(home, archiveLibDirs))
	}
	if script := StartScriptOnPath(q.getenv("PATH")); script != "" {
		installations = append(installations, installationOf(script))
	}

	var entries []string
	for _, installation := range installations {
		if installation.From == "" || installation.Guess != "" || installation.Release != version {
			continue
		}
		// Confluent's scripts add other directories, which depend on the edition.
		libs := filepath.Dir(installation.From)
		if filepath.Base(libs) != "libs" {
			return nil
		}
		entries = append(entries, filepath.Join(libs, "*"))
	}
	if len(entries) == 0 {
		return nil
	}

	entries = append(slices.Compact(entries), filepath.SplitList(q.getenv("CLASSPATH"))...)

	// Java adds the JAR file of an agent to the class path.
	for option := range strings.FieldsSeq(q.getenv("KAFKA_OPTS")) {
		if agent, isAgent := strings.CutPrefix(option, "-javaagent:"); isAgent {
			jar, _, _ := strings.Cut(agent, "=")
			entries = append(entries, jar)
		}
	}
	return entries
}
