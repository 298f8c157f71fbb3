package simulate

import (
	"net"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Replica is a controller or broker that follows the metadata log.
type Replica struct {
	ID int32
	// Disk is its directory ID; zero in a static quorum.
	Disk [16]byte
	// Behind is for how many milliseconds, and by how many records, it is behind; -1 when it was never heard of.
	Behind int64
	// Host and Port are the endpoint of a voter.
	Host string
	Port uint16
}

// Controllers are a listener of a running cluster, as far as its controllers go.
type Controllers struct {
	ClusterID string
	// Leader is 0 for a controller that does not lead.
	Leader            int32
	HighWatermark     int64
	Voters, Observers []Replica
	// Brokers are those that are not fenced; nil makes it the listener of a controller.
	Brokers []int32
	// Level is the newest metadata.version that the server knows; 0 does not say.
	Level int16
	// Silent is a broker that has no leader to ask, Denied a server that we may ask nothing.
	Silent, Denied bool
	// Loading is a leader that is elected and still replays its log.
	Loading bool
	// Registered are the IDs of the registered controllers. If it is nil, the server predates
	// Kafka 4.4 and does not support UnregisterController.
	Registered []int32
}

// Serve answers at a new port until the test ends.
func (q *Controllers) Serve(t testing.TB) (server string) {
	t.Helper()
	return q.ServeAs(t, q.Brokers != nil)
}

// ServeAs is Serve for one of several listeners, a broker's or a controller's.
func (q *Controllers) ServeAs(t testing.TB, broker bool) (server string) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	answers := Server{
		int16(kmsg.DescribeQuorum): q.describe, int16(kmsg.DescribeCluster): q.nodes,
		int16(kmsg.AddRaftVoter): q.add, int16(kmsg.RemoveRaftVoter): q.remove, int16(kmsg.UpdateFeatures): q.upgrade,
	}
	if q.Registered != nil {
		answers[int16(kmsg.UnregisterController)] = q.unregister
	}
	if broker {
		answers[int16(kmsg.Metadata)] = func(kmsg.Request) kmsg.Response { return nil }
	} else {
		answers[int16(kmsg.BrokerHeartbeat)] = q.heartbeat
	}
	versions := answers.versions()
	versions.FinalizedFeaturesEpoch = end
	feature := kmsg.NewApiVersionsResponseSupportedFeature()
	feature.Name, feature.MaxVersion = "metadata.version", q.Level
	versions.SupportedFeatures = append(versions.SupportedFeatures, feature)
	answers[int16(kmsg.ApiVersions)] = func(kmsg.Request) kmsg.Response { return versions }
	go answers.Serve(listener)
	return listener.Addr().String()
}

// end is the end offset of the leader's log.
const end = 90_000

// leaderTime returns the time by the leader's clock, in milliseconds. It is the real time,
// because doctor would report any other as clock skew.
func leaderTime() int64 {
	return time.Now().UnixMilli() //nolint:forbidigo // a simulated server has no caller to pass a clock
}

func (q *Controllers) describe(kmsg.Request) kmsg.Response {
	resp := kmsg.NewPtrDescribeQuorumResponse()
	switch {
	case q.Silent:
		return nil
	case q.Denied:
		resp.ErrorCode = kerr.ClusterAuthorizationFailed.Code
		return resp
	}
	p := kmsg.NewDescribeQuorumResponseTopicPartition()
	p.LeaderID, p.LeaderEpoch, p.HighWatermark = q.Leader, 7, q.HighWatermark
	if q.Leader == 0 {
		p.ErrorCode = kerr.NotLeaderForPartition.Code
	}
	p.CurrentVoters, p.Observers = rows(q.Voters), rows(q.Observers)
	topic := kmsg.NewDescribeQuorumResponseTopic()
	topic.Topic, topic.Partitions = "__cluster_metadata", []kmsg.DescribeQuorumResponseTopicPartition{p}
	resp.Topics = append(resp.Topics, topic)
	for _, voter := range q.Voters {
		node, at := kmsg.NewDescribeQuorumResponseNode(), kmsg.NewDescribeQuorumResponseNodeListener()
		at.Name, at.Host, at.Port = "CONTROLLER", voter.Host, voter.Port
		if node.NodeID = voter.ID; voter.Port > 0 {
			node.Listeners = append(node.Listeners, at)
		}
		resp.Nodes = append(resp.Nodes, node)
	}
	return resp
}

