package infer

import (
	"fmt"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/internal/recoveryepoch"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// stoppedNode returns a combined node with one used disk.
func stoppedNode(id int32, disk clusterid.ID, log facts.MetadataLog) *facts.Node {
	text := fmt.Appendf(nil, "process.roles=broker,controller\nnode.id=%d\nlog.dirs=/data\n", id)
	dir := &facts.Directory{Path: "/data", UsedByBroker: true}
	dir.Meta.Value.DirectoryID = &disk
	return &facts.Node{
		Config:      facts.Observe(facts.ParseConfig(text, config.Options{File: "f", Release: release.Newest()})),
		Directories: []*facts.Directory{dir},
		MetadataLog: facts.Observe(&log),
	}
}

// TestReplacementVerdict judges each disk of node 2 after a recovery in which the node was replaced.
func TestReplacementVerdict(t *testing.T) {
	const recovered = recoveryepoch.Step + 1
	old, replacement, fresh := clusterid.ID{1}, clusterid.ID{2}, clusterid.ID{3}
	tests := []struct {
		name             string
		disk, registered clusterid.ID
		hasFetched       bool // the disk has the recovered log
		dynamic, static  DiskVerdict
	}{
		{"old disk", old, replacement, false, DiskReplaced, DiskReplaced},
		{"old disk has fetched", old, replacement, true, DiskReplaced, DiskReplaced},
		{"old disk has registered", old, old, true, DiskReplaced, DiskSuspect},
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

			stateWith := func(voter, broker clusterid.ID) *facts.Metadata {
				state := image.New()
				state.Brokers[2] = &image.Broker{ID: 2, Directories: []clusterid.ID{broker}}
				if isDynamic {
					state.Voters = map[int32]*image.Voter{2: {ID: 2, Directory: voter}}
				}
				return &facts.Metadata{Image: state}
			}
			newest := facts.MetadataLog{EndOffset: 90, EndEpoch: recovered}
			newest.State = stateWith(replacement, test.registered)
			if isDynamic {
				newest.VoterDirectories = []clusterid.ID{old, replacement}
			}
			newest.Succession = facts.Succession{
				Original:   facts.Machine{Directories: []clusterid.ID{old}},
				Successors: []facts.Machine{{Directories: []clusterid.ID{replacement}}},
			}
			own := newest
			if !test.hasFetched {
				own = facts.MetadataLog{EndOffset: 100, EndEpoch: 1, State: stateWith(old, old)}
			}

			for _, hasLeader := range []bool{true, false} {
				node := stoppedNode(2, test.disk, own)
				node.Directories[0].UsedByBroker = test.disk != fresh || test.registered == fresh
				cluster := &facts.Cluster{Nodes: []*facts.Node{node}}
				if hasLeader {
					leader := quorum.Status{LeaderID: 1, LeaderEpoch: recovered}
					node.LeaderComparison = facts.Observe(facts.LeaderComparison{Leader: leader})
					cluster.LiveMetadata = facts.Observe(newest.State)
				} else {
					cluster.Nodes = append(cluster.Nodes, stoppedNode(1, clusterid.ID{4}, newest))
				}

				p := check.NewPass(cluster)
				if got, _ := GatherReplacementSigns(p, p.AllNodes[0]).Decide(); got != want {
					t.Errorf("%s (dynamic: %t, leader: %t): verdict = %d, want %d",
						test.name, isDynamic, hasLeader, got, want)
				}
			}
		}
	}
}
