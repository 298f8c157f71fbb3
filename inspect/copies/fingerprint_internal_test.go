package copies

import (
	"slices"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

func TestFingerprintsOfNoOpRunsEqualThoseOfSingleBatches(t *testing.T) {
	defer SetFingerprintLimit(8)() // so that the windows grow within a run

	builder := metalog.BatchBuilder{Epoch: 1}
	for i := range int64(1000) {
		builder.Values(i, metadata.AppendFramed(nil, &metadata.NoOpRecord{}, 0))
	}
	log, err := metalog.OpenLog(fstest.MapFS{metalog.SegmentName(0): {Data: builder.Data}}, ".", "log")
	if err != nil {
		t.Fatal(err)
	}

	var want fingerprintList
	for b, err := range log.Batches(0) {
		if err != nil {
			t.Fatal(err)
		}
		want.add(fingerprintOf(&b))
	}

	var s scanner
	if err := s.scan(&Copy{Log: log}); err != nil {
		t.Fatal(err)
	}
	if got := s.runs[0].fingerprints; !slices.Equal(got.list, want.list) {
		t.Errorf("got fingerprints %v, want %v", got.list, want.list)
	}
}
