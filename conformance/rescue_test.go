//go:build conformance

package conformance

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// This file tests "kraftctl recover" end to end: it destroys part of a cluster, follows the
// printed plan, and verifies that no record is lost. The code that runs the commands of a
// plan is in recover_plan_test.go.

// A rescue is a cluster that is about to lose nodes, together with the state of the
// simulated operator who recovers it. The servers share a few JVMs.
type rescue struct {
	kafka *kafkaRelease
	nodes map[int]*node // by node ID

	hosts       map[int]*jvmHost // the JVM in which each node runs, by node ID
	restartHost *jvmHost         // the JVM for the nodes that the plan starts

	dir string // the operator's working directory
	bin string // directory with kraftctl and stand-ins for Kafka's scripts

	fillerFile    string    // file that fills the survivor's disk, or "" for none
	absent        []int     // IDs of the nodes that the operator does not bring back yet
	recoveryStart time.Time // reference for the times in the test log

	configs map[string]*string            // configuration of new topics
	written map[string]map[int32][]string // produced values by topic and partition
}

// A disasterCase is a row of the table in docs/contributing/recovery-proof.md.
type disasterCase struct {
	name  string
	roles map[int]string // process.roles by node ID

	lost      []int // nodes that lose all of their disks
	survivors []int // controllers that keep their disks

	// lostDisk is the ID of a broker that loses one of its two log directories, or 0. The
	// broker loses the second directory unless losesFirstDisk is set. The first directory
	// holds the metadata log.
	lostDisk       int
	losesFirstDisk bool

	tls      bool // the controller listener uses TLS
	behind   bool // the surviving controller stops first and misses the creation of a topic
	outage   bool // all other nodes fail as well, but keep their disks
	fullDisk bool // the survivor's disk has no room for the seed (the recovered metadata log)
	unclean  bool // the topics allow unclean leader elections

	// pods means that the operator stops after creating the seed. Instead, ensure runs
	// before each start of a node, as in an init container.
	pods bool

	// next is a second disaster. It happens after the first recovery, or in the middle of it
	// if the absent nodes have not returned yet.
	next   *disasterCase
	absent []int
}

// Cluster layouts for disasterCase.roles.
var (
	dedicatedNodes = map[int]string{
		1: "controller", 2: "controller", 3: "controller",
		4: "broker", 5: "broker", 6: "broker",
	}
	threeCombinedNodes = map[int]string{1: combinedRoles, 2: combinedRoles, 3: combinedRoles}
	fiveCombinedNodes  = map[int]string{
		1: combinedRoles, 2: combinedRoles, 3: combinedRoles, 4: combinedRoles, 5: combinedRoles,
	}
)

