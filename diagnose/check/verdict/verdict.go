// Package verdict decides whether a cluster is healthy.
//
// It is the only answer to that question, for the commands status, doctor and recover verify. The
// checks of package health examine four conditions, and [Decide] combines the results. A condition
// is unknown until a check proves it, so a check that never ran cannot pass.
package verdict

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// Verdict is the state of a cluster as a whole.
type Verdict string

// The verdicts. Their values are part of the JSON output.
const (
	// Healthy means that every required condition was proved.
	Healthy Verdict = "healthy"
	// Degraded means that a condition was refuted, but that no outage was seen. It promises nothing
	// about clients, because other conditions may be unknown.
	Degraded Verdict = "degraded"
	// Unhealthy means that an outage was seen.
	Unhealthy Verdict = "unhealthy"
	// Unknown means that no condition was refuted, but that evidence is missing.
	Unknown Verdict = "unknown"

	// NoStoredProblems replaces Healthy if only files were read. They do not show which
	// controllers are running, or what has happened since the last record.
	NoStoredProblems Verdict = "no-stored-problems"
)

// Type names a condition.
type Type string

// The conditions. This list is closed: any other fault is only a finding of doctor. The values are
// part of the JSON output.
const (
	// Quorum means that one controller leads, and that it commits records.
	Quorum Type = "Quorum"
	// Nodes means that every voter, and every broker with replicas, is current and answers.
	Nodes Type = "Nodes"
	// Partitions means that each partition has a live leader, and that all replicas are in sync.
	Partitions Type = "Partitions"
	// Groups means that the offsets topic exists, or that there are enough brokers to create it.
	Groups Type = "Groups"
)

// Effect is how serious a [Problem] is.
type Effect int8

// The effects, with the most serious first. All but the last make a cluster [Unhealthy].
const (
	Outage        Effect = iota
	RejectsWrites        // only those with acks=all
	Degradation
)

// Problem is an observation that refutes a condition.
type Problem struct {
	Effect Effect
	Clause string // in lowercase
}

// Condition is the evidence about one [Type]. It is unknown unless it is proved or has a problem.
type Condition struct {
	Type Type

	// IsProved is true if there is evidence for the condition. A problem or a gap takes precedence.
	IsProved bool

	Problems []Problem
	Evidence []string // the details of the first problem
	Gaps     []Gap
}

// Refute adds a problem to c.
func (c *Condition) Refute(effect Effect, clause string) {
	c.Problems = append(c.Problems, Problem{Effect: effect, Clause: clause})
}

// Doubt adds to c the gap that an unknown fact leaves.
func (c *Condition) Doubt(what string, reason facts.Reason) {
	c.Gaps = append(c.Gaps, GapFor(what, reason))
}

// Clauses returns the text of each problem.
func (c Condition) Clauses() []string {
	return sliceutil.Map(c.Problems, func(p Problem) string { return p.Clause })
}

// Gap is missing evidence that keeps a condition from being proved.
type Gap struct {
	finding.Skipped
	Reason facts.Reason // zero unless the gap is a fact that is unknown
}

// GapFor returns the gap that an unknown fact leaves.
func GapFor(what string, reason facts.Reason) Gap {
	skipped := finding.Skipped{What: what, Because: reason.Message}
	if len(reason.Details) > 0 {
		skipped.Because += " (" + reason.Details[0] + ")"
	}
	if reason.Hint != "" {
		skipped.Fix = finding.Advice(text.Sentence(reason.Hint))
	}
	return Gap{Skipped: skipped, Reason: reason}
}

// FailedChecks returns a gap for each skipped check that rules out a good verdict.
func FailedChecks(notChecked []finding.Skipped) []Gap {
	failed := sliceutil.Filter(notChecked, func(skipped finding.Skipped) bool { return skipped.IsFailure })
	return sliceutil.Map(failed, func(skipped finding.Skipped) Gap { return Gap{Skipped: skipped} })
}

// Status is the result for one condition, in the terms that Kubernetes uses.
type Status string

// The results for a condition. Their values are part of the JSON output.
const (
	True      Status = "True"
	False     Status = "False"
	Undecided Status = "Unknown"
)

