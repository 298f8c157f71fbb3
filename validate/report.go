package validate

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// sayBetter are rules that make a refusal about the same key needless when they report it as an error.
var sayBetter = map[string]bool{
	inlineCommentRule.Slug:     true,
	ipv6UnbracketedRule.Slug:   true,
	quotedValueRule.Slug:       true,
	trailingBackslashRule.Slug: true,
}

// structural are the keys that Kafka holds against one another: what is wrong with one may be reported of another.
var structural = []string{
	rolesKey, votersKey, bootstrapKey, controllerKey, listenersKey, advertisedKey, protocolsKey, interBrokerKey, interProtocolKey,
}

// refusals reports what Kafka refuses a file for, unless a finding about the file says it better. Of what Kafka would
// refuse next, that which may only follow from a mistake another rule has reported is left out.
func (n *node) refusals() {
	findings := n.found
	broken := slices.ContainsFunc(findings, func(f *draft) bool { return f.Severity == finding.Error })
	for i, p := range n.verdict.Problems {
		if !saidBetter(p, findings) && (i == 0 || !broken || p.Single) {
			rule, own := Lookup(string(p.Code))
			if !own {
				rule = KafkaRejects
			}
			rule.refusal(n, p, i > 0)
		}
	}
}

func (r *Rule) refusal(n *node, p *config.Problem, next bool) {
	f := r.at(n, p.Key, "%s", p.Message)
	if next {
		f.evidence("Kafka reports one error at a time, so it shows a different error for this node first")
	}
	if p.Code == config.PortOutOfRange {
		f.Why = "The node will fail to start."
	}
	if p.Hint != "" {
		f.Fix = release.HideSecrets(p.Hint)
	}
	if n.src.Container.Lines == nil && (p.Pos.Line == f.Line || p.Code == config.BadEscape) {
		f.Place = n.at(p.Pos.Line, p.Pos.Column)
	}
	if !strings.Contains(f.Message+f.Fix, p.Key) { // Kafka's messages do not always name the key
		f.evidence("the affected key is %s", p.Key)
	}
	switch name := n.controllerName(); {
	case p.Code == config.IDsDiffer:
		f.edit(finding.DeleteKey, brokerIDKey, "")
	case p.Code == config.ControllerListenerMissing && name != strings.ToUpper(name):
		f.edit(finding.SetValue, controllerKey, strings.ToUpper(strings.Join(n.controllerNames, ",")))
	}
	if n.hidden(p.Key) || !p.Single && slices.ContainsFunc(structural, n.hidden) {
		f.Severity = finding.Info
		f.evidence("this error applies only if the ${...} references are unresolved, as they are on this machine")
		f.Why = "The node will fail to start if the references cannot be resolved on its host either."
		f.Fix = "Check that the references resolve on the node's host. If they do, no change is needed."
	}
}

// hidden reports whether the value of a key is known where the node runs, and not here.
func (n *node) hidden(key string) bool {
	text, _ := n.Given(key)
	return config.HasReference(text) && n.firstUnresolvable(text) == ""
}

// refusedFor reports whether Kafka refuses the file for the value of a key.
func (n *node) refusedFor(key string) bool {
	return n.verdict.Refusal != nil && slices.Contains(structural, key) || n.verdict.ProblemOf(key) != nil
}

func saidBetter(p *config.Problem, findings []*draft) bool {
	return slices.ContainsFunc(findings, func(f *draft) bool {
		return f.Rule == string(p.Code) || sayBetter[f.Rule] && f.Severity == finding.Error &&
			(f.Key == p.Key || slices.Contains(structural, f.Key) && slices.Contains(structural, p.Key))
	})
}

// file returns what the report says of a node. Kafka's messages quote values, and one may spell out a secret.
func (n *node) file() File {
	resolved := references([]*node{n})
	shown := func(text string) string { return release.HideSecrets(resolved(text)) }
	where := func(key string, at config.Position) Where {
		if at.IsZero() {
			at = config.Anchor(n.verdict.Node.Props)
		}
		return Where{key, at.Line, at.Column}
	}
	f := File{Path: n.src.Path, KafkaVersion: n.Release.String(), Cluster: n.cluster, Kafka: &Verdict{Accepted: true}}
	if f.Roles = (config.Roles{Broker: n.broker, Controller: n.controller}).Names(); n.zkBroker {
		f.Roles = []string{"ZooKeeper broker"}
	}
	if n.hasID {
		f.NodeID = &n.id
	}
	if n.src.Container.Hopeless && len(n.entries) == 0 {
		return f // there is no configuration that Kafka could reject
	}
	for i, p := range n.verdict.Problems {
		problem := Problem{shown(p.Message), where(p.Key, p.Pos), shown(p.Hint)}
		if i == 0 {
			assumption := cmp.Or(n.assumptionBehind(string(p.Code), p.Key), n.versionAssumption)
			f.Kafka = &Verdict{Problem: problem, Assumption: assumption}
		} else {
			f.Kafka.Next = append(f.Kafka.Next, problem)
		}
	}
	for _, u := range n.verdict.Unresolved {
		f.Unresolved = append(f.Unresolved, Unresolved{u.Reference, u.Reason, where(u.Key, u.Pos)})
	}
	return f
}

// ignoreMark is what a comment begins with that accepts a finding in its file: "# kraftctl:ignore RULE reason".
const ignoreMark = "kraftctl:ignore"

