package collect

import (
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// LogComparison summarizes a [copies.Assessment] of the metadata logs of several nodes.
type LogComparison struct {
	// Paths identify the logs. The most up-to-date log comes first.
	Paths []string `json:"paths"`

	Voters []int32 `json:"voters"`
	// DynamicQuorum is true if the voters are recorded in the log.
	DynamicQuorum bool `json:"dynamicQuorum,omitempty"`

	// SafeVoters can elect a leader without losing a committed record. The list is empty
	// if such voters are not a majority.
	SafeVoters []int32 `json:"safeVoters,omitempty"`
	// UnsafeVoters must not be started before a leader has been elected.
	UnsafeVoters []int32 `json:"unsafeVoters,omitempty"`
	// HasIncompleteVoter is true if one of UnsafeVoters has lost records that it once
	// had, and another log has more.
	HasIncompleteVoter bool `json:"hasIncompleteVoter,omitempty"`
	// Advice is a sentence that names the voters that are safe to start.
	Advice string `json:"advice,omitempty"`

	// Diverged is true if more than one of the logs may contain committed records that
	// the others lack. DivergenceEvidence explains why.
	Diverged           bool     `json:"diverged,omitempty"`
	DivergenceEvidence []string `json:"divergenceEvidence,omitempty"`
}

// summarizeComparison returns the facts in an assessment.
func summarizeComparison(assessment *copies.Assessment) *LogComparison {
	comparison := &LogComparison{
		Voters:        assessment.Voters,
		DynamicQuorum: assessment.HasDynamicQuorum,
		SafeVoters:    assessment.Start,
		UnsafeVoters:  assessment.Hold,
		Advice:        assessment.StartAdvice(),
	}
	if assessment.Conflict != nil {
		comparison.Diverged = true
		comparison.DivergenceEvidence = assessment.Conflict.Proofs
	}

	for _, log := range assessment.Ranked {
		comparison.Paths = append(comparison.Paths, log.Name)
		if slices.Contains(assessment.Hold, log.NodeID) && slices.ContainsFunc(log.Findings, provesLostRecords) {
			comparison.HasIncompleteVoter = !assessment.StartLogsAreEqual()
		}
	}
	return comparison
}

// provesLostRecords reports whether a finding shows that a voter lost acknowledged
// records. Findings about a log's unflushed tail do not, because a voter never
// acknowledges records that it has not flushed.
func provesLostRecords(f finding.Finding) bool {
	return f.Rule != copies.Truncated.Slug && f.Rule != copies.Unconfirmed.Slug
}

// compareNodeLogs compares the logs that the nodes will start with. It also fills in
// [MetadataLog.EarlierTopics].
func compareNodeLogs(nodes []*Node, logs map[*Node]*metalog.Log) Fact[*LogComparison] {
	var usable []*Node
	var usableLogs []*metalog.Log
	hasRecords := false
	for _, node := range nodes {
		if logs[node] != nil && node.MetadataLog.Known() && ownsMetadataDirectory(node) {
			usable = append(usable, node)
			usableLogs = append(usableLogs, logs[node])
			hasRecords = hasRecords || node.MetadataLog.Value.EndOffset > 0
		}
	}
	if len(usable) < 2 || !hasRecords {
		return Observe[*LogComparison](nil)
	}

	return gather(func() (*LogComparison, error) {
		for _, node := range usable {
			node.MetadataLog.Value.EarlierTopics = findEarlierTopics(node, logs[node], usable)
		}

		assessment, err := copies.AssessLogs(usableLogs)
		if err != nil {
			return nil, err
		}
		return summarizeComparison(assessment), nil
	})
}

// ownsMetadataDirectory reports whether the node's metadata.log.dir is formatted for the node.
func ownsMetadataDirectory(node *Node) bool {
	dir := node.Directory(node.Settings().MetadataLogDir)
	return dir != nil && dir.Meta.Value.NodeID != nil && *dir.Meta.Value.NodeID == node.Settings().NodeID
}

// findEarlierTopics returns the value of [MetadataLog.EarlierTopics] for a controller.
func findEarlierTopics(node *Node, log *metalog.Log, nodes []*Node) map[int64][]clusterid.ID {
	if !node.Settings().IsController() {
		return nil
	}

	own := node.MetadataLog.Value
	earlier := map[int64][]clusterid.ID{}
	for _, other := range nodes {
		theirs := other.MetadataLog.Value
		_, isLoaded := earlier[theirs.EndOffset]
		if isLoaded || theirs.EndOffset >= own.EndOffset || len(theirs.State.TopicsMissingFrom(own.State)) == 0 {
			continue
		}
		// Loading fails if the log no longer reaches back to that offset.
		if state, err := image.Load(log, theirs.EndOffset, nil); err == nil {
			earlier[theirs.EndOffset] = slices.AppendSeq([]clusterid.ID{}, state.Topics.IDs())
		}
	}
	return earlier
}

// TopicsMissingFrom returns the IDs of the topics that exist in m but not in other.
func (m *Metadata) TopicsMissingFrom(other *Metadata) []clusterid.ID {
	var missing []clusterid.ID
	for id := range m.Topics.IDs() {
		if other.Topics.ByID(id) == nil {
			missing = append(missing, id)
		}
	}
	return missing
}
