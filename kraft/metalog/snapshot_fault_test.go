package metalog_test

import (
	"slices"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A historyBatch is a batch with one record: a change of the voters if it has any, or else a no-op.
type historyBatch struct {
	epoch  int32
	time   int64
	voters []int32
}

// A historySnapshot is the part of a snapshot that is compared with the log.
type historySnapshot struct {
	end    int64
	epoch  int32
	time   int64
	voters []int32
}

func votersRecordOf(ids []int32) *metadata.VotersRecord {
	voters := &metadata.VotersRecord{}
	for _, id := range ids {
		voters.Voters = append(voters.Voters, metadata.Voter{VoterId: id})
	}
	return voters
}

// openHistory returns a log with one segment, which begins at the offset start.
func openHistory(
	t *testing.T, start int64, batches []historyBatch, snapshots []historySnapshot, epochs []metalog.EpochStart,
) *metalog.Log {
	t.Helper()
	files := fstest.MapFS{}
	segment := metalog.BatchBuilder{Next: start}
	for _, batch := range batches {
		segment.Epoch = batch.epoch
		if batch.voters != nil {
			segment.Control(batch.time, votersRecordOf(batch.voters))
		} else {
			segment.Values(batch.time, metadata.AppendFramed(nil, &metadata.NoOpRecord{}, 0))
		}
	}
	files[metalog.SegmentName(start)] = &fstest.MapFile{Data: segment.Data}

	for _, s := range snapshots {
		header := []metadata.Control{&metadata.SnapshotHeaderRecord{LastContainedLogTimestamp: s.time}}
		if s.voters != nil {
			header = append(header, votersRecordOf(s.voters))
		}
		snapshot := metalog.BatchBuilder{Epoch: s.epoch}
		snapshot.Control(s.time, header...)
		snapshot.Control(s.time, &metadata.SnapshotFooterRecord{})
		files[metalog.SnapshotName(s.end, s.epoch)] = &fstest.MapFile{Data: snapshot.Data}
	}
	if epochs != nil {
		files["leader-epoch-checkpoint"] = &fstest.MapFile{Data: metalog.MarshalEpochs(epochs)}
	}

	log, err := metalog.OpenLog(files, ".", "log")
	if err != nil {
		t.Fatal(err)
	}
	return log
}

func TestFindSnapshotFault(t *testing.T) {
	twoEpochs := []historyBatch{{1, 10, nil}, {1, 20, nil}, {5, 30, nil}, {5, 40, nil}}
	voterAdded := []historyBatch{{1, 10, []int32{1}}, {1, 20, []int32{1, 2}}, {1, 30, nil}}

	tests := []struct {
		name      string
		start     int64
		batches   []historyBatch
		snapshots []historySnapshot
		epochs    []metalog.EpochStart

		want          metalog.DamageKind // empty for no fault
		wantAffected  int
		wantRedundant bool
	}{
		{name: "matches", batches: twoEpochs, snapshots: []historySnapshot{{2, 1, 20, nil}, {4, 5, 40, nil}}},
		{name: "without a time", batches: twoEpochs, snapshots: []historySnapshot{{4, 5, 0, nil}}},
		{name: "ahead of the log", batches: twoEpochs, snapshots: []historySnapshot{{9, 5, 90, nil}}},
		{name: "downloaded in a later epoch", batches: twoEpochs, snapshots: []historySnapshot{{3, 7, 25, nil}}},
		{name: "before the segments", start: 7, batches: twoEpochs[2:], snapshots: []historySnapshot{{7, 1, 5, nil}}},
		{
			name:      "time of the next batch, after the clock was set back",
			batches:   []historyBatch{{1, 20, nil}, {1, 10, nil}},
			snapshots: []historySnapshot{{1, 1, 10, nil}},
		},
		{
			name:      "corrupt epoch in the last batch",
			batches:   []historyBatch{{1, 10, nil}, {65, 20, nil}},
			snapshots: []historySnapshot{{2, 1, 20, nil}},
			epochs:    []metalog.EpochStart{{Epoch: 1}},
		},
		{
			name:      "corrupt epoch in an earlier batch",
			batches:   []historyBatch{{1, 10, nil}, {65, 20, nil}, {1, 30, nil}},
			snapshots: []historySnapshot{{2, 1, 20, nil}},
		},
		{
			name:      "replaced by a snapshot of a later epoch at a lower offset",
			batches:   twoEpochs,
			snapshots: []historySnapshot{{9, 1, 90, nil}, {3, 5, 30, nil}},
		},
		{
			name: "other epoch", batches: twoEpochs, snapshots: []historySnapshot{{3, 1, 25, nil}},
			want: metalog.OtherHistory, wantAffected: 1, wantRedundant: true,
		},
		{
			name: "ahead of a later epoch", batches: twoEpochs, snapshots: []historySnapshot{{9, 1, 90, nil}},
			want: metalog.OtherHistory, wantAffected: 1, wantRedundant: true,
		},
		{
			name: "derived from a snapshot of another epoch", batches: twoEpochs,
			snapshots: []historySnapshot{{1, 1, 10, nil}, {3, 1, 25, nil}, {4, 5, 40, nil}},
			want:      metalog.OtherHistory, wantAffected: 2, wantRedundant: true,
		},
		{
			name: "other epoch, and no older snapshot", start: 1, batches: twoEpochs[1:],
			snapshots: []historySnapshot{{3, 1, 25, nil}},
			want:      metalog.OtherHistory, wantAffected: 1,
		},
		{
			name: "reused epoch", batches: twoEpochs, snapshots: []historySnapshot{{3, 5, 25, nil}},
			want: metalog.OtherHistory, wantAffected: 1,
		},
		{name: "same voters", batches: voterAdded, snapshots: []historySnapshot{{3, 1, 30, []int32{2, 1}}}},
		{name: "voters before a change", batches: voterAdded, snapshots: []historySnapshot{{1, 1, 10, []int32{1}}}},
		{name: "corrected by a later change", batches: voterAdded, snapshots: []historySnapshot{{1, 1, 10, nil}}},
		{
			name: "missed change", batches: voterAdded,
			snapshots: []historySnapshot{{1, 1, 10, []int32{1}}, {2, 1, 20, []int32{1}}, {3, 1, 30, []int32{1}}},
			want:      metalog.WrongVoters, wantAffected: 2, wantRedundant: true,
		},
		{
			name: "no voters, and no older snapshot", start: 1, batches: voterAdded[1:],
			snapshots: []historySnapshot{{3, 1, 30, nil}},
			want:      metalog.WrongVoters, wantAffected: 1,
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			log := openHistory(t, test.start, test.batches, test.snapshots, test.epochs)
			fault, err := log.FindSnapshotFault(nil)
			if err != nil || (fault == nil) != (test.want == "") {
				t.Fatalf("got %+v and error %v, want kind %q", fault, err, test.want)
			}
			if fault == nil {
				return
			}
			if fault.Kind != test.want || len(fault.Snapshots) != test.wantAffected ||
				fault.IsRedundant != test.wantRedundant {
				t.Errorf("got %+v, want kind %q, %d snapshots and redundant=%t",
					fault, test.want, test.wantAffected, test.wantRedundant)
			}

			base, err := log.Start(metalog.Until(metalog.End))
			isForeign := fault.Kind == metalog.OtherHistory && slices.Contains(fault.Snapshots, base.Snapshot.Base)
			if err != nil || isForeign {
				t.Errorf("a replay starts from %v (error: %v), want none of %v", base, err, fault.Snapshots)
			}
		})
	}
}

