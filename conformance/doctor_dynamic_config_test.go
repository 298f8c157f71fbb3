//go:build conformance

package conformance

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// threadsKey is a dynamic config whose value Kafka allows at most to double in one change.
const threadsKey = "num.recovery.threads.per.data.dir"

// TestDynamicConfigFaults causes both ways in which a broker ends up with the wrong
// retention: it discards all of its dynamic configs because one is invalid, or it loads a
// deleted config from an old snapshot. doctor must name the cause first, both before the
// broker starts and while it runs, and the printed fix must restore the retention.
func TestDynamicConfigFaults(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	k := fetchKafka(t, "4.3.1")
	controller := newNode(t, k, 1, "controller")
	broker := newNode(t, k, 11, "broker")
	nodes := []*node{controller, broker}
	lab := startConfigLab(t, controller, broker, nodes)
	lab.expectFirst(t, noFindings)

	// Each subtest continues with the dynamic configs that the previous one left.
	t.Run("rejected set, before the start", lab.testRejectedBeforeStart)
	t.Run("rejected set, while running", lab.testRejectedWhileRunning)
	t.Run("deleted value, while running", lab.testDeletedWhileRunning)
	t.Run("deleted value, before the start", lab.testDeletedBeforeStart)
}

// testRejectedBeforeStart raises threadsKey to 8 in two valid steps. The broker has no
// snapshot, so at its next start it compares 8 threads with the default of 2.
func (lab *configLab) testRejectedBeforeStart(t *testing.T) {
	lab.alter(t, kadm.SetConfig, "log.retention.ms", "-1")
	lab.alter(t, kadm.SetConfig, threadsKey, "4")
	lab.expectValue(t, threadsKey, "4")
	lab.alter(t, kadm.SetConfig, threadsKey, "8")
	lab.expectValue(t, threadsKey, "8")
	lab.expectFirst(t, noFindings)

	lab.host.send(t, "stop 11")
	rejected := lab.expectFirst(t, "dynamic-config-rejected: broker 11 will discard its dynamic configs")
	operator{kafka: lab.broker.kafka}.follow(t, rejected.FixOptions)
	lab.startBroker(t)
	lab.expectValue(t, "log.retention.ms", "-1")
}

// testRejectedWhileRunning starts the broker without the previous fix, so that it discards
// its dynamic configs.
func (lab *configLab) testRejectedWhileRunning(t *testing.T) {
	lab.host.send(t, "stop 11")
	lab.broker.writeConf(t) // reverts the fix
	lab.startBroker(t)
	lab.expectValue(t, "log.retention.ms", noValue)

	const want = "dynamic-config-rejected: broker 11 has discarded its dynamic configs because of " + threadsKey
	lab.expectFirstByAddress(t, want)
	operator{kafka: lab.broker.kafka}.follow(t, lab.expectFirst(t, want).FixOptions)
	lab.expectValue(t, "log.retention.ms", "-1")
	lab.expectFirst(t, noFindings)
}

// testDeletedWhileRunning starts the broker from a snapshot that still has a deleted
// retention, which then takes effect again.
func (lab *configLab) testDeletedWhileRunning(t *testing.T) {
	lab.alter(t, kadm.SetConfig, threadsKey, "4")
	lab.deleteBrokerConfig(t, threadsKey)
	lab.deleteAfterSnapshot(t)
	lab.startBroker(t)
	lab.expectValue(t, "log.retention.ms", "1000")

	const want = "deleted-config-returns: broker 11 is running with the deleted dynamic config log.retention.ms"
	lab.expectFirstByAddress(t, want)
	operator{kafka: lab.broker.kafka}.follow(t, lab.expectFirst(t, want).FixOptions)
	lab.expectValue(t, "log.retention.ms", "-1")
	lab.expectFirst(t, noFindings)
}

// testDeletedBeforeStart is like testDeletedWhileRunning, but applies the fix while the
// broker is still stopped. The finding is an error only if the broker has a topic.
func (lab *configLab) testDeletedBeforeStart(t *testing.T) {
	createAssignedTopic(t, connect(t, lab.broker.address()), "orders", nil, []int32{11})
	lab.deleteBrokerConfig(t, "log.cleaner.backoff.ms")
	lab.deleteAfterSnapshot(t)
	returned := lab.expectFirst(t, "deleted-config-returns: broker 11 will start with the deleted")
	operator{kafka: lab.broker.kafka}.follow(t, returned.FixOptions)
	lab.startBroker(t)
	lab.expectValue(t, "log.retention.ms", "-1")
	lab.expectFirst(t, noFindings)
}

