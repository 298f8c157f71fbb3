package listing_test

import (
	"maps"
	"path"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/inspect/listing"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

const corpusDir = "../../testdata/corpus"

// largeSegmentSize is the size in bytes of a generated segment that spans many chunks.
const largeSegmentSize = 8 << 20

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

// TestListRealLog lists a log from Kafka 4.3.1 that has several segments and snapshots, of
// which half are marked for deletion. The expected numbers describe that recorded log.
func TestListRealLog(t *testing.T) {
	const dir = "snapshots/4.3.1/node1/" + metalog.PartitionDir
	summaries := listDir(t, corpus.Load(t, corpusDir, "snapshots"), dir, listing.Options{Workers: 2})

	t.Run("every file is intact and its counts agree", func(t *testing.T) {
		for _, s := range summaries {
			var sumOfTypes int64
			for _, count := range s.Types {
				sumOfTypes += count
			}
			if sumOfTypes != s.Records {
				t.Errorf("%s: got %d records by type, want %d", s.Path, sumOfTypes, s.Records)
			}
			if offsetCount := s.NextOffset - s.FirstOffset; offsetCount != s.Records {
				t.Errorf("%s: got %d offsets, want %d", s.Path, offsetCount, s.Records)
			}
			if s.Damage != nil {
				t.Errorf("%s: got damage %v, want none", s.Path, s.Damage)
			}
		}
	})

	t.Run("states", func(t *testing.T) {
		got := map[listing.State]int{}
		for _, s := range summaries {
			got[s.State]++
		}
		want := map[listing.State]int{listing.Sealed: 7, listing.Active: 1, listing.Deleted: 8}
		if !maps.Equal(got, want) {
			t.Errorf("files by state = %v, want %v", got, want)
		}
	})

	t.Run("the newest segment comes last", func(t *testing.T) {
		type extent struct {
			file                             string
			firstOffset, nextOffset, batches int64
		}
		last := summaries[len(summaries)-1]
		got := extent{
			file:        path.Base(last.Path),
			firstOffset: last.FirstOffset,
			nextOffset:  last.NextOffset,
			batches:     last.Batches,
		}
		want := extent{file: "00000000000000001781.log", firstOffset: 1781, nextOffset: 2114, batches: 5}
		if got != want {
			t.Errorf("last file = %+v, want %+v", got, want)
		}
	})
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

	want := []listing.State{listing.Partial, listing.Sealed, listing.Deleted, listing.Active}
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
		wantUnknown int
	}{
		{dir: "00-original"},
		{dir: "30-unknown-apikey-recrc", wantUnknown: 1},
		{dir: "31-unknown-record-version-recrc", wantUnknown: 1},
		{dir: "32-bad-frame-version-recrc", wantDamage: 1},
		{dir: "35-first-record-value-truncated-type-recrc", wantDamage: 1},
	}
	for _, test := range tests {
		t.Run(test.dir, func(t *testing.T) {
			summaries := listDir(t, files, "damage/4.3.1/"+test.dir, listing.Options{Decode: true})
			if len(summaries) != 1 {
				t.Fatalf("got %d files, want a single segment", len(summaries))
			}

			got := summaries[0]
			if got.DamageCount != test.wantDamage {
				t.Errorf("DamageCount = %d, want %d; damage: %v", got.DamageCount, test.wantDamage, got.Damage)
			}
			if len(got.Extensions) != test.wantUnknown {
				t.Errorf("Extensions = %v, want %d of them", got.Extensions, test.wantUnknown)
			}
		})
	}
}

func TestSummaryDoesNotDependOnWorkers(t *testing.T) {
	file := openGeneratedSegment(t, largeSegmentSize)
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
		if got.Records != want.Records {
			t.Errorf("%d workers: Records = %d, want %d", workers, got.Records, want.Records)
		}
		if !maps.Equal(got.Types, want.Types) {
			t.Errorf("%d workers: Types = %v, want %v", workers, got.Types, want.Types)
		}
		if !slices.Equal(got.Epochs, want.Epochs) {
			t.Errorf("%d workers: Epochs = %v, want %v", workers, got.Epochs, want.Epochs)
		}
	}
}

// The segment has about 100,000 records, so the limit allows allocations only for each chunk.
func TestAllocations(t *testing.T) {
	const limit = 600
	file := openGeneratedSegment(t, largeSegmentSize)

	allocations := testing.AllocsPerRun(3, func() {
		if _, err := listing.Summarize(file, listing.Options{Workers: 1, Decode: true}); err != nil {
			t.Fatal(err)
		}
	})
	if allocations > limit {
		t.Errorf("Summarize made %.0f allocations, want at most %d", allocations, limit)
	}
}
