package collect

import (
	"slices"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// LogComparison summarizes a [copies.Assessment] of the metadata logs of several nodes.
type LogComparison struct {
	// Paths are the paths of the compared logs. The most up-to-date log comes first.
	Paths []string `json:"paths"`

	// Voters are the node IDs of the voters, according to the best log that lists any.
	Voters []int32 `json:"voters"`
	// DynamicQuorum is true if the log defines the voters (kraft.version 1).
	DynamicQuorum bool `json:"dynamicQuorum,omitempty"`

	// SafeVoters are the voters that can elect a leader without losing a committed
	// record. The list is empty if there are too few of them to form a majority.
	SafeVoters []int32 `json:"safeVoters,omitempty"`
	// DependsOnUnread is true if SafeVoters is empty only because some logs were not read.
	DependsOnUnread bool `json:"dependsOnUnread,omitempty"`
	// UnsafeVoters are the voters that must not start before a leader has been elected.
	UnsafeVoters []int32 `json:"unsafeVoters,omitempty"`
	// HasIncompleteVoter is true if one of UnsafeVoters has lost records that it had
	// acknowledged, so that its vote could elect a leader that lacks them.
	HasIncompleteVoter bool `json:"hasIncompleteVoter,omitempty"`
	// Advice names the voters that are safe to start.
	Advice finding.Fix `json:"advice,omitzero"`

	// Diverged is true if more than one of the logs may contain committed records that
	// the others lack. DivergenceEvidence explains why.
	Diverged           bool     `json:"diverged,omitempty"`
	DivergenceEvidence []string `json:"divergenceEvidence,omitempty"`
}

// compareMetadataLogs sets c.LogComparison, and the [MetadataLog.EarlierTopics] of each
// controller that takes part in the comparison. logs has the open log of each node.
func (c *Cluster) compareMetadataLogs(logs map[*Node]*metalog.Log) {
	nodes := sliceutil.Filter(c.Nodes, func(node *Node) bool {
		return logs[node] != nil && node.MetadataLog.Known() && ownsMetadataDirectory(node)
	})
	hasRecords := func(node *Node) bool { return node.MetadataLog.Value.EndOffset > 0 }
	if len(nodes) < 2 || !slices.ContainsFunc(nodes, hasRecords) {
		// There is nothing to compare, which is not the same as a failed comparison.
		c.LogComparison = Observe[*LogComparison](nil)
		return
	}

	// Both steps read the logs, so both run inside gather, which recovers from a panic.
	c.LogComparison = gather(func() (*LogComparison, error) {
		setEarlierTopics(nodes, logs)
		return assessNodeLogs(nodes, logs)
	})
}

// ownsMetadataDirectory reports whether the node's metadata.log.dir is formatted with
// the node's own ID. A copy of only the log's files counts, because nothing contradicts it.
func ownsMetadataDirectory(node *Node) bool {
	settings := node.Settings()
	dir := node.Directory(settings.MetadataLogDir)
	return dir != nil && (dir.Meta.Value.hasNodeID(settings.NodeID) || dir.Meta.Reason.Cause == NotProvided)
}

// assessNodeLogs compares the logs of the given nodes, each of which must be in logs. It adds the
// faults of snapshots that the comparison reveals to the nodes.
func assessNodeLogs(nodes []*Node, logs map[*Node]*metalog.Log) (*LogComparison, error) {
	nodeLogs := sliceutil.Map(nodes, func(node *Node) *metalog.Log { return logs[node] })
	assessment, err := copies.AssessLogs(nodeLogs)
	if err != nil {
		return nil, err
	}
	for _, c := range assessment.Ranked {
		nodes[slices.Index(nodeLogs, c.Log)].MetadataLog.Value.addSnapshotFault(c.SnapshotFault)
	}
	return newLogComparison(assessment), nil
}

// newLogComparison summarizes an assessment.
func newLogComparison(assessment *copies.Assessment) *LogComparison {
	comparison := &LogComparison{
		Voters:             assessment.Voters,
		DynamicQuorum:      assessment.HasDynamicQuorum,
		SafeVoters:         assessment.Start,
		DependsOnUnread:    assessment.StartDependsOnUnread(),
		UnsafeVoters:       assessment.Hold,
		HasIncompleteVoter: hasIncompleteVoter(assessment),
		Advice:             assessment.StartAdvice(),
	}
	for _, log := range assessment.Ranked {
		comparison.Paths = append(comparison.Paths, log.Name)
	}
	if assessment.Conflict != nil {
		comparison.Diverged = true
		comparison.DivergenceEvidence = assessment.Conflict.Proofs
	}
	return comparison
}

// hasIncompleteVoter reports whether an unsafe voter has lost acknowledged records, and
// its vote could elect a leader that lacks them.
func hasIncompleteVoter(assessment *copies.Assessment) bool {
	// If the safe voters have equally recent logs, whichever of them wins has every
	// committed record, regardless of who else votes.
	if assessment.StartLogsAreEqual() {
		return false
	}

	for _, log := range assessment.Ranked {
		isUnsafeVoter := slices.Contains(assessment.Hold, log.NodeID)
		if isUnsafeVoter && (log.Loss != nil || slices.ContainsFunc(log.Findings, provesLostRecords)) {
			return true
		}
	}
	return false
}

// provesLostRecords reports whether a finding about a voter's log shows that the voter
// has lost records that it had acknowledged.
func provesLostRecords(f finding.Finding) bool {
	// These two rules concern the unflushed end of a log, and a voter acknowledges only
	// the records that it has flushed.
	concernsUnflushedEnd := f.Rule == copies.Truncated.Slug || f.Rule == copies.Unconfirmed.Slug
	return !concernsUnflushedEnd
}
