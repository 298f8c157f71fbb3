//go:build conformance

package conformance

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// TestDoctorMetadataReset gives the only controller an empty disk while both brokers are stopped.
// One broker then starts and loses its metadata log. doctor must explain the stray replicas of
// that broker, and identify the log of the other broker as the copy from which to recover.
func TestDoctorMetadataReset(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	k := fetchKafka(t, "4.3.1")
	controller := newNode(t, k, 1, "controller")
	brokers := newNodes(t, k, "broker", 11, 12)
	kept := brokers[0]
	started := brokers[1]
	nodes := []*node{controller, kept, started}
	staticQuorum(t, nodes...)
	for _, n := range nodes {
		n.format(t)
	}
	h := newHost(t, k)
	h.start(t, nodes...)
	waitForBroker(t, kept)
	waitForBroker(t, started)
	writeOrders(t, kept, 11, 12)
	h.send(t, "stop 12")
	h.send(t, "stop 11")

	// A stopped broker alone is no reset.
	if got := runDoctor(t, nodes[1:2]).firstFinding(); strings.HasPrefix(got, "metadata-lost") {
		t.Errorf("before the reset, the first finding is %q", got)
	}

	h.send(t, "stop 1")
	if err := os.RemoveAll(controller.logDir); err != nil {
		t.Fatal(err)
	}

	// Without NoOpRecords, the first epoch of the new log ends before the old log has any topic.
	controller.set("metadata.max.idle.interval.ms", "0")
	controller.writeConf(t)
	controller.format(t)
	h.start(t, controller)

	const want = "metadata-lost: the controllers have a new metadata history, without the records of node 11"
	waitForFirstFinding(t, nil, want, kept.logDir, controllersURL(controller))
	accidentalLoss := waitForFirstFinding(t, nodes[1:2], want).FixOptions[:1]
	command := lastCommand(t, accidentalLoss)

	// In a later epoch, the broker truncates its log to the end of the leader's first epoch.
	h.send(t, "stop 1")
	h.start(t, controller)
	h.start(t, started)
	waitForBroker(t, started)
	waitForFirstFinding(t, nodes[2:], "metadata-lost: the cluster metadata was reset, and node 12 has marked")

	h.send(t, "stop 12")
	h.send(t, "stop 1")

	dir := t.TempDir()
	plan := requestPlanIn(t, dir, append(command.Args[3:], allowUnseenBrokers)) // broker 12 has only strays
	plan.applyAsPrinted(t)

	// The controller's log has a later epoch than the source, so the operator must give it up explicitly.
	refusal := runCommand(t, dir, kraftctl(t), plan.resumeArgs(controller)...)
	move := regexp.MustCompile(`To move the log, run: (mv .*)`).FindStringSubmatch(refusal.stderr)
	if move == nil {
		t.Fatalf("recover apply does not print how to move the new history aside: %v", refusal)
	}
	runCommand(t, dir, "sh", "-c", move[1]).mustSucceed(t, "mv")

	plan.apply(t, controller, kept)
	h.start(t, controller, kept)
	waitForBroker(t, kept)
	checkOrders(t, kept)
}
