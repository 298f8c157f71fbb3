//go:build conformance

package conformance

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/finding"
)

const uncleanKey = "unclean.leader.election.enable"

// TestEmptyDiskAndUncleanElection stops all brokers, and replaces the disk of the one that stopped first.
// That broker must wait for the others. If it does not, Kafka erases the topic.
func TestEmptyDiskAndUncleanElection(t *testing.T) {
	t.Parallel()
	tests := []struct {
		name, version string
		overrides     bool // the operator accepts the risk instead of following the fix
	}{
		{name: "topic", version: newestVersion},
		{name: "topic with an override", version: newestVersion, overrides: true},
		{name: "cluster default", version: "3.9.2"},
		{name: "controller's file", version: newestVersion},
	}
	for i, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if i > 0 {
				requireFullSuite(t)
			}
			beginParallel(t)
			k := fetchKafka(t, test.version)
			controller := newNode(t, k, 1, "controller")
			brokers := newNodes(t, k, "broker", 11, 12, 13)
			others, replaced := brokers[:2], brokers[2]
			controller.set(uncleanKey, fmt.Sprint(test.name == "controller's file"))
			// A replica on a new disk wins only the periodic election, by default after five minutes.
			controller.set("unclean.leader.election.interval.ms", "1000")
			h := startInOneHost(t, controller, brokers)

			client := connect(t, others[0].address())
			createAssignedTopic(t, client, "clicks", nil, []int32{11, 12, 13})
			switch enabled := map[string]string{uncleanKey: "true"}; {
			case strings.HasPrefix(test.name, "topic"):
				setConfigs(t, client, kmsg.ConfigResourceTypeTopic, "clicks", enabled)
			case test.name == "cluster default":
				setConfigs(t, client, kmsg.ConfigResourceTypeBroker, "", enabled)
			}
			waitForReplicas(t, client)
			produceNumbered(t, client, "clicks")
			for _, id := range []int{13, 12, 11} {
				h.send(t, fmt.Sprint("stop ", id))
			}
			mustRemoveAll(t, replaced.logDir)

			allow := mustBlock(t, replaced.ensure(t), exitProblem, "could win an unclean election")
			start := func(t *testing.T, nodes ...*node) {
				h.start(t, nodes...)
				for _, n := range nodes {
					waitForBroker(t, n)
				}
			}
			if test.overrides {
				replaced.ensure(t, allow).mustSucceed(t, "the override")
				start(t, replaced)
				waitForRecordCount(t, replaced, "clicks", 0)
				start(t, others...)
				waitForReplicas(t, client)
				waitForRecordCount(t, others[0], "clicks", 0)
				return
			}

			operator{kafka: k, cases: []string{"permanently lost"}, nodes: brokers, start: start}.
				follow(t, firstEnsureFix(t, replaced).Options)
			eventually(t, "ensure formats the new disk", func() error {
				if got := replaced.ensure(t); got.code != 0 {
					return errors.New(got.stderr)
				}
				return nil
			})
			start(t, replaced)
			waitForRecordCount(t, replaced, "clicks", recordCount)
		})
	}
}

// TestEmptyDiskAndCrashedLeader replaces a broker's disk while the only in-sync replica has crashed and
// is not fenced yet. If the broker starts then, it wins the unclean election that follows the fencing.
func TestEmptyDiskAndCrashedLeader(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	k := fetchKafka(t, newestVersion)
	controller := newNode(t, k, 1, "controller")
	brokers := newNodes(t, k, "broker", 11, 12)
	leader, replaced := brokers[0], brokers[1]
	controller.set("unclean.leader.election.interval.ms", "1000")
	controller.set("broker.session.timeout.ms", "20000")
	staticQuorum(t, controller, leader, replaced)
	for _, n := range []*node{controller, leader, replaced} {
		n.format(t)
	}
	h := newHost(t, k)
	h.start(t, controller, replaced)
	startAll(t, leader)
	waitForBroker(t, replaced)

	client := connect(t, leader.address())
	createAssignedTopic(t, client, "clicks", map[string]string{uncleanKey: "true"}, []int32{11, 12})
	waitForReplicas(t, client)
	produceNumbered(t, client, "clicks")
	h.send(t, "stop 12")
	mustRemoveAll(t, replaced.logDir)
	replaced.ensure(t, "--dry-run").mustSucceed(t, "ensure while the leader is running")

	leader.proc.kill()
	time.Sleep(3 * time.Second) // longer than a running broker takes to fetch again
	mustBlock(t, replaced.ensure(t, "--wait", "1s"), exitProblem, "could win an unclean election")

	operator{kafka: k, cases: []string{"permanently lost"}, nodes: brokers, start: startAll}.
		follow(t, firstEnsureFix(t, replaced).Options)
	replaced.ensure(t, "--wait", "1m").mustSucceed(t, "ensure after the fix")
	h.start(t, replaced)
	waitForReplicas(t, client)
	waitForRecordCount(t, replaced, "clicks", recordCount)
}

