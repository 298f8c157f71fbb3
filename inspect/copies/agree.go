package copies

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Agreement is how far the valid parts of two copies are the same.
type Agreement struct {
	Overlap bool  // set when there are offsets that both have
	Until   int64 // the offset up to which they agree (exclusive)
	// Diverged is set when both have a valid batch at offset At, and not the same one. At is later than Until when the logs have no
	// batch in common, so that the place where they diverged is not known exactly.
	Diverged    bool
	At          int64
	SameContent bool // set when only the epochs of the two batches at At differ, which no checksum covers: one of them is damaged
	// Lacks is how many batches of the first copy the second lacks or has differently, and Extra how many the second has of its
	// own, from Until on.
	Lacks, Extra int
}

// Agree compares the valid part of a copy with that of another, batch by batch.
func Agree(ref, c *Copy) Agreement {
	from := max(ref.Start, c.Start)
	shift := max(ref.prints.shift, c.prints.shift)
	a, b := ref.printsFrom(from, shift), c.printsFrom(from, shift)
	g := Agreement{Overlap: len(a) > 0 && len(b) > 0, Until: -1}
	for len(a) > 0 && len(b) > 0 {
		if a[0] == b[0] {
			g.Until, a, b = a[0].next, a[1:], b[1:]
			continue
		}
		x, y := ref.refine(a), c.refine(b)
		if len(x) == len(a) && len(y) == len(b) {
			break
		}
		a, b = x, y
	}
	if len(a) > 0 && len(b) > 0 && a[0].batches == 1 && b[0].batches == 1 {
		same := b[0]
		same.epoch = a[0].epoch
		g.Diverged, g.At, g.SameContent = true, max(a[0].base, b[0].base, from), a[0] == same
	}
	if g.Until < 0 { // no batch in common: what both had before it is seen by the epochs alone
		g.Until = byEpochs(ref, c)
		if g.Overlap {
			g.Until = min(g.Until, from)
		}
		a, b = ref.printsFrom(g.Until, shift), c.printsFrom(g.Until, shift)
	}
	for _, one := range [][2]*Copy{{ref, c}, {c, ref}} {
		if at, ok := one[0].contradicts(one[1]); ok && !g.Overlap {
			g.Diverged, g.At, g.Until = true, at, min(g.Until, at)
		}
	}
	g.Lacks, g.Extra = count(a), count(b)
	return g
}

// contradicts reports whether the newest snapshot of a copy ends in another epoch than the other copy has there, and where.
func (c *Copy) contradicts(other *Copy) (int64, bool) {
	at := c.snapshotEnd() - 1
	if at < 0 {
		return 0, false
	}
	epoch := other.EpochAt(at)
	return at, epoch >= 0 && epoch != c.Prefix.Snapshots[0].Epoch
}

// byEpochs returns the offset up to which two copies have the same records by what their epochs say, because an epoch and an offset name
// one record (KIP-595), and by their snapshots, which are made of committed records.
func byEpochs(x, y *Copy) int64 {
	if x.Prefix == nil || y.Prefix == nil {
		return 0
	}
	end := min(x.End, y.End)
	until := min(end, x.snapshotEnd(), y.snapshotEnd())
	for _, a := range slices.Backward(x.terms()) {
		for _, b := range slices.Backward(y.terms()) {
			if a.Epoch == b.Epoch {
				return max(until, min(end, a.Offset, b.Offset))
			}
		}
	}
	return until
}

// terms returns where the epochs of a copy end, that of its first snapshot too.
func (c *Copy) terms() []metalog.OffsetAndEpoch {
	var terms []metalog.OffsetAndEpoch
	if s := c.Prefix.Snapshots; len(s) > 0 && s[0].Offset == c.Start && s[0].Offset > 0 {
		terms = append(terms, metalog.OffsetAndEpoch{Epoch: s[0].Epoch, Offset: s[0].Offset})
	}
	for i, e := range c.Epochs {
		end := c.End
		if i+1 < len(c.Epochs) {
			end = c.Epochs[i+1].Start
		}
		terms = append(terms, metalog.OffsetAndEpoch{Epoch: e.Epoch, Offset: end})
	}
	return terms
}

// snapshotEnd returns the end offset of the newest snapshot of the valid part, 0 when there is none.
func (c *Copy) snapshotEnd() int64 {
	if c.Prefix == nil || len(c.Prefix.Snapshots) == 0 {
		return 0
	}
	return c.Prefix.Snapshots[0].Offset
}

// EpochAt returns the epoch of the batch with an offset, -1 when it is not in the valid part.
func (c *Copy) EpochAt(offset int64) int32 {
	if offset >= c.Start && offset < c.End {
		for _, e := range slices.Backward(c.Epochs) {
			if e.Start <= offset {
				return e.Epoch
			}
		}
	}
	if c.Prefix != nil {
		for _, s := range c.Prefix.Snapshots {
			if s.Offset == offset+1 {
				return s.Epoch
			}
		}
	}
	return -1
}

