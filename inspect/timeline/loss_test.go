package timeline_test

// This file checks the claims about the records that follow missing or corrupt records.

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

// logWithout returns the log of node without the given byte ranges of its segment, which are in order.
func logWithout(t *testing.T, node *lab.Node, holes ...[2]int) *metalog.Log {
	t.Helper()
	files := node.Files()
	for name, file := range files {
		if strings.HasSuffix(name, ".log") {
			for _, hole := range slices.Backward(holes) {
				file.Data = slices.Concat(file.Data[:hole[0]], file.Data[hole[1]:])
			}
		}
	}
	dir := node.Dir() + "/" + metalog.PartitionDir
	log, err := metalog.OpenLog(files, dir, dir)
	if err != nil {
		t.Fatal(err)
	}
	return log
}

// logWithLosses returns a log in which two random ranges of batches are missing or corrupt, and the offsets
// whose outcome it still shows. No range begins inside a transaction, but one can end there.
func (c *troubledCluster) logWithLosses(t *testing.T, corrupts bool) (log *metalog.Log, remains map[int64]bool) {
	t.Helper()
	isLost := map[int]bool{}
	half := len(c.batches) / 2
	for _, first := range []int{troubledBrokers + 1, half} {
		first += c.random.IntN(half - 20)
		for c.isInTransaction(first) {
			first--
		}
		for i := range 1 + c.random.IntN(8) {
			isLost[first+i] = true
		}
	}

	node := lab.NewNode(1)
	remains = map[int64]bool{}
	var holes [][2]int
	var offset int64
	for i, batch := range c.batches {
		start := node.Size()
		node.Append(epoch1, batch...)
		if isLost[i] && corrupts {
			node.FlipBit(1)
		} else if isLost[i] {
			holes = append(holes, [2]int{start, node.Size()})
		}
		for range batch {
			remains[offset] = !isLost[i]
			offset++
		}
	}
	return logWithout(t, node, holes...), remains
}

// isInTransaction reports whether a transaction is open before a batch.
func (c *troubledCluster) isInTransaction(batch int) bool {
	for _, records := range slices.Backward(c.batches[:batch]) {
		switch records[0].(type) {
		case *metadata.BeginTransactionRecord:
			return true
		case *metadata.EndTransactionRecord, *metadata.AbortTransactionRecord:
			return false
		}
	}
	return false
}

func TestRecordsAfterALossFollowFromTheCompleteLog(t *testing.T) {
	for seed := range uint64(100) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			cluster := newTroubledCluster(seed)
			complete := cluster.logFrom(t, 0)
			damaged, remains := cluster.logWithLosses(t, seed%2 == 0)

			want := statementsByOffset(t, complete)
			got := statementsByOffset(t, damaged)
			for offset, isReadable := range remains {
				for _, statement := range got[offset] {
					if !followsFrom(statement, want[offset]) {
						t.Errorf("offset %d has %q, which does not follow from %q", offset, statement, want[offset])
					}
				}
				if isReadable && len(want[offset]) > 0 && len(got[offset]) == 0 {
					t.Errorf("offset %d has no event, want %q", offset, want[offset])
				}
			}

			checkClaims(t, complete, readClaims(t, damaged, timeline.Options{}))
		})
	}
}

func retentionOf(value string) metadata.Record {
	return &metadata.ConfigRecord{
		ResourceType: image.TopicConfig, ResourceName: "orders", Name: "retention.ms", Value: metadata.Str(value),
	}
}

func TestSnapshotRestoresTheStateAndKeepsTheLeader(t *testing.T) {
	node := lab.NewNode(1).Elect(epoch1, 7, 7).Append(epoch1, troubledTopic, retentionOf("1"))
	start := node.Size()
	end := node.Append(epoch1, retentionOf("2")).Size()
	node.Append(epoch1, retentionOf("3")).Append(epoch1, retentionOf("4"))
	node.SnapshotOf([]metadata.Record{troubledTopic, retentionOf("3")}, 5, epoch1)
	log := logWithout(t, node, [2]int{start, end})

	var got []string
	for _, e := range readEvents(t, timeline.DefaultOptions(), log).Events {
		if e.Kind == timeline.ConfigChanged && e.Offset > 3 {
			got = append(got, fmt.Sprintf("c%d %s", e.Controller, e.Text))
		}
	}
	want := []string{
		`c7 topic orders: retention.ms changed from an unknown value to "3"`,
		`c7 topic orders: retention.ms changed from "3" to "4"`,
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}

	for _, c := range readClaims(t, log, timeline.Options{}) {
		if c.IsOldUnknown != (c.first == 4) {
			t.Errorf("got %v, want an unknown value only at offset 4", c)
		}
	}
}

func TestSnapshotThatDoesNotReachTheLogIsNoState(t *testing.T) {
	log := lab.NewNode(1).StartAt(10).Append(epoch1, retentionOf("1")).Snapshot(0, 0).Log(t)
	text := renderText(t, readEvents(t, timeline.DefaultOptions(), log), 0)
	for _, want := range []string{"the log has no usable snapshot", "from an unknown value"} {
		if !strings.Contains(text, want) || strings.Contains(text, "1970") {
			t.Errorf("got\n%s\nwant %q, and no time in 1970", text, want)
		}
	}
}
