package dump

import "github.com/kraftctl/kraftctl/kraft/metalog"

// CheckEnds passes to damaged the offsets that are missing before the first segment of log and after its
// last record, if filter could have selected them. Reading the files does not reveal such a loss.
func CheckEnds(log *metalog.Log, filter *Filter, damaged func(*metalog.Damage)) error {
	selected := metalog.Whole()
	if filter.Range != nil {
		selected = *filter.Range
	}

	if gap := log.MissingStart(); gap != nil && selected.From <= gap.LastOffset {
		damaged(gap)
	}

	// The loss can extend beyond the last offset that is known to have existed.
	gap, err := log.MissingEnd(0)
	if gap != nil && selected.To >= gap.FirstOffset {
		damaged(gap)
	}
	return err
}