var disasterCases = []disasterCase{
	{
		name:      "controllers and a broker",
		roles:     dedicatedNodes,
		lost:      []int{2, 3, 5},
		survivors: []int{1},
	},
	{
		name:      "combined and 1 survives",
		roles:     threeCombinedNodes,
		lost:      []int{2, 3},
		survivors: []int{1},
	},
	{
		name:      "combined and 2 survives",
		roles:     threeCombinedNodes,
		lost:      []int{1, 3},
		survivors: []int{2},
	},
	{
		name:      "combined and 3 survives",
		roles:     threeCombinedNodes,
		lost:      []int{1, 2},
		survivors: []int{3},
	},
	{
		name:      "five combined and two survive",
		roles:     fiveCombinedNodes,
		lost:      []int{3, 4, 5},
		survivors: []int{1, 2},
	},
	{
		name:      "controllers and a disk of a broker",
		roles:     dedicatedNodes,
		lost:      []int{2, 3},
		survivors: []int{1},
		lostDisk:  5,
	},
	{
		name:           "controllers and the first disk of a broker",
		roles:          dedicatedNodes,
		lost:           []int{2, 3},
		survivors:      []int{1},
		lostDisk:       5,
		losesFirstDisk: true,
	},
	{
		name:      "TLS and combined",
		roles:     threeCombinedNodes,
		lost:      []int{2, 3},
		survivors: []int{1},
		tls:       true,
	},
	{
		name:      "the surviving controller was behind",
		roles:     dedicatedNodes,
		lost:      []int{2, 3},
		survivors: []int{1},
		behind:    true,
	},
	{
		name:      "pods",
		roles:     threeCombinedNodes,
		lost:      []int{2, 3},
		survivors: []int{1},
		pods:      true,
	},
	{
		name:      "a second disaster",
		roles:     threeCombinedNodes,
		lost:      []int{2, 3},
		survivors: []int{1},
		next:      &disasterCase{lost: []int{1, 3}, survivors: []int{2}, outage: true},
	},
	{
		name:      "the survivor is lost in the middle",
		roles:     threeCombinedNodes,
		lost:      []int{2, 3},
		survivors: []int{1},
		absent:    []int{3},
		next:      &disasterCase{lost: []int{1, 3}, survivors: []int{2}, outage: true},
	},
	{
		name:      "all controllers are lost in the middle",
		roles:     dedicatedNodes,
		lost:      []int{2, 3},
		survivors: []int{1},
		absent:    []int{3},
		next:      &disasterCase{lost: []int{1, 2, 3}},
	},
	{
		name:      "a full disk",
		roles:     threeCombinedNodes,
		lost:      []int{2, 3},
		survivors: []int{1},
		fullDisk:  true,
	},
	{
		name:      "unclean elections",
		roles:     threeCombinedNodes,
		lost:      []int{2, 3},
		survivors: []int{1},
		unclean:   true,
	},
	{
		name:      "power failure",
		roles:     dedicatedNodes,
		lost:      []int{2, 3, 5},
		survivors: []int{1},
		outage:    true,
	},
}

// defaultDisasterCases lists, by Kafka version, the cases that run outside the full suite.
var defaultDisasterCases = map[string][]string{
	"3.9.2": {"controllers and a broker"},
	"4.3.1": {"combined and 3 survives", "the surviving controller was behind"},
}

// TestNoRecordIsLost destroys most of a cluster, runs every command of the printed recovery
// plan, and verifies that all records can be read again.
func TestNoRecordIsLost(t *testing.T) {
	for _, version := range []string{"3.6.2", "3.9.2", "4.1.2", "4.3.1", "4.4.0"} {
		for _, c := range disasterCases {
			t.Run(version+" "+c.name, func(t *testing.T) {
				if !isFullSuite() && !slices.Contains(defaultDisasterCases[version], c.name) {
					t.Skip("runs with make conformance-all")
				}
				beginParallel(t)
				runDisasterCase(t, version, &c)
			})
		}
	}
}

func runDisasterCase(t *testing.T, version string, c *disasterCase) {
	start := time.Now()
	r := newRescue(t, fetchKafka(t, version), c)
	r.write(t, "precious", 3000)
	r.absent = c.absent
	if c.behind {
		r.hosts[c.survivors[0]].proc.stop(0)
		r.write(t, "late", 600)
	}
	r.inflict(t, c)

	// Wait until the new JVM listens, so that its start does not count as recovery time.
	r.restartHost = newHost(t, r.kafka)
	r.restartHost.send(t, "list")

	r.recoveryStart = time.Now()
	r.followPlan(t, c)
	t.Logf("from the first command to the last check: %v", time.Since(r.recoveryStart).Round(100*time.Millisecond))

	if c.next != nil {
		r.mustBeInSync(t)
		r.absent = nil
		r.inflict(t, c.next)
		r.followPlan(t, c.next)
	}

	r.mustHaveAllRecords(t)
	t.Logf("SAVED in %v", time.Since(start).Round(time.Second))
}

