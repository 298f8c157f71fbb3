//go:build conformance

package conformance

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// This file verifies that exit code 0 means "checked, and no harm found", and that a healthy cluster gets it.

// expectExit runs kraftctl until it has the exit code, and its output with folded white space has all phrases.
func expectExit(t *testing.T, code int, args []string, phrases ...string) commandResult {
	t.Helper()
	var got commandResult
	eventually(t, fmt.Sprintf("kraftctl %s exits with %d", args[0], code), func() error {
		got = runCommand(t, t.TempDir(), kraftctl(t), args...)
		output := strings.Join(strings.Fields(got.stdout+got.stderr), " ")
		isMissing := func(phrase string) bool { return !strings.Contains(output, phrase) }
		if got.code != code || slices.ContainsFunc(phrases, isMissing) {
			return fmt.Errorf("%q: got %v\nwant exit code %d and %q", args, got, code, phrases)
		}
		return nil
	})
	t.Logf("kraftctl %q: %v", args, got)
	return got
}

// mustRejectWrite checks that a new client cannot write to a topic with acks=all.
func mustRejectWrite(t *testing.T, address, topic string, options ...kgo.Opt) {
	t.Helper()
	options = append(options, kgo.DisableIdempotentWrite(), kgo.RecordRetries(1))
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	err := connect(t, address, options...).ProduceSync(ctx, &kgo.Record{Topic: topic}).FirstErr()
	if err == nil {
		t.Fatalf("a write to %s succeeded, want an error", topic)
	}
	t.Logf("a write to %s failed: %v", topic, err)
}

// TestClusterWithHostNames runs a dynamic quorum whose nodes have names that only their JVM can resolve. It
// then gives the disks alone to every command that accepts them.
func TestClusterWithHostNames(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	k := fetchKafka(t, "4.4.0")
	nodes := newNodes(t, k, combinedRoles, 1, 2, 3)

	hosts := hostTable{}
	var servers, resolve, disks []string
	voters := initialControllers(nodes...)
	for _, n := range nodes {
		name := fmt.Sprintf("kafka%d.invalid", n.id)
		hosts[name] = "127.0.0.1"
		broker := fmt.Sprintf("%s:%d", name, n.brokerPort)
		controller := fmt.Sprintf("%s:%d", name, n.controllerPort)
		n.set("listeners", "PLAINTEXT://"+n.address()+",CONTROLLER://"+n.controllerAddress())
		n.set("advertised.listeners", "PLAINTEXT://"+broker+",CONTROLLER://"+controller)

		voters = strings.Replace(voters, n.controllerAddress(), controller, 1)
		servers = append(servers, controller)
		resolve = append(resolve, "--resolve="+broker+"="+n.address(),
			"--resolve="+controller+"="+n.controllerAddress())
		disks = append(disks, n.logDir)
	}
	for _, n := range nodes {
		n.set("controller.quorum.bootstrap.servers", strings.Join(servers, ","))
		n.writeConf(t)
		n.format(t, "--initial-controllers", voters)
	}
	h := newHost(t, k, hosts.jvmFlag(t))
	h.start(t, nodes...)
	hosts["127.0.0.1"] = "127.0.0.1" // the address with which a client bootstraps
	client := connect(t, nodes[0].address(), hosts.dialer())
	createTopic(t, client, "orders", 3)
	produce(t, client, "orders", "record")

	// A client without the names cannot write, although the controllers and the passed broker answer.
	mustRejectWrite(t, nodes[0].address(), "orders", hostTable{"127.0.0.1": "127.0.0.1"}.dialer())
	controllers := "kafka://" + strings.Join(
		[]string{nodes[0].controllerAddress(), nodes[1].controllerAddress(), nodes[2].controllerAddress()}, ",")
	for _, command := range []string{"status", "doctor"} {
		for _, address := range []string{controllers, "kafka://" + nodes[0].address()} {
			expectExit(t, 0, append([]string{command, address}, resolve...))
			expectExit(t, 2, []string{command, address}, "no broker answers at its advertised address", "quorum status")
		}
	}
	expectExit(t, 0, []string{"quorum", "status", controllers})

	// Unlike a shutdown, a crash leaves the state of a healthy cluster on the disks.
	h.proc.kill()
	all := t.TempDir()
	for i, disk := range disks {
		disks[i] = filepath.Join(all, fmt.Sprint("node", nodes[i].id))
		if err := os.CopyFS(disks[i], os.DirFS(disk)); err != nil {
			t.Fatal(err)
		}
	}
	commands := [][]string{
		append([]string{"doctor"}, disks...),
		{"doctor", all},
		append([]string{"preflight"}, disks...),
		append([]string{"status"}, disks...),
		append([]string{"inspect", "compare"}, disks...),
		append([]string{"inspect", "verify"}, disks...),
		append([]string{"inspect", "timeline"}, disks...),
		{"inspect", "impact", all, "--down", "1"},
		{"inspect", "diff", disks[0], disks[0]},
		{"restart-order", all},
		{"export", all},
		{"backup", disks[0], "--out", filepath.Join(t.TempDir(), "backup.tar.zst")},
	}
	for _, name := range []string{"state", "dump", "ls", "topics", "partitions", "brokers", "controllers", "voters"} {
		commands = append(commands, []string{"inspect", name, disks[0]})
	}
	for _, args := range commands {
		got := runCommand(t, all, kraftctl(t), args...)
		if got.code != 0 || strings.Contains(got.stdout, "old address") {
			t.Errorf("kraftctl %q: got %v\nwant exit code 0, and no changed address", args, got)
		}
	}
	expectExit(t, 3, slices.Concat([]string{"recover", "plan", "--dead", "3"}, disks[:2]), "recovery is not needed")
}

