//go:build conformance && linux

package conformance

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/testkit/incident"
)

// This file runs the cluster of an incident, and records what happens.

// incidentMinISR is the default of min.insync.replicas.
const incidentMinISR = 2

// lossyTopic accepts writes with one replica, so that an unclean election loses records.
const lossyTopic = "clicks"

var incidentTopics = []struct {
	name                         string
	partitions, replicas, minISR int
}{
	{name: "orders", partitions: 3, replicas: 3, minISR: incidentMinISR},
	{name: "payments", partitions: 2, replicas: 2, minISR: incidentMinISR},
	{name: lossyTopic, partitions: 2, replicas: 2, minISR: 1},
	{name: "audit", partitions: 1, replicas: 1, minISR: 1},
}

var incidentSettings = map[string]string{
	// Kafka's defaults, which determine how long a fault stalls a producer.
	"broker.heartbeat.interval.ms": "2000",
	"replica.lag.time.max.ms":      "30000",

	// Several segments and snapshots let the judge imitate a log whose start was deleted.
	"metadata.log.segment.ms":               "10000",
	"metadata.log.max.snapshot.interval.ms": "30000",

	// These settings save processor time.
	"replica.fetch.backoff.ms":        "500",
	"log.cleaner.enable":              "false",
	"log.retention.check.interval.ms": "300000",
}

// incidentHosts resolves the names of the nodes of every cluster.
func incidentHosts() hostTable {
	hosts := hostTable{}
	for id := 1; id <= 7; id++ {
		hosts[incidentHostName(id)] = "127.0.0.1"
	}
	if machine, err := os.Hostname(); err == nil {
		hosts[machine] = "127.0.0.1"
	}
	return hosts
}

func incidentHostName(id int) string { return fmt.Sprint("kafka", id) }

// recordedCluster is the cluster of one seed.
type recordedCluster struct {
	*randomCluster
	plan      *incidentPlan
	random    *rand.Rand
	recording *incident.Recording
	producers []*incidentProducer // in the order of recording.Partitions
	links     brokerLinks

	upcoming []plannedFault // the faults that have not begun
}

// recordIncident runs the incident of a seed, and saves the recording in dir.
func recordIncident(t *testing.T, host *sharedHost, seed int, dir string) {
	plan := planIncident(seed)
	c := &recordedCluster{
		randomCluster: newRandomCluster(t, host, plan.shape),
		plan:          &plan,
		random:        randomStream(seed, operatorStream),
		recording: &incident.Recording{
			Dir: dir, Seed: seed, Version: plan.shape.version, Description: plan.String(),
		},
		upcoming: slices.Concat(plan.episodes...),
	}
	mustRemoveAll(t, dir)
	defer func() {
		c.stop(t, "abort", sliceutil.Filter(c.nodes, func(n *node) bool { return c.isRunning(n) && n.proc == nil })...)
		if t.Failed() {
			t.Logf("%v\n%s", &plan, lastLines(c.path("history.txt"), 40))
		}
	}()

	c.configure(t)
	c.startCluster(t)
	stopProducers := c.startProducers(t)
	defer stopProducers()
	c.awaitRecovery(t)
	c.recording.Start = time.Now().UnixMilli()

	isCopied := false
	for i, episode := range plan.episodes {
		c.pause(4, 8)
		repair := beginEpisode(t, c, episode)
		if i == len(plan.episodes)-1 && plan.endsDegraded {
			c.copyDisksInTurn(t)
			isCopied = true
		}
		repair()
		c.awaitRecovery(t)

		// Kafka restores the preferred leaders every five minutes.
		if happens(c.random, 60) {
			ctx, client := c.client(t)
			_, _ = kadm.NewClient(client).ElectLeaders(ctx, kadm.ElectPreferredReplica, nil) // may be unnecessary
			client.Close()
		}
	}
	if !isCopied {
		c.pause(3, 6)
		c.copyDisksInTurn(t)
	}

	stopProducers()
	for i, p := range c.producers {
		c.recording.Partitions[i].Acks = p.acks
		c.recording.Partitions[i].Readable = c.readValues(t, p)
	}
	if err := c.recording.Save(); err != nil {
		t.Fatal(err)
	}
}

// pause sleeps for a random number of seconds.
func (c *recordedCluster) pause(least, most int) {
	time.Sleep(time.Duration(least*1000+c.random.IntN((most-least)*1000)) * time.Millisecond)
}

// withHostNames replaces the addresses of the nodes in a text.
func (c *recordedCluster) withHostNames(text string) string {
	for _, n := range c.nodes {
		for _, port := range []int{n.brokerPort, n.controllerPort} {
			text = strings.ReplaceAll(text, loopback(port), fmt.Sprintf("%s:%d", incidentHostName(n.id), port))
		}
	}
	return text
}

