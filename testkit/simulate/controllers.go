package simulate

import (
	"net"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The state of the leader that [Controllers] reports.
const (
	leaderEndOffset = 90_000
	leaderEpoch     = 7
)

// unknownOffset stands for an offset that the leader does not know.
const unknownOffset = -1

// controllerEndpointType is the EndpointType of a DescribeCluster request for controllers.
const controllerEndpointType = 2

// Replica is a controller or broker that replicates the metadata log.
type Replica struct {
	ID int32
	// DirectoryID is the directory ID. It is zero in a static quorum.
	DirectoryID [16]byte
	// Lag is how far the replica is behind the leader. The same number is reported as
	// milliseconds and as records. It is -1 if the replica has never fetched.
	Lag int64
	// Host and Port are the endpoint of a voter.
	Host string
	Port uint16
}

// Controllers is a fake listener of a running cluster that describes and changes the
// controller quorum. Once it is serving, access its fields only inside [Do].
type Controllers struct {
	// Resigns makes the server a follower after its first DescribeQuorum response.
	Resigns bool
	// IsCutOff makes a follower list the voters without naming a leader.
	IsCutOff bool

	ClusterID string
	// Leader is the leader's node ID, or 0 to respond as a controller that is not the leader.
	Leader        int32
	HighWatermark int64
	Voters        []Replica
	Observers     []Replica
	// Brokers are the IDs of the unfenced brokers. If it is nil, [Controllers.Serve]
	// imitates a controller listener, and otherwise a broker listener.
	Brokers []int32
	// BrokerID is the ID under which a broker listener describes its configuration. If it is 0,
	// DescribeConfigs requests are rejected as unauthorized.
	BrokerID int32
	// MaxMetadataVersion is the highest metadata.version that the server supports, or 0 if unspecified.
	MaxMetadataVersion int16
	// Silent drops DescribeQuorum requests, like a broker with no leader to forward them to.
	Silent bool
	// Denied rejects DescribeQuorum requests as unauthorized.
	Denied bool
	// Loading imitates a leader that has been elected but is still replaying its log.
	Loading bool
	// Registered are the IDs of the registered controllers. If it is nil, the server predates
	// Kafka 4.4 and does not support UnregisterController.
	Registered []int32
}

// Serve listens on a new loopback port until the test ends, and returns its HOST:PORT.
func (c *Controllers) Serve(t testing.TB) (address string) {
	t.Helper()
	return c.ServeAs(t, c.Brokers != nil)
}

// ServeAs is like [Controllers.Serve], but the caller chooses between a broker listener
// and a controller listener. Several listeners can share the state in c.
func (c *Controllers) ServeAs(t testing.TB, isBroker bool) (address string) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })

	go c.newServer(isBroker).Serve(listener)
	return listener.Addr().String()
}

// newServer returns the handlers of a broker listener or a controller listener.
func (c *Controllers) newServer(isBroker bool) Server {
	server := Server{
		int16(kmsg.DescribeQuorum):  c.describeQuorum,
		int16(kmsg.DescribeCluster): c.describeCluster,
		int16(kmsg.AddRaftVoter):    c.addVoter,
		int16(kmsg.RemoveRaftVoter): c.removeVoter,
		int16(kmsg.UpdateFeatures):  c.updateFeatures,
	}
	if c.Registered != nil {
		server[int16(kmsg.UnregisterController)] = c.unregisterController
	}

	// Clients tell the two kinds of listener apart by the advertised APIs. Metadata only has
	// to be advertised, so its handler closes the connection.
	if isBroker {
		server[int16(kmsg.Metadata)] = func(kmsg.Request) kmsg.Response { return nil }
		server[int16(kmsg.DescribeConfigs)] = c.describeNodeID
	} else {
		server[int16(kmsg.BrokerHeartbeat)] = c.brokerHeartbeat
	}

	// ApiVersions comes last, because its response lists the handlers that were added above.
	versions := c.apiVersions(server)
	server[int16(kmsg.ApiVersions)] = func(kmsg.Request) kmsg.Response { return versions }
	return server
}

// apiVersions returns a response that advertises the handlers of server and the supported
// metadata.version.
func (c *Controllers) apiVersions(server Server) *kmsg.ApiVersionsResponse {
	feature := kmsg.NewApiVersionsResponseSupportedFeature()
	feature.Name = "metadata.version"
	feature.MaxVersion = c.MaxMetadataVersion

	resp := server.apiVersions()
	resp.FinalizedFeaturesEpoch = leaderEndOffset
	resp.SupportedFeatures = append(resp.SupportedFeatures, feature)
	return resp
}