// newRescue formats and starts the cluster of a case, and waits for its brokers.
func newRescue(t *testing.T, k *kafkaRelease, c *disasterCase) *rescue {
	t.Helper()
	r := &rescue{
		kafka:         k,
		nodes:         map[int]*node{},
		hosts:         map[int]*jvmHost{},
		dir:           t.TempDir(),
		recoveryStart: time.Now(),
		configs: map[string]*string{
			"min.insync.replicas":            kadm.StringPtr("2"),
			"unclean.leader.election.enable": kadm.StringPtr(fmt.Sprint(c.unclean)),
		},
		written: map[string]map[int32][]string{},
	}

	nodes := newRescueNodes(t, k, c)
	controllers := sliceutil.Filter(nodes, (*node).isController)
	var controllerArgs []string
	if k.major() == "3" {
		staticQuorum(t, nodes...)
	} else {
		dynamicQuorum(t, nodes...)
		controllerArgs = []string{"--initial-controllers", initialControllers(controllers...)}
	}

	// A crash kills a whole JVM. The nodes that will be lost therefore share one JVM, the
	// surviving brokers share another, and each surviving controller has its own.
	doomedHost := newHost(t, k)
	brokerHost := newHost(t, k)
	for _, n := range nodes {
		r.nodes[n.id] = n
		if c.fullDisk && slices.Contains(c.survivors, n.id) {
			mountSmallDisk(t, n.logDir)
			r.fillerFile = filepath.Join(n.logDir, "filler")
		}
		if n.isController() {
			n.format(t, controllerArgs...)
		} else {
			n.format(t)
		}

		switch {
		case c.losesData(n.id):
			r.hosts[n.id] = doomedHost
		case n.isController():
			r.hosts[n.id] = newHost(t, k)
		default:
			r.hosts[n.id] = brokerHost
		}
	}

	for _, n := range controllers {
		r.hosts[n.id].start(t, n)
	}
	waitForLeader(t, r.allHosts()...)
	for _, n := range sliceutil.Reject(nodes, (*node).isController) {
		r.hosts[n.id].start(t, n)
	}
	for _, n := range sliceutil.Filter(nodes, (*node).isBroker) {
		waitForBroker(t, n)
	}

	r.writeScripts(t)
	return r
}

// newRescueNodes returns the nodes of a case in the order of their IDs, without a quorum
// configuration.
func newRescueNodes(t *testing.T, k *kafkaRelease, c *disasterCase) []*node {
	t.Helper()
	var nodes []*node
	for _, id := range sliceutil.SortedKeys(c.roles) {
		n := newNode(t, k, id, c.roles[id])
		if id == c.lostDisk {
			n.set("log.dirs", n.logDir+","+n.logDir+"-2")
		}
		if c.pods {
			n.set("controller.quorum.auto.join.enable", "true")
		}
		nodes = append(nodes, n)
	}
	if c.tls {
		useTLS(t, nodes)
	}
	return nodes
}

// losesData reports whether the node loses at least one log directory.
func (c *disasterCase) losesData(id int) bool {
	return slices.Contains(c.lost, id) || id == c.lostDisk
}

// allHosts returns the distinct JVMs in which the nodes run.
func (r *rescue) allHosts() []*jvmHost {
	var hosts []*jvmHost
	for _, h := range r.hosts {
		if !slices.Contains(hosts, h) {
			hosts = append(hosts, h)
		}
	}
	return hosts
}

// killAllHosts kills every JVM, as a power failure would.
func (r *rescue) killAllHosts() {
	for _, h := range r.allHosts() {
		h.proc.stop(0)
	}
}

// seedBrokers returns the client option that lists the addresses of all brokers.
func (r *rescue) seedBrokers() kgo.Opt {
	var addresses []string
	for _, n := range r.nodes {
		if n.isBroker() {
			addresses = append(addresses, n.address())
		}
	}
	return kgo.SeedBrokers(addresses...)
}

// brokerCount returns the number of brokers that are not absent.
func (r *rescue) brokerCount() int {
	count := 0
	for id, n := range r.nodes {
		if n.isBroker() && !slices.Contains(r.absent, id) {
			count++
		}
	}
	return count
}

