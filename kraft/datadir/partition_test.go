package datadir_test

import (
	"io/fs"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/kraft/datadir"
)

func TestPartitionsListsActiveReplicas(t *testing.T) {
	dir := &fstest.MapFile{Mode: fs.ModeDir}
	got, err := datadir.Partitions(fstest.MapFS{
		"orders-0":             dir,
		"orders-1":             {Mode: fs.ModeSymlink, Data: []byte("elsewhere")},
		"orders-2":             {Mode: fs.ModeSymlink, Data: []byte("missing")},
		"orders-3":             {Data: []byte("a file")},
		"orders-4.0a1b-stray":  dir,
		"elsewhere":            dir,
		"__cluster_metadata-0": dir,
		"__cluster_metadata-1": dir,
	})
	want := []datadir.Partition{{Name: "orders-0", Topic: "orders"}, {Name: "orders-1", Topic: "orders", Number: 1}}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("Partitions() = %v, %v; want %v", got, err, want)
	}
}
