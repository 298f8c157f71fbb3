//go:build conformance

package conformance

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/testkit/procedures"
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
	follows(t, risky.RejoinReturnedNode)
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
	eventually(t, "recover verify recognizes the returned nodes without their disks", func() error {
		report := plan.run(t, append(slices.Clip(verify), "--wait", "0s"))
		if stopped := report.nodesTo(finding.VerbStop, c.sortedNodes()); !slices.Equal(stopped, returning) {
			return fmt.Errorf("it asks to stop %d nodes", len(stopped))
		}
		return nil
	})
	verify = append(verify, c.nodes[2].conf, c.nodes[3].conf, c.nodes[6].conf)
	cure := plan.run(t, verify)
	if cure.code != exitProblem || len(cure.commands("quorum add-controller")) > 0 {
		t.Fatalf("recover verify must fail, and must not add voters: %v", cure.commandResult)
	}
	oldSite.proc.kill()

	// The operator has moved one of the logs already, as the fix of ensure describes.
	oldLog := filepath.Join(c.nodes[3].logDir, "__cluster_metadata-0")
	if err := os.Rename(oldLog, oldLog+".20260101T000000Z-stray"); err != nil {
		t.Fatal(err)
	}
	apply := cure.onlyCommand(t, "recover apply")
	if prepared := plan.run(t, apply); len(prepared.commands("ensure")) != 1 {
		t.Fatalf("recover apply must hold back the broker with the old quorum's topic: %v", prepared.commandResult)
	}
	replica := lateTopic + "-0"
	if err := os.Rename(filepath.Join(c.nodes[6].logDir, replica), filepath.Join(t.TempDir(), replica)); err != nil {
		t.Fatal(err)
	}
	prepared := plan.run(t, apply)
	c.logPhase(t, "the returned nodes are prepared")
	c.startAsPrinted(t, prepared)
	verified := plan.run(t, verify)
	verified.mustSucceed(t, "recover verify")
	for _, args := range verified.commands("quorum add-controller") {
		c.run(t, kraftctlCommand(args))
	}

	snapshots, err := filepath.Glob(filepath.Join(c.nodes[2].logDir, "__cluster_metadata-0.*-stray", "*.checkpoint"))
	if len(snapshots) == 0 {
		t.Fatalf("no snapshot of the old quorum was kept (%v)", err)
	}
	runCommand(t, c.dir, kraftctl(t), "inspect", "state", slices.Max(snapshots), "/").mustSucceed(t, "inspect state")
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
