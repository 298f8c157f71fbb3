package output

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
	"github.com/kraftctl/kraftctl/validate/explain"
)

// Explanation is what kraftctl explain has to say. Its JSON form is a contract: fields are added, never changed.
type Explanation struct {
	Version  int                `json:"version"`
	Rules    []RuleInfo         `json:"rules,omitempty"`
	Messages []*explain.Message `json:"messages,omitempty"`
}

// RuleInfo is a rule with what belongs to it elsewhere.
type RuleInfo struct {
	*finding.Rule
	// The next are of rules that look at configurations.
	Scope   validate.Scope   `json:"scope,omitempty"`
	Profile validate.Profile `json:"profile,omitempty"`
	*release.Range
	Bad      string   `json:"bad,omitempty"`
	Good     string   `json:"good,omitempty"`
	Messages []string `json:"kafkaMessages,omitempty"` // those of Kafka's that the rule prevents
	Page     string   `json:"page"`
}

// NewRuleInfo describes a rule.
func NewRuleInfo(r *finding.Rule) RuleInfo {
	info := RuleInfo{Rule: r, Page: RulePage(r.Slug)}
	if lint, ok := validate.Lookup(r.Slug); ok {
		info.Scope, info.Profile, info.Range, info.Bad, info.Good = lint.Scope, lint.Profile, &lint.Range, lint.Bad, lint.Good
	}
	for _, m := range explain.Messages() {
		if slices.Contains(m.Rules, r.Slug) {
			info.Messages = append(info.Messages, m.Text)
		}
	}
	return info
}

// Holds says for which releases and in which profile a rule of configurations holds, as in "Kafka 3.4 … 3.9, profile production".
func (r RuleInfo) Holds() string {
	if r.Range == nil {
		return ""
	}
	text := "Kafka " + r.Since.String()
	switch r.Until {
	case release.Newest():
		text += "+"
	case r.Since:
	default:
		text += " to " + r.Until.String()
	}
	if r.Profile == validate.Production {
		text += ", with --profile production"
	}
	return text
}

// Text writes the explanation for a person.
func (e *Explanation) Text(out io.Writer, colored bool) error {
	p := newPalette(colored)
	var b strings.Builder
	for _, r := range e.Rules {
		r.text(&b, p)
	}
	for i, m := range e.Messages {
		if i > 0 {
			b.WriteByte('\n')
		}
		fmt.Fprintf(&b, "%s\n", p.place(m.Text))
		labelled(&b, p, "when", m.When)
		labelled(&b, p, "cause", m.Cause)
		labelled(&b, p, "fix", m.Fix)
		if len(m.Rules) > 0 {
			labelled(&b, p, "rules", strings.Join(m.Rules,
				", ")+" (kraftctl validate detects the cause before the node starts)")
		}
	}
	_, err := io.WriteString(out, b.String())
	return err
}

func (r RuleInfo) text(b *strings.Builder, p palette) {
	fmt.Fprintf(b, "%s  %s", p.rule(r.Slug), p.severity[r.Severity](r.Severity.String()))
	if r.Range != nil {
		fmt.Fprintf(b, "-level rule that %s; applies to %s", scopes[r.Scope], r.Holds())
	}
	b.WriteString("\n\n")
	labelled(b, p, "what", r.What)
	labelled(b, p, "why", r.Why)
	labelled(b, p, "fix", r.Fix)
	for _, example := range []struct{ title, text string }{{"Incorrect:", r.Bad}, {"Correct:", r.Good}} {
		if example.text != "" {
			fmt.Fprintf(b, "\n%s\n%s", p.dim(example.title), indented(example.text))
		}
	}
	if len(r.Messages) > 0 {
		fmt.Fprintf(b, "\n%s\n", p.dim("Related Kafka error messages:"))
		for _, m := range r.Messages {
			fmt.Fprintf(b, "    %s\n", m)
		}
	}
}

func labelled(b *strings.Builder, p palette, label, text string) {
	fmt.Fprintf(b, "  %s %s\n", p.dim(fmt.Sprintf("%-6s", label)), text)
}

func indented(text string) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		b.WriteString("    " + strings.TrimRight(plain(strings.TrimSuffix(line, "\n")), " ") + "\n")
	}
	return b.String()
}

