package timeline

import "github.com/kraftctl/kraftctl/kraft/metalog"

// A Term is the period in which one controller was the leader.
type Term struct {
	Epoch  int32 `json:"epoch"`
	Leader int32 `json:"leader"` // the node ID, or -1 if unknown

	// From and To are the times of the first and last record, in milliseconds since the
	// Unix epoch. They are close to the real bounds, because a leader writes twice a second.
	From int64 `json:"from"`
	To   int64 `json:"to"`

	History int `json:"history"` // an index into [Timeline.Histories]

	firstOffset, lastOffset int64 // of the first and last record
}

// trackTerm extends the latest term by the current record, or starts a new term if the
// record begins another epoch.
func (o *observer) trackTerm() {
	if !o.isSelected {
		return
	}

	step := o.step
	if !o.continuesTerm(step.Record) {
		o.terms = append(o.terms, Term{
			Epoch:       step.Epoch,
			Leader:      o.state().Leader.ID,
			From:        step.Timestamp,
			To:          step.Timestamp,
			History:     o.history,
			firstOffset: step.Offset,
		})
	}
	o.extendTerm(step.Record)
}

// continuesTerm reports whether r belongs to the latest term.
func (o *observer) continuesTerm(r *metalog.Record) bool {
	return len(o.terms) > 0 && o.terms[len(o.terms)-1].Epoch == r.Epoch
}

// extendTerm includes r in the latest term.
func (o *observer) extendTerm(r *metalog.Record) {
	term := &o.terms[len(o.terms)-1]
	term.To = max(term.To, r.Timestamp)
	term.lastOffset = max(term.lastOffset, r.Offset)
}
