//go:build conformance && linux

package conformance

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/testkit/incident"
)

// This file carries out the faults of an incident.

// beginEpisode causes faults, lets them take effect, and returns the function that repairs them.
func beginEpisode(t *testing.T, c *recordedCluster, faults []plannedFault) (repair func()) {
	t.Helper()
	var repairs []func()
	for i, fault := range faults {
		if i > 0 {
			c.pause(1, 14)
		}
		c.upcoming = c.upcoming[1:]
		c.logf(t, "begin: %s %v", fault.kind, fault.nodeIDs)
		start := time.Now().UnixMilli()
		nodes, undo := causeFault(t, c, fault)

		index := len(c.recording.Faults)
		c.recording.Faults = append(c.recording.Faults, incident.Fault{
			Kind:  fault.kind,
			Nodes: sliceutil.Map(nodes, func(n *node) int { return n.id }),
			Start: start,
		})
		end := func() { c.recording.Faults[index].End = time.Now().UnixMilli() }
		if undo == nil {
			end()
			continue
		}
		repairs = append(repairs, func() {
			c.logf(t, "repair: %s %v", fault.kind, fault.nodeIDs)
			undo()
			end()
		})
	}

	if len(repairs) > 0 {
		c.pause(8, 22)
	}
	return func() {
		for i, repair := range shuffled(c.random, repairs) {
			if i > 0 {
				c.pause(1, 6)
			}
			repair()
		}
	}
}

// causeFault returns the nodes that a fault strikes, and its repair, or nil if it needs none.
func causeFault(t *testing.T, c *recordedCluster, fault plannedFault) (nodes []*node, repair func()) {
	t.Helper()
	nodes = sliceutil.Map(fault.nodeIDs, func(id int) *node { return c.nodes[id-1] })
	restart := func() { c.start(t, nodes...) }

	switch fault.kind {
	case incident.Kill, incident.LostMajority:
		c.crash(t, nodes...)
		return nodes, restart
	case incident.KillAndRestart:
		c.crash(t, nodes...)
		restart()
		return nodes, nil
	case incident.Freeze:
		c.signal(t, nodes[0], syscall.SIGSTOP)
		delete(c.running, nodes[0].id)
		return nodes, func() {
			c.signal(t, nodes[0], syscall.SIGCONT)
			c.running[nodes[0].id] = true
		}
	case incident.ControlledStop:
		c.shutDown(t, nodes[0])
		return nodes, restart
	case incident.FailedDirectory:
		return nodes, breakDisk(t, c, nodes[0])
	case incident.LostDisk:
		c.shutDown(t, nodes[0])
		repair = breakDisk(t, c, nodes[0])
		restart()
		return nodes, repair
	case incident.RollingRestart:
		for _, n := range shuffled(c.random, c.nodes) {
			c.shutDown(t, n)
			c.start(t, n)
			c.awaitRecovery(t)
		}
		return c.nodes, nil
	case incident.UncleanElection:
		nodes = electUncleanly(t, c)
		return nodes, restart
	case incident.Reassignment:
		moveSomeReplicas(t, c)
		return nil, nil
	case incident.SlowFollower, incident.BrokenLink:
		repair = c.links.interrupt(filterOf(fault))
		c.pause(40, 45) // the leaders need up to 45 s to shrink their ISRs
		return nodes, repair
	case incident.LateCrash:
		crashLateInGap(t, c, nodes[0])
		return nodes, restart
	case incident.PowerFailure:
		c.crash(t, c.nodes...)
		c.pause(10, 40)
		return c.nodes, func() {
			for _, n := range shuffled(c.random, c.nodes) {
				c.pause(0, 3)
				c.start(t, n)
			}
		}
	default:
		nodes = c.nodes
		for _, n := range slices.Backward(nodes) { // the brokers stop before the controllers
			c.shutDown(t, n)
		}
		return nodes, restart
	}
}

