package command_test

import (
	"maps"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// fakeBrokers answers for brokers 4 and 5, whose controller 1 cannot be queried. Topic orders has a
// replica on both brokers, and topic audit only on broker 5.
type fakeBrokers struct {
	conditions []string
	ports      map[int32]int32 // by node ID
	offset     atomic.Int64
}

// serveBrokers implements "brokers [CONDITION...]", which sets $CLUSTER to the address of broker 4.
// The conditions are:
//
//	dead         broker 5 is fenced
//	unreachable  broker 5 refuses connections
//	unroutable   both brokers advertise an address that refuses connections
//	shared       both brokers advertise the address of broker 4
//	stalled      broker 5 fetches the metadata log, but its offset does not advance
//	starting     broker 5 is fenced and refuses connections, but fetches the metadata log
//	cut-off      broker 5 is fenced and does not fetch, but answers with an old offset
//	drained      broker 6 is fenced and stopped, and has no replicas
//	frozen       the metadata offset does not advance
//	no-offset    the brokers report no metadata offset
//	behind       the leader reports that broker 4 has not caught up
//	no-leader    DescribeQuorum times out
//	no-describe  DescribeQuorum is not authorized
//	deny         an ACL hides topic audit
//	prefix       the client may describe only topic orders and the prefix "k"
//	log-dirs     the brokers list their replicas, but none of topic audit
//	offline-dir  the log directory /data of the brokers is offline
//	configs      the brokers describe the topic configurations
//	kafka-3      DescribeCluster cannot list fenced brokers
//	leaderless   DescribeQuorum succeeds, but has no leader
//	firewall     the controller never responds, instead of refusing connections
//	zookeeper    the brokers run in ZooKeeper mode
//	migrating    the brokers report ZkMigrationReady
//	other        the servers are not Apache Kafka
//	KEY=VALUE    the brokers report a setting, or hide the value if it is empty; needs "configs"
//	ID:KEY=VALUE only one broker reports the setting
//	features     the brokers report metadata.version 4.1-IV1 and kraft.version 1
//	groups       the topic __consumer_offsets exists
//	lagging      broker 5 is not in the ISR of topic orders
func serveBrokers(ts *testscript.TestScript, _ bool, args []string) {
	b := &fakeBrokers{conditions: args, ports: map[int32]int32{}}
	b.offset.Store(500)
	server := simulate.Server{
		int16(kmsg.Metadata):        b.metadata,
		int16(kmsg.DescribeCluster): b.describeCluster,
		int16(kmsg.DescribeQuorum):  b.describeQuorum,
		int16(kmsg.DescribeACLs):    b.describeACLs,
	}
	if b.has("log-dirs") {
		server[int16(kmsg.DescribeLogDirs)] = func(kmsg.Request) kmsg.Response {
			return &kmsg.DescribeLogDirsResponse{Dirs: []kmsg.DescribeLogDirsResponseDir{{Dir: "/data"}}}
		}
	}
	if b.has("offline-dir") {
		server[int16(kmsg.DescribeLogDirs)] = func(kmsg.Request) kmsg.Response {
			dir := kmsg.DescribeLogDirsResponseDir{Dir: "/data", ErrorCode: kerr.KafkaStorageError.Code}
			return &kmsg.DescribeLogDirsResponse{Dirs: []kmsg.DescribeLogDirsResponseDir{dir}}
		}
	}
	if b.has("configs") {
		server[int16(kmsg.DescribeConfigs)] = b.describeConfigs
	}
	if b.has("zookeeper") || b.has("other") {
		delete(server, int16(kmsg.DescribeQuorum))
	}
	if b.has("zookeeper") {
		server[int16(kmsg.LeaderAndISR)] = kmsg.Request.ResponseKind
		server[int16(kmsg.UpdateMetadata)] = kmsg.Request.ResponseKind
	}
	server[int16(kmsg.ApiVersions)] = func(kmsg.Request) kmsg.Response { return b.apiVersions(server) }

	listeners := map[int32]net.Listener{}
	for _, id := range []int32{1, 4, 5} {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		ts.Check(err)
		ts.Defer(func() { _ = listener.Close() })
		listeners[id] = listener
		b.ports[id] = int32(listener.Addr().(*net.TCPAddr).Port)
	}
	if !b.has("firewall") {
		b.ports[1] = 1
	}
	if b.has("unreachable") || b.has("unroutable") || b.has("starting") || b.has("dead") {
		b.ports[5] = 2
	}
	if b.has("unroutable") {
		b.ports[4] = 3
	}
	if b.has("shared") {
		b.ports[5] = b.ports[4]
	}

	second := maps.Clone(server)
	if b.has("stalled") || b.has("cut-off") {
		second[int16(kmsg.ApiVersions)] = func(kmsg.Request) kmsg.Response {
			resp := b.apiVersions(server).(*kmsg.ApiVersionsResponse)
			resp.FinalizedFeaturesEpoch = 300
			return resp
		}
	}
	go server.Serve(listeners[4])
	go second.Serve(listeners[5])
	ts.Setenv("CLUSTER", kafka.Scheme+listeners[4].Addr().String())
}

func (b *fakeBrokers) has(condition string) bool { return slices.Contains(b.conditions, condition) }

func (b *fakeBrokers) unfenced() []int32 {
	if b.has("dead") || b.has("starting") || b.has("cut-off") {
		return []int32{4}
	}
	return []int32{4, 5}
}

func (b *fakeBrokers) apiVersions(server simulate.Server) kmsg.Response {
	resp := kmsg.NewPtrApiVersionsResponse()
	for key := range server {
		api := kmsg.ApiVersionsResponseApiKey{ApiKey: key, MaxVersion: kmsg.RequestForKey(key).MaxVersion()}
		if key == int16(kmsg.DescribeCluster) && b.has("kafka-3") {
			api.MaxVersion = 1
		}
		resp.ApiKeys = append(resp.ApiKeys, api)
	}
	if !b.has("frozen") {
		b.offset.Add(1)
	}
	if !b.has("no-offset") {
		resp.FinalizedFeaturesEpoch = b.offset.Load()
	}
	resp.ZkMigrationReady = b.has("migrating")
	if b.has("features") {
		resp.FinalizedFeatures = []kmsg.ApiVersionsResponseFinalizedFeature{
			{Name: "metadata.version", MaxVersionLevel: 27}, {Name: "kraft.version", MaxVersionLevel: 1},
		}
	}
	return resp
}

func (b *fakeBrokers) describeConfigs(req kmsg.Request) kmsg.Response {
	resp := &kmsg.DescribeConfigsResponse{}
	for _, resource := range req.(*kmsg.DescribeConfigsRequest).Resources {
		if resource.ResourceType != kmsg.ConfigResourceTypeBroker {
			continue
		}

		var described kmsg.DescribeConfigsResponseResource
		for _, condition := range b.conditions {
			key, value, isSetting := strings.Cut(strings.TrimPrefix(condition, resource.ResourceName+":"), "=")
			if !isSetting || strings.Contains(key, ":") {
				continue
			}
			entry := kmsg.DescribeConfigsResponseResourceConfig{Name: key}
			if value != "" {
				entry.Value = &value
			}
			entry.ConfigSynonyms = []kmsg.DescribeConfigsResponseResourceConfigConfigSynonym{
				{Name: key, Value: entry.Value, Source: kmsg.ConfigSourceStaticBrokerConfig},
			}
			described.Configs = append(described.Configs, entry)
		}
		resp.Resources = append(resp.Resources, described)
	}
	return resp
}

func (b *fakeBrokers) describeCluster(req kmsg.Request) kmsg.Response {
	listed := b.unfenced()
	if req.(*kmsg.DescribeClusterRequest).IncludeFencedBrokers {
		listed = []int32{4, 5}
		if b.has("drained") {
			listed = append(listed, 6)
		}
	}

	resp := &kmsg.DescribeClusterResponse{ClusterID: "AAAAAAAAQACAAAAAAAAAAg"}
	for _, id := range listed {
		broker := kmsg.DescribeClusterResponseBroker{NodeID: id, Host: "127.0.0.1", Port: b.ports[id]}
		resp.Brokers = append(resp.Brokers, broker)
	}
	return resp
}

func (b *fakeBrokers) metadata(req kmsg.Request) kmsg.Response {
	resp := &kmsg.MetadataResponse{ClusterID: new("AAAAAAAAQACAAAAAAAAAAg")}
	for _, id := range b.unfenced() {
		broker := kmsg.MetadataResponseBroker{NodeID: id, Host: "127.0.0.1", Port: b.ports[id]}
		resp.Brokers = append(resp.Brokers, broker)
	}
	for _, topic := range req.(*kmsg.MetadataRequest).Topics {
		code := kerr.UnknownTopicOrPartition.Code
		if *topic.Topic == "audit" || b.has("prefix") && !strings.HasPrefix(*topic.Topic, "k") {
			code = kerr.TopicAuthorizationFailed.Code
		}
		resp.Topics = append(resp.Topics, kmsg.MetadataResponseTopic{Topic: topic.Topic, ErrorCode: code})
	}
	if len(resp.Topics) > 0 {
		return resp
	}

	add := func(name string, replicas, isr []int32) {
		partition := kmsg.MetadataResponseTopicPartition{Leader: -1, Replicas: replicas, ISR: isr}
		if len(isr) > 0 {
			partition.Leader = isr[0]
		}
		resp.Topics = append(resp.Topics, kmsg.MetadataResponseTopic{
			Topic: &name, TopicID: [16]byte{name[0]}, Partitions: []kmsg.MetadataResponseTopicPartition{partition},
		})
	}
	if b.has("lagging") {
		add("orders", []int32{4, 5}, []int32{4})
	} else {
		add("orders", []int32{4, 5}, b.unfenced())
	}
	if !b.has("deny") && !b.has("prefix") {
		add("audit", []int32{5}, b.unfenced()[1:])
	}
	if b.has("groups") {
		add("__consumer_offsets", []int32{4}, []int32{4})
	}
	return resp
}

func (b *fakeBrokers) describeACLs(kmsg.Request) kmsg.Response {
	if b.has("prefix") {
		return &kmsg.DescribeACLsResponse{Resources: []kmsg.DescribeACLsResponseResource{
			{ResourceName: "k", ResourcePatternType: kmsg.ACLResourcePatternTypePrefixed},
		}}
	}
	return &kmsg.DescribeACLsResponse{Resources: []kmsg.DescribeACLsResponseResource{
		{ResourceName: "audit", ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral},
	}}
}

func (b *fakeBrokers) describeQuorum(kmsg.Request) kmsg.Response {
	switch {
	case b.has("no-leader"):
		return &kmsg.DescribeQuorumResponse{ErrorCode: kerr.RequestTimedOut.Code}
	case b.has("no-describe"):
		return &kmsg.DescribeQuorumResponse{ErrorCode: kerr.ClusterAuthorizationFailed.Code}
	}

	now := time.Now().UnixMilli()
	offset := b.offset.Load()
	fetching := append([]int32{1}, b.unfenced()...)
	if b.has("starting") {
		fetching = append(fetching, 5)
	}

	var replicas []kmsg.DescribeQuorumResponseTopicPartitionReplicaState
	for _, id := range fetching {
		replicas = append(replicas, kmsg.DescribeQuorumResponseTopicPartitionReplicaState{
			ReplicaID: id, LogEndOffset: offset, LastFetchTimestamp: now, LastCaughtUpTimestamp: now,
		})
	}
	if b.has("behind") {
		replicas[1].LastCaughtUpTimestamp -= time.Minute.Milliseconds()
	}

	partitions := []kmsg.DescribeQuorumResponseTopicPartition{
		{LeaderID: 1, LeaderEpoch: 3, HighWatermark: offset, CurrentVoters: replicas[:1], Observers: replicas[1:]},
	}
	if b.has("leaderless") {
		partitions[0].LeaderID = -1
	}
	listeners := []kmsg.DescribeQuorumResponseNodeListener{
		{Name: "CONTROLLER", Host: "127.0.0.1", Port: uint16(b.ports[1])},
	}
	return &kmsg.DescribeQuorumResponse{
		Topics: []kmsg.DescribeQuorumResponseTopic{{Partitions: partitions}},
		Nodes:  []kmsg.DescribeQuorumResponseNode{{NodeID: 1, Listeners: listeners}},
	}
}
