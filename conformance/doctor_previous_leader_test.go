//go:build conformance

package conformance

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// TestRepairedDiskOfPreviousLeader lets the disk with the last in-sync replica fail, and another replica
// be elected. It then follows the first finding of doctor, and counts the records.
func TestRepairedDiskOfPreviousLeader(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	k := fetchKafka(t, newestVersion)
	c := &incidentCluster{kafka: k, host: newHost(t, k), controller: newNode(t, k, 1, "controller")}
	c.elected = newNode(t, k, 12, "broker")
	c.previous = newNode(t, k, 11, "broker")
	c.previous.set("metadata.log.dir", c.previous.logDir)
	c.previous.set("log.dirs", c.previous.logDir+"1,"+c.previous.logDir+"2")
	c.previous.set("replica.high.watermark.checkpoint.interval.ms", "500") // detects a failed disk
	nodes := []*node{c.controller, c.previous, c.elected}
	staticQuorum(t, nodes...)
	for _, n := range nodes {
		n.format(t)
	}
	c.start(t, c.controller, c.elected)

	// After a disk failure, Kafka releases the locks of its directories only when its process ends.
	startAll(t, c.previous)

	const topic, partition, replicated, acknowledged = "ledger", "ledger-0", 100, 200
	configs := map[string]string{"unclean.leader.election.enable": "true"}
	createAssignedTopic(t, connect(t, c.previous.address()), topic, configs, []int32{11, 12})
	produceRange(t, c.previous, topic, 0, replicated)
	c.stop(t, c.elected)
	produceRange(t, c.previous, topic, replicated, acknowledged)

	disk, _ := sliceutil.Find(c.previous.dataDisks(), func(disk string) bool {
		return exists(filepath.Join(disk, partition))
	})
	failDiskWith(t, c.previous, partition)
	expectExit(t, 1, []string{"status", c.address()}, "1 partition is offline")
	c.start(t, c.elected)
	mustHaveRecordCount(t, c.elected, topic, replicated)

	expectExit(t, 1, []string{"doctor", c.controller.logDir}, "Do not restart broker 11 yet")
	first := waitForFirstFinding(t, nil, "out-of-sync-replica-elected: partition "+partition, c.address())
	for _, f := range runDoctor(t, nil, c.address()).Findings[1:] {
		steps := finding.Fix{Options: f.FixOptions}.Steps()
		if slices.ContainsFunc(steps, func(step finding.Step) bool { return step.Action.Verb == finding.VerbRestart }) {
			t.Errorf("the finding %q advises a restart without the copy: %s", f.Message, f.Fix)
		}
	}

	replica := filepath.Join(disk, partition)
	saved := filepath.Join(t.TempDir(), partition)
	byHand := map[string]func(){
		"Make the failed disk of broker 11 readable": func() {
			if err := errors.Join(os.Remove(disk), os.Rename(disk+".failed", disk)); err != nil {
				t.Fatal(err)
			}
		},
		"copy the partition directory of " + partition: func() {
			if err := os.CopyFS(saved, os.DirFS(replica)); err != nil {
				t.Fatal(err)
			}
		},
		"kafka-dump-log.sh --print-data-log": func() {
			expectExit(t, 0, []string{"status", c.address()})
			if values := c.dumpValues(t, replica); len(values) != replicated {
				t.Fatalf("the repaired disk has %d records after the restart, want %d", len(values), replicated)
			}
			client := connect(t, c.elected.address())
			for _, value := range c.dumpValues(t, saved)[replicated:] {
				produce(t, client, topic, value)
			}
		},
	}
	stop := func(t *testing.T, nodes ...*node) { stopAll(t, nodes) }
	person := operator{kafka: k, nodes: []*node{c.previous}, start: startAll, stop: stop, byHand: byHand}
	person.follow(t, first.FixOptions)
	mustHaveRecordCount(t, c.elected, topic, acknowledged)

	if got := expectExit(t, 1, []string{"doctor", c.address()}, "Truncating"); strings.Contains(got.stdout, "Do not") {
		t.Errorf("doctor still has a prohibition after the previous leader has rejoined the ISR: %v", got)
	}
}
