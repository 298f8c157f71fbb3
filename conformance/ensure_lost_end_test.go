//go:build conformance

package conformance

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// TestOnlyNodeLostRaisedRetention removes the end of a single node's metadata log, which has raised the
// retention of a topic. The printed recovery must keep the records, which a plain start deletes.
func TestOnlyNodeLostRaisedRetention(t *testing.T) {
	requireFullSuite(t)
	t.Parallel()
	for _, name := range []string{"fix", "override"} {
		t.Run(name, func(t *testing.T) {
			beginParallel(t)
			n := newShortRetentionNode(t, newestVersion)
			h := startInOneHost(t, n, nil)
			waitForBroker(t, n)
			client := connect(t, n.address())
			createAssignedTopic(t, client, "orders", map[string]string{"retention.ms": "3600000"}, []int32{1})
			waitForRecordCount(t, n, "orders", 0)

			segment := filepath.Join(n.logDir, metalog.PartitionDir, metalog.SegmentName(0))
			keptSize := int64(len(mustReadFile(t, segment)))
			setConfigs(t, client, kmsg.ConfigResourceTypeTopic, "orders", map[string]string{"retention.ms": "-1"})
			createAssignedTopic(t, client, "marker", nil, []int32{1})
			waitForRecordCount(t, n, "marker", 0) // the broker has applied the new retention too
			for range recordCount {
				record := &kgo.Record{Topic: "orders", Timestamp: time.Now().Add(-2 * time.Hour)}
				if err := client.ProduceSync(requestContext(t), record).FirstErr(); err != nil {
					t.Fatal(err)
				}
			}
			h.send(t, "stop 1")
			if err := os.Truncate(segment, keptSize); err != nil {
				t.Fatal(err)
			}

			allow := mustBlock(t, n.ensure(t), exitRefused, "has lost a part of its metadata log")
			want := recordCount
			if name == "override" {
				n.ensure(t, allow).mustSucceed(t, "the override")
				want = 0
			} else {
				plan := lastCommand(t, firstEnsureFix(t, n).Options)
				requestPlanIn(t, n.dir, plan.Args[3:]).apply(t, n)
				n.ensure(t).mustSucceed(t, "ensure after the recovery")
			}
			h.start(t, n)
			waitForBroker(t, n)
			time.Sleep(severalRetentionChecks)
			waitForRecordCount(t, n, "orders", want)
		})
	}
}
