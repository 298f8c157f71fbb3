package copies

import (
	"fmt"
	"math"
	"slices"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// A Conflict is proof of a split brain: the nodes' copies of the metadata log have diverged,
// and more than one version may contain committed records. Raft prevents this only as long
// as every voter keeps the votes and records that it has written.
type Conflict struct {
	Offset    int64     `json:"offset"`    // first offset at which the histories differ
	Histories []History `json:"histories"` // most recent first
	Proofs    []string  `json:"proofs"`    // sentences that describe the evidence
}

// A History is one of several diverged versions of the log.
type History struct {
	Nodes     []int32         `json:"nodeIds"`           // nodes that have this version
	Copies    []string        `json:"copyNames"`         // names of the copies that have this version
	End       int64           `json:"endOffset"`         // offset after the last record
	LastEpoch int32           `json:"lastEpoch"`         // epoch of the last record
	LastTime  image.Timestamp `json:"lastTime,omitzero"` // time of the last record
}

// findConflict returns proof of a split brain, or nil if there is none. Diverged logs are
// proof only if a node was rolled back to an older state of its disk, or if the logs could
// not have come from one quorum.
func (a *Assessment) findConflict() *Conflict {
	rollbacks := a.rollbackMessages()
	wasRolledBack := len(rollbacks) > 0
	rivals := a.rivalHistories(wasRolledBack)
	if len(rivals) < 2 {
		return nil
	}

	proofs := slices.Concat(sliceutil.Map(rollbacks, text.Sentence), a.describeContradictions(rivals))
	if len(proofs) == 0 {
		return nil // logs also diverge harmlessly, if a former leader has uncommitted records
	}

	conflict := &Conflict{Offset: math.MaxInt64, Proofs: proofs}
	newest := rivals[0]
	for _, c := range rivals[1:] {
		conflict.Offset = min(conflict.Offset, a.agree(newest, c).Until)
	}
	for _, c := range rivals {
		conflict.Histories = append(conflict.Histories, a.historyOf(c, conflict.Offset))
	}
	return conflict
}

// rivalHistories returns one copy for each version of the log that competes with the
// others, most recent first. It ignores copies whose epochs may be corrupt.
func (a *Assessment) rivalHistories(wasRolledBack bool) []*Copy {
	best := a.Best()
	return sliceutil.Filter(a.Histories(), func(c *Copy) bool {
		if c.hasFinding(Unconfirmed) {
			return false
		}
		// After a rollback, an epoch and an offset no longer identify a record, so a copy
		// counts as a rival even without a proven divergence.
		return c == best || wasRolledBack || a.agree(best, c).Diverged
	})
}

// describeContradictions returns a sentence for each pair of rivals that cannot come from
// the same Raft quorum. rivals must be sorted with the most recent copy first.
func (a *Assessment) describeContradictions(rivals []*Copy) []string {
	var sentences []string
	for i, newer := range rivals {
		for _, older := range rivals[i+1:] {
			if sentence := a.describeContradiction(newer, older); sentence != "" {
				sentences = append(sentences, sentence)
			}
		}
	}
	return sentences
}

// describeContradiction explains why two copies cannot come from the same Raft quorum. It
// returns "" if they can.
func (a *Assessment) describeContradiction(newer, older *Copy) string {
	agreement := a.agree(newer, older)
	if !agreement.Diverged {
		return ""
	}

	// An epoch has one leader, which writes each offset only once.
	epoch := newer.EpochAt(agreement.At)
	if epoch == older.EpochAt(agreement.At) {
		return fmt.Sprintf("The logs of %s and %s have different records at offset %d in the same epoch (%d), which "+
			"is impossible within one quorum.",
			newer.Title(), older.Title(), agreement.At, epoch)
	}

	// A leader has every record that was committed before its epoch.
	committed := a.provenCommitted(older, newer.LastEpoch)
	if committed.Certain > agreement.At {
		return fmt.Sprintf("The log of %s is committed up to offset %d (%s), but the leader of the later epoch %d "+
			"did not have all of those records.", older.Title(), committed.Certain-1, committed.Why, newer.LastEpoch)
	}

	// A snapshot has only committed records. The older node has learned of their commit in its
	// current epoch at the latest, so no leader since then can have lacked them.
	isKnownToNewerLeader := older.Quorum != nil && older.CurrentEpoch() <= newer.LastEpoch
	isAlsoCommitted := a.provenCommitted(newer, anyEpoch).Certain > agreement.At
	if older.snapshotEnd() > agreement.At && (isKnownToNewerLeader || isAlsoCommitted) {
		return fmt.Sprintf("The log of %s is committed up to offset %d (it has the snapshot %s), but the log of %s "+
			"has other records from offset %d.", older.Title(), older.snapshotEnd()-1,
			older.Prefix.Snapshots[0].Base, newer.Title(), agreement.At)
	}

	// An epoch begins with one LeaderChange record, which both logs would have.
	for _, e := range older.elections {
		isRepeated := func(other election) bool { return other.epoch == e.epoch && other.offset != e.offset }
		if e.offset >= agreement.At && slices.ContainsFunc(newer.elections, isRepeated) {
			return fmt.Sprintf("The logs of %s and %s begin epoch %d at different offsets, which is impossible "+
				"within one quorum.", newer.Title(), older.Title(), e.epoch)
		}
	}

	// Kafka unfences a broker only after its registration is committed.
	hasCommitted := slices.ContainsFunc(older.progress, func(p progressProof) bool {
		return p.readOffset >= agreement.At
	})
	switch {
	case !hasCommitted:
		return ""
	case agreement.At == 0:
		return fmt.Sprintf("The logs of %s and %s have no record in common, although the log of %[2]s has committed "+
			"records. One of the logs was started on an empty disk.", newer.Title(), older.Title())
	default:
		return fmt.Sprintf("The log of %s has committed records after offset %d (it unfences a broker that "+
			"registered there), but the log of %s has other records.", older.Title(), agreement.At-1, newer.Title())
	}
}

// historyOf returns the history that ref represents. It lists the copies that are a prefix
// of ref and extend beyond the offset divergedAt.
func (a *Assessment) historyOf(ref *Copy, divergedAt int64) History {
	history := History{
		Copies:    []string{},
		End:       ref.End,
		LastEpoch: ref.LastEpoch,
		LastTime:  image.Timestamp(ref.LastTime),
	}

	for _, c := range a.Ranked {
		if c.End <= divergedAt || !a.isPrefixOf(c, ref) {
			continue
		}
		history.Copies = append(history.Copies, c.Name)
		if c.hasNodeID() {
			history.Nodes = append(history.Nodes, c.NodeID)
		}
	}
	history.Nodes = sortedSet(history.Nodes)
	return history
}

// conflictWarning is the last paragraph of [Conflict.Explain].
const conflictWarning = "Do not start these nodes together, because the elected leader would silently " +
	"overwrite the other versions of the log."

// Explain returns paragraphs that describe the conflict.
func (c *Conflict) Explain() []string {
	headline := fmt.Sprintf("SPLIT BRAIN: the metadata logs diverge at offset %d into %d versions, and more "+
		"than one version may contain committed records.", c.Offset, len(c.Histories))

	paragraphs := []string{headline}
	for _, history := range c.Histories {
		paragraphs = append(paragraphs, history.describe(c.Offset))
	}
	paragraphs = append(paragraphs, c.Proofs...)
	return append(paragraphs, conflictWarning)
}

// describe returns a sentence about the records of h from the offset divergedAt onward.
func (h History) describe(divergedAt int64) string {
	owners := text.And(h.Copies)
	hasIDForEachCopy := len(h.Nodes) == len(h.Copies)
	if hasIDForEachCopy {
		owners = text.Nodes("node", h.Nodes)
	}
	return fmt.Sprintf("The version of the log on %s has offsets %d to %d, ends in epoch %d, and "+
		"was last written at %s.",
		owners, divergedAt, h.End-1, h.LastEpoch, text.FormatTime(int64(h.LastTime)))
}