// Text writes one block for each finding, then what the linter decided by itself, then a summary by node.
//
//	b2.properties:4:1: error: controller.quorum.voters differs … [voters-differ]
//	   4 | controller.quorum.voters=1@c1:9093
//	     | ^^^^^^^^^^^^^^^^^^^^^^^^
//	  b1.properties:4: the same key of most files
//	   4 | controller.quorum.voters=1@c1:9093,2@c2:9093
//	  why: …
//	  fix: …
func Text(out io.Writer, report *validate.Report, o Options) error {
	t := textReport{palette: newPalette(o.Color)}
	for _, f := range report.Files {
		if f.Error != "" {
			fmt.Fprintf(&t.b, "%s %s cannot read the file: %s\n\n", t.place(plain(f.Path)+":"),
				t.severity[finding.Error]("error:"), plain(f.Error))
		}
	}
	t.findings(report.Findings)
	if report.Upgrade != nil {
		t.upgrade(report.Upgrade)
	}
	for _, note := range report.Notes {
		fmt.Fprintf(&t.b, "note: %s\n", plain(note))
	}
	t.nodes(report)
	t.clusters(report.Clusters)
	t.sum(report)
	_, err := out.Write(t.b.Bytes())
	return err
}

// Findings returns a block for each finding, as Text writes it.
func Findings(findings []finding.Finding, colored bool) string {
	t := textReport{palette: newPalette(colored)}
	for _, f := range findings {
		t.finding(f)
	}
	return t.b.String()
}

type textReport struct {
	palette
	b bytes.Buffer
}

// few is how often the same is said, once for each place. A habit of a company is in hundreds of files.
const few = 3

// findings writes a block for each finding, but only one for all that say the same in more than a few places. Then errors come last, where a
// person looks first.
func (t *textReport) findings(list []finding.Finding) {
	type said struct{ rule, key, message string }
	what := func(f finding.Finding) said { return said{f.Rule, f.Key, f.MessageWithEvidence()} }
	places, many := map[said][]string{}, false
	for _, f := range list {
		places[what(f)] = append(places[what(f)], position(f.Place))
		many = many || len(places[what(f)]) > few
	}
	if many {
		list = slices.Clone(list)
		slices.SortStableFunc(list, func(a, b finding.Finding) int { return cmp.Compare(a.Severity, b.Severity) })
	}
	for _, f := range list {
		switch also := places[what(f)]; {
		case len(also) <= few:
			t.finding(f)
		case also[0] == position(f.Place):
			t.finding(f, fmt.Sprintf("also found in %d other places, including %s", len(also)-1,
				strings.Join(also[1:1+few], ", ")))
		}
	}
}

// finding writes the block of a finding, with a line about other places if there is one.
func (t *textReport) finding(f finding.Finding, others ...string) {
	fmt.Fprintf(&t.b, "%s %s %s %s\n", t.place(position(f.Place)+":"), t.severity[f.Severity](f.Severity.String()+":"), plain(f.Message), t.rule("["+f.Rule+"]"))
	t.excerpt(f.Place, f.Key)
	for _, line := range f.Evidence {
		fmt.Fprintf(&t.b, "  %s\n", plain(line))
	}
	for _, r := range f.Related {
		fmt.Fprintf(&t.b, "  %s %s\n", t.place(position(r.Place)+":"), plain(r.Message))
		t.excerpt(r.Place, f.Key)
	}
	for _, line := range others {
		fmt.Fprintf(&t.b, "  %s\n", line)
	}
	for _, change := range f.Changes {
		fmt.Fprintf(&t.b, "  %s %s %s\n", t.dim("recent change:"), plain(change.Time), plain(change.Text))
		if change.Revert != "" && !strings.Contains(f.Fix, change.Revert) {
			fmt.Fprintf(&t.b, "    %s %s\n", t.dim("revert:"), plain(change.Revert))
		}
	}
	for _, line := range [][2]string{{"why", f.Why}, {"fix", f.Fix}} {
		if line[1] != "" {
			fmt.Fprintf(&t.b, "  %s %s\n", t.dim(line[0]+":"), plain(line[1]))
		}
	}
	t.b.WriteByte('\n')
}

