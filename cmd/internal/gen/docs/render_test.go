package main

// This file renders the generated pages in docs/, which TestPages compares and updates.

import (
	"bytes"
	_ "embed"
	"errors"
	"fmt"
	"strings"
	"text/template"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/cmd/internal/keys"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/docs"
	"github.com/kraftctl/kraftctl/explain"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/testkit/procedures"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
)

const (
	reportSchemaPage = "json/report.schema.json"
	reportSchemaID   = "https://github.com/kraftctl/kraftctl/blob/main/docs/" + reportSchemaPage
)

//go:embed pages.tmpl
var templateText string

// templates holds the page templates that pages.tmpl defines.
var templates = template.Must(template.New("").Funcs(template.FuncMap{
	"prose":       escapeMarkdown,
	"fix":         formatFix,
	"generalFix":  output.GeneralFix,
	"cell":        escapeTableCell,
	"example":     formatExample,
	"limits":      formatLimits,
	"reportedBy":  reportedBy,
	"ruleExample": newRuleExample,
}).Parse(templateText))

// renderPages returns all generated pages by their slash-separated paths below docs/.
func renderPages(root *cobra.Command) (map[string][]byte, error) {
	schema, err := keys.Schema(reportSchemaID)
	if err != nil {
		return nil, err
	}

	pages := map[string][]byte{reportSchemaPage: append(schema, '\n')}
	err = errors.Join(
		addCommandPages(pages, root),
		addRulePages(pages),
		addPage(pages, "rules/risky-procedures.md", "risky", procedures.All()),
		addErrorPages(pages),
		addPage(pages, "json/README.md", "keys", keys.Table),
		addSettingsSchema(pages),
	)
	return pages, err
}

// addPage executes a template from pages.tmpl and stores the result at path.
func addPage(pages map[string][]byte, path, templateName string, data any) error {
	var page bytes.Buffer
	if err := templates.ExecuteTemplate(&page, templateName, data); err != nil {
		return err
	}
	pages[path] = trimWhitespace(page.String())
	return nil
}

// addCommandPages adds a page for cmd and for every visible command below it.
func addCommandPages(pages map[string][]byte, cmd *cobra.Command) error {
	cmd.DisableAutoGenTag = true
	name := strings.ReplaceAll(cmd.CommandPath(), " ", "-")

	// Cobra links to kraftctl_format.md, but the page is called kraftctl-format.md.
	rewriteLink := func(link string) string { return strings.ReplaceAll(link, "_", "-") }
	var page bytes.Buffer
	if err := doc.GenMarkdownCustom(cmd, &page, rewriteLink); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	markdown := page.String()
	if command.HasConnectionFlags(cmd) {
		const nextHeading = "### SEE ALSO"
		const link = "The command also accepts [connection flags](connection.md).\n\n"
		markdown = strings.Replace(markdown, nextHeading, link+nextHeading, 1)
	}
	pages["commands/"+name+".md"] = trimWhitespace(markdown)
	if !cmd.HasParent() {
		pages["commands/connection.md"] = []byte("## Connection flags\n\n```\n" + command.ConnectionHelp + "```\n")
	}

	for _, sub := range cmd.Commands() {
		if !sub.IsAvailableCommand() || sub.IsAdditionalHelpTopicCommand() {
			continue
		}
		if err := addCommandPages(pages, sub); err != nil {
			return err
		}
	}
	return nil
}