// TestOverriddenMinISR sets min.insync.replicas only on the broker, so the controller makes its own
// default the cluster-wide value. Kafka refuses to delete that value, and the printed fix must set it.
func TestOverriddenMinISR(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	const key = "min.insync.replicas"
	k := fetchKafka(t, newestVersion)
	controller := newNode(t, k, 1, "controller")
	broker := newNode(t, k, 11, "broker")
	other := newNode(t, k, 12, "broker")
	for _, n := range []*node{broker, other} {
		n.set(key, "2")
	}
	lab := startConfigLab(t, controller, broker, []*node{controller, broker, other})
	lab.host.start(t, other)
	waitForBroker(t, other)

	followFix := func(cases ...string) {
		t.Helper()
		const want = "overridden-configuration: dynamic broker configs override the configuration file of node 11"
		f := waitForFirstFinding(t, []*node{broker}, want)
		operator{kafka: k, cases: cases}.follow(t, f.FixOptions)
		lab.expectValue(t, key, "2")
		waitForFirstFinding(t, []*node{broker}, noFindings)
	}
	lab.expectValue(t, key, "1")
	followFix()

	lab.alter(t, kadm.SetConfig, key, "3")
	lab.expectValue(t, key, "3")
	followFix("To lower")
}

// configLab is a controller and broker 11 in one JVM.
type configLab struct {
	host   *jvmHost
	nodes  []*node
	broker *node
}

// startConfigLab formats all nodes, and starts the controller and the broker among them.
func startConfigLab(t *testing.T, controller, broker *node, nodes []*node) *configLab {
	t.Helper()
	staticQuorum(t, nodes...)
	for _, n := range nodes {
		n.format(t)
	}

	lab := &configLab{host: newHost(t, controller.kafka), nodes: nodes, broker: broker}
	lab.host.start(t, controller)
	waitForLeader(t, lab.host)
	lab.startBroker(t)
	return lab
}

func (lab *configLab) startBroker(t *testing.T) {
	t.Helper()
	lab.host.start(t, lab.broker)
	waitForBroker(t, lab.broker)
}

// alter changes a dynamic config of the given brokers, or else the cluster-wide default.
func (lab *configLab) alter(t *testing.T, op kadm.IncrementalOp, key, value string, brokers ...int32) {
	t.Helper()
	client := connect(t, lab.broker.address())
	defer client.Close()

	change := []kadm.AlterConfig{{Op: op, Name: key, Value: &value}}
	responses, err := kadm.NewClient(client).AlterBrokerConfigs(requestContext(t), change, brokers...)
	for _, response := range responses {
		err = errors.Join(err, response.Err)
	}
	if err != nil {
		t.Fatalf("cannot change %s to %q: %v", key, value, err)
	}
}

// deleteBrokerConfig deletes a dynamic config of broker 11, but not the cluster-wide default.
func (lab *configLab) deleteBrokerConfig(t *testing.T, key string) {
	t.Helper()
	lab.alter(t, kadm.DeleteConfig, key, noValue, int32(lab.broker.id))
}

// deleteAfterSnapshot sets log.retention.ms=1000 for the broker, has the broker write a
// snapshot, and deletes the config again. It leaves the broker stopped, with the deleted
// value in its newest snapshot.
func (lab *configLab) deleteAfterSnapshot(t *testing.T) {
	t.Helper()
	lab.alter(t, kadm.SetConfig, "log.retention.ms", "1000", 11)
	lab.expectValue(t, "log.retention.ms", "1000")
	lab.host.send(t, "stop 11")

	// Run the broker with a snapshot after every record, until it has written one.
	pattern := filepath.Join(lab.broker.logDir, "__cluster_metadata-0", "*.checkpoint")
	before := len(globFiles(t, pattern))
	lab.broker.set("metadata.log.max.record.bytes.between.snapshots", "1")
	lab.broker.writeConf(t)
	lab.startBroker(t)
	eventually(t, "the broker writes a snapshot", func() error {
		if len(globFiles(t, pattern)) <= before {
			return errors.New("there is no new snapshot")
		}
		return nil
	})
	lab.host.send(t, "stop 11")

	// Run it with rare snapshots again, so that no snapshot includes the deletion.
	lab.broker.set("metadata.log.max.record.bytes.between.snapshots", "20971520") // Kafka's default
	lab.broker.writeConf(t)
	lab.startBroker(t)
	lab.deleteBrokerConfig(t, "log.retention.ms")
	lab.expectValue(t, "log.retention.ms", "-1")
	lab.host.send(t, "stop 11")
}

// noValue stands for a config that Kafka describes with a null value.
const noValue = ""

