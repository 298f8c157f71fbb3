package command_test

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
	"time"

	"github.com/itchyny/gojq"
	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/keys"
)

// keysLog is the environment variable with the directory in which the commands of scripts note the keys of the JSON that they print.
const keysLog = "KRAFTCTL_TEST_KEYS"

// runNotingKeys runs a command as main does, and notes the keys of its report if it prints one as JSON.
func runNotingKeys(args []string, app *cli.App) int {
	dir := os.Getenv(keysLog)
	if dir == "" || !slices.ContainsFunc(args, func(arg string) bool { return strings.HasSuffix(arg, "json") || strings.HasSuffix(arg, "jsonl") }) {
		return command.Main(args, app)
	}
	var printed bytes.Buffer
	app.Out = io.MultiWriter(app.Out, &printed)
	code := command.Main(args, app)
	if cmd, _, err := command.Tree().Find(args[1:]); err == nil && cmd.Name() != "export" && !slices.Contains(args, "--jq") {
		_ = os.WriteFile(filepath.Join(dir, fmt.Sprint(os.Getpid())), []byte(notes(cmd, args, &printed)), 0o600) // the test misses what is not there
	}
	return code
}

// notes are lines with what was seen: a command, and what is wrong with the keys that it prints.
func notes(cmd *cobra.Command, args []string, printed io.Reader) string {
	var b strings.Builder
	for documents := json.NewDecoder(printed); ; {
		var report any
		if err := documents.Decode(&report); err != nil {
			if !errors.Is(err, io.EOF) && b.Len() > 0 {
				fmt.Fprintf(&b, "wrong %s prints no JSON: %v\n", strings.Join(args, " "), err)
			}
			return b.String()
		}
		fmt.Fprintln(&b, "command", cmd.CommandPath())
		for _, example := range jqExample.FindAllStringSubmatch(cmd.Example, -1) {
			if findsValues(example[1], report) {
				fmt.Fprintln(&b, "example", cmd.CommandPath(), example[0])
			}
		}
		for _, wrong := range wrongKeys(report) {
			fmt.Fprintf(&b, "wrong %s: %s\n", strings.Join(args, " "), wrong)
		}
	}
}

// jqExample is the end of an example in a help text that gives a report to jq.
var jqExample = regexp.MustCompile(`(?m)\| jq (?:-r )?'?(.*?)'?$`)

// findsValues reports whether a jq program prints something of a report, and no null: that is what jq makes of a key that is not there.
func findsValues(program string, report any) bool {
	query, err := gojq.Parse("[" + program + `] | length > 0 and (tojson | contains("null") | not)`)
	if err != nil {
		return false
	}
	found, _ := query.Run(report).Next()
	return found == true
}

// checkKeys looks, once all scripts have run, at what they noted in dir: each key is in the table and has its type there, each command that
// can print JSON has done so, and the examples in its help work on that.
func checkKeys(t *testing.T, dir string) {
	seen := map[string]bool{}
	files, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		noted, err := os.ReadFile(filepath.Join(dir, file.Name()))
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(noted)) {
			if line = strings.TrimSpace(line); strings.HasPrefix(line, "wrong ") && !seen[line] {
				t.Error(line)
			}
			seen[line] = true
		}
	}
	if some := flag.Lookup("test.run").Value.String(); some != "" && some != "TestScripts" {
		return
	}
	var visit func(cmd *cobra.Command)
	visit = func(cmd *cobra.Command) {
		if form := cmd.Flags().Lookup("output"); form != nil && strings.Contains(form.Usage, "json") && cmd.Name() != "export" && !seen["command "+cmd.CommandPath()] {
			t.Errorf("no script runs %s --output json", cmd.CommandPath())
		}
		for _, example := range jqExample.FindAllString(cmd.Example, -1) {
			if cmd.Name() != "export" && !seen["example "+cmd.CommandPath()+" "+example] {
				t.Errorf("%s: the example %s finds nothing in any report of the scripts", cmd.CommandPath(), example)
			}
		}
		for _, sub := range cmd.Commands() {
			visit(sub)
		}
	}
	visit(command.Tree())
}

// wrongKeys finds the keys of a report that the table does not have, or with another type.
func wrongKeys(report any) (wrong []string) {
	switch v := report.(type) {
	case []any:
		for _, element := range v {
			wrong = append(wrong, wrongKeys(element)...)
		}
	case map[string]any:
		for name, value := range v {
			i, known := slices.BinarySearchFunc(keys.Table, name, func(k keys.Key, name string) int { return strings.Compare(k.Name, name) })
			switch {
			case !known:
				wrong = append(wrong, fmt.Sprintf("%s is not in the table of keys", name))
			case !fits(keys.Table[i].Type, value):
				wrong = append(wrong, fmt.Sprintf("%s is no %s: %v", name, keys.Table[i].Type, value))
			case keys.Table[i].Type == keys.Object || keys.Table[i].Type == keys.Objects:
				wrong = append(wrong, wrongKeys(value)...)
			}
		}
	}
	return wrong
}

// fits reports whether a decoded value has a type.
func fits(t keys.Type, value any) bool {
	elements := func(of keys.Type) bool {
		list, ok := value.([]any)
		return ok && !slices.ContainsFunc(list, func(v any) bool { return !fits(of, v) })
	}
	named := func(of keys.Type) bool {
		object, ok := value.(map[string]any)
		for _, v := range object {
			ok = ok && fits(of, v)
		}
		return ok
	}
	ok := false
	switch t {
	case keys.Text:
		_, ok = value.(string)
	case keys.Number:
		_, ok = value.(float64)
	case keys.Bool:
		_, ok = value.(bool)
	case keys.Time:
		text, _ := value.(string)
		_, err := time.Parse(time.RFC3339, text)
		ok = err == nil
	case keys.Object:
		_, ok = value.(map[string]any)
	case keys.Texts:
		ok = elements(keys.Text)
	case keys.Numbers:
		ok = elements(keys.Number)
	case keys.Objects:
		ok = elements(keys.Object)
	case keys.TextByName:
		ok = named(keys.Text)
	case keys.NumberByName:
		ok = named(keys.Number)
	case keys.Any:
		ok = true
	}
	return ok
}

func TestWrongKeys(t *testing.T) {
	schema, err := keys.Schema("https://example.com/schema")
	if err != nil {
		t.Fatal(err)
	}
	parsed, err := jsonschema.UnmarshalJSON(bytes.NewReader(schema))
	if err != nil {
		t.Fatal(err)
	}
	compiler := jsonschema.NewCompiler()
	if err := compiler.AddResource("https://example.com/schema", parsed); err != nil {
		t.Fatal(err)
	}
	compiled, err := compiler.Compile("https://example.com/schema")
	if err != nil {
		t.Fatal(err)
	}
	good := map[string]any{"nodeId": 1.0, "roles": []any{"broker"}, "time": "2026-01-02T03:04:05.678Z", "types": map[string]any{"X": 1.0}, "findings": []any{map[string]any{"line": 1.0}}}
	if wrong := wrongKeys(good); len(wrong) > 0 || compiled.Validate(good) != nil {
		t.Errorf("%q, %v", wrong, compiled.Validate(good))
	}
	bad := []any{map[string]any{"nodeId": "1", "roles": "broker", "time": 5.0, "nonsense": true, "findings": []any{map[string]any{"line": nil}}}}
	if wrong := wrongKeys(bad); len(wrong) != 5 || compiled.Validate(bad) == nil {
		t.Errorf("%q", wrong)
	}
}