func (c *recordedCluster) configure(t *testing.T) {
	t.Helper()
	hosts := incidentHosts()
	jvmFlag := hosts.jvmFlag(t)
	hosts["127.0.0.1"] = "127.0.0.1"
	c.login = []kgo.Opt{hosts.dialer()}

	for _, n := range c.nodes {
		n.jvmFlags = []string{jvmFlag}
		n.props = sliceutil.Reject(n.props, func(line string) bool {
			return strings.HasPrefix(line, "min.insync.replicas=") || strings.HasPrefix(line, "authorizer.class.name=")
		})
		if !c.plan.isMinISRInLog && n.isBroker() {
			n.set("min.insync.replicas", fmt.Sprint(incidentMinISR))
		}
		for _, key := range sliceutil.SortedKeys(incidentSettings) {
			n.set(key, incidentSettings[key])
		}
		n.set("broker.session.timeout.ms", fmt.Sprint(c.plan.sessionTimeout.Milliseconds()))
		advertised := n.property("listeners")
		if n.isBroker() && c.plan.interruptsLinks() {
			relay := fmt.Sprintf("%s:%d", incidentHostName(n.id), c.links.listen(t, n))
			advertised = strings.Replace(advertised, n.address(), relay, 1)
		}
		n.set("advertised.listeners", c.withHostNames(advertised))
		for _, key := range []string{"controller.quorum.voters", "controller.quorum.bootstrap.servers"} {
			if value := n.property(key); value != "" {
				n.set(key, c.withHostNames(value))
			}
		}
		n.writeConf(t)
	}
}

func (c *recordedCluster) startCluster(t *testing.T) {
	t.Helper()
	for _, n := range c.nodes {
		var flags []string
		if n.isController() && c.shape.dynamic {
			flags = append(flags, "--initial-controllers", c.withHostNames(initialControllers(c.controllers...)))
		}
		// With eligible leader replicas, the controller writes the minimum ISR into the log.
		if !c.plan.isMinISRInLog && c.host.kafka.atLeast("4.1") {
			flags = append(flags, "--feature", "eligible.leader.replicas.version=0")
		}
		n.format(t, flags...)
	}

	// See [randomCluster.bootstrap].
	c.start(t, c.controllers...)
	for _, n := range c.controllers {
		c.awaitLog(t, n, loadedMetadata)
	}
	c.start(t, c.nodes...)
	c.awaitNodes(t)
}

func (c *recordedCluster) awaitLog(t *testing.T, n *node, phrase string) {
	t.Helper()
	file := n.conf + ".log"
	if n.proc != nil {
		file = n.proc.log
	}
	c.await(t, fmt.Sprintf("node %d logs %q", n.id, phrase), func() error {
		if log, _ := os.ReadFile(file); !strings.Contains(string(log), phrase) {
			return fmt.Errorf("not in %s", file)
		}
		return nil
	})
}

// awaitNodes waits until all nodes have started.
func (c *recordedCluster) awaitNodes(t *testing.T) {
	t.Helper()
	for _, n := range c.nodes {
		if n.proc == nil {
			c.awaitStartup(t, n)
		} else {
			c.awaitLog(t, n, "Kafka Server started")
		}
	}
}

// start starts the stopped ones among nodes, and does not wait for them.
func (c *recordedCluster) start(t *testing.T, nodes ...*node) {
	t.Helper()
	for _, n := range sliceutil.Reject(nodes, c.isRunning) {
		needsOwnJVM := func(f plannedFault) bool { return f.ownJVM && slices.Contains(f.nodeIDs, n.id) }
		if !slices.ContainsFunc(c.upcoming, needsOwnJVM) {
			c.launch(t, n)
			continue
		}
		c.logf(t, "start node %d in its own JVM", n.id)
		t.Cleanup(n.launch(t).kill)
		c.running[n.id] = true
	}
}

// crash ends the running ones among nodes without a controlled shutdown.
func (c *recordedCluster) crash(t *testing.T, nodes ...*node) {
	t.Helper()
	for _, n := range nodes {
		if n.proc != nil {
			c.logf(t, "kill node %d", n.id)
			n.proc.kill()
			n.proc = nil
			delete(c.running, n.id)
		}
	}
	c.kill(t, nodes...)
}

// shutDown stops a node cleanly. Without a quorum, a controlled shutdown would take minutes, and is skipped.
func (c *recordedCluster) shutDown(t *testing.T, n *node) {
	t.Helper()
	hasMajority := len(sliceutil.Filter(c.controllers, c.isRunning)) > len(c.controllers)/2
	switch {
	case n.proc != nil:
		c.logf(t, "terminate node %d", n.id)
		n.proc.stop(30 * time.Second)
		n.proc = nil
		delete(c.running, n.id)
	case hasMajority:
		c.stop(t, "shutdown", n)
	default:
		c.stop(t, "abort", n)
	}
	time.Sleep(2 * time.Second) // the shared JVM would restart a node sooner than any real host
}

