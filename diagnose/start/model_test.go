package start_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"testing/fstest"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/start"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/raft"
	"github.com/kraftctl/kraftctl/testkit/sampling"
	"github.com/kraftctl/kraftctl/testkit/seeded"
)

// TestSafeStartsInModel runs a random Raft history, damages some of the disks, and starts a
// random subset of the nodes. If the forecast reports no error, then no controller may be
// electable that lacks a committed record which another starting node still has.
func TestSafeStartsInModel(t *testing.T) {
	// One call of rapid.Check may generate only histories that lose nothing.
	const rounds = 10

	tests := []struct {
		name      string
		isDynamic bool
	}{
		{name: "static quorum", isDynamic: false},
		{name: "dynamic quorum", isDynamic: true},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			var safeStarts, preventedLosses int
			property := func(t *rapid.T) {
				q, starting, snapshots := drawRestart(t, test.isDynamic)
				isAllowed := check.Run(modelFacts(q, starting, snapshots), start.ClusterChecks()).OK()
				loss := describePossibleLoss(q, starting, snapshots)

				switch {
				case isAllowed && loss != "":
					t.Fatalf("the forecast allows nodes %v to start, but %s", starting.IDs(), loss)
				case isAllowed:
					safeStarts++
				case loss != "":
					preventedLosses++
				}
			}
			seeded.Check(t, sampling.Repetitions(rounds), property)

			t.Logf("%d safe starts, %d prevented losses", safeStarts, preventedLosses)
			if safeStarts == 0 || preventedLosses == 0 {
				t.Error("want both safe starts and prevented losses among the generated cases")
			}
		})
	}
}

// TestTopicInSnapshotOnly checks that a lost topic is found if only a snapshot contains it.
// Node 1 has the topic, but nodes 0 and 2 have a later epoch and would win the election.
func TestTopicInSnapshotOnly(t *testing.T) {
	const (
		voters    = 3
		observers = 0
		isDynamic = false
	)
	allNodes := setOf(0, 1, 2)
	q := raft.New(voters, observers, isDynamic)

	// An entry with Granted starts an epoch, and any other entry creates a topic. Node 1 and
	// node 0 each led epoch 1, so they created different topics at the same offset.
	q.Nodes[1].Log = []raft.Entry{{Epoch: 1, Leader: 1, Granted: allNodes}, {Epoch: 1, Leader: 1}}
	q.Nodes[0].Log = []raft.Entry{{Epoch: 1, Granted: setOf(0, 2)}, {Epoch: 1}, {Epoch: 2, Granted: allNodes}}
	q.Nodes[2].Log = q.Nodes[0].Log
	snapshots := map[int32]int{1: len(q.Nodes[1].Log)}

	if report := check.Run(modelFacts(q, allNodes, snapshots), start.ClusterChecks()); report.OK() {
		t.Errorf("findings = %+v, want an error about the lost topic", report.Findings)
	}
}

// setOf returns the set of the nodes with the given IDs.
func setOf(ids ...int) raft.Set {
	var set raft.Set
	for _, id := range ids {
		set |= 1 << id
	}
	return set
}

// drawRestart generates a quorum with damaged disks, the nodes that start, and the offset
// at which each of these nodes has a snapshot.
func drawRestart(t *rapid.T, isDynamic bool) (q *raft.Quorum, starting raft.Set, snapshots map[int32]int) {
	const (
		maxSteps   = 40
		maxDamages = 3
	)
	voters := rapid.IntRange(1, 5).Draw(t, "voters")
	observers := rapid.IntRange(0, 1).Draw(t, "observers")
	q = raft.New(voters, observers, isDynamic)
	q.Run(t, maxSteps)
	q.DamageDisks(t, maxDamages)

	// Node 0 always starts, and each of the others does in four of five cases.
	starting = setOf(0)
	for id := range q.Nodes {
		if rapid.IntRange(0, 4).Draw(t, "starts") > 0 {
			starting |= setOf(id)
		}
	}

	snapshots = map[int32]int{}
	for _, id := range starting.IDs() {
		snapshots[id] = q.DrawSnapshotOffset(t, int(id))
	}
	return q, starting, snapshots
}

// modelNodeConfig is a format whose arguments are the role, the node ID, the listener name,
// the log directory and the quorum setting.
const modelNodeConfig = `process.roles=%[1]s
node.id=%[2]d
listeners=%[3]s://c%[2]d:9093
controller.listener.names=CONTROLLER
log.dirs=/%[4]s
%[5]s
`

