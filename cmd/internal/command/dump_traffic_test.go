package command_test

import (
	"path"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/lab"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// TestDumpDownloadsOlderRecordsOnlyForDeletedTopic uses a long log, whose last records change three topics:
// one that is deleted before the newest snapshot, one in that snapshot, and one that is created after it.
func TestDumpDownloadsOlderRecordsOnlyForDeletedTopic(t *testing.T) {
	t.Parallel()
	const (
		epoch  = 1
		recent = 40_000 // the offset of the first record after the idle period
	)
	version := &metadata.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: 7}
	deleted := &metadata.TopicRecord{Name: "deleted", TopicId: metadata.UUID{0: 1, 15: 1}}
	old := &metadata.TopicRecord{Name: "old", TopicId: metadata.UUID{0: 1, 15: 2}}
	young := &metadata.TopicRecord{Name: "young", TopicId: metadata.UUID{0: 1, 15: 3}}

	initial := []metadata.Record{version, deleted, old}
	node := lab.NewNode(1).Elect(epoch, 1, 1).Append(epoch, initial...)
	for offset := 1 + len(initial); offset < recent; offset++ {
		node.Append(epoch, &metadata.NoOpRecord{})
	}
	node.Append(epoch, &metadata.RemoveTopicRecord{TopicId: deleted.TopicId})
	node.Append(epoch, &metadata.PartitionRecord{TopicId: old.TopicId, PartitionId: 1})
	node.SnapshotOf([]metadata.Record{version, old}, recent+2, epoch)
	node.Append(epoch, young)
	node.Append(epoch, &metadata.PartitionRecord{TopicId: old.TopicId})
	node.Append(epoch, &metadata.PartitionRecord{TopicId: young.TopicId})

	quorum, err := simulate.NewQuorum(node.Files(), path.Join(node.Dir(), metalog.PartitionDir))
	if err != nil {
		t.Fatal(err)
	}
	var sent atomic.Int64
	quorum.Leader = 1
	quorum.ClusterID = lab.ClusterID
	quorum.Lie = countLogBytes(&sent)
	listener := listenOnLoopback(t)
	go quorum.ServeController(1, listener)

	tests := []struct {
		flags        string
		needsDeleted bool
	}{
		{flags: "--tail 2"},
		{flags: "--tail 4"},
		{flags: "--tail 2 --grep (old|young)-0"},
		{flags: "--tail 2 --watch --limit 2"},
		{flags: "--reverse --limit 2"},
		{flags: "--from " + strconv.Itoa(recent+1)},
		{flags: "--from " + strconv.Itoa(recent+1) + " --to " + strconv.Itoa(recent+4)},
		{flags: "--tail 5", needsDeleted: true},
		{flags: "--from " + strconv.Itoa(recent), needsDeleted: true},
		{flags: "--from " + strconv.Itoa(recent) + " --watch --limit 5", needsDeleted: true},
	}
	for _, test := range tests {
		sent.Store(0)
		args := []string{"inspect", "dump", kafka.Scheme + listener.Addr().String()}
		output, code := runWithDeadline(t, append(args, strings.Fields(test.flags)...)...)

		want := []string{"partition old-0 ", "partition young-0 "}
		if test.needsDeleted {
			want = append(want, "remove-topic deleted ")
		}
		for _, line := range want {
			if code != 0 || !strings.Contains(output, line) {
				t.Errorf("dump %s exited with %d, want 0 and %q in:\n%s", test.flags, code, line, output)
			}
		}
		if got, limit := sent.Load(), int64(node.Size()/10); !test.needsDeleted && got > limit {
			t.Errorf("dump %s fetched %d bytes of a log of %d, want at most %d", test.flags, got, node.Size(), limit)
		}
	}
}
