//go:build conformance

package conformance

import (
	"errors"
	"maps"
	"os"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/testkit/procedures"
)

// This file contains the scenarios of TestDisasters. Each one damages a running cluster,
// asks "kraftctl recover" for a plan, and carries out that plan as an operator would.
//
// In the layout dedicatedNodes, nodes 1 to 3 are controllers and nodes 4 to 6 are brokers.
// In threeCombinedNodes, nodes 1 to 3 have both roles.

// disasters are the cases in which the surviving metadata does not describe the brokers'
// disks.
var disasters = []struct {
	name   string
	layout layout
	// run causes the disaster and recovers from it.
	run func(*testing.T, *disasterCluster)
	// defaultVersion is the Kafka version on which the disaster runs outside the full
	// suite. If it is empty, the disaster runs only in the full suite.
	defaultVersion string
}{
	{name: "unflushed data", layout: layout{roles: dedicatedNodes}, run: loseUnflushedData, defaultVersion: "4.3.1"},
	{name: "old backup", layout: layout{roles: dedicatedNodes}, run: loseAllButOldBackup, defaultVersion: "4.3.1"},
	{
		name:   "stale controller",
		layout: layout{roles: dedicatedNodes, separateBrokerJVM: true},
		run:    loseAllButStaleController,
	},
	{name: "second plan", layout: layout{roles: dedicatedNodes}, run: replanAfterElection},
	{name: "postponed consent", layout: layout{roles: dedicatedNodes}, run: loseAllInSyncReplicas},
	{name: "decommissioned broker", layout: layout{roles: threeCombinedNodes}, run: loseNodesAfterDecommissioning},
	{name: "first disks", layout: layout{roles: threeCombinedNodes, twoDisks: []int{2, 3}}, run: loseFirstDisks},
	{
		name:   "unlisted disk",
		layout: layout{roles: dedicatedNodes, twoDisks: []int{4}},
		run:    listDiskAgain,
	},
	{name: "no metadata", layout: layout{roles: dedicatedNodes}, run: loseEveryMetadataLog},
	{name: "same backup twice", layout: layout{roles: dedicatedNodes}, run: useBackupTwice, defaultVersion: "4.3.1"},
	{
		name:   "stale broker backups",
		layout: layout{roles: dedicatedNodes, separateBrokerJVM: true},
		run:    replaceStaleBackups,
	},
	{name: "revived compaction", layout: layout{roles: dedicatedNodes}, run: reviveCompaction},
	{name: "deleted segments", layout: layout{roles: dedicatedNodes}, run: deleteOlderSegments},
	{name: "accepted loss", layout: layout{roles: dedicatedNodes}, run: loseEveryReplica},
	{name: "leftover seed", layout: layout{roles: dedicatedNodes}, run: replaceDiskOfSeedNode},
	{name: "dead voters with disks", layout: layout{roles: dedicatedNodes}, run: moveLogsOfDeadVoters},
	{name: "restored voters", layout: layout{roles: dedicatedNodes}, run: restoreDisksOfVoters},
	{name: "old quorum", layout: layout{roles: dedicatedNodes}, run: returnWithOldQuorum, defaultVersion: "4.3.1"},
	{name: "tails", layout: layout{roles: dedicatedNodes}, run: leaveTornAndUncommittedTails},
	{name: "fatal record", layout: layout{roles: dedicatedNodes}, run: discardFatalRecord},
	{name: "given up topic", layout: layout{roles: dedicatedNodes}, run: giveUpLateTopic},
	{name: "backup and stopped voters", layout: layout{roles: dedicatedNodes}, run: restoreNextToStoppedVoters},
}

// TestDisasters recovers from each disaster with the commands that kraftctl prints, and checks
// that every record that a surviving disk held is still readable.
func TestDisasters(t *testing.T) {
	t.Parallel()
	for _, version := range []string{"4.3.1", "3.9.2"} {
		for _, disaster := range disasters {
			t.Run(version+" "+disaster.name, func(t *testing.T) {
				if version != disaster.defaultVersion {
					requireFullSuite(t)
				}
				beginParallel(t)

				c := newDisasterCluster(t, fetchKafka(t, version), disaster.layout)
				disaster.run(t, c)
				c.mustBeRecovered(t)
			})
		}
	}
}

