package java

import (
	"bufio"
	"compress/gzip"
	"encoding/hex"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// readGolden reads a table written by testdata/PropsGolden.java. The first column of
// each row is the input in hexadecimal.
func readGolden(t *testing.T, name string) [][]string {
	t.Helper()
	file, err := os.Open(filepath.Join("testdata", name))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	unzipped, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}

	var rows [][]string
	lines := bufio.NewScanner(unzipped)
	for lines.Scan() {
		rows = append(rows, strings.Split(lines.Text(), "\t"))
	}
	if err := lines.Err(); err != nil {
		t.Fatalf("reading %s: %v", name, err)
	}
	if len(rows) == 0 {
		t.Fatalf("%s has no rows", name)
	}
	return rows
}

// unhex decodes a hexadecimal column, which may start with "x".
func unhex(t *testing.T, text string) []byte {
	t.Helper()
	data, err := hex.DecodeString(strings.TrimPrefix(text, "x"))
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// loadCase is a recorded call of java.util.Properties.load.
type loadCase struct {
	input    []byte
	rejected bool              // Java threw an exception
	message  string            // the message of the exception
	entries  map[string]string // the properties, if Java accepted the input
}

// readLoadCases returns the recorded calls of Properties.load. A row has the input and a
// status. The status "!" marks an exception and is followed by the message. Any other
// status is followed by alternating keys and values.
func readLoadCases(t *testing.T) []loadCase {
	t.Helper()
	const exceptionStatus = "!"

	var cases []loadCase
	for _, row := range readGolden(t, "props-load.tsv.gz") {
		input := unhex(t, row[0])
		status := row[1]
		result := row[2:]
		if status == exceptionStatus {
			cases = append(cases, loadCase{input: input, rejected: true, message: result[0]})
			continue
		}

		entries := map[string]string{}
		for pair := range slices.Chunk(result, 2) {
			key := string(unhex(t, pair[0]))
			entries[key] = string(unhex(t, pair[1]))
		}
		cases = append(cases, loadCase{input: input, entries: entries})
	}
	return cases
}

// storeCase is a recorded call of java.util.Properties.store for one property.
type storeCase struct {
	text       string // both the key and the value
	writerLine string // the line that Java wrote to a Writer
	streamLine string // the line that Java wrote to an OutputStream
}

// readStoreCases returns the recorded calls of Properties.store.
func readStoreCases(t *testing.T) []storeCase {
	t.Helper()
	var cases []storeCase
	for _, row := range readGolden(t, "props-store.tsv.gz") {
		cases = append(cases, storeCase{
			text:       string(unhex(t, row[0])),
			writerLine: string(unhex(t, row[1])),
			streamLine: string(unhex(t, row[2])),
		})
	}
	return cases
}

// TestParsePropertiesMatchesJava compares ParseProperties with Properties.load for selected
// and random files.
func TestParsePropertiesMatchesJava(t *testing.T) {
	for _, test := range readLoadCases(t) {
		checkLoadCase(t, test)
	}
}

// checkLoadCase verifies that ParseProperties returns the same error or entries as Java.
func checkLoadCase(t *testing.T, test loadCase) {
	t.Helper()
	props, err := ParseProperties(test.input)
	if test.rejected {
		if err == nil || err.Error() != test.message {
			t.Errorf("ParseProperties(%q) error = %v, want %q", test.input, err, test.message)
		}
		return
	}
	if err != nil {
		t.Errorf("ParseProperties(%q) error = %v, want nil", test.input, err)
		return
	}

	// Java prints a lone surrogate as "?", whereas this package uses U+FFFD. Keys with
	// lone surrogates are skipped, because distinct keys become equal in Go.
	var got, want []string
	for key, value := range test.entries {
		if !strings.Contains(key, "?") {
			want = append(want, key+"→"+value)
		}
	}
	for _, entry := range props.EffectiveEntries() {
		if !strings.ContainsAny(entry.Key, "?\uFFFD") {
			got = append(got, entry.Key+"→"+strings.ReplaceAll(entry.Value, "\uFFFD", "?"))
		}
	}

	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("ParseProperties(%q) = %q, want %q", test.input, got, want)
	}
}

// escapedLine returns a line, without a terminator, that has text as its key and value.
func escapedLine(text string, escaping Escaping) string {
	return EscapeKey(text, escaping) + "=" + EscapeValue(text, escaping)
}

// TestEscapeMatchesJava compares EscapeKey and EscapeValue with Properties.store.
func TestEscapeMatchesJava(t *testing.T) {
	for _, test := range readStoreCases(t) {
		if got := escapedLine(test.text, ToWriter); got != test.writerLine {
			t.Errorf("escapedLine(%q, ToWriter) = %q, want %q", test.text, got, test.writerLine)
		}
		if got := escapedLine(test.text, ToStream); got != test.streamLine {
			t.Errorf("escapedLine(%q, ToStream) = %q, want %q", test.text, got, test.streamLine)
		}
	}
}

// TestEscapeRoundTrip verifies that ScanProperties reverses the escaping for a stream.
func TestEscapeRoundTrip(t *testing.T) {
	for _, test := range readStoreCases(t) {
		line := escapedLine(test.text, ToStream) + "\n"
		entries, err := ScanProperties([]byte(line))
		if err != nil {
			t.Fatalf("ScanProperties(%q): %v", line, err)
		}
		if len(entries) != 1 {
			t.Fatalf("ScanProperties(%q) = %+v, want 1 entry", line, entries)
		}

		if got := entries[0].Key; got != test.text {
			t.Errorf("ScanProperties(%q) key = %q, want %q", line, got, test.text)
		}
		if got := entries[0].Value; got != test.text {
			t.Errorf("ScanProperties(%q) value = %q, want %q", line, got, test.text)
		}
	}
}
