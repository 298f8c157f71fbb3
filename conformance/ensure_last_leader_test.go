//go:build conformance

package conformance

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// crashAssignments are mirror images. Whichever broker was the last leader, each of the other two
// brokers is the first running replica of one partition.
var crashAssignments = [][]int32{{11, 12, 13}, {13, 12, 11}}

// crashedCluster is a cluster whose nodes were all killed at once, with recordCount acknowledged
// records in each partition of the topic "orders". The controller is running again, but no replica is.
type crashedCluster struct {
	kafka      *kafkaRelease
	host       *jvmHost
	clusterID  string
	controller *node // nil if the nodes are combined
	lastLeader *node
	peers      []*node
	otherTopic string // if set, a second topic with the same assignments and records
}

func newCrashedCluster(t *testing.T, version string) *crashedCluster {
	t.Helper()
	k := fetchKafka(t, version)
	controller := newNode(t, k, 1, "controller")
	brokers := newNodes(t, k, "broker", 11, 12, 13)
	spare := newNode(t, k, 14, "broker")
	nodes := append([]*node{controller, spare}, brokers...)
	staticQuorum(t, nodes...)
	allowAging(nodes...)
	for _, n := range nodes {
		n.set("replica.high.watermark.checkpoint.interval.ms", "200")
		n.writeConf(t)
		n.format(t)
	}

	c := &crashedCluster{kafka: k, host: newHost(t, k), clusterID: controller.metaProperty(t, "cluster.id")}
	c.controller = controller
	c.host.start(t, controller)
	waitForLeader(t, c.host)
	c.start(t, brokers...)
	c.fillOrders(t, append([]*node{controller}, brokers...))

	c.host.proc.kill()
	c.host = newHost(t, k)
	c.host.start(t, controller)
	if k.major() == "3" {
		c.start(t, spare) // a restarted controller fences no broker while none is running (seen on 3.9.2)
	}

	// The order in which the controller fences the dead brokers determines the last leader.
	wentOffline := regexp.MustCompile(`went offline \(no leader; previous leader: broker (\d+)\)`)
	eventually(t, "the controller fences all brokers", func() error {
		got := runCommand(t, controller.dir, kraftctl(t), "inspect", "timeline", controller.logDir, "--output", "jsonl")
		match := wentOffline.FindStringSubmatch(got.stdout)
		if match == nil {
			return fmt.Errorf("no partition is offline: %v", got)
		}
		isLastLeader := func(n *node) bool { return fmt.Sprint(n.id) == match[1] }
		c.lastLeader, _ = sliceutil.Find(brokers, isLastLeader)
		c.peers = sliceutil.Reject(brokers, isLastLeader)
		return nil
	})
	return c
}

