//go:build conformance

package conformance

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

const (
	acceptDataLoss     = "--accept-data-loss"
	allowUnseenBrokers = "--allow-unseen-brokers"

	unreplicatedTopic = "unreplicated"
)

// disasters are the cases in which the surviving metadata does not describe the brokers' disks.
// docs/contributing/recovery-proof.md lists them.
var disasters = []struct {
	name   string
	layout layout
	// run causes the disaster and recovers from it.
	run func(*testing.T, *disasterCluster)
	// defaultVersion is the Kafka version on which the disaster runs in 'make conformance'.
	defaultVersion string
}{
	{name: "unflushed data", layout: layout{roles: dedicatedNodes}, run: loseUnflushedData, defaultVersion: "4.3.1"},
	{name: "old backup", layout: layout{roles: dedicatedNodes}, run: loseAllButOldBackup, defaultVersion: "4.3.1"},
	{
		name:   "stale controller",
		layout: layout{roles: dedicatedNodes, brokersOutlive: true},
		run:    loseAllButStaleController,
	},
	{name: "second plan", layout: layout{roles: dedicatedNodes}, run: replanAfterElection},
	{name: "postponed consent", layout: layout{roles: dedicatedNodes}, run: loseAllInSyncReplicas},
	{name: "decommissioned broker", layout: layout{roles: threeCombinedNodes}, run: loseNodesAfterDecommissioning},
	{name: "first disks", layout: layout{roles: threeCombinedNodes, twoDisks: []int{2, 3}}, run: loseFirstDisks},
	{name: "no metadata", layout: layout{roles: dedicatedNodes}, run: loseEveryMetadataLog},
}

