// Package status summarizes the state of a cluster, and decides whether the cluster is healthy.
//
// It has no checks and no rules, and does not look for causes; that is the job of package health.
// [Summarize] is a pure function of the facts that [collect.Needs.OnlyState] selects.
package status

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/check/nodestate"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/inspect/distribution"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/quorum"
)

// Verdict is the overall result of a [Summary].
type Verdict string

// The verdicts.
const (
	// Healthy means that the quorum and all partitions were checked on current data, and that
	// neither shows a problem.
	Healthy Verdict = "healthy"
	// Unhealthy means that there is at least one problem, even if other facts are unknown.
	Unhealthy Verdict = "unhealthy"
	// Unknown means that no problem was seen, but a fact is missing.
	Unknown Verdict = "unknown"
	// NoStoredProblems means that only files were read, and that they show no problem. Files do
	// not show which controllers are running, or what has happened since the last record.
	NoStoredProblems Verdict = "no-stored-problems"
)

// NoLeader is the value of [Summary.LeaderID] if no active controller is known.
const NoLeader = -1

// Summary is the state of one cluster. Its JSON form is stable.
type Summary struct {
	Version    int               `json:"version"`
	Verdict    Verdict           `json:"verdict"`
	Problems   []string          `json:"problems"` // lowercase clauses, the most serious first
	NotChecked []finding.Skipped `json:"notChecked"`

	// Notes are lowercase clauses about facts that do not change the verdict.
	Notes []string `json:"notes,omitempty"`

	// Evidence has the answers of the servers if none of them is the active controller, or if
	// they belong to different quorums.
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

	// Partitions is nil if the cluster metadata is unknown.
	*Partitions

	// Pods and ResourceConditions are set only if a cluster on Kubernetes could not be queried.
	Pods               []Pod       `json:"pods,omitempty"`
	ResourceConditions []Condition `json:"conditions,omitempty"`

	// NeedsSecondLook is true if the state of a broker may be changing. The caller can call
	// [collect.Result.LookAgain], and then [Summarize] again.
	NeedsSecondLook bool `json:"-"`

	// NeedsOtherSettings is true if kraftctl cannot connect with the settings that it has, so that
	// waiting will not help.
	NeedsOtherSettings bool `json:"-"`

	podProblems []string
	caveat      string // a lowercase clause that limits the verdict [Healthy]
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
// The verdict is [Healthy] only if every input was usable, and every query was answered.
func Summarize(clusters []*collect.Cluster) *Summary {
	s := &Summary{
		Version:     1,
		Problems:    []string{},
		NotChecked:  []finding.Skipped{},
		LeaderID:    NoLeader,
		LeaderEpoch: -1,
		Nodes:       []nodestate.Node{},
	}

	hasConflicts := s.addConflicts(clusters)
	if ids := clusterIDs(clusters); len(ids) > 1 && !hasConflicts {
		s.addUnknown("the state of the cluster", collect.Reason{
			Cause:   collect.ClientSettings,
			Message: "the arguments belong to different clusters (" + text.And(ids) + ")",
			Hint:    "pass the address or the files of only one cluster",
		})
		s.Verdict = Unknown
		return s
	}

	running, hasLeader := sliceutil.Find(clusters, func(c *collect.Cluster) bool { return c.LeaderQuery() != nil })
	viewed, hasView := sliceutil.Find(clusters, func(c *collect.Cluster) bool { return c.BrokerView != nil })
	stored, hasStored := newestStored(clusters)
	switch {
	case hasLeader && running.BrokerView != nil:
		s.addBrokerView(running)
	case hasLeader:
		s.addRunning(running)
	case hasView:
		s.addBrokerView(viewed)
	case hasStored:
		s.addStored(stored)
	}
	for _, cluster := range clusters {
		s.addFailures(cluster, hasLeader)

		// A disk without records takes nothing away from the state that another input has provided.
		fact := cluster.StoredMetadata
		isIrrelevant := fact.Reason.Cause == collect.NotAvailable && (hasLeader || hasStored)
		if !fact.Known() && fact.Reason.Cause != collect.NotCollected && !isIrrelevant {
			s.addUnknown("the stored metadata", fact.Reason)
		}
	}
	if !hasLeader && !hasStored && len(s.Problems)+len(s.NotChecked) == 0 {
		s.addUnknown("the state of the cluster",
			collect.Reason{Message: "the arguments have neither a running cluster nor a metadata log"})
	}
	s.Problems = append(s.Problems, nodeProblems(s.Nodes)...)
	s.Problems = append(s.Problems, s.podProblems...)
	s.Problems = append(s.Problems, partitionProblems(s.Partitions)...)

	switch {
	case len(s.Problems) > 0:
		s.Verdict = Unhealthy
	case len(s.NotChecked) > 0:
		s.Verdict = Unknown
	case hasLeader:
		s.Verdict = Healthy
	default:
		s.Verdict = NoStoredProblems
	}
	return s
}

// clusterIDs returns the distinct IDs that the leaders and the stored logs have, in sorted order.
func clusterIDs(clusters []*collect.Cluster) []string {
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
func newestStored(clusters []*collect.Cluster) (stored *collect.Cluster, found bool) {
	withState := sliceutil.Filter(clusters, func(c *collect.Cluster) bool { return c.StoredMetadata.Known() })
	if len(withState) == 0 {
		return nil, false
	}
	ends := sliceutil.Map(withState, func(c *collect.Cluster) *collect.MetadataLog {
		last := c.StoredMetadata.Value.State.Provenance
		return &collect.MetadataLog{EndOffset: last.Offset + 1, EndEpoch: last.Epoch}
	})
	return withState[collect.NewestLog(ends)], true
}

// addRunning adds what the active controller of cluster has reported.
func (s *Summary) addRunning(cluster *collect.Cluster) {
	query := cluster.LeaderQuery()
	leader := query.Status.Value
	s.Time = cluster.Time.UTC().Truncate(time.Millisecond)
	s.ClusterID = leader.ClusterID
	s.LeaderID = leader.LeaderID
	s.LeaderEpoch = leader.LeaderEpoch

	const what = "the brokers and partitions"
	switch {
	case !cluster.LiveMetadata.Known():
		notFetched := &collect.Reason{Message: "the cluster metadata was not fetched"}
		s.addUnknown(what, *cmp.Or(query.MetadataFailure, notFetched))
	case cluster.LiveMetadata.Value.Provenance.Offset < 0:
		s.addUnknown(what, collect.Reason{Message: "the active controller has not committed any records yet"})
	default:
		s.addMetadata(cluster.LiveMetadata.Value.Image)
	}
	s.addNodes(nodestate.Of(cluster))
}

// addBrokerView adds what a broker has reported, and the reasons to doubt it.
func (s *Summary) addBrokerView(cluster *collect.Cluster) {
	view := cluster.BrokerView
	metadata := cluster.LiveMetadata.Value.Image
	s.Time = cluster.Time.UTC().Truncate(time.Millisecond)
	s.Broker = view.Server
	s.ClusterID = view.ClusterID
	s.addMetadata(metadata)

	if query := cluster.LeaderQuery(); query != nil {
		s.LeaderID = query.Status.Value.LeaderID
		s.LeaderEpoch = query.Status.Value.LeaderEpoch
	}
	s.addNodes(nodestate.Of(cluster))

	for _, gap := range view.Doubts() {
		s.addUnknown(gap.What, gap.Reason)
	}
	if view.ReassignmentsFailure != nil && s.UnderReplicated > 0 {
		s.NotChecked = append(s.NotChecked, finding.Skipped{
			What:    "whether the under-replicated partitions are being reassigned",
			Because: view.ReassignmentsFailure.Message,
		})
	}
}

// addStored adds the state at the end of a stored log.
func (s *Summary) addStored(cluster *collect.Cluster) {
	stored := cluster.StoredMetadata.Value
	metadata := stored.State.Image
	s.Time = time.UnixMilli(metadata.Provenance.Timestamp).UTC()
	s.Directory = stored.Directory
	s.ClusterID = stored.ClusterID
	s.LeaderID = metadata.Leader.ID
	s.LeaderEpoch = metadata.Leader.Epoch
	s.addMetadata(metadata)

	// Snapshots do not name the leader.
	file := stored.QuorumState
	if file != nil && s.LeaderID == NoLeader && file.LeaderEpoch == metadata.Provenance.Epoch {
		s.LeaderID = file.LeaderID
		s.LeaderEpoch = file.LeaderEpoch
	}
	s.addNodes(nodestate.Of(cluster))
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

	// Of all extensions, only these can hide a change to a broker or partition.
	if skipped := metadata.Extensions.Only(metalog.UnknownVersion); len(skipped) > 0 {
		s.addUnknown("some metadata changes", collect.Reason{Message: distribution.SkipNote(skipped)})
	}
}

// addFailures adds the inputs of cluster that could not be used, and its unanswered queries.
// hasLeader is true if an active controller has answered any query.
func (s *Summary) addFailures(cluster *collect.Cluster, hasLeader bool) {
	for _, input := range cluster.UnusableInputs {
		s.addUnknown(input.Name, input.Reason)
	}

	const noLeaderProblem = "no active controller responded"
	for _, query := range cluster.Quorums {
		reason := query.Status.Reason
		switch {
		case query.Progress.IsRefuted():
			if !slices.Contains(s.Problems, query.Progress.Reason) {
				s.Problems = append(s.Problems, query.Progress.Reason)
			}
		case query.Progress.State == quorum.Unproved:
			s.addUnknown("whether the quorum commits records", collect.Reason{Message: query.Progress.Reason})
		case query.Status.Known():
		case reason.Cause == collect.NoLeader && !hasLeader:
			s.Problems = []string{noLeaderProblem}
			s.Evidence = append(s.Evidence, reason.Details...)
			if len(reason.Details) == 0 {
				s.Evidence = append(s.Evidence, reason.Message)
			}
		case query.Address != "" && cluster.BrokerView != nil:
			s.addUnknown("the controller quorum", reason)
		case query.Address != "":
			s.addUnknown(query.Address, reason)
		default:
			s.addUnknown("the controllers in "+text.And(query.ConfigFiles), reason)
		}
	}
}

func (s *Summary) addUnknown(what string, reason collect.Reason) {
	skipped := finding.Skipped{What: what, Because: reason.Message}
	if len(reason.Details) > 0 {
		skipped.Because += " (" + reason.Details[0] + ")"
	}
	if reason.Hint != "" {
		skipped.Fix = finding.Advice(text.Sentence(reason.Hint))
	}
	s.NotChecked = append(s.NotChecked, skipped)
	if reason.Cause == collect.ClientSettings {
		s.NeedsOtherSettings = true
	}
}

// partitionProblems describes the offline and the under-replicated partitions. c may be nil.
func partitionProblems(c *Partitions) []string {
	var problems []string
	if c != nil && c.Offline > 0 {
		problems = append(problems, text.CountWithVerb("partition", c.Offline)+" offline")
	}
	if c != nil && c.UnderReplicated > 0 {
		problems = append(problems, text.CountWithVerb("partition", c.UnderReplicated)+" under-replicated")
	}
	return problems
}

// Conditions formats the counts of the abnormal conditions, as in "0 offline, 6 under-replicated".
func (c *Partitions) Conditions() string {
	conditions := fmt.Sprintf("%d offline, %d under-replicated", c.Offline, c.UnderReplicated)
	if c.Reassigning > 0 {
		conditions += fmt.Sprintf(", %d reassigning", c.Reassigning)
	}
	return conditions
}