// fillOrders writes one batch for each record, and waits until all brokers have saved the high watermarks.
// Each of the running nodes gets a snapshot that is older than the topic.
func (c *crashedCluster) fillOrders(t *testing.T, nodes []*node) {
	t.Helper()
	brokers := sliceutil.Filter(nodes, (*node).isBroker)
	client := connect(t, brokers[0].address(), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	forceSnapshot(t, client, nodes...)
	createAssignedTopic(t, client, "orders", map[string]string{"min.insync.replicas": "2"}, crashAssignments...)
	if c.otherTopic != "" {
		createAssignedTopic(t, client, c.otherTopic, map[string]string{"min.insync.replicas": "2"}, crashAssignments...)
	}
	mustBeNewerThanSnapshots(t, client, "orders", nodes...)
	waitForReplicas(t, client)
	for i := range recordCount {
		// The restart of its leader gives orders-1 a second leader epoch.
		if i == 2 {
			c.host.send(t, "stop 13")
			c.start(t, brokers[2])
			waitForReplicas(t, client)
		}
		for _, topic := range c.topics() {
			produceIndex(t, client, topic, len(crashAssignments), i)
		}
	}
	for _, n := range brokers {
		eventually(t, "the broker saves its high watermarks", func() error {
			saved := mustReadFile(t, filepath.Join(n.logDir, "replication-offset-checkpoint"))
			if strings.Count(saved, fmt.Sprintf(" %d\n", recordCount)) < len(c.topics())*len(crashAssignments) {
				return fmt.Errorf("broker %d has saved %q", n.id, saved)
			}
			return nil
		})
	}
}

func (c *crashedCluster) topics() []string {
	if c.otherTopic == "" {
		return []string{"orders"}
	}
	return []string{"orders", c.otherTopic}
}

// produceIndex writes a record with the value index to each partition of a topic.
func produceIndex(t *testing.T, client *kgo.Client, topic string, partitions, index int) {
	t.Helper()
	for partition := range partitions {
		record := &kgo.Record{Topic: topic, Partition: int32(partition), Value: fmt.Append(nil, index)}
		if err := client.ProduceSync(requestContext(t), record).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
}

func (c *crashedCluster) start(t *testing.T, brokers ...*node) {
	t.Helper()
	c.host.start(t, brokers...)
	for _, n := range brokers {
		waitForBroker(t, n)
	}
}

func (c *crashedCluster) ensureArgs(n *node) []string {
	return []string{"ensure", "-c", n.conf, "-t", c.clusterID, "--first-deployment-until", "past"}
}

func (c *crashedCluster) ensure(t *testing.T, n *node) commandResult {
	t.Helper()
	return runCommand(t, n.dir, kraftctl(t), append(c.ensureArgs(n), "--kafka-version", c.kafka.version)...)
}

// ensureAndStart starts brokers as a deployment does, and fails if ensure blocks one of them.
func (c *crashedCluster) ensureAndStart(t *testing.T, brokers ...*node) {
	t.Helper()
	for _, n := range brokers {
		t.Log(c.ensure(t, n).mustSucceed(t, "ensure").stderr)
	}
	c.start(t, brokers...)
}

// loseTail cuts a broker's replicas after the given number of records, as a loss of the page cache does.
func loseTail(t *testing.T, n *node, kept int) {
	t.Helper()
	for _, file := range globFiles(t, n.logDir, "*orders-[0-9]/00000000000000000000.log") {
		cutSegment(t, file, kept)
	}
}

// followElection follows the election that a kraftctl command prints, which must change an assignment.
func (c *crashedCluster) followElection(t *testing.T, args ...string) {
	t.Helper()
	got := c.ensure(t, c.lastLeader)
	if got.code != exitRefused {
		t.Fatalf("ensure must refuse to start the last leader, got %v", got)
	}
	t.Log(got.stderr)

	fix := waitForProcedure(t, c.kafka, risky.ElectUncleanLeader, args...)
	byHand := map[string]func(){"follow its advice until": func() { c.ensureAndStart(t, c.lastLeader) }}
	operator{kafka: c.kafka, byHand: byHand}.follow(t, fix.Options)
}

// mustHaveRecords verifies that each partition has its original replicas in sync, and its first records.
func (c *crashedCluster) mustHaveRecords(t *testing.T, want int) {
	t.Helper()
	admin := kadm.NewClient(connect(t, c.lastLeader.address()))
	eventually(t, "all replicas are in sync", func() error {
		topics, err := admin.ListTopics(requestContext(t), "orders")
		if err != nil {
			return err
		}
		for i, replicas := range crashAssignments {
			p := topics["orders"].Partitions[int32(i)]
			if !slices.Equal(p.Replicas, replicas) || len(p.ISR) != len(replicas) {
				return fmt.Errorf("orders-%d has replicas %v and ISR %v, want %v", i, p.Replicas, p.ISR, replicas)
			}
		}
		return nil
	})

	for _, topic := range c.topics() {
		mustReadIndexes(t, c.lastLeader.address(), topic, len(crashAssignments), want)
	}
}

// mustReadIndexes reads the first want records that produceIndex has written to each partition.
func mustReadIndexes(t *testing.T, address, topic string, partitions, want int) {
	t.Helper()
	client := connect(t, address, kgo.ConsumeTopics(topic))
	defer client.Close()

	ctx := requestContext(t)
	counts := make([]int, partitions)
	for slices.Min(counts) < want {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err0(); err != nil {
			t.Fatalf("LOST: the partitions of %s have %v records, want %d each: %v", topic, counts, want, err)
		}
		for _, r := range fetches.Records() {
			if string(r.Value) != fmt.Sprint(counts[r.Partition]) {
				t.Errorf("record %d of %s-%d is %q, want its index", counts[r.Partition], topic, r.Partition, r.Value)
			}
			counts[r.Partition]++
		}
	}
	t.Logf("the partitions of %s have %v records", topic, counts)
}

// TestLastLeaderLostItsTail follows doctor when only one broker has kept all records. In one
// partition, a plain unclean election would choose the other running broker.
func TestLastLeaderLostItsTail(t *testing.T) {
	t.Parallel()
	for _, version := range []string{"4.3.1", "3.9.2"} {
		t.Run(version, func(t *testing.T) {
			if version != "4.3.1" {
				requireFullSuite(t)
			}
			beginParallel(t)
			c := newCrashedCluster(t, version)
			loseTail(t, c.lastLeader, 5)
			loseTail(t, c.peers[0], 12)
			c.ensureAndStart(t, c.peers...)

			// The outage has increased the epochs of the partitions, but not those of the logs.
			refusal := c.ensure(t, c.lastLeader).stderr
			for epoch := range crashAssignments {
				want := fmt.Sprintf("is behind broker %d (last offset 19, leader epoch %d)", c.peers[1].id, epoch)
				if !strings.Contains(refusal, want) {
					t.Errorf("ensure printed:\n%s\nwant %q", refusal, want)
				}
			}

			follows(t, risky.ElectUncleanLeader)
			c.followElection(t, "doctor", c.lastLeader.conf)
			c.mustHaveRecords(t, recordCount)
		})
	}
}

// TestLastLeaderWaitsForReplicas runs ensure on the last leader before the other brokers start, as an
// unattended restart can. Without the wait, the last leader would start and erase their records.
func TestLastLeaderWaitsForReplicas(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	c := newCrashedCluster(t, "4.3.1")
	loseTail(t, c.lastLeader, 5)

	output := filepath.Join(t.TempDir(), "ensure.log")
	args := append(c.ensureArgs(c.lastLeader), "--kafka-version", c.kafka.version)
	waiting := startProgram(t, c.lastLeader.dir, output, kraftctl(t), args)
	awaitOutput := func(want string) {
		eventually(t, "ensure prints "+want, func() error {
			if got := mustReadFile(t, output); !strings.Contains(got, want) {
				return fmt.Errorf("it has printed %q", got)
			}
			return nil
		})
	}
	awaitOutput("Waiting up to 2m0s")
	if waiting.hasExited() {
		t.Fatalf("ensure has not waited: %s", mustReadFile(t, output))
	}

	c.ensureAndStart(t, c.peers...)
	awaitOutput("do not start node")
	followProcedure(t, c.kafka, risky.ElectUncleanLeader, c.ensureArgs(c.lastLeader)...)
	c.ensureAndStart(t, c.lastLeader)
	c.mustHaveRecords(t, recordCount)
}

// TestLastLeaderLostItsDisk verifies that ensure does not rely on the other eligible leader replicas.
func TestLastLeaderLostItsDisk(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	c := newCrashedCluster(t, "4.3.1")
	mustRemoveAll(t, c.lastLeader.logDir)
	loseTail(t, c.peers[0], 12)
	if got := c.ensure(t, c.lastLeader); got.code != exitRefused || !strings.Contains(got.stderr, "First start") {
		t.Fatalf("ensure must ask for the other brokers, got %v", got)
	}

	c.ensureAndStart(t, c.peers...)
	c.followElection(t, c.ensureArgs(c.lastLeader)...)
	c.mustHaveRecords(t, recordCount)
}

// TestEmptyLastLeaderIsWaiting follows doctor for a last leader that was restarted with an
// empty disk, and is waiting for the controller.
func TestEmptyLastLeaderIsWaiting(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	c := newCrashedCluster(t, "4.3.1")
	c.host.proc.kill()
	loseTail(t, c.peers[0], 12)
	mustRemoveAll(t, c.lastLeader.logDir)
	c.lastLeader.format(t)
	c.lastLeader.start(t)
	eventually(t, "the broker locks its directory", func() error {
		_, err := os.Stat(filepath.Join(c.lastLeader.logDir, ".lock"))
		return err
	})

	// The broker alone looks like that of a new cluster.
	eventually(t, "doctor asks for the other nodes", func() error {
		report := runDoctor(t, []*node{c.lastLeader})
		if !strings.Contains(fmt.Sprint(report.Findings[0].FixOptions), "may have lost a disk") {
			return fmt.Errorf("the findings are %+v", report.Findings)
		}
		return nil
	})

	var options []finding.Option
	eventually(t, "doctor advises killing the waiting broker", func() error {
		report := runDoctor(t, append([]*node{c.controller, c.lastLeader}, c.peers...))
		options = report.Findings[0].FixOptions
		if !strings.Contains(fmt.Sprint(options), "fuser -k") {
			return fmt.Errorf("the findings are %+v", report.Findings)
		}
		return nil
	})
	operator{kafka: c.kafka}.follow(t, options[:1])
	waitForExit(t, c.lastLeader)

	c.host = newHost(t, c.kafka)
	c.host.start(t, c.controller)
	c.ensureAndStart(t, c.peers...)
	c.followElection(t, "doctor", c.lastLeader.conf)
	c.mustHaveRecords(t, recordCount)
}

func waitForExit(t *testing.T, n *node) {
	t.Helper()
	eventually(t, "the process exits", func() error {
		if !n.proc.hasExited() {
			return fmt.Errorf("node %d is running", n.id)
		}
		return nil
	})
}

// TestLastLeaderStartedFirst follows doctor when the last leader is already running without its
// tail, and Kafka waits only for the last eligible leader replica to register.
func TestLastLeaderStartedFirst(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	c := newCrashedCluster(t, "4.3.1")
	loseTail(t, c.lastLeader, 5)
	c.ensureAndStart(t, c.lastLeader)

	stop := func(t *testing.T, nodes ...*node) { c.host.send(t, fmt.Sprint("stop ", nodes[0].id)) }
	for _, peer := range c.peers {
		f, isWarned := sliceutil.Find(runDoctor(t, []*node{peer}).Findings, func(f doctorFinding) bool {
			return f.Rule == "unflushed-records-lost"
		})
		if !isWarned {
			c.ensureAndStart(t, peer)
			continue
		}
		nodes := []*node{peer, c.lastLeader}
		operator{kafka: c.kafka, nodes: nodes, start: c.ensureAndStart, stop: stop}.follow(t, f.FixOptions)
	}

	// The last leader has now been shut down cleanly, and its checkpoints no longer show the gap.
	mustBlock(t, c.ensure(t, c.lastLeader), exitRefused, "is missing committed topic records")
	followProcedure(t, c.kafka, risky.ElectUncleanLeader, "doctor", c.lastLeader.conf)
	c.ensureAndStart(t, c.lastLeader)
	c.mustHaveRecords(t, recordCount)
}

// TestLastLeaderIsLongest verifies that ensure blocks no broker if an election could save nothing,
// and that doctor reports the election that Kafka then holds.
func TestLastLeaderIsLongest(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	c := newCrashedCluster(t, "4.3.1")
	loseTail(t, c.lastLeader, 12)
	loseTail(t, c.peers[0], 12)
	loseTail(t, c.peers[1], 5)

	c.ensureAndStart(t, c.peers...)
	c.ensureAndStart(t, c.lastLeader)
	c.mustHaveRecords(t, 12)
	waitForFirstFinding(t, []*node{c.lastLeader}, "out-of-sync-replica-elected: ")
}

// crashMajority crashes three combined nodes, of which only the last keeps all records.
func crashMajority(t *testing.T) (*crashedCluster, []*node) {
	t.Helper()
	k := fetchKafka(t, "4.3.1")
	nodes := newNodes(t, k, "broker,controller", 11, 12, 13)
	staticQuorum(t, nodes...)
	allowAging(nodes...)
	for _, n := range nodes {
		n.set("replica.high.watermark.checkpoint.interval.ms", "200")
		n.writeConf(t)
		n.format(t)
	}
	c := &crashedCluster{kafka: k, host: newHost(t, k), clusterID: nodes[0].metaProperty(t, "cluster.id")}
	c.lastLeader = nodes[0]
	c.otherTopic = "-orders" // a valid name that looks like an option
	c.start(t, nodes...)
	c.fillOrders(t, nodes)
	c.host.proc.kill()
	loseTail(t, nodes[0], 5)
	loseTail(t, nodes[1], 12)
	return c, nodes
}

// restartMajority starts the nodes of crashMajority and counts the records. The intact node starts
// last, so the quorum depends on the nodes that have the copies.
func (c *crashedCluster) restartMajority(t *testing.T, nodes []*node) {
	t.Helper()
	c.host = newHost(t, c.kafka)
	c.ensureAndStart(t, nodes[:2]...)
	c.ensureAndStart(t, nodes[2])
	c.mustHaveRecords(t, recordCount)
}

// TestMajorityLostItsTail follows doctor when the only intact node cannot form a quorum.
func TestMajorityLostItsTail(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	c, nodes := crashMajority(t)
	files := sliceutil.Map(nodes, func(n *node) string { return n.conf })

	// One report has the steps for both nodes.
	follows(t, risky.CopyReplica)
	waitForProcedure(t, c.kafka, risky.CopyReplica, append([]string{"doctor"}, files...)...)
	for _, f := range runDoctor(t, nodes).Findings {
		if f.Rule == "last-replica-lost" {
			operator{kafka: c.kafka}.follow(t, f.FixOptions)
		}
	}
	c.restartMajority(t, nodes)
}

// TestMajorityLostItsTailOverSSH is like TestMajorityLostItsTail for nodes on separate hosts.
func TestMajorityLostItsTailOverSSH(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	c, nodes := crashMajority(t)

	// The stand-in for ssh runs the remote command on this machine, unless it has another host's paths.
	bin := t.TempDir()
	ssh := "#!/bin/sh\nuntil case $1 in kafka*) ;; *) false;; esac; do shift; done\nhost=$1; shift\n"
	for _, n := range nodes {
		ssh += fmt.Sprintf("case $* in *%s*) test $host = kafka%d || exit 255;; esac\n", n.logDir, n.id)
	}
	mustWriteFile(t, filepath.Join(bin, "ssh"), ssh+"exec sh -c \"$*\"\n", 0o755)
	path := fmt.Sprintf("PATH=%s:%s:%s", bin, filepath.Dir(kraftctl(t)), os.Getenv("PATH"))
	doctor := []string{path, "kraftctl", "doctor", "--kafka-version", c.kafka.version}
	for _, n := range nodes {
		doctor = append(doctor, fmt.Sprintf("ssh://kafka%d%s", n.id, n.conf))
	}
	fixes := func() (options []finding.Option) {
		t.Log(runCommand(t, bin, "env", doctor...).stdout)
		got := runCommand(t, bin, "env", append(doctor, "--output", "json")...)
		var report doctorReport
		if err := json.Unmarshal([]byte(got.stdout), &report); err != nil {
			t.Fatalf("cannot parse the output of doctor: %v\n%v", err, got)
		}
		for _, f := range report.Findings {
			if f.Rule == "last-replica-lost" {
				options = append(options, f.FixOptions...)
			}
		}
		return options
	}

	follows(t, risky.CopyReplica)
	commands := commandsOf(fixes()...)
	if len(commands) != 2 {
		t.Fatalf("the fixes have the commands %q, want one for each of two pairs of nodes", commands)
	}
	for _, command := range commands {
		runCommand(t, bin, "env", path, "sh", "-c", command.String()).mustSucceed(t, command.String())
	}
	if left := fixes(); len(left) > 0 {
		t.Fatalf("after the copies, doctor still advises %+v", left)
	}
	c.restartMajority(t, nodes)
}
