package main

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"text/template"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/cmd/internal/keys"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
	"github.com/kraftctl/kraftctl/validate/explain"
)

// docs is where the committed pages are, seen from this package.
var docs = filepath.Join("..", "..", "..", "..", "docs")

var update = flag.Bool("update", false, "write the pages again")

// TestPages compares the pages about commands, rules, errors and JSON keys with what the code says.
func TestPages(t *testing.T) {
	pages, err := pages(command.Tree())
	if err != nil {
		t.Fatal(err)
	}
	for _, folder := range folders {
		if *update {
			err = errors.Join(err, os.RemoveAll(filepath.Join(docs, folder)), os.Mkdir(filepath.Join(docs, folder), 0o755))
		}
		err = errors.Join(err, fs.WalkDir(os.DirFS(docs), folder, func(name string, entry fs.DirEntry, err error) error {
			if err == nil && !entry.IsDir() && pages[name] == nil {
				t.Errorf("docs/%s is no longer generated; run: make docs", name)
			}
			return err
		}))
	}
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range pages {
		file := filepath.Join(docs, filepath.FromSlash(name))
		if *update {
			if err := os.WriteFile(file, want, 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if got, err := os.ReadFile(file); err != nil || !bytes.Equal(got, want) {
			t.Errorf("docs/%s is missing or stale (%v); run: make docs", name, err)
		}
	}
}

// TestManuals: hidden commands have no man page, and the same commands always give the same bytes.
func TestManuals(t *testing.T) {
	run := func(*cobra.Command, []string) {}
	root := &cobra.Command{Use: "tool", Short: "A tool"}
	root.AddCommand(&cobra.Command{Use: "shown", Short: "Does it", Run: run}, &cobra.Command{Use: "secret", Hidden: true, Run: run})
	made := func(epoch string) map[string]string {
		t.Setenv("SOURCE_DATE_EPOCH", epoch)
		dir, files := t.TempDir(), map[string]string{}
		if err := write(root, dir); err != nil {
			t.Fatal(err)
		}
		err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() {
				return err
			}
			text, err := os.ReadFile(path)
			name, _ := filepath.Rel(dir, path)
			files[filepath.ToSlash(name)] = string(text)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
		return files
	}
	first, names := made("0"), []string{
		"completions/_tool", "completions/tool.bash", "completions/tool.fish", "completions/tool.ps1", "man/tool-shown.1", "man/tool.1",
	}
	if got := slices.Sorted(maps.Keys(first)); !slices.Equal(got, names) {
		t.Errorf("got %v, want %v", got, names)
	}
	if !maps.Equal(first, made("1999999999")) || !strings.Contains(first["man/tool.1"], `"Nov 2026"`) {
		t.Errorf("the pages depend on the time:\n%s", first["man/tool.1"])
	}
}

// TestRulesOfMessages fails when a message names a rule that does not exist.
func TestRulesOfMessages(t *testing.T) {
	for _, m := range explain.Messages() {
		for _, slug := range m.Rules {
			if _, ok := finding.Lookup(slug); !ok {
				t.Errorf("%q names the rule %s, which does not exist", m.Text, slug)
			}
		}
	}
}

// TestRules fails when a rule lacks an explanation, or two packages gave different ones the same name.
func TestRules(t *testing.T) {
	seen := map[string]bool{}
	for _, r := range finding.Rules() {
		if seen[r.Slug] || r.What == "" || r.Why == "" || r.Fix == "" {
			t.Errorf("%s is there twice, or does not say what, why and what to do", r.Slug)
		}
		seen[r.Slug] = true
	}
	if !seen["voters-differ"] || !seen["last-replica"] {
		t.Error("the catalogue lacks the rules of a package")
	}
}

// folders are what pages fills, relative to docs/; nothing else lives in them.
var folders = []string{"commands", "rules", "errors", "json"}

// pages renders the command tree, the rules and Kafka's messages to Markdown, keyed by their slash-separated path below docs/.
func pages(root *cobra.Command) (map[string][]byte, error) {
	files := map[string][]byte{}
	schema, err := keys.Schema(schemaID)
	files["json/"+schemaName] = append(schema, '\n')
	return files, errors.Join(err, addPages(files), addSettings(files), each(root, func(cmd *cobra.Command, name string) error {
		var markdown bytes.Buffer
		err := doc.GenMarkdownCustom(cmd, &markdown, pageName)
		files["commands/"+name+".md"] = tidy(markdown.Bytes())
		return err
	}))
}

// each does something with cmd and every visible command below it, and its name as that of a file.
func each(cmd *cobra.Command, do func(cmd *cobra.Command, name string) error) error {
	cmd.DisableAutoGenTag = true
	name := strings.ReplaceAll(cmd.CommandPath(), " ", "-")
	if err := do(cmd, name); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	for _, child := range cmd.Commands() {
		if child.IsAvailableCommand() && !child.IsAdditionalHelpTopicCommand() {
			if err := each(child, do); err != nil {
				return err
			}
		}
	}
	return nil
}

// pageName turns the name cobra links to (kraftctl_format.md) into the page's name here (kraftctl-format.md).
func pageName(link string) string { return strings.ReplaceAll(link, "_", "-") }

// tidy ends the text in exactly one newline and no line in blanks.
func tidy(text []byte) []byte {
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	for i, line := range lines {
		lines[i] = strings.TrimRight(line, " \t")
	}
	return []byte(strings.Join(lines, "\n") + "\n")
}

//go:embed pages.tmpl
var markdown string

var templates = template.Must(template.New("").Funcs(template.FuncMap{
	"prose": prose, "limits": limits, "reportedBy": reportedBy, "ruleExample": newRuleExample,
	"cell":    func(text string) string { return strings.ReplaceAll(prose(text), "|", `\|`) },
	"example": func(text string) string { return strings.TrimSuffix(visible.Replace(text), "\n") },
}).Parse(markdown))

// addPages adds a page for each rule and for Kafka's messages in each part of a node's life, lists of both, and what the keys of the JSON
// reports mean.
func addPages(files map[string][]byte) error {
	var errs []error
	add := func(file, page string, data any) {
		var text bytes.Buffer
		errs = append(errs, templates.ExecuteTemplate(&text, page, data))
		files[file] = tidy(text.Bytes())
	}
	var rules []output.RuleInfo
	for _, r := range validate.Rules() { // in the order of their table
		rules = append(rules, output.NewRuleInfo(&r.Rule))
	}
	for _, r := range finding.Rules() {
		if _, ok := validate.Lookup(r.Slug); !ok {
			rules = append(rules, output.NewRuleInfo(r))
		}
	}
	add("rules/README.md", "rules", rules)
	for _, r := range rules {
		add("rules/"+r.Slug+".md", "rule", r)
	}
	var parts []part
	for _, m := range runs(explain.Messages(), func(m explain.Message) string { return m.When }) {
		file, ok := errorPages[m[0].When]
		if !ok {
			errs = append(errs, fmt.Errorf("section %q of messages.txt is missing from errorPages", m[0].When))
			continue
		}
		p := part{m[0].When, file, runs(m, func(m explain.Message) string { return m.Cause })}
		parts = append(parts, p)
		add("errors/"+p.File, "part", p)
	}
	add("errors/README.md", "errors", parts)
	add("json/README.md", "keys", keys.Table)
	return errors.Join(errs...)
}

// errorPages maps each section of the message catalog to its page in docs/errors.
// The file names are fixed so that links keep working when a title is reworded.
var errorPages = map[string]string{
	"before Kafka starts":                         "before-Kafka-runs.md",
	"while loading the configuration":             "while-the-configuration-is-read.md",
	"during node startup":                         "while-the-node-starts.md",
	"while the node is running":                   "while-the-node-runs.md",
	"during administrative operations":            "when-somebody-changes-the-cluster.md",
	"in clients and in connections between nodes": "in-clients-and-in-nodes-that-connect-to-others.md",
	"while formatting storage":                    "when-storage-is-formatted.md",
}

// part is a part of a node's life, with the messages that it may bring, those of one cause together.
type part struct {
	When, File string
	Causes     [][]explain.Message
}

// runs returns the parts of a list in which of says the same.
func runs[T any](list []T, of func(T) string) (all [][]T) {
	for i, one := range list {
		if i == 0 || of(list[i-1]) != of(one) {
			all = append(all, nil)
		}
		all[len(all)-1] = append(all[len(all)-1], one)
	}
	return all
}

// limits returns the releases and the profile that a rule is for; empty for all.
func limits(r output.RuleInfo) string {
	return strings.TrimPrefix(strings.TrimPrefix(r.Holds(), "Kafka "+release.Oldest().String()+"+"), ", ")
}

// prose is text whose signs Markdown must not take for its own.
func prose(text string) string {
	return strings.NewReplacer("<", "&lt;", ">", "&gt;", "*", `\*`, "_", `\_`, "[", `\[`, "]", `\]`).Replace(text)
}

// visible shows what cannot be seen in an example.
var visible = strings.NewReplacer("\uFEFF", "<U+FEFF>", "\u00A0", "<U+00A0>")

const (
	schemaName = "report.schema.json"
	schemaID   = "https://github.com/kraftctl/kraftctl/blob/main/docs/json/" + schemaName
)

// settingsSchema is where editors find what [validate.SettingsName] may hold.
const settingsSchema = "json/settings.schema.json"

type object = map[string]any

// addSettings adds the JSON Schema of the settings of a project, as [validate.ParseSettings] reads them.
func addSettings(pages map[string][]byte) error {
	severities := []any{"off", false} // off, without quotes, is false for editors that read YAML 1.1
	for severity := finding.Info; severity <= finding.Error; severity++ {
		severities = append(severities, severity.String())
	}
	rules, slugs := object{}, []string{"*"}
	for _, rule := range validate.Rules() {
		rules[rule.Slug] = object{"description": rule.What, "enum": severities}
		slugs = append(slugs, rule.Slug)
	}
	closed := func(properties object) object {
		return object{"type": "object", "additionalProperties": false, "properties": properties}
	}
	ignore := closed(object{
		"rule":   object{"description": "the rule whose findings are accepted; * for all", "enum": append(slugs, validate.NotCheckedRule)},
		"path":   object{"description": "a file, a directory or a pattern; all files without it", "type": "string"},
		"reason": object{"description": "why they are accepted", "type": "string"},
	})
	ignore["required"] = []string{"rule"}
	schema := closed(object{
		"kafka-version":     object{"description": "the Kafka release of the nodes, such as \"3.9\"", "type": []string{"string", "number"}},
		"profile":           object{"description": "which rules apply", "enum": []validate.Profile{validate.DefaultProfile, validate.Production}},
		"severities":        closed(rules),
		"fail-on-unchecked": object{"description": "fail if a node was not checked", "type": "boolean"},
		"ignore":            object{"type": "array", "items": ignore},
	})
	schema["$schema"], schema["title"] = "https://json-schema.org/draft/2020-12/schema", "Settings of kraftctl validate: "+validate.SettingsName
	text, err := json.MarshalIndent(schema, "", "  ")
	pages[settingsSchema] = append(text, '\n')
	return err
}