// loseUnflushedData simulates a power failure that destroys two controllers. According to
// the metadata, all replicas are in sync, but only broker 6, which starts last, had flushed
// its logs.
func loseUnflushedData(t *testing.T, c *disasterCluster) {
	c.cutPower()
	c.destroyFirstDisks(t, 2, 3)

	// Broker 4 keeps 0% of its records, and broker 5 keeps 50%.
	truncateSegments(t, c.nodes[4], 0)
	truncateSegments(t, c.nodes[5], 50)

	plan := c.plan(t, c.nodes[1].logDir, "--dead", "2,3",
		c.nodes[4].logDir, c.nodes[5].logDir, c.nodes[6].logDir)
	mustNotRequireConsent(t, plan)
	c.carryOut(t, plan)
}

// loseAllButOldBackup destroys every metadata log, so that only a backup is left. The backup
// lacks a topic and a partition. It also lists broker 4 as in sync, although that broker
// missed the later records and is the first to start.
func loseAllButOldBackup(t *testing.T, c *disasterCluster) {
	follows(t, procedures.RestoreBackup)
	archive := backUp(t, c.nodes[1])
	c.createTopic(t, lateTopic, 2)
	c.addPartition(t)
	c.mustHaveFullISRs(t)

	c.stopNode(t, 4)
	c.produce(t, lateTopic, 300)
	c.produce(t, mainTopic, 1000)
	c.commitTransaction(t)
	c.mustResumeGroup(t)
	c.produce(t, mainTopic, 100)

	c.cutPower()
	c.destroyFirstDisks(t, 1, 2, 3)
	c.destroyMetadataLogs(t, 4, 5, 6)

	args := []string{archive, "--dead", "1,2,3", "--as-node", "1"}
	plan := c.plan(t, append(args, c.brokerDirs(4, 5, 6)...)...)
	mustNotRequireConsent(t, plan)
	c.carryOut(t, plan)
}

// loseAllButStaleController destroys two controllers while the brokers keep running. The
// third controller has missed a topic, a partition, a user and an ACL. The operator
// recovers from that controller's log alone, until recover apply refuses a broker's disk.
func loseAllButStaleController(t *testing.T, c *disasterCluster) {
	c.stopNode(t, 1)
	c.createTopic(t, lateTopic, 2)
	c.addPartition(t)
	createUserWithACL(t, c)
	c.produce(t, lateTopic, 300)
	c.produce(t, mainTopic, 100)
	c.mustHaveFullISRs(t)

	// Killing a JVM stops several nodes: the controllers share one, and the brokers another.
	c.hosts[2].proc.kill()
	c.destroyFirstDisks(t, 2, 3)

	planWithoutBrokers := c.plan(t, c.nodes[1].logDir, "--dead", "2,3", allowUnseenBrokers)
	mustRequireConsent(t, planWithoutBrokers, allowUnseenBrokers)
	mustRefuseWithout(t, planWithoutBrokers, allowUnseenBrokers)

	c.startAsPrinted(t, planWithoutBrokers.apply(t, c.controllers()...))
	eventually(t, "a broker fails because its metadata log is ahead of the leader's", func() error {
		log, err := os.ReadFile(c.hosts[4].proc.log)
		if err != nil {
			return err
		}
		if !strings.Contains(string(log), "The leader requested truncation") {
			return errors.New("no broker has logged a truncation request")
		}
		return nil
	})
	c.hosts[4].proc.kill()

	c.abandonPlan(t, planWithoutBrokers)
	mustHaveUserWithACL(t, c)
}

// replanAfterElection recovers from a stale controller without the brokers' disks. The operator
// learns of the brokers' newer metadata only after the recovered quorum has elected a leader.
func replanAfterElection(t *testing.T, c *disasterCluster) {
	follows(t, procedures.ReplaceRecoveryPlan)
	c.stopNode(t, 1)
	c.createTopic(t, lateTopic, 2)
	c.produce(t, lateTopic, 300)
	c.mustHaveFullISRs(t)
	c.cutPower()
	c.destroyFirstDisks(t, 2, 3)

	firstPlan := c.plan(t, c.nodes[1].logDir, "--dead", "2,3", allowUnseenBrokers)
	c.startAsPrinted(t, firstPlan.apply(t, c.controllers()...))
	mustBeReady(t, c.nodes[1])
	c.abandonPlan(t, firstPlan)
}

