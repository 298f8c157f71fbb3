package copies

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// A Conflict is proof that a voter lost data that it had written, so two histories may
// have been committed. Raft guarantees a single history only if voters keep their votes
// and their logs.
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

// findConflict returns evidence that is impossible if every voter kept what it had
// written, or nil if there is none.
func (a *Assessment) findConflict() *Conflict {
	rollbacks := a.rollbackMessages()
	wasRolledBack := len(rollbacks) > 0
	rivals := a.rivalHistories(wasRolledBack)
	if len(rivals) < 2 {
		return nil
	}

	proofs := slices.Concat(sliceutil.Map(rollbacks, rollbackSentence), a.describeContradictions(rivals))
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
		// After a rollback, copies that are not proven to be identical count as different.
		return c == best || wasRolledBack || a.agree(best, c).Diverged
	})
}

// rollbackSentence turns a result of rollbackMessages, which always starts with the word
// "node", into a capitalized sentence.
func rollbackSentence(message string) string {
	return "N" + strings.TrimPrefix(message, "n") + "."
}

// unverifiableRollback describes a rollback whose consequences cannot be checked, because
// some copy has no offset in common with the best copy. An epoch and an offset identify a
// record only if no voter votes twice. The result is "" if there is no such rollback.
func (a *Assessment) unverifiableRollback() string {
	messages := a.rollbackMessages()
	if len(messages) == 0 {
		return ""
	}

	for _, c := range a.Ranked[1:] {
		if c.Prefix != nil && !a.agree(a.Best(), c).Overlap {
			return messages[len(messages)-1]
		}
	}
	return ""
}

// rollbackMessages returns a message for each sign that a node was rolled back, that is,
// restored to an older state of its disk. These are the [Outdated] findings.
func (a *Assessment) rollbackMessages() []string {
	var messages []string
	for _, c := range a.Ranked {
		for _, f := range c.Findings {
			if f.Rule == Outdated.Slug {
				messages = append(messages, f.MessageWithEvidence())
			}
		}
	}
	return messages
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

	epoch := newer.EpochAt(agreement.At)
	if epoch == older.EpochAt(agreement.At) {
		return fmt.Sprintf("The logs of %s and %s have different records at offset %d in the same epoch (%d), which "+
			"is impossible within one quorum.",
			newer.Title(), older.Title(), agreement.At, epoch)
	}

	committed := a.provenCommitted(older, newer.LastEpoch)
	if committed.Certain > agreement.At {
		return fmt.Sprintf("The log of %s is committed up to offset %d (%s), but the leader of the later epoch %d "+
			"did not have all of those records.", older.Title(), committed.Certain-1, committed.Why, newer.LastEpoch)
	}
	return ""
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
		if c.End <= divergedAt || a.agree(ref, c).Until < c.End {
			continue
		}
		history.Copies = append(history.Copies, c.Name)
		if c.NodeID >= 0 {
			history.Nodes = append(history.Nodes, c.NodeID)
		}
	}
	history.Nodes = sortedSet(history.Nodes)
	return history
}

// Explain returns paragraphs that describe the conflict and how to resolve it.
func (c *Conflict) Explain() []string {
	headline := fmt.Sprintf("SPLIT BRAIN: the metadata logs diverge at offset %d into %d versions, and more "+
		"than one version may contain committed records.", c.Offset, len(c.Histories))
	lines := []string{headline}

	for _, history := range c.Histories {
		owners := text.And(history.Copies)
		hasIDForEachCopy := len(history.Nodes) == len(history.Copies)
		if hasIDForEachCopy {
			owners = text.Nodes("node", history.Nodes)
		}
		lines = append(lines, fmt.Sprintf("The version of the log on %s has offsets %d to %d, ends in epoch %d, and "+
			"was last written at %s.",
			owners, c.Offset, history.End-1, history.LastEpoch, image.FormatTime(int64(history.LastTime))))
	}

	lines = append(lines, c.Proofs...)
	return append(lines, "Do not start these nodes together, because the elected leader would silently overwrite the "+
		"other versions of the log. Stop all nodes, back up each log directory, and compare the logs with 'kraftctl "+
		"inspect diff'. Then select the log to keep with 'kraftctl recover --copy'.")
}
