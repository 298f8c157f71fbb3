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
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/explain"
)

const (
	maxPastedBytes     = 1 << 20 // how much explain reads from standard input
	maxSimilarMessages = 3       // how many Kafka messages a hint suggests
	maxSearchResults   = 5       // how many messages or rules are explained for keywords
	maxQuotedInput     = 80      // how much of the input an error message repeats
)

// NewExplain returns the "kraftctl explain" command.
func NewExplain(app *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "explain RULE | TEXT... | -",
		Short: "Explain a Kafka error message or a kraftctl rule",
		Long: `Explain a Kafka error message or a kraftctl rule. Pass one of these:
  TEXT  lines from a Kafka log, a stack trace, or part of an error message; also the name of an
        exception, an error code, or up to three keywords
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
  kraftctl explain InconsistentClusterIdException
  kraftctl explain open files
  kraftctl explain "No security protocol defined for listener CONTROLLER"
  kraftctl explain "java.lang.RuntimeException: Stored node id 1 doesn't match previous node id 2 in /d/meta.properties"
  tail -n 50 server.log | kraftctl explain -`,
		Args: cobra.MinimumNArgs(1),
		ValidArgsFunction: func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
			return ruleNames(), cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(_ *cobra.Command, args []string) error {
			input, err := readExplainInput(app, args)
			if err != nil {
				return err
			}
			return explainText(app, input)
		},
	}
	app.RegisterOutput(cmd)
	return cmd
}

// readExplainInput returns the arguments as one string, or standard input for "-".
func readExplainInput(app *cli.App, args []string) (string, error) {
	if input := strings.Join(args, " "); input != "-" {
		return input, nil
	}

	app.Progress.Stop() // a progress indicator would disturb a user who is pasting text
	pasted, err := io.ReadAll(io.LimitReader(app.In, maxPastedBytes))
	if err != nil {
		return "", &cli.ExitError{Code: cli.ExitFailure, Err: fmt.Errorf("cannot read standard input: %w", err)}
	}
	return string(pasted), nil
}

// explainText prints the rule that input names, or the Kafka messages that it contains.
func explainText(app *cli.App, input string) error {
	input = strings.TrimSpace(input)
	if input == "" {
		return cli.UsageError(errors.New("no text to explain"), "pass a rule name or a Kafka error message")
	}

	explanation := output.Explanation{Version: 1}
	if rule, ok := finding.Lookup(strings.ToLower(input)); ok {
		explanation.Rules = append(explanation.Rules, output.NewRuleInfo(rule))
	} else {
		explanation.Messages = explain.Pasted(input)
	}
	omitted := 0
	if len(explanation.Rules) == 0 && len(explanation.Messages) == 0 {
		explanation, omitted = search(input)
	}
	if len(explanation.Rules) == 0 && len(explanation.Messages) == 0 {
		quoted := text.Truncate(release.HideSecrets(input), maxQuotedInput)
		return &cli.ExitError{
			Code: cli.ExitFindings,
			Err:  fmt.Errorf("%q does not match a rule or a known Kafka error message", quoted),
			Hint: noMatchHint(input),
		}
	}

	err := app.Print(&explanation, func(io.Writer) error {
		return explanation.Text(output.Wrapped(app.Out), output.Colored(app.Out, app.LookupEnv))
	})
	if omitted > 0 {
		app.Logf("kraftctl: note: omitted %s; add a keyword, or paste the complete log line\n",
			text.Count(omitted, "more match"))
	}
	return err
}

// search explains the first Kafka messages for an exception name or keywords, or else the first
// rules whose names, or failing that descriptions, contain the keywords. It also returns the number
// of further matches.
func search(query string) (explanation output.Explanation, omitted int) {
	explanation.Version = 1
	if messages := explain.Search(query); len(messages) > 0 {
		explanation.Messages = messages[:min(len(messages), maxSearchResults)]
		return explanation, len(messages) - len(explanation.Messages)
	}

	keywords := explain.Keywords(query)
	hasKeywords := func(r *finding.Rule) bool { return explain.HasKeywords(r.Slug, keywords) }
	rules := sliceutil.Filter(finding.Rules(), hasKeywords)
	if len(rules) == 0 {
		rules = sliceutil.Filter(finding.Rules(), func(r *finding.Rule) bool {
			return explain.HasKeywords(r.What+" "+r.Why, keywords)
		})
	}
	explanation.Rules = sliceutil.Map(rules[:min(len(rules), maxSearchResults)], output.NewRuleInfo)
	return explanation, len(rules) - len(explanation.Rules)
}

// noMatchHint returns the hint for input that matches nothing. It suggests similar rules or
// Kafka messages, if there are any.
func noMatchHint(input string) string {
	isSingleWord := !strings.ContainsAny(input, " \n")
	if isSingleWord {
		if names := text.Closest(strings.ToLower(input), ruleNames()); len(names) > 0 {
			return "similar rules: " + strings.Join(names, ", ")
		}
	}

	if similar := explain.Closest(input, maxSimilarMessages); len(similar) > 0 {
		quoted := text.FormatEach(similar, func(m *explain.Message) string { return fmt.Sprintf("%q", m.Text) })
		return "did you mean " + text.Or(quoted) + "?"
	}
	return "paste the unmodified log line, or run 'kraftctl validate' on the " +
		"configuration files of all nodes"
}

// ruleNames returns the names of all rules, such as "voters-differ".
func ruleNames() []string {
	return text.FormatEach(finding.Rules(), func(r *finding.Rule) string { return r.Slug })
}
