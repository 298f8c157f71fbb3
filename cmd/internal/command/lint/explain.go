package lint

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/validate/explain"
)

// maxPasted is the number of bytes that explain reads from standard input.
const maxPasted = 1 << 20

// NewExplain returns the "kraftctl explain" command.
func NewExplain(app *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "explain RULE | TEXT... | -",
		Short: "Explain a Kafka error message or a kraftctl rule",
		Long: `Explain a Kafka error message or a kraftctl rule. Pass one of these:
  TEXT  lines from a Kafka log, a stack trace, or part of an error message
  -     the same kind of text, read from standard input
  RULE  the name of one of kraftctl's checks. Commands such as 'kraftctl validate' print this name
        in brackets after each problem, as in [voters-differ].

For each Kafka message that it recognizes, the command prints the cause, the fix, and the rules that
detect the problem before a node starts. If a log shows that the node stopped, the command explains
only the error that stopped the node. It also recognizes the errors of the start scripts in the
apache/kafka, Confluent and Bitnami images.

Exit codes:
  0  the message or rule was explained
  1  no known message or rule matches`,
		Example: `  kraftctl explain voters-differ
  kraftctl explain "No security protocol defined for listener CONTROLLER"
  kraftctl explain "java.lang.RuntimeException: Stored node id 1 doesn't match previous node id 2 in /d/meta.properties"
  tail -n 50 server.log | kraftctl explain -`,
		Args: cobra.MinimumNArgs(1),
		ValidArgsFunction: func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
			return ruleNames(), cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(_ *cobra.Command, args []string) error {
			input := strings.Join(args, " ")
			if input == "-" {
				app.Progress.Stop() // the user may be pasting
				pasted, err := io.ReadAll(io.LimitReader(app.In, maxPasted))
				if err != nil {
					return &cli.ExitError{Code: cli.ExitFailure, Err: fmt.Errorf("cannot read standard input: %w", err)}
				}
				input = string(pasted)
			}
			return explainText(app, input)
		},
	}
	app.RegisterOutput(cmd)
	return cmd
}

// explainText prints the rule that input names, or the Kafka messages that it contains.
func explainText(app *cli.App, input string) error {
	input = strings.TrimSpace(input)
	if input == "" {
		return cli.UsageError(errors.New("no text to explain"), "pass a rule name or a Kafka error message")
	}

	e := output.Explanation{Version: 1}
	if rule, ok := finding.Lookup(strings.ToLower(input)); ok {
		e.Rules = append(e.Rules, output.NewRuleInfo(rule))
	} else {
		e.Messages = explain.Pasted(input)
	}
	if len(e.Rules)+len(e.Messages) == 0 {
		return notExplained(input)
	}
	return app.Print(&e, func(io.Writer) error {
		return e.Text(output.Wrapped(app.Out), output.Colored(app.Out, app.LookupEnv))
	})
}

// notExplained returns the error for input that matches nothing, with a hint at similar
// rules or messages.
func notExplained(input string) error {
	var hints []string
	if !strings.ContainsAny(input, " \n") {
		if slugs := text.Closest(strings.ToLower(input), ruleNames()); len(slugs) > 0 {
			hints = append(hints, "similar rules: "+strings.Join(slugs, ", "))
		}
	}
	if similar := explain.Closest(input, 3); len(hints) == 0 && len(similar) > 0 {
		quoted := text.FormatEach(similar, func(m *explain.Message) string { return fmt.Sprintf("%q", m.Text) })
		hints = append(hints, "did you mean "+text.Or(quoted)+"?")
	}
	if len(hints) == 0 {
		hints = append(hints, "paste the unmodified log line, or run 'kraftctl validate' on the "+
			"configuration files of all nodes")
	}

	return &cli.ExitError{
		Code: cli.ExitFindings,
		Err:  fmt.Errorf("%q does not match a rule or a known Kafka error message", text.Truncate(input, 80)),
		Hint: strings.Join(hints, " "),
	}
}

func ruleNames() []string {
	return text.FormatEach(finding.Rules(), func(r *finding.Rule) string { return r.Slug })
}