// addRulePages adds a page for each rule, and an index that lists the rules of package
// validate first.
func addRulePages(pages map[string][]byte) error {
	var rules []output.RuleInfo
	for _, rule := range validate.Rules() {
		rules = append(rules, output.NewRuleInfo(&rule.Rule))
	}
	for _, rule := range finding.Rules() {
		if _, isValidateRule := validate.Lookup(rule.Slug); !isValidateRule {
			rules = append(rules, output.NewRuleInfo(rule))
		}
	}

	for _, rule := range rules {
		if err := addPage(pages, "rules/"+rule.Slug+".md", "rule", rule); err != nil {
			return err
		}
	}
	return addPage(pages, "rules/README.md", "rules", rules)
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

// errorSection holds the messages that Kafka logs in one phase, such as node startup.
type errorSection struct {
	When   string              // the phase
	File   string              // the name of its page
	Causes [][]explain.Message // the messages, grouped by cause
}

// addErrorPages adds a page for each section of the message catalog, and an index.
func addErrorPages(pages map[string][]byte) error {
	phaseOf := func(m explain.Message) string { return m.When }
	causeOf := func(m explain.Message) string { return m.Cause }

	var sections []errorSection
	for _, messages := range groupAdjacent(explain.Messages(), phaseOf) {
		phase := messages[0].When
		file, ok := errorPages[phase]
		if !ok {
			return fmt.Errorf("section %q of messages.txt is missing from errorPages", phase)
		}

		section := errorSection{When: phase, File: file, Causes: groupAdjacent(messages, causeOf)}
		if err := addPage(pages, "errors/"+file, "part", section); err != nil {
			return err
		}
		sections = append(sections, section)
	}
	return addPage(pages, "errors/README.md", "errors", sections)
}

// groupAdjacent splits items into runs of consecutive elements that have the same key.
func groupAdjacent[T any](items []T, keyOf func(T) string) [][]T {
	var groups [][]T
	for i, item := range items {
		if i == 0 || keyOf(items[i-1]) != keyOf(item) {
			groups = append(groups, nil)
		}
		last := len(groups) - 1
		groups[last] = append(groups[last], item)
	}
	return groups
}

// trimWhitespace removes trailing spaces from each line, and ends text with one newline.
func trimWhitespace(text string) []byte {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	for i, line := range lines {
		lines[i] = strings.TrimRight(line, " \t")
	}
	return []byte(strings.Join(lines, "\n") + "\n")
}

// formatLimits returns the Kafka versions and the profile to which a rule is limited, or
// "" if it always applies.
func formatLimits(rule output.RuleInfo) string {
	// Applicability starts with the versions and may continue with ", " and a profile. The
	// versions are not a limit if they include the oldest supported release and all later ones.
	allVersions := "Kafka " + release.Oldest().String() + "+"
	limits := strings.TrimPrefix(rule.Applicability(), allVersions)
	return strings.TrimPrefix(limits, ", ")
}

// formatFix returns the Markdown that follows the label of a fix. A single step stays on the label's line.
func formatFix(fix finding.Fix) string {
	var b strings.Builder
	for _, prohibition := range fix.Forbids {
		b.WriteString(" " + escapeMarkdown(prohibition.Text))
	}
	for i, option := range fix.Options {
		if heading := fix.Heading(i); heading != "" {
			b.WriteString("\n\n" + escapeMarkdown(heading))
		}
		for j, step := range option.Steps {
			if len(option.Steps) > 1 {
				if j == 0 {
					b.WriteByte('\n')
				}
				fmt.Fprintf(&b, "\n%d.", j+1)
			}
			b.WriteString(" " + escapeMarkdown(step.Instruction()))
			if !step.Command.IsZero() {
				fmt.Fprintf(&b, " `%s`", step.Command)
			}
		}
	}

	if topic, isPage := docs.Lookup(fix.HelpTopic); isPage {
		link := strings.TrimSuffix(topic.Page+"#"+topic.Anchor, "#")
		fmt.Fprintf(&b, "\n\nSee [%s](../%s), or run `%s`.", topic.Title(), link, fix.HelpCommand())
	} else if fix.HelpTopic != "" {
		fmt.Fprintf(&b, "\n\nSee `%s`.", fix.HelpCommand())
	}
	return b.String()
}

// escapeMarkdown escapes the characters that Markdown would read as HTML, emphasis or links.
func escapeMarkdown(text string) string {
	return strings.NewReplacer("<", "&lt;", ">", "&gt;", "*", `\*`, "_", `\_`, "[", `\[`, "]", `\]`).Replace(text)
}

// escapeTableCell is like escapeMarkdown, and also escapes the column separator.
func escapeTableCell(text string) string {
	return strings.ReplaceAll(escapeMarkdown(text), "|", `\|`)
}

// formatExample prepares text for a code block, and spells out its invisible characters.
func formatExample(text string) string {
	text = strings.NewReplacer("\uFEFF", "<U+FEFF>", "\u00A0", "<U+00A0>").Replace(text)
	return strings.TrimSuffix(text, "\n")
}
