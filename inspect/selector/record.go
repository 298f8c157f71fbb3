package selector

import "github.com/kraftctl/kraftctl/kraft/metadata"

// ConcernsPartition reports whether rec creates or changes a partition with the given number.
func ConcernsPartition(rec metadata.Record, partition int32) bool {
	switch r := rec.(type) {
	case *metadata.PartitionRecord:
		return r.PartitionId == partition
	case *metadata.PartitionChangeRecord:
		return r.PartitionId == partition
	}
	return false
}
