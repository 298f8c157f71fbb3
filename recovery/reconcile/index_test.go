package reconcile

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// TestIndexKeepsOnlyStartsThatMatter guards the size of the index, which grows with every replica.
func TestIndexKeepsOnlyStartsThatMatter(t *testing.T) {
	const early, late = 1 << 30, 1 << 31
	startAt := func(offset int64) logStart { return logStart{firstSegment: offset, offset: offset} }
	deleted := logStart{firstSegment: late, offset: late, hasDeletedSegments: true}
	retained := logStart{firstSegment: early, offset: early, isRetained: true}

	tests := map[string]struct{ starts, want []logStart }{
		"retention applied at different times": {
			starts: []logStart{startAt(early), startAt(late)},
			want:   []logStart{{}, {}},
		},
		"segments deleted on every replica": {
			starts: []logStart{deleted, deleted},
			want:   []logStart{{hasDeletedSegments: true}, {hasDeletedSegments: true}},
		},
		"segments deleted on one replica": {
			starts: []logStart{startAt(early), deleted},
			want:   []logStart{startAt(early), deleted},
		},
		"older records within the retention": {
			starts: []logStart{retained, startAt(late)},
			want:   []logStart{retained, startAt(late)},
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			if got := startsAfterIndexing(test.starts); !slices.Equal(got, test.want) {
				t.Errorf("starts = %+v, want %+v", got, test.want)
			}
		})
	}
}

// startsAfterIndexing returns what the index has of the starts of one partition's replicas.
func startsAfterIndexing(starts []logStart) []logStart {
	var id metadata.TopicIDPartition
	topic := &indexedTopic{}
	index := &replicaIndex{topics: map[clusterid.ID]*indexedTopic{id.TopicID: topic}}
	for _, start := range starts {
		number := len(index.directories)
		dir := examinedDirectory{brokerID: int32(number), directoryIndex: number}
		index.directories = append(index.directories, dir)
		topic.appendUnranked(&foundReplica{
			examinedDirectory: &dir, start: start, hasRecords: true, end: Position{EndOffset: 1 << 32},
		})
	}
	index.rankPartitions()

	return sliceutil.Map(index.replicasOf(id), func(replica foundReplica) logStart { return replica.start })
}
