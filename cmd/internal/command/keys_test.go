package command_test

// This file checks the JSON that commands print during TestScripts. Each command runs in
// its own process, so it writes notes to a file, and checkNotes evaluates them at the end.

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/itchyny/gojq"
	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
)

// notesDirVariable names the environment variable that holds the directory for the notes.
const notesDirVariable = "KRAFTCTL_TEST_KEYS"

// Each line of the notes starts with one of these prefixes.
const (
	commandNote = "command " // a command printed JSON
	exampleNote = "example " // a jq example in a command's help worked on that JSON
	problemNote = "wrong "   // the rest of the line is a test failure
)

// jqExample matches the end of a help example that pipes a report to jq, such as
// "| jq -r '.findings[].rule'", and captures the jq program.
var jqExample = regexp.MustCompile(`(?m)\| jq (?:-r )?'?(.*?)'?$`)

// runNotingKeys runs a command, and writes notes about its output if that is a JSON report.
func runNotingKeys(args []string, app *cli.App) int {
	dir := os.Getenv(notesDirVariable)
	mayPrintJSON := slices.ContainsFunc(args, func(arg string) bool {
		return strings.HasSuffix(arg, "json") || strings.HasSuffix(arg, "jsonl")
	})
	if dir == "" || !mayPrintJSON {
		return command.Main(args, app)
	}

	var printed bytes.Buffer
	app.Out = io.MultiWriter(app.Out, &printed)
	code := command.Main(args, app)

	cmd, _, err := command.Tree().Find(args[1:])
	isFiltered := slices.Contains(args, "--jq") // the output is no longer a report
	if err == nil && printsReports(cmd) && !isFiltered {
		notes := notesOnOutput(cmd, args, &printed)
		file := filepath.Join(dir, fmt.Sprint(os.Getpid()))
		_ = os.WriteFile(file, []byte(notes), 0o600) // checkNotes reports missing notes
	}
	return code
}

// printsReports reports whether the JSON that cmd prints is a report, whose keys must be
// documented in package keys.
func printsReports(cmd *cobra.Command) bool {
	return cmd.Name() != "export"
}

// notesOnOutput returns the notes about each JSON document that cmd has printed.
func notesOnOutput(cmd *cobra.Command, args []string, printed io.Reader) string {
	invocation := strings.Join(args, " ")
	decoder := json.NewDecoder(printed)

	var notes strings.Builder
	for {
		var report any
		if err := decoder.Decode(&report); err != nil {
			// Output that is not JSON from the start is not a report.
			followsReport := notes.Len() > 0
			if followsReport && !errors.Is(err, io.EOF) {
				fmt.Fprintf(&notes, "%s%s prints invalid JSON: %v\n", problemNote, invocation, err)
			}
			return notes.String()
		}

		fmt.Fprintf(&notes, "%s%s\n", commandNote, cmd.CommandPath())
		for _, match := range jqExample.FindAllStringSubmatch(cmd.Example, -1) {
			example := match[0]
			program := match[1]
			if jqFindsValues(program, report) {
				fmt.Fprintf(&notes, "%s%s %s\n", exampleNote, cmd.CommandPath(), example)
			}
		}
		for _, problem := range keyProblems(report) {
			fmt.Fprintf(&notes, "%s%s: %s\n", problemNote, invocation, problem)
		}
	}
}

// jqFindsValues reports whether a jq program produces output for report, and that output
// has no null, which jq yields for a missing key.
func jqFindsValues(program string, report any) bool {
	query, err := gojq.Parse("[" + program + `] | length > 0 and (tojson | contains("null") | not)`)
	if err != nil {
		return false
	}
	result, _ := query.Run(report).Next()
	found, _ := result.(bool) // an error is not a bool
	return found
}

// checkNotes reports the problems in the notes in dir. If all scripts have run, it also
// checks that they covered the JSON output and the jq examples of every command.
func checkNotes(t *testing.T, dir string) {
	t.Helper()
	notes := readNotes(t, dir)
	for note := range notes {
		if strings.HasPrefix(note, problemNote) {
			t.Error(note)
		}
	}

	filter := flag.Lookup("test.run").Value.String()
	ranAllScripts := filter == "" || filter == "TestScripts"
	if ranAllScripts {
		checkJSONCoverage(t, notes)
	}
}

// checkJSONCoverage checks that notes cover the JSON output and the jq examples of every
// command.
func checkJSONCoverage(t *testing.T, notes map[string]bool) {
	t.Helper()
	for _, cmd := range allCommands(command.Tree()) {
		if !printsReports(cmd) {
			continue
		}
		output := cmd.Flags().Lookup("output")
		supportsJSON := output != nil && strings.Contains(output.Usage, "json")
		if supportsJSON && !notes[commandNote+cmd.CommandPath()] {
			t.Errorf("no script runs %s --output json", cmd.CommandPath())
		}
		for _, example := range jqExample.FindAllString(cmd.Example, -1) {
			if !notes[exampleNote+cmd.CommandPath()+" "+example] {
				t.Errorf("%s: the example %s finds nothing in any report of the scripts", cmd.CommandPath(), example)
			}
		}
	}
}

// readNotes returns the set of lines in the files in dir.
func readNotes(t *testing.T, dir string) map[string]bool {
	t.Helper()
	files, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}

	notes := map[string]bool{}
	for _, file := range files {
		data, err := os.ReadFile(filepath.Join(dir, file.Name()))
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(data)) {
			notes[strings.TrimSpace(line)] = true
		}
	}
	return notes
}
