package command_test

// This file lets scripts compare output that contains paths, times and random IDs, by
// replacing those with placeholders.

import (
	"os"
	"regexp"
	"strings"

	"github.com/rogpeppe/go-internal/testscript"
)

// maskFile implements "mask SRC DST", which copies a file and masks the text that varies
// between runs. Unlike cmpnorm, "mask stdout got" and "cmp got want" work with -update.
func maskFile(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 2 {
		ts.Fatalf("usage: mask SRC DST")
	}
	masked := mask(ts, ts.ReadFile(args[0]))
	ts.Check(os.WriteFile(ts.MkAbs(args[1]), []byte(masked), 0o600))
}

// compareMasked implements "cmpnorm GOT WANT", which compares two files after masking.
func compareMasked(ts *testscript.TestScript, neg bool, args []string) {
	if len(args) != 2 {
		ts.Fatalf("usage: [!] cmpnorm GOT WANT")
	}
	got := mask(ts, ts.ReadFile(args[0]))
	want := mask(ts, ts.ReadFile(args[1]))
	if neg && got == want {
		ts.Fatalf("masked, %s and %s are equal, want a difference:\n%s", args[0], args[1], got)
	}
	if !neg && got != want {
		ts.Fatalf("masked, %s is:\n%s\nwant %s:\n%s", args[0], got, args[1], want)
	}
}

// masks lists the times that vary between runs, in the order in which they are replaced.
var masks = []struct {
	pattern     *regexp.Regexp
	placeholder string
}{
	// java.util.Date.toString, as in the comment of meta.properties:
	// "Thu Jan 01 12:00:00 UTC 2026".
	{regexp.MustCompile(`\b(Mon|Tue|Wed|Thu|Fri|Sat|Sun) [A-Z][a-z]{2} \d\d \d\d:\d\d:\d\d \S+ \d{4}\b`), "@DATE@"},
	// RFC 3339 and similar: "2026-01-01T12:00:00Z", "2026-01-01 12:00:00,123".
	{regexp.MustCompile(`\b\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d([.,]\d+)?(Z|[+-]\d\d:\d\d)?`), "@TIME@"},
	// Milliseconds since 1970, between 2001 and 2286.
	{regexp.MustCompile(`\b1\d{12}\b`), "@MILLIS@"},
}

// base64Word matches a run of base64url characters.
var base64Word = regexp.MustCompile(`[A-Za-z0-9_-]+`)

// isUUID reports whether word looks like a Kafka UUID, which is 16 bytes in base64url.
func isUUID(word string) bool {
	const uuidLength = 22
	if len(word) != uuidLength {
		return false
	}

	// The last character encodes only two bits, so it has four possible values.
	hasValidEnd := strings.ContainsAny(word[uuidLength-1:], "AQgw")
	isLowerCaseName := !strings.ContainsAny(word, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789")
	return hasValidEnd && !isLowerCaseName
}

// mask replaces the work directory, times and UUIDs in text with placeholders.
func mask(ts *testscript.TestScript, text string) string {
	text = strings.ReplaceAll(text, ts.Getenv("WORK"), "@WORK@")
	for _, m := range masks {
		text = m.pattern.ReplaceAllString(text, m.placeholder)
	}
	return base64Word.ReplaceAllStringFunc(text, func(found string) string {
		if isUUID(found) {
			return "@UUID@"
		}
		return found
	})
}
