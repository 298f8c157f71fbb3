// Package verdict decides whether a cluster is healthy.
//
// It is the only answer to that question. The commands status, doctor and recover verify each name
// the conditions that their claim requires, the checks of package health examine the conditions, and
// [Decide] combines the results. A condition is unknown until a check proves it, so a check that
// never ran cannot pass.
package verdict

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
)

// Verdict is the state of a cluster as a whole.
type Verdict string

// The verdicts. Their values are part of the JSON output.
const (
	// Healthy means that every required condition was proved.
	Healthy Verdict = "healthy"
	// Degraded means that clients were proved to work, but that redundancy is reduced.
	Degraded Verdict = "degraded"
	// Unhealthy means that some clients cannot work, even if other conditions are unknown.
	Unhealthy Verdict = "unhealthy"
	// Unknown means that no outage was seen, but that it cannot be ruled out.
	Unknown Verdict = "unknown"

	// NoStoredProblems replaces Healthy if only files were read. They do not show which
	// controllers are running, or what has happened since the last record.
	NoStoredProblems Verdict = "no-stored-problems"
)

// Type names a condition.
type Type string

// The conditions without which some clients cannot work. Their values are part of the JSON output.
const (
	// QuorumAdvances means that there is one active controller, and that it commits records.
	QuorumAdvances Type = "QuorumAdvances"
	// MetadataCurrent means that the metadata on which the other conditions rest is current and complete.
	MetadataCurrent Type = "MetadataCurrent"
	// BrokersServe means that a broker is available, that every unfenced broker answers, and
	// that none serves an expired certificate.
	BrokersServe Type = "BrokersServe"
	// PartitionsOnline means that every partition has a leader that is running.
	PartitionsOnline Type = "PartitionsOnline"
	// PartitionsWritable means that no partition has fewer in-sync replicas than min.insync.replicas,
	// or an in-sync replica in a failed log directory.
	PartitionsWritable Type = "PartitionsWritable"
	// SettingsAllowClients means that no configuration or ACL provably stops clients.
	SettingsAllowClients Type = "SettingsAllowClients"
	// NoHangingTransaction means that doctor has found no transaction that blocks consumers forever.
	NoHangingTransaction Type = "NoHangingTransaction"
)

// The conditions without which clients still work.
const (
	// NodesUp means that every voter and every broker that is in use is up. That
	// includes applying the metadata.
	NodesUp Type = "NodesUp"
	// ReplicasInSync means that no partition is under-replicated.
	ReplicasInSync Type = "ReplicasInSync"
	// DisksUsable means that no running broker has a log directory that is offline or full.
	DisksUsable Type = "DisksUsable"
	// NoOtherFault means that the other checks of doctor have finished, and found no error in the
	// running cluster.
	NoOtherFault Type = "NoOtherFault"
)

// affectsClients is true for a type that is not listed, so that a new condition errs on the safe side.
func (t Type) affectsClients() bool {
	return !slices.Contains([]Type{NodesUp, ReplicasInSync, DisksUsable, NoOtherFault}, t)
}

// Condition is the evidence about one [Type]. It is unknown unless it is proved or has a problem.
type Condition struct {
	Type Type

	// IsProved is true if there is evidence for the condition. A problem or a gap takes precedence.
	IsProved bool

	Problems []string // lowercase clauses that refute the condition
	Evidence []string // the details of the first problem
	Gaps     []Gap

	// Caveats are lowercase clauses that limit the condition, although they do not affect its status.
	Caveats []string
	// Unchecked are plural noun phrases, such as "the disks", for the supplementary requests that Kafka
	// has denied. They do not affect the status either.
	Unchecked []string
}

// Limits returns the caveats, followed by one clause for everything that was not checked.
func (c Condition) Limits() []string {
	if len(c.Unchecked) == 0 {
		return c.Caveats
	}
	return append(slices.Clip(c.Caveats), text.And(c.Unchecked)+" were not checked")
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
	c.Problems = appendNew(c.Problems, other.Problems)
	c.Caveats = appendNew(c.Caveats, other.Caveats)
	c.Unchecked = appendNew(c.Unchecked, other.Unchecked)
	for _, gap := range other.Gaps {
		if !slices.ContainsFunc(c.Gaps, func(listed Gap) bool { return listed.Duplicates(gap.Skipped) }) {
			c.Gaps = append(c.Gaps, gap)
		}
	}
}

func appendNew(list, items []string) []string {
	for _, item := range items {
		if !slices.Contains(list, item) {
			list = append(list, item)
		}
	}
	return list
}

// Result is the JSON form of a [Condition].
type Result struct {
	Type    Type   `json:"type"`
	Status  Status `json:"status"`
	Message string `json:"message,omitempty"` // why the condition is not true, or what limits it
}

func (c Condition) result() Result {
	clauses := slices.Clone(c.Problems)
	for _, gap := range c.Gaps {
		clauses = append(clauses, gap.Because)
	}
	return Result{Type: c.Type, Status: c.Status(), Message: strings.Join(append(clauses, c.Limits()...), "; ")}
}

// Assessment is a verdict together with its reasons. The zero value has no verdict.
type Assessment struct {
	Verdict    Verdict  `json:"verdict,omitempty"`
	Conditions []Result `json:"conditions,omitempty"`

	// Reasons combines the evidence about all required conditions, in their order. It has no type.
	// If the verdict is [Unknown], it has at least one gap.
	Reasons Condition `json:"-"`
}

// Decide returns the verdict on the required conditions, which must be sorted with the most serious
// first. observed can have any number of entries for a type, and those of other types are ignored.
//
// [Degraded] claims that clients work, so an unknown condition that affects them takes precedence.
// Otherwise, losing evidence could turn an outage into a milder verdict.
func Decide(required []Type, observed []Condition) Assessment {
	var a Assessment
	var hasOutage, mayHaveOutage, isReduced bool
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

		switch condition.Status() {
		case False:
			hasOutage = hasOutage || t.affectsClients()
			isReduced = true
		case Undecided:
			mayHaveOutage = mayHaveOutage || t.affectsClients()
			unproved = cmp.Or(unproved, t)
		}
	}

	switch {
	case hasOutage:
		a.Verdict = Unhealthy
	case isReduced && !mayHaveOutage:
		a.Verdict = Degraded
	case unproved == "" && len(required) > 0:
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
		return "the cluster is healthy" + a.Caveats()
	case Degraded:
		return "the cluster is degraded: " + strings.Join(a.Reasons.Problems, "; ") + a.Caveats()
	case NoStoredProblems:
		return "the stored metadata shows no problems, but the present state is unknown"
	case Unknown:
		return "cannot tell whether the cluster is healthy: " + a.Reasons.Gaps[0].Because
	default:
		return "the cluster is unhealthy: " + strings.Join(a.Reasons.Problems, "; ")
	}
}

// Caveats continues a verdict with its limits, as in ", but no broker could be checked". It is
// empty if there are none.
func (a Assessment) Caveats() string {
	if len(a.Reasons.Limits()) == 0 {
		return ""
	}
	return ", but " + strings.Join(a.Reasons.Limits(), ", and ")
}

// HasProblems reports whether the verdict is [Degraded] or [Unhealthy].
func (a Assessment) HasProblems() bool { return a.Verdict == Degraded || a.Verdict == Unhealthy }