// write creates a topic with a replica on every broker, produces count records, and waits
// until all replicas are in sync.
func (r *rescue) write(t *testing.T, topic string, count int) {
	t.Helper()
	const partitions = 6
	client := connect(t, "", r.seedBrokers(), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))
	eventually(t, "the topic is created", func() error {
		replicas := int16(r.brokerCount())
		_, err := kadm.NewClient(client).CreateTopic(requestContext(t), partitions, replicas, r.configs, topic)
		if errors.Is(err, kerr.TopicAlreadyExists) {
			return nil
		}
		return err
	})

	var records []*kgo.Record
	for i := range count {
		records = append(records, &kgo.Record{Topic: topic, Value: fmt.Appendf(nil, "record %d", i)})
	}
	if err := client.ProduceSync(requestContext(t), records...).FirstErr(); err != nil {
		t.Fatal(err)
	}

	// ProduceSync has filled in the partition of each record.
	values := map[int32][]string{}
	for _, record := range records {
		values[record.Partition] = append(values[record.Partition], string(record.Value))
	}
	r.written[topic] = values
	r.mustBeInSync(t)
}

// inflict causes the disaster: it kills the affected nodes and deletes the lost disks.
func (r *rescue) inflict(t *testing.T, c *disasterCase) {
	t.Helper()
	for _, id := range sliceutil.SortedKeys(r.nodes) {
		if !c.losesData(id) {
			continue
		}
		r.hosts[id].proc.stop(0)

		dir := r.nodes[id].logDir
		if id == c.lostDisk && !c.losesFirstDisk {
			dir += "-2"
		}
		if err := os.RemoveAll(dir); err != nil {
			t.Fatal(err)
		}
	}

	if c.outage {
		r.killAllHosts()
	}
}

// deadFlagValue returns the value of --dead: the IDs of the lost nodes, followed by the ID
// of a lost log directory if directoryID is not empty.
func (r *rescue) deadFlagValue(c *disasterCase, directoryID string) string {
	ids := sliceutil.Map(c.lost, strconv.Itoa)
	if directoryID != "" {
		ids = append(ids, directoryID)
	}
	return strings.Join(ids, ",")
}

// requestPlan runs "kraftctl recover" with args and returns the plan.
func (r *rescue) requestPlan(t *testing.T, args []string) recoveryPlan {
	t.Helper()
	got := runCommand(t, r.dir, kraftctl(t), append([]string{"recover", "--output", "json"}, args...)...)

	var plan recoveryPlan
	err := json.Unmarshal([]byte(got.stdout), &plan)
	if err != nil || got.code > 1 {
		t.Fatalf("recover %v: exit %d, %v\n%s%s", args, got.code, err, got.stdout, got.stderr)
	}
	return plan
}

// recoverArgs returns the arguments of "kraftctl recover" for a case, except for --dead.
func (r *rescue) recoverArgs(c *disasterCase) []string {
	var args []string
	if len(c.survivors) == 0 {
		// Without any controller, a broker has the best copy of the metadata log.
		broker := r.nodes[4]
		args = []string{broker.logDir, "--as-node", "1", "--out", filepath.Join(broker.dir, "seed")}
	}
	for _, id := range c.survivors {
		args = append(args, r.nodes[id].logDir, "--out", filepath.Join(r.nodes[id].dir, "seed"))
	}

	for _, id := range sliceutil.SortedKeys(r.nodes) {
		n := r.nodes[id]
		args = append(args, "--config", n.conf)
		if n.isController() || slices.Contains(c.lost, id) {
			continue
		}
		dir := n.logDir
		if id == c.lostDisk && c.losesFirstDisk {
			dir += "-2"
		}
		args = append(args, "--broker-dir", dir)
	}

	if r.kafka.major() != "3" {
		args = append(args, "--force-standalone")
	}
	return args
}

