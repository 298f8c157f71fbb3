package kafka_test

import (
	"context"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// The tests in this file hold the guarantees that kgo does not give by default. They run on a fake clock.

// pipedServer is reached through in-memory connections, whichever address is dialed.
type pipedServer struct {
	serve func(net.Conn)

	mu     sync.Mutex
	dialed []string
}

func (p *pipedServer) dial(_ context.Context, server string) (net.Conn, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.dialed = append(p.dialed, server)

	client, conn := net.Pipe()
	go p.serve(conn)
	return client, nil
}

func (p *pipedServer) checkDials(t *testing.T, want int) {
	t.Helper()
	synctest.Wait()
	p.mu.Lock()
	defer p.mu.Unlock()
	if !slices.Equal(p.dialed, slices.Repeat([]string{distantBroker}, want)) {
		t.Errorf("dialed %v, want only %s, %d times", p.dialed, distantBroker, want)
	}
}

// withPipedServer calls test with a client of a server that serve implements.
func withPipedServer(
	t *testing.T, properties map[string]string, serve func(net.Conn),
	test func(*testing.T, *kafka.Cluster, *pipedServer),
) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		server := &pipedServer{serve: serve}
		options := kafka.Options{Servers: []string{distantBroker}, Dial: server.dial}
		options.Properties = properties
		cluster, err := kafka.Connect(options)
		must(t, err)
		defer cluster.Close()
		test(t, cluster, server)
	})
}

func answerMetadata(resp kmsg.MetadataResponse) func(net.Conn) {
	server := simulate.Server{int16(kmsg.Metadata): func(kmsg.Request) kmsg.Response { return &resp }}
	return func(conn net.Conn) { server.Serve(&singleListener{conn: conn}) }
}

func TestListedBrokersAreNotContacted(t *testing.T) {
	listing := kmsg.MetadataResponse{Brokers: []kmsg.MetadataResponseBroker{{NodeID: 2, Host: "other", Port: 9092}}}
	withPipedServer(t, nil, answerMetadata(listing), func(t *testing.T, c *kafka.Cluster, server *pipedServer) {
		_, err := c.Metadata(t.Context(), distantBroker)
		must(t, err)

		time.Sleep(24 * time.Hour) // kgo would refresh its metadata
		server.checkDials(t, 1)
	})
}

func TestServerCannotThrottleClient(t *testing.T) {
	throttled := kmsg.MetadataResponse{ThrottleMillis: int32(time.Hour.Milliseconds())}
	withPipedServer(t, nil, answerMetadata(throttled), func(t *testing.T, c *kafka.Cluster, _ *pipedServer) {
		start := time.Now()
		for range 2 {
			_, err := c.ListBrokers(t.Context(), distantBroker)
			must(t, err)
		}
		checkElapsed(t, start, 0)
	})
}

func TestResponseLimitDependsOnRequest(t *testing.T) {
	broker := kmsg.MetadataResponseBroker{Host: strings.Repeat("h", 1000)}
	large := kmsg.MetadataResponse{Brokers: slices.Repeat([]kmsg.MetadataResponseBroker{broker}, 2000)}
	withPipedServer(t, nil, answerMetadata(large), func(t *testing.T, c *kafka.Cluster, _ *pipedServer) {
		_, err := c.ListBrokers(t.Context(), distantBroker)
		checkError(t, err, "did not respond with the Kafka protocol")

		_, err = c.Metadata(t.Context(), distantBroker)
		must(t, err)
	})
}

func TestQueuedRequestsShareOneAttemptToConnect(t *testing.T) {
	silent := func(conn net.Conn) { _, _ = conn.Read(make([]byte, 1000)) }
	withPipedServer(t, nil, silent, func(t *testing.T, c *kafka.Cluster, server *pipedServer) {
		start := time.Now()
		var group sync.WaitGroup
		for range 5 {
			group.Go(func() {
				_, err := c.ListBrokers(t.Context(), distantBroker)
				checkError(t, err, "accepted the connection but did not respond within 5s")
			})
		}
		group.Wait()

		checkElapsed(t, start, timeout)
		server.checkDials(t, 1)
	})
}

// recordingConn keeps the bytes that a server has read.
type recordingConn struct {
	net.Conn
	received *strings.Builder
}

func (c recordingConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.received.Write(p[:n])
	return n, err
}

func TestPasswordIsNotSentToServerWithoutSASL(t *testing.T) {
	const password = "open-sesame"
	properties := map[string]string{
		"security.protocol": "SASL_PLAINTEXT",
		"sasl.mechanism":    "PLAIN",
		"sasl.jaas.config": `org.apache.kafka.common.security.plain.PlainLoginModule required username="u" ` +
			`password="` + password + `";`,
	}
	var received strings.Builder
	serve := func(conn net.Conn) { answerMetadata(kmsg.MetadataResponse{})(recordingConn{conn, &received}) }

	withPipedServer(t, properties, serve, func(t *testing.T, c *kafka.Cluster, _ *pipedServer) {
		_, err := c.ListBrokers(t.Context(), distantBroker)
		checkError(t, err, "does not use SASL authentication")

		synctest.Wait()
		if strings.Contains(received.String(), password) {
			t.Errorf("the server received %q, want no password", received.String())
		}
	})
}

func TestFailedRequestDoesNotFailThoseBehindIt(t *testing.T) {
	simulateNetwork(t, time.Second, func(t *testing.T, n *network) {
		must(t, describeCluster(t, n))
		n.closing = map[kmsg.Key]bool{kmsg.DescribeConfigs: true}

		var group sync.WaitGroup
		group.Go(func() {
			_, err := n.connect(t).TopicConfigs(t.Context(), distantBroker, []string{"orders"}, nil)
			if !kafka.IsClosedByServer(err) {
				t.Errorf("got error %v, want a closed connection", err)
			}
		})
		synctest.Wait()
		must(t, listBrokers(t, n))
		group.Wait()
	})
}
