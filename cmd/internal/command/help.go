package command

import (
	"cmp"
	_ "embed"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/docs"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/table"
)

// usageTemplate renders the usage line, examples and flags of a command.
//
//go:embed usage.tmpl
var usageTemplate string

func init() {
	cobra.AddTemplateFunc("flagUsages", FlagUsages)
	cobra.AddTemplateFunc("nameWidth", nameWidth)
}

// nameWidth returns the length of the longest name in the list of the subcommands of cmd. Unlike
// cobra's NamePadding, it leaves no room for the commands that the list omits.
func nameWidth(cmd *cobra.Command) int {
	width := len("help")
	for _, sub := range cmd.Commands() {
		if sub.IsAvailableCommand() && sub.Annotations["rare"] == "" {
			width = max(width, len(sub.Name()))
		}
	}
	return width
}

// FlagUsages returns the help for flags, which belong to cmd. The flags that the usage line of cmd
// names come first, because most calls need them. The other flags keep their order.
func FlagUsages(cmd *cobra.Command, flags *pflag.FlagSet) string {
	ordered := pflag.NewFlagSet(cmd.Name(), pflag.ContinueOnError)
	ordered.SortFlags = false
	for word := range strings.FieldsSeq(cmd.Use) {
		flags.VisitAll(func(flag *pflag.Flag) {
			isNamed := word == "--"+flag.Name || flag.Shorthand != "" && word == "-"+flag.Shorthand
			if isNamed && ordered.Lookup(flag.Name) == nil {
				ordered.AddFlag(flag)
			}
		})
	}

	ordered.AddFlagSet(flags) // skips the flags that were added above
	return ordered.FlagUsages()
}

// configureHelp sets up two levels of help. --help prints a summary that fits on a screen,
// and "kraftctl help COMMAND" prints the full description.
func configureHelp(root *cobra.Command) {
	root.SetVersionTemplate("kraftctl {{.Version}}\n")
	root.SetUsageTemplate(usageTemplate)
	root.SetHelpFunc(printBriefHelp)
	root.SetHelpCommand(&cobra.Command{
		Use:   "help [COMMAND | TOPIC]",
		Short: "Show the full help for a command or topic",
		ValidArgsFunction: func(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
			return helpSubjects(root, args), cobra.ShellCompDirectiveNoFileComp
		},
		RunE: printFullHelp,
	})
}

// usage returns the usage line, the examples and the command's own flags.
func usage(cmd *cobra.Command) string {
	if !HasConnectionFlags(cmd) {
		return cmd.UsageString()
	}
	hideConnectionFlags(cmd)
	return cmd.UsageString() + "\nFor connection flags, such as --command-config, run 'kraftctl help connect'.\n"
}

// pipedHelpWidth is the number of columns of help that is not written to a terminal. A pager
// does not wrap lines at spaces.
const pipedHelpWidth = 80

// printWrappedHelp prints the help of cmd, wrapped to the width of the terminal. The examples are
// not wrapped, so that they can be pasted.
func printWrappedHelp(out io.Writer, cmd *cobra.Command, help string) error {
	width := cmp.Or(output.WrapWidth(out), pipedHelpWidth)

	var b strings.Builder
	for line := range strings.Lines(help) {
		isExample := strings.Contains(cmd.Example+"\n", line)
		if !isExample {
			line = output.WrapHelp(line, width)
		}
		b.WriteString(line)
	}

	_, err := io.WriteString(out, b.String())
	return err
}

// printBriefHelp implements --help.
func printBriefHelp(cmd *cobra.Command, _ []string) {
	_ = printWrappedHelp(cmd.OutOrStdout(), cmd, briefHelp(cmd)) // cobra's help function cannot return an error
}

// briefHelp returns the summary, the usage and a pointer to further help.
func briefHelp(cmd *cobra.Command) string {
	out := &strings.Builder{}
	fmt.Fprintf(out, "%s\n\n%s", cmd.Short, usage(cmd))

	switch {
	case cmd.HasAvailableSubCommands():
		fmt.Fprintf(out, "\nRun '%s COMMAND --help' for more information about a command.\n", cmd.CommandPath())
		if !cmd.HasParent() {
			fmt.Fprintln(out, "Run 'kraftctl help triage' in an incident, or 'kraftctl help topics' for guides.")
		}
	case cmd.Long != "":
		program := cmd.Root().Name()
		subcommands := strings.TrimPrefix(cmd.CommandPath(), program)
		fmt.Fprintf(out, "\nRun '%s help%s' for the full description.\n", program, subcommands)
	}
	return out.String()
}

// printFullHelp implements the help command. args name a help topic or a command.
func printFullHelp(help *cobra.Command, args []string) error {
	out := help.OutOrStdout()
	if len(args) == 1 {
		if topic, ok := formatTopic(args[0], output.WrapWidth(out)); ok {
			_, err := fmt.Fprint(out, topic)
			return err
		}
	}

	root := help.Root()
	cmd, unmatched, err := root.Find(args)
	if err != nil {
		return err
	}
	if len(unmatched) > 0 {
		return cli.UnknownHelpSubject(cmd, unmatched, topicNames())
	}
	if cmd == root || cmd.Long == "" {
		return cmd.Help()
	}

	return printWrappedHelp(out, cmd, output.Unwrap(cmd.Long)+"\n\n"+usage(cmd))
}

// topicIndex is the topic that lists the other topics.
const topicIndex = "topics"

// formatTopic returns the text of a help topic. width is that of the terminal, or 0.
func formatTopic(name string, width int) (string, bool) {
	const maxWidth = 100
	if page, ok := docs.Lookup(name); ok {
		return output.Topic(page, min(cmp.Or(width, pipedHelpWidth), maxWidth)), true
	}
	if name == topicIndex {
		return output.Wrap(listTopics(), cmp.Or(width, pipedHelpWidth)), true
	}

	topic, ok := helpTopics[name]
	isCode := topic == ansibleHelp || topic == terraformHelp
	if width == 0 || isCode {
		return topic, ok
	}
	return output.Wrap(topic, width), ok
}

// listTopics returns the text of topicIndex.
func listTopics() string {
	guides := table.Table{Title: "Runbooks and guides (run 'kraftctl help TOPIC'):\n", Indent: "  "}
	for _, topic := range docs.Topics {
		guides.Add(topic.Name, topic.Title())
	}

	var b strings.Builder
	b.WriteString(guides.String())
	fmt.Fprintf(&b, "\nOther topics:\n  %s\n", strings.Join(slices.Sorted(maps.Keys(helpTopics)), ", "))
	b.WriteString("\nTo list the topics of a Kafka cluster, run 'kraftctl inspect topics'.\n")
	return b.String()
}

// topicNames returns the names of all help topics.
func topicNames() []string {
	pages := sliceutil.Map(docs.Topics, func(t docs.Topic) string { return t.Name })
	return slices.Concat([]string{topicIndex}, pages, slices.Sorted(maps.Keys(helpTopics)))
}

// helpSubjects returns the topics and commands that can follow args in the help command.
func helpSubjects(root *cobra.Command, args []string) []string {
	var names []string
	if len(args) == 0 {
		names = topicNames()
	}
	if cmd, _, err := root.Find(args); err == nil {
		for _, sub := range cmd.Commands() {
			names = append(names, sub.Name())
		}
	}
	return names
}
