package copies_test

import (
	"io/fs"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/testkit/lab"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// The tests build synthetic logs with these methods of [lab.Node]:
//
//	ElectBy(epoch, leader, grantingVoters, voters...)
//	Append(epoch, records...)
//	SetQuorumState(epoch, leader, votedFor)

// noNode is the ID in a quorum-state file that has no leader or no vote.
const noNode = -1

// votingDirectory is the directory of a running node that votes after the first read of
// its quorum-state. Later reads return the file quorum-state.later.
type votingDirectory struct {
	fstest.MapFS
	reads int
}

func (v *votingDirectory) Open(name string) (fs.File, error) {
	if strings.HasSuffix(name, "quorum-state") {
		v.reads++
		if v.reads > 1 {
			name += ".later"
		}
	}
	return v.MapFS.Open(name)
}

// readAndAssess returns the copies in the order of logs, and their assessment.
func readAndAssess(t *testing.T, logs ...*metalog.Log) ([]*copies.Copy, *copies.Assessment) {
	t.Helper()
	all, err := copies.Read(logs)
	if err != nil {
		t.Fatal(err)
	}
	assessment, err := copies.Assess(all, nil)
	if err != nil {
		t.Fatal(err)
	}
	return all, assessment
}

func isOutdated(c *copies.Copy) bool {
	return slices.ContainsFunc(c.Findings, func(f finding.Finding) bool { return f.Rule == copies.Outdated.Slug })
}

// TestVoteWhileReading checks that a running node is not reported as rolled back if it votes
// after its own files were read, but before the leader's log is read.
func TestVoteWhileReading(t *testing.T) {
	quorumState := func(epoch int32) *fstest.MapFile {
		quorum := metalog.Quorum{LeaderID: noNode, LeaderEpoch: epoch, VotedID: noNode, Voters: []int32{1, 2, 3}}
		return &fstest.MapFile{Data: quorum.Marshal()}
	}
	properties := []byte("version=1\ncluster.id=" + lab.ClusterID + "\nnode.id=2\n")
	dir := &votingDirectory{MapFS: fstest.MapFS{
		"meta.properties":                               {Data: properties},
		"__cluster_metadata-0/quorum-state":             quorumState(1),
		"__cluster_metadata-0/quorum-state.later":       quorumState(2),
		"__cluster_metadata-0/partition.metadata":       {},
		"__cluster_metadata-0/00000000000000000000.log": {},
	}}
	voter, err := metalog.OpenLog(dir, "__cluster_metadata-0", "node2/__cluster_metadata-0")
	if err != nil {
		t.Fatal(err)
	}
	leader := lab.NewNode(1).ElectBy(2, 1, []int32{1, 2}, 1, 2, 3).SetQuorumState(2, 1, 1).Log(t)

	all, _ := readAndAssess(t, voter, leader)
	if node2 := all[0]; isOutdated(node2) {
		t.Errorf("findings of node 2 = %v, want no %s", node2.Findings, copies.Outdated.Slug)
	}
	if dir.reads < 2 {
		t.Errorf("quorum-state was read %d times, want at least 2", dir.reads)
	}
}

// TestVoteInDamagedEpoch rolls node 2 back to before an election in which it voted. The only
// log that proves the vote has a corrupt epoch in that batch.
func TestVoteInDamagedEpoch(t *testing.T) {
	const flippedBit = 1 << 8
	tests := []struct {
		name     string
		first    int32 // epoch of the first election
		restored int32 // epoch in the quorum-state of nodes 2 and 3
		elected  int32 // real epoch of the second election
		corrupt  int32 // epoch of that election in the log of node 1
	}{
		{name: "consecutive epochs", first: 3, restored: 3, elected: 4, corrupt: 5},
		{name: "leaderless epoch in between", first: 1, restored: 2, elected: 3, corrupt: 3 | flippedBit},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			node := func(id int32) *lab.Node { return lab.NewNode(id).ElectBy(test.first, 1, []int32{1, 2}, 1, 2, 3) }
			all, assessment := readAndAssess(t,
				node(1).ElectBy(test.corrupt, 1, []int32{1, 2}, 1, 2, 3).SetQuorumState(test.elected, 1, 1).Log(t),
				node(2).SetQuorumState(test.restored, 1, 1).Log(t),
				node(3).SetQuorumState(test.restored, 1, 1).Log(t),
			)

			if node2 := all[1]; !isOutdated(node2) {
				t.Errorf("findings of node 2 = %v, want %s", node2.Findings, copies.Outdated.Slug)
			}
			if assessment.Complete {
				t.Error("Complete = true, want false")
			}
		})
	}
}

// TestRollbackWithoutLostVote restores old disks of voters that have not voted since. The log
// of node 3 proves that they had read further, because their brokers were unfenced.
func TestRollbackWithoutLostVote(t *testing.T) {
	oldState := func(id int32) *lab.Node {
		return lab.NewNode(id).ElectBy(1, 3, []int32{2, 3}, 1, 2, 3).Append(1, &metadata.NoOpRecord{})
	}
	current := oldState(3)

	// Brokers 1 and 2 register and are unfenced. A broker's epoch is the offset of its
	// registration.
	const unfence = -1
	current.Append(1, &metadata.RegisterBrokerRecord{BrokerId: 1, BrokerEpoch: 2})
	current.Append(1, &metadata.BrokerRegistrationChangeRecord{BrokerId: 1, BrokerEpoch: 2, Fenced: unfence})
	current.Append(1, &metadata.RegisterBrokerRecord{BrokerId: 2, BrokerEpoch: 4})
	current.Append(1, &metadata.BrokerRegistrationChangeRecord{BrokerId: 2, BrokerEpoch: 4, Fenced: unfence})

	tests := []struct {
		name      string
		node2     *lab.Node
		wantStart []int32
	}{
		{name: "nodes 1 and 2 restored", node2: oldState(2), wantStart: nil},
		{name: "node 1 restored", node2: current.Clone(2), wantStart: []int32{2, 3}},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			all, assessment := readAndAssess(t,
				oldState(1).SetQuorumState(1, 3, noNode).Log(t),
				test.node2.SetQuorumState(1, 3, 3).Log(t),
				current.SetQuorumState(1, 3, 3).Log(t),
			)

			if !slices.Equal(assessment.Start, test.wantStart) {
				t.Errorf("Start = %v, want %v", assessment.Start, test.wantStart)
			}
			if node1 := all[0]; node1.IsComplete() {
				t.Error("the copy of node 1 has no findings, want it to be incomplete")
			}
			if node3 := all[2]; !node3.IsComplete() {
				t.Errorf("findings of node 3 = %v, want none", node3.Findings)
			}
		})
	}
}
