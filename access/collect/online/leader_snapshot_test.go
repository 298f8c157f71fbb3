package online

import (
	"io"
	"io/fs"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/scenario"
)

// failingLeader serves a metadata log, except for one path.
type failingLeader struct {
	Connector
	files       fstest.MapFS
	failingPath string
}

func (l failingLeader) Open(name string) (fs.File, error) {
	if name == l.failingPath {
		return nil, io.ErrClosedPipe
	}
	return l.files.Open(name)
}

func (l failingLeader) ReadClusterLog(_ kafka.Options, read func(*metalog.Log) error) error {
	log, err := metalog.OpenLog(l, metalog.PartitionDir, metalog.PartitionDir)
	if err != nil {
		return err
	}
	return read(log)
}

// A failed download must neither look like a log without deletions, nor discard what was already read.
func TestFetchLeaderSnapshotFailures(t *testing.T) {
	const segment = metalog.PartitionDir + "/00000000000000000000.log"
	unlistedReplica := scenario.Files{"facts.yaml": `
liveMetadata: {}
nodes: {1: {directories: {/data/1: {contents: {replicas: {payments-0: {}}}}}}}
`}

	tests := []struct {
		name          string
		failingPath   string
		wantSnapshot  bool
		wantDeletions bool
	}{
		{name: "no failure", wantSnapshot: true, wantDeletions: true},
		{name: "segment", failingPath: segment, wantSnapshot: true},
		{name: "whole log", failingPath: metalog.PartitionDir},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			cluster := unlistedReplica.Cluster(t)
			leader := failingLeader{files: fstest.MapFS{segment: {}}, failingPath: test.failingPath}

			FetchLeaderSnapshot(cluster, leader, kafka.Options{})

			if got := cluster.LeaderSnapshot.Known(); got != test.wantSnapshot {
				t.Errorf("LeaderSnapshot.Known() = %t, want %t", got, test.wantSnapshot)
			}
			if got := cluster.LeaderDeletions.Known(); got != test.wantDeletions {
				t.Errorf("LeaderDeletions.Known() = %t, want %t", got, test.wantDeletions)
			}
		})
	}
}
