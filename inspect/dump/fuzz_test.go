package dump_test

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/inspect/dump"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// FuzzDump dumps arbitrary bytes as a segment. Every line of JSON output must be valid,
// both directions must print the same number of lines, and no format may panic.
func FuzzDump(f *testing.F) {
	const maxSeedSize = 2500
	seeds := corpus.Load(f, corpusDir, "damage")
	for _, path := range slices.Sorted(maps.Keys(seeds)) {
		if corpus.IsRecords(path) {
			data := seeds[path].Data
			f.Add(data[:min(len(data), maxSeedSize)])
		}
	}

	f.Fuzz(func(t *testing.T, data []byte) {
		const name = "00000000000000000000.log"
		files := fstest.MapFS{name: {Data: data}}

		forward := countJSONLines(t, dumpText(t, files, dump.Options{JSON: true}, name))
		backward := countJSONLines(t, dumpText(t, files, dump.Options{JSON: true, Reverse: true}, name))
		if forward != backward {
			t.Fatalf("got %d lines in reverse, want %d", backward, forward)
		}

		// The text format only has to succeed.
		dumpText(t, files, dump.Options{}, name)
	})
}

// countJSONLines returns the number of lines in text, all of which must be valid JSON.
func countJSONLines(t *testing.T, text string) int {
	t.Helper()
	count := 0
	for line := range strings.Lines(text) {
		if !json.Valid([]byte(line)) {
			t.Fatalf("invalid JSON: %q", line)
		}
		count++
	}
	return count
}