// TestRevivedRetention restarts a broker whose metadata log has a deleted retention after the newest
// snapshot. The printed steps must keep the records, also when the broker is the only node.
func TestRevivedRetention(t *testing.T) {
	t.Parallel()
	tests := []struct {
		name, version string
		isAlone       bool
		prepare       func(*testing.T, *revivalLab)
		want          revivalOutcome
	}{
		{"recreated topic on the only node", newestVersion, true, recreateTopic, keptByFix},
		{"recreated topic on the only node with 3.9", "3.9.2", true, recreateTopic, keptByFix},
		{"recreated topic with an override", newestVersion, true, recreateTopic, lostByOverride},
		{"recreated topic with an override on 3.8", "3.8.1", true, recreateTopic, lostByOverride},
		{"recreated topic on 3.7", "3.7.2", true, recreateTopic, unaffected},
		{"recreated topic", newestVersion, false, recreateTopic, keptByFix},
		{"recreated topic on 3.9", "3.9.2", false, recreateTopic, keptByFix},
		{"recreated compacted topic on the only node", newestVersion, true, recreateCompactedTopic, keptByFix},
		{"purged topic", newestVersion, true, purgeTopic, unaffected},
		{"topic purged during a snapshot", newestVersion, true, purgeTopicDuringSnapshot, unaffected},
		{"broker's config on the only node", newestVersion, true, deleteBrokerRetention, keptByFix},
		{"broker's config", newestVersion, false, deleteBrokerRetention, keptByFix},
		{"broker's config with an override", newestVersion, false, deleteBrokerRetention, lostByOverride},
	}
	for i, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if i > 0 {
				requireFullSuite(t)
			}
			beginParallel(t)
			lab := newRevivalLab(t, test.version, test.isAlone)
			n := lab.broker
			test.prepare(t, lab)
			produceNumbered(t, lab.client, "orders")
			lab.stop(t, n)

			wantCount := recordCount
			switch test.want {
			case unaffected:
				n.ensure(t).mustSucceed(t, "ensure")
				lab.start(t, n)
			case lostByOverride:
				n.ensure(t, mustBlock(t, n.ensure(t), exitRefused, "deleted-config-returns")).
					mustSucceed(t, "the override")
				lab.start(t, n)
				wantCount = 0
			case keptByFix:
				mustBlock(t, n.ensure(t), exitRefused, "deleted-config-returns")
				lab.followFix(t, test.isAlone)

				// The cure must outlast a restart with the original file.
				lab.stop(t, n)
				if got := n.ensure(t); got.code != 0 || strings.Contains(got.stderr, "deleted-config-returns") {
					t.Fatalf("ensure after the fix: want no finding, got %v", got)
				}
				lab.start(t, n)
			}
			lab.waitForRetentionChecks()
			waitForRecordCount(t, n, "orders", wantCount)
		})
	}
}

type revivalOutcome int

const (
	unaffected     revivalOutcome = iota // Kafka does not apply the deleted value
	keptByFix                            // ensure refuses the start, and its fix keeps the records
	lostByOverride                       // ensure refuses the start, which then deletes the records
)

const (
	cleanupDelayKey        = "log.initial.task.delay.ms"
	shortCleanupDelay      = time.Second
	defaultCleanupDelay    = 30 * time.Second
	severalRetentionChecks = 4 * time.Second
)