// TestSmallClusterWithUnknownSettings runs two brokers whose files have settings that neither the metadata log
// nor a read-only user can see.
func TestSmallClusterWithUnknownSettings(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	k := fetchKafka(t, "3.9.2")
	controller := newNode(t, k, 1, "controller")
	brokers := newNodes(t, k, "broker", 11, 12)
	nodes := append([]*node{controller}, brokers...)
	for _, n := range nodes {
		n.set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
		n.set("super.users", "User:ANONYMOUS")
		n.set("offsets.topic.replication.factor", "3")
		n.set("min.insync.replicas", "2")
	}
	staticQuorum(t, nodes...)
	for _, n := range nodes {
		n.format(t, "--add-scram", "SCRAM-SHA-256=[name=monitor,password=secret]")
	}
	h := newHost(t, k)
	h.start(t, nodes...)
	client := connect(t, brokers[0].address())
	createTopic(t, client, "orders", 2)
	produce(t, client, "orders", "record")

	acl := kadm.NewACLs().Clusters().Topics("*").Allow("User:monitor").Operations(kadm.OpDescribe)
	if _, err := kadm.NewClient(client).CreateACLs(requestContext(t),
		acl.ResourcePatternType(kadm.ACLPatternLiteral)); err != nil {
		t.Fatal(err)
	}
	login := filepath.Join(t.TempDir(), "monitor.properties")
	mustWriteFile(t, login, "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\nsasl.jaas.config="+
		`org.apache.kafka.common.security.scram.ScramLoginModule required username="monitor" password="secret";`, 0o600)

	// No consumer group can work.
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	group := connect(t, brokers[0].address(), kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"))
	if count := group.PollFetches(ctx).NumRecords(); count > 0 {
		t.Fatalf("a consumer group read %d records, want none", count)
	}
	for _, command := range []string{"status", "doctor"} {
		expectExit(t, 2, []string{command, "kafka://" + loopback(brokers[0].saslPort), "--command-config", login},
			"whether consumer groups can work")
		expectExit(t, 1, []string{command, "kafka://" + brokers[0].address()}, "offsets.topic.replication.factor is 3")
	}

	// The stop of either broker blocks the writes.
	impact := []string{"inspect", "impact", controller.logDir, "--down", "12"}
	expectExit(t, 2, impact, "min.insync.replicas is unknown")
	expectExit(t, 1, append(impact, "--config", brokers[0].conf), "will reject writes")
	h.send(t, "stop 12")
	expectExit(t, 1, []string{"status", "kafka://" + brokers[0].address()}, "below min.insync.replicas")
	mustRejectWrite(t, brokers[0].address(), "orders")
}

// TestDisksAfterIncidents checks what doctor concludes from the disks and from the running cluster after an
// unclean election, a new directory ID and a failed disk.
func TestDisksAfterIncidents(t *testing.T) {
	requireFullSuite(t)
	t.Parallel()
	for _, version := range []string{"4.4.0", "3.9.2"} {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			k := fetchKafka(t, version)
			c := &incidentCluster{kafka: k, host: newHost(t, k), controller: newNode(t, k, 1, "controller")}
			c.previous = newNode(t, k, 11, "broker")
			c.elected = newNode(t, k, 12, "broker")
			c.elected.set("metadata.log.dir", c.elected.logDir)
			c.elected.set("log.dirs", c.elected.logDir+"1,"+c.elected.logDir+"2")
			c.elected.set("replica.high.watermark.checkpoint.interval.ms", "500") // detects a failed disk

			nodes := []*node{c.controller, c.previous, c.elected}
			staticQuorum(t, nodes...)
			for _, n := range nodes {
				n.format(t)
			}
			c.start(t, nodes...)

			c.changeDirectoryID(t)
			c.saveRecordsOfPreviousLeader(t)
			c.failDisk(t)
		})
	}
}

