package command_test

// This file checks the JSON reports that commands print during TestScripts. The results
// reach the test as notes; see notes_test.go.

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/itchyny/gojq"
	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/keys/keystest"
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
	hasForeignSchema := slices.Contains(args, "sarif") || slices.Contains(args, "gitlab")
	if dir == "" || !mayPrintJSON || hasForeignSchema {
		return command.Main(args, app)
	}

	var printed bytes.Buffer
	app.Out = io.MultiWriter(app.Out, &printed)
	code := command.Main(args, app)

	cmd, _, err := command.Tree().Find(args[1:])
	if err != nil {
		return code // An unknown command prints no report.
	}
	isFiltered := slices.Contains(args, "--jq") // the output is no longer a report
	if printsReports(cmd) && !isFiltered {
		_ = writeNotes(dir, notesOnOutput(cmd, args, &printed)) // checkJSONCoverage reports missing notes.
	}
	return code
}

// printsReports reports whether the JSON that cmd prints is a report, whose keys must be
// documented in package keys. The JSON of export is in the formats of other programs.
func printsReports(cmd *cobra.Command) bool {
	return cmd.Name() != "export"
}

// notesOnOutput returns the notes about each JSON document that cmd has printed.
func notesOnOutput(cmd *cobra.Command, args []string, printed io.Reader) string {
	invocation := strings.Join(args, " ")
	reports, err := decodeReports(printed)
	if len(reports) == 0 {
		return "" // The output is not JSON from the start, so it is not meant as a report.
	}

	var notes strings.Builder
	fmt.Fprintf(&notes, "%s%s\n", commandNote, cmd.CommandPath())
	if err != nil {
		fmt.Fprintf(&notes, "%s%s prints invalid JSON: %v\n", problemNote, invocation, err)
	}
	for _, report := range reports {
		for _, example := range workingExamples(cmd, report) {
			fmt.Fprintf(&notes, "%s%s %s\n", exampleNote, cmd.CommandPath(), example)
		}
		for _, problem := range keystest.Problems(report) {
			fmt.Fprintf(&notes, "%s%s: %s\n", problemNote, invocation, problem)
		}
	}
	return notes.String()
}

// decodeReports decodes a sequence of JSON documents. With an error, it also returns the
// documents that precede the invalid one.
func decodeReports(printed io.Reader) ([]any, error) {
	var reports []any
	decoder := json.NewDecoder(printed)
	for {
		var report any
		err := decoder.Decode(&report)
		if errors.Is(err, io.EOF) {
			return reports, nil
		}
		if err != nil {
			return reports, err
		}
		reports = append(reports, report)
	}
}

// workingExamples returns the jq examples in the help of cmd that find values in report.
func workingExamples(cmd *cobra.Command, report any) []string {
	var examples []string
	for _, match := range jqExample.FindAllStringSubmatch(cmd.Example, -1) {
		example := match[0]
		program := match[1]
		if jqFindsValues(program, report) {
			examples = append(examples, example)
		}
	}
	return examples
}

// jqFindsValues reports whether a jq program produces output for report, and that output
// has no null, which jq yields for a missing key.
func jqFindsValues(program string, report any) bool {
	const (
		isNotEmpty = `length > 0`
		hasNoNull  = `(tojson | contains("null") | not)`
	)
	query, err := gojq.Parse(fmt.Sprintf("[%s] | %s and %s", program, isNotEmpty, hasNoNull))
	if err != nil {
		return false
	}
	result, _ := query.Run(report).Next()
	found, _ := result.(bool) // an error is not a bool
	return found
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