// TestDisasters recovers from each disaster with the commands that kraftctl prints, and checks
// that every record that a surviving disk held is still readable.
func TestDisasters(t *testing.T) {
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

// loseUnflushedData is a power failure that destroys two controllers. According to the
// metadata, all replicas are in sync, but only broker 6 had flushed its logs. It starts
// last.
func loseUnflushedData(t *testing.T, c *disasterCluster) {
	c.cutPower()
	c.destroyFirstDisks(t, 2, 3)
	truncateSegments(t, c.nodes[4], 0)
	truncateSegments(t, c.nodes[5], 50)

	plan := c.plan(t, c.nodes[1].logDir, "--dead", "2,3",
		c.nodes[4].logDir, c.nodes[5].logDir, c.nodes[6].logDir)
	mustRequireConsent(t, plan)
	c.carryOut(t, plan)
}

// truncateSegments simulates a lost page cache. It keeps the given percentage of each segment
// of a broker's topic data.
func truncateSegments(t *testing.T, broker *node, percent int64) {
	t.Helper()
	segments, err := filepath.Glob(filepath.Join(broker.logDir, "*", "*.log"))
	if err != nil || len(segments) < 2 {
		t.Fatalf("broker %d has the segments %v (error: %v)", broker.id, segments, err)
	}

	for _, segment := range segments {
		if filepath.Base(filepath.Dir(segment)) == metalog.PartitionDir {
			continue
		}
		info, err := os.Stat(segment)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.Truncate(segment, info.Size()*percent/100); err != nil {
			t.Fatal(err)
		}
	}
}

// loseAllButOldBackup destroys every metadata log. In the backup, broker 4 is in sync, but
// it has been down ever since, and it starts first. The backup also lacks a topic and a
// partition.
func loseAllButOldBackup(t *testing.T, c *disasterCluster) {
	archive := backUp(t, c.nodes[1])
	c.createTopic(t, "late", 2)
	c.addPartition(t)
	c.mustHaveFullISRs(t)

	c.stopNode(t, 4)
	c.produce(t, "late", 300)
	c.produce(t, mainTopic, 1000)
	c.commitTransaction(t)
	c.mustResumeGroup(t)
	c.produce(t, mainTopic, 100)

	c.cutPower()
	c.destroyFirstDisks(t, 1, 2, 3)
	c.destroyMetadataLogs(t, 4, 5, 6)

	plan := c.plan(t, slices.Concat([]string{archive, "--dead", "1,2,3", "--as-node", "1"}, c.brokerDirs(4, 5, 6))...)
	mustRequireConsent(t, plan)
	c.carryOut(t, plan)
}

// loseAllButStaleController destroys two controllers while the brokers keep running. The
// third controller has missed a topic, a partition, a user and an ACL. The operator
// recovers from that controller's log alone, until --continue refuses a broker's disk.
func loseAllButStaleController(t *testing.T, c *disasterCluster) {
	c.stopNode(t, 1)
	c.createTopic(t, "late", 2)
	c.addPartition(t)
	createUserWithACL(t, c)
	c.produce(t, "late", 300)
	c.produce(t, mainTopic, 100)
	c.mustHaveFullISRs(t)

	c.hosts[2].proc.stop(0)
	c.destroyFirstDisks(t, 2, 3)

	blind := c.plan(t, c.nodes[1].logDir, "--dead", "2,3")
	mustRequireConsent(t, blind, allowUnseenBrokers)
	c.mustRefuseWithout(t, blind, allowUnseenBrokers)

	// A static quorum needs controller 2 as well to elect a leader.
	continueCommands := c.prepare(t, blind)
	eventually(t, "a broker fails because its metadata log is ahead of the leader's", func() error {
		c.runContinue(t, continueCommands[0])
		c.runContinue(t, continueCommands[1])

		log, err := os.ReadFile(c.hosts[4].proc.log)
		if err == nil && !strings.Contains(string(log), "The leader requested truncation") {
			return errors.New("no broker has logged a truncation request")
		}
		return err
	})
	c.hosts[4].proc.stop(0)

	refusal, code := c.sh(t, nodeCommand{4, "kraftctl recover --continue seed.report.json -c " + c.nodes[4].conf})
	replan := regexp.MustCompile(`(?m)kraftctl recover (.* --dead .*)$`).FindSubmatch(refusal)
	if code != 3 || replan == nil {
		t.Fatalf("--continue on broker 4: exit %d, want exit 3 and a command that creates a new plan", code)
	}

	// The refusal tells the operator to stop all nodes. Its command adds the disk of broker 4.
	c.cutPower()
	plan := c.requestPlan(t, slices.Concat(strings.Fields(string(replan[1])), c.brokerDirs(5, 6)))
	mustRequireConsent(t, plan)
	c.carryOut(t, plan)
	mustHaveUserWithACL(t, c)
}

// replanAfterElection recovers from a stale controller without the brokers' disks. The operator
// learns of the brokers' newer metadata only after the recovered quorum has elected a leader.
func replanAfterElection(t *testing.T, c *disasterCluster) {
	c.stopNode(t, 1)
	c.createTopic(t, "late", 2)
	c.produce(t, "late", 300)
	c.mustHaveFullISRs(t)
	c.cutPower()
	c.destroyFirstDisks(t, 2, 3)

	first := c.plan(t, c.nodes[1].logDir, "--dead", "2,3")
	c.prepare(t, first)
	continueOn := func(id int) nodeCommand {
		return nodeCommand{id, "kraftctl recover --continue " + first.Out + " -c " + c.nodes[id].conf}
	}
	eventually(t, "the first recovery elects a leader", func() error {
		c.runContinue(t, continueOn(1))
		c.runContinue(t, continueOn(2))
		if output, _ := c.sh(t, continueOn(1)); !strings.Contains(string(output), "Leader ") {
			return errors.New("the quorum has no leader")
		}
		return nil
	})

	refusal, code := c.sh(t, continueOn(4))
	_, printed, hasCommand := strings.Cut(string(refusal), ": kraftctl recover ")
	if code != 3 || !hasCommand {
		t.Fatalf("--continue on broker 4: exit %d, want exit 3 and a command to plan again", code)
	}

	c.cutPower()
	second := c.requestPlan(t, slices.Concat(strings.Fields(printed), c.brokerDirs(5, 6)))
	mustRequireConsent(t, second)
	c.carryOut(t, second)
}

const lateUser = "alice"

func lateACL() *kadm.ACLBuilder {
	return kadm.NewACLs().Allow("User:" + lateUser).AllowHosts("*").Topics("late").
		ResourcePatternType(kadm.ACLPatternLiteral).Operations(kadm.OpRead)
}

func createUserWithACL(t *testing.T, c *disasterCluster) {
	t.Helper()
	admin := c.admin(t)
	user := kadm.UpsertSCRAM{User: lateUser, Mechanism: kadm.ScramSha256, Iterations: 4096, Password: "secret"}
	altered, err := admin.AlterUserSCRAMs(requestContext(t), nil, []kadm.UpsertSCRAM{user})
	if err := errors.Join(err, altered.Error()); err != nil {
		t.Fatalf("create user %s: %v", lateUser, err)
	}
	if _, err := admin.CreateACLs(requestContext(t), lateACL()); err != nil {
		t.Fatalf("create an ACL: %v", err)
	}
	mustHaveUserWithACL(t, c)
}

// mustHaveUserWithACL describes a topic as the user, which requires both the password and
// the ACL.
func mustHaveUserWithACL(t *testing.T, c *disasterCluster) {
	t.Helper()
	client := connect(t, "127.0.0.1:"+strconv.Itoa(c.nodes[4].saslPort), scramLogin(lateUser, "secret"))
	defer client.Close()

	eventually(t, "user "+lateUser+" can describe its topic", func() error {
		request := kmsg.NewPtrMetadataRequest()
		request.Topics = []kmsg.MetadataRequestTopic{{Topic: kmsg.StringPtr("late")}}
		response, err := client.SeedBrokers()[0].Request(requestContext(t), request)
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(response.(*kmsg.MetadataResponse).Topics[0].ErrorCode)
	})
}

// loseAllInSyncReplicas destroys two controllers and the two brokers that are in sync. The
// operator first tries to recover without accepting the loss of their latest records.
func loseAllInSyncReplicas(t *testing.T, c *disasterCluster) {
	c.stopNode(t, 4)
	onBroker4 := maps.Clone(c.written[mainTopic])
	c.produce(t, mainTopic, 100)
	c.written[mainTopic] = onBroker4

	c.cutPower()
	c.destroyFirstDisks(t, 2, 3, 5, 6)

	plan := c.plan(t, slices.Concat([]string{c.nodes[1].logDir, "--dead", "2,3,5,6"}, c.brokerDirs(4))...)
	mustRequireConsent(t, plan, acceptDataLoss)
	c.mustRefuseWithout(t, plan, acceptDataLoss)
	c.carryOut(t, plan)
}

// loseNodesAfterDecommissioning destroys two of three nodes. A fourth broker was removed
// earlier, but Kafka keeps its registration. The operator does not mention it.
func loseNodesAfterDecommissioning(t *testing.T, c *disasterCluster) {
	const id = 7
	broker := newDisasterNode(t, c.kafka, id, "broker")
	c.nodes[id] = broker
	c.hosts[id] = c.hosts[1]
	c.writeConfigs(t)
	broker.format(t)
	c.startNodes(t, broker)

	c.stopNode(t, id)
	delete(c.nodes, id)
	delete(c.hosts, id)
	c.produce(t, mainTopic, 100)

	c.cutPower()
	c.destroyFirstDisks(t, 2, 3)

	plan := c.plan(t, c.nodes[1].logDir, "--dead", "2,3")
	mustRequireConsent(t, plan)
	c.carryOut(t, plan)
}

// loseFirstDisks destroys the first of two disks on nodes 2 and 3. All partitions of an
// unreplicated topic are on their second disks, but the metadata has some on the first.
func loseFirstDisks(t *testing.T, c *disasterCluster) {
	createUnreplicatedTopic(t, c, 2, 2, 3, 3)
	c.produce(t, unreplicatedTopic, 100)
	c.cutPower()

	for _, n := range []*node{c.nodes[2], c.nodes[3]} {
		replicas, err := filepath.Glob(filepath.Join(n.logDir, unreplicatedTopic+"-*"))
		if err != nil || len(replicas) == 0 {
			t.Fatalf("the first disk of node %d has no replica of topic %s (error: %v)", n.id, unreplicatedTopic, err)
		}
		for _, replica := range replicas {
			if err := os.Rename(replica, filepath.Join(secondDisk(n), filepath.Base(replica))); err != nil {
				t.Fatal(err)
			}
		}
	}
	c.destroyFirstDisks(t, 2, 3)

	plan := c.plan(t, c.nodes[1].logDir, "--dead", "2,3",
		"--broker-dir", secondDisk(c.nodes[2]), "--broker-dir", secondDisk(c.nodes[3]))
	mustRequireConsent(t, plan)
	c.carryOut(t, plan)
}

// loseEveryMetadataLog leaves nothing but topic data. Broker 4 is behind, and it starts first.
func loseEveryMetadataLog(t *testing.T, c *disasterCluster) {
	c.stopNode(t, 4)
	c.produce(t, mainTopic, 1000)

	c.cutPower()
	c.destroyFirstDisks(t, 1, 2, 3)
	c.destroyMetadataLogs(t, 4, 5, 6)

	args := []string{"--without-metadata", "--dead", "1,2,3", "--release-version", c.kafka.version}
	plan := c.plan(t, slices.Concat(args, c.brokerDirs(4, 5, 6))...)
	mustRequireConsent(t, plan)
	c.carryOut(t, plan)
}

// createUnreplicatedTopic creates one partition for each of the given brokers. A broker puts a
// new replica on the disk that has the fewest.
func createUnreplicatedTopic(t *testing.T, c *disasterCluster, brokers ...int32) {
	t.Helper()
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic = unreplicatedTopic
	topic.NumPartitions = -1
	topic.ReplicationFactor = -1
	topic.Configs = []kmsg.CreateTopicsRequestTopicConfig{{Name: "min.insync.replicas", Value: kmsg.StringPtr("1")}}
	for partition, broker := range brokers {
		topic.ReplicaAssignment = append(topic.ReplicaAssignment,
			kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: int32(partition), Replicas: []int32{broker}})
	}

	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = append(request.Topics, topic)
	response, err := request.RequestWith(requestContext(t), c.client(t))
	if err == nil {
		err = kerr.ErrorForCode(response.Topics[0].ErrorCode)
	}
	if err != nil {
		t.Fatalf("create topic %s: %v", unreplicatedTopic, err)
	}
	c.expectPartitions(t, unreplicatedTopic, int32(len(brokers)))
}

