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

const threadsKey = "num.recovery.threads.per.data.dir"

// TestDynamicConfigFaults causes both ways in which a broker ends up with the wrong retention.
// doctor must name the cause first, both before the broker starts and while it runs, and the
// printed fix must restore the retention.
func TestDynamicConfigFaults(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	k := fetchKafka(t, "4.3.1")
	controller := newNode(t, k, 1, "controller")
	broker := newNode(t, k, 11, "broker")
	nodes := []*node{controller, broker}
	staticQuorum(t, nodes...)
	for _, n := range nodes {
		n.format(t)
	}

	h := newHost(t, k)
	h.start(t, controller)
	eventually(t, "a controller is the leader", func() error { return checkLeaderElected(h) })
	lab := &configLab{host: h, nodes: nodes, broker: broker}
	lab.startBroker(t)
	lab.expectFirst(t, "nothing found")

	// The broker has no snapshot, so it compares 8 threads with the default of 2.
	t.Run("rejected set, before the start", func(t *testing.T) {
		lab.alter(t, kadm.SetConfig, "log.retention.ms", "-1")
		lab.alter(t, kadm.SetConfig, threadsKey, "4")
		lab.expectValue(t, threadsKey, "4")
		lab.alter(t, kadm.SetConfig, threadsKey, "8")
		lab.expectValue(t, threadsKey, "8")
		lab.expectFirst(t, "nothing found")

		h.send(t, "stop 11")
		lab.pasteFix(t, lab.expectFirst(t, "dynamic-config-rejected: broker 11 will discard its dynamic configs"))
		lab.startBroker(t)
		lab.expectValue(t, "log.retention.ms", "-1")
	})

	t.Run("rejected set, while running", func(t *testing.T) {
		h.send(t, "stop 11")
		broker.writeConf(t) // reverts the fix
		lab.startBroker(t)
		lab.expectValue(t, "log.retention.ms", "")

		const want = "dynamic-config-rejected: broker 11 has discarded its dynamic configs because of " + threadsKey
		lab.expectFirstByAddress(t, want)
		lab.pasteFix(t, lab.expectFirst(t, want))
		lab.expectValue(t, "log.retention.ms", "-1")
		lab.expectFirst(t, "nothing found")
	})

	t.Run("deleted value, while running", func(t *testing.T) {
		lab.alter(t, kadm.SetConfig, threadsKey, "4")
		lab.alter(t, kadm.DeleteConfig, threadsKey, "", 11)
		lab.deleteAfterSnapshot(t)
		lab.startBroker(t)
		lab.expectValue(t, "log.retention.ms", "1000")

		const want = "deleted-config-returns: broker 11 is running with the deleted dynamic config log.retention.ms"
		lab.expectFirstByAddress(t, want)
		lab.pasteFix(t, lab.expectFirst(t, want))
		lab.expectValue(t, "log.retention.ms", "-1")
		lab.expectFirst(t, "nothing found")
	})

	t.Run("deleted value, before the start", func(t *testing.T) {
		lab.alter(t, kadm.DeleteConfig, "log.cleaner.backoff.ms", "", 11)
		lab.deleteAfterSnapshot(t)
		lab.pasteFix(t, lab.expectFirst(t, "deleted-config-returns: broker 11 will start with the deleted"))
		lab.startBroker(t)
		lab.expectValue(t, "log.retention.ms", "-1")
		lab.expectFirst(t, "nothing found")
	})
}

// configLab is a controller and broker 11 in one JVM.
type configLab struct {
	host   *jvmHost
	nodes  []*node
	broker *node
}

func (l *configLab) startBroker(t *testing.T) {
	t.Helper()
	l.host.start(t, l.broker)
	waitForBroker(t, l.broker)
}