// Conflict is proof that a voter lost what it had written, so that two histories may have been committed. Raft promises one
// history only as long as voters keep their votes and their logs.
type Conflict struct {
	Offset    int64     `json:"offset"`    // the first one at which the histories differ
	Histories []History `json:"histories"` // the histories from there on, the one that goes furthest first
	// Proofs say how the files prove it.
	Proofs []string `json:"proofs"`
}

// History is one of several versions of the log.
type History struct {
	// Nodes are those that have it, Copies the names of their copies.
	Nodes  []int32  `json:"nodeIds"`
	Copies []string `json:"copyNames"`
	// End is the offset after its last record, LastEpoch the epoch of that, LastTime its time in ms since 1970.
	End       int64           `json:"endOffset"`
	LastEpoch int32           `json:"lastEpoch"`
	LastTime  image.Timestamp `json:"lastTime,omitzero"`
}

// findConflict looks for what cannot be when every voter kept what it had written.
func (a *Assessment) findConflict() {
	x := &Conflict{}
	for _, vote := range a.forgottenVotes() {
		x.Proofs = append(x.Proofs, "N"+strings.TrimPrefix(vote, "n")+".")
	}
	// Once a vote was forgotten, copies are only the same as far as that can be seen.
	best, forgot := a.Best(), len(x.Proofs) > 0
	list := slices.DeleteFunc(a.Histories(), func(c *Copy) bool { return c.has(Unconfirmed) || c != best && !forgot && !a.agree(best, c).Diverged })
	if len(list) < 2 {
		return
	}
	for i, one := range list {
		for _, other := range list[i+1:] {
			if proof := a.contradiction(one, other); proof != "" {
				x.Proofs = append(x.Proofs, proof)
			}
		}
	}
	if len(x.Proofs) == 0 {
		return
	}
	x.Offset = math.MaxInt64
	for _, other := range list[1:] {
		x.Offset = min(x.Offset, a.agree(list[0], other).Until)
	}
	for _, one := range list {
		x.Histories = append(x.Histories, a.history(one, x.Offset))
	}
	a.Conflict = x
}

// unseenVote returns a forgotten vote after which nothing shows whether two copies are the same, because they have no offset in common:
// an epoch and an offset name one record only as long as nobody votes twice. Empty when there is none.
func (a *Assessment) unseenVote() string {
	forgot := a.forgottenVotes()
	if len(forgot) > 0 && slices.ContainsFunc(a.Ranked[1:], func(c *Copy) bool { return c.Prefix != nil && !a.agree(a.Best(), c).Overlap }) {
		return forgot[len(forgot)-1]
	}
	return ""
}

// forgottenVotes says in words which votes nodes have forgotten.
func (a *Assessment) forgottenVotes() []string {
	var list []string
	for _, c := range a.Ranked {
		for _, f := range c.Findings {
			if f.Rule == Outdated.Slug {
				list = append(list, f.MessageWithEvidence())
			}
		}
	}
	return list
}

// contradiction is proof that two histories cannot both be of one Raft quorum; empty when there is none. The first goes further.
func (a *Assessment) contradiction(one, other *Copy) string {
	g := a.agree(one, other)
	if g.Diverged && one.EpochAt(g.At) == other.EpochAt(g.At) {
		return fmt.Sprintf("The logs of %s and %s have different records at offset %d in the same epoch (%d), which "+
			"is impossible within one quorum.",
			one.Title(), other.Title(), g.At, one.EpochAt(g.At))
	}
	if c := a.certain(other, one.LastEpoch); g.Diverged && c.Certain > g.At {
		return fmt.Sprintf("The log of %s is committed up to offset %d (%s), but the leader of the later epoch %d "+
			"did not have all of those records.", other.Title(), c.Certain-1, c.Why, one.LastEpoch)
	}
	return ""
}

func (a *Assessment) history(of *Copy, from int64) History {
	h := History{Copies: []string{}, End: of.End, LastEpoch: of.LastEpoch, LastTime: image.Timestamp(of.LastTime)}
	for _, c := range a.Ranked {
		if c.End > from && a.agree(of, c).Until >= c.End {
			h.Copies = append(h.Copies, c.Name)
			if c.NodeID >= 0 {
				h.Nodes = append(h.Nodes, c.NodeID)
			}
		}
	}
	h.Nodes = sorted(h.Nodes)
	return h
}

// Words say what happened and what to do.
func (x *Conflict) Words() []string {
	words := []string{fmt.Sprintf("SPLIT BRAIN: the metadata logs diverge at offset %d into %d versions, and more "+
		"than one version may contain committed records.", x.Offset, len(x.Histories))}
	for _, h := range x.Histories {
		who := text.And(h.Copies)
		if len(h.Nodes) == len(h.Copies) {
			who = text.Nodes("node", h.Nodes)
		}
		words = append(words, fmt.Sprintf("The version of the log on %s has offsets %d to %d, ends in epoch %d, and "+
			"was last written at %s.", who, x.Offset, h.End-1, h.LastEpoch, image.Time(int64(h.LastTime))))
	}
	words = append(words, x.Proofs...)
	return append(words, "Do not start these nodes together, because the elected leader would silently overwrite the "+
		"other versions of the log. Stop all nodes, back up each log directory, and compare the logs with 'kraftctl "+
		"inspect diff'. Then select the log to keep with 'kraftctl recover --copy'.")
}
