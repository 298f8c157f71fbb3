package quorum

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// Status is the state of a quorum according to its leader.
type Status struct {
	ClusterID     string    `json:"clusterId,omitempty"` // empty if the server does not report it
	LeaderID      int32     `json:"leaderId"`
	LeaderEpoch   int32     `json:"leaderEpoch"`
	HighWatermark int64     `json:"highWatermark"`
	Voters        []Replica `json:"voters"`    // sorted by ID
	Observers     []Replica `json:"observers"` // sorted by ID
	Answered      string    `json:"answered"`  // the server that responded, as HOST:PORT
	Now           int64     `json:"-"`         // the leader's time, in milliseconds since 1970
}

// Replica is the leader's view of a node that replicates the metadata log.
type Replica struct {
	ID int32 `json:"nodeId"`

	// DirectoryID identifies the disk. It is empty in a static quorum and before Kafka 3.9.
	DirectoryID string `json:"directoryId,omitempty"`

	LogEndOffset int64 `json:"endOffset"`
	Lag          int64 `json:"lag"` // the number of records behind the leader

	// FetchedAgo and CaughtUpAgo are the milliseconds since the replica last fetched, and
	// since it last had the whole log. They are -1 if the leader does not know, or reports a
	// time that is later than its own.
	FetchedAgo  int64 `json:"lastFetchMsAgo"`
	CaughtUpAgo int64 `json:"lastCaughtUpMsAgo"`

	// FetchTime and CaughtUpTime are those times as the leader reports them, in milliseconds since
	// 1970, or -1. They are only for display.
	FetchTime    int64 `json:"-"`
	CaughtUpTime int64 `json:"-"`

	// OffsetState is set only if the leader reports a time that is later than its own. Such a time
	// shows neither that the replica runs nor that it has stopped.
	OffsetState OffsetState `json:"offsetState,omitempty"`

	// Endpoints are a voter's listeners, as NAME://HOST:PORT. Kafka reports them since 3.9.
	Endpoints []string `json:"endpoints,omitempty"`
}

// OffsetState compares the log end offset of a replica with the high watermark.
type OffsetState string

// The values of [Replica.OffsetState].
const (
	OffsetCurrent OffsetState = "current"
	OffsetBehind  OffsetState = "behind"
)

// An idle leader writes a record twice a second, and a running replica fetches as often, so
// both limits allow for several missed fetches.
const (
	// maxLagMillis is the time after which a replica no longer counts as caught up, and
	// after which one that has not fetched counts as stopped.
	maxLagMillis = 3000

	// maxLagRecords is the number of records that an idle leader writes within maxLagMillis.
	maxLagRecords = 6

	// maxSilenceMillis is the shorter limit with which [Status.IsSilent] detects a node that
	// has stopped fetching while it still counts as caught up.
	maxSilenceMillis = 2000
)

// unknownAge is the value of FetchedAgo and CaughtUpAgo if the leader does not know the time.
const unknownAge = -1

// IsCaughtUp reports whether the replica was caught up within the last few seconds.
func (r *Replica) IsCaughtUp() bool {
	if r.CaughtUpAgo < 0 {
		return r.OffsetState == OffsetCurrent
	}
	return r.CaughtUpAgo <= maxLagMillis
}

// HasFetched reports whether the replica has ever fetched from the current leader.
func (r *Replica) HasFetched() bool {
	return r.FetchedAgo >= 0 || r.OffsetState != ""
}

// HasStopped reports whether the replica no longer fetches from the leader, or never did.
func (r *Replica) HasStopped() bool {
	return !r.HasFetched() || r.FetchedAgo > maxLagMillis
}

// timeBehind returns CaughtUpAgo, rounded to seconds for use in messages.
func (r *Replica) timeBehind() time.Duration {
	return (time.Duration(r.CaughtUpAgo) * time.Millisecond).Round(time.Second)
}

// Servers returns the endpoints of a voter as HOST:PORT. It is empty before Kafka 3.9.
func (r *Replica) Servers() []string {
	var servers []string
	for _, endpoint := range r.Endpoints {
		_, server, _ := strings.Cut(endpoint, "://")
		servers = append(servers, server)
	}
	return servers
}

// Voter returns the voter with the given node ID, or nil if there is none.
func (s *Status) Voter(id int32) *Replica {
	return findReplica(s.Voters, id, anyDirectory)
}

// Follower returns the replica with which a node follows the log: the voter or observer with
// that node ID that is caught up. It returns nil if there is none. A node whose disk was
// replaced is listed twice, as a voter with the old disk and as an observer with the new one.
func (s *Status) Follower(id int32) *Replica {
	for _, replica := range slices.Concat(s.Voters, s.Observers) {
		if replica.ID == id && replica.IsCaughtUp() {
			return &replica
		}
	}
	return nil
}

// IsSilent reports whether a node is not caught up or has stopped fetching from the leader.
func (s *Status) IsSilent(id int32) bool {
	replica := s.Follower(id)
	return replica == nil || !replica.HasFetched() || replica.FetchedAgo > maxSilenceMillis
}

// IsLagging reports whether a node is silent, or is a voter that is not caught up.
func (s *Status) IsLagging(id int32) bool {
	// A voter that came back with a new disk fetches as an observer, and cannot vote.
	voter := s.Voter(id)
	return s.IsSilent(id) || voter != nil && !voter.IsCaughtUp()
}

// BootstrapServers formats the voters as a value for controller.quorum.bootstrap.servers.
// It returns "" if the leader does not report their endpoints.
func (s *Status) BootstrapServers() string {
	var servers []string
	for _, voter := range s.Voters {
		for _, server := range voter.Servers() {
			servers = append(servers, text.AddressOrPlaceholder(server, fmt.Sprintf("HOST%d:PORT", voter.ID)))
		}
	}
	return strings.Join(servers, ",")
}

