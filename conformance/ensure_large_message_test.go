//go:build conformance

package conformance

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// TestLargeMessage checks that a topic batch that would be too large for a metadata log is not
// mistaken for damage, after a crash or after a clean shutdown.
func TestLargeMessage(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	const topic, maxBytes = "large", 50 << 20
	value := strings.Repeat("x", 40_000_000)

	n := newNode(t, fetchKafka(t, newestVersion), 1, combinedRoles)
	n.set("message.max.bytes", "52428800")
	staticQuorum(t, n)
	n.format(t)
	startAll(t, n)

	client := connect(t, n.address(),
		kgo.ProducerBatchMaxBytes(maxBytes), kgo.ProducerBatchCompression(kgo.NoCompression()))
	createTopic(t, client, topic, 1)
	produce(t, client, topic, value)

	for _, stop := range []func(){n.proc.kill, func() { n.stop(t) }} {
		stop()
		n.ensure(t).mustSucceed(t, "ensure")
		runCommand(t, n.logDir, kraftctl(t), "inspect", "verify", topic+"-0").mustSucceed(t, "inspect verify")

		startAll(t, n)
		if got := consume(t, n.address(), topic); got != value {
			t.Fatalf("the record has %d bytes, want %d", len(got), len(value))
		}
	}
}
