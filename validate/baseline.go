package validate

import (
	"bytes"
	"encoding/json"
	"fmt"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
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
	Key  string `json:"key,omitempty"`
}

// identityOf returns the fields that identify f.
func identityOf(f *finding.Finding) Accepted {
	return Accepted{Rule: f.Rule, File: f.File, Key: f.Key}
}

// Baseline returns the JSON content of a baseline file that accepts all findings of the report.
func (r *Report) Baseline() []byte {
	b := Baseline{Version: baselineVersion, Findings: []Accepted{}}
	for _, f := range r.Findings {
		b.Findings = append(b.Findings, identityOf(&f))
	}

	text, _ := json.MarshalIndent(b, "", "  ") // strings and integers cannot fail
	return append(text, '\n')
}

// ParseBaseline parses a file written by [Report.Baseline]. It returns an error for
// unknown fields and for other versions of the format.
func ParseBaseline(text []byte) (*Baseline, error) {
	var b Baseline
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields() // otherwise a JSON report could pass for a baseline
	if err := decoder.Decode(&b); err != nil {
		return nil, err
	}

	if b.Version != baselineVersion {
		return nil, fmt.Errorf("unsupported baseline version %d (expected version %d)", b.Version, baselineVersion)
	}
	return &b, nil
}

// Apply suppresses the accepted findings in report. It returns the entries of the baseline
// that no longer match any finding.
func (b *Baseline) Apply(report *Report) (stale []Accepted) {
	isAccepted := map[Accepted]bool{}
	for _, entry := range b.Findings {
		isAccepted[entry] = true
	}

	matched := map[Accepted]bool{}
	report.moveSuppressed(func(f *finding.Finding) (suppression, bool) {
		entry := identityOf(f)
		if !isAccepted[entry] {
			return suppression{}, false
		}
		matched[entry] = true
		return suppression{by: "baseline"}, true
	})
	return sliceutil.Reject(b.Findings, func(entry Accepted) bool { return matched[entry] })
}