// IsDynamic reports whether voters can be added and removed. Only the voters of a dynamic
// quorum have directory IDs.
func (s *Status) IsDynamic() bool {
	return len(s.Voters) > 0 && s.Voters[0].DirectoryID != ""
}

// VoterIDs returns the node IDs of the voters, in ascending order.
func (s *Status) VoterIDs() []int32 {
	return sliceutil.Map(s.Voters, func(voter Replica) int32 { return voter.ID })
}

// CaughtUpVoterIDs returns the node IDs of the voters that are caught up, including the leader.
func (s *Status) CaughtUpVoterIDs() []int32 {
	return sliceutil.Filter(s.VoterIDs(), func(id int32) bool { return s.Voter(id).IsCaughtUp() })
}

// SpareVoters returns how many more voters can fail without the quorum losing its majority. It
// returns -1 if the voters that are caught up are not a majority.
func (s *Status) SpareVoters() int {
	return max(-1, len(s.CaughtUpVoterIDs())-majority.Of(len(s.Voters)))
}

// LosesMajorityWithout reports whether the quorum needs some of the given nodes for its majority.
func (s *Status) LosesMajorityWithout(ids []int32) bool {
	stopped := sliceutil.Filter(s.CaughtUpVoterIDs(), func(id int32) bool { return slices.Contains(ids, id) })
	return len(stopped) > max(0, s.SpareVoters())
}

// anyDirectory makes findReplica compare only the node ID.
const anyDirectory = ""

// findReplica returns the replica with the given IDs, or nil if there is none. Directory IDs
// are compared only if both are known.
func findReplica(replicas []Replica, id int32, directoryID string) *Replica {
	for i, replica := range replicas {
		if replica.ID != id {
			continue
		}
		canCompareDisks := directoryID != anyDirectory && replica.DirectoryID != ""
		if !canCompareDisks || replica.DirectoryID == directoryID {
			return &replicas[i]
		}
	}
	return nil
}

// newStatus converts the parts of a DescribeQuorum response from server.
func newStatus(
	server string, partition *kmsg.DescribeQuorumResponseTopicPartition, nodes []kmsg.DescribeQuorumResponseNode,
) *Status {
	// Only the leader's own entry has its current time. After the leader's clock was set back, the
	// other entries keep their later times.
	states := slices.Concat(partition.CurrentVoters, partition.Observers)
	leader, _ := sliceutil.Find(states, func(state kmsg.DescribeQuorumResponseTopicPartitionReplicaState) bool {
		return state.ReplicaID == partition.LeaderID
	})
	now := max(0, leader.LastFetchTimestamp)

	var logEnd int64
	for _, state := range states {
		logEnd = max(logEnd, state.LogEndOffset)
	}

	status := &Status{
		LeaderID:      partition.LeaderID,
		LeaderEpoch:   partition.LeaderEpoch,
		HighWatermark: partition.HighWatermark,
		Voters:        newReplicas(partition.CurrentVoters, partition, now, logEnd),
		Observers:     newReplicas(partition.Observers, partition, now, logEnd),
		Answered:      server,
		Now:           now,
	}

	// The response lists the endpoints separately from the voters.
	for _, node := range nodes {
		voter := status.Voter(node.NodeID)
		if voter == nil {
			continue
		}
		for _, listener := range node.Listeners {
			voter.Endpoints = append(voter.Endpoints, listener.Name+"://"+kafka.Server(listener.Host, listener.Port))
		}
	}
	return status
}

// offsetStateOf allows for a few records, because the leader learns the offset of a replica only
// with the next fetch.
func offsetStateOf(logEndOffset, highWatermark int64) OffsetState {
	if logEndOffset >= 0 && highWatermark-logEndOffset <= maxLagRecords {
		return OffsetCurrent
	}
	return OffsetBehind
}

// newReplicas converts replica states and sorts them by ID. now is the leader's time in
// milliseconds since 1970, and logEnd is the leader's log end offset.
func newReplicas(
	states []kmsg.DescribeQuorumResponseTopicPartitionReplicaState,
	partition *kmsg.DescribeQuorumResponseTopicPartition, now, logEnd int64,
) []Replica {
	millisSince := func(timestamp int64) int64 {
		if timestamp < 0 || timestamp > now {
			return unknownAge
		}
		return now - timestamp
	}

	replicas := []Replica{}
	for _, state := range states {
		replica := Replica{
			ID:           state.ReplicaID,
			LogEndOffset: state.LogEndOffset,
			FetchTime:    state.LastFetchTimestamp,
			CaughtUpTime: state.LastCaughtUpTimestamp,
			Lag:          logEnd - max(0, state.LogEndOffset), // the offset is negative if unknown
		}
		// The leader does not fetch and is always caught up, so both of its values stay 0.
		if replica.ID != partition.LeaderID {
			replica.FetchedAgo = millisSince(state.LastFetchTimestamp)
			replica.CaughtUpAgo = millisSince(state.LastCaughtUpTimestamp)
			if max(state.LastFetchTimestamp, state.LastCaughtUpTimestamp) > now {
				replica.OffsetState = offsetStateOf(state.LogEndOffset, partition.HighWatermark)
			}
		}
		if id := clusterid.ID(state.ReplicaDirectoryID); id != clusterid.Zero {
			replica.DirectoryID = id.String()
		}
		replicas = append(replicas, replica)
	}
	slices.SortFunc(replicas, func(a, b Replica) int { return cmp.Compare(a.ID, b.ID) })
	return replicas
}