type incidentCluster struct {
	kafka                         *kafkaRelease
	host                          *jvmHost
	controller, previous, elected *node
}

func (c *incidentCluster) start(t *testing.T, nodes ...*node) {
	t.Helper()
	c.host.start(t, nodes...)
	for _, n := range nodes {
		if n.isBroker() {
			waitForBroker(t, n)
		}
	}
}

func (c *incidentCluster) stop(t *testing.T, n *node) {
	t.Helper()
	c.host.send(t, fmt.Sprint("stop ", n.id))
	expectExit(t, 1, []string{"status", c.address()}, fmt.Sprintf("%d broker down", n.id))
}

func (c *incidentCluster) address() string { return "kafka://" + c.controller.controllerAddress() }

// changeDirectoryID restarts a broker that has the only replica of a partition, after it has lost only the
// ID of its directory. Kafka then generates another.
func (c *incidentCluster) changeDirectoryID(t *testing.T) {
	n := c.previous
	createAssignedTopic(t, connect(t, n.address()), "single", nil, []int32{11})
	produceRange(t, n, "single", 0, 20)
	expectExit(t, 0, []string{"doctor", c.address()})
	c.stop(t, n)

	meta := filepath.Join(n.logDir, "meta.properties")
	mustWriteFile(t, meta, regexp.MustCompile(`directory.id=.*`).ReplaceAllString(mustReadFile(t, meta), ""), 0o644)
	c.start(t, n)

	// If the broker reports the new directory only after it has been unfenced, no election follows.
	admin := kadm.NewClient(connect(t, n.address()))
	eventually(t, "the partition has a leader", func() error {
		ctx := requestContext(t)
		_, electErr := admin.ElectLeaders(ctx, kadm.ElectPreferredReplica, kadm.TopicsSet{"single": {0: {}}})
		topics, err := admin.ListTopics(ctx, "single")
		if err != nil || topics["single"].Partitions[0].Leader != int32(n.id) {
			return fmt.Errorf("got %+v: %w", topics, errors.Join(electErr, err))
		}
		return nil
	})
	mustHaveRecordCount(t, n, "single", 20)

	expectExit(t, 0, []string{"doctor", c.address()})

	// Without eligible leader replicas, the metadata log alone cannot tell that from a lost disk.
	if c.kafka.atLeast("4.1") {
		expectExit(t, 0, []string{"doctor", c.controller.logDir})
	} else {
		expectExit(t, 1, []string{"doctor", c.controller.logDir}, "partition-recreated")
	}
	c.stop(t, n)
	got := expectExit(t, 1, []string{"doctor", c.controller.logDir, n.logDir}, "broker 11 is down")
	if strings.Contains(got.stdout, "partition-recreated") {
		t.Errorf("doctor reports a lost disk, although the broker's disk has the records: %v", got)
	}
	c.start(t, n)
}

// saveRecordsOfPreviousLeader follows the fix for an unclean election, and counts the records.
func (c *incidentCluster) saveRecordsOfPreviousLeader(t *testing.T) {
	const topic, replicated, acknowledged = "ledger", 100, 140
	configs := map[string]string{"unclean.leader.election.enable": "true"}
	createAssignedTopic(t, connect(t, c.previous.address()), topic, configs, []int32{11, 12})
	produceRange(t, c.previous, topic, 0, replicated)
	c.stop(t, c.elected)
	produceRange(t, c.previous, topic, replicated, acknowledged)
	c.stop(t, c.previous)
	c.start(t, c.elected)
	mustHaveRecordCount(t, c.elected, topic, replicated)

	expectExit(t, 1, slices.Concat([]string{"doctor", c.controller.logDir, c.previous.logDir}, c.elected.dataDisks()),
		"Do not start broker 11 yet", "offsets 100 to 139 of ledger-0")
	f := waitForFirstFinding(t, nil, "out-of-sync-replica-elected: partition ledger-0", c.address())

	saved := filepath.Join(t.TempDir(), "ledger-0")
	byHand := map[string]func(){
		"copy the partition directory of ledger-0": func() {
			if err := os.CopyFS(saved, os.DirFS(filepath.Join(c.previous.logDir, "ledger-0"))); err != nil {
				t.Fatal(err)
			}
		},
		"kafka-dump-log.sh --print-data-log": func() {
			// The start has deleted the records from the broker.
			expectExit(t, 0, []string{"status", c.address()})
			if values := c.dumpValues(t, filepath.Join(c.previous.logDir, "ledger-0")); len(values) != replicated {
				t.Fatalf("the previous leader has %d records after its start, want %d", len(values), replicated)
			}
			client := connect(t, c.elected.address())
			for _, value := range c.dumpValues(t, saved)[replicated:] {
				produce(t, client, topic, value)
			}
		},
	}
	operator{kafka: c.kafka, nodes: []*node{c.previous}, start: c.start, byHand: byHand}.follow(t, f.FixOptions)
	mustHaveRecordCount(t, c.elected, topic, acknowledged)

	if got := expectExit(t, 1, []string{"doctor", c.address()}, "Truncating"); strings.Contains(got.stdout, "Do not") {
		t.Errorf("doctor still has a prohibition after the previous leader has returned: %v", got)
	}
}

