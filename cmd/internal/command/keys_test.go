package command_test

// This file checks the JSON that commands print during TestScripts. Each command runs in
// its own process, so it writes notes to a file, and checkKeys evaluates them at the end.

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/itchyny/gojq"
	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/keys"
)

// keysLog names the environment variable that holds the directory for the notes.
const keysLog = "KRAFTCTL_TEST_KEYS"

// Each line of the notes starts with one of these prefixes.
const (
	commandNote = "command " // a command printed JSON
	exampleNote = "example " // a jq example in a command's help worked on that JSON
	problemNote = "wrong "   // the rest of the line is a test failure
)

// jqExample matches the end of a help example that pipes a report to jq, and captures the
// jq program.
var jqExample = regexp.MustCompile(`(?m)\| jq (?:-r )?'?(.*?)'?$`)

// runNotingKeys runs a command, and writes notes about its output if that is a JSON report.
func runNotingKeys(args []string, app *cli.App) int {
	dir := os.Getenv(keysLog)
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
	if err == nil && printsReports(cmd) && !slices.Contains(args, "--jq") {
		// If the write fails, checkKeys reports the notes as missing.
		_ = os.WriteFile(filepath.Join(dir, fmt.Sprint(os.Getpid())), []byte(notesOnOutput(cmd, args, &printed)), 0o600)
	}
	return code
}

// printsReports reports whether the table of keys applies to the JSON that cmd prints.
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
			if !errors.Is(err, io.EOF) && notes.Len() > 0 {
				fmt.Fprintf(&notes, "%s%s prints invalid JSON: %v\n", problemNote, invocation, err)
			}
			return notes.String()
		}

		fmt.Fprintf(&notes, "%s%s\n", commandNote, cmd.CommandPath())
		for _, example := range jqExample.FindAllStringSubmatch(cmd.Example, -1) {
			if jqFindsValues(example[1], report) {
				fmt.Fprintf(&notes, "%s%s %s\n", exampleNote, cmd.CommandPath(), example[0])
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
	return result == true
}

// checkKeys reports the problems in the notes in dir. If all scripts have run, it also
// checks that they covered the JSON output and the jq examples of every command.
func checkKeys(t *testing.T, dir string) {
	t.Helper()
	notes := readNotes(t, dir)
	for note := range notes {
		if strings.HasPrefix(note, problemNote) {
			t.Error(note)
		}
	}

	filter := flag.Lookup("test.run").Value.String()
	if filter != "" && filter != "TestScripts" {
		return
	}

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

// keyProblems describes each key in report that is missing from the table of keys or has
// a different type there.
func keyProblems(report any) []string {
	var problems []string
	switch report := report.(type) {
	case []any:
		for _, element := range report {
			problems = append(problems, keyProblems(element)...)
		}
	case map[string]any:
		for name, value := range report {
			key, known := lookupKey(name)
			switch {
			case !known:
				problems = append(problems, name+" is not in the table of keys")
			case !hasType(value, key.Type):
				problems = append(problems, fmt.Sprintf("%s is %v, want type %q", name, value, key.Type))
			case key.Type == keys.Object || key.Type == keys.Objects:
				problems = append(problems, keyProblems(value)...)
			}
		}
	}
	return problems
}

func lookupKey(name string) (keys.Key, bool) {
	i, found := slices.BinarySearchFunc(keys.Table, name, func(key keys.Key, name string) int {
		return strings.Compare(key.Name, name)
	})
	if !found {
		return keys.Key{}, false
	}
	return keys.Table[i], true
}

// hasType reports whether a decoded JSON value has the given type.
func hasType(value any, typ keys.Type) bool {
	switch typ {
	case keys.Text:
		return is[string](value)
	case keys.Number:
		return is[float64](value)
	case keys.Bool:
		return is[bool](value)
	case keys.Time:
		text, _ := value.(string)
		_, err := time.Parse(time.RFC3339, text)
		return err == nil
	case keys.Object:
		return is[map[string]any](value)
	case keys.Texts:
		return isListOf[string](value)
	case keys.Numbers:
		return isListOf[float64](value)
	case keys.Objects:
		return isListOf[map[string]any](value)
	case keys.TextByName:
		return isMapOf[string](value)
	case keys.NumberByName:
		return isMapOf[float64](value)
	case keys.Any:
		return true
	}
	return false
}

func is[T any](value any) bool {
	_, ok := value.(T)
	return ok
}

func isListOf[T any](value any) bool {
	list, ok := value.([]any)
	return ok && !slices.ContainsFunc(list, func(element any) bool { return !is[T](element) })
}

func isMapOf[T any](value any) bool {
	object, ok := value.(map[string]any)
	return ok && isListOf[T](slices.Collect(maps.Values(object)))
}

// TestKeyProblems checks that keyProblems and the published schema agree on what is valid.
func TestKeyProblems(t *testing.T) {
	tests := []struct {
		name         string
		report       any
		wantProblems int
	}{
		{
			name: "valid",
			report: map[string]any{
				"nodeId":   1.0,
				"roles":    []any{"broker"},
				"time":     "2026-01-02T03:04:05.678Z",
				"types":    map[string]any{"X": 1.0},
				"findings": []any{map[string]any{"line": 1.0}},
			},
		},
		{
			name: "every key invalid",
			report: []any{map[string]any{
				"nodeId":   "1",
				"roles":    "broker",
				"time":     5.0,
				"nonsense": true,
				"findings": []any{map[string]any{"line": nil}},
			}},
			wantProblems: 5,
		},
	}

	schema := compileReportSchema(t)
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := keyProblems(test.report); len(got) != test.wantProblems {
				t.Errorf("keyProblems(%v) = %q, want %d problems", test.report, got, test.wantProblems)
			}
			wantErr := test.wantProblems > 0
			if err := schema.Validate(test.report); (err != nil) != wantErr {
				t.Errorf("Validate(%v) = %v, want error: %t", test.report, err, wantErr)
			}
		})
	}
}

func compileReportSchema(t *testing.T) *jsonschema.Schema {
	t.Helper()
	const id = "https://example.com/schema"

	data, err := keys.Schema(id)
	if err != nil {
		t.Fatal(err)
	}
	parsed, err := jsonschema.UnmarshalJSON(bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	compiler := jsonschema.NewCompiler()
	if err := compiler.AddResource(id, parsed); err != nil {
		t.Fatal(err)
	}
	return compiler.MustCompile(id)
}
