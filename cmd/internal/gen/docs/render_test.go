package main

// This file renders the generated pages in docs/, which TestPages compares and updates.

import (
	"bytes"
	_ "embed"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"text/template"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/cmd/internal/keys"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/docs"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/testkit/procedures"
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
	"reportedBy":  reportedBy,
	"ruleExample": newRuleExample,
	"base":        path.Base,
	"anchor":      anchorOf,
	"connects":    command.HasConnectionFlags,
	"flags":       formatOwnFlags,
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

// commandPage describes one group of the top-level help.
type commandPage struct {
	Title    string
	Path     string
	Commands []*cobra.Command
}

// addCommandPages adds a page for each group of commands, and an index. The index also
// describes the commands that belong to no group.
func addCommandPages(pages map[string][]byte, root *cobra.Command) error {
	byGroup := map[string][]*cobra.Command{}
	for _, cmd := range root.Commands() {
		byGroup[cmd.GroupID] = append(byGroup[cmd.GroupID], visibleCommands(cmd)...)
	}

	var groups []commandPage
	for _, group := range root.Groups() {
		title := strings.TrimSuffix(group.Title, ":")
		page := commandPage{Title: title, Path: "commands/" + anchorOf(title) + ".md", Commands: byGroup[group.ID]}
		if err := addPage(pages, page.Path, "commandGroup", page); err != nil {
			return err
		}
		groups = append(groups, page)
	}

	index := map[string]any{"Root": root, "Groups": groups, "Others": byGroup[""]}
	return addPage(pages, "commands/README.md", "commands", index)
}

// visibleCommands returns cmd and all commands below it, except for the hidden ones.
func visibleCommands(cmd *cobra.Command) []*cobra.Command {
	if !cmd.IsAvailableCommand() {
		return nil
	}

	commands := []*cobra.Command{cmd}
	for _, sub := range cmd.Commands() {
		commands = append(commands, visibleCommands(sub)...)
	}
	return commands
}

// formatOwnFlags returns the help for the flags of cmd, without --help.
func formatOwnFlags(cmd *cobra.Command) string {
	flags := pflag.NewFlagSet(cmd.Name(), pflag.ContinueOnError)
	flags.SortFlags = cmd.Flags().SortFlags
	cmd.LocalFlags().VisitAll(func(flag *pflag.Flag) {
		if flag.Name != "help" {
			flags.AddFlag(flag)
		}
	})
	flags.AddFlagSet(cmd.InheritedFlags())
	return command.FlagUsages(cmd, flags)
}

// rulePage is a page with its rules, which are sorted by name.
type rulePage struct {
	docs.RulePage
	Rules []output.RuleInfo
}

// addRulePages adds a page of rules for each subject, and an index.
func addRulePages(pages map[string][]byte) error {
	byPage := map[docs.RulePage][]output.RuleInfo{}
	for _, rule := range finding.Rules() {
		page := docs.PageOfRule(rule.Slug)
		byPage[page] = append(byPage[page], output.NewRuleInfo(rule))
	}

	// The index begins with the most general subject.
	var index []rulePage
	for _, subject := range slices.Backward(docs.RulePages) {
		page := rulePage{RulePage: subject, Rules: byPage[subject]}
		if err := addPage(pages, page.Path, "ruleGroup", page); err != nil {
			return err
		}
		index = append(index, page)
	}
	return addPage(pages, "rules/README.md", "rules", index)
}

// trimWhitespace removes trailing spaces from each line, and ends text with one newline.
func trimWhitespace(text string) []byte {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	for i, line := range lines {
		lines[i] = strings.TrimRight(line, " \t")
	}
	return []byte(strings.Join(lines, "\n") + "\n")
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

// escapeMarkdown escapes the characters that Markdown would read as HTML, escapes, emphasis or links.
func escapeMarkdown(text string) string {
	return strings.NewReplacer(
		"<", "&lt;", ">", "&gt;", `\`, `\\`, "*", `\*`, "_", `\_`, "[", `\[`, "]", `\]`,
	).Replace(text)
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
