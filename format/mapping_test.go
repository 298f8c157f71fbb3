package format_test

import (
	"bufio"
	"compress/gzip"
	"encoding/json"
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// TestLevelsMatchKafka replays runs of version-mapping and feature-dependencies that were
// recorded from Kafka (see testdata/README.md).
func TestLevelsMatchKafka(t *testing.T) {
	file, err := os.Open("testdata/levels.jsonl.gz")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	unzipped, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}

	count := 0
	for scanner := bufio.NewScanner(unzipped); scanner.Scan(); count++ {
		var row struct {
			Version, Command, Stdout, Error string
			Values                          []string
		}
		if err := json.Unmarshal(scanner.Bytes(), &row); err != nil {
			t.Fatal(err)
		}
		r, err := release.Parse(row.Version)
		if err != nil {
			t.Fatal(err)
		}

		lines, lookupErr := mappingLines(r, row.Values)
		if row.Command == "feature-dependencies" {
			lines, lookupErr = dependencyLines(r, row.Values)
		}
		message := ""
		if lookupErr != nil {
			message = lookupErr.Error()
			if known, ok := errors.AsType[*fault.Error](lookupErr); !ok || known.Hint == "" {
				t.Errorf("%s %s %q: no hint", row.Version, row.Command, row.Values)
			}
		}

		got := strings.Join(append(lines, ""), "\n")
		if got != row.Stdout || (message == "") != (row.Error == "") {
			t.Errorf("%s %s %q: got\n%s%s\nwant\n%s%s", row.Version, row.Command, row.Values,
				got, message, row.Stdout, row.Error)
		}
	}

	if count == 0 {
		t.Error("no cases")
	}
}

// mappingLines returns the output of version-mapping, which uses only the last value.
func mappingLines(r release.Release, values []string) ([]string, error) {
	var asked *string
	if len(values) > 0 {
		asked = &values[len(values)-1]
	}
	mapping, lookupErr := format.VersionMapping(r, asked)
	if lookupErr != nil {
		return nil, lookupErr
	}
	return mapping.Lines(), nil
}

// dependencyLines returns the output of feature-dependencies up to the first error.
func dependencyLines(r release.Release, values []string) (lines []string, lookupErr error) {
	for _, value := range values {
		dependency, lookupErr := format.Dependencies(r, value)
		if lookupErr != nil {
			return lines, lookupErr
		}
		lines = append(lines, dependency.Lines()...)
	}
	return lines, nil
}

// Kafka versions before 4.0 have neither subcommand, but the functions support them too.
func TestLevelsOfReleasesWithoutTheCommands(t *testing.T) {
	for _, r := range release.All() {
		mapping, lookupErr := format.VersionMapping(r, nil)
		if lookupErr != nil || mapping.MetadataVersion != r.LatestStableMetadataVersion().Name {
			t.Errorf("VersionMapping(%s, nil) = %+v, %v; want the latest stable version", r, mapping, lookupErr)
		}
		old := "2.8-IV1"
		if _, lookupErr := format.VersionMapping(r, &old); lookupErr == nil {
			t.Errorf("VersionMapping(%s, %s) succeeded, want an error", r, old)
		}
		if _, lookupErr := format.Dependencies(r, "metadata.version=-1"); lookupErr == nil {
			t.Errorf("Dependencies(%s, metadata.version=-1) succeeded, want an error", r)
		}
	}
}
