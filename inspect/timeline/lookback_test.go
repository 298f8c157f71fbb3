package timeline_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/selector"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/lab"
	"github.com/kraftctl/kraftctl/testkit/sampling"
)

// causesAt returns the cause and the broker of each fault of a partition after the record at offset.
func causesAt(outages []listedOutage, offset int64) map[fault]string {
	causes := map[fault]string{}
	for _, o := range outages {
		if !o.Estimated && o.FirstOffset <= offset && offset < o.EndOffset && len(o.Partitions) > 0 {
			for _, f := range o.faults() {
				causes[f] = fmt.Sprintf("%q of broker %d", o.Cause, o.NodeID)
			}
		}
	}
	return causes
}

func TestRangeDoesNotChangeTheCauses(t *testing.T) {
	const snapshotEnd = 200
	check := func(t *testing.T, log *metalog.Log, step int64) {
		t.Helper()
		opts := timeline.Options{Range: metalog.Whole(), SearchesOlderFiles: true}
		whole := readOutages(t, opts, log)
		end, err := log.End()
		if err != nil {
			t.Fatal(err)
		}
		for opts.From = 1; opts.From < end.Offset; opts.From += step {
			got := causesAt(readOutages(t, opts, log), opts.From)
			want := causesAt(whole, opts.From)

			// The partitions of one batch share an outage, whose offsets include those of all of them.
			maps.DeleteFunc(want, func(f fault, _ string) bool { return got[f] == "" })
			if !maps.Equal(got, want) {
				t.Errorf("from offset %d: got the causes %v, want %v", opts.From, got, want)
			}
		}
	}

	t.Run("real cluster", func(t *testing.T) { check(t, quorumLog(t), 3) })
	for seed := range uint64(sampling.Repetitions(10)) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			records := chaoticRecords(seed, chaoticLength)
			snapshot := snapshotRecords(t, chaoticNode(records, 0).Log(t), snapshotEnd)
			check(t, chaoticNode(records, 0).SnapshotOf(snapshot, snapshotEnd, epoch1).Log(t), 25)
		})
	}
}

func TestRangeKeepsTheFault(t *testing.T) {
	opts := timeline.DefaultOptions()
	opts.From = 110
	opts.To = 120
	opts.Topic = selector.NewTopic("t-rf1")
	text := strings.Join(strings.Fields(renderText(t, readEvents(t, opts, quorumLog(t)), 1)), " ")
	checkContains(t, text, "WHAT THE LOG SHOWS # before 2026-", "t-rf1 broker 12 was fenced",
		"partition t-rf1-0 was offline (fencing of broker 12)")
}

// newLongOutage returns a node on which ledger-0 goes offline, the given number of records before
// a snapshot. It also returns the offset of a record after that snapshot.
func newLongOutage(t *testing.T, distance int) (node *lab.Node, from int64) {
	t.Helper()
	node = newBusyLedger()
	node.DelayMillis = 0 // the times of the snapshots have no delay
	node.Append(epoch1, changeLedger(0, image.NoLeader), &metadata.FenceBrokerRecord{Id: 1})
	addSnapshot := func(after int) int64 {
		noOps := make([]metadata.Record, after)
		for i := range noOps {
			noOps[i] = &metadata.NoOpRecord{}
		}
		log := node.Append(epoch1, noOps...).Log(t)
		end, err := log.End()
		if err != nil {
			t.Fatal(err)
		}
		node.SnapshotOf(snapshotRecords(t, log, end.Offset), end.Offset, epoch1)
		return end.Offset
	}
	addSnapshot(1)
	from = addSnapshot(distance) + 1
	node.Append(epoch1, &metadata.NoOpRecord{}).Append(epoch1, &metadata.NoOpRecord{})
	return node, from
}

func TestSearchForACauseIsBounded(t *testing.T) {
	tests := []struct {
		name               string
		distance           int
		searchesOlderFiles bool
		wantCause          bool
	}{
		{name: "before the snapshot", distance: 10, searchesOlderFiles: true, wantCause: true},
		{name: "running cluster", distance: 10},
		{name: "too long ago", distance: 200_010, searchesOlderFiles: true},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			node, from := newLongOutage(t, test.distance)
			opts := timeline.DefaultOptions()
			opts.From = from
			opts.SearchesOlderFiles = test.searchesOlderFiles

			text := renderText(t, readEvents(t, opts, node.Log(t)), 1)
			for phrase, want := range map[string]bool{
				"ledger-0 was offline (fencing of broker 1)": test.wantCause,
				"broker 1 was unavailable (fencing)":         test.wantCause,
				"not in the records that were read":          !test.wantCause,
				"pass an earlier --from":                     !test.wantCause,
			} {
				if strings.Contains(text, phrase) != want {
					t.Errorf("the text has %q: got %t, want %t:\n%s", phrase, !want, want, text)
				}
			}
		})
	}
}

// A partition that returns below its minimum is still the victim of the broker that left before the range.
func TestFaultOfAnAbsentReplicaPrecedesTheRange(t *testing.T) {
	node := newBusyLedger()
	fenceSecondBroker(node, epoch1, true)
	end, err := node.Log(t).End()
	if err != nil {
		t.Fatal(err)
	}
	node.Append(epoch1, changeLedger(0, image.NoLeader)).Append(epoch1, changeLedger(0, 1))

	opts := timeline.DefaultOptions()
	opts.From = end.Offset
	opts.Topic = selector.NewTopic("ledger")
	opts.Static.Defaults = map[string]string{"min.insync.replicas": "2"}
	checkContains(t, renderText(t, readEvents(t, opts, node.Log(t)), 1), " in 1 incident;", " broker 2 was fenced\n")
}
