package kafka_test

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// The tests in this file run on the fake clock of package synctest, so their times are exact.

const (
	distantBroker = "broker:9092"
	timeout       = kafka.DefaultTimeout
)

// network simulates a broker behind a slow link. Its fields may change while no request is pending.
type network struct {
	roundTrip time.Duration
	ignored   map[kmsg.Key]bool        // a request of these types blocks its connection
	closing   map[kmsg.Key]bool        // a request of these types makes the broker close its connection
	dialTime  map[string]time.Duration // replaces roundTrip for a connection to a server

	session *kafka.Session

	mu       sync.Mutex
	conns    []net.Conn // the server's ends
	requests map[kmsg.Key]int
}

// simulateNetwork calls test with a network and a session.
func simulateNetwork(t *testing.T, roundTrip time.Duration, test func(*testing.T, *network)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		n := &network{roundTrip: roundTrip, requests: map[kmsg.Key]int{}}
		n.session = kafka.NewSession(timeout, time.Now)
		defer time.Sleep(time.Hour) // lets the packets in flight arrive
		defer n.session.Close()
		test(t, n)
	})
}

// connect returns a new client of the session.
func (n *network) connect(t *testing.T) *kafka.Cluster {
	t.Helper()
	cluster, err := kafka.Connect(kafka.Options{Servers: []string{distantBroker}, Session: n.session, Dial: n.dial})
	must(t, err)
	return cluster
}

func (n *network) dial(ctx context.Context, server string) (net.Conn, error) {
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-time.After(max(n.roundTrip, n.dialTime[server])):
	}

	client, near := net.Pipe()
	far, broker := net.Pipe()
	n.mu.Lock()
	n.conns = append(n.conns, near)
	n.mu.Unlock()

	go n.carryRequests(near, far)
	go func() {
		_, _ = io.Copy(near, far)
		_ = near.Close()
	}()
	go brokerServer().Serve(&singleListener{conn: broker})
	return client, nil
}

// carryRequests delays each request by one round trip, regardless of the requests before it.
func (n *network) carryRequests(near, far net.Conn) {
	type packet struct {
		due  time.Time
		data []byte
	}
	inFlight := make(chan packet, 100)
	defer close(inFlight)
	go func() {
		defer far.Close()
		for p := range inFlight {
			time.Sleep(time.Until(p.due))
			_, _ = far.Write(p.data)
		}
	}()

	for isBlocked := false; ; {
		data := make([]byte, 1<<16)
		size, err := near.Read(data) // a pipe keeps the boundaries of the writes
		if err != nil {
			return
		}
		key := kmsg.Key(binary.BigEndian.Uint16(data[4:]))
		n.mu.Lock()
		n.requests[key]++
		n.mu.Unlock()

		if n.closing[key] {
			time.AfterFunc(n.roundTrip, func() { _ = near.Close() })
		}
		isBlocked = isBlocked || n.ignored[key] || n.closing[key]
		if !isBlocked {
			inFlight <- packet{due: time.Now().Add(n.roundTrip), data: data[:size]}
		}
	}
}

// singleListener accepts one connection.
type singleListener struct {
	net.Listener
	conn net.Conn
}

func (l *singleListener) Accept() (net.Conn, error) {
	conn := l.conn
	if conn == nil {
		return nil, net.ErrClosed
	}
	l.conn = nil
	return conn, nil
}

func brokerServer() simulate.Server {
	empty := func(req kmsg.Request) kmsg.Response { return req.ResponseKind() }
	return simulate.Server{
		int16(kmsg.Metadata):        empty,
		int16(kmsg.DescribeCluster): empty,
		int16(kmsg.DescribeConfigs): empty,
		int16(kmsg.DescribeQuorum):  empty,
		int16(kmsg.DescribeTopicPartitions): func(kmsg.Request) kmsg.Response {
			return &kmsg.DescribeTopicPartitionsResponse{NextCursor: &kmsg.DescribeTopicPartitionsResponseNextCursor{}}
		},
	}
}

