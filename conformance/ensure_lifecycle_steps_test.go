//go:build conformance

package conformance

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
)

// This file contains the steps of TestLifecycle, which lifecycleSteps lists. Each step
// begins with a healthy cluster and starts every node that it stopped. c.start runs
// "kraftctl ensure" before each start; a start that ensure prevents is called a block.

func (c *lifecycle) restartNode(t *testing.T) {
	n := pickOne(c.random, c.nodes)
	n.stop(t)
	c.start(t, n)
}

func (c *lifecycle) killNode(t *testing.T) {
	n := pickOne(c.random, c.nodes)
	n.kill()
	c.start(t, n)
}

func (c *lifecycle) restartCluster(t *testing.T) {
	c.stopCluster()
	c.start(t, c.nodes...)
}

func (c *lifecycle) cutPowerOfNode(t *testing.T) {
	n := pickOne(c.random, c.nodes)
	c.cutPower(t, n)
	c.start(t, n)
}

func (c *lifecycle) cutPowerOfCluster(t *testing.T) {
	c.cutPower(t, c.nodes...)
	c.start(t, c.nodes...)
}

// createTopicStep creates a topic. If all names are in use, it deletes a topic and
// immediately recreates it.
func (c *lifecycle) createTopicStep(t *testing.T) {
	if len(c.topics) == len(lifecycleTopicNames) {
		c.deleteTopic(t, pickOne(c.random, c.topics))
	}
	c.createRandomTopic(t, c.unusedTopicName())
}

func (c *lifecycle) deleteTopicStep(t *testing.T) {
	c.deleteTopic(t, pickOne(c.random, c.topics))

	// The other steps need a topic with traffic.
	if len(c.topics) == 0 {
		c.createRandomTopic(t, c.unusedTopicName())
	}
}

// deleteTopicDuringShutdown leaves a node with replicas of a deleted topic. Sometimes a new
// topic has the same name by the time that the node starts.
func (c *lifecycle) deleteTopicDuringShutdown(t *testing.T) {
	topic := pickOne(c.random, c.topics)
	n := pickOne(c.random, topic.partitions[0].replicas)
	c.stopDuring(n, func() { c.deleteTopic(t, topic) })

	if c.random.IntN(2) == 0 || len(c.topics) == 0 {
		c.createRandomTopic(t, topic.name)
	}
	c.start(t, n)
}

func (c *lifecycle) reassignStep(t *testing.T) {
	c.beginMove(t, c.planMove())
}

// reassignDuringShutdown leaves a node with a replica that has moved to another broker.
func (c *lifecycle) reassignDuringShutdown(t *testing.T) {
	move := c.planMove()
	c.stopDuring(move.from, func() { c.beginMove(t, move) })
	c.start(t, move.from)
}

// restartDuringReassignment restarts the source and the target of a reassignment that is in
// progress. The target is stopped first, so that the reassignment cannot complete early.
func (c *lifecycle) restartDuringReassignment(t *testing.T) {
	move := c.planMove()
	move.to.stop(t)
	c.beginMove(t, move)
	move.from.stop(t)
	c.start(t, move.from, move.to)
}

func (c *lifecycle) addDiskToNode(t *testing.T) {
	n := pickOne(c.random, c.nodes)
	n.stop(t)
	n.addDisk(t)
	c.start(t, n)
}

// addDisksWhileStopped adds a disk to every node, so no controller is available to answer
// the first runs of ensure.
func (c *lifecycle) addDisksWhileStopped(t *testing.T) {
	c.stopCluster()
	for _, n := range c.nodes {
		n.addDisk(t)
	}
	c.start(t, c.nodes...)
}

// replaceDisk is the harmless counterpart of wipeLastReplica: other brokers have in-sync
// replicas of everything on the disk.
func (c *lifecycle) replaceDisk(t *testing.T) {
	n := pickOne(c.random, c.brokerOnlyNodes())
	n.stop(t)
	c.waitUntilFenced(t, n)

	dir := pickOne(c.random, n.logDirs())
	c.logf(t, "replacing disk %s of node %d", filepath.Base(dir), n.id)
	wipeDisk(t, dir)
	c.start(t, n)
}

// replaceMetadataDisk wipes the disk with a broker's metadata log, while another disk has a replica
// that is newer than the leader's snapshot. ensure must refuse until the broker has the leader's log.
func (c *lifecycle) replaceMetadataDisk(t *testing.T) {
	n := pickOne(c.random, c.brokerOnlyNodes())
	n.stop(t)
	n.addDisk(t)
	c.start(t, n)
	c.waitUntilHealthy(t)
	forceSnapshot(t, c.client, c.runningVoters()...)
	c.finishStep(t) // lets the voters finish any further snapshot

	// Kafka creates each replica on the disk that has the fewest, so one of two avoids the first disk.
	const minISR = 1
	replicas := []*lifecycleNode{pickOne(c.random, c.nodesExcept(n)), n}
	topic := c.createTopic(t, "recent", minISR, replicas, replicas)
	c.finishStep(t)

	n.stop(t)
	c.waitUntilFenced(t, n)
	wipeDisk(t, n.logDir)
	restoredBefore := c.totals.RestoredLogs
	c.start(t, n)
	if c.totals.RestoredLogs == restoredBefore {
		t.Errorf("%s: ensure let node %d start without a metadata log", c.position(), n.id)
	}
	c.finishStep(t)
	c.deleteTopic(t, topic)
}

