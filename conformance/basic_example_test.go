//go:build conformance

package conformance

import (
	"context"
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// TestExample verifies that the widely published sample configuration forms a quorum of
// three. It changes only what must differ on one machine: node ID, host name, ports,
// interface and log directory.
func TestExample(t *testing.T) {
	beginParallel(t)
	k := fetchKafka(t, "4.3.1")
	example := mustReadFile(t, filepath.Join("testdata", "examples", "combined.properties"))

	nodes := []*node{exampleNode(t, k, 1), exampleNode(t, k, 2), exampleNode(t, k, 3)}
	for _, n := range nodes {
		text := adaptExample(example, n, nodes) + lightweightSettings
		mustWriteFile(t, n.conf, text, 0o644)
		n.format(t)
	}

	startAll(t, nodes...)
	mustHaveVotersVia(t, connect(t, nodes[0].address(), dialLoopback()), 1, 2, 3)
	client := connect(t, nodes[1].address(), dialLoopback())
	createTopic(t, client, "greetings", 3)
	produce(t, client, "greetings", "hello")
	if got := consume(t, nodes[2].address(), "greetings", dialLoopback()); got != "hello" {
		t.Errorf("consumed %q, want hello", got)
	}
}

// exampleNode returns a node whose JVM resolves kafka1, kafka2 and kafka3 to 127.0.0.1.
func exampleNode(t *testing.T, k *kafkaRelease, id int) *node {
	t.Helper()
	n := newNode(t, k, id, combinedRoles)
	n.jvmFlags = []string{hostsFlag(t, "kafka1", "kafka2", "kafka3")}
	return n
}

// adaptExample adapts the sample configuration to node n, one of several on one machine.
func adaptExample(example string, n *node, nodes []*node) string {
	host := fmt.Sprintf("kafka%d", n.id)
	text := strings.NewReplacer(
		"node.id=1", fmt.Sprintf("node.id=%d", n.id),
		"PLAINTEXT://:9092", fmt.Sprintf("PLAINTEXT://%s:%d", host, n.brokerPort),
		"CONTROLLER://:9093", fmt.Sprintf("CONTROLLER://%s:%d", host, n.controllerPort),
		"PLAINTEXT://kafka1:9092", fmt.Sprintf("PLAINTEXT://%s:%d", host, n.brokerPort),
		"/var/lib/kafka/data", n.logDir,
	).Replace(example)
	for _, other := range nodes {
		text = strings.ReplaceAll(text, fmt.Sprintf("@kafka%d:9093", other.id),
			fmt.Sprintf("@kafka%d:%d", other.id, other.controllerPort))
	}
	return text
}

// dialLoopback returns a client option that dials 127.0.0.1, whatever host a broker
// advertises.
func dialLoopback() kgo.Opt {
	return kgo.Dialer(func(ctx context.Context, network, address string) (net.Conn, error) {
		_, port, err := net.SplitHostPort(address)
		if err != nil {
			return nil, err
		}
		var dialer net.Dialer
		return dialer.DialContext(ctx, network, net.JoinHostPort("127.0.0.1", port))
	})
}
