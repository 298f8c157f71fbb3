//go:build conformance && linux

package conformance

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/errgroup"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// The files faults_*_test.go generate one fault or routine operation from a number, and judge what
// status and doctor report about it. docs/contributing/recovery-proof.md lists the invariants.

var faultRanges = flag.String("faults", "1,4,6", "the numbers for TestRandomFaults, such as 7,21-24")

// settlingTime exceeds the session, fetch and replica lag timeouts of randomClusterSettings.
const settlingTime = 15 * time.Second

// A clusterEvent is a fault or a routine operation.
type clusterEvent struct {
	name      string
	isRoutine bool
	run       func(*faultCluster, *testing.T)

	// What the event requires of the cluster.
	targetsBroker bool // otherwise, the target is any node
	ownJVM        bool // the target does not run in the shared JVM
	guards        bool // the nodes reach the controllers through gates
	twoDisks      bool
	spareBroker   bool
}

// clusterEvents are the events in the order of their numbers.
var clusterEvents = []clusterEvent{
	{name: "killed node", run: (*faultCluster).killTarget},
	{name: "frozen node", run: (*faultCluster).freezeTarget, ownJVM: true},
	{name: "cut-off node", run: (*faultCluster).cutOffTarget, guards: true},
	{name: "client port drops packets", run: (*faultCluster).dropClientPort, targetsBroker: true},
	{name: "blocked controller port", run: (*faultCluster).blockControllerPort, guards: true},
	{name: "decommissioned broker", run: (*faultCluster).decommission, isRoutine: true, spareBroker: true},
	{name: "offline disk", run: (*faultCluster).failDisk, targetsBroker: true, twoDisks: true},
	{name: "lost majority", run: (*faultCluster).loseMajority},
	{name: "stalled metadata loader", run: (*faultCluster).stallLoader, targetsBroker: true},
	{name: "reassignment", run: (*faultCluster).reassign, isRoutine: true, spareBroker: true},
	{name: "restarted node", run: (*faultCluster).restartTarget, isRoutine: true},
	{name: "unregistered broker", run: (*faultCluster).unregister, isRoutine: true, spareBroker: true},
	{name: "client port refuses connections", run: (*faultCluster).refuseClientPort, targetsBroker: true},
	{name: "new topic", run: (*faultCluster).addTopic, isRoutine: true},
}

// planFault rotates through the events. In eight rounds, each event meets every combination of
// version, roles and quorum kind.
func planFault(number int) (clusterEvent, clusterTopology) {
	round := (number - 1) / len(clusterEvents)
	position := (number - 1) % len(clusterEvents)
	event := clusterEvents[position]
	variant := round + position
	shape := clusterTopology{
		version:     []string{"4.3.1", "3.9.2"}[variant%2],
		voters:      3,
		combined:    variant/2%2 == 1,
		dynamic:     variant/4%2 == 1,
		logDirs:     1,
		spareBroker: event.spareBroker,
	}
	if event.twoDisks {
		// A broker exits if the disk with its metadata log fails.
		shape.logDirs = 2
		shape.metadataDisk = true
	}
	return event, shape
}

func TestRandomFaults(t *testing.T) {
	beginParallel(t)
	newNetworkNamespace(t) // skips the test before any JVM starts
	kraftctl(t)
	numbers := parseNumberRanges(t, *faultRanges)
	hosts := map[string]*sharedHost{}
	for _, number := range numbers {
		if _, shape := planFault(number); hosts[shape.version] == nil {
			hosts[shape.version] = newSharedHost(t, shape.version)
		}
	}

	var group errgroup.Group
	group.SetLimit(*parallelClusters)
	for _, number := range numbers {
		group.Go(func() error {
			t.Run(fmt.Sprint(number), func(t *testing.T) { runRandomFault(t, hosts, number) })
			return nil
		})
	}
	_ = group.Wait() // the subtests report their own failures
}

// faultCluster is the cluster of one number.
type faultCluster struct {
	*randomCluster
	event  clusterEvent
	random *rand.Rand
	target *node

	// The clients run in clientNet, which admits only the brokers' ports. adminNet also admits the
	// controllers' ports. kraftctl runs in both.
	clientNet, adminNet *networkNamespace
	gates               map[int][]*gate             // by port
	guards              map[*node]*networkNamespace // decides which nodes reach a controller
	traffic             *clientTraffic

	// The event sets these fields.
	expected     expectation
	unresponsive []*node // the nodes whose addresses are not passed to kraftctl
}