func (c *lifecycle) addBroker(t *testing.T) {
	c.start(t, c.addBrokerNode(t))
}

// addBrokerWhileStopped makes ensure wait: the new broker's empty disk cannot be formatted
// until the controllers are running.
func (c *lifecycle) addBrokerWhileStopped(t *testing.T) {
	c.stopCluster()
	c.addBrokerNode(t)
	c.start(t, c.nodes...)
}

// wipeLastReplica is the one step in which ensure must block. A broker that is the last
// in-sync replica of a partition loses its disk. If it started, it would be elected leader
// with an empty log, and the follower would truncate the only remaining copy.
func (c *lifecycle) wipeLastReplica(t *testing.T) {
	leader := pickOne(c.random, c.brokerOnlyNodes())
	follower := pickOne(c.random, c.nodesExcept(leader))
	const minISR = 1
	topic := c.createTopic(t, "fragile", minISR, []*lifecycleNode{leader, follower})
	c.finishStep(t)

	// Later records may exist only on the leader. They are lost with the disk, whatever ensure does.
	partition := topic.partitions[0]
	partition.excuseFrom(partition.nextOffset())

	follower.stop(t)
	c.waitUntilFenced(t, follower)
	leader.kill()
	for _, dir := range leader.logDirs() {
		if exists(filepath.Join(dir, partition.String())) {
			c.logf(t, "wiping disk %s of node %d", filepath.Base(dir), leader.id)
			wipeDisk(t, dir)
		}
	}
	c.start(t, follower)
	c.waitUntilFenced(t, leader)

	blocksBefore := c.totals.JustifiedBlocks
	c.start(t, leader)
	if c.totals.JustifiedBlocks == blocksBefore {
		t.Errorf("%s: starting node %d on an empty disk did not lead to a justified block", c.position(), leader.id)
	}
	c.finishStep(t)
	c.deleteTopic(t, topic)
}

// upgrade performs a rolling upgrade and then upgrades metadata.version. The arguments of
// ensure do not change, as in a manifest that pins --kafka-version.
func (c *lifecycle) upgrade(t *testing.T) {
	c.useKafka(t, lifecycleNewVersion)
	for _, n := range shuffled(c.random, c.nodes) {
		n.stop(t)
		c.start(t, n)
		c.waitUntilHealthy(t)
	}

	c.await(t, "metadata.version is upgraded", func(ctx context.Context) error {
		finalized, supported, err := c.nodes[0].metadataVersions(ctx)
		if err != nil {
			return err
		}
		if finalized == supported {
			c.logf(t, "metadata.version is %d", finalized)
			return nil
		}

		// The result is an error even if the request succeeds, so that the next attempt
		// verifies the new level.
		const upgradeOnly = 1
		update := kadm.FeatureUpdate{Feature: "metadata.version", MaxVersionLevel: supported, UpgradeType: upgradeOnly}
		const validateOnly = false
		results, err := kadm.NewClient(c.client).UpdateFeatures(ctx, validateOnly, update)
		if err != nil {
			return fmt.Errorf("cannot upgrade metadata.version from %d to %d: %w", finalized, supported, err)
		}
		return fmt.Errorf("metadata.version is %d, want %d (response %v)", finalized, supported, results)
	})
}

// replicaMove is a reassignment that moves one replica of a partition to another broker.
type replicaMove struct {
	partition *lifecyclePartition
	from, to  *lifecycleNode
}

// planMove picks a random replica, and a broker that does not have its partition yet.
func (c *lifecycle) planMove() replicaMove {
	partition := pickOne(c.random, pickOne(c.random, c.topics).partitions)
	return replicaMove{
		partition: partition,
		from:      pickOne(c.random, partition.replicas),
		to:        pickOne(c.random, c.nodesExcept(partition.replicas...)),
	}
}

// beginMove submits a reassignment and does not wait for it to complete.
func (c *lifecycle) beginMove(t *testing.T, move replicaMove) {
	t.Helper()
	partition := move.partition
	c.logf(t, "moving %s from broker %d to broker %d", partition, move.from.id, move.to.id)
	partition.replicas[slices.Index(partition.replicas, move.from)] = move.to

	var request kadm.AlterPartitionAssignmentsReq
	request.Assign(partition.topic, partition.index, brokerIDs(partition.replicas))
	c.await(t, "the reassignment is accepted", func(ctx context.Context) error {
		responses, err := kadm.NewClient(c.client).AlterPartitionAssignments(ctx, request)
		if err != nil {
			return err
		}
		return responses.Error()
	})
}