// position returns a place as editors and terminals make it a link.
func position(p finding.Place) string {
	text := plain(p.File)
	if p.Line > 0 {
		text += ":" + strconv.Itoa(p.Line)
		if p.Column > 0 {
			text += ":" + strconv.Itoa(p.Column)
		}
	}
	return text
}

// widest is the most of a line that is shown.
const widest = 120

// excerpt shows the line of a place with carets below what it is about.
func (t *textReport) excerpt(p finding.Place, key string) {
	line := []rune(plain(strings.TrimRight(p.Excerpt, "\r\n")))
	if len(line) == 0 {
		return
	}
	start := min(max(p.Column-1, 0), len(line)-1)
	length := cmp.Or(p.Length, pointedAt(string(line[:start]), string(line[start:]), key))
	prefix := ""
	if start > widest/2 && len(line) > widest {
		cut := start - widest/3
		line, start, prefix = line[cut:], start-cut+1, "…"
	}
	shown := prefix + string(line)
	if len(line) > widest {
		shown = prefix + string(line[:widest]) + "…"
	}
	number := strconv.Itoa(p.Line)
	length = max(1, min(length, widest-start))
	fmt.Fprintf(&t.b, "  %s %s\n", t.dim(fmt.Sprintf("%4s |", number)), shown)
	fmt.Fprintf(&t.b, "  %s %s%s\n", t.dim(strings.Repeat(" ", max(4, len(number)))+" |"), strings.Repeat(" ", start), t.severity[finding.Error](strings.Repeat("^", length)))
}

// pointedAt returns the number of characters a caret goes under: the key, an element of a list, or the whole value.
func pointedAt(before, rest, key string) int {
	before = strings.TrimSpace(before)
	end := " \\"
	switch {
	case key != "" && strings.HasPrefix(rest, key):
		return len([]rune(key))
	case before == "":
		end = " =:"
	case strings.HasSuffix(before, ","):
		end = " ,\\"
	}
	if i := strings.IndexAny(rest, end); i > 0 {
		rest = rest[:i]
	}
	return len([]rune(rest))
}

func (t *textReport) upgrade(u *validate.Upgrade) {
	if len(u.Findings)+len(u.Defaults) == 0 {
		fmt.Fprintf(&t.b, "An upgrade to Kafka %s would not cause any new findings.\n\n", u.To)
		return
	}
	fmt.Fprintf(&t.b, "After an upgrade to Kafka %s:\n\n", u.To)
	for _, f := range u.Findings {
		t.finding(f)
	}
	if len(u.Defaults) > 0 {
		fmt.Fprintf(&t.b, "These keys are not set in the files and have a different default in Kafka %s:\n", u.To)
	}
	for _, d := range u.Defaults {
		fmt.Fprintf(&t.b, "  the default of %s changes from %s to %s\n", d.Key, cmp.Or(plain(d.From), "(none)"),
			cmp.Or(plain(d.To), "(none)"))
	}
	if len(u.Defaults) > 0 {
		t.b.WriteByte('\n')
	}
}

// nodes is a line for each file something was found in; of many files, for each with an error.
func (t *textReport) nodes(report *validate.Report) {
	const most = 20
	counts := map[string]*[3]int{}
	for _, f := range report.Findings {
		if counts[f.File] == nil {
			counts[f.File] = &[3]int{}
		}
		counts[f.File][f.Severity]++
	}
	files := slices.DeleteFunc(slices.Clone(report.Files), func(f validate.File) bool { return f.Error != "" || counts[f.Path] == nil })
	found := len(files)
	if found > most {
		files = slices.DeleteFunc(files, func(f validate.File) bool { return counts[f.Path][finding.Error] == 0 })
	}
	text.Table(&t.b, "", "NODE\tROLES\tERRORS\tWARNINGS\tINFO\tFILE", files, func(f validate.File) string {
		n := counts[f.Path]
		id := "?"
		if f.NodeID != nil {
			id = strconv.Itoa(int(*f.NodeID))
		}
		return fmt.Sprintf("%s\t%s\t%d\t%d\t%d\t%s", id, cmp.Or(strings.Join(f.Roles, ","), "?"), n[finding.Error], n[finding.Warning], n[finding.Info], plain(f.Path))
	})
	if n := found - len(files); n > 0 {
		fmt.Fprintf(&t.b, "Not shown: %s with only warnings or suggestions\n", text.Count(n, "file"))
	}
	if found > 0 {
		t.b.WriteByte('\n')
	}
}