func runRandomFault(t *testing.T, hosts map[string]*sharedHost, number int) {
	event, shape := planFault(number)
	c := &faultCluster{
		randomCluster: newRandomCluster(t, hosts[shape.version], shape),
		event:         event,
		random:        randomStream(number, damageStream),
		gates:         map[int][]*gate{},
		guards:        map[*node]*networkNamespace{},
		expected:      expectation{isRoutine: event.isRoutine},
	}
	began := time.Now()
	judgment := "not judged"
	defer func() {
		verdict := "pass"
		if t.Failed() {
			verdict = "FAIL"
		}
		description := event.name
		for _, id := range c.expected.faultyIDs {
			description += fmt.Sprintf(", node %d (%s)", id, c.nodes[id-1].roles)
		}
		fmt.Printf("FAULT %d | %s | %s | %v | %s | %s | notes: %s | %v\n",
			number, verdict, shape.version, shape, description, judgment,
			cmp.Or(strings.Join(c.result.notes, "; "), "none"), time.Since(began).Round(time.Second))
	}()
	defer func() { c.stop(t, "abort", sliceutil.Filter(c.nodes, c.isRunning)...) }()

	c.target = pickOne(c.random, c.nodes)
	if event.targetsBroker {
		c.target = pickOne(c.random, c.brokers)
	}
	c.configure(t)
	c.format(t)
	if event.ownJVM {
		defer c.target.launch(t).kill()
		c.bootstrap(t, c.nodesExcept(c.target)...)
		c.target.waitUntilReady(t)
	} else {
		c.bootstrap(t, c.nodes...)
	}
	c.connectNetworks(t)
	c.startClients(t)
	defer c.traffic.stop()

	event.run(c, t)
	for _, n := range c.unresponsive {
		if !c.isRunning(n) && n.proc == nil {
			c.refuse(n.brokerPort, n.controllerPort) // a gate would accept connections for a stopped node
		}
	}
	if event.isRoutine {
		c.awaitSteadyState(t)
	}
	time.Sleep(settlingTime)
	c.mustNotHaveCrashed(t)
	judgment = c.judgeReports(t)
}

func (c *faultCluster) nodesExcept(excluded ...*node) []*node {
	return sliceutil.Reject(c.nodes, func(n *node) bool { return slices.Contains(excluded, n) })
}

func (c *faultCluster) configure(t *testing.T) {
	t.Helper()
	for _, n := range c.nodes {
		n.set("replica.high.watermark.checkpoint.interval.ms", "1000") // detects a failed disk
		if !c.event.guards || !n.isController() {
			continue
		}
		c.guards[n] = new(networkNamespace)
		guard := c.guards[n].guard(t, n.controllerPort)
		c.gates[guard.port] = []*gate{guard}
		n.set("advertised.listeners", strings.Replace(n.property("listeners"),
			n.controllerAddress(), loopback(guard.port), 1))
		n.controllerPort = guard.port
	}
	c.writeConfigs(t)
}

func (c *faultCluster) connectNetworks(t *testing.T) {
	t.Helper()
	c.clientNet = newNetworkNamespace(t)
	c.adminNet = newNetworkNamespace(t)
	for _, n := range c.brokers {
		c.gates[n.brokerPort] = []*gate{c.clientNet.admit(t, n.brokerPort), c.adminNet.admit(t, n.brokerPort)}
	}

	hasFirewall := happens(c.random, 50)
	for _, n := range c.controllers {
		c.gates[n.controllerPort] = append(c.gates[n.controllerPort], c.adminNet.admit(t, n.controllerPort))
		if hasFirewall {
			c.clientNet.listen(t, n.controllerPort).drop(t)
			c.notef("a firewall hides the controllers")
		}
	}
}

func (c *faultCluster) refuse(ports ...int) {
	for _, port := range ports {
		for _, g := range c.gates[port] {
			g.refuse()
		}
	}
}

func (c *faultCluster) drop(t *testing.T, port int) {
	t.Helper()
	for _, g := range c.gates[port] {
		g.drop(t)
	}
}

