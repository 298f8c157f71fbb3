package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

// maxNames limits the tests that the summary names for one reason.
const maxNames = 3

var (
	// logEntry captures the file and the message of a line from t.Log or t.Skip.
	logEntry = regexp.MustCompile(`^    (\S+\.go):\d+: (.*)`)
	// progressLine matches the lines that only announce which test is running.
	progressLine = regexp.MustCompile(`^=== (RUN|PAUSE|CONT|NAME) `)
)

// event is a line of "go test -json"; see "go doc cmd/test2json".
type event struct {
	Action  string
	Package string
	Test    string // empty if the event concerns the whole package
	Output  string
}

// report holds the output of each package until its result is known.
type report struct {
	out     io.Writer
	output  map[string]map[string][]string // by package and test, for running and failed tests
	skipped map[string][]string            // the names of the tests, by reason

	// The counts include subtests.
	passedCount    int
	failedCount    int
	skippedCount   int
	failedPackages []string // includes the packages that did not compile
}

// printReport converts events to text as they arrive, and then lists the skipped tests
// and the totals.
func printReport(events io.Reader, out io.Writer) error {
	r := report{out: out, output: map[string]map[string][]string{}, skipped: map[string][]string{}}
	lines := bufio.NewReader(events)
	for {
		line, err := lines.ReadBytes('\n')
		var e event
		if json.Unmarshal(line, &e) != nil {
			e = event{Output: string(line)}
		}
		r.add(e)

		if errors.Is(err, io.EOF) {
			r.printSkipped()
			r.printTotals()
			return nil
		}
		if err != nil {
			return err
		}
	}
}

func (r *report) add(e event) {
	if e.Package == "" { // a message from the compiler or the go command
		fmt.Fprint(r.out, e.Output)
		return
	}
	if r.output[e.Package] == nil {
		r.output[e.Package] = map[string][]string{}
	}
	byTest := r.output[e.Package]

	switch {
	case e.Action == "output":
		if !progressLine.MatchString(e.Output) {
			byTest[e.Test] = append(byTest[e.Test], e.Output)
		}
	case e.Test == "" && e.Action == "fail":
		r.failedPackages = append(r.failedPackages, e.Package)
		r.printFailures(byTest)
	case e.Test == "" && e.Action == "skip":
		// The package has no test files.
	case e.Test == "":
		// The last line is the result, such as "ok" with the name and the time.
		if lines := byTest[""]; len(lines) > 0 {
			fmt.Fprint(r.out, lines[len(lines)-1])
		}
	case e.Action == "fail":
		r.failedCount++
	case e.Action == "pass":
		r.passedCount++
		delete(byTest, e.Test)
	case e.Action == "skip":
		r.skippedCount++
		reason := skipReason(byTest[e.Test])
		r.skipped[reason] = append(r.skipped[reason], path.Base(e.Package)+"."+e.Test)
		delete(byTest, e.Test)
	}
}

// printFailures prints the tests that failed or never ended, as after a timeout, and then
// the package's own output.
func (r *report) printFailures(byTest map[string][]string) {
	for _, test := range slices.Sorted(maps.Keys(byTest)) {
		if test == "" {
			continue
		}

		// Without -json, the name of a test precedes its messages.
		lines := byTest[test]
		isResult := func(line string) bool { return strings.HasPrefix(line, "--- FAIL: ") }
		if i := slices.IndexFunc(lines, isResult); i >= 0 {
			lines = slices.Concat(lines[i:i+1], lines[:i], lines[i+1:])
		}
		fmt.Fprint(r.out, strings.Join(lines, ""))
	}
	fmt.Fprint(r.out, strings.Join(byTest[""], ""))
}

// skipReason returns the message of t.Skip, which is the last one that the test has logged.
func skipReason(lines []string) string {
	for _, line := range slices.Backward(lines) {
		match := logEntry.FindStringSubmatch(line)

		// Package testscript logs the transcript of a script after the skip.
		if match != nil && match[1] != "testscript.go" && match[2] != "" {
			return match[2]
		}
	}
	return "no reason was given"
}

func (r *report) printSkipped() {
	if len(r.skipped) == 0 {
		return
	}

	fmt.Fprintln(r.out, "\nSkipped tests, by reason:")
	for _, reason := range slices.Sorted(maps.Keys(r.skipped)) {
		tests := slices.Sorted(slices.Values(r.skipped[reason]))
		fmt.Fprintf(r.out, "  %s\n", reason)
		for _, test := range tests[:min(len(tests), maxNames)] {
			fmt.Fprintf(r.out, "      %s\n", test)
		}
		if len(tests) > maxNames {
			fmt.Fprintf(r.out, "      and %d more\n", len(tests)-maxNames)
		}
	}
}

// printTotals prints the last lines. It names the failed packages, because a package that does
// not compile or that times out has no failed test.
func (r *report) printTotals() {
	fmt.Fprintf(r.out, "\nTests, including subtests: %d passed, %d failed, %d skipped.\n",
		r.passedCount, r.failedCount, r.skippedCount)
	if len(r.failedPackages) > 0 {
		fmt.Fprintf(r.out, "Failed packages: %s\n", strings.Join(r.failedPackages, ", "))
	}
}