func listBrokers(t *testing.T, n *network) error {
	t.Helper()
	_, err := n.connect(t).ListBrokers(t.Context(), distantBroker)
	return err
}

func describeCluster(t *testing.T, n *network) error {
	t.Helper()
	_, err := n.connect(t).DescribeCluster(t.Context(), distantBroker)
	return err
}

func checkElapsed(t *testing.T, start time.Time, want time.Duration) {
	t.Helper()
	if got := time.Since(start); got != want {
		t.Errorf("took %v, want %v", got, want)
	}
}

func TestSessionSharesConnectionAndAnswers(t *testing.T) {
	simulateNetwork(t, time.Second, func(t *testing.T, n *network) {
		start := time.Now()
		var group sync.WaitGroup
		for range 5 {
			group.Go(func() { checkError(t, listBrokers(t, n), "") })
			group.Go(func() { checkError(t, describeCluster(t, n), "") })
		}
		group.Wait()
		_, _, err := n.connect(t).RegisteredBrokers(t.Context(), distantBroker)
		must(t, err)

		checkElapsed(t, start, 3*time.Second) // TCP, ApiVersions, and all other requests together
		if len(n.conns) != 1 || n.requests[kmsg.ApiVersions] != 1 || n.requests[kmsg.DescribeCluster] != 1 {
			t.Errorf("got %d connections and the requests %v, want no repetition", len(n.conns), n.requests)
		}
	})
}

func TestTopicConfigsArePipelined(t *testing.T) {
	simulateNetwork(t, time.Second, func(t *testing.T, n *network) {
		start := time.Now()
		_, err := n.connect(t).TopicConfigs(t.Context(), distantBroker, make([]string, 2000), nil)
		must(t, err)
		checkElapsed(t, start, 3*time.Second)
	})
}

func TestTimeoutLimitsOneResponse(t *testing.T) {
	simulateNetwork(t, timeout-time.Millisecond, func(t *testing.T, n *network) {
		for range 5 {
			must(t, listBrokers(t, n))
		}
	})
}

func TestSessionEndsAlthoughEachResponseIsInTime(t *testing.T) {
	simulateNetwork(t, timeout-time.Millisecond, func(t *testing.T, n *network) {
		time.Sleep(time.Hour) // reading disks, for example, does not count

		start := time.Now()
		_, err := n.connect(t).EligibleLeaders(t.Context(), distantBroker, []string{"endless"})
		checkElapsed(t, start, kafka.SessionTimeouts*timeout)
		for _, err := range []error{err, listBrokers(t, n), n.connect(t).Probe(t.Context(), "other:9092")} {
			if !kafka.IsLate(err) || !kafka.IsUnanswered(err) || kafka.IsUnreachable(err) {
				t.Errorf("got error %v, want a late request", err)
			}
		}
	})
}

func TestSessionEndsAlthoughResponseTrickles(t *testing.T) {
	simulateNetwork(t, 0, func(t *testing.T, n *network) {
		trickle := func(server net.Conn) {
			defer server.Close()
			versions := kmsg.ApiVersionsResponse{Version: 3}
			versions.ApiKeys = []kmsg.ApiVersionsResponseApiKey{{ApiKey: int16(kmsg.Metadata), MaxVersion: 12}}
			body := versions.AppendTo([]byte{0, 0, 0, 0})

			go func() { _, _ = io.Copy(io.Discard, server) }()
			_, _ = server.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...))
			_, err := server.Write([]byte{3, 0, 0, 0, 0, 0, 0, 1}) // announces 48 MiB
			for err == nil {
				time.Sleep(timeout - time.Millisecond)
				_, err = server.Write(make([]byte, 64<<10))
			}
		}
		dial := func(context.Context, string) (net.Conn, error) {
			client, server := net.Pipe()
			go trickle(server)
			return client, nil
		}
		cluster, err := kafka.Connect(kafka.Options{Servers: []string{distantBroker}, Session: n.session, Dial: dial})
		must(t, err)

		start := time.Now()
		if _, err := cluster.Metadata(t.Context(), distantBroker); !kafka.IsLate(err) {
			t.Errorf("got error %v, want a late request", err)
		}
		checkElapsed(t, start, kafka.SessionTimeouts*timeout)
	})
}