// startClients creates the topics, and waits until the clients use all partitions.
func (c *faultCluster) startClients(t *testing.T) {
	t.Helper()
	c.traffic = startTraffic(t, c.clientNet, c.brokers)
	c.addUsedTopic(t, mainTopic, replicationFactor)
	if !c.event.isRoutine && happens(c.random, 50) {
		c.addUsedTopic(t, soleTopic, 1)
		c.notef("a topic has only 1 replica")
	}
	c.awaitSteadyState(t)
}

// addUsedTopic creates a topic in which every broker leads one partition, and has the clients use it.
func (c *faultCluster) addUsedTopic(t *testing.T, name string, factor int) {
	t.Helper()
	ring := slices.Repeat(brokerNodeIDs(c.brokers), 2)
	var replicas [][]int32
	for i := range c.brokers {
		replicas = append(replicas, ring[i:i+factor])
	}
	_, client := c.client(t)
	defer client.Close()
	configs := map[string]string{"min.insync.replicas": fmt.Sprint(min(factor, 2))}
	createAssignedTopic(t, client, name, configs, replicas...)
	c.traffic.use(name, len(replicas))
}

// awaitSteadyState waits until every replica is in sync, no reassignment is in progress, and the
// clients succeed.
func (c *faultCluster) awaitSteadyState(t *testing.T) {
	t.Helper()
	began := time.Now()
	c.await(t, "the cluster is in a steady state", func() error {
		if failing := c.traffic.failingSince(began); len(failing) > 0 {
			return fmt.Errorf("the clients cannot %s", strings.Join(failing, ", "))
		}
		views, err := c.describe(t)
		for _, p := range views {
			if len(p.isr) != len(p.replicas) || len(p.replicas) > replicationFactor {
				return fmt.Errorf("%v has the replicas %v and the ISR %v", p, p.replicas, p.isr)
			}
		}
		return err
	})
}

// blame records the nodes that the first finding must name.
func (c *faultCluster) blame(nodes ...*node) {
	c.expected.faultyIDs = sliceutil.Map(nodes, func(n *node) int { return n.id })
}

// blameUnresponsive is like blame, for nodes that do not answer on one of their ports.
func (c *faultCluster) blameUnresponsive(nodes ...*node) {
	c.blame(nodes...)
	c.unresponsive = nodes
}

func (c *faultCluster) killTarget(t *testing.T) {
	c.blameUnresponsive(c.target)
	c.kill(t, c.target)
}

func (c *faultCluster) freezeTarget(t *testing.T) {
	c.blameUnresponsive(c.target)
	if err := c.target.proc.cmd.Process.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
}

// cutOffTarget separates a node from the quorum in both directions. Clients still reach the node.
func (c *faultCluster) cutOffTarget(*testing.T) {
	c.blame(c.target)
	id := func(n *node) string { return fmt.Sprint(n.id) }
	for controller, guard := range c.guards {
		if controller == c.target {
			guard.cut(sliceutil.Map(c.nodesExcept(c.target), id)...)
		} else {
			guard.cut(id(c.target))
		}
	}
}

// dropClientPort blocks a broker for the clients and kraftctl, but not for the other brokers.
func (c *faultCluster) dropClientPort(t *testing.T) {
	c.blameUnresponsive(c.target)
	c.drop(t, c.target.brokerPort)
}

func (c *faultCluster) refuseClientPort(*testing.T) {
	c.blameUnresponsive(c.target)
	c.refuse(c.target.brokerPort)
}

// blockControllerPort blocks the port of a follower for everyone. The follower keeps fetching, so
// the fault has no effect until the next election.
func (c *faultCluster) blockControllerPort(t *testing.T) {
	_, client := c.client(t)
	defer client.Close()
	quorum, err := describeQuorum(t, client)
	if err != nil {
		t.Fatal(err)
	}
	followers := sliceutil.Reject(c.controllers, func(n *node) bool { return n.id == int(quorum.leader) })
	follower := pickOne(c.random, followers)

	c.blameUnresponsive(follower)
	c.expected.isLatent = true
	if happens(c.random, 50) {
		c.drop(t, follower.controllerPort)
	} else {
		c.refuse(follower.controllerPort)
	}
}

