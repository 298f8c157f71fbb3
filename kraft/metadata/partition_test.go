package metadata_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metadata"
)

func TestMovesLeaderAgreesWithTheDecodedRecord(t *testing.T) {
	for version := range int16(3) {
		for _, isr := range [][]int32{nil, {1}, make([]int32, 40)} {
			for _, leader := range []int32{-2, -1, 0, 7} {
				r := metadata.NewPartitionChangeRecord()
				r.Isr = isr
				r.Leader = leader
				r.Replicas = []int32{1, 7}
				value := metadata.AppendFramed(nil, r, version)
				if got, want := metadata.MovesLeader(value), r.MovesLeader(version); got != want {
					t.Errorf("MovesLeader(%+v in version %d) = %t, want %t", r, version, got, want)
				}
				for length := range value {
					metadata.MovesLeader(value[:length]) // must not panic
				}
			}
		}
	}
}
