package metalog_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

func TestParseName(t *testing.T) {
	const noEpoch = -1 // Only the names of snapshots contain an epoch.

	tests := []struct {
		file string
		want metalog.Name // an empty Base stands for file
	}{
		{
			file: "00000000000000002110.log",
			want: metalog.Name{Kind: metalog.Segment, Offset: 2110, Epoch: noEpoch},
		},
		{
			file: "a/b/00000000000000002110.log.deleted",
			want: metalog.Name{
				Base:    "00000000000000002110.log.deleted",
				Kind:    metalog.Segment,
				Offset:  2110,
				Epoch:   noEpoch,
				Deleted: true,
			},
		},
		{
			file: "00000000000000000007.index",
			want: metalog.Name{Kind: metalog.OffsetIndex, Offset: 7, Epoch: noEpoch},
		},
		{
			file: "00000000000000000007.timeindex",
			want: metalog.Name{Kind: metalog.TimeIndex, Offset: 7, Epoch: noEpoch},
		},
		{
			file: "00000000000000000007.snapshot",
			want: metalog.Name{Kind: metalog.ProducerState, Offset: 7, Epoch: noEpoch},
		},
		{
			file: "00000000000000002110-0000000003.checkpoint",
			want: metalog.Name{Kind: metalog.Snapshot, Offset: 2110, Epoch: 3},
		},
		{
			file: "00000000000000002110-0000000003.checkpoint.deleted",
			want: metalog.Name{Kind: metalog.Snapshot, Offset: 2110, Epoch: 3, Deleted: true},
		},
		{
			file: "00000000000000002110-00000000031234567.checkpoint.part",
			want: metalog.Name{Kind: metalog.Snapshot, Offset: 2110, Epoch: 3, Partial: true},
		},
		{file: "bootstrap.checkpoint", want: metalog.Name{Kind: metalog.Bootstrap, Epoch: noEpoch}},
		{file: "leader-epoch-checkpoint", want: metalog.Name{Kind: metalog.EpochCheckpoint, Epoch: noEpoch}},
		{file: "quorum-state", want: metalog.Name{Kind: metalog.QuorumState, Epoch: noEpoch}},
		{file: "partition.metadata", want: metalog.Name{Kind: metalog.PartitionMetadata, Epoch: noEpoch}},
		{file: "meta.properties", want: metalog.Name{Kind: metalog.MetaProperties, Epoch: noEpoch}},

		// Unrecognized names have the zero Kind, metalog.Other.
		{file: "x.log", want: metalog.Name{Epoch: noEpoch}},
		{file: "-5.log", want: metalog.Name{Epoch: noEpoch}},
		{file: "99999999999999999999.log", want: metalog.Name{Epoch: noEpoch}},
		{file: "00000000000000002110-x.checkpoint", want: metalog.Name{Epoch: noEpoch}},
		{file: "00000000000000002110.checkpoint", want: metalog.Name{Epoch: noEpoch}},
		{file: "quorum-state.tmp", want: metalog.Name{Epoch: noEpoch}},
		{file: "", want: metalog.Name{Base: ".", Epoch: noEpoch}},
	}

	for _, test := range tests {
		t.Run(test.file, func(t *testing.T) {
			want := test.want
			if want.Base == "" {
				want.Base = test.file
			}
			if got := metalog.ParseName(test.file); got != want {
				t.Errorf("ParseName(%q) = %#v, want %#v", test.file, got, want)
			}
		})
	}
}

func TestSnapshotName(t *testing.T) {
	const want = "00000000000000002110-0000000003.checkpoint"
	if got := metalog.SnapshotName(2110, 3); got != want {
		t.Errorf("SnapshotName(2110, 3) = %q, want %q", got, want)
	}
}

func TestKindHasRecords(t *testing.T) {
	tests := map[metalog.Kind]bool{
		metalog.Segment:       true,
		metalog.Snapshot:      true,
		metalog.Bootstrap:     true,
		metalog.OffsetIndex:   false,
		metalog.ProducerState: false,
	}

	for kind, want := range tests {
		if got := kind.HasRecords(); got != want {
			t.Errorf("%s: HasRecords() = %t, want %t", kind, got, want)
		}
	}
}
