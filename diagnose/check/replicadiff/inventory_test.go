package replicadiff_test

import (
	"os"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// TestOrphansHaveSizesAndExcludeTheOldMetadataLog checks the list of inactive replicas. A
// recovery keeps the old metadata log under a name that looks like that of a stray replica.
func TestOrphansHaveSizesAndExcludeTheOldMetadataLog(t *testing.T) {
	const (
		meta       = "version=1\nnode.id=1\ncluster.id=4L6g3nShT-eMCtK--X86sw\n"
		logBytes   = 100
		indexBytes = 8 // not counted
	)
	root := t.TempDir()
	err := os.CopyFS(root, fstest.MapFS{
		"meta.properties":                         {Data: []byte(meta)},
		"__cluster_metadata-0.b60ebbf9-stray/log": {},
		"orders-0.b60ebbf9-stray/0.log":           {Data: make([]byte, logBytes)},
		"orders-0.b60ebbf9-stray/0.index":         {Data: make([]byte, indexBytes)},
	})
	if err != nil {
		t.Fatal(err)
	}

	dir := ondisk.ReadDirectory(fsx.OS{}, root)
	inventory := replicadiff.TakeInventories([]*facts.Directory{dir}, image.New())[0]
	want := []replicadiff.Orphan{
		{Name: "orders-0.b60ebbf9-stray", Partition: "orders-0", Kind: "stray", Bytes: logBytes},
	}
	if !slices.Equal(inventory.Orphans, want) {
		t.Errorf("Orphans = %+v, want %+v", inventory.Orphans, want)
	}
}

// Replicas are ranked by leader epoch, then by end offset. Unreadable replicas are omitted.
func TestRankReplicasPutsMostCompleteFirst(t *testing.T) {
	// directory returns the log directory of a broker whose only replica is t-0.
	directory := func(broker int32, replica facts.Replica, badFiles ...facts.BadFile) *facts.Directory {
		replica.Name = "t-0"
		return &facts.Directory{
			Path:     "data",
			Meta:     facts.Observe(facts.Meta{State: facts.Formatted, NodeID: &broker}),
			Contents: facts.Observe(&facts.Contents{Replicas: facts.NewReplicaList(replica), BadFiles: badFiles}),
		}
	}
	dirs := []*facts.Directory{
		directory(1, facts.Replica{EndOffset: 90}), // retention has deleted all records
		directory(2, facts.Replica{HasRecords: true, LastBatchEpoch: 2, EndOffset: 50, TrailingGap: 20}),
		directory(3, facts.Replica{HasRecords: true, LastBatchEpoch: 2, EndOffset: 40}),
		directory(4, facts.Replica{HasRecords: true, LastBatchEpoch: 3, EndOffset: 10}),
		directory(5, facts.Replica{}, facts.BadFile{Path: "data/t-0/0.log", Fault: facts.ReadFailed}),
		directory(6, facts.Replica{HasRecords: true, LastBatchEpoch: 9, EndOffset: 99}), // not requested
	}

	got := replicadiff.RankReplicas(dirs, "t-0", []int32{1, 2, 3, 4, 5})
	want := []replicadiff.ReplicaEnd{
		{Broker: 4, LeaderEpoch: 3, EndOffset: 10},
		{Broker: 3, LeaderEpoch: 2, EndOffset: 40},
		{Broker: 2, LeaderEpoch: 2, EndOffset: 30}, // without the trailing gap
		{Broker: 1, LeaderEpoch: -1},               // no batch, so no epoch
	}
	if !slices.Equal(got, want) {
		t.Errorf("RankReplicas() = %v, want %v", got, want)
	}
}