// dumpValues returns the values of the records in the first segment of a replica.
func (c *incidentCluster) dumpValues(t *testing.T, replica string) []string {
	t.Helper()
	segment := filepath.Join(replica, "00000000000000000000.log")
	dump := dumpTool(t, c.kafka, "--print-data-log", "--files", segment).mustSucceed(t, "kafka-dump-log")

	var values []string
	for _, match := range regexp.MustCompile(`payload: (.*)`).FindAllStringSubmatch(dump.stdout, -1) {
		values = append(values, match[1])
	}
	return values
}

func (c *incidentCluster) failDisk(t *testing.T) {
	failDiskWith(t, c.elected, "ledger-0")
	expectExit(t, 1, []string{"doctor", c.controller.logDir},
		"Start with: broker 12 has lost a log directory with 1 replica")
	got := expectExit(t, 1, []string{"doctor", c.address()}, "of broker 12 is offline")
	if strings.Contains(got.stdout, "has lost a log directory") {
		t.Errorf("doctor reports the failed disk twice: %v", got)
	}
}

// TestManyBrokersThroughPortForwards checks that every broker counts in a cluster that needs more
// port-forwards than kraftctl opens at once.
func TestManyBrokersThroughPortForwards(t *testing.T) {
	requireFullSuite(t)
	requireKafka(t) // t.Setenv rules out a parallel test
	const lastID = 20

	k := fetchKafka(t, "4.3.1")
	nodes := []*node{newNode(t, k, 1, combinedRoles)}
	for id := 2; id <= lastID; id++ {
		nodes = append(nodes, newNode(t, k, id, "broker"))
	}

	staticQuorum(t, nodes...)
	for _, n := range nodes {
		n.format(t)
	}
	h := newHost(t, k)
	for _, n := range nodes {
		h.start(t, n)
		waitForBroker(t, n)
	}
	t.Setenv("PATH", writeKubectl(t, nodes)+":"+os.Getenv("PATH"))
	expectExit(t, 0, []string{"status", "k8s://prod/kafka"}, "The cluster is healthy.")

	// Only the last broker cannot create the offsets topic.
	last := nodes[lastID-1]
	h.send(t, fmt.Sprint("stop ", lastID))
	last.set("offsets.topic.replication.factor", fmt.Sprint(lastID+1))
	last.writeConf(t)
	h.start(t, last)
	for _, command := range []string{"status", "doctor"} {
		expectExit(t, 1, []string{command, "k8s://prod/kafka"}, fmt.Sprint("replication.factor is ", lastID+1))
	}
}

// TestEmptyDiskIsNoNewDirectoryID verifies that doctor still reports a disk that was replaced after a clean shutdown.
func TestEmptyDiskIsNoNewDirectoryID(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	k := fetchKafka(t, "4.4.0")
	c := &incidentCluster{kafka: k, host: newHost(t, k), controller: newNode(t, k, 1, "controller")}
	n := newNode(t, k, 11, "broker")
	staticQuorum(t, c.controller, n)
	c.controller.format(t)
	n.format(t)
	c.start(t, c.controller, n)
	createAssignedTopic(t, connect(t, n.address()), "single", nil, []int32{11})
	produceRange(t, n, "single", 0, 20)
	expectExit(t, 0, []string{"doctor", c.address()})
	c.stop(t, n)

	// kraftctl would refuse to format the disk.
	meta := filepath.Join(n.logDir, "meta.properties")
	identity := regexp.MustCompile(`directory.id=.*`).ReplaceAllString(mustReadFile(t, meta), "")
	mustRemoveAll(t, n.logDir)
	if err := os.Mkdir(n.logDir, 0o700); err != nil {
		t.Fatal(err)
	}
	mustWriteFile(t, meta, identity, 0o644)
	c.start(t, n)
	for _, source := range []string{c.address(), c.controller.logDir} {
		expectExit(t, 1, []string{"doctor", source}, "partition-recreated")
	}
}
