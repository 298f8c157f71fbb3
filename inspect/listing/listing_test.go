package listing_test

import (
	"maps"
	"path"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/inspect/listing"
	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

const corpusDir = "../../testdata/corpus"

// listDir summarizes the metadata log in dir.
func listDir(t *testing.T, files fstest.MapFS, dir string, opts listing.Options) []*listing.Summary {
	t.Helper()
	log, err := metalog.OpenLog(files, dir, dir)
	if err != nil {
		t.Fatalf("OpenLog(%q): %v", dir, err)
	}
	summaries, err := listing.List(log, opts)
	if err != nil {
		t.Fatalf("List(%q): %v", dir, err)
	}
	return summaries
}

func TestListRealLog(t *testing.T) {
	const dir = "snapshots/4.3.1/node1/" + metalog.PartitionDir
	summaries := listDir(t, corpus.Load(t, corpusDir, "snapshots"), dir, listing.Options{Workers: 2})

	countByState := map[listing.State]int{}
	for _, s := range summaries {
		countByState[s.State]++

		var sumOfTypes int64
		for _, count := range s.Types {
			sumOfTypes += count
		}
		offsetCount := s.NextOffset - s.FirstOffset
		if sumOfTypes != s.Records || offsetCount != s.Records {
			t.Errorf("%s: got %d records by type and %d offsets, want %d of both",
				s.Path, sumOfTypes, offsetCount, s.Records)
		}
		if s.Damage != nil {
			t.Errorf("%s: got damage %v, want none", s.Path, s.Damage)
		}
	}

	wantStates := map[listing.State]int{listing.Sealed: 7, listing.Active: 1, listing.Deleted: 8}
	if !maps.Equal(countByState, wantStates) {
		t.Errorf("files by state = %v, want %v", countByState, wantStates)
	}

	last := summaries[len(summaries)-1]
	if got, want := path.Base(last.Path), "00000000000000001781.log"; got != want {
		t.Errorf("last file = %s, want %s", got, want)
	}
	if last.FirstOffset != 1781 || last.NextOffset != 2114 || last.Batches != 5 {
		t.Errorf("last file has offsets [%d, %d) in %d batches, want [1781, 2114) in 5 batches",
			last.FirstOffset, last.NextOffset, last.Batches)
	}
}

func TestListReportsFileStates(t *testing.T) {
	corrupt := corpus.Load(t, corpusDir, "damage")["damage/4.3.1/23-bitflip-crc/00000000000000000000.log"].Data
	files := fstest.MapFS{
		"log/00000000000000000005-0000000001.checkpoint.part": {},
		"log/00000000000000000000.log":                        {Data: corrupt},
		"log/00000000000000000000.log.deleted":                {Data: corrupt},
		"log/00000000000000000186.log":                        {},
	}

	var got []listing.State
	for _, summary := range listDir(t, files, "log", listing.Options{}) {
		got = append(got, summary.State)
	}

	want := []listing.State{listing.Partial, listing.Corrupt, listing.Deleted, listing.Active}
	if !slices.Equal(got, want) {
		t.Errorf("states = %v, want %v", got, want)
	}
}

// The checksums of these segments were recomputed, so only decoding reveals their faults.
func TestDecodeFindsCorruptAndUnknownRecords(t *testing.T) {
	files := corpus.Load(t, corpusDir, "damage")
	tests := []struct {
		dir         string
		wantDamage  int64
		wantUnknown int64
	}{
		{dir: "00-original"},
		{dir: "30-unknown-apikey-recrc", wantUnknown: 1},
		{dir: "31-unknown-record-version-recrc", wantUnknown: 1},
		{dir: "32-bad-frame-version-recrc", wantDamage: 1},
		{dir: "35-first-record-value-truncated-type-recrc", wantDamage: 1},
	}
	for _, test := range tests {
		t.Run(test.dir, func(t *testing.T) {
			got := listDir(t, files, "damage/4.3.1/"+test.dir, listing.Options{Decode: true})[0]
			if got.DamageCount != test.wantDamage || got.UnknownCount != test.wantUnknown {
				t.Errorf("got %d corrupt and %d unknown records, want %d and %d; damage: %v",
					got.DamageCount, got.UnknownCount, test.wantDamage, test.wantUnknown, got.Damage)
			}
		})
	}
}

func TestSummaryDoesNotDependOnWorkers(t *testing.T) {
	file := openGeneratedSegment(t, 8<<20)
	summarize := func(workers int) *listing.Summary {
		summary, err := listing.Summarize(file, listing.Options{Workers: workers, Decode: true})
		if err != nil {
			t.Fatalf("Summarize with %d workers: %v", workers, err)
		}
		if summary.DamageCount > 0 {
			t.Errorf("Summarize with %d workers found damage %v, want none", workers, summary.Damage)
		}
		return summary
	}

	want := summarize(1)
	for _, workers := range []int{2, 7} {
		got := summarize(workers)
		if got.Records != want.Records || !maps.Equal(got.Types, want.Types) || !slices.Equal(got.Epochs, want.Epochs) {
			t.Errorf("Summarize with %d workers = %+v, want %+v", workers, got, want)
		}
	}
}

// The segment has about 100,000 records, so the limit allows allocations only for each chunk.
func TestAllocations(t *testing.T) {
	const limit = 600
	file := openGeneratedSegment(t, 8<<20)

	allocations := testing.AllocsPerRun(3, func() {
		if _, err := listing.Summarize(file, listing.Options{Workers: 1, Decode: true}); err != nil {
			t.Fatal(err)
		}
	})
	if allocations > limit {
		t.Errorf("Summarize made %.0f allocations, want at most %d", allocations, limit)
	}
}