func TestSessionWaitsOnceForSilentServer(t *testing.T) {
	tests := map[string]func(*network){
		"firewall":       func(n *network) { n.dialTime = map[string]time.Duration{distantBroker: time.Hour} },
		"frozen process": func(n *network) { n.ignored = map[kmsg.Key]bool{kmsg.ApiVersions: true} },
		"stuck threads": func(n *network) {
			n.ignored = map[kmsg.Key]bool{kmsg.Metadata: true, kmsg.DescribeCluster: true, kmsg.DescribeQuorum: true}
		},
	}
	for name, silence := range tests {
		t.Run(name, func(t *testing.T) {
			simulateNetwork(t, 0, func(t *testing.T, n *network) {
				silence(n)
				start := time.Now()
				_, quorumErr := n.connect(t).DescribeQuorum(t.Context(), distantBroker)
				errs := []error{quorumErr, describeCluster(t, n), listBrokers(t, n), describeCluster(t, n)}
				for _, err := range errs {
					if !kafka.IsUnanswered(err) {
						t.Errorf("got error %v, want an unanswered request", err)
					}
				}
				_ = n.connect(t).Probe(t.Context(), distantBroker)

				// The second look waits only for a moment.
				n.session.Refresh()
				if err := describeCluster(t, n); !kafka.IsUnanswered(err) {
					t.Errorf("after Refresh, got error %v, want an unanswered request", err)
				}
				if elapsed := time.Since(start); elapsed > timeout*3/2 {
					t.Errorf("took %v, want little more than %v", elapsed, timeout)
				}
			})
		})
	}
}

func TestForwardedRequestBlocksNoOthers(t *testing.T) {
	simulateNetwork(t, 0, func(t *testing.T, n *network) {
		n.ignored = map[kmsg.Key]bool{kmsg.DescribeQuorum: true}
		var group sync.WaitGroup
		group.Go(func() {
			_, err := n.connect(t).DescribeQuorum(t.Context(), distantBroker)
			checkError(t, err, "did not respond within 5s")
		})
		synctest.Wait()

		start := time.Now()
		must(t, listBrokers(t, n))
		checkElapsed(t, start, 0)
		group.Wait()
		must(t, listBrokers(t, n))
	})
}

func TestSecondLookNoticesChanges(t *testing.T) {
	simulateNetwork(t, time.Millisecond, func(t *testing.T, n *network) {
		n.ignored = map[kmsg.Key]bool{kmsg.DescribeCluster: true}
		checkError(t, describeCluster(t, n), "did not respond")

		synctest.Wait()
		n.ignored = nil
		n.session.Refresh()
		checkError(t, describeCluster(t, n), "") // recovered

		stop := func() {
			for _, conn := range n.conns {
				_ = conn.Close()
			}
			n.session.Refresh()
		}
		stop()
		checkError(t, describeCluster(t, n), "") // restarted

		n.dialTime = map[string]time.Duration{distantBroker: time.Hour}
		stop()
		if err := describeCluster(t, n); !kafka.IsUnreachable(err) {
			t.Errorf("after the broker has died, got error %v, want an unreachable server", err)
		}
	})
}

func TestIgnoresConnections(t *testing.T) {
	tests := []struct {
		name                string
		roundTrip, dialTime time.Duration
		wantIgnored         bool
		wantElapsed         time.Duration
	}{
		{"nearby", time.Millisecond, 100 * time.Millisecond, false, 100 * time.Millisecond},
		{"nearby firewall", time.Millisecond, time.Hour, true, 600 * time.Millisecond},
		{"distant, with a name lookup", time.Second, 2 * time.Second, false, 2 * time.Second},
		{"distant firewall", time.Second, time.Hour, true, 3 * time.Second},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			simulateNetwork(t, tt.roundTrip, func(t *testing.T, n *network) {
				const controller = "controller:9093"
				n.dialTime = map[string]time.Duration{controller: tt.dialTime}
				must(t, describeCluster(t, n))

				start := time.Now()
				if got := n.connect(t).IgnoresConnections([]string{controller}); got != tt.wantIgnored {
					t.Errorf("IgnoresConnections() = %t, want %t", got, tt.wantIgnored)
				}
				checkElapsed(t, start, tt.wantElapsed)
			})
		})
	}
}