// suppress takes out of a report what somebody accepted, and sets the severities a project wants.
func (r *Report) suppress(comments map[string][]Ignore, opts Options) {
	for _, file := range slices.Sorted(maps.Keys(comments)) {
		for _, i := range comments[file] {
			if err := CheckSlug(i.Rule); err != nil && i.Rule != "*" { // it would have no effect in silence
				r.Notes = append(r.Notes, fmt.Sprintf("%s: %s has no effect: %v", file, ignoreMark, err))
			}
		}
	}
	settings := cmp.Or(opts.Settings, &Settings{})
	r.take(func(f *finding.Finding) (by, reason string) {
		_ = f.Severity.UnmarshalText([]byte(settings.Severities[f.Rule])) // where they name none, it stays
		accepts := func(i Ignore) bool { return (i.Rule == f.Rule || i.Rule == "*") && i.matches(f.File) }
		if i := slices.IndexFunc(comments[f.File], accepts); i >= 0 {
			return "comment", comments[f.File][i].Reason
		}
		if slices.Contains(opts.Ignored, f.Rule) {
			return "flag", ""
		}
		if i := slices.IndexFunc(settings.Ignores, accepts); i >= 0 {
			return "settings", settings.Ignores[i].Reason
		}
		return "", ""
	})
}

// take moves the findings that somebody accepted to those that are suppressed.
func (r *Report) take(accepted func(f *finding.Finding) (by, reason string)) {
	kept := []finding.Finding{}
	for _, f := range r.Findings {
		if by, reason := accepted(&f); by != "" {
			r.Suppressed = append(r.Suppressed, Suppressed{f, by, reason})
		} else {
			kept = append(kept, f)
		}
	}
	r.Findings = kept
}

// commentsIn returns the ignores in the comments of properties files and manifests, by file.
func commentsIn(texts map[string][]byte, sources []Source) map[string][]Ignore {
	comments := map[string][]Ignore{}
	for file, text := range texts {
		comments[file] = ignoresIn(text, false)
	}
	addRenderedComments(comments, sources)

	// All nodes that were not rendered have the same origins.
	hasOrigins := func(s Source) bool { return s.Container.Origins != nil && s.Rendered == nil }
	if i := slices.IndexFunc(sources, hasOrigins); i >= 0 {
		for file, lines := range sources[i].Container.Origins {
			comments[file] = ignoresIn([]byte(strings.Join(lines, "\n")), true)
		}
	}
	return comments
}

// textsOf returns the texts of the properties files.
func textsOf(sources []Source, metas []Meta) map[string][]byte {
	texts := map[string][]byte{}
	for _, src := range sources {
		if src.Container.Lines == nil {
			texts[src.Path] = src.Text
		}
	}
	for _, m := range metas {
		if m.Given == nil {
			texts[m.Path] = m.Text
		}
	}
	return texts
}

// ignoresIn reads the ignores in the comments of a text: whole lines, and in YAML also what stands behind a setting.
func ignoresIn(text []byte, yaml bool) []Ignore {
	var ignores []Ignore
	for line := range bytes.Lines(text) {
		before, rest, found := strings.Cut(string(line), ignoreMark)
		before = strings.TrimSpace(before)
		if !found || before == "" || strings.Trim(before, "#! ") != "" && !(yaml && strings.HasSuffix(before, "#")) {
			continue
		}
		rule, reason, _ := strings.Cut(strings.TrimSpace(rest), " ")
		ignores = append(ignores, Ignore{Rule: rule, Reason: strings.TrimSpace(reason)})
	}
	return ignores
}

// matches reports whether the pattern is for a file: for its whole path, or for its end from a slash on.
func (i Ignore) matches(file string) bool {
	for rest := file; rest != ""; _, rest, _ = strings.Cut(rest, "/") {
		if ok, _ := path.Match(i.Path, rest); ok || strings.HasPrefix(rest, strings.TrimSuffix(i.Path, "/")+"/") {
			return true
		}
	}
	return i.Path == ""
}

// Baseline is findings that were accepted at some time. Lines are not kept, so that a file may be edited around them, and
// messages are not either, because they show values.
type Baseline struct {
	Version  int        `json:"version"`
	Findings []Accepted `json:"findings"`
}

// Accepted distinguishes one finding from others.
type Accepted struct {
	Rule string `json:"rule"`
	File string `json:"file"`
	Key  string `json:"key,omitempty"`
}

func accepted(f *finding.Finding) Accepted { return Accepted{f.Rule, f.File, f.Key} }

const baselineVersion = 1

// Baseline returns a file that accepts all findings of the report.
func (r *Report) Baseline() []byte {
	b := Baseline{Version: baselineVersion, Findings: []Accepted{}}
	for _, f := range r.Findings {
		b.Findings = append(b.Findings, accepted(&f))
	}
	text, _ := json.MarshalIndent(b, "", "  ") // it has only texts and a number
	return append(text, '\n')
}

// ParseBaseline reads a baseline file.
func ParseBaseline(text []byte) (*Baseline, error) {
	var b Baseline
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields() // a report has findings too
	if err := decoder.Decode(&b); err != nil {
		return nil, err
	}
	if b.Version != baselineVersion {
		return nil, fmt.Errorf("unsupported baseline version %d (expected version %d)", b.Version, baselineVersion)
	}
	return &b, nil
}

// Apply takes the accepted findings out of a report, and returns those that are no longer there.
func (b *Baseline) Apply(report *Report) (gone []Accepted) {
	known := map[Accepted]bool{}
	for _, a := range b.Findings {
		known[a] = false
	}
	report.take(func(f *finding.Finding) (by, reason string) {
		if _, ok := known[accepted(f)]; ok {
			known[accepted(f)], by = true, "baseline"
		}
		return by, ""
	})
	return slices.DeleteFunc(slices.Clone(b.Findings), func(a Accepted) bool { return known[a] })
}