// brokerDirs returns the arguments that pass the log directories of brokers.
func (r *rescue) brokerDirs(ids ...int) []string {
	var args []string
	for _, id := range ids {
		args = append(args, "--broker-dir", r.nodes[id].logDir)
	}
	return args
}

// plan creates a recovery plan from args and the configuration files of all nodes.
func (c *disasterCluster) plan(t *testing.T, args ...string) recoveryPlan {
	t.Helper()
	args = slices.Clone(args)
	for _, n := range c.sortedNodes() {
		args = append(args, "--config", n.conf)
	}
	if c.kafka.major() != "3" {
		args = append(args, "--force-standalone")
	}

	// The text is for whoever reads the log of a failed test.
	t.Log(runCommand(t, c.dir, kraftctl(t), append([]string{"recover"}, args...)...).stdout)
	return c.requestPlan(t, args)
}

// applyCommand returns the one command of a plan that applies it.
func applyCommand(t *testing.T, plan recoveryPlan) nodeCommand {
	t.Helper()
	var commands []nodeCommand
	for _, step := range plan.Steps {
		for _, command := range step.Commands {
			if strings.Contains(command.Line, " --apply ") {
				commands = append(commands, command)
			}
		}
	}
	if len(commands) != 1 {
		t.Fatalf("the plan has %d commands with --apply, want 1: %+v", len(commands), plan.Steps)
	}
	return commands[0]
}

// mustRequireConsent checks that the plan's --apply command has exactly the given consent
// flags.
func mustRequireConsent(t *testing.T, plan recoveryPlan, want ...string) {
	t.Helper()
	line := applyCommand(t, plan).Line
	got := slices.DeleteFunc(strings.Fields(line), func(word string) bool {
		return word != acceptDataLoss && word != allowUnseenBrokers
	})
	if !slices.Equal(got, want) {
		t.Errorf("the --apply command has the consent flags %v, want %v: %s", got, want, line)
	}
}

// mustRefuseWithout checks that the plan's --apply command writes nothing if a flag is
// left out.
func (c *disasterCluster) mustRefuseWithout(t *testing.T, plan recoveryPlan, flag string) {
	t.Helper()
	command := applyCommand(t, plan)
	command.Line = strings.Replace(command.Line, " "+flag, "", 1)

	output, code := c.sh(t, command)
	if code != 3 || !strings.Contains(string(output), flag) {
		t.Fatalf("--apply without %s: exit %d, want exit 3 and a message that names the flag", flag, code)
	}
	if exists(filepath.Join(c.dir, plan.Out)) {
		t.Fatalf("--apply without %s created %s", flag, plan.Out)
	}
}
