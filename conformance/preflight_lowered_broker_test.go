//go:build conformance

package conformance

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// TestBrokerAfterLoweredMetadataVersion raises metadata.version and lowers it again, and then rolls a
// broker back to a Kafka version that does not know the raised level. The controller keeps its version.
func TestBrokerAfterLoweredMetadataVersion(t *testing.T) {
	t.Parallel()
	requireFullSuite(t)
	rollbacks := []struct {
		newer, older  string
		raised, level int16
	}{
		{newer: "4.2.1", older: "4.0.2", raised: 29, level: 25},
		{newer: "3.6.2", older: "3.5.2", raised: 12, level: 11},
	}
	for _, rollback := range rollbacks {
		for _, isInSnapshot := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s with the level in a snapshot %t", rollback.older, isInSnapshot), func(t *testing.T) {
				beginParallel(t)
				newer := fetchKafka(t, rollback.newer)
				controller := newNode(t, newer, 1, "controller")
				broker := newNode(t, newer, 2, "broker")
				allowAging(controller, broker)
				staticQuorum(t, controller, broker)
				for _, n := range []*node{controller, broker} {
					kraftctlFormatterFor(rollback.older)(t, n).mustSucceed(t, "format")
				}
				startAll(t, controller, broker)

				client := connect(t, broker.address())
				setLevel := func(level int16, upgradeType int8) {
					updateLevels(t, broker, map[string]int16{"metadata.version": level}, upgradeType)
					eventually(t, "the broker has the new level", func() error {
						if got := finalizedFeatures(t, broker.address())["metadata.version"]; got != level {
							return fmt.Errorf("got level %d, want %d", got, level)
						}
						return nil
					})
				}
				setLevel(rollback.raised, featureUpgrade)
				if isInSnapshot {
					forceSnapshot(t, client, broker)
				}
				setLevel(rollback.level, safeDowngrade)
				createTopic(t, client, "greetings", 1)
				produce(t, client, "greetings", "hello")
				broker.stop(t)

				broker.kafka = fetchKafka(t, rollback.older)
				runPreflight(t, broker, "--config", broker.conf).mustSucceed(t, "preflight")
				startAll(t, broker)
				broker.waitForLog(t, "Error loading metadata log record")

				produce(t, connect(t, broker.address()), "greetings", "again")
				first := consume(t, broker.address(), "greetings", kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
				if first != "hello" {
					t.Errorf("the first record is %q, want \"hello\"", first)
				}
			})
		}
	}
}