// heartbeat refuses each, as a controller does for brokers that it does not know.
func (q *Controllers) heartbeat(kmsg.Request) kmsg.Response {
	resp := kmsg.NewPtrBrokerHeartbeatResponse()
	if resp.ErrorCode = kerr.StaleBrokerEpoch.Code; q.Loading {
		resp.ErrorCode = kerr.NotController.Code
	}
	return resp
}

func rows(replicas []Replica) (states []kmsg.DescribeQuorumResponseTopicPartitionReplicaState) {
	now := leaderTime()
	for _, r := range replicas {
		state := kmsg.NewDescribeQuorumResponseTopicPartitionReplicaState()
		state.ReplicaID, state.ReplicaDirectoryID, state.LogEndOffset = r.ID, r.Disk, -1
		if r.Behind >= 0 {
			state.LastFetchTimestamp, state.LastCaughtUpTimestamp, state.LogEndOffset = now, now-r.Behind, end-r.Behind
		}
		states = append(states, state)
	}
	return states
}

func (q *Controllers) nodes(req kmsg.Request) kmsg.Response {
	resp := kmsg.NewPtrDescribeClusterResponse()
	resp.ClusterID = q.ClusterID
	if req.(*kmsg.DescribeClusterRequest).EndpointType == 2 {
		for _, voter := range q.Voters {
			node := kmsg.NewDescribeClusterResponseBroker()
			node.NodeID, node.Host, node.Port = voter.ID, voter.Host, int32(voter.Port)
			resp.Brokers, resp.ControllerID = append(resp.Brokers, node), q.Voters[0].ID
		}
		return resp
	}
	for _, id := range q.Brokers {
		broker := kmsg.NewDescribeClusterResponseBroker()
		broker.NodeID = id
		resp.Brokers = append(resp.Brokers, broker)
	}
	return resp
}

// static reports whether the voters are fixed by the configuration.
func (q *Controllers) static() bool { return q.Voters[0].Disk == [16]byte{} }

// upgrade gives the voters of a static quorum their directory IDs.
func (q *Controllers) upgrade(kmsg.Request) kmsg.Response {
	for i := range q.Voters {
		q.Voters[i].Disk = [16]byte{'a' + byte(i)}
	}
	return kmsg.NewPtrUpdateFeaturesResponse()
}

func (q *Controllers) add(req kmsg.Request) kmsg.Response {
	add, resp := req.(*kmsg.AddRaftVoterRequest), kmsg.NewPtrAddRaftVoterResponse()
	running := slices.IndexFunc(q.Observers, func(r Replica) bool { return r.ID == add.VoterID && r.Disk == add.VoterDirectoryID })
	switch {
	case q.static():
		resp.ErrorCode = kerr.UnsupportedVersion.Code
	case slices.ContainsFunc(q.Voters, func(r Replica) bool { return r.ID == add.VoterID }):
		resp.ErrorCode = kerr.DuplicateVoter.Code
	case running < 0:
		resp.ErrorCode = kerr.RequestTimedOut.Code
	default:
		voter := q.Observers[running]
		voter.Host, voter.Port = add.Listeners[0].Host, add.Listeners[0].Port
		q.Voters, q.Observers = append(q.Voters, voter), slices.Delete(slices.Clone(q.Observers), running, running+1)
	}
	return resp
}

func (q *Controllers) remove(req kmsg.Request) kmsg.Response {
	remove, resp := req.(*kmsg.RemoveRaftVoterRequest), kmsg.NewPtrRemoveRaftVoterResponse()
	voter := slices.IndexFunc(q.Voters, func(r Replica) bool { return r.ID == remove.VoterID && r.Disk == remove.VoterDirectoryID })
	switch {
	case q.static():
		resp.ErrorCode = kerr.UnsupportedVersion.Code
	case voter < 0:
		resp.ErrorCode = kerr.VoterNotFound.Code
	default:
		q.Observers, q.Voters = append(slices.Clone(q.Observers), q.Voters[voter]), slices.Delete(slices.Clone(q.Voters), voter, voter+1)
	}
	return resp
}

// unregister deletes a registration. A loading leader refuses one request and is then active.
func (q *Controllers) unregister(req kmsg.Request) kmsg.Response {
	id := req.(*kmsg.UnregisterControllerRequest).ControllerID
	resp := kmsg.NewPtrUnregisterControllerResponse()
	registration := slices.Index(q.Registered, id)
	switch {
	case q.Loading:
		q.Loading = false
		resp.ErrorCode = kerr.NotController.Code
	case registration < 0:
		resp.ErrorCode = kerr.ControllerIDNotRegistered.Code
	default:
		q.Registered = slices.Delete(slices.Clone(q.Registered), registration, registration+1)
	}
	return resp
}
