package format_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// TestLookupsMatchKafka replays runs of version-mapping and feature-dependencies that were
// recorded from Kafka (see testdata/README.md).
func TestLookupsMatchKafka(t *testing.T) {
	runs := readRuns[lookupRun](t, "testdata/levels.jsonl.gz")
	if len(runs) == 0 {
		t.Fatal("the recording has no runs, want at least one")
	}
	for _, run := range runs {
		name := fmt.Sprintf("%s/%s %q", run.Version, run.Command, run.Values)
		t.Run(name, func(t *testing.T) { checkLookup(t, run) })
	}
}

// lookupRun is a recorded run of a kafka-storage subcommand that looks up feature levels.
type lookupRun struct {
	Version string   // the Kafka version
	Command string   // "version-mapping" or "feature-dependencies"
	Values  []string // the values to look up
	Stdout  string
	Error   string // empty if the run succeeded
}

// checkLookup verifies that a lookup prints the same output as Kafka, and that it fails,
// with a hint, if and only if Kafka failed.
func checkLookup(t *testing.T, run lookupRun) {
	t.Helper()
	r, err := release.Parse(run.Version)
	if err != nil {
		t.Fatal(err)
	}

	lookup := mappingLines
	if run.Command == "feature-dependencies" {
		lookup = dependencyLines
	}

	// The lines before a failure are printed too, so they are compared in either case.
	lines, lookupErr := lookup(r, run.Values)
	var stdout strings.Builder
	for _, line := range lines {
		fmt.Fprintln(&stdout, line)
	}
	if got := stdout.String(); got != run.Stdout {
		t.Errorf("output:\n%s\nwant:\n%s", got, run.Stdout)
	}

	if run.Error == "" {
		if lookupErr != nil {
			t.Errorf("error = %v, want none", lookupErr)
		}
		return
	}

	faultErr, ok := errors.AsType[*fault.Error](lookupErr)
	if !ok {
		t.Fatalf("error = %v, want a *fault.Error like Kafka's %q", lookupErr, run.Error)
	}
	if faultErr.Hint == "" {
		t.Errorf("error %q has no hint, want one", lookupErr)
	}
}

// mappingLines returns the output of version-mapping, which uses only the last value.
func mappingLines(r release.Release, values []string) ([]string, error) {
	version := r.LatestStableMetadataVersion().Name
	if len(values) > 0 {
		version = values[len(values)-1]
	}
	mapping, err := format.VersionMapping(r, version)
	if err != nil {
		return nil, err
	}
	return mapping.Lines(), nil
}

// dependencyLines returns the output of feature-dependencies up to the first error.
func dependencyLines(r release.Release, values []string) ([]string, error) {
	var lines []string
	for _, value := range values {
		dependency, err := format.Dependencies(r, value)
		if err != nil {
			return lines, err
		}
		lines = append(lines, dependency.Lines()...)
	}
	return lines, nil
}

// TestLookupsSupportEveryRelease verifies that the lookups also support Kafka
// versions before 4.0, which have neither subcommand.
func TestLookupsSupportEveryRelease(t *testing.T) {
	for _, r := range release.All() {
		t.Run(r.String(), func(t *testing.T) {
			latest := r.LatestStableMetadataVersion().Name
			mapping, err := format.VersionMapping(r, latest)
			if err != nil {
				t.Fatalf("VersionMapping(%q): %v", latest, err)
			}
			if mapping.MetadataVersion != latest {
				t.Errorf("VersionMapping(%q) has metadata.version %s, want the same", latest, mapping.MetadataVersion)
			}

			beforeKRaft := "2.8-IV1"
			if _, err := format.VersionMapping(r, beforeKRaft); err == nil {
				t.Errorf("VersionMapping(%q) succeeded, want an error", beforeKRaft)
			}
			const negativeLevel = "metadata.version=-1"
			if _, err := format.Dependencies(r, negativeLevel); err == nil {
				t.Errorf("Dependencies(%q) succeeded, want an error", negativeLevel)
			}
		})
	}
}
