package output

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/docs"
	"github.com/kraftctl/kraftctl/inspect/explain"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/model"
	"github.com/kraftctl/kraftctl/validate/rules"
)

const projectURL = "https://github.com/kraftctl/kraftctl"

// RulePage returns the URL of a rule's documentation.
func RulePage(slug string) string {
	return projectURL + "/blob/main/docs/" + docs.PageOfRule(slug).Path + "#" + slug
}

// Explanation is the output of "kraftctl explain". Scripts depend on its JSON form, so
// fields may be added but never changed.
type Explanation struct {
	Version  int                `json:"version"`
	Rules    []RuleInfo         `json:"rules,omitempty"`
	Messages []*explain.Message `json:"messages,omitempty"`
}

// RuleInfo is a rule together with its examples and references.
type RuleInfo struct {
	*finding.Rule

	// This group of fields is set only for the rules of "kraftctl validate".
	Scope          model.Scope   `json:"scope,omitempty"`
	Profile        model.Profile `json:"profile,omitempty"`
	*release.Range               // the Kafka versions to which the rule applies
	Bad            string        `json:"bad,omitempty"`  // a configuration that violates the rule
	Good           string        `json:"good,omitempty"` // the corrected configuration

	Messages []string `json:"kafkaMessages,omitempty"` // the Kafka errors that the rule prevents
	Page     string   `json:"page"`                    // the URL of the documentation
}

// NewRuleInfo collects the information about a rule.
func NewRuleInfo(rule *finding.Rule) RuleInfo {
	info := RuleInfo{Rule: rule, Page: RulePage(rule.Slug)}
	if lintRule, ok := rules.Lookup(rule.Slug); ok {
		info.Scope = lintRule.Scope
		info.Profile = lintRule.Profile
		info.Range = &lintRule.Range
		info.Bad = lintRule.Bad
		info.Good = lintRule.Good
	}
	for _, message := range explain.Messages() {
		if slices.Contains(message.Rules, rule.Slug) {
			info.Messages = append(info.Messages, message.Text)
		}
	}
	return info
}

// Applicability describes the Kafka versions and the profile to which a rule applies, for example
// "Kafka 3.4 to 3.9, with --profile production". It returns "" for rules of commands other
// than validate.
func (r RuleInfo) Applicability() string {
	if r.Range == nil {
		return ""
	}

	description := "Kafka " + r.Since.String()
	if r.Until == release.Newest() {
		description += "+"
	} else if r.Until != r.Since {
		description += " to " + r.Until.String()
	}
	if r.Profile == model.Production {
		description += ", with --profile production"
	}
	return description
}

// IsEmpty reports whether nothing is explained.
func (e *Explanation) IsEmpty() bool { return len(e.Rules) == 0 && len(e.Messages) == 0 }

// Text writes the explanation in human-readable form.
func (e *Explanation) Text(out io.Writer, colored bool) error {
	t := textReport{palette: newPalette(colored), width: WrapWidth(out)}
	if e.IsEmpty() {
		t.writeParagraph("The log shows no current problem. To explain one of its messages, pass only that line.")
	}
	for _, rule := range e.Rules {
		t.writeRule(rule)
	}
	for i, message := range e.Messages {
		if i > 0 {
			t.b.WriteByte('\n')
		}
		t.writeKafkaMessage(message)
	}
	_, err := Wrapped(out).Write(t.b.Bytes())
	return err
}

// scopeDescriptions describes what the rules of each scope examine.
var scopeDescriptions = map[model.Scope]string{
	model.ScopeFile:    "checks each node's configuration",
	model.ScopeCluster: "compares the nodes of a cluster",
}

// writeRule writes the description of a rule, with its examples and related Kafka errors.
func (t *textReport) writeRule(r RuleInfo) {
	// For a rule of validate, the severity continues as in "error-level rule that checks ...".
	t.printf("%s  %s", t.rule(r.Slug), t.severity[r.Severity](r.Severity.String()))
	if r.Range != nil {
		t.printf("-level rule that %s; applies to %s", scopeDescriptions[r.Scope], r.Applicability())
	}
	t.b.WriteString("\n\n")

	t.writeField("what", r.What)
	t.writeField("why", r.Why)
	t.writeFixField(GeneralFix(r.Rule))
	if r.Risky != nil {
		t.printf("\n%s\n", t.dim("This fix can lose data unless all of these facts hold:"))
		for _, fact := range r.Risky.ReliesOn {
			t.printf("    - %s\n", fact.Statement)
		}
	}
	t.writeExample("Incorrect:", r.Bad)
	t.writeExample("Correct:", r.Good)

	if len(r.Messages) > 0 {
		t.printf("\n%s\n", t.dim("Related Kafka error messages:"))
		for _, message := range r.Messages {
			t.printf("    %s\n", message)
		}
	}
}

// writeKafkaMessage writes an error message of Kafka, with its cause and its fix.
func (t *textReport) writeKafkaMessage(message *explain.Message) {
	t.printf("%s\n", t.place(message.Text))
	t.writeField("when", message.When)
	t.writeField("cause", message.Cause)
	t.writeFixField(message.Fix)
	if len(message.Rules) > 0 {
		rules := strings.Join(message.Rules, ", ")
		t.writeField("rules", rules+" (kraftctl validate detects the cause before the node starts)")
	}
}

// GeneralFix returns the fix of a rule for its documentation, which also shows a risky fix.
func GeneralFix(rule *finding.Rule) finding.Fix { return finding.Lines(rule.Fix).See(rule.HelpTopic) }

// writeFixField writes a fix whose steps align with the values of the other fields.
func (t *textReport) writeFixField(fix finding.Fix) {
	const indent = "         "
	t.writeField("fix", strings.TrimSpace(formatSteps(fix, indent, t.width)))
	if fix.HelpTopic != "" {
		t.writeField("see", fix.HelpCommand().String())
	}
}

// writeField writes a value after a label that is padded to a common width.
func (t *textReport) writeField(label, value string) {
	t.printf("  %s %s\n", t.dim(fmt.Sprintf("%-6s", label)), value)
}

// writeExample writes an indented configuration under a title, unless it is empty.
func (t *textReport) writeExample(title, example string) {
	if example == "" {
		return
	}
	t.printf("\n%s\n", t.dim(title))
	for line := range strings.Lines(example) {
		shown := plain(strings.TrimSuffix(line, "\n"))
		t.printf("    %s\n", strings.TrimRight(shown, " "))
	}
}