// A change of the voters after a snapshot's end says nothing about that snapshot, even if it is the
// first readable batch there and later damage hides whether it is the last change.
func TestFindSnapshotFaultIgnoresVotersAfterGap(t *testing.T) {
	noOp := metadata.AppendFramed(nil, &metadata.NoOpRecord{}, 0)
	segment := metalog.BatchBuilder{Epoch: 1}
	segment.Values(10, noOp)
	segment.Next = 5
	segment.Control(20, votersRecordOf([]int32{1, 2}))
	segment.Values(30, noOp)
	segment.Next = 9
	segment.Values(40, noOp)

	snapshot := metalog.BatchBuilder{Epoch: 1}
	snapshot.Control(10, &metadata.SnapshotHeaderRecord{}, votersRecordOf([]int32{1}))
	snapshot.Control(10, &metadata.SnapshotFooterRecord{})

	log, err := metalog.OpenLog(fstest.MapFS{
		metalog.SegmentName(0):     {Data: segment.Data},
		metalog.SnapshotName(3, 1): {Data: snapshot.Data},
	}, ".", "log")
	if err != nil {
		t.Fatal(err)
	}
	if fault, err := log.FindSnapshotFault(nil); fault != nil || err != nil {
		t.Errorf("FindSnapshotFault() = %+v, %v, want no fault", fault, err)
	}
}
