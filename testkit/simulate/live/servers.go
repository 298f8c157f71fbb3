package live

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// Network returns a network with the running nodes. fateOf decides about each request first.
func (c *Cluster) Network(fateOf func(id int32, key kmsg.Key) simulate.Fate) *simulate.Network {
	servers := map[string]simulate.Server{}
	ids := map[string]int32{}
	for _, id := range slices.Concat(Controllers, Brokers) {
		servers[Address(id)] = node{Cluster: c, id: id}.server()
		ids[Address(id)] = id
	}

	return &simulate.Network{Servers: servers, FateOf: func(address string, key kmsg.Key) simulate.Fate {
		var isRunning, answers bool
		simulate.Do(func() {
			c.Advance(currentTime())
			isRunning = c.IsRunning(ids[address])
			answers = c.answers(ids[address], key)
		})
		if !isRunning {
			return simulate.Breaks
		}

		fate := fateOf(ids[address], key)
		if fate == simulate.Answered && !answers {
			return simulate.TimesOut
		}
		return fate
	}}
}

func currentTime() time.Time {
	return time.Now() //nolint:forbidigo // a simulated server has no caller to pass a clock
}

// answers reports whether a running node answers a type of request.
func (c *Cluster) answers(id int32, key kmsg.Key) bool {
	switch {
	case key == simulate.Connect:
		return true
	case slices.Contains(c.Hung, id):
		return false
	case key == kmsg.DescribeQuorum && slices.Contains(Brokers, id): // a broker forwards it
		return !slices.Contains(c.Hung, leaderID)
	case key == kmsg.ListPartitionReassignments: // the active controller waits for its pending records
		return c.commits()
	default:
		return true
	}
}

// node has the handlers of one node.
type node struct {
	*Cluster
	id int32
}

func (n node) isBroker() bool { return slices.Contains(Brokers, n.id) }

func (n node) server() simulate.Server {
	server := simulate.Server{}
	if n.isBroker() {
		maps.Copy(server, n.brokerHandlers())
	} else {
		server = n.quorum.Controller(n.id, tcpAddress(n.id))
		server[int16(kmsg.BrokerHeartbeat)] = n.brokerHeartbeat
	}
	server[int16(kmsg.DescribeCluster)] = n.describeCluster
	server[int16(kmsg.DescribeQuorum)] = n.describeQuorum
	server[int16(kmsg.DescribeConfigs)] = n.describeConfigs
	server[int16(kmsg.ListPartitionReassignments)] = kmsg.Request.ResponseKind
	server[int16(kmsg.ApiVersions)] = func(kmsg.Request) kmsg.Response { return n.apiVersions(server) }
	return server
}

func (n node) apiVersions(server simulate.Server) kmsg.Response {
	resp := &kmsg.ApiVersionsResponse{
		SupportedFeatures: []kmsg.ApiVersionsResponseSupportedFeature{
			{Name: "metadata.version", MinVersion: minMetadataVersion, MaxVersion: metadataVersion},
		},
		FinalizedFeatures: []kmsg.ApiVersionsResponseFinalizedFeature{
			{Name: "metadata.version", MinVersionLevel: metadataVersion, MaxVersionLevel: metadataVersion},
		},
		FinalizedFeaturesEpoch: n.log.Next - 1,
	}
	if offset, isFrozen := n.frozen[n.id]; isFrozen {
		resp.FinalizedFeaturesEpoch = offset
	}
	for key := range server {
		api := kmsg.ApiVersionsResponseApiKey{ApiKey: key, MaxVersion: kmsg.RequestForKey(key).MaxVersion()}
		resp.ApiKeys = append(resp.ApiKeys, api)
	}
	return resp
}

// brokerHeartbeat rejects every heartbeat, as a controller does for an unknown broker.
func (n node) brokerHeartbeat(kmsg.Request) kmsg.Response {
	if n.id != leaderID {
		return &kmsg.BrokerHeartbeatResponse{ErrorCode: kerr.NotController.Code}
	}
	return &kmsg.BrokerHeartbeatResponse{ErrorCode: kerr.StaleBrokerEpoch.Code}
}

func (n node) describeCluster(request kmsg.Request) kmsg.Response {
	req := request.(*kmsg.DescribeClusterRequest)
	resp := &kmsg.DescribeClusterResponse{ClusterID: ClusterID, EndpointType: req.EndpointType, ControllerID: leaderID}
	listed := Controllers
	if n.isBroker() {
		resp.ControllerID = n.id
		listed = sliceutil.Filter(Brokers, func(id int32) bool { return req.IncludeFencedBrokers || n.IsRunning(id) })
	}
	for _, id := range listed {
		resp.Brokers = append(resp.Brokers, kmsg.DescribeClusterResponseBroker{
			NodeID: id, Host: host, Port: int32(port(id)), IsFenced: n.isBroker() && !n.IsRunning(id),
		})
	}
	return resp
}