func (c *recordedCluster) signal(t *testing.T, n *node, signal syscall.Signal) {
	t.Helper()
	c.logf(t, "node %d is %v", n.id, signal)
	if err := n.proc.cmd.Process.Signal(signal); err != nil {
		t.Fatal(err)
	}
}

// startProducers creates the topics and starts a producer for each partition.
func (c *recordedCluster) startProducers(t *testing.T) (stop func()) {
	t.Helper()
	_, client := c.client(t)
	defer client.Close()
	if c.plan.isMinISRInLog {
		setConfigs(t, client, kmsg.ConfigResourceTypeBroker, "",
			map[string]string{"min.insync.replicas": fmt.Sprint(incidentMinISR)})
	}

	for _, topic := range incidentTopics {
		ring := slices.Repeat(shuffled(c.random, brokerNodeIDs(c.brokers)), 2)
		var replicas [][]int32
		for i := range topic.partitions {
			replicas = append(replicas, ring[i:i+topic.replicas])
			name := partitionName{topic.name, int32(i)}
			c.producers = append(c.producers, &incidentProducer{name: name, brokers: c.brokers})
			c.recording.Partitions = append(c.recording.Partitions, incident.Partition{
				Topic: topic.name, Index: name.index, Replicas: topic.replicas, MinISR: topic.minISR,
			})
		}
		configs := map[string]string{}
		if topic.minISR != incidentMinISR {
			configs["min.insync.replicas"] = fmt.Sprint(topic.minISR)
		}
		createAssignedTopic(t, client, topic.name, configs, replicas...)
	}

	ctx, cancel := context.WithCancel(t.Context())
	var group sync.WaitGroup
	for _, p := range c.producers {
		group.Go(func() { p.run(ctx) })
	}
	return func() {
		cancel()
		group.Wait()
	}
}

// awaitRecovery waits until all nodes run, all replicas are in sync, and every producer succeeds.
func (c *recordedCluster) awaitRecovery(t *testing.T) {
	t.Helper()
	c.awaitNodes(t)
	began := time.Now()
	c.await(t, "the cluster has recovered", func() error {
		for _, p := range c.producers {
			if !p.hasSucceededSince(began) {
				return fmt.Errorf("the producer cannot write to %v", p.name)
			}
		}
		views, err := c.describe(t)
		for _, p := range views {
			if len(p.isr) != len(p.replicas) {
				return fmt.Errorf("%v has the replicas %v and the ISR %v", p, p.replicas, p.isr)
			}
		}
		return err
	})
}

// copyDisksInTurn copies the disks of one node after another, as an operator would.
func (c *recordedCluster) copyDisksInTurn(t *testing.T) {
	t.Helper()
	for i := range c.recording.Faults {
		c.recording.Faults[i].IsPresent = c.recording.Faults[i].End == 0
	}
	if err := os.MkdirAll(c.recording.DiskPath(""), 0o755); err != nil {
		t.Fatal(err)
	}

	for _, n := range shuffled(c.random, c.nodes) {
		copied := incident.Node{
			ID:       n.id,
			Roles:    n.roles,
			Config:   strings.ReplaceAll(mustReadFile(t, n.conf), c.path(currentDisks), incident.DisksMark),
			CopiedAt: time.Now().UnixMilli(),
			IsUp:     c.isRunning(n),
		}
		for _, disk := range n.allDisks() {
			copied.Disks = append(copied.Disks, n.name()+"/"+filepath.Base(disk))
		}
		c.recording.Nodes = append(c.recording.Nodes, copied)

		// cp fails if Kafka renames a file meanwhile, and the operator keeps that copy too.
		runCommand(t, "", "cp", "-a", c.path(currentDisks, n.name()), c.recording.DiskPath(""))
		time.Sleep(time.Second)
	}
}

// readValues returns the values in the partition of a producer that has stopped.
func (c *recordedCluster) readValues(t *testing.T, p *incidentProducer) []int {
	t.Helper()
	ctx, client := c.client(t, kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{
		p.name.topic: {p.name.index: kgo.NewOffset().AtStart()},
	}))
	defer client.Close()

	var values []int
	last := p.acks[len(p.acks)-1].Value
	for !slices.Contains(values, last) {
		fetches := client.PollFetches(ctx)
		if ctx.Err() != nil {
			t.Fatalf("read %d records of %v, but not the last one that was acknowledged", len(values), p.name)
		}
		for _, record := range fetches.Records() {
			value, err := strconv.Atoi(textBetween(string(record.Value), ":", ";"))
			if err != nil {
				t.Fatal(err)
			}
			values = append(values, value)
		}
	}
	return values
}
