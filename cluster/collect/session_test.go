package collect

import (
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/cluster/collect/facts"
	"github.com/kraftctl/kraftctl/cluster/remote"
	"github.com/kraftctl/kraftctl/cluster/source"
	"github.com/kraftctl/kraftctl/internal/testkit/simulate"
)

// countingListener counts the connections on which a client has sent data.
type countingListener struct {
	net.Listener
	used atomic.Int32
}

func (l *countingListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	return &countedConn{Conn: conn, count: sync.OnceFunc(func() { l.used.Add(1) })}, err
}

type countedConn struct {
	net.Conn
	count func()
}

func (c *countedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n > 0 {
		c.count()
	}
	return n, err
}

// ignoreRequests reads from each connection, and never answers.
func (l *countingListener) ignoreRequests() {
	for {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		go func() {
			_, _ = io.Copy(io.Discard, conn)
			_ = conn.Close()
		}()
	}
}

// fakeCluster has brokers without topics, whose controllers have no known address.
type fakeCluster struct {
	listeners []*countingListener // by broker ID
	server    simulate.Server

	// These fields are guarded by [simulate.Do].
	offset       int64
	descriptions int // the number of DescribeCluster requests
}

// newFakeCluster starts brokers, of which only the first few answer.
func newFakeCluster(t *testing.T, brokers, answering int) *fakeCluster {
	t.Helper()
	c := &fakeCluster{}
	var described []kmsg.DescribeClusterResponseBroker
	var listed []kmsg.MetadataResponseBroker
	for id := range int32(brokers) {
		listener := &countingListener{Listener: simulate.ListenSilently(t)}
		port := int32(listener.Addr().(*net.TCPAddr).Port)
		c.listeners = append(c.listeners, listener)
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
	for id, listener := range c.listeners {
		if id < answering {
			go c.server.Serve(listener)
		} else {
			go listener.ignoreRequests()
		}
	}
	return c
}

// collect returns the facts that are found through broker 0. Without kinds, it gathers only the state.
func (c *fakeCluster) collect(t *testing.T, needs Needs) *facts.Cluster {
	t.Helper()
	noVariables := func(string) (string, bool) { return "", false }
	opener, end := source.NewOpener(source.Env{Now: time.Now, LookupEnv: noVariables})
	defer end()
	opener.Timeouts.Connect = 2 * time.Second
	needs.Opener = opener
	needs.Now = time.Now

	server := c.listeners[0].Addr().String()
	cluster := &source.Cluster{Address: remote.Scheme + server, Options: remote.Options{Servers: []string{server}}}
	set := &source.Set{Clusters: []*source.Cluster{cluster}}
	if needs.Kinds == 0 {
		return State(t.Context(), set, needs).Clusters[0]
	}
	return Collect(t.Context(), set, needs).Clusters[0]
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
			cluster := newFakeCluster(t, brokers, answering)
			collected := cluster.collect(t, needs)

			for id, listener := range cluster.listeners {
				limit := int32(1)
				if id == 0 {
					limit = 2 // for the requests that it forwards
				}
				if used := listener.used.Load(); used > limit {
					t.Errorf("broker %d got %d connections, want at most %d", id, used, limit)
				}
			}
			simulate.Do(func() {
				if cluster.descriptions != answering {
					t.Errorf("got %d DescribeCluster requests, want %d", cluster.descriptions, answering)
				}
			})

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
	cluster := newFakeCluster(t, 1, 1)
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