// revivalLab is a broker that applies retention within seconds, with its controller.
type revivalLab struct {
	host   *jvmHost
	broker *node
	client *kgo.Client

	cleanupDelay time.Duration // from the broker's start until its first retention check
}

func newRevivalLab(t *testing.T, version string, isAlone bool) *revivalLab {
	t.Helper()
	n := newShortRetentionNode(t, version)
	controller, brokers := n, []*node(nil)
	if !isAlone {
		controller = newNode(t, n.kafka, 1, "controller")
		n = newNode(t, n.kafka, 11, "broker")
		n.set(cleanupDelayKey, fmt.Sprint(shortCleanupDelay.Milliseconds()))
		n.set("log.retention.check.interval.ms", "500")
		brokers = []*node{n}
	}
	n.set("log.cleaner.backoff.ms", "500")
	allowAging(n)

	lab := &revivalLab{host: startInOneHost(t, controller, brokers), broker: n, cleanupDelay: shortCleanupDelay}
	waitForBroker(t, n)
	lab.client = connect(t, n.address())
	forceSnapshot(t, lab.client, n)
	return lab
}

func (lab *revivalLab) start(t *testing.T, _ ...*node) {
	t.Helper()
	lab.host.start(t, lab.broker)
	waitForBroker(t, lab.broker)
}

func (lab *revivalLab) stop(t *testing.T, _ ...*node) {
	t.Helper()
	lab.host.send(t, fmt.Sprint("stop ", lab.broker.id))
}

// waitForRetentionChecks waits until a broker that has just started has applied retention several times.
func (lab *revivalLab) waitForRetentionChecks() {
	time.Sleep(lab.cleanupDelay + severalRetentionChecks)
}

// followFix follows the steps that ensure prints. As in a deployment, ensure precedes every start.
func (lab *revivalLab) followFix(t *testing.T, isAlone bool) {
	t.Helper()
	n := lab.broker
	fix := firstEnsureFix(t, n)
	o := operator{kafka: n.kafka, nodes: []*node{n}, stop: lab.stop}
	o.start = func(t *testing.T, _ ...*node) {
		n.ensure(t).mustSucceed(t, "ensure before the advised start")
		lab.start(t)
		lab.waitForRetentionChecks()
	}
	if isAlone {
		setDelay := func(delay string, compacts bool) {
			n.set(cleanupDelayKey, delay)
			n.set("log.cleaner.enable", fmt.Sprint(compacts))
			n.writeConf(t)
		}
		o.byHand = map[string]func(){
			"add " + cleanupDelayKey + "=86400000": func() {
				setDelay("86400000", !strings.Contains(fix.Text, "log.cleaner.enable=false"))
			},
			"Remove " + cleanupDelayKey: func() { setDelay(fmt.Sprint(lab.cleanupDelay.Milliseconds()), true) },
		}
	}
	o.follow(t, fix.Options)
}

func recreateTopic(t *testing.T, lab *revivalLab) {
	t.Helper()
	lab.recreate(t, map[string]string{"retention.ms": "1000"})
}

func recreateCompactedTopic(t *testing.T, lab *revivalLab) {
	t.Helper()
	lab.recreate(t, map[string]string{"cleanup.policy": "compact,delete", "retention.ms": "1000"})
}

// recreate creates the topic with configs, deletes it, and creates it without them.
func (lab *revivalLab) recreate(t *testing.T, configs map[string]string) {
	t.Helper()
	replicas := []int32{int32(lab.broker.id)}
	createAssignedTopic(t, lab.client, "orders", configs, replicas)
	if _, err := kadm.NewClient(lab.client).DeleteTopic(requestContext(t), "orders"); err != nil {
		t.Fatal(err)
	}
	createAssignedTopic(t, lab.client, "orders", nil, replicas)

	// A producer that sees the old topic ID fails, so wait until the broker has applied all three changes.
	createAssignedTopic(t, lab.client, "marker", nil, replicas)
	waitForRecordCount(t, lab.broker, "marker", 0)
}

// purgeTopic sets a short retention and deletes it again, which is the usual way to empty a topic.
func purgeTopic(t *testing.T, lab *revivalLab) {
	t.Helper()
	createAssignedTopic(t, lab.client, "orders", nil, []int32{int32(lab.broker.id)})
	lab.alter(t, kmsg.ConfigResourceTypeTopic, "orders", "retention.ms", func() {})
}

