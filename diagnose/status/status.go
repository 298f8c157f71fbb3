// Package status summarizes the state of a cluster for the command of the same name.
//
// The verdict comes from package conditions, whose checks doctor runs among others. [Summarize] is
// a pure function of the facts that [collect.State] selects.
package status

import (
	"fmt"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/diagnose/check/conditions"
	"github.com/kraftctl/kraftctl/diagnose/check/nodestate"
	"github.com/kraftctl/kraftctl/diagnose/check/verdict"
	"github.com/kraftctl/kraftctl/inspect/distribution"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// NoLeader is the value of [Summary.LeaderID] if no active controller is known.
const NoLeader = -1

// Summary is the state of one cluster. Its JSON form is stable.
type Summary struct {
	Version int `json:"version"`
	verdict.Assessment
	Problems   []string          `json:"problems"` // lowercase clauses, the most serious first
	NotChecked []finding.Skipped `json:"notChecked"`

	// Notes are lowercase clauses about facts that do not change the verdict.
	Notes []string `json:"notes,omitempty"`

	// Evidence has the details of the first problem, such as the answers of the servers if none of
	// them is the active controller.
	Evidence []string `json:"evidence,omitempty"`

	// Time is when the cluster was queried or, if Directory is set, when the last record was written.
	Time time.Time `json:"time,omitzero"`
	// Directory is set if the nodes and partitions are those in a stored metadata log.
	Directory string `json:"directory,omitempty"`
	// Broker is set if the partitions are those that the broker at this HOST:PORT has reported.
	Broker string `json:"reportedBy,omitempty"`

	ClusterID       string           `json:"clusterId,omitempty"`
	MetadataVersion string           `json:"metadataVersion,omitempty"`
	LeaderID        int32            `json:"leaderId"`
	LeaderEpoch     int32            `json:"leaderEpoch"` // -1 if it is unknown
	Nodes           []nodestate.Node `json:"nodes"`       // sorted by ID

	// SilentListeners are those on which no broker accepts connections from this machine. If there are
	// any, the verdict covers only Listeners.
	SilentListeners []string `json:"silentListeners,omitempty"`
	Listeners       []string `json:"answeringListeners,omitempty"`

	// Partitions is nil if the cluster metadata is unknown.
	*Partitions

	// Pods and ResourceConditions are set only if a cluster on Kubernetes could not be queried.
	Pods               []Pod               `json:"pods,omitempty"`
	ResourceConditions []ResourceCondition `json:"resourceConditions,omitempty"`

	// NeedsSecondLook is true if the state of a broker may be changing. The caller can call
	// [collect.Result.LookAgain], and then [Summarize] again.
	NeedsSecondLook bool `json:"-"`

	// NeedsOtherSettings is true if kraftctl cannot connect with the settings that it has, so that
	// waiting will not help.
	NeedsOtherSettings bool `json:"-"`
}

// Partitions counts the topics and partitions in the cluster metadata.
type Partitions struct {
	Offset int64 `json:"offset"` // of the last record in the metadata
	Topics int   `json:"topicCount"`
	image.PartitionCounts
}

// Summarize returns the state of the cluster that the clusters of a [collect.Result] describe.
// There can be several of them, because an address that does not answer cannot be attributed.
//
// The verdict is healthy only if every input was usable, and every query was answered.
func Summarize(clusters []*facts.Cluster) *Summary {
	s := &Summary{Version: 1, LeaderID: NoLeader, LeaderEpoch: -1, Nodes: []nodestate.Node{}}
	if ids := clusterIDs(clusters); len(ids) > 1 && !slices.ContainsFunc(clusters, hasConflicts) {
		s.decide(conditions.Running, nil, verdict.GapFor("the state of the cluster", facts.Reason{
			Cause:   facts.ClientSettings,
			Message: "the arguments belong to different clusters (" + text.And(ids) + ")",
			Hint:    "pass the address or the files of only one cluster",
		}))
		return s
	}

	running, hasLeader := sliceutil.Find(clusters, func(c *facts.Cluster) bool { return c.LeaderQuery() != nil })
	viewed, hasView := sliceutil.Find(clusters, func(c *facts.Cluster) bool { return c.BrokerView != nil })
	stored, hasStored := newestStored(clusters)
	switch {
	case hasLeader:
		s.addRunning(running)
	case hasView:
		s.addRunning(viewed)
	case hasStored:
		s.addStored(stored)
	}

	unusable := unusableInputs(clusters, hasLeader || hasStored)
	switch {
	case slices.ContainsFunc(clusters, func(c *facts.Cluster) bool { return len(c.Quorums) > 0 }):
		s.decide(conditions.Running, conditions.Assess(clusters), unusable...)
	case hasStored:
		s.decide(conditions.Stored, conditions.Assess([]*facts.Cluster{stored}), unusable...)
		if s.Verdict == verdict.Healthy {
			s.Verdict = verdict.NoStoredProblems
		}
	case len(unusable) > 0:
		s.decide(conditions.Running, nil, unusable...)
	default:
		s.decide(conditions.Running, nil, verdict.GapFor("the state of the cluster",
			facts.Reason{Message: "the arguments have neither a running cluster nor a metadata log"}))
	}
	return s
}

// Conclusion is like [verdict.Assessment.Conclusion], but limits a good verdict to the listeners that
// have answered. kraftctl cannot know which of the listeners clients use, or what they can reach.
func (s *Summary) Conclusion() string {
	conclusion := s.Assessment.Conclusion()
	if s.Verdict != verdict.Healthy || len(s.SilentListeners) == 0 {
		return conclusion
	}
	if len(s.Listeners) > 0 {
		conclusion += " on " + nameListeners(s.Listeners)
	}
	return conclusion + ", but no broker is reachable from here on " + nameListeners(s.SilentListeners)
}

func nameListeners(names []string) string {
	if len(names) == 1 {
		return "listener " + names[0]
	}
	return "listeners " + text.And(names)
}

// decide sets the verdict and its reasons.
func (s *Summary) decide(required []verdict.Type, observed []verdict.Condition, otherGaps ...verdict.Gap) {
	s.Assessment = verdict.Decide(required, observed, otherGaps...)
	s.Problems = append([]string{}, s.Reasons.Clauses()...)
	s.Evidence = s.Reasons.Evidence
	s.NotChecked = []finding.Skipped{}
	for _, gap := range s.Reasons.Gaps {
		s.NotChecked = append(s.NotChecked, gap.Skipped)
		s.NeedsOtherSettings = s.NeedsOtherSettings || gap.Reason.Cause == facts.ClientSettings
	}
}

// unusableInputs returns a gap for each argument that could not be read, and so may have newer or other
// metadata than was assessed. hasState is true if some argument has provided the state of the cluster.
func unusableInputs(clusters []*facts.Cluster, hasState bool) []verdict.Gap {
	var gaps []verdict.Gap
	for _, cluster := range clusters {
		for _, input := range cluster.UnusableInputs {
			if input.Skipped().IsFailure {
				gaps = append(gaps, verdict.GapFor(input.Name, input.Reason))
			}
		}

		// A disk without records takes nothing away from the state that another input has provided.
		fact := cluster.StoredMetadata
		isIrrelevant := fact.Reason.Cause == facts.NotAvailable && hasState
		if !fact.Known() && fact.Reason.Cause != facts.NotCollected && !isIrrelevant {
			gaps = append(gaps, verdict.GapFor("the stored metadata", fact.Reason))
		}
	}
	return gaps
}

// hasConflicts reports whether the addresses of a cluster lead to different quorums. The overview then
// describes only one of them.
func hasConflicts(cluster *facts.Cluster) bool {
	query := cluster.LeaderQuery()
	return query != nil && len(quorum.Conflicts(query.Status.Value, query.Probes, finding.Place{})) > 0
}

// clusterIDs returns the distinct IDs that the leaders and the stored logs have, in sorted order.
func clusterIDs(clusters []*facts.Cluster) []string {
	var ids []string
	for _, cluster := range clusters {
		ids = append(ids, cluster.StoredMetadata.Value.ClusterID)
		if view := cluster.BrokerView; view != nil {
			ids = append(ids, view.ClusterID)
		}
		for _, query := range cluster.Quorums {
			if query.Status.Known() {
				ids = append(ids, query.Status.Value.ClusterID)
			}
		}
	}
	slices.Sort(ids)
	return slices.DeleteFunc(slices.Compact(ids), func(id string) bool { return id == "" })
}

// newestStored returns the cluster with the most recent stored state. Several have one if the user has
// passed copies of the same node.
func newestStored(clusters []*facts.Cluster) (stored *facts.Cluster, found bool) {
	withState := sliceutil.Filter(clusters, func(c *facts.Cluster) bool { return c.StoredMetadata.Known() })
	if len(withState) == 0 {
		return nil, false
	}
	ends := sliceutil.Map(withState, func(c *facts.Cluster) *facts.MetadataLog {
		last := c.StoredMetadata.Value.State.Provenance
		return &facts.MetadataLog{EndOffset: last.Offset + 1, EndEpoch: last.Epoch}
	})
	return withState[facts.NewestLog(ends)], true
}

// addRunning adds what the active controller or a broker of cluster has reported.
func (s *Summary) addRunning(cluster *facts.Cluster) {
	s.Time = cluster.Time.UTC().Truncate(time.Millisecond)
	if query := cluster.LeaderQuery(); query != nil {
		leader := query.Status.Value
		s.ClusterID = leader.ClusterID
		s.LeaderID = leader.LeaderID
		s.LeaderEpoch = leader.LeaderEpoch
	}

	switch live := cluster.LiveMetadata; {
	case cluster.BrokerView != nil:
		s.Broker = cluster.BrokerView.Server
		s.ClusterID = cluster.BrokerView.ClusterID
		s.addMetadata(live.Value.Image)
	case live.Known() && live.Value.Provenance.Offset >= 0:
		s.addMetadata(live.Value.Image)
	}
	s.addNodes(nodestate.Of(cluster))
}

// addStored adds the state at the end of a stored log.
func (s *Summary) addStored(cluster *facts.Cluster) {
	stored := cluster.StoredMetadata.Value
	metadata := stored.State.Image
	s.Time = time.UnixMilli(metadata.Provenance.Timestamp).UTC()
	s.Directory = stored.Directory
	s.ClusterID = stored.ClusterID
	leader := metadata.LatestLeader(stored.QuorumState)
	s.LeaderID = leader.ID
	s.LeaderEpoch = leader.Epoch
	s.addMetadata(metadata)
	s.addNodes(nodestate.Of(cluster))
}

// addNodes adds the table of nodes, and what it shows apart from problems.
func (s *Summary) addNodes(table nodestate.Table) {
	s.Nodes = table.Nodes
	s.NeedsSecondLook = table.IsInTransition && s.Directory == ""
	for _, listener := range table.SilentListeners {
		s.SilentListeners = append(s.SilentListeners, listener.Name)
		s.Listeners = table.AnsweringListeners
	}

	var unused []int32
	for _, node := range table.Nodes {
		if node.IsBroker() && !node.IsNeeded {
			unused = append(unused, node.ID)
		}
	}
	if len(unused) > 0 {
		s.Notes = append(s.Notes, "no partition has a replica on the stopped "+text.Nodes("broker", unused))
	}
}

// addMetadata adds the metadata version and the counts of partitions.
func (s *Summary) addMetadata(metadata *image.Image) {
	counts := &Partitions{Offset: metadata.Provenance.Offset, Topics: metadata.Topics.Len()}
	var partition image.Partition // declared here so that it is not allocated for each partition
	for id := range metadata.Topics.IDs() {
		for partition = range metadata.Topics.ByID(id).Partitions() {
			counts.Add(&partition)
		}
	}
	s.Partitions = counts
	s.MetadataVersion = metadata.MetadataVersionName()
	if note := distribution.NewerNote(metadata.Extensions); note != "" {
		s.Notes = append(s.Notes, note)
	}
}

// Abnormal formats the counts of the abnormal partitions, as in "0 offline, 6 under-replicated".
func (c *Partitions) Abnormal() string {
	counts := fmt.Sprintf("%d offline, %d under-replicated", c.Offline, c.UnderReplicated)
	if c.Reassigning > 0 {
		counts += fmt.Sprintf(", %d reassigning", c.Reassigning)
	}
	return counts
}