// leaderTime returns the time by the leader's clock, in milliseconds. It is the real time,
// because "kraftctl doctor" would report any other time as clock skew.
func leaderTime() int64 {
	return time.Now().UnixMilli() //nolint:forbidigo // a simulated server has no caller to pass a clock
}

// describeQuorum reports the leader, the voters and the observers. If c.Silent is set, it
// returns nil, which closes the connection.
func (c *Controllers) describeQuorum(kmsg.Request) kmsg.Response {
	if c.Silent {
		return nil
	}
	resp := kmsg.NewPtrDescribeQuorumResponse()
	if c.Denied {
		resp.ErrorCode = kerr.ClusterAuthorizationFailed.Code
		return resp
	}

	partition := kmsg.NewDescribeQuorumResponseTopicPartition()
	partition.LeaderID = c.Leader
	partition.LeaderEpoch = leaderEpoch
	partition.HighWatermark = c.HighWatermark
	partition.CurrentVoters = replicaStates(c.Voters)
	partition.Observers = replicaStates(c.Observers)
	if c.Leader == 0 {
		partition.ErrorCode = kerr.NotLeaderForPartition.Code
	}
	resp.Topics = quorumTopics(partition)
	if c.Resigns {
		c.Leader = 0
	}

	for _, voter := range c.Voters {
		resp.Nodes = append(resp.Nodes, quorumNode(voter.ID, voter.Host, voter.Port))
	}
	return resp
}

// quorumTopics returns the topics of a DescribeQuorum response for the metadata partition.
func quorumTopics(partition kmsg.DescribeQuorumResponseTopicPartition) []kmsg.DescribeQuorumResponseTopic {
	topic := kmsg.NewDescribeQuorumResponseTopic()
	topic.Topic = "__cluster_metadata"
	topic.Partitions = append(topic.Partitions, partition)
	return []kmsg.DescribeQuorumResponseTopic{topic}
}

// quorumNode returns a node of a DescribeQuorum response. It has no listener if port is 0.
func quorumNode(id int32, host string, port uint16) kmsg.DescribeQuorumResponseNode {
	node := kmsg.NewDescribeQuorumResponseNode()
	node.NodeID = id
	if port > 0 {
		listener := kmsg.NewDescribeQuorumResponseNodeListener()
		listener.Name = "CONTROLLER"
		listener.Host = host
		listener.Port = port
		node.Listeners = append(node.Listeners, listener)
	}
	return node
}

// replicaStates returns the leader's view of how far each replica has fetched.
func replicaStates(replicas []Replica) []kmsg.DescribeQuorumResponseTopicPartitionReplicaState {
	now := leaderTime()
	var states []kmsg.DescribeQuorumResponseTopicPartitionReplicaState
	for _, replica := range replicas {
		state := kmsg.NewDescribeQuorumResponseTopicPartitionReplicaState()
		state.ReplicaID = replica.ID
		state.ReplicaDirectoryID = replica.DirectoryID
		state.LogEndOffset = unknownOffset
		hasFetched := replica.Lag >= 0
		if hasFetched {
			state.LastFetchTimestamp = now
			state.LastCaughtUpTimestamp = now - replica.Lag
			state.LogEndOffset = leaderEndOffset - replica.Lag
		}
		states = append(states, state)
	}
	return states
}

// brokerHeartbeat rejects every heartbeat, as a controller does for an unknown broker.
func (c *Controllers) brokerHeartbeat(kmsg.Request) kmsg.Response {
	resp := kmsg.NewPtrBrokerHeartbeatResponse()
	resp.ErrorCode = kerr.StaleBrokerEpoch.Code
	if c.Loading {
		resp.ErrorCode = kerr.NotController.Code
	}
	return resp
}

// describeCluster lists the voters or the brokers, depending on the requested endpoint type.
// A list of voters names the first voter as the controller, whatever c.Leader is.
func (c *Controllers) describeCluster(req kmsg.Request) kmsg.Response {
	resp := kmsg.NewPtrDescribeClusterResponse()
	resp.ClusterID = c.ClusterID

	if req.(*kmsg.DescribeClusterRequest).EndpointType != controllerEndpointType {
		for _, id := range c.Brokers {
			node := kmsg.NewDescribeClusterResponseBroker()
			node.NodeID = id
			resp.Brokers = append(resp.Brokers, node)
		}
		return resp
	}

	for _, voter := range c.Voters {
		node := kmsg.NewDescribeClusterResponseBroker()
		node.NodeID = voter.ID
		node.Host = voter.Host
		node.Port = int32(voter.Port)
		resp.Brokers = append(resp.Brokers, node)
	}
	if len(c.Voters) > 0 && !c.IsCutOff {
		resp.ControllerID = c.Voters[0].ID
	}
	return resp
}