// clusters reports which files were taken together, when they were not all.
func (t *textReport) clusters(clusters []validate.ClusterSummary) {
	const most = 10
	if len(clusters) < 2 {
		return
	}
	title := fmt.Sprintf("Checked %d clusters separately (pass --cluster to treat all files as one cluster):\n",
		len(clusters))
	text.Table(&t.b, title, "  CLUSTER\tSIZE\tCONTENTS", clusters[:min(len(clusters), most)],
		func(c validate.ClusterSummary) string {
			return fmt.Sprintf("  %s\t%s\t%s", plain(c.Name), text.Count(len(c.Files), "node"), plain(c.Why))
		})
	if len(clusters) > most {
		fmt.Fprintf(&t.b, "  and %d more\n", len(clusters)-most)
	}
	t.b.WriteByte('\n')
}

func (t *textReport) sum(report *validate.Report) {
	if len(report.Files) == 0 {
		t.noNode(report)
		return
	}
	refused, unread := 0, 0
	noun, kafka := "file", "Kafka "+report.Release.String()
	for _, f := range report.Files {
		if strings.Contains(f.Path, "#") { // a file of containers may have several
			noun = "node"
		}
		if f.Kafka != nil && f.KafkaVersion != report.Release.String() {
			kafka = "each node's Kafka version"
		}
		switch {
		case f.Kafka == nil:
			unread++
		case !f.Kafka.Accepted && f.Kafka.Assumption == "":
			refused++
		}
	}
	if report.ReleaseFrom != "" {
		kafka += ", detected from " + plain(report.ReleaseFrom)
	}

	checked := text.Count(len(report.Files)-unread, noun)
	if unread == len(report.Files) && len(report.Findings) == 0 {
		t.b.WriteString("Nothing was checked.\n")
	} else {
		fmt.Fprintf(&t.b, "Found %s in %s (checked against %s).\n", countFindings(report), checked, kafka)
	}
	if refused > 0 {
		fmt.Fprintf(&t.b, "Kafka would reject %s at startup.\n", text.Count(refused, "configuration"))
	}
	if unread > 0 {
		fmt.Fprintf(&t.b, "%s could not be read.\n", text.Count(unread, "file"))
	}
	if len(report.NotChecked) > 0 {
		fmt.Fprintf(&t.b, "The result is incomplete (%s not checked). The notes above give the reasons.\n",
			countUnchecked(report))
	}
	t.b.WriteString(Incomplete(report))
	if n := len(report.Suppressed); n > 0 {
		fmt.Fprintf(&t.b, "Not shown: %s suppressed by %s.\n", text.Count(n, "finding"), suppressors(report))
	}
}

// countFindings returns a phrase such as "2 errors and 1 warning".
func countFindings(report *validate.Report) string {
	var counts []string
	add := func(n int, noun string) {
		if n > 0 {
			counts = append(counts, text.Count(n, noun))
		}
	}

	errors, warnings, infos := report.Count()
	add(errors, "error")
	add(warnings, "warning")
	add(infos, "suggestion")
	if len(counts) == 0 {
		return "no problems"
	}
	return text.And(counts)
}

// scopes says what a rule of each scope examines.
var scopes = map[validate.Scope]string{
	validate.ScopeFile:    "checks each node's configuration",
	validate.ScopeCluster: "compares the nodes of a cluster",
}

// suppressors lists what suppressed the findings that a report does not show.
func suppressors(report *validate.Report) string {
	names := map[string]string{
		"comment":  "kraftctl:ignore comments",
		"flag":     "--ignore",
		"settings": "the kraftctl settings file",
		"baseline": "the --baseline file",
	}
	var used []string
	for _, s := range report.Suppressed {
		if name := names[s.By]; !slices.Contains(used, name) {
			used = append(used, name)
		}
	}
	return text.And(used)
}
