// This file orders the nodes' copies of a metadata log, so that the best one comes first.
// The package documentation explains why that copy has the most committed records.

package copies

import (
	"cmp"
	"slices"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// CompareRecency compares the valid parts of two copies by last epoch and end offset. The
// result is positive if a is more recent than b, negative if it is older, and zero
// otherwise. A copy that no node could start from is older than any usable copy.
func CompareRecency(a, b *Copy) int {
	return a.recency().Compare(b.recency())
}

// Recency is what decides which of two metadata logs is more up to date.
type Recency struct {
	IsUsable bool                   // a node could start from the log
	End      metalog.OffsetAndEpoch // the end of the log's valid part
}

// Compare returns a positive number if r is more recent than other, a negative number if it
// is older, and zero otherwise.
func (r Recency) Compare(other Recency) int {
	return cmp.Or(sliceutil.CompareTrueFirst(other.IsUsable, r.IsUsable), r.End.Compare(other.End))
}

func (c *Copy) recency() Recency {
	return Recency{IsUsable: c.isUsable(), End: c.logEnd()}
}

// rank sorts the copies, most recent first. Among equally recent copies, it prefers
// undamaged copies, then voters, then surviving nodes. It also calls selectVoters.
func (a *Assessment) rank() {
	// The tie-breakers need the voters, which come from the most recent copy.
	slices.SortStableFunc(a.Ranked, func(x, y *Copy) int { return CompareRecency(y, x) })
	a.selectVoters()

	slices.SortFunc(a.Ranked, func(x, y *Copy) int {
		return cmp.Or(
			CompareRecency(y, x),
			sliceutil.CompareTrueFirst(!x.isDamagedOrTruncated(), !y.isDamagedOrTruncated()),
			sliceutil.CompareTrueFirst(x.SnapshotFault == nil, y.SnapshotFault == nil),
			sliceutil.CompareTrueFirst(a.isVoter(x.NodeID), a.isVoter(y.NodeID)),
			sliceutil.CompareTrueFirst(!a.isDead(x.NodeID), !a.isDead(y.NodeID)),
			cmp.Compare(x.NodeID, y.NodeID),
			cmp.Compare(x.Name, y.Name),
		)
	})
}

// demoteUnconfirmed ranks the copies whose last epoch may be corrupt below all others. It
// does so only if the voters without a complete copy are too few to commit records, because
// the records that exist only in a demoted copy were not committed then.
func (a *Assessment) demoteUnconfirmed() {
	// The intact log of a dead voter proves nothing, but is a better choice than a corrupt one.
	if a.canCommitAlone(sliceutil.Reject(a.Missing, a.HasIntactCopyOf), a.Voters) {
		return
	}
	slices.SortStableFunc(a.Ranked, func(x, y *Copy) int {
		return sliceutil.CompareTrueFirst(!x.hasFinding(Unconfirmed), !y.hasFinding(Unconfirmed))
	})
}