// describeNodeID answers a DescribeConfigs request with node.id. Like a real broker, it rejects
// the IDs of other brokers as invalid.
func (c *Controllers) describeNodeID(req kmsg.Request) kmsg.Response {
	resp := kmsg.NewPtrDescribeConfigsResponse()
	for _, requested := range req.(*kmsg.DescribeConfigsRequest).Resources {
		resource := kmsg.NewDescribeConfigsResponseResource()
		switch {
		case c.BrokerID == 0:
			resource.ErrorCode = kerr.ClusterAuthorizationFailed.Code
		case requested.ResourceName != strconv.Itoa(int(c.BrokerID)):
			resource.ErrorCode = kerr.InvalidRequest.Code
		default:
			entry := kmsg.NewDescribeConfigsResponseResourceConfig()
			entry.Name = "node.id"
			entry.Value = &requested.ResourceName
			resource.Configs = append(resource.Configs, entry)
		}
		resp.Resources = append(resp.Resources, resource)
	}
	return resp
}

// isStatic reports whether the voters are fixed by the configuration, in which case they
// have no directory IDs. There must be at least one voter.
func (c *Controllers) isStatic() bool {
	return c.Voters[0].DirectoryID == [16]byte{}
}

// updateFeatures treats every request as an upgrade to a dynamic quorum, which assigns
// directory IDs to the voters.
func (c *Controllers) updateFeatures(kmsg.Request) kmsg.Response {
	for i := range c.Voters {
		c.Voters[i].DirectoryID = [16]byte{'a' + byte(i)} // arbitrary, but distinct and not zero
	}
	return kmsg.NewPtrUpdateFeaturesResponse()
}

// addVoter promotes an observer. The request times out if no such observer is fetching.
func (c *Controllers) addVoter(request kmsg.Request) kmsg.Response {
	req := request.(*kmsg.AddRaftVoterRequest)
	isVoter := slices.ContainsFunc(c.Voters, func(r Replica) bool { return r.ID == req.VoterID })
	index := indexOfReplica(c.Observers, req.VoterID, req.VoterDirectoryID)

	resp := kmsg.NewPtrAddRaftVoterResponse()
	switch {
	case c.isStatic():
		resp.ErrorCode = kerr.UnsupportedVersion.Code
	case isVoter:
		resp.ErrorCode = kerr.DuplicateVoter.Code
	case index < 0:
		resp.ErrorCode = kerr.RequestTimedOut.Code
	default:
		voter := c.Observers[index]
		voter.Host = req.Listeners[0].Host
		voter.Port = req.Listeners[0].Port
		c.Voters = append(c.Voters, voter)
		c.Observers = withoutIndex(c.Observers, index)
	}
	return resp
}

// removeVoter demotes a voter to an observer.
func (c *Controllers) removeVoter(request kmsg.Request) kmsg.Response {
	req := request.(*kmsg.RemoveRaftVoterRequest)
	index := indexOfReplica(c.Voters, req.VoterID, req.VoterDirectoryID)

	resp := kmsg.NewPtrRemoveRaftVoterResponse()
	switch {
	case c.isStatic():
		resp.ErrorCode = kerr.UnsupportedVersion.Code
	case index < 0:
		resp.ErrorCode = kerr.VoterNotFound.Code
	default:
		c.Observers = append(slices.Clone(c.Observers), c.Voters[index])
		c.Voters = withoutIndex(c.Voters, index)
	}
	return resp
}

// unregisterController deletes a registration. A loading leader rejects one request and
// then becomes active.
func (c *Controllers) unregisterController(request kmsg.Request) kmsg.Response {
	req := request.(*kmsg.UnregisterControllerRequest)
	index := slices.Index(c.Registered, req.ControllerID)

	resp := kmsg.NewPtrUnregisterControllerResponse()
	switch {
	case c.Loading:
		c.Loading = false
		resp.ErrorCode = kerr.NotController.Code
	case index < 0:
		resp.ErrorCode = kerr.ControllerIDNotRegistered.Code
	default:
		c.Registered = withoutIndex(c.Registered, index)
	}
	return resp
}

func indexOfReplica(replicas []Replica, id int32, directoryID [16]byte) int {
	return slices.IndexFunc(replicas, func(r Replica) bool { return r.ID == id && r.DirectoryID == directoryID })
}

// withoutIndex returns a copy of items without items[i]. Tests may share the original slice.
func withoutIndex[T any](items []T, i int) []T {
	return slices.Delete(slices.Clone(items), i, i+1)
}