// Status returns what the evidence shows.
func (c Condition) Status() Status {
	switch {
	case len(c.Problems) > 0:
		return False
	case c.IsProved && len(c.Gaps) == 0:
		return True
	default:
		return Undecided
	}
}

// add merges other evidence into c.
func (c *Condition) add(other Condition) {
	c.IsProved = c.IsProved || other.IsProved
	if len(c.Problems) == 0 {
		c.Evidence = other.Evidence
	}
	for _, problem := range other.Problems {
		if !slices.Contains(c.Problems, problem) {
			c.Problems = append(c.Problems, problem)
		}
	}
	for _, gap := range other.Gaps {
		if !slices.ContainsFunc(c.Gaps, func(listed Gap) bool { return listed.Duplicates(gap.Skipped) }) {
			c.Gaps = append(c.Gaps, gap)
		}
	}
}

// Result is the JSON form of a [Condition].
type Result struct {
	Type    Type   `json:"type"`
	Status  Status `json:"status"`
	Message string `json:"message,omitempty"` // why the condition is not true
}

func (c Condition) result() Result {
	clauses := c.Clauses()
	for _, gap := range c.Gaps {
		clauses = append(clauses, gap.Because)
	}
	return Result{Type: c.Type, Status: c.Status(), Message: strings.Join(clauses, "; ")}
}

// Assessment is a verdict together with its reasons. The zero value has no verdict.
type Assessment struct {
	Verdict    Verdict  `json:"verdict,omitempty"`
	Conditions []Result `json:"conditions,omitempty"`

	// Reasons combines the evidence about all required conditions, with the most serious problem first.
	// It has no type. If the verdict is [Unknown], it has at least one gap.
	Reasons Condition `json:"-"`
}

// Decide returns the verdict on the required conditions. observed can have any number of entries for
// a type, and those of other types are ignored. otherGaps is missing evidence that belongs to no
// particular condition, such as an argument that could not be read.
//
// A problem that was seen outranks evidence that is missing, and any gap rules out [Healthy].
func Decide(required []Type, observed []Condition, otherGaps ...Gap) Assessment {
	var a Assessment
	var unproved Type
	for _, t := range required {
		condition := Condition{Type: t}
		for _, evidence := range observed {
			if evidence.Type == t {
				condition.add(evidence)
			}
		}
		a.Conditions = append(a.Conditions, condition.result())
		a.Reasons.add(condition)
		if condition.Status() == Undecided {
			unproved = cmp.Or(unproved, t)
		}
	}
	a.Reasons.add(Condition{Gaps: otherGaps})

	problems := a.Reasons.Problems
	byEffect := func(x, y Problem) int { return cmp.Compare(x.Effect, y.Effect) }
	if len(problems) > 0 && slices.MinFunc(problems, byEffect) != problems[0] {
		a.Reasons.Evidence = nil // another problem becomes the first
	}
	slices.SortStableFunc(problems, byEffect)
	switch {
	case len(problems) > 0 && problems[0].Effect != Degradation:
		a.Verdict = Unhealthy
	case len(problems) > 0:
		a.Verdict = Degraded
	case unproved == "" && len(required) > 0 && len(otherGaps) == 0:
		a.Verdict = Healthy
	default:
		a.Verdict = Unknown
		if len(a.Reasons.Gaps) == 0 {
			skipped := finding.Skipped{What: "the condition " + string(unproved), Because: "no check could examine it"}
			a.Reasons.Gaps = []Gap{{Skipped: skipped}}
		}
	}
	return a
}

// Conclusion returns the verdict and its reasons as one lowercase clause.
func (a Assessment) Conclusion() string {
	switch a.Verdict {
	case Healthy:
		return "the cluster is healthy"
	case Degraded:
		return "the cluster is degraded: " + strings.Join(a.Reasons.Clauses(), "; ")
	case NoStoredProblems:
		return "the stored metadata shows no problems, but the present state is unknown"
	case Unknown:
		return "cannot tell whether the cluster is healthy: " + a.Reasons.Gaps[0].Because
	default:
		return "the cluster is unhealthy: " + strings.Join(a.Reasons.Clauses(), "; ")
	}
}

// HasProblems reports whether the verdict is [Degraded] or [Unhealthy].
func (a Assessment) HasProblems() bool { return a.Verdict == Degraded || a.Verdict == Unhealthy }