// lostDirectoryID returns the ID of the log directory that broker c.lostDisk has lost. Like
// an operator, it takes the ID from a preliminary plan.
func (r *rescue) lostDirectoryID(t *testing.T, c *disasterCase) string {
	t.Helper()
	plan := r.requestPlan(t, append(r.recoverArgs(c), "--dead", r.deadFlagValue(c, "")))
	for _, n := range plan.Nodes {
		if n.ID == c.lostDisk && len(n.UnseenDirectories) == 1 {
			return n.UnseenDirectories[0]
		}
	}
	t.Fatalf("the plan does not name the lost log directory of broker %d", c.lostDisk)
	return ""
}

// followPlan requests the recovery plan for a case and runs its commands as printed.
func (r *rescue) followPlan(t *testing.T, c *disasterCase) {
	t.Helper()
	directoryID := ""
	if c.lostDisk > 0 {
		directoryID = r.lostDirectoryID(t, c)
	}
	args := append(r.recoverArgs(c), "--dead", r.deadFlagValue(c, directoryID))
	plan := r.requestPlan(t, args)

	// While the surviving controller is running, the plan is only a short preliminary one
	// whose first step stops the controller.
	const preliminarySteps = 2
	if len(plan.Steps) == preliminarySteps {
		for _, command := range plan.Steps[0].Commands {
			r.run(t, command)
		}
		eventually(t, "the controller is stopped and the plan is complete", func() error {
			plan = r.requestPlan(t, args)
			if len(plan.Steps) == preliminarySteps {
				return fmt.Errorf("the first step is still %q", plan.Steps[0].Title)
			}
			return nil
		})
	}

	// Before Kafka 3.7, a leader without a majority keeps appending metadata records, and can
	// remove its own broker from the ISRs. On later versions, no row puts topic records at risk.
	line := applyCommand(t, plan).Line
	if r.kafka.atLeast("3.7") && strings.Contains(line, acceptDataLoss) {
		t.Errorf("the plan requires %s, although no topic records are lost: %s", acceptDataLoss, line)
	}

	if c.pods {
		r.startPods(t, plan)
		return
	}
	r.carryOut(t, plan)
}

// mustBeInSync waits until every partition has a leader and all of its replicas in the ISR.
func (r *rescue) mustBeInSync(t *testing.T) {
	t.Helper()
	admin := kadm.NewClient(connect(t, "", r.seedBrokers()))
	eventually(t, "every replica is in sync", func() error {
		topics, err := admin.ListTopics(requestContext(t), slices.Collect(maps.Keys(r.written))...)
		if err != nil {
			return err
		}
		for _, topic := range topics {
			for _, p := range topic.Partitions.Sorted() {
				if p.Leader < 0 || len(p.ISR) != r.brokerCount() {
					return fmt.Errorf("%s-%d has leader %d and ISR %v", topic.Topic, p.Partition, p.Leader, p.ISR)
				}
			}
		}
		return topics.Error()
	})
}

// mustHaveAllRecords verifies that every partition still has the written records in their
// original order, and that every topic accepts a new record.
func (r *rescue) mustHaveAllRecords(t *testing.T) {
	t.Helper()
	r.mustBeInSync(t)
	for topic, written := range r.written {
		client := connect(t, "", r.seedBrokers(),
			kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
		remaining := 0
		for _, values := range written {
			remaining += len(values)
		}

		got := map[int32][]string{}
		ctx := requestContext(t)
		for remaining > 0 {
			fetches := client.PollFetches(ctx)
			if err := fetches.Err0(); err != nil {
				t.Fatalf("LOST: %d records of %s are missing: %v", remaining, topic, err)
			}
			for _, record := range fetches.Records() {
				got[record.Partition] = append(got[record.Partition], string(record.Value))
				remaining--
			}
		}

		for partition, want := range written {
			if !slices.Equal(got[partition], want) {
				t.Errorf("LOST: the %d records of %s-%d differ from the %d that were written",
					len(got[partition]), topic, partition, len(want))
			}
		}
		produce(t, client, topic, "after")
	}
}
