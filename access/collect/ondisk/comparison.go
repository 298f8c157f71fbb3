package ondisk

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// CompareMetadataLogs sets c.LogComparison, and the [facts.MetadataLog.EarlierTopics] of each
// controller that takes part in the comparison. logs has the open log of each node.
func CompareMetadataLogs(c *facts.Cluster, logs map[*facts.Node]*metalog.Log) {
	nodes := sliceutil.Filter(c.Nodes, func(node *facts.Node) bool {
		return logs[node] != nil && node.MetadataLog.Known() && ownsMetadataDirectory(node)
	})
	if len(nodes) < 2 || !slices.ContainsFunc(nodes, (*facts.Node).HasMetadataRecords) {
		// There is nothing to compare, which is not the same as a failed comparison.
		c.LogComparison = facts.Observe[*facts.LogComparison](nil)
		return
	}

	// Both steps read the logs, so both run inside Gather, which recovers from a panic.
	c.LogComparison = facts.Gather(func() (*facts.LogComparison, error) {
		for _, node := range nodes {
			if node.Settings().IsController() {
				node.MetadataLog.Value.EarlierTopics = findEarlierTopics(node, logs[node], nodes)
			}
		}
		return assessNodeLogs(nodes, logs)
	})
}

// ownsMetadataDirectory reports whether the node's metadata.log.dir is formatted with
// the node's own ID. A copy of only the log's files counts, because nothing contradicts it.
func ownsMetadataDirectory(node *facts.Node) bool {
	settings := node.Settings()
	dir := node.Directory(settings.MetadataLogDir)
	return dir != nil && (dir.Meta.Value.HasNodeID(settings.NodeID) || dir.Meta.Reason.Cause == facts.NotProvided)
}

// assessNodeLogs compares the logs of the given nodes, each of which must be in logs. It adds the
// faults of snapshots that the comparison reveals to the nodes.
func assessNodeLogs(nodes []*facts.Node, logs map[*facts.Node]*metalog.Log) (*facts.LogComparison, error) {
	nodeLogs := sliceutil.Map(nodes, func(node *facts.Node) *metalog.Log { return logs[node] })
	assessment, err := copies.AssessLogs(nodeLogs)
	if err != nil {
		return nil, err
	}
	for _, c := range assessment.Ranked {
		AddSnapshotFault(nodes[slices.Index(nodeLogs, c.Log)].MetadataLog.Value, c.SnapshotFault)
	}
	return newLogComparison(assessment), nil
}

// newLogComparison summarizes an assessment.
func newLogComparison(assessment *copies.Assessment) *facts.LogComparison {
	comparison := &facts.LogComparison{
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