func (n node) describeQuorum(kmsg.Request) kmsg.Response {
	partition := kmsg.DescribeQuorumResponseTopicPartition{ErrorCode: kerr.NotLeaderForPartition.Code}
	resp := &kmsg.DescribeQuorumResponse{}
	hasLeader := !currentTime().Before(n.ElectionEnds)
	if hasLeader && (n.id == leaderID || n.isBroker()) {
		partition = kmsg.DescribeQuorumResponseTopicPartition{
			LeaderID:      leaderID,
			LeaderEpoch:   n.log.Epoch,
			HighWatermark: n.log.Next,
			CurrentVoters: sliceutil.Map(Controllers, n.replicaState),
			Observers:     sliceutil.Map(sliceutil.Filter(Brokers, n.IsRunning), n.replicaState),
		}
		for _, id := range Controllers {
			listeners := []kmsg.DescribeQuorumResponseNodeListener{{Name: "CONTROLLER", Host: host, Port: port(id)}}
			resp.Nodes = append(resp.Nodes, kmsg.DescribeQuorumResponseNode{NodeID: id, Listeners: listeners})
		}
	}
	resp.Topics = []kmsg.DescribeQuorumResponseTopic{
		{Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumResponseTopicPartition{partition}},
	}
	return resp
}

// replicaState returns the leader's view of a node. A hung broker still fetches the metadata log.
func (c *Cluster) replicaState(id int32) kmsg.DescribeQuorumResponseTopicPartitionReplicaState {
	lastFetch := currentTime()
	end := c.log.Next
	if !c.IsRunning(id) {
		lastFetch = lastFetch.Add(-time.Minute)
		end = c.stopped[id]
	}
	return kmsg.DescribeQuorumResponseTopicPartitionReplicaState{
		ReplicaID:             id,
		LogEndOffset:          end,
		LastFetchTimestamp:    lastFetch.UnixMilli(),
		LastCaughtUpTimestamp: lastFetch.UnixMilli(),
	}
}

// configSource is a set of values from one source.
type configSource struct {
	source kmsg.ConfigSource
	values map[string]string
}

// defaultSettings are those of Kafka's defaults that the commands ask a broker for.
var defaultSettings = map[string]string{
	"min.insync.replicas":                      "1",
	"offsets.topic.replication.factor":         "3",
	"transaction.state.log.replication.factor": "3",
	"transaction.state.log.min.isr":            "2",
	"metadata.max.idle.interval.ms":            "500",
}

func (n node) describeConfigs(request kmsg.Request) kmsg.Response {
	dynamic := n.state().Configs
	resp := &kmsg.DescribeConfigsResponse{}
	for _, resource := range request.(*kmsg.DescribeConfigsRequest).Resources {
		name := resource.ResourceName
		own := dynamic[image.Resource{Type: image.BrokerConfig, Name: name}]
		brokerDefaults := configSource{
			kmsg.ConfigSourceDynamicDefaultBrokerConfig, dynamic[image.Resource{Type: image.BrokerConfig}],
		}

		result := kmsg.DescribeConfigsResponseResource{ResourceType: resource.ResourceType, ResourceName: name}
		switch {
		case resource.ResourceType == kmsg.ConfigResourceTypeTopic:
			const minISR = "min.insync.replicas"
			inherited := cmp.Or(brokerDefaults.values[minISR], n.Settings[minISR], defaultSettings[minISR])
			result.Configs = describeValues(resource.ConfigNames,
				configSource{
					kmsg.ConfigSourceDynamicTopicConfig, dynamic[image.Resource{Type: image.TopicConfig, Name: name}],
				},
				configSource{kmsg.ConfigSourceDefaultConfig, map[string]string{minISR: inherited}})
		case name == "":
			result.Configs = describeValues(resource.ConfigNames, brokerDefaults)
		case name == fmt.Sprint(n.id):
			result.Configs = describeValues(resource.ConfigNames,
				configSource{kmsg.ConfigSourceDynamicBrokerConfig, own},
				brokerDefaults,
				configSource{kmsg.ConfigSourceStaticBrokerConfig, n.fileSettings(n.id)},
				configSource{kmsg.ConfigSourceDefaultConfig, defaultSettings})
		default: // a node describes only itself
			result.ErrorCode = kerr.InvalidRequest.Code
		}
		resp.Resources = append(resp.Resources, result)
	}
	return resp
}

// describeValues describes the given keys, or all keys if there is none. The first source takes precedence.
func describeValues(keys []string, sources ...configSource) []kmsg.DescribeConfigsResponseResourceConfig {
	synonyms := map[string][]kmsg.DescribeConfigsResponseResourceConfigConfigSynonym{}
	for _, from := range sources {
		for key, value := range from.values {
			if len(keys) == 0 || slices.Contains(keys, key) {
				synonyms[key] = append(synonyms[key], kmsg.DescribeConfigsResponseResourceConfigConfigSynonym{
					Name: key, Value: &value, Source: from.source,
				})
			}
		}
	}

	var entries []kmsg.DescribeConfigsResponseResourceConfig
	for _, key := range sliceutil.SortedKeys(synonyms) {
		first := synonyms[key][0]
		entries = append(entries, kmsg.DescribeConfigsResponseResourceConfig{
			Name: key, Value: first.Value, Source: first.Source, ConfigSynonyms: synonyms[key],
		})
	}
	return entries
}
