//go:build conformance

package conformance

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/testkit/procedures"
)

// This file follows the advice that a recovery gives in addition to its steps. The seed is the
// recovered metadata log, and the seed node is the controller that is recovered first.

// moveLogCommand matches a printed command that moves a metadata log aside.
var moveLogCommand = regexp.MustCompile(`mv -n \S*__cluster_metadata-0 .*?-stray\b`)

// moveLogsOfDeadVoters declares two controllers dead although they have their disks.
// recover apply must move their metadata logs aside, and keep them.
func moveLogsOfDeadVoters(t *testing.T, c *disasterCluster) {
	follows(t, procedures.MoveDeadVoterLog)
	c.cutPower()

	args := append(c.brokerDirs(4, 5, 6), c.nodes[1].logDir, c.nodes[2].logDir, c.nodes[3].logDir)
	plan := c.plan(t, append(args, "--dead", "2,3")...)
	c.carryOut(t, plan)

	for _, id := range []int{2, 3} {
		pattern := filepath.Join(c.nodes[id].logDir, "__cluster_metadata-0.*-stray")
		if kept, err := filepath.Glob(pattern); len(kept) != 1 {
			t.Errorf("%s matches %q (%v), want the old metadata log", pattern, kept, err)
		}
	}
}

// returnWithOldQuorum recovers one site, while the other has run as a quorum, and has created a topic
// and a snapshot. Its nodes then start without ensure. recover verify must fail, and its steps must work.
func returnWithOldQuorum(t *testing.T, c *disasterCluster) {
	if !c.usesDynamicQuorum() {
		t.Skip("a static quorum cannot be recovered without replacing one of the controllers that return")
	}
	follows(t, risky.MoveCorruptSnapshot)
	returning := []*node{c.nodes[2], c.nodes[3], c.nodes[6]}
	c.cutPower()
	c.launch(t, returning...)
	c.waitForBrokers(t, returning...)
	c.createAssignedTopic(t, lateTopic, map[string]string{"min.insync.replicas": "1"}, []int32{6})
	c.produce(t, lateTopic, 10)
	delete(c.written, lateTopic)
	forceSnapshot(t, c.client(t), returning...)
	c.cutPower()

	plan := c.requestPlan(t, []string{c.nodes[1].conf, c.nodes[4].conf, c.nodes[5].conf, "--dead", "2,3,6"})
	applied := plan.applyAsPrinted(t)
	c.launch(t, c.nodes[1], c.nodes[4], c.nodes[5])
	plan.verify(t, applied)
	c.logPhase(t, "one site is recovered")

	oldSite := newHost(t, c.kafka)
	oldSite.start(t, returning...)
	verify := applied.onlyCommand(t, "recover verify")
	eventually(t, "recover verify asks for the disks of the returned nodes", func() error {
		report := plan.run(t, append(slices.Clip(verify), "--wait", "0s"))
		if report.code != exitProblem || !strings.Contains(report.stdout, "whether nodes 2, 3 and 6 kept metadata") {
			return fmt.Errorf("it ended with %v", report.commandResult)
		}
		return nil
	})
	verify = append(verify, c.nodes[2].conf, c.nodes[3].conf, c.nodes[6].conf)
	cure := plan.run(t, verify)
	if len(cure.Findings) != len(returning) || len(cure.commands("quorum add-controller")) > 0 {
		t.Fatalf("recover verify must report each returned node, and must not add voters: %v", cure.commandResult)
	}
	oldSite.proc.kill()

	saved := t.TempDir()
	for _, f := range cure.Findings {
		placeholders := map[string]string{"SAVE_DIR": saved, "LEADER_LOG": metadataLogOf(c.nodes[1])}
		operator{kafka: c.kafka, placeholders: placeholders}.follow(t, f.FixOptions)
		c.nodes[*f.NodeID].ensure(t).mustSucceed(t, "ensure after the fix")
	}
	c.logPhase(t, "the returned nodes are prepared")
	c.launch(t, returning...)
	verified := plan.run(t, verify)
	verified.mustSucceed(t, "recover verify")
	for _, args := range verified.commands("quorum add-controller") {
		c.run(t, kraftctlCommand(args))
	}

	if _, err := os.Stat(filepath.Join(saved, lateTopic+"-0")); err != nil {
		t.Errorf("the replica of the old quorum's topic was not saved: %v", err)
	}
}

