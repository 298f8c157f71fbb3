//go:build conformance

package conformance

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// TestControllersRestoredByAccident starts a majority of the voters from older copies of their disks,
// which have all topics, and follows the recovery from a node with a later snapshot.
func TestControllersRestoredByAccident(t *testing.T) {
	requireFullSuite(t)
	t.Parallel()
	tests := []struct {
		name      string
		isDynamic bool
		voters    []int
		command   string
		passed    []int // the nodes that the command examines
	}{
		{"only dynamic voter from the broker", true, []int{1}, "ensure", []int{11}},
		{"only static voter from the broker", false, []int{1}, "ensure", []int{11}},
		{"only dynamic voter from all nodes", true, []int{1}, "doctor", []int{1, 11}},
		{"two voters from the third", false, []int{1, 2, 3}, "doctor", []int{3, 11}},
		{"two voters from all nodes", false, []int{1, 2, 3}, "doctor", []int{1, 2, 3, 11}},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			beginParallel(t)
			k := fetchKafka(t, "4.3.1")
			controllers := newNodes(t, k, "controller", test.voters...)
			broker := newNode(t, k, 11, "broker")
			nodes := append(slices.Clip(controllers), broker)
			allowAging(nodes...)
			if test.isDynamic {
				dynamicQuorum(t, nodes...)
				controllers[0].format(t, "--standalone")
			} else {
				staticQuorum(t, nodes...)
				for _, n := range controllers {
					n.format(t)
				}
			}
			broker.format(t)

			h := newHost(t, k)
			restored := controllers[:len(controllers)/2+1]
			restoreOlderDisks(t, h, nodes, restored)

			isPassed := func(n *node) bool { return slices.Contains(test.passed, n.id) }
			args := []string{test.command}
			for _, n := range sliceutil.Filter(nodes, isPassed) {
				args = append(args, "-c", n.conf)
			}
			if test.command == "ensure" {
				args = append(args, "-t", broker.metaProperty(t, "cluster.id"), "--first-deployment-until", "past")
			}
			const condition = "lost their logs by accident"
			fixes := printedFixes(t, k, args...)
			fix, isPrinted := sliceutil.Find(fixes, func(f finding.Fix) bool {
				return strings.Contains(f.String(), condition)
			})
			if !isPrinted {
				t.Fatalf("no fix contains %q: %q", condition, fixes)
			}
			t.Log("fix:", fix)

			stopInReverse(t, h, restored)
			steps := operator{cases: []string{condition}}.selectSteps(t, fix.Options)
			planArgs := steps[len(steps)-1].Command.Args[3:]
			if strings.Contains(fix.String(), "to the next command") {
				for _, n := range sliceutil.Reject(controllers, isPassed) {
					planArgs = append(planArgs, n.conf, n.logDir)
				}
			}
			plan := requestPlanIn(t, t.TempDir(), planArgs)
			applied := plan.apply(t, nodes...)

			for _, n := range nodes {
				n.ensure(t).mustSucceed(t, "ensure")
			}
			h.start(t, nodes...)
			waitForBroker(t, broker)
			plan.verify(t, applied)
			client := connect(t, broker.address(), kgo.ConsumeTopics(recentTopic))
			mustRead(t, client, "topic "+recentTopic, map[int32][]string{0: recentValues(), 1: recentValues()})
		})
	}
}

// restoreOlderDisks runs a new cluster, whose last node is the broker, and then starts only the restored
// controllers from older copies of their disks. Those copies lack partition 1 of recentTopic.
func restoreOlderDisks(t *testing.T, h *jvmHost, nodes, restored []*node) {
	t.Helper()
	broker := nodes[len(nodes)-1]
	h.start(t, nodes...)
	waitForBroker(t, broker)
	ageCluster(t, nodes...)
	stopInReverse(t, h, nodes)
	older := t.TempDir()
	for _, n := range restored {
		copyDisks(t, n.logDir, filepath.Join(older, fmt.Sprint(n.id)))
	}

	h.start(t, nodes...)
	waitForBroker(t, broker)
	client := connect(t, broker.address(), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	defer client.Close()
	if _, err := kadm.NewClient(client).CreatePartitions(requestContext(t), 1, recentTopic); err != nil {
		t.Fatal(err)
	}
	forceSnapshot(t, client, nodes...)
	records := sliceutil.Map(recentValues(), func(value string) *kgo.Record {
		return &kgo.Record{Topic: recentTopic, Partition: 1, Value: []byte(value)}
	})
	if err := client.ProduceSync(requestContext(t), records...).FirstErr(); err != nil {
		t.Fatal(err)
	}
	stopInReverse(t, h, nodes)

	// The second start takes the restored controllers to a later epoch than the other nodes have.
	for _, n := range restored {
		copyDisks(t, filepath.Join(older, fmt.Sprint(n.id)), n.logDir)
	}
	h.start(t, restored...)
	mustBeReady(t, restored[0])
	stopInReverse(t, h, restored)
	h.start(t, restored...)
	mustBeReady(t, restored[0])
}

func stopInReverse(t *testing.T, h *jvmHost, nodes []*node) {
	t.Helper()
	for _, n := range slices.Backward(nodes) {
		h.send(t, fmt.Sprint("stop ", n.id))
	}
}