// Outside a session, a request may change the cluster. It must be sent once, even if it has waited
// behind a request that hangs.
func TestRequestIsNotResentWithoutSession(t *testing.T) {
	simulateNetwork(t, time.Millisecond, func(t *testing.T, n *network) {
		n.ignored = map[kmsg.Key]bool{kmsg.DescribeCluster: true}
		cluster, err := kafka.Connect(kafka.Options{Servers: []string{distantBroker}, Dial: n.dial})
		must(t, err)
		defer cluster.Close()

		go func() { _, _ = cluster.DescribeCluster(t.Context(), distantBroker) }()
		time.Sleep(time.Second)
		_, err = cluster.ListBrokers(t.Context(), distantBroker)
		synctest.Wait()
		if sent := n.requests[kmsg.Metadata]; !kafka.IsUnanswered(err) || sent != 1 {
			t.Errorf("sent %d requests and got error %v, want 1 that is unanswered", sent, err)
		}

		// The client remembers nothing, so that it can poll.
		_, err = cluster.ListBrokers(t.Context(), distantBroker)
		must(t, err)
	})
}

func TestDenialDoesNotConcealTimeout(t *testing.T) {
	simulateNetwork(t, 0, func(t *testing.T, n *network) {
		n.ignored = map[kmsg.Key]bool{kmsg.Metadata: true}
		timedOut := listBrokers(t, n)
		denied := n.connect(t).ResponseError(distantBroker, "Describe", kerr.GroupAuthorizationFailed.Code, nil)

		if !kafka.IsDeclined(denied) || kafka.IsUnanswered(denied) || kafka.IsDeclined(timedOut) {
			t.Errorf("the errors %q and %q are not told apart", denied, timedOut)
		}
		if got := kafka.WorstError(nil, denied, timedOut); !errors.Is(got, timedOut) {
			t.Errorf("WorstError() = %v, want %v", got, timedOut)
		}
	})
}

// A request can be abandoned before its goroutine has started. Close would have to wait for a
// connection that such a request opened afterward.
func TestAbandonedRequestDoesNotConnect(t *testing.T) {
	simulateNetwork(t, 0, func(t *testing.T, n *network) {
		cluster, err := kafka.Connect(kafka.Options{Servers: []string{distantBroker}, Dial: n.dial})
		must(t, err)
		defer cluster.Close()

		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if _, err := cluster.At(distantBroker).Request(ctx, kmsg.NewPtrMetadataRequest()); err == nil {
			t.Error("a request with a canceled context succeeded")
		}

		time.Sleep(time.Second)
		n.mu.Lock()
		defer n.mu.Unlock()
		if len(n.conns) != 0 {
			t.Errorf("the request opened %d connections, want 0", len(n.conns))
		}
	})
}

func TestSessionLeavesUnusedTunnels(t *testing.T) {
	simulateNetwork(t, time.Millisecond, func(t *testing.T, n *network) {
		var servers []string
		for i := range 2 * kafka.MaxTunneledServers {
			servers = append(servers, fmt.Sprintf("broker%d:9092", i))
		}
		cluster, err := kafka.Connect(kafka.Options{Servers: servers, Session: n.session, Dial: n.dial})
		must(t, err)

		// The second round has to connect again.
		for _, server := range slices.Concat(servers, servers) {
			_, err := kmsg.NewPtrMetadataRequest().RequestWith(t.Context(), cluster.At(server))
			must(t, err)
		}
		if got, want := cluster.Connected(), servers[kafka.MaxTunneledServers:]; !slices.Equal(got, want) {
			t.Errorf("the session is connected to %v, want %v", got, want)
		}
	})
}
