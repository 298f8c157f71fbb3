package online

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/recoveryepoch"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

// A failed read must not make the log of a ready node look intact.
func TestNeedsLogOfUnreadableLog(t *testing.T) {
	settings := &config.Node{Disk: fsx.OS{}, MetadataLogDir: t.TempDir()}
	node := &Node{Ready: true, Config: &facts.Config{Verdict: &config.Verdict{Node: settings}}}
	leader := &Route{QuorumQuery: &facts.QuorumQuery{Status: facts.Observe(&quorum.Status{})}}
	cluster := &Cluster{Nodes: []*Node{node}, Routes: []*Route{leader}}
	if cluster.NeedsLogOf(node) {
		t.Error("NeedsLogOf() = true for a ready node without a snapshot, want false")
	}

	// Unlike missing permissions, a file in place of the directory also stops root.
	if err := os.WriteFile(filepath.Join(settings.MetadataLogDir, metalog.PartitionDir), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if !cluster.NeedsLogOf(node) {
		t.Error("NeedsLogOf() = false for a log that cannot be read, want true")
	}
}

func TestIsTruncationHarmless(t *testing.T) {
	const epoch = 1
	noOp := &metadata.NoOpRecord{}
	topic := &metadata.TopicRecord{Name: "orders", TopicId: metadata.UUID{0: 1, 15: 1}}

	// The logs begin with the offsets 0 and 1, which the leader has too.
	begin := func() *lab.Node { return lab.NewNode(1).Elect(epoch, 1, 1, 2, 3).Append(epoch, topic) }
	kept := image.Provenance{Offset: 1, Epoch: epoch, Timestamp: lab.BaseTimestamp + 1000}
	ofOtherEpoch := image.Provenance{Offset: 1, Epoch: epoch + 1, Timestamp: kept.Timestamp}

	tests := []struct {
		name     string
		node     *lab.Node
		lastKept image.Provenance
		want     bool
	}{
		{"no-op records", begin().Append(epoch, noOp).Append(epoch, noOp), kept, true},
		{"snapshot of the kept records", begin().Append(epoch, noOp).Snapshot(2, epoch), kept, true},
		{"snapshot of a truncated record", begin().Append(epoch, noOp).Snapshot(3, epoch), kept, false},
		{"new topic", begin().Append(epoch, noOp).Append(epoch, topic), kept, false},
		{"corrupt record", begin().Append(epoch, topic).FlipBit(1).Append(epoch, noOp), kept, false},
		{"other time", begin().Append(epoch, noOp), image.Provenance{Offset: 1, Epoch: epoch, Timestamp: 1}, false},
		{"other epoch", begin().Append(epoch, noOp), ofOtherEpoch, false},
		{"log starts later", lab.NewNode(1).StartAt(2).Append(epoch, noOp).Snapshot(2, epoch), kept, false},
	}
	for _, test := range tests {
		log := test.node.Log(t)
		snapshot, _ := log.SnapshotBefore(metalog.End)
		if got := isTruncationHarmless(log, snapshot, test.lastKept); got != test.want {
			t.Errorf("%s: isTruncationHarmless(%+v) = %t, want %t", test.name, test.lastKept, got, test.want)
		}
	}
}

func TestMayHaveForeignSnapshot(t *testing.T) {
	orders := &metadata.TopicRecord{Name: "orders", TopicId: metadata.UUID{1}}
	payments := &metadata.TopicRecord{Name: "payments", TopicId: metadata.UUID{2}}
	segment := &metalog.File{Name: metalog.ParseName(metalog.SegmentName(0))}
	stateOf := func(topics ...*metadata.TopicRecord) *facts.Metadata {
		state := image.NewBuilder(image.Options{})
		for _, topic := range topics {
			state.Apply(&metalog.Record{File: segment, Record: topic})
		}
		return &facts.Metadata{Image: state.Image()}
	}
	own := &facts.MetadataLog{State: stateOf(orders, payments), NewestSnapshot: metalog.Name{Offset: 10}}
	deletesPayments := facts.Observe(facts.LaterRecords{DeletedTopics: map[clusterid.ID]bool{payments.TopicId: true}})
	withOtherVoters := stateOf(orders)
	withOtherVoters.Voters = map[int32]*image.Voter{1: {ID: 1}}

	tests := []struct {
		name  string
		live  *facts.Metadata
		later facts.Fact[facts.LaterRecords]
		want  bool
	}{
		{name: "same topics", live: stateOf(orders, payments), want: false},
		{name: "later records are unknown", live: stateOf(orders), want: true},
		{name: "missing topic was deleted", live: stateOf(orders), later: deletesPayments, want: false},
		{name: "one of two missing topics was deleted", live: stateOf(), later: deletesPayments, want: true},
		{name: "other voters", live: withOtherVoters, later: deletesPayments, want: true},
	}
	for _, test := range tests {
		node := &facts.Node{MetadataLog: facts.Observe(own), LaterRecords: test.later}
		if got := mayHaveForeignSnapshot(node, test.live); got != test.want {
			t.Errorf("%s: mayHaveForeignSnapshot() = %t, want %t", test.name, got, test.want)
		}
	}
}

func TestMayBeOtherMachine(t *testing.T) {
	ownDisk := clusterid.ID{0: 1, 15: 1}
	otherDisk := clusterid.ID{0: 1, 15: 2}
	dir := &facts.Directory{}
	dir.Meta.Value.ClusterID = lab.ClusterID
	dir.Meta.Value.DirectoryID = &ownDisk
	settings := &facts.Config{Verdict: &config.Verdict{Node: &config.Node{NodeID: 1}}}
	node := &facts.Node{Config: facts.Observe(settings), Directories: []*facts.Directory{dir}}

	const never = -1
	tests := []struct {
		name        string
		clusterID   string
		epoch       int32
		voterDisk   clusterid.ID
		caughtUpAgo int64
		want        bool
	}{
		{"stopped voter", lab.ClusterID, 2, ownDisk, never, false},
		{"stopped voter after a recovery", lab.ClusterID, recoveryepoch.Step + 2, ownDisk, never, false},
		{"replaced voter after a recovery", lab.ClusterID, recoveryepoch.Step + 2, otherDisk, never, true},
		{"node ID in use", lab.ClusterID, 2, ownDisk, 0, true},
		{"other cluster", otherDisk.String(), 2, ownDisk, never, true},
	}
	for _, test := range tests {
		voter := quorum.Replica{ID: 1, DirectoryID: test.voterDisk.String(), CaughtUpAgo: test.caughtUpAgo}
		status := &quorum.Status{ClusterID: test.clusterID, LeaderEpoch: test.epoch, Voters: []quorum.Replica{voter}}
		if got := mayBeOtherMachine(node, status); got != test.want {
			t.Errorf("%s: mayBeOtherMachine(%+v) = %t, want %t", test.name, status, got, test.want)
		}
	}
}
