package metalog

import (
	"slices"

	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// StaticVoters returns the sorted IDs of the voters of a quorum that has no VotersRecord, or nil if they
// are unknown. elected has the voters of the last election, and file is the quorum-state file. Both may be
// nil. The election comes first, because the file shows only how one node is configured.
func StaticVoters(elected []int32, file *Quorum) []int32 {
	if len(elected) == 0 && file != nil {
		return slices.Sorted(slices.Values(file.Voters))
	}
	return slices.Sorted(slices.Values(elected))
}

// ElectionVoters returns the IDs of the voters that an election lists, whether or not they have voted.
func ElectionVoters(election *metadata.LeaderChangeMessage) []int32 {
	var ids []int32
	for _, voter := range election.Voters {
		ids = append(ids, voter.VoterId)
	}
	return ids
}

// LastElectionVoters returns the voters of the last election in the segments before the offset end, or
// nil if there is none. It also reads the segments that a snapshot covers, and skips damage.
func (l *Log) LastElectionVoters(end int64) ([]int32, error) {
	for _, segment := range slices.Backward(l.Segments) {
		if segment.Offset >= end {
			continue
		}

		var voters []int32
		span := Span{From: segment.Offset, To: end, Known: true, Skip: metadata.SkipAllExcept()}
		for r, err := range l.Records(span, SkipNoOps()) {
			if isDamage(err) {
				continue
			}
			if err != nil {
				return nil, err
			}
			if election, ok := r.Control.(*metadata.LeaderChangeMessage); ok && r.Offset < end {
				voters = ElectionVoters(election)
			}
		}
		if voters != nil {
			return voters, nil
		}
		end = segment.Offset
	}
	return nil, nil
}
