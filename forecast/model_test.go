package forecast_test

import (
	"fmt"
	"maps"
	"math/bits"
	"strings"
	"testing"
	"testing/fstest"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/forecast"
	"github.com/kraftctl/kraftctl/internal/testkit/raft"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// TestSafeStartsInModel lets quorums live at random, spoils some of their disks, and starts some of the nodes. Where the forecast has no objection,
// no controller can win that lacks a committed record which another of these nodes still has.
func TestSafeStartsInModel(t *testing.T) {
	for name, inLog := range map[string]bool{"configured voters": false, "voters in the log": true} {
		t.Run(name, func(t *testing.T) {
			count := map[string]int{}
			for range 10 { // a hundred quorums may all be too simple
				rapid.Check(t, func(rt *rapid.T) {
					q := raft.New(rapid.IntRange(1, 5).Draw(rt, "voters"), rapid.IntRange(0, 1).Draw(rt, "observers"), inLog)
					q.Run(rt, 40)
					q.Spoil(rt, 3)
					start := raft.Set(1)
					for i := range q.Nodes {
						if rapid.IntRange(0, 4).Draw(rt, "starts") > 0 {
							start |= 1 << i
						}
					}
					snapshots := map[int32]int{}
					for _, id := range start.IDs() {
						snapshots[id] = q.Snapshot(rt, int(id))
					}
					r := forecast.Run(modelFacts(q, start, snapshots), forecast.Preflight)
					lost := ""
					for _, id := range start.IDs() {
						if wins(q, start, int(id)) {
							lost += lacks(q, start, id, snapshots[id])
						}
					}
					count[fmt.Sprintf("fine %t, lost %t", r.OK(), lost != "")]++
					if r.OK() && lost != "" {
						rt.Fatalf("the nodes %v may start, it is said; %s", start.IDs(), lost)
					}
				})
			}
			if count["fine true, lost false"] == 0 || count["fine false, lost true"] == 0 {
				t.Errorf("%v: the test shows nothing", count)
			}
			t.Log(count)
		})
	}
}

// TestTopicInSnapshotOnly: the log of one controller was deleted behind a snapshot with a topic that those of the other two never had.
func TestTopicInSnapshotOnly(t *testing.T) {
	q := raft.New(3, 0, false)
	q.Nodes[1].Log = []raft.Entry{{Epoch: 1, Leader: 1, Granted: 7}, {Epoch: 1, Leader: 1}}
	q.Nodes[0].Log = []raft.Entry{{Epoch: 1, Granted: 5}, {Epoch: 1}, {Epoch: 2, Granted: 7}}
	q.Nodes[2].Log = q.Nodes[0].Log
	if r := forecast.Run(modelFacts(q, 7, map[int32]int{1: 2}), forecast.Preflight); r.OK() {
		t.Errorf("got no error about the lost topic; findings: %+v", r.Findings)
	}
}

// modelFacts are the nodes that start, with their disks, on which logs begin after a snapshot.
func modelFacts(q *raft.Quorum, start raft.Set, snapshots map[int32]int) *collect.Cluster {
	var voters, servers []string
	for _, id := range q.First.IDs() {
		servers = append(servers, fmt.Sprintf("c%d:9093", id))
		voters = append(voters, fmt.Sprintf("%d@c%d:9093", id, id))
	}
	quorum := "controller.quorum.voters=" + strings.Join(voters, ",")
	if q.InLog {
		quorum = "controller.quorum.bootstrap.servers=" + strings.Join(servers, ",")
	}
	files := fstest.MapFS{}
	var configs []*collect.Config
	for _, id := range start.IDs() {
		role, listener := "controller", "CONTROLLER"
		if !q.InLog && !q.First.Has(int(id)) {
			role, listener = "broker", "PLAINTEXT"
		}
		n := q.Disk(int(id), snapshots[id])
		maps.Copy(files, n.Files())
		text := fmt.Sprintf("process.roles=%s\nnode.id=%d\nlisteners=%s://c%d:9093\ncontroller.listener.names=CONTROLLER\nlog.dirs=/%s\n%s\n", role, id, listener, id, n.Dir(), quorum)
		configs = append(configs, collect.ParseConfig([]byte(text), config.Options{File: fmt.Sprint(id), Release: release.V4_1, Disk: memory{files: files}}))
	}
	return collectFacts(release.V4_1, configs...)
}

// wins reports whether a node can win the first election, in some order of starts.
func wins(q *raft.Quorum, start raft.Set, id int) bool {
	voters, _ := q.VotersOf(q.Nodes[id].Log)
	granted := raft.Set(0)
	for _, other := range start.IDs() {
		v := q.Nodes[other]
		if voters.Has(int(other)) && !raft.Further(v.Log, q.Nodes[id].Log) && !(q.InLog && v.Replaced) {
			granted |= 1 << other
		}
	}
	return granted.Has(id) && bits.OnesCount16(uint16(granted)) > bits.OnesCount16(uint16(voters))/2
}

// lacks names a committed record that one of the nodes has, and a certain one not; "" for none. When its log begins after the end of the other one,
// nobody can see whether what it lacks was deleted.
func lacks(q *raft.Quorum, start raft.Set, id int32, begin int) string {
	own := q.Nodes[id].Log
	for _, committed := range q.Committed {
		for _, other := range start.IDs() {
			log := q.Nodes[other].Log
			for at, e := range log {
				if at >= len(committed) || committed[at] != e || begin >= len(log) {
					break
				}
				if e.Granted == 0 && e.Voters == 0 && (at >= len(own) || own[at] != e) {
					return fmt.Sprintf("node %d can win with %v, and node %d has %v at offset %d, which was committed. ", id, own, other, e, at)
				}
			}
		}
	}
	return ""
}