func (c *faultCluster) failDisk(t *testing.T) {
	c.blame(c.target)
	led := partitionName{mainTopic, int32(slices.Index(c.brokers, c.target))}
	failDiskWith(t, c.target, led.String())
}

func (c *faultCluster) loseMajority(t *testing.T) {
	lost := shuffled(c.random, c.controllers)[1:]
	c.blameUnresponsive(lost...)
	c.expected.hasNoQuorum = true
	c.kill(t, lost...)
}

// stallLoader leaves a broker that fetches metadata and sends heartbeats, but applies no records.
func (c *faultCluster) stallLoader(t *testing.T) {
	c.blame(c.target)
	if got := c.host.send(t, "stall "+c.target.conf); got != "done" {
		t.Fatalf("stall node %d: got %q, want \"done\"", c.target.id, got)
	}

	// An idle quorum appends two records per second, and ApiVersions reports the applied offset.
	broker := connect(t, c.target.address()).SeedBrokers()[0]
	offsetAfterPause := func() int64 {
		time.Sleep(2 * time.Second)
		request := kmsg.NewPtrApiVersionsRequest()
		request.ClientSoftwareName = "conformance"
		request.ClientSoftwareVersion = "1"
		response, err := request.RequestWith(requestContext(t), broker)
		if err != nil {
			t.Fatal(err)
		}
		return response.FinalizedFeaturesEpoch
	}
	if first, second := offsetAfterPause(), offsetAfterPause(); first <= 0 || first != second {
		t.Fatalf("node %d reports the offsets %d and %d, want the same positive offset", c.target.id, first, second)
	}
}

func (c *faultCluster) addTopic(t *testing.T) {
	c.addUsedTopic(t, "added", replicationFactor)
}

func (c *faultCluster) restartTarget(t *testing.T) {
	c.notef("node %d restarted", c.target.id)
	c.restart(t, c.target)
}

// reassign moves one replica of every partition.
func (c *faultCluster) reassign(t *testing.T) {
	c.moveReplicas(t, func(p partitionView) int32 { return pickOne(c.random, p.replicas) })
}

// moveReplicas moves the replica that choose returns, if the partition has it, to the only broker
// without a replica. It waits until the reassignments have finished.
func (c *faultCluster) moveReplicas(t *testing.T, choose func(partitionView) int32) {
	t.Helper()
	views, err := c.describe(t)
	if err != nil {
		t.Fatal(err)
	}
	_, client := c.client(t)
	defer client.Close()
	wanted := map[partitionName][]int32{}
	for _, p := range views {
		hasReplica := func(id int32) bool { return slices.Contains(p.replicas, id) }
		unused := sliceutil.Reject(brokerNodeIDs(c.brokers), hasReplica)
		if i := slices.Index(p.replicas, choose(p)); i >= 0 {
			p.replicas[i] = unused[0]
			reassignPartition(t, client, p.topic, p.index, p.replicas...)
		}
		wanted[p.partitionName] = p.replicas
	}

	c.await(t, "the reassignments have finished", func() error {
		views, err := c.describe(t)
		for _, p := range views {
			if !slices.Equal(p.replicas, wanted[p.partitionName]) {
				return fmt.Errorf("%v has the replicas %v, want %v", p, p.replicas, wanted[p.partitionName])
			}
		}
		return err
	})
}

// decommission drains and stops a dedicated broker, which remains registered.
func (c *faultCluster) decommission(t *testing.T) {
	c.target = pickOne(c.random, sliceutil.Reject(c.brokers, (*node).isController))
	c.notef("broker %d left", c.target.id)
	c.moveReplicas(t, func(partitionView) int32 { return int32(c.target.id) })
	c.stop(t, "shutdown", c.target)
	c.unresponsive = []*node{c.target}
}

func (c *faultCluster) unregister(t *testing.T) {
	c.decommission(t)
	ctx, client := c.client(t)
	defer client.Close()
	request := kmsg.NewPtrUnregisterBrokerRequest()
	request.BrokerID = int32(c.target.id)
	response, err := request.RequestWith(ctx, client.SeedBrokers()[0])
	if err == nil {
		err = responseError(response.ErrorCode, response.ErrorMessage)
	}
	if err != nil {
		t.Fatalf("unregister broker %d: %v", c.target.id, err)
	}
}
