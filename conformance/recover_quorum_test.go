//go:build conformance

package conformance

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/procedures"
)

// This file tests recoveries of a quorum that has not lost any disk. The seed is the
// recovered metadata log that recover apply installs.

// TestNewAddresses changes the addresses of all controllers of a dynamic quorum at once.
// Kafka cannot recover from that by itself, because the voters look for each other at the
// old addresses in the log. The test verifies that --set-endpoint restores the quorum
// without losing records.
func TestNewAddresses(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	follows(t, procedures.ChangeVoterAddresses)
	r := newRescue(t, fetchKafka(t, "4.3.1"), &disasterCase{roles: dedicatedNodes})
	r.write(t, "precious", 600)
	r.killAllHosts()

	var args []string
	for _, n := range r.sortedNodes() {
		args = append(args, "--config", n.conf)
		if n.isController() {
			n.changeControllerPort(t)
			args = append(args, n.logDir,
				"--set-endpoint", fmt.Sprintf("%d=CONTROLLER://127.0.0.1:%d", n.id, n.controllerPort))
		}
	}
	dynamicQuorum(t, r.sortedNodes()...) // the plan asks the operator to update the configurations

	plan := r.requestPlan(t, args)
	if plan.Mode != "endpoints" || !plan.Loss.Safe {
		t.Fatalf("the plan has mode %s and safe=%v, want endpoints and true", plan.Mode, plan.Loss.Safe)
	}
	applied := r.apply(t, plan)
	r.launch(t, r.nodes[4], r.nodes[5], r.nodes[6]) // the plan does not concern the brokers
	r.finish(t, plan, applied)
	r.mustHaveAllRecords(t)
}

// changeControllerPort moves the node's controller listener to a new port.
func (n *node) changeControllerPort(t *testing.T) {
	t.Helper()
	old := fmt.Sprint(n.controllerPort)
	n.controllerPort = freePort(t)
	n.set("listeners", strings.ReplaceAll(n.property("listeners"), old, fmt.Sprint(n.controllerPort)))
}

// TestTheDeadReturn declares two nodes dead that had only lost power. They return and
// elect a leader after the seed was installed on the third node. The test verifies that
// kraftctl notices this, and that the rollback in the runbook loses no records.
func TestTheDeadReturn(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	follows(t, procedures.RollBackRecovery)
	r := newRescue(t, fetchKafka(t, "4.3.1"), &disasterCase{roles: threeCombinedNodes})
	r.write(t, "precious", 600)
	r.killAllHosts()

	survivor := r.nodes[1]

	plan := r.requestPlan(t, []string{
		survivor.logDir, "--dead", "2,3",
		"--config", survivor.conf, "--out", filepath.Join(survivor.dir, "seed"),
	})
	plan.apply(t, survivor) // the node is deliberately not started
	r.launch(t, r.nodes[2], r.nodes[3])
	eventually(t, "kraftctl reports that the dead nodes have returned", func() error {
		output, code := r.sh(t, r.resumeCommand(plan, 1))
		if code != exitRefused || !strings.Contains(string(output), "recovery is no longer needed") {
			return fmt.Errorf("exit %d", code)
		}
		return nil
	})

	oldLogs, err := filepath.Glob(filepath.Join(survivor.logDir, metalog.PartitionDir+".*-stray"))
	if err != nil || len(oldLogs) != 1 {
		t.Fatalf("the recovery has kept the logs %v (%v), want one", oldLogs, err)
	}
	const page = "../docs/runbooks/after-recovery.md"
	rollback := documentedScript(t, page, procedures.RollBackRecovery, map[string]string{
		"dir":  survivor.logDir,
		"hash": textBetween(filepath.Base(oldLogs[0]), ".", "-stray"),
	})
	r.run(t, nodeCommand{Node: 1, Line: rollback})
	r.run(t, nodeCommand{Node: 1, Line: "kafka-server-start.sh -daemon " + survivor.conf})
	r.mustHaveAllRecords(t)
}
