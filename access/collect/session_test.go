package collect

import (
	"context"
	"net"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// countedConn calls count when the client sends data.
type countedConn struct {
	net.Conn
	count func()
}

func (c countedConn) Write(p []byte) (int, error) {
	c.count()
	return c.Conn.Write(p)
}

// fakeCluster has brokers without topics, whose controllers have no known address.
type fakeCluster struct {
	addresses []string // by broker ID
	server    simulate.Server
	network   simulate.Network

	// These fields are guarded by [simulate.Do].
	offset       int64
	descriptions int            // the number of DescribeCluster requests
	connections  map[string]int // by address; only those on which the client has sent data
}

// newFakeCluster returns brokers, of which only the first few answer.
func newFakeCluster(brokers, answering int) *fakeCluster {
	c := &fakeCluster{connections: map[string]int{}}
	var described []kmsg.DescribeClusterResponseBroker
	var listed []kmsg.MetadataResponseBroker
	for id := range int32(brokers) {
		port := 19092 + id
		c.addresses = append(c.addresses, kafka.Server("127.0.0.1", port))
		described = append(described, kmsg.DescribeClusterResponseBroker{NodeID: id, Host: "127.0.0.1", Port: port})
		listed = append(listed, kmsg.MetadataResponseBroker{NodeID: id, Host: "127.0.0.1", Port: port})
	}

	c.server = simulate.Server{
		int16(kmsg.Metadata): func(kmsg.Request) kmsg.Response { return &kmsg.MetadataResponse{Brokers: listed} },
		int16(kmsg.DescribeCluster): func(kmsg.Request) kmsg.Response {
			c.descriptions++
			return &kmsg.DescribeClusterResponse{Brokers: described}
		},
		int16(kmsg.DescribeQuorum): func(kmsg.Request) kmsg.Response {
			c.offset++
			voters := []kmsg.DescribeQuorumResponseTopicPartitionReplicaState{{ReplicaID: 1000, LogEndOffset: c.offset}}
			partitions := []kmsg.DescribeQuorumResponseTopicPartition{
				{LeaderID: 1000, HighWatermark: c.offset, CurrentVoters: voters},
			}
			return &kmsg.DescribeQuorumResponse{Topics: []kmsg.DescribeQuorumResponseTopic{{Partitions: partitions}}}
		},
		int16(kmsg.ApiVersions): func(kmsg.Request) kmsg.Response {
			c.offset++
			resp := &kmsg.ApiVersionsResponse{FinalizedFeaturesEpoch: c.offset}
			for key := range c.server {
				api := kmsg.ApiVersionsResponseApiKey{ApiKey: key, MaxVersion: kmsg.RequestForKey(key).MaxVersion()}
				resp.ApiKeys = append(resp.ApiKeys, api)
			}
			return resp
		},
	}
	c.network.Servers = map[string]simulate.Server{}
	for _, address := range c.addresses {
		c.network.Servers[address] = c.server
	}
	c.network.FateOf = func(address string, key kmsg.Key) simulate.Fate {
		if key == simulate.Connect || slices.Contains(c.addresses[:answering], address) {
			return simulate.Answered
		}
		return simulate.TimesOut
	}
	return c
}

func (c *fakeCluster) dial(ctx context.Context, address string) (net.Conn, error) {
	conn, err := c.network.Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	count := func() { simulate.Do(func() { c.connections[address]++ }) }
	return countedConn{Conn: conn, count: sync.OnceFunc(count)}, nil
}

// collect returns the facts that are found through broker 0, on a fake clock. Without kinds, it gathers
// only the state.
func (c *fakeCluster) collect(t *testing.T, needs Needs) (collected *facts.Cluster) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		defer time.Sleep(time.Hour) // the abandoned requests end
		defer c.network.Close()

		noVariables := func(string) (string, bool) { return "", false }
		opener, end := source.NewOpener(source.Env{Now: time.Now, LookupEnv: noVariables, Network: c.dial})
		defer end()
		needs.Opener = opener
		needs.Now = time.Now

		options := kafka.Options{Servers: []string{c.addresses[0]}}
		set := &source.Set{Clusters: []*source.Cluster{{Address: kafka.Scheme + c.addresses[0], Options: options}}}
		if needs.Kinds == 0 {
			collected = State(t.Context(), set, needs).Clusters[0]
		} else {
			collected = Collect(t.Context(), set, needs).Clusters[0]
		}
	})
	return collected
}

// A silent broker with only one connection has cost only one timeout.
func TestCollectConnectsOnceToEachBroker(t *testing.T) {
	const (
		brokers   = 100
		answering = 3
	)
	for name, needs := range map[string]Needs{"status": {}, "doctor": {Kinds: facts.RunningKinds}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cluster := newFakeCluster(brokers, answering)
			collected := cluster.collect(t, needs)

			for id, address := range cluster.addresses {
				limit := 1
				if id == 0 {
					limit = 2 // for the requests that it forwards
				}
				if used := cluster.connections[address]; used > limit {
					t.Errorf("broker %d got %d connections, want at most %d", id, used, limit)
				}
			}
			if cluster.descriptions != answering {
				t.Errorf("got %d DescribeCluster requests, want %d", cluster.descriptions, answering)
			}

			if len(collected.Contacts) != brokers {
				t.Fatalf("got %d contacts, want %d", len(collected.Contacts), brokers)
			}
			for _, contact := range collected.Contacts {
				isSilent := contact.Failure != nil && contact.Failure.Cause == facts.NoAnswer
				if want := contact.NodeID >= answering; isSilent != want {
					t.Errorf("broker %d has the failure %v, want no answer: %t", contact.NodeID, contact.Failure, want)
				}
			}
		})
	}
}

func TestBrokenTestForHiddenTopicsIsReported(t *testing.T) {
	cluster := newFakeCluster(1, 1)
	simulate.Do(func() {
		cluster.server[int16(kmsg.DescribeACLs)] = func(kmsg.Request) kmsg.Response { return nil }
		cluster.server[int16(kmsg.DescribeLogDirs)] = func(kmsg.Request) kmsg.Response {
			return &kmsg.DescribeLogDirsResponse{Dirs: []kmsg.DescribeLogDirsResponseDir{{Dir: "/data"}}}
		}
	})

	view := cluster.collect(t, Needs{}).BrokerView
	if view == nil || view.Filtered == nil || view.Filtered.Cause != facts.NoAnswer {
		t.Errorf("BrokerView = %+v, want Filtered with the cause %s", view, facts.NoAnswer)
	}
}