// giveUpLateTopic recovers from a controller that has missed a topic. When kraftctl refuses the
// brokers' disks, the operator gives up that topic. The records of the other topics must survive.
func giveUpLateTopic(t *testing.T, c *disasterCluster) {
	follows(t, procedures.RecoverWithUnseenBrokers, procedures.GiveUpUnplannedData)
	c.stopNode(t, 1)
	c.createTopic(t, lateTopic, 2)
	c.produce(t, lateTopic, 300)
	c.mustHaveFullISRs(t)
	c.cutPower()
	c.destroyFirstDisks(t, 2, 3)
	delete(c.written, lateTopic)

	plan := c.plan(t, c.nodes[1].logDir, "--dead", "2,3", allowUnseenBrokers)
	plan.applyAsPrinted(t)
	for id := 4; id <= 6; id++ {
		command := c.resumeCommand(plan, id)
		refusal, code := c.sh(t, command)
		move := moveLogCommand.Find(refusal)
		if code != exitRefused || move == nil {
			t.Fatalf("broker %d: exit %d, want a refusal with a command that moves the metadata log", id, code)
		}
		c.run(t, nodeCommand{Node: id, Line: string(move)})

		refusal, code = c.sh(t, command)
		replicas := regexp.MustCompile(regexp.QuoteMeta(c.nodes[id].logDir)+`/`+lateTopic+`-\d+`).FindAll(refusal, -1)
		if code != exitRefused || len(replicas) == 0 {
			t.Fatalf("broker %d: exit %d, want a refusal that lists the replicas of %s", id, code, lateTopic)
		}
		outside := t.TempDir()
		for _, replica := range replicas {
			if err := os.Rename(string(replica), filepath.Join(outside, filepath.Base(string(replica)))); err != nil {
				t.Fatal(err)
			}
		}
	}
	c.carryOut(t, plan)
}

// TestReplacedVoterReturns replaces static voter 2 at another address. Its old machine was only switched
// off, so nothing is wrong with that metadata log.
func TestReplacedVoterReturns(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	c := newDisasterCluster(t, fetchKafka(t, "3.9.2"), layout{roles: dedicatedNodes}) // a static quorum
	survivor, second := c.nodes[1], c.nodes[2]
	forceSnapshot(t, c.client(t), second)
	c.cutPower()

	old := newNode(t, c.kafka, second.id, "controller")
	old.writeConf(t)
	copyDisks(t, second.logDir, old.logDir)
	mustWriteFile(t, old.conf, strings.ReplaceAll(mustReadFile(t, second.conf), second.logDir, old.logDir), 0o644)
	c.destroyFirstDisks(t, 2, 3)

	second.controllerPort = freePort(t)
	second.set("listeners", "CONTROLLER://"+second.controllerAddress())
	// The outcome must not depend on an election, so only the survivor becomes a candidate.
	second.set("controller.quorum.election.timeout.ms", "3600000")
	second.set("controller.quorum.fetch.timeout.ms", "3600000")
	c.writeConfigs(t)
	c.absent = []int{3}
	c.carryOut(t, c.plan(t, append(c.brokerDirs(4, 5, 6), survivor.conf, second.conf, "--dead", "2,3")...))

	mustBlock(t, old.ensure(t), exitRefused, "node-replaced")

	newHost(t, c.kafka).start(t, old)
	eventually(t, "doctor reports the two processes", func() error {
		got := runCommand(t, c.dir, kraftctl(t), "doctor", survivor.conf)
		if !strings.Contains(got.stdout, "[node-runs-twice]") {
			return fmt.Errorf("it ended with %v", got)
		}
		return nil
	})
}