// loseAllInSyncReplicas destroys two controllers and the two brokers that are in sync. The
// operator first tries to recover without accepting the loss of their latest records.
func loseAllInSyncReplicas(t *testing.T, c *disasterCluster) {
	follows(t, procedures.AcceptPlannedLoss)
	c.stopNode(t, 4)

	// The next records reach only brokers 5 and 6, so they are not expected to survive.
	recordsOnBroker4 := maps.Clone(c.written[mainTopic])
	c.produce(t, mainTopic, 100)
	c.written[mainTopic] = recordsOnBroker4

	c.cutPower()
	c.destroyFirstDisks(t, 2, 3, 5, 6)

	plan := c.plan(t, c.nodes[1].logDir, "--dead", "2,3,5,6", c.nodes[4].logDir)
	mustRequireConsent(t, plan, acceptDataLoss)
	mustRefuseWithout(t, plan, acceptDataLoss)
	c.carryOut(t, plan)
}

// loseNodesAfterDecommissioning destroys two of three nodes. A fourth broker was removed
// earlier, but Kafka keeps its registration. The operator does not list it in --dead.
func loseNodesAfterDecommissioning(t *testing.T, c *disasterCluster) {
	// Run an additional broker just long enough for it to register.
	broker := newDisasterNode(t, c.kafka, 7, "broker")
	c.nodes[broker.id] = broker
	c.hosts[broker.id] = c.hosts[1]
	c.writeConfigs(t)
	broker.format(t)
	c.startNodes(t, broker)

	c.stopNode(t, broker.id)
	delete(c.nodes, broker.id)
	delete(c.hosts, broker.id)
	c.produce(t, mainTopic, 100)

	c.cutPower()
	c.destroyFirstDisks(t, 2, 3)

	plan := c.plan(t, c.nodes[1].logDir, "--dead", "2,3")
	mustNotRequireConsent(t, plan)
	c.carryOut(t, plan)
}

// loseFirstDisks destroys the first of two disks on nodes 2 and 3. All partitions of an
// unreplicated topic are on their second disks, but the metadata has some on the first.
func loseFirstDisks(t *testing.T, c *disasterCluster) {
	// Nodes 2 and 3 each get two partitions, one for each disk.
	createUnreplicatedTopic(t, c, 2, 2, 3, 3)
	c.produce(t, unreplicatedTopic, 100)
	c.cutPower()

	moveToSecondDisk(t, c.nodes[2], unreplicatedTopic)
	moveToSecondDisk(t, c.nodes[3], unreplicatedTopic)
	c.destroyFirstDisks(t, 2, 3)

	plan := c.plan(t, c.nodes[1].logDir, "--dead", "2,3",
		secondDisk(c.nodes[2]), secondDisk(c.nodes[3]))
	mustNotRequireConsent(t, plan)
	c.carryOut(t, plan)
}

// listDiskAgain backs up a broker whose second disk was removed from log.dirs. That disk has the only
// replica of a partition. The operator lists the disk again, as the plan advises.
func listDiskAgain(t *testing.T, c *disasterCluster) {
	createUnreplicatedTopic(t, c, 4, 4)
	c.produce(t, unreplicatedTopic, 100)
	c.cutPower()
	c.destroyFirstDisks(t, 2, 3)

	broker := c.nodes[4]
	moveToSecondDisk(t, broker, unreplicatedTopic)
	broker.set("log.dirs", broker.logDir)
	c.writeConfigs(t)
	const archive = "first-disk.tar.zst"
	runCommand(t, c.dir, kraftctl(t), "backup", "-c", broker.conf, "--out", archive).mustSucceed(t, "backup")

	incomplete := c.plan(t, append(c.brokerDirs(5, 6), c.nodes[1].logDir, archive, "--dead", "2,3")...)
	mustRefuseWithout(t, incomplete, allowUnseenBrokers)

	broker.set("log.dirs", broker.logDir+","+secondDisk(broker))
	c.writeConfigs(t)
	plan := c.replan(t, incomplete)
	mustNotRequireConsent(t, plan)
	c.carryOut(t, plan)
}

// loseEveryMetadataLog leaves nothing but topic data. Broker 4, which is the first to start,
// has missed the latest records.
func loseEveryMetadataLog(t *testing.T, c *disasterCluster) {
	follows(t, procedures.RebuildWithoutMetadata)
	c.stopNode(t, 4)
	c.produce(t, mainTopic, 1000)

	c.cutPower()
	c.destroyFirstDisks(t, 1, 2, 3)
	c.destroyMetadataLogs(t, 4, 5, 6)

	args := []string{"--without-metadata", "--dead", "1,2,3", "--release-version", c.kafka.version}
	plan := c.plan(t, append(args, c.brokerDirs(4, 5, 6)...)...)
	mustNotRequireConsent(t, plan)
	c.carryOut(t, plan)
}