// expectValue waits until the config of the running broker has the wanted value.
func (lab *configLab) expectValue(t *testing.T, key, want string) {
	t.Helper()
	client := connect(t, lab.broker.address())
	defer client.Close()

	request := kmsg.NewPtrDescribeConfigsRequest()
	request.Resources = []kmsg.DescribeConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: "11", ConfigNames: []string{key}},
	}
	eventually(t, fmt.Sprintf("the broker has %s=%s", key, want), func() error {
		response, err := request.RequestWith(requestContext(t), client)
		if err != nil {
			return err
		}
		if len(response.Resources) != 1 || len(response.Resources[0].Configs) != 1 {
			return fmt.Errorf("unexpected response %+v", response)
		}
		got := noValue
		if value := response.Resources[0].Configs[0].Value; value != nil {
			got = *value
		}
		if got != want {
			return fmt.Errorf("the value is %q", got)
		}
		return nil
	})
}

// expectFirst waits until the first finding of doctor begins with prefix, and returns it.
func (lab *configLab) expectFirst(t *testing.T, prefix string) doctorFinding {
	t.Helper()
	return waitForFirstFinding(t, lab.nodes, prefix)
}

// expectFirstByAddress is like expectFirst, but passes doctor only an address: first the
// broker's, then the controller's.
func (lab *configLab) expectFirstByAddress(t *testing.T, prefix string) {
	t.Helper()
	waitForFirstFinding(t, nil, prefix, "kafka://"+lab.broker.address())
	waitForFirstFinding(t, nil, prefix, controllersURL(lab.nodes...))
}

// TestChecksUseDynamicConfigs verifies that doctor lints the values that are in effect,
// and that preflight probes the listeners that a broker will open.
func TestChecksUseDynamicConfigs(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	k := fetchKafka(t, "4.3.1")
	controller := newNode(t, k, 1, "controller")
	broker := newNode(t, k, 11, "broker")
	other := newNode(t, k, 12, "broker")
	nodes := []*node{controller, broker, other}
	broker.set("advertised.listeners", broker.property("listeners"))
	broker.set("listener.security.protocol.map", broker.property("listener.security.protocol.map")+",NEW:PLAINTEXT")
	broker.set("message.max.bytes", "2000000")
	lab := startConfigLab(t, controller, broker, nodes)
	lab.host.start(t, other)

	const (
		reported    = true
		notReported = false
	)
	expectDifference := func(t *testing.T, want bool) {
		t.Helper()
		eventually(t, fmt.Sprintf("broker-defaults-differ is reported: %t", want), func() error {
			r := runCommand(t, broker.dir, kraftctl(t), "doctor", controller.conf, broker.conf, other.conf)
			if strings.Contains(r.stdout, "message.max.bytes differs") != want {
				return errors.New(r.stdout + r.stderr)
			}
			return nil
		})
	}
	t.Run("a cluster-wide value hides a difference between the files", func(t *testing.T) {
		expectDifference(t, reported)
		lab.alter(t, kadm.SetConfig, "message.max.bytes", "2000000")
		expectDifference(t, notReported)
	})
	t.Run("a per-broker value causes a difference", func(t *testing.T) {
		lab.alter(t, kadm.SetConfig, "message.max.bytes", "3000000", 12)
		expectDifference(t, reported)
	})

	t.Run("the port of an added listener is in use", func(t *testing.T) {
		holder, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer holder.Close()

		address := holder.Addr().String()
		lab.alter(t, kadm.SetConfig, "listeners", broker.property("listeners")+",NEW://"+address, 11)
		lab.host.send(t, "stop 11")
		r := runCommand(t, broker.dir, kraftctl(t), "preflight", "-c", broker.conf, "--kafka-version", "4.3")
		if want := broker.conf + ": error: node 11 cannot listen on " + address; !strings.Contains(r.stdout, want) {
			t.Fatalf("preflight printed %q, want %q", r.stdout+r.stderr, want)
		}

		operator{kafka: lab.broker.kafka}.follow(t, firstPreflightFinding(t, broker).FixOptions)
		lab.startBroker(t)
	})
}

// firstPreflightFinding returns the first finding of preflight for a node.
func firstPreflightFinding(t *testing.T, n *node) doctorFinding {
	t.Helper()
	got := runCommand(t, n.dir, kraftctl(t), "preflight", "-c", n.conf, "--kafka-version", "4.3", "--output", "json")
	var report doctorReport
	if err := json.Unmarshal([]byte(got.stdout), &report); err != nil {
		t.Fatalf("cannot parse the output of preflight: %v\n%v", err, got)
	}
	if len(report.Findings) == 0 {
		t.Fatalf("preflight: want a finding, got %v", got)
	}
	return report.Findings[0]
}
