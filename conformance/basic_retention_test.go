//go:build conformance

package conformance

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
)

// TestQuestionsAfterRetention asks about an incident whose records are on the disk, but precede the
// oldest snapshot that Kafka has kept.
func TestQuestionsAfterRetention(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	n := newNode(t, fetchKafka(t, "4.3.1"), 1, "broker,controller")
	staticQuorum(t, n)
	allowAging(n)
	n.set("metadata.log.segment.ms", "30000")
	n.set("metadata.max.retention.bytes", "1")
	n.writeConf(t)
	n.format(t)
	n.start(t)
	n.waitUntilReady(t)

	client := connect(t, n.address())
	admin := kadm.NewClient(client)
	createAssignedTopic(t, client, "orders", map[string]string{"retention.ms": "7200000"}, []int32{1})
	createAssignedTopic(t, client, "audit", nil, []int32{1})
	forceSnapshot(t, client, n)
	segments := func() []string {
		names, _ := filepath.Glob(filepath.Join(n.logDir, "__cluster_metadata-0", "*.log")) // a valid pattern
		return names
	}
	firstSegment := segments()[0]
	eventually(t, "Kafka begins a second segment", func() error {
		if len(segments()) < 2 {
			return fmt.Errorf("the segments are %v", segments())
		}
		return nil
	})

	createAssignedTopic(t, client, "scratch", nil, []int32{1})
	change := []kadm.AlterConfig{{Name: "retention.ms", Value: kadm.StringPtr("60000")}}
	if _, err := admin.AlterTopicConfigs(requestContext(t), change, "orders"); err != nil {
		t.Fatal(err)
	}
	if _, err := admin.DeleteTopics(requestContext(t), "audit", "scratch"); err != nil {
		t.Fatal(err)
	}
	forceSnapshot(t, client, n)
	eventually(t, "Kafka deletes the first segment", func() error { // the cleaner runs once a minute
		if segments()[0] == firstSegment {
			return fmt.Errorf("the segments are %v", segments())
		}
		return nil
	})

	for _, test := range []struct{ args, want string }{
		{"timeline DIR --topic orders", `retention.ms changed from an unknown value to "60000"`},
		{"timeline DIR --kind topic-deleted", "topic scratch was deleted"},
		{"timeline DIR --kind topic-deleted", "its name is no longer in the log"},
		{"timeline DIR --topic orders --verbose", `unknown → "60000"`},
		{"topics DIR scratch", `topic "scratch" was deleted at`},
		{"topics DIR audit", "the deletion of 1 topic whose name is unknown"},
		{"topics kafka://" + n.controllerAddress() + " scratch", "its disk may have them"},
	} {
		args := strings.Fields("inspect " + strings.Replace(test.args, "DIR", n.logDir, 1))
		got := runCommand(t, n.dir, kraftctl(t), args...)
		if !strings.Contains(got.stdout+got.stderr, test.want) {
			t.Errorf("inspect %s ended with %v, want %q", test.args, got, test.want)
		}
	}
}
