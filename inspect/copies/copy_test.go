package copies_test

import (
	"io/fs"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

// allVoters is the voter set of the synthetic logs in this file.
var allVoters = []int32{1, 2, 3}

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
	const (
		oldEpoch = 1
		newEpoch = 2 // node 2 votes for the leader in this epoch
		leaderID = 1
	)
	quorumState := func(epoch int32) *fstest.MapFile {
		quorum := metalog.Quorum{LeaderID: noNode, LeaderEpoch: epoch, VotedID: noNode, Voters: allVoters}
		return &fstest.MapFile{Data: quorum.Marshal()}
	}
	properties := []byte("version=1\ncluster.id=" + lab.ClusterID + "\nnode.id=2\n")
	dir := &votingDirectory{MapFS: fstest.MapFS{
		"meta.properties":                               {Data: properties},
		"__cluster_metadata-0/quorum-state":             quorumState(oldEpoch),
		"__cluster_metadata-0/quorum-state.later":       quorumState(newEpoch),
		"__cluster_metadata-0/partition.metadata":       {},
		"__cluster_metadata-0/00000000000000000000.log": {},
	}}
	voter, err := metalog.OpenLog(dir, "__cluster_metadata-0", "node2/__cluster_metadata-0")
	if err != nil {
		t.Fatal(err)
	}
	grantedBy := []int32{leaderID, 2}
	leader := lab.NewNode(leaderID).
		ElectBy(newEpoch, leaderID, grantedBy, allVoters...).
		SetQuorumState(newEpoch, leaderID, leaderID)

	all, _ := readAndAssess(t, voter, leader.Log(t))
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
	const (
		leaderID   = 1 // wins both elections
		flippedBit = 1 << 8
	)
	grantedBy := []int32{leaderID, 2}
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
			afterFirstElection := func(id int32) *lab.Node {
				return lab.NewNode(id).ElectBy(test.first, leaderID, grantedBy, allVoters...)
			}
			leader := afterFirstElection(leaderID).
				ElectBy(test.corrupt, leaderID, grantedBy, allVoters...).
				SetQuorumState(test.elected, leaderID, leaderID)
			rolledBack := afterFirstElection(2).SetQuorumState(test.restored, leaderID, leaderID)
			behind := afterFirstElection(3).SetQuorumState(test.restored, leaderID, leaderID)

			all, assessment := readAndAssess(t, leader.Log(t), rolledBack.Log(t), behind.Log(t))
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
	const (
		epoch    = 1
		leaderID = 3
	)
	grantedBy := []int32{2, leaderID}
	oldState := func(id int32) *lab.Node {
		return lab.NewNode(id).ElectBy(epoch, leaderID, grantedBy, allVoters...).Append(epoch, &metadata.NoOpRecord{})
	}
	current := oldState(leaderID)

	// Brokers 1 and 2 register and are unfenced. A broker's epoch is the offset of its
	// registration.
	const unfence = -1
	current.Append(epoch, &metadata.RegisterBrokerRecord{BrokerId: 1, BrokerEpoch: 2})
	current.Append(epoch, &metadata.BrokerRegistrationChangeRecord{BrokerId: 1, BrokerEpoch: 2, Fenced: unfence})
	current.Append(epoch, &metadata.RegisterBrokerRecord{BrokerId: 2, BrokerEpoch: 4})
	current.Append(epoch, &metadata.BrokerRegistrationChangeRecord{BrokerId: 2, BrokerEpoch: 4, Fenced: unfence})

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
				oldState(1).SetQuorumState(epoch, leaderID, noNode).Log(t),
				test.node2.SetQuorumState(epoch, leaderID, leaderID).Log(t),
				current.SetQuorumState(epoch, leaderID, leaderID).Log(t),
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
