//go:build conformance && linux

package conformance

import (
	"fmt"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// This file carries out the faults and the routine operations.

func (c *faultCluster) killTargets(t *testing.T) {
	targets := sliceutil.Filter(c.nodes, func(n *node) bool { return c.plan.isTarget(n.id) })
	c.kill(t, targets...)
	for _, n := range targets {
		c.refuse(n.brokerPort, n.controllerPort) // a gate would accept connections for a stopped node
	}
}

func (c *faultCluster) freezeTarget(t *testing.T) {
	if err := c.target.proc.cmd.Process.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	delete(c.running, c.target.id)
}

// cutOffTarget separates a node from the quorum in both directions. Clients still reach the node.
func (c *faultCluster) cutOffTarget(*testing.T) {
	id := func(n *node) string { return fmt.Sprint(n.id) }
	for controller, guard := range c.guards {
		if controller == c.target {
			guard.cut(sliceutil.Map(c.nodesExcept(c.target), id)...)
		} else {
			guard.cut(id(c.target))
		}
	}
}

func (c *faultCluster) dropClientPort(t *testing.T) {
	for _, g := range c.gates[c.target.brokerPort] {
		g.drop(t)
	}
}

func (c *faultCluster) refuseClientPort(*testing.T) {
	c.refuse(c.target.brokerPort)
}

// blockAdvertisedAddresses leaves only the addresses at which the clients first contact the brokers.
func (c *faultCluster) blockAdvertisedAddresses(t *testing.T) {
	for _, n := range c.brokers {
		c.block(t, c.gates[n.brokerPort][0])
	}
}

// blockControllerPort blocks the port of a follower for everyone. The follower keeps fetching, so
// the fault has no effect until the next election.
func (c *faultCluster) blockControllerPort(t *testing.T) {
	for _, g := range c.gates[c.target.controllerPort] {
		c.block(t, g)
	}
}

func (c *faultCluster) block(t *testing.T, g *gate) {
	t.Helper()
	if c.plan.dropsPackets {
		c.notef("the blocked ports drop packets")
		g.drop(t)
	} else {
		g.refuse()
	}
}

func (c *faultCluster) refuse(ports ...int) {
	for _, port := range ports {
		for _, g := range c.gates[port] {
			g.refuse()
		}
	}
}

func (c *faultCluster) failDisk(t *testing.T) {
	led := partitionName{mainTopic, int32(slices.Index(c.brokers, c.target))}
	failDiskWith(t, c.target, led.String())
}

// stallTarget sends the command "stall" or "stall-controller" of Multi.java.
func (c *faultCluster) stallTarget(t *testing.T, command string) {
	t.Helper()
	if got := c.host.send(t, command+" "+c.target.conf); got != "done" {
		t.Fatalf("%s node %d: got %q, want \"done\"", command, c.target.id, got)
	}
}

// stallController leaves a leader that keeps its followers, but processes no request of a broker.
func (c *faultCluster) stallController(t *testing.T) {
	c.stallTarget(t, "stall-controller")
}

// stallLoader leaves a broker that fetches metadata and sends heartbeats, but applies no records.
func (c *faultCluster) stallLoader(t *testing.T) {
	c.stallTarget(t, "stall")

	// An idle quorum appends two records per second, and ApiVersions reports the applied offset.
	broker := connect(t, c.target.address(), c.login...).SeedBrokers()[0]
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
	c.addUsedTopic(t, "added", c.plan.replicas)
}

func (c *faultCluster) restartTarget(t *testing.T) {
	c.notef("node %d restarted", c.target.id)
	c.restartNode(t, c.target)
}

// reassign moves the preferred replica of every partition.
func (c *faultCluster) reassign(t *testing.T) {
	c.moveReplicas(t, func(p partitionView) int32 { return p.replicas[0] })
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
	c.moveReplicas(t, func(partitionView) int32 { return int32(c.target.id) })
	c.stop(t, "shutdown", c.target)
	c.refuse(c.target.brokerPort)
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