// modelFacts writes the disks of the starting nodes to memory and collects their facts.
// Each node's log begins at its offset in snapshots.
func modelFacts(q *raft.Quorum, starting raft.Set, snapshots map[int32]int) *facts.Cluster {
	var voters, servers []string
	for _, id := range q.InitialVoters.IDs() {
		servers = append(servers, fmt.Sprintf("c%d:9093", id))
		voters = append(voters, fmt.Sprintf("%d@c%d:9093", id, id))
	}
	quorumSetting := "controller.quorum.voters=" + strings.Join(voters, ",")
	if q.Dynamic {
		quorumSetting = "controller.quorum.bootstrap.servers=" + strings.Join(servers, ",")
	}

	files := fstest.MapFS{}
	var configs []*facts.Config
	for _, id := range starting.IDs() {
		// In a static quorum, only brokers can be observers.
		role := "controller"
		listener := "CONTROLLER"
		if !q.Dynamic && !q.InitialVoters.Has(int(id)) {
			role = "broker"
			listener = "PLAINTEXT"
		}

		disk := q.Disk(int(id), snapshots[id])
		maps.Copy(files, disk.Files())

		text := fmt.Sprintf(modelNodeConfig, role, id, listener, disk.Dir(), quorumSetting)
		options := config.Options{File: fmt.Sprint(id), Release: release.V4_1, Disk: memoryDisk{files: files}}
		configs = append(configs, facts.ParseConfig([]byte(text), options))
	}
	return collectFacts(release.V4_1, configs...)
}

// describePossibleLoss describes a committed record that the first election could lose. It
// returns "" if there is none.
func describePossibleLoss(q *raft.Quorum, starting raft.Set, snapshots map[int32]int) string {
	for _, id := range starting.IDs() {
		if !canWinElection(q, starting, int(id)) {
			continue
		}
		if missing := describeMissingRecord(q, starting, id, snapshots[id]); missing != "" {
			return missing
		}
	}
	return ""
}

// canWinElection reports whether candidate wins the first election in some order of starts.
func canWinElection(q *raft.Quorum, starting raft.Set, candidate int) bool {
	candidateLog := q.Nodes[candidate].Log
	voters, _ := q.VotersOf(candidateLog)

	var votes raft.Set
	for _, id := range starting.IDs() {
		node := q.Nodes[id]

		// A dynamic quorum does not recognize a voter whose disk was replaced.
		hasNewDirectoryID := q.Dynamic && node.Replaced
		if voters.Has(int(id)) && !hasNewDirectoryID && !raft.IsMoreUpToDate(node.Log, candidateLog) {
			votes |= setOf(int(id))
		}
	}
	return votes.Has(candidate) && len(votes.IDs()) > len(voters.IDs())/2
}

// describeMissingRecord describes a committed data record that a starting node has and
// candidate lacks, or returns "". logStart is the offset of the candidate's snapshot.
func describeMissingRecord(q *raft.Quorum, starting raft.Set, candidate int32, logStart int) string {
	candidateLog := q.Nodes[candidate].Log
	for _, committed := range q.Committed {
		for _, id := range starting.IDs() {
			// If the logs do not overlap, a missing record looks like a deleted topic.
			log := q.Nodes[id].Log
			if logStart >= len(log) {
				continue
			}
			if offset, found := findMissingData(commonPrefix(log, committed), candidateLog); found {
				return fmt.Sprintf("node %d can win with log %v, and node %d has committed entry %v at offset %d",
					candidate, candidateLog, id, log[offset], offset)
			}
		}
	}
	return ""
}

// commonPrefix returns the entries with which both logs begin.
func commonPrefix(a, b []raft.Entry) []raft.Entry {
	length := 0
	for length < min(len(a), len(b)) && a[length] == b[length] {
		length++
	}
	return a[:length]
}

// findMissingData returns the offset of the first data record in committed that log lacks.
func findMissingData(committed, log []raft.Entry) (offset int, found bool) {
	for i, entry := range committed {
		// A data record neither starts an epoch nor changes the voters.
		isData := entry.Granted == 0 && entry.Voters == 0
		isMissing := i >= len(log) || log[i] != entry
		if isData && isMissing {
			return i, true
		}
	}
	return 0, false
}
