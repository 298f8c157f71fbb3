//go:build conformance

package conformance

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kraftctl/kraftctl/testkit/sampling"
)

// A breakageCluster is a running cluster in one JVM. It has brokers 11, 12 and 13, and
// three controllers, of which only controller 1 is a voter at first.
type breakageCluster struct {
	*jvmHost
	nodes      []*node
	lateBroker *node // broker 13, which is not in nodes until the first repair starts it
	secured    bool  // the nodes authenticate to each other with SASL
}

// A breakage is a fault that doctor must diagnose in a running cluster.
type breakage struct {
	name string

	// inject causes the fault. It is nil for the faults that the cluster starts with.
	inject func(*testing.T, *breakageCluster)

	// wantFirst is a prefix of doctor's first finding.
	wantFirst string

	// repair follows the part of doctor's advice that is not a command. It is nil if
	// running the printed command is enough.
	repair func(*testing.T, *breakageCluster)

	always  bool // the case also runs outside the full suite
	secured bool // the case needs a cluster with SASL
}

// node returns the node with the given ID.
func (c *breakageCluster) node(id int) *node {
	return c.nodes[slices.IndexFunc(c.nodes, func(n *node) bool { return n.id == id })]
}

// restartBroker restarts a broker with its original configuration.
func (c *breakageCluster) restartBroker(t *testing.T, id int) {
	t.Helper()
	c.restartBrokerWith(t, id, func(*node) {})
}

// restartBrokerWith restarts a broker with the properties that change sets. They apply to
// this start only, so restartBroker undoes them.
func (c *breakageCluster) restartBrokerWith(t *testing.T, id int, change func(*node)) {
	t.Helper()
	n := c.node(id)
	c.send(t, fmt.Sprint("stop ", id))

	original := slices.Clone(n.props)
	change(n)
	n.writeConf(t)
	n.props = original
	c.start(t, n)
}

func restartBroker13(t *testing.T, c *breakageCluster) {
	c.restartBroker(t, 13)
}

func startBroker13(t *testing.T, c *breakageCluster) {
	c.start(t, c.node(13))
}

// breakages run in this order on one cluster. The cluster starts with the faults of the
// first three cases, and each case repairs its own fault.
var breakages = []breakage{
	{
		name: "fewer brokers than consumer groups need",
		wantFirst: "consumer-groups-cannot-work: offsets.topic.replication.factor is 3, but the " +
			"cluster has only 2 brokers",
		repair: func(t *testing.T, c *breakageCluster) {
			c.start(t, c.lateBroker)
			c.nodes = append(c.nodes, c.lateBroker)
		},
		always: true,
	},
	{
		name:      "controllers without a vote",
		wantFirst: "controller-is-observer: controller 2 is an observer",
		always:    true,
	},
	{
		name:      "one controller without a vote",
		wantFirst: "controller-is-observer: controller 3 is an observer",
		always:    true,
	},
	{
		name: "a password that was changed in one file",
		inject: func(t *testing.T, c *breakageCluster) {
			c.restartBrokerWith(t, 13, func(n *node) {
				const key = "listener.name.internal.plain.sasl.jaas.config"
				n.set(key, strings.ReplaceAll(n.property(key), storePassword, "rotated-"+storePassword))
			})
		},
		wantFirst: "broker-authentication-failed: node 13 cannot replicate from brokers 11 and 12",
		repair:    restartBroker13,
		always:    true,
		secured:   true,
	},
	{
		name: "the advertised address of another broker",
		inject: func(t *testing.T, c *breakageCluster) {
			c.restartBrokerWith(t, 13, func(n *node) {
				n.set("advertised.listeners", c.node(12).property("listeners"))
			})
		},
		wantFirst: "advertised-collision: brokers ",
		repair:    restartBroker13,
		always:    true,
	},
	{
		name:      "a broker that was stopped",
		inject:    func(t *testing.T, c *breakageCluster) { c.send(t, "stop 13") },
		wantFirst: "node-not-ready: node 13 is not running",
		repair:    startBroker13,
	},
	{
		name: "a disk that is gone",
		inject: func(t *testing.T, c *breakageCluster) {
			c.send(t, "stop 13")
			mustRemoveAll(t, c.node(13).logDir)
		},
		wantFirst: "directory-not-formatted: the log directory does not exist",
		repair:    startBroker13,
	},
	{
		name:      "a corrupt file of a partition",
		inject:    corruptPartitionMetadata,
		wantFirst: "log-directory-offline: the partition.metadata of invoices-0 is corrupt",
		repair:    startBroker13,
	},
	{
		name:   "a value that was set in the cluster",
		inject: func(t *testing.T, c *breakageCluster) { c.setBrokerConfig(t, "num.io.threads", "4", 13) },
		wantFirst: "overridden-configuration: dynamic broker configs override the configuration " +
			"file of node 13",
	},
	{
		name: "brokers in place of controllers",
		inject: func(t *testing.T, c *breakageCluster) {
			c.restartBrokerWith(t, 13, func(n *node) {
				n.set("controller.quorum.bootstrap.servers", c.node(11).address()+","+c.node(12).address())
				n.set("initial.broker.registration.timeout.ms", "5000")
			})
		},
		wantFirst: "controller-address-is-broker: node 13 expects a controller at",
		repair:    restartAfterFailedStart,
	},
	{
		name:      "a broker that is gone permanently",
		inject:    leaveBrokerRegistered,
		wantFirst: "broker-down: broker 14 is down and has no replicas",
	},
	{
		name:      "a replication throttle that was left behind",
		inject:    throttleLaggingBroker,
		wantFirst: "replicas-not-in-sync: broker 13 is running but is not in the ISR of 1 partition",
	},
	{
		name:      "one of two disks that failed",
		inject:    addCorruptDisk,
		wantFirst: "meta-properties-invalid: cannot read meta.properties: Unable to read node.id",
		repair:    startBroker13,
	},
}