// alter changes a dynamic config of the given brokers, or else the cluster-wide default.
func (l *configLab) alter(t *testing.T, op kadm.IncrementalOp, key, value string, brokers ...int32) {
	t.Helper()
	client := connect(t, l.broker.address())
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

// deleteAfterSnapshot leaves the broker stopped, with a deleted retention in its newest
// snapshot.
func (l *configLab) deleteAfterSnapshot(t *testing.T) {
	t.Helper()
	l.alter(t, kadm.SetConfig, "log.retention.ms", "1000", 11)
	l.expectValue(t, "log.retention.ms", "1000")
	l.host.send(t, "stop 11")

	pattern := filepath.Join(l.broker.logDir, "__cluster_metadata-0", "*.checkpoint")
	before := len(globFiles(t, pattern))
	l.broker.set("metadata.log.max.record.bytes.between.snapshots", "1")
	l.broker.writeConf(t)
	l.startBroker(t)
	eventually(t, "the broker writes a snapshot", func() error {
		if len(globFiles(t, pattern)) <= before {
			return errors.New("there is no new snapshot")
		}
		return nil
	})
	l.host.send(t, "stop 11")

	l.broker.set("metadata.log.max.record.bytes.between.snapshots", "20971520")
	l.broker.writeConf(t)
	l.startBroker(t)
	l.alter(t, kadm.DeleteConfig, "log.retention.ms", "", 11)
	l.expectValue(t, "log.retention.ms", "-1")
	l.host.send(t, "stop 11")
}

// expectValue waits until the broker runs with a value. "" stands for no value.
func (l *configLab) expectValue(t *testing.T, key, want string) {
	t.Helper()
	client := connect(t, l.broker.address())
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
		got := ""
		if value := response.Resources[0].Configs[0].Value; value != nil {
			got = *value
		}
		if got != want {
			return fmt.Errorf("the value is %q", got)
		}
		return nil
	})
}

// expectFirst waits until the first finding of doctor begins with prefix.
func (l *configLab) expectFirst(t *testing.T, prefix string) *doctorReport {
	t.Helper()
	return awaitFirstFinding(t, prefix, l.nodes)
}

func (l *configLab) expectFirstByAddress(t *testing.T, prefix string) {
	t.Helper()
	awaitFirstFinding(t, prefix, nil, "kafka://"+l.broker.address())
	awaitFirstFinding(t, prefix, nil, fmt.Sprintf("kafka://127.0.0.1:%d", l.nodes[0].controllerPort))
}

func awaitFirstFinding(t *testing.T, prefix string, nodes []*node, args ...string) *doctorReport {
	t.Helper()
	var d *doctorReport
	eventually(t, "the first finding is "+prefix, func() error {
		d = runDoctor(t, nodes, args...)
		if !strings.HasPrefix(d.firstFinding(), prefix) {
			return errors.New(d.firstFinding())
		}
		return nil
	})
	return d
}

func (l *configLab) pasteFix(t *testing.T, d *doctorReport) {
	t.Helper()
	command := printedFix.FindStringSubmatch(d.Findings[0].Fix)
	if command == nil {
		t.Fatalf("the fix %q does not end with a command", d.Findings[0].Fix)
	}
	runScript(t, l.broker.kafka, command[1], "")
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
	staticQuorum(t, nodes...)
	for _, n := range nodes {
		n.format(t)
	}

	h := newHost(t, k)
	h.start(t, controller)
	eventually(t, "a controller is the leader", func() error { return checkLeaderElected(h) })
	lab := &configLab{host: h, nodes: nodes, broker: broker}
	lab.startBroker(t)
	h.start(t, other)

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
		expectDifference(t, true)
		lab.alter(t, kadm.SetConfig, "message.max.bytes", "2000000")
		expectDifference(t, false)
	})
	t.Run("a per-broker value causes a difference", func(t *testing.T) {
		lab.alter(t, kadm.SetConfig, "message.max.bytes", "3000000", 12)
		expectDifference(t, true)
	})

	t.Run("the port of an added listener is in use", func(t *testing.T) {
		holder, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer holder.Close()

		address := holder.Addr().String()
		lab.alter(t, kadm.SetConfig, "listeners", broker.property("listeners")+",NEW://"+address, 11)
		h.send(t, "stop 11")
		r := runCommand(t, broker.dir, kraftctl(t), "preflight", "-c", broker.conf, "--kafka-version", "4.3")
		if want := broker.conf + ": error: node 11 cannot listen on " + address; !strings.Contains(r.stdout, want) {
			t.Fatalf("preflight printed %q, want %q", r.stdout+r.stderr, want)
		}

		lab.pasteFix(t, preflightFindings(t, broker))
		lab.startBroker(t)
	})
}

func preflightFindings(t *testing.T, n *node) *doctorReport {
	t.Helper()
	r := runCommand(t, n.dir, kraftctl(t), "preflight", "-c", n.conf, "--kafka-version", "4.3", "--output", "json")
	var d doctorReport
	if err := json.Unmarshal([]byte(r.stdout), &d); err != nil || len(d.Findings) == 0 {
		t.Fatalf("preflight printed %q, want findings (error: %v)", r.stdout+r.stderr, err)
	}
	return &d
}