// TestReplacedNodeRegistersAgain starts the old machine of a combined node without ensure, while its
// replacement is down. The old disk then has the recovered log and the registration.
func TestReplacedNodeRegistersAgain(t *testing.T) {
	requireFullSuite(t)
	t.Parallel()
	for _, version := range []string{"3.9.2", "4.3.1"} { // a static and a dynamic quorum
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			c := newDisasterCluster(t, fetchKafka(t, version), layout{roles: threeCombinedNodes})
			replacement := c.nodes[2]
			c.cutPower()

			old := newDisasterNode(t, c.kafka, replacement.id, "broker,controller")
			key := "controller.quorum.voters"
			if c.usesDynamicQuorum() {
				key = "controller.quorum.bootstrap.servers"
			}
			old.set(key, replacement.property(key))
			old.writeConf(t)
			copyDisks(t, replacement.logDir, old.logDir)

			c.destroyFirstDisks(t, 2, 3)
			c.carryOut(t, c.plan(t, c.nodes[1].conf, replacement.conf, c.nodes[3].conf, "--dead", "2,3"))
			c.mustHaveFullISRs(t)
			c.produce(t, mainTopic, 100)
			mustNotBeAdded := func() {
				got := runCommand(t, old.dir, kraftctl(t), "quorum", "add-controller", "-c", old.conf)
				if got.code != exitRefused || !strings.Contains(got.stderr, "has been replaced") {
					t.Errorf("add-controller ended with %v, want a refusal of the old disk", got)
				}
			}
			if c.usesDynamicQuorum() {
				mustNotBeAdded()
			}

			c.stopNode(t, replacement.id)
			old.start(t)
			waitForBroker(t, old)
			if c.usesDynamicQuorum() {
				mustNotBeAdded()
			} else {
				waitForFirstFinding(t, []*node{replacement}, "node-replaced: the old machine of node 2 is running")
			}

			if found := fmt.Sprint(runDoctor(t, []*node{old}).Findings); !strings.Contains(found, "node-replaced") {
				t.Errorf("doctor on the running old machine found %s, want node-replaced", found)
			}

			old.stop(t)
			const prohibition = "Do not start node 2 with these disks"
			found := fmt.Sprint(runDoctor(t, []*node{old}).Findings)
			if !strings.Contains(found, prohibition) || strings.Contains(found, "Start node") {
				t.Errorf("doctor on the old machine found %s, want a prohibition of its start", found)
			}
			found = fmt.Sprint(runDoctor(t, []*node{replacement}).Findings)
			if strings.Contains(found, prohibition) {
				t.Errorf("doctor on the replacement found %s, want its disks to be accepted", found)
			}
			eventually(t, "ensure accepts the replacement", func() error {
				if got := replacement.ensure(t); got.code != exitOK || strings.Contains(got.stderr, "node-replaced") {
					return fmt.Errorf("it ended with %v", got)
				}
				return nil
			})
			c.startNodes(t, replacement)
			c.mustBeRecovered(t)
		})
	}
}

// TestVotersShareMachine follows "Run two voters on one machine" in the runbook. Voter 2 gets a new
// address, and nothing listens at the addresses of the lost voters.
func TestVotersShareMachine(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	c := newDisasterCluster(t, fetchKafka(t, "3.9.2"), layout{roles: dedicatedNodes}) // a static quorum
	c.cutPower()
	c.destroyFirstDisks(t, 2, 3)

	survivor, second := c.nodes[1], c.nodes[2]
	second.controllerPort = freePort(t)
	second.set("listeners", "CONTROLLER://"+second.controllerAddress())
	c.writeConfigs(t)

	c.absent = []int{3}
	plan := c.plan(t, append(c.brokerDirs(4, 5, 6), survivor.conf, second.conf, "--dead", "2,3")...)
	c.carryOut(t, plan)
	c.produce(t, mainTopic, 100)

	// A restart must not split the quorum, and the third voter can join later.
	c.stopNode(t, survivor.id)
	c.startNodes(t, survivor)
	mustBeReady(t, survivor, second)

	c.absent = nil
	c.finish(t, plan, plan.run(t, plan.resumeArgs(c.sortedNodes()...)))
	c.mustBeRecovered(t)
}

// resumeUncleanElections runs the command with which verify enables unclean leader election for
// topic again. The brokers are then restarted, which must not elect an outdated replica.
func (r *rescue) resumeUncleanElections(t *testing.T, verified recoverOutput, topic string) {
	t.Helper()
	follows(t, risky.ResumeUncleanElections)
	const key = "unclean.leader.election.enable"

	operator{kafka: r.kafka}.run(t, verified.commandWith(t, key+"=true --topic "+topic))

	admin := kadm.NewClient(connect(t, "", r.seedBrokers()))
	eventually(t, "topic "+topic+" has "+key+"=true", func() error {
		described, err := admin.DescribeTopicConfigs(requestContext(t), topic)
		if err != nil {
			return err
		}
		for _, config := range described[0].Configs {
			if config.Key == key && config.MaybeValue() == "true" {
				return nil
			}
		}
		return errors.New("the topic has another value")
	})
	r.mustBeInSync(t)
	r.restartBrokers(t)
}
