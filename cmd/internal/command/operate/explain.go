package operate

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/inspect/explain"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

const (
	minTailBytes       = 4 << 20 // how much of the end of standard input is kept
	maxSimilarMessages = 3       // how many Kafka messages a hint suggests
	maxSearchResults   = 5       // how many messages or rules are explained for keywords
	maxQuotedInput     = 160     // how much of the input an error message repeats
)

// NewExplain returns the "kraftctl explain" command.
func NewExplain(app *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "explain RULE | TEXT... | FILE... | -",
		Short: "Explain a Kafka error message or a kraftctl rule",
		Long: `Explain a Kafka error message or a kraftctl rule. Pass one of these:
  TEXT  lines from a Kafka log, a stack trace, or part of an error message; also the name of an
        exception, an error code, or up to three keywords
  FILE  a server log
  -     text or a server log, read from standard input
  RULE  the name of one of kraftctl's checks. Commands such as 'kraftctl validate' print this name
        in brackets after each problem, as in [voters-differ].

For each Kafka message that it recognizes, the command prints the cause, the fix, and the rules that
detect the problem before a node starts. In a log, it explains only the entries that doctor reports:
the error that stopped the node, or the problems that remain at the end of the log. It also
recognizes the errors of the start scripts in the apache/kafka, Confluent and Bitnami images.

Exit codes:
  0  the message or rule was explained, or the log shows no current problem
  1  no known message or rule matches`,
		Example: `  kraftctl explain voters-differ
  kraftctl explain InconsistentClusterIdException
  kraftctl explain open files
  kraftctl explain "No security protocol defined for listener CONTROLLER"
  kraftctl explain "java.lang.RuntimeException: Stored node id 1 doesn't match previous node id 2 in /d/meta.properties"
  kraftctl explain /var/log/kafka/server.log
  tail -n 50 server.log | kraftctl explain -`,

		Annotations: map[string]string{cli.AcceptsSecrets: "true"},

		Args: cobra.MinimumNArgs(1),
		ValidArgsFunction: func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
			return ruleNames(), cobra.ShellCompDirectiveDefault
		},
		RunE: func(_ *cobra.Command, args []string) error {
			inputs, isCut, err := readExplainInputs(app, args)
			if err != nil {
				return err
			}
			if isCut {
				app.Notes().Note("searched only the end of a long log; to explain an earlier entry, paste it")
			}
			return explainInputs(app, inputs)
		},
	}
	app.RegisterOutput(cmd)
	return cmd
}

// readExplainInputs returns standard input for "-", the content of each argument if all are files,
// or else the arguments as one text. isCut is true if the start of a log is omitted.
func readExplainInputs(app *cli.App, args []string) (inputs []string, isCut bool, err error) {
	joined := strings.Join(args, " ")
	if joined == "-" {
		app.Progress.Stop() // a progress indicator would disturb a user who is pasting text
		pasted, isCut, err := source.ReadEnd(app.In, minTailBytes)
		if err != nil {
			err = fmt.Errorf("cannot read standard input: %w", err)
			return nil, false, &cli.ExitError{Code: cli.ExitFailure, Err: err}
		}
		return []string{pasted}, isCut, nil
	}

	if _, isRule := finding.Lookup(joined); isRule {
		return []string{joined}, false, nil
	}
	return source.ReadMessages(args)
}

// explainInputs prints the rule that the input names, or the Kafka messages that the inputs contain.
func explainInputs(app *cli.App, inputs []string) error {
	whole := strings.TrimSpace(strings.Join(inputs, "\n"))
	if whole == "" {
		return cli.UsageError(errors.New("no text to explain"), "pass a rule name or a Kafka error message")
	}

	explanation := output.Explanation{Version: 1}
	var unknown []string
	if rule, ok := finding.Lookup(strings.ToLower(whole)); ok {
		explanation.Rules = append(explanation.Rules, output.NewRuleInfo(rule))
	} else {
		explanation.Messages, unknown = explain.FindMessages(inputs, kafka.ClientID)
	}

	omitted := 0
	if explanation.IsEmpty() && len(unknown) > 0 {
		if explanation, omitted = search(whole); explanation.IsEmpty() {
			return &cli.ExitError{Code: cli.ExitFindings, Err: noMatchError(unknown[0]), Hint: noMatchHint(unknown[0])}
		}
		unknown = nil
	}

	err := app.Print(&explanation, func(io.Writer) error {
		return explanation.Text(app.Out, output.Colored(app.Out, app.LookupEnv))
	})
	for _, entry := range unknown {
		app.Logf("kraftctl: note: %s\n", noMatchError(entry).Error())
	}
	if omitted > 0 {
		app.Logf("kraftctl: note: omitted %s; add a keyword, or paste the complete log line\n",
			text.Count(omitted, "more match"))
	}
	return err
}

func noMatchError(input string) error {
	quoted := text.Truncate(release.HideSecrets(input), maxQuotedInput)
	return fmt.Errorf("%q does not match a rule or a known Kafka error message", quoted)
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
		quoted := sliceutil.Map(similar, func(m *explain.Message) string { return fmt.Sprintf("%q", m.Text) })
		return "did you mean " + text.Or(quoted) + "?"
	}
	return "paste the unmodified log line, or run 'kraftctl validate' on the " +
		"configuration files of all nodes"
}

// ruleNames returns the names of all rules, such as "voters-differ".
func ruleNames() []string {
	return sliceutil.Map(finding.Rules(), func(r *finding.Rule) string { return r.Slug })
}
