package validate

import (
	"bytes"
	"encoding/json"
	"fmt"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// baselineVersion is the version of the baseline file format.
const baselineVersion = 1

// Baseline is a list of accepted findings. It omits line numbers, so that editing a file
// does not invalidate it. It also omits messages, because they contain configuration values.
type Baseline struct {
	Version  int        `json:"version"`
	Findings []Accepted `json:"findings"`
}

// Accepted identifies a finding independently of its line and message.
type Accepted struct {
	Rule string `json:"rule"`
	File string `json:"file"`
	Node string `json:"node,omitempty"` // one of [finding.Finding.NodeNames]
	Key  string `json:"key,omitempty"`
}

// identitiesOf returns an identity of f for each of its nodes. file replaces the name of its file.
func identitiesOf(f *finding.Finding, file string) []Accepted {
	if len(f.NodeNames) == 0 {
		return []Accepted{{Rule: f.Rule, File: file, Key: f.Key}}
	}
	return sliceutil.Map(f.NodeNames, func(name string) Accepted {
		return Accepted{Rule: f.Rule, File: file, Node: name, Key: f.Key}
	})
}

// Baseline returns the JSON content of a baseline file that accepts all findings of the report.
// canonical must return the same name for every spelling of a file's path.
func (r *Report) Baseline(canonical func(file string) string) []byte {
	b := Baseline{Version: baselineVersion, Findings: []Accepted{}}
	for _, f := range r.Findings {
		if !r.isChange(&f) { // an entry has no old value, so it would also hide later changes
			b.Findings = append(b.Findings, identitiesOf(&f, canonical(f.File))...)
		}
	}

	content, _ := json.MarshalIndent(b, "", "  ") // strings and integers cannot fail
	return append(content, '\n')
}

// ParseBaseline parses a file written by [Report.Baseline]. It returns an error for
// unknown fields and for other versions of the format.
func ParseBaseline(content []byte) (*Baseline, error) {
	var b Baseline
	decoder := json.NewDecoder(bytes.NewReader(text.Decode(content)))
	decoder.DisallowUnknownFields() // otherwise a JSON report could pass for a baseline
	if err := decoder.Decode(&b); err != nil {
		return nil, err
	}

	if b.Version != baselineVersion {
		return nil, fmt.Errorf("unsupported baseline version %d (expected version %d)", b.Version, baselineVersion)
	}
	return &b, nil
}

// Apply suppresses the findings in report that are accepted for all their nodes. It returns the
// entries of the baseline that no longer match any finding. For canonical, see [Report.Baseline].
func (b *Baseline) Apply(report *Report, canonical func(file string) string) (stale []Accepted) {
	isAccepted := map[Accepted]bool{}
	for _, entry := range b.Findings {
		isAccepted[entry] = true
	}

	matched := map[Accepted]bool{}
	report.moveSuppressed(func(f *finding.Finding) (suppression, bool) {
		if report.isChange(f) {
			return suppression{}, false
		}

		isNew := false
		for _, entry := range identitiesOf(f, canonical(f.File)) {
			matched[entry] = true
			isNew = isNew || !isAccepted[entry]
		}
		return suppression{by: "baseline"}, !isNew
	})
	return sliceutil.Reject(b.Findings, func(entry Accepted) bool { return matched[entry] })
}