func purgeTopicDuringSnapshot(t *testing.T, lab *revivalLab) {
	t.Helper()
	createAssignedTopic(t, lab.client, "orders", nil, []int32{int32(lab.broker.id)})
	lab.alter(t, kmsg.ConfigResourceTypeTopic, "orders", "retention.ms", func() {
		forceSnapshot(t, lab.client, lab.broker)
	})
}

// deleteBrokerRetention leaves a deleted retention in the broker's snapshot.
func deleteBrokerRetention(t *testing.T, lab *revivalLab) {
	t.Helper()
	// A broker schedules its first retention check before it replaces the broker configs of its
	// snapshot (BrokerMetadataPublisher.onMetadataUpdate). On a busy machine, those steps can be more
	// than a second apart, so the next starts have Kafka's default delay.
	lab.cleanupDelay = defaultCleanupDelay
	lab.broker.set(cleanupDelayKey, fmt.Sprint(lab.cleanupDelay.Milliseconds()))
	lab.broker.writeConf(t)

	lab.alter(t, kmsg.ConfigResourceTypeBroker, fmt.Sprint(lab.broker.id), "log.retention.ms", func() {
		forceSnapshot(t, lab.client, lab.broker)
	})
	createAssignedTopic(t, lab.client, "orders", nil, []int32{int32(lab.broker.id)})
}

// alter sets a retention of one second, calls meanwhile, and deletes the config.
func (lab *revivalLab) alter(t *testing.T, kind kmsg.ConfigResourceType, name, key string, meanwhile func()) {
	t.Helper()
	setConfigs(t, lab.client, kind, name, map[string]string{key: "1000"})
	meanwhile()

	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kind,
		ResourceName: name,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
			{Name: key, Op: kmsg.IncrementalAlterConfigOpDelete},
		},
	}}
	response, err := request.RequestWith(requestContext(t), lab.client)
	if err == nil {
		err = responseError(response.Resources[0].ErrorCode, response.Resources[0].ErrorMessage)
	}
	if err != nil {
		t.Fatalf("cannot delete %s of %s: %v", key, name, err)
	}
}

// startInOneHost formats a controller and brokers, and starts them in one JVM.
func startInOneHost(t *testing.T, controller *node, brokers []*node) *jvmHost {
	t.Helper()
	nodes := append([]*node{controller}, brokers...)
	staticQuorum(t, nodes...)
	for _, n := range nodes {
		n.format(t)
	}

	h := newHost(t, controller.kafka)
	h.start(t, controller)
	waitForLeader(t, h)
	for _, n := range brokers {
		h.start(t, n)
		waitForBroker(t, n)
	}
	return h
}

// firstEnsureFix returns the fix of the first finding that ensure reports for a node.
func firstEnsureFix(t *testing.T, n *node) finding.Fix {
	t.Helper()
	return printedFixes(t, n.kafka, "ensure", "-c", n.conf, "-t", clusterID, "--first-deployment-until", "past")[0]
}

func produceNumbered(t *testing.T, client *kgo.Client, topic string) {
	t.Helper()
	for i := range recordCount {
		produce(t, client, topic, fmt.Sprint(i))
	}
}

// waitForRecordCount waits until partition 0 of a topic has a leader with the wanted number of records.
func waitForRecordCount(t *testing.T, broker *node, topic string, want int) {
	t.Helper()
	client := connect(t, broker.address())
	defer client.Close()

	admin := kadm.NewClient(client)
	eventually(t, fmt.Sprintf("topic %s has %d records", topic, want), func() error {
		starts, startErr := admin.ListStartOffsets(requestContext(t), topic)
		ends, endErr := admin.ListEndOffsets(requestContext(t), topic)
		if err := errors.Join(startErr, endErr, starts.Error(), ends.Error()); err != nil {
			return err
		}
		if len(ends[topic]) == 0 {
			return errors.New("the broker does not know it")
		}
		if got := ends[topic][0].Offset - starts[topic][0].Offset; got != int64(want) {
			return fmt.Errorf("it has %d records", got)
		}
		return nil
	})
}
