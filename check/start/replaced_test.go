package start

import (
	"fmt"
	"testing"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// stoppedNode returns a combined node with one used disk.
func stoppedNode(id int32, disk clusterid.ID, log collect.MetadataLog) *collect.Node {
	text := fmt.Appendf(nil, "process.roles=broker,controller\nnode.id=%d\nlog.dirs=/data\n", id)
	dir := &collect.Directory{Path: "/data", UsedByBroker: true}
	dir.Meta.Value.DirectoryID = &disk
	return &collect.Node{
		Config:      collect.Observe(collect.ParseConfig(text, config.Options{File: "f", Release: release.Newest()})),
		Directories: []*collect.Directory{dir},
		MetadataLog: collect.Observe(&log),
	}
}

// TestReplacementVerdict judges each disk of node 2 after a recovery in which the node was replaced.
func TestReplacementVerdict(t *testing.T) {
	const recovered = timeline.RecoveryEpochStep + 1
	old, replacement, fresh := clusterid.ID{1}, clusterid.ID{2}, clusterid.ID{3}
	tests := []struct {
		name             string
		disk, registered clusterid.ID
		hasFetched       bool // the disk has the recovered log
		dynamic, static  diskVerdict
	}{
		{"old disk", old, replacement, false, diskReplaced, diskReplaced},
		{"old disk has fetched", old, replacement, true, diskReplaced, diskReplaced},
		{"old disk has registered", old, old, true, diskReplaced, diskSuspect},
		{"replacement", replacement, replacement, true, diskAccepted, diskAccepted},
		{"replacement after the old disk", replacement, old, true, diskAccepted, diskAccepted},
		{"new disk", fresh, replacement, true, diskAccepted, diskAccepted},
		{"new disk after the old disk", fresh, old, true, diskAccepted, diskAccepted},
		{"new disk has registered", fresh, fresh, true, diskAccepted, diskAccepted},
	}
	for _, test := range tests {
		for _, isDynamic := range []bool{true, false} {
			want := test.static
			if isDynamic {
				want = test.dynamic
			}

			stateWith := func(voter, broker clusterid.ID) *collect.Metadata {
				state := image.New()
				state.Brokers[2] = &image.Broker{ID: 2, Directories: []clusterid.ID{broker}}
				if isDynamic {
					state.Voters = map[int32]*image.Voter{2: {ID: 2, Directory: voter}}
				}
				return &collect.Metadata{Image: state}
			}
			newest := collect.MetadataLog{EndOffset: 90, EndEpoch: recovered}
			newest.State = stateWith(replacement, test.registered)
			if isDynamic {
				newest.VoterDirectories = []clusterid.ID{old, replacement}
			}
			newest.Succession = collect.Succession{
				Original:   collect.Machine{Directories: []clusterid.ID{old}},
				Successors: []collect.Machine{{Directories: []clusterid.ID{replacement}}},
			}
			own := newest
			if !test.hasFetched {
				own = collect.MetadataLog{EndOffset: 100, EndEpoch: 1, State: stateWith(old, old)}
			}

			for _, hasLeader := range []bool{true, false} {
				node := stoppedNode(2, test.disk, own)
				node.Directories[0].UsedByBroker = test.disk != fresh || test.registered == fresh
				cluster := &collect.Cluster{Nodes: []*collect.Node{node}}
				if hasLeader {
					leader := quorum.Status{LeaderID: 1, LeaderEpoch: recovered}
					node.LeaderComparison = collect.Observe(collect.LeaderComparison{Leader: leader})
					cluster.LiveMetadata = collect.Observe(newest.State)
				} else {
					cluster.Nodes = append(cluster.Nodes, stoppedNode(1, clusterid.ID{4}, newest))
				}

				p := check.NewPass(cluster)
				if got, _ := gatherReplacementSigns(p, p.AllNodes[0]).decide(); got != want {
					t.Errorf("%s (dynamic: %t, leader: %t): verdict = %d, want %d",
						test.name, isDynamic, hasLeader, got, want)
				}
			}
		}
	}
}
