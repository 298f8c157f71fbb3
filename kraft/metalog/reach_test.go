package metalog_test

import (
	"io/fs"
	"maps"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// A changingFS is a directory that a running node changes. Each listing shows the next state.
type changingFS struct {
	listings []fstest.MapFS // the last one is repeated
	files    fstest.MapFS
}

func (c *changingFS) Open(name string) (fs.File, error) { return c.files.Open(name) }

func (c *changingFS) ReadDir(name string) ([]fs.DirEntry, error) {
	listing := c.listings[0]
	if len(c.listings) > 1 {
		c.listings = c.listings[1:]
	}
	return listing.ReadDir(name)
}

// A listing is not atomic, and the files change after it. Neither may look like a lost end.
func TestMissingEndOfRunningNode(t *testing.T) {
	const (
		dir         = "node/" + metalog.PartitionDir
		lastSegment = "00000000000000011277"
		lastProof   = "00000000000000011836.snapshot"
	)
	intact := corpus.Load(t, "../../inspect/verify/testdata", "startup-damage")
	without := func(names ...string) fstest.MapFS {
		files := maps.Clone(intact)
		for _, name := range names {
			delete(files, dir+"/"+name)
		}
		return files
	}
	lacksSegment := without(lastSegment+".log", lastSegment+".index", lastSegment+".timeindex")
	truncated := without(lastSegment+".log", lastSegment+".index", lastSegment+".timeindex", lastProof)

	tests := []struct {
		name     string
		listings []fstest.MapFS
		files    fstest.MapFS
		wantGap  bool
	}{
		{name: "segment is lost", listings: []fstest.MapFS{lacksSegment}, files: lacksSegment, wantGap: true},
		{name: "first listing misses a new segment", listings: []fstest.MapFS{lacksSegment, intact}, files: intact},
		{
			name:     "two listings miss a new segment",
			listings: []fstest.MapFS{lacksSegment, lacksSegment, intact}, files: intact,
		},
		{
			name:     "listings have only the index of a new segment",
			listings: []fstest.MapFS{without(lastSegment+".log", lastProof)}, files: intact,
		},
		{name: "log is truncated after one listing", listings: []fstest.MapFS{intact, truncated}, files: truncated},
		{
			name:     "log is truncated after two listings",
			listings: []fstest.MapFS{intact, intact, truncated}, files: truncated,
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			log, err := metalog.OpenLog(&changingFS{listings: test.listings, files: test.files}, dir, dir)
			if err != nil {
				t.Fatal(err)
			}
			gap, err := log.MissingEnd(0)
			if err != nil {
				t.Fatal(err)
			}
			if (gap != nil) != test.wantGap {
				t.Fatalf("MissingEnd(0) = %v, want a gap: %t", gap, test.wantGap)
			}
			if gap != nil && (gap.FirstOffset != 11277 || gap.LastOffset != 11835) {
				t.Errorf("MissingEnd(0) = %v, want offsets 11277 to 11835", gap)
			}
		})
	}
}
