package kafkaversion

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/release"
)

// ClassPath returns the class path with which kafka-run-class.sh would start a Kafka version
// in this environment. It returns nil unless an installation of that version is found.
//
// If several installations are found, it is not known which one will run, so the result
// includes the libraries of all of them.
func (s Sources) ClassPath(version release.Release) []string {
	s.IsLocal = true // only a node on this machine has a class path here
	var entries []string
	for installation := range s.installations {
		if !installation.isSupported() || installation.Release != version {
			continue
		}

		// Only Apache's layout has a known class path. Confluent's scripts add other
		// directories, which depend on the edition.
		libs := filepath.Dir(installation.From)
		if filepath.Base(libs) != "libs" {
			return nil
		}
		entries = append(entries, filepath.Join(libs, "*"))
	}
	if len(entries) == 0 {
		return nil
	}

	// Several sources often lead to the same installation.
	entries = slices.Compact(entries)
	entries = append(entries, filepath.SplitList(s.getenv("CLASSPATH"))...)

	// Java adds the JAR file in an option -javaagent:JAR[=ARGUMENTS] to the class path.
	for option := range strings.FieldsSeq(s.getenv("KAFKA_OPTS")) {
		if agent, isAgent := strings.CutPrefix(option, "-javaagent:"); isAgent {
			jar, _, _ := strings.Cut(agent, "=")
			entries = append(entries, jar)
		}
	}
	return entries
}