// corruptPartitionMetadata stops broker 13 and overwrites one of its partition.metadata files.
func corruptPartitionMetadata(t *testing.T, c *breakageCluster) {
	client := connect(t, c.node(11).address())
	createTopic(t, client, "invoices", 3)
	produce(t, client, "invoices", "one")
	waitForReplicas(t, client)
	c.send(t, "stop 13")
	mustWriteFile(t, filepath.Join(c.node(13).logDir, "invoices-0", "partition.metadata"), "garbage", 0o644)
}

// restartAfterFailedStart waits until broker 13 has failed to start, and then restarts it
// with its original configuration.
func restartAfterFailedStart(t *testing.T, c *breakageCluster) {
	eventually(t, "the broker gives up", func() error {
		text, err := os.ReadFile(c.node(13).conf + ".log")
		if err != nil || !strings.Contains(string(text), "failed to start") {
			return errors.New("the log does not report a failed start")
		}
		return nil
	})
	c.restartBroker(t, 13)
}

// leaveBrokerRegistered runs a new broker 14 until it has registered, and then stops it.
func leaveBrokerRegistered(t *testing.T, c *breakageCluster) {
	n := newNode(t, c.kafka, 14, "broker")
	if c.secured {
		n.useSASL(t)
	}
	dynamicQuorum(t, append(slices.Clone(c.nodes), n)...)
	n.format(t, "--no-initial-controllers")
	c.start(t, n)
	waitForBroker(t, n)
	c.send(t, "stop 14")
}

// throttleLaggingBroker limits replication to 1 byte per second, and has broker 13 miss
// 8 MB of records, so that the broker cannot catch up.
func throttleLaggingBroker(t *testing.T, c *breakageCluster) {
	client := connect(t, c.node(11).address())
	createTopic(t, client, "slow", 3)
	waitForReplicas(t, client)
	for _, side := range []string{"leader", "follower"} {
		all := "*"
		key := side + ".replication.throttled.replicas"
		change := []kadm.AlterConfig{{Op: kadm.SetConfig, Name: key, Value: &all}}
		if _, err := kadm.NewClient(client).AlterTopicConfigs(requestContext(t), change, "slow"); err != nil {
			t.Fatal(err)
		}
		c.setBrokerConfig(t, side+".replication.throttled.rate", "1", 11, 12, 13)
	}
	c.send(t, "stop 13")
	for range 20 {
		produce(t, client, "slow", strings.Repeat("slow", 100_000))
	}
	c.start(t, c.node(13))
}

// addCorruptDisk restarts broker 13 with a second log directory whose meta.properties is
// invalid.
func addCorruptDisk(t *testing.T, c *breakageCluster) {
	c.restartBrokerWith(t, 13, func(n *node) {
		secondDir := n.logDir + "2"
		n.set("log.dirs", n.logDir+","+secondDir)
		if err := os.Mkdir(secondDir, 0o755); err != nil {
			t.Fatal(err)
		}
		mustWriteFile(t, filepath.Join(secondDir, "meta.properties"), "version=1\nnode.id=x\n", 0o644)
	})
}

// setBrokerConfig sets a dynamic config on the given brokers, or else the cluster-wide
// default.
func (c *breakageCluster) setBrokerConfig(t *testing.T, key, value string, ids ...int32) {
	t.Helper()
	client := connect(t, c.node(11).address())
	defer client.Close()

	change := []kadm.AlterConfig{{Op: kadm.SetConfig, Name: key, Value: &value}}
	eventually(t, "broker 11 lists the brokers to configure", func() error { // one may have just started
		_, err := kadm.NewClient(client).AlterBrokerConfigs(requestContext(t), change, ids...)
		return err
	})
}

