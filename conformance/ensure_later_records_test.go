//go:build conformance

package conformance

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// absenceLab has two brokers that apply retention within seconds. One of them misses some changes.
type absenceLab struct {
	host         *jvmHost
	controller   *node
	peer, absent *node
	client       *kgo.Client // connected through peer
}

// newAbsenceLab starts the lab. Each configure function can first change the settings of all nodes.
func newAbsenceLab(t *testing.T, configure ...func(...*node)) *absenceLab {
	t.Helper()
	k := fetchKafka(t, newestVersion)
	brokers := newNodes(t, k, "broker", 11, 12)
	for _, n := range brokers {
		n.set(cleanupDelayKey, "1000")
		n.set("log.retention.check.interval.ms", "500")
	}
	lab := &absenceLab{controller: newNode(t, k, 1, "controller"), peer: brokers[0], absent: brokers[1]}
	for _, change := range configure {
		change(lab.controller, lab.peer, lab.absent)
	}
	lab.host = startInOneHost(t, lab.controller, brokers)
	lab.client = connect(t, lab.peer.address())
	return lab
}

func (lab *absenceLab) start(t *testing.T, nodes ...*node) {
	t.Helper()
	for _, n := range nodes {
		lab.host.start(t, n)
		waitForBroker(t, n)
	}
}

func (lab *absenceLab) stop(t *testing.T, n *node) {
	t.Helper()
	lab.host.send(t, fmt.Sprint("stop ", n.id))
}

// deleteShortLivedTopic creates a topic with a short retention, stops the absent broker, and deletes the topic.
func (lab *absenceLab) deleteShortLivedTopic(t *testing.T, topic string) {
	t.Helper()
	createAssignedTopic(t, lab.client, topic, map[string]string{"retention.ms": "1000"}, []int32{12, 11})
	waitForReplicas(t, lab.client)
	lab.stop(t, lab.absent)
	if _, err := kadm.NewClient(lab.client).DeleteTopic(requestContext(t), topic); err != nil {
		t.Fatal(err)
	}
}

// countOnAbsent makes the absent broker the leader, and counts the records after its retention has run.
func (lab *absenceLab) countOnAbsent(t *testing.T, topic string, want int) {
	t.Helper()
	waitForReplicas(t, lab.client)
	lab.stop(t, lab.peer)
	time.Sleep(severalRetentionChecks)
	waitForRecordCount(t, lab.absent, topic, want)
}

// TestTopicRecreatedWhileStopped deletes and creates a topic while one of its brokers is stopped. Only
// the leader's log has those records. A broker with a snapshot must get the same refusal and fix, although
// it has a topic that the leader lacks.
func TestTopicRecreatedWhileStopped(t *testing.T) {
	requireFullSuite(t)
	t.Parallel()
	for _, name := range []string{"fix", "snapshot", "override", "new disk"} {
		t.Run(name, func(t *testing.T) {
			beginParallel(t)
			lab := newAbsenceLab(t, allowAging)
			n := lab.absent
			if name == "snapshot" {
				forceSnapshot(t, lab.client, lab.controller, lab.peer, n)
			}
			lab.deleteShortLivedTopic(t, "orders")
			createAssignedTopic(t, lab.client, "orders", nil, []int32{11, 12})
			producer := connect(t, lab.peer.address())
			waitForRecordCount(t, lab.peer, "orders", 0)
			produceNumbered(t, producer, "orders")
			if name == "new disk" {
				mustRemoveAll(t, n.logDir)
			}

			allow := mustBlock(t, n.ensure(t), exitRefused, "to the recreated topic orders")
			if name == "override" {
				n.ensure(t, allow).mustSucceed(t, "the override")
				lab.start(t, n)
				lab.countOnAbsent(t, "orders", 0)
				return
			}

			start := func(t *testing.T, _ ...*node) {
				n.ensure(t).mustSucceed(t, "ensure before the advised start")
				lab.start(t, n)
			}
			operator{kafka: n.kafka, nodes: []*node{n}, start: start}.follow(t, firstEnsureFix(t, n).Options)
			lab.countOnAbsent(t, "orders", recordCount)
		})
	}
}

