package check

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check/verdict"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Report is the result of [Run]. Its JSON form is stable at Version 1.
type Report struct {
	Version      int             `json:"version"`
	KafkaVersion release.Release `json:"kafkaVersion"`

	// Leader is the controller with the best log among those that can be elected, or nil.
	Leader *Leader       `json:"elected,omitempty"`
	Nodes  []NodeOutcome `json:"nodes"`

	// The findings are sorted by severity, and then in the order in which Kafka meets them.
	finding.Report

	// Conditions is the evidence for [verdict.Decide].
	Conditions []verdict.Condition `json:"-"`

	// Hazards are the findings that predict irreversible harm. They are also in Findings.
	Hazards []Hazard `json:"-"`

	// FailedGuards are the checks for hazards that could not run because of an error in
	// kraftctl or on this machine. They are also in NotChecked.
	FailedGuards []FailedGuard `json:"-"`

	// Preconditions must be passed to [finding.ApplyProhibitions] together with the findings.
	Preconditions []finding.Precondition `json:"-"`

	// NeedsControllers is true if the nodes' own files do not settle whether a start is
	// safe. The caller should set Cluster.LiveMetadata and call [Run] again.
	NeedsControllers bool `json:"-"`

	// AwaitedBrokers may have committed records that a starting broker has lost, but have not reported
	// the ends of their logs. Once they do, the checks can tell whether the start is a hazard.
	AwaitedBrokers []int32 `json:"-"`

	// HasFutureMetadata is true if a node's outcome holds only for a Kafka that is newer than kraftctl.
	HasFutureMetadata bool `json:"-"`

	// UnreadRecords are the records that kraftctl cannot read in the metadata that the nodes would start with.
	UnreadRecords metalog.Extensions `json:"-"`

	// NeedsSecondLook is true if a finding may be a change in progress; see [Pass.SecondLook].
	NeedsSecondLook bool `json:"-"`
}

// OK reports whether all nodes will start, as far as their facts show, no error was found, and no
// request or read has failed.
func (r *Report) OK() bool {
	allStart := !slices.ContainsFunc(r.Nodes, func(n NodeOutcome) bool {
		return n.Outcome != Starts && n.Outcome != NoFaultOnDisk
	})
	return allStart && !r.Reaches(finding.Error) && !r.HasFailure()
}

// HasFailure reports whether something was not checked because a request or a read has failed.
func (r *Report) HasFailure() bool {
	return slices.ContainsFunc(r.NotChecked, func(skipped finding.Skipped) bool { return skipped.IsFailure })
}

// Merge combines the reports about several clusters, of which there must be at least one. The
// Kafka version is that of the first, and there is a Leader only if just one cluster has one.
// Merge applies the prohibitions within each cluster.
//
// The result is for printing. It omits the inputs of decisions about a single cluster:
// Conditions, Hazards, FailedGuards, Preconditions, NeedsControllers, AwaitedBrokers and NeedsSecondLook.
func Merge(reports []*Report) *Report {
	merged := &Report{
		Version:      reports[0].Version,
		KafkaVersion: reports[0].KafkaVersion,
		Nodes:        []NodeOutcome{},
		Report:       finding.NewReport(nil, nil),
	}

	var leaders []*Leader
	for _, report := range reports {
		for _, n := range report.Nodes {
			prohibitsStart := func(f finding.Finding) bool { return f.Prohibits(finding.Start(n.NodeID)) }
			n.IsStartProhibited = slices.ContainsFunc(report.Findings, prohibitsStart)
			merged.Nodes = append(merged.Nodes, n)
		}
		merged.HasFutureMetadata = merged.HasFutureMetadata || report.HasFutureMetadata
		merged.UnreadRecords.Include(report.UnreadRecords)
		findings := finding.ApplyProhibitions(report.Findings, report.Preconditions...)
		merged.Findings = append(merged.Findings, findings...)
		for _, skipped := range report.NotChecked {
			merged.NotChecked = finding.AppendSkipped(merged.NotChecked, skipped)
		}
		if report.Leader != nil {
			leaders = append(leaders, report.Leader)
		}
	}
	if len(leaders) == 1 {
		merged.Leader = leaders[0]
	}
	return merged
}

// Outcome is what happens to a node that is started.
type Outcome string

// The outcomes. Their values are part of the JSON output.
const (
	Starts         Outcome = "starts"  // the node joins the quorum leader, and a broker serves its partitions
	Exits          Outcome = "refuses" // the process exits
	NeverReady     Outcome = "waits"   // the process runs, but never becomes ready
	OutcomeUnknown Outcome = "unknown" // no problem was found, but the node's files could not be read

	// NoFaultOnDisk means that no problem was found, but the node's configuration is unknown.
	NoFaultOnDisk Outcome = "no-fault-on-disk"
	// HasErrors is like NoFaultOnDisk, but the report has an error that may be about the node.
	HasErrors Outcome = "has-errors"
)

// MarkNodesWithErrors sets the outcome [HasErrors]. A node that was passed without its
// configuration must not appear to be ready if an error may be about it.
func (r *Report) MarkNodesWithErrors() {
	isNodeFile := map[string]bool{}
	for _, n := range r.Nodes {
		isNodeFile[n.File] = true
	}

	for i, n := range r.Nodes {
		if n.Outcome != NoFaultOnDisk {
			continue
		}
		for _, f := range r.Findings {
			isInOtherNode := f.NodeID == nil && f.File != n.File && isNodeFile[f.File]
			if f.Severity == finding.Error && !isInOtherNode && f.MayBeSameNode(finding.Subject{NodeID: &n.NodeID}) {
				r.Nodes[i].Outcome = HasErrors
			}
		}
	}
}

// NodeOutcome is the prediction for one node.
type NodeOutcome struct {
	File    string   `json:"file"` // the node's configuration file, or else its first directory
	NodeID  int32    `json:"nodeId"`
	Roles   []string `json:"roles"`
	Outcome Outcome  `json:"verdict"`

	// Empty is true if the node has neither metadata records nor replicas.
	Empty bool `json:"empty"`
	// KafkaMessage is the error that the node will log when it exits, if it is known.
	KafkaMessage string `json:"kafkaMessage,omitempty"`
	// ExitRule is the rule of the finding that makes the node exit, if Outcome is [Exits].
	ExitRule string `json:"-"`
	// IsStartProhibited is true if a fix forbids the start, whatever its outcome. [Merge] sets it.
	IsStartProhibited bool `json:"-"`
}

// Leader is a controller that can be elected leader.
type Leader struct {
	NodeID    int32 `json:"nodeId"`
	EndOffset int64 `json:"endOffset"` // the offset at which its metadata log continues
}

// Hazard is a finding that predicts irreversible harm if a node is formatted or started.
type Hazard struct {
	finding.Finding
	Remedy Remedy

	// Affected lists what would be harmed, such as partitions. An override applies only
	// as long as this list stays the same.
	Affected []string

	// Cause is set if the harm cannot be ruled out because a fact is unknown.
	Cause facts.Cause
}

// Remedy describes what resolves a [Hazard].
type Remedy int

const (
	// FixOrOverride means that the operator must fix the problem or accept the harm.
	FixOrOverride Remedy = iota
	// WaitOrOverride means that the hazard can go away when other nodes start or stop.
	WaitOrOverride
	// FixOnly means that starting the node can never be right.
	FixOnly
)

// FailedGuard is a check for hazards that could not run.
type FailedGuard struct {
	Subject string
	Reason  facts.Reason
}