// TestDoctorCures breaks a running cluster in many ways. It verifies that doctor reports
// the cause first, and that following doctor's advice makes the finding disappear.
func TestDoctorCures(t *testing.T) {
	t.Parallel()
	t.Run("secured", func(t *testing.T) {
		runBreakages(t, &breakageCluster{secured: true})
	})
	t.Run("plain", func(t *testing.T) {
		requireFullSuite(t)
		runBreakages(t, &breakageCluster{})
	})
}

// runBreakages starts the cluster and runs the breakages that apply to it.
func runBreakages(t *testing.T, c *breakageCluster) {
	beginParallel(t)
	c.bootstrap(t)
	for _, b := range breakages {
		applies := c.secured || !b.secured
		enabled := b.always || sampling.IsFullSuite()
		if !applies || !enabled {
			continue
		}
		passed := t.Run(b.name, func(t *testing.T) { c.breakAndRepair(t, &b) })
		if !passed {
			return // the remaining cases need a repaired cluster
		}
	}
	waitForCleanReport(t, c.nodes)
}

// bootstrap formats all nodes, and starts all of them except broker 13.
func (c *breakageCluster) bootstrap(t *testing.T) {
	t.Helper()
	k := fetchKafka(t, "4.3.1")
	c.jvmHost = newHost(t, k)
	controllers := newNodes(t, k, "controller", 1, 2, 3)
	brokers := newNodes(t, k, "broker", 11, 12)
	c.lateBroker = newNode(t, k, 13, "broker")
	c.nodes = slices.Concat(controllers, brokers)

	nodes := append(slices.Clone(c.nodes), c.lateBroker)
	for _, n := range nodes {
		n.set("offsets.topic.replication.factor", "3")
		if c.secured {
			n.useSASL(t)
		}
	}
	dynamicQuorum(t, nodes...)
	nodes[0].format(t, "--standalone")
	for _, n := range nodes[1:] {
		n.format(t, "--no-initial-controllers")
	}

	c.start(t, controllers...)
	waitForLeader(t, c.jvmHost)
	c.start(t, brokers...)
}

// useSASL makes the node authenticate to other nodes with SASL/PLAIN, on the controller
// listener and on a new inter-broker listener.
func (n *node) useSASL(t *testing.T) {
	t.Helper()
	const login = `org.apache.kafka.common.security.plain.PlainLoginModule required ` +
		`username="node" password="` + storePassword + `" user_node="` + storePassword + `";`
	n.set("listener.security.protocol.map",
		"PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,INTERNAL:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT")

	listeners := []string{"controller"}
	if n.isBroker() {
		n.set("listeners", fmt.Sprintf("%s,INTERNAL://127.0.0.1:%d", n.property("listeners"), freePort(t)))
		n.set("inter.broker.listener.name", "INTERNAL")
		n.set("sasl.mechanism.inter.broker.protocol", "PLAIN")
		listeners = append(listeners, "internal")
	}
	n.set("sasl.mechanism.controller.protocol", "PLAIN")
	for _, listener := range listeners {
		n.set("listener.name."+listener+".sasl.enabled.mechanisms", "PLAIN")
		n.set("listener.name."+listener+".plain.sasl.jaas.config", login)
	}
}

// breakAndRepair injects a fault, waits for doctor to report it, follows doctor's advice,
// and waits for the finding to disappear.
func (c *breakageCluster) breakAndRepair(t *testing.T, b *breakage) {
	t.Helper()
	if b.inject != nil {
		b.inject(t, c)
	}
	finding := waitForFirstFinding(t, c.nodes, b.wantFirst)

	// The repair starts the node again, because it may have more to do before that.
	stop := func(t *testing.T, nodes ...*node) {
		for _, n := range nodes {
			c.send(t, fmt.Sprint("stop ", n.id))
		}
	}
	if len(commandsOf(finding.FixOptions...)) > 0 {
		operator{kafka: c.kafka, nodes: c.nodes, stop: stop}.follow(t, finding.FixOptions)
	} else if b.repair == nil {
		t.Fatalf("the fix contains no command: %q", finding.Fix)
	}
	if b.repair != nil {
		b.repair(t, c)
	}

	isUnresolved := func(f doctorFinding) bool {
		isSameFinding := f.Rule == finding.Rule && f.File == finding.File
		return isSameFinding || f.Rule == "node-not-ready"
	}
	eventually(t, "the finding is gone", func() error {
		report := runDoctor(t, c.nodes)
		if slices.ContainsFunc(report.Findings, isUnresolved) {
			return errors.New(report.firstFinding())
		}
		return nil
	})
}