// TestRunningBrokerKeepsDeletedRetention starts a broker after the deletion of a topic whose name is
// used again only later. ensure can only warn, so doctor must report the running broker.
func TestRunningBrokerKeepsDeletedRetention(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	lab := newAbsenceLab(t)
	n := lab.absent
	lab.deleteShortLivedTopic(t, "orders")
	got := n.ensure(t)
	got.mustSucceed(t, "ensure")
	if want := "will keep the retention of 1 deleted topic"; !strings.Contains(got.stderr, want) {
		t.Errorf("the output of ensure does not contain %q: %v", want, got)
	}
	lab.start(t, n)

	awaitFinding := func(want string) (found doctorFinding) {
		eventually(t, fmt.Sprintf("doctor reports %q", want), func() error {
			found, _ = sliceutil.Find(runDoctor(t, []*node{n}).Findings, func(f doctorFinding) bool {
				return f.Rule == "deleted-config-returns"
			})
			if !strings.Contains(found.Message, want) || want == "" && found.Message != "" {
				return fmt.Errorf("the finding is %q", found.Message)
			}
			return nil
		})
		return found
	}
	awaitFinding("has kept the retention of 1 deleted topic")

	createAssignedTopic(t, lab.client, "orders", nil, []int32{12, 11})
	applied := awaitFinding("is applying deleted configs to the recreated topic orders")
	if got := topicRetention(t, n, "orders"); got != "1000" {
		t.Fatalf("broker %d has retention.ms=%s, want the deleted value 1000", n.id, got)
	}
	operator{kafka: n.kafka}.follow(t, applied.FixOptions)
	awaitFinding("")

	produceNumbered(t, connect(t, n.address()), "orders")
	lab.countOnAbsent(t, "orders", recordCount)
}

// topicRetention returns the retention.ms that one broker has for a topic.
func topicRetention(t *testing.T, n *node, topic string) string {
	t.Helper()
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.Resources = []kmsg.DescribeConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic, ConfigNames: []string{"retention.ms"}},
	}
	response, err := request.RequestWith(requestContext(t), connect(t, n.address()).SeedBrokers()[0])
	if err != nil || len(response.Resources[0].Configs) != 1 {
		t.Fatalf("cannot describe %s: %v, %+v", topic, err, response)
	}
	return *response.Resources[0].Configs[0].Value
}

// TestRestoredDiskOfOnlyCandidate gives the last in-sync replica its disk from an earlier run, while
// the other replica is stopped too.
func TestRestoredDiskOfOnlyCandidate(t *testing.T) {
	requireFullSuite(t)
	t.Parallel()
	for _, name := range []string{"fix", "override"} {
		t.Run(name, func(t *testing.T) {
			beginParallel(t)
			lab := newAbsenceLab(t)
			n := lab.absent
			createAssignedTopic(t, lab.client, "orders", nil, []int32{11, 12})
			produceNumbered(t, lab.client, "orders")
			lab.stop(t, n)
			snapshot := t.TempDir()
			mustCopyDir(t, n.logDir, snapshot)
			lab.start(t, n)
			waitForReplicas(t, lab.client)
			produceNumbered(t, lab.client, "orders")

			lab.stop(t, lab.peer)
			lab.stop(t, n)
			n.ensure(t).mustSucceed(t, "ensure on the current disk")
			mustRemoveAll(t, n.logDir)
			mustCopyDir(t, snapshot, n.logDir)

			allow := mustBlock(t, n.ensure(t), exitRefused, "has an outdated disk")
			want := 2 * recordCount
			if name == "override" {
				n.ensure(t, allow).mustSucceed(t, "the override")
				lab.start(t, n, lab.peer)
				want = recordCount
			} else {
				operator{kafka: n.kafka, cases: []string{"Otherwise"}, nodes: []*node{lab.peer}, start: lab.start}.
					follow(t, firstEnsureFix(t, n).Options)
				followProcedure(t, n.kafka, risky.ElectUncleanLeader, "doctor", n.conf)
				n.ensure(t).mustSucceed(t, "ensure after the election")
				lab.start(t, n)
			}
			waitForReplicas(t, lab.client)
			waitForRecordCount(t, n, "orders", want)
		})
	}
}

// TestRestoredDiskIsLongest gives the last in-sync replica its disk from an earlier run, while the
// other replica is running and has even fewer records. No election could keep more, so the fix is the override.
func TestRestoredDiskIsLongest(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	lab := newAbsenceLab(t)
	n := lab.absent
	createAssignedTopic(t, lab.client, "orders", nil, []int32{12, 11})
	produceNumbered(t, lab.client, "orders")
	lab.stop(t, lab.peer)
	produceNumbered(t, connect(t, n.address()), "orders")

	lab.stop(t, n)
	snapshot := t.TempDir()
	mustCopyDir(t, n.logDir, snapshot)
	lab.start(t, n)
	lab.stop(t, n)
	mustRemoveAll(t, n.logDir)
	mustCopyDir(t, snapshot, n.logDir)
	lab.start(t, lab.peer)

	got := n.ensure(t)
	allow := mustBlock(t, got, exitRefused, "has an outdated disk")
	if strings.Contains(got.stderr, "kafka-leader-election") {
		t.Errorf("ensure advises the election of a shorter replica: %v", got)
	}
	n.ensure(t, allow).mustSucceed(t, "the override")
	lab.start(t, n)
	waitForReplicas(t, lab.client)
	waitForRecordCount(t, n, "orders", 2*recordCount)
}