// filterOf returns the links that a fault interrupts.
func filterOf(fault plannedFault) linkFilter {
	isStruck := func(id int) bool { return slices.Contains(fault.nodeIDs, id) }
	switch {
	case fault.kind == incident.SlowFollower:
		return func(follower, _ int) bool { return isStruck(follower) }
	case len(fault.nodeIDs) == 1:
		return func(follower, leader int) bool { return isStruck(follower) || isStruck(leader) }
	default:
		return func(follower, leader int) bool { return isStruck(follower) && isStruck(leader) }
	}
}

// crashLateInGap stops a majority of the controllers, and kills a broker shortly before they return.
func crashLateInGap(t *testing.T, c *recordedCluster, broker *node) {
	t.Helper()
	majority := shuffled(c.random, c.controllers)[:len(c.controllers)/2+1]
	c.crash(t, majority...)
	c.pause(30, 45)
	c.crash(t, broker)
	c.pause(1, 5)
	c.start(t, majority...)
	c.pause(8, 10)
}

// breakDisk replaces a log directory of a broker with a regular file.
func breakDisk(t *testing.T, c *recordedCluster, n *node) (repair func()) {
	t.Helper()
	disk := pickOne(c.random, n.dataDisks())
	if err := errors.Join(os.Rename(disk, disk+".failed"), os.WriteFile(disk, nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	return func() {
		c.shutDown(t, n)
		if err := errors.Join(os.Remove(disk), os.Rename(disk+".failed", disk)); err != nil {
			t.Fatal(err)
		}

		// After a failure, a server can stop without releasing its locks, which the shared JVM then keeps.
		for _, dir := range n.allDisks() {
			mustRemoveAll(t, filepath.Join(dir, ".lock"))
		}
		c.start(t, n)
	}
}

// electUncleanly elects a replica that lacks acknowledged records, and returns the previous leader, which is down.
func electUncleanly(t *testing.T, c *recordedCluster) []*node {
	t.Helper()
	name := partitionName{lossyTopic, 0}
	views, err := c.describe(t)
	if err != nil {
		t.Fatal(err)
	}
	p := views[slices.IndexFunc(views, func(p partitionView) bool { return p.partitionName == name })]
	leader := c.nodes[p.leader-1]
	follower := c.nodes[p.replicas[1-slices.Index(p.replicas, p.leader)]-1]

	c.shutDown(t, follower)
	c.pause(3, 5)
	c.crash(t, leader)
	c.start(t, follower)
	c.await(t, "the follower is elected", func() error {
		ctx, client := c.client(t)
		defer client.Close()
		partitions := kadm.TopicsSet{name.topic: {0: {}}}
		results, err := kadm.NewClient(client).ElectLeaders(ctx, kadm.ElectLiveReplica, partitions)
		if err != nil {
			return err
		}
		if result, exists := results[name.topic][0]; exists && result.Err == nil {
			return nil
		}
		if views, err := c.describe(t); err == nil && slices.ContainsFunc(views, func(p partitionView) bool {
			return p.partitionName == name && int(p.leader) == follower.id
		}) {
			return nil // an earlier request succeeded, but its response was lost
		}
		return fmt.Errorf("the result is %v", results)
	})
	return []*node{leader}
}

// moveSomeReplicas moves the preferred replica of every partition that some broker does not have.
func moveSomeReplicas(t *testing.T, c *recordedCluster) {
	t.Helper()
	views, err := c.describe(t)
	if err != nil {
		t.Fatal(err)
	}
	ctx, client := c.client(t)
	defer client.Close()
	topics := kadm.TopicsSet{}
	for _, p := range views {
		hasReplica := func(id int32) bool { return slices.Contains(p.replicas, id) }
		unused := sliceutil.Reject(brokerNodeIDs(c.brokers), hasReplica)
		if len(unused) > 0 {
			p.replicas[0] = unused[0]
			reassignPartition(t, client, p.topic, p.index, p.replicas...)
			topics.Add(p.topic, p.index)
		}
	}
	c.await(t, "the reassignments have finished", func() error {
		moving, err := kadm.NewClient(client).ListPartitionReassignments(ctx, topics)
		if err == nil && len(moving.Sorted()) > 0 {
			return fmt.Errorf("%d partitions are moving", len(moving.Sorted()))
		}
		return err
	})
}
