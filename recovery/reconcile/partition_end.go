package reconcile

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// typicalTextSize is the initial size, in bytes, of a buffer for the text form of a
// [PartitionEnd] or of its list of brokers.
const typicalTextSize = 48

// PartitionEnd is the end of a partition's best (most up-to-date) replica, and the brokers
// that can become the partition's leader. Its text form is
// PARTITION:END_OFFSET:LEADER_EPOCH:BROKERS[:START_OFFSET], such as "0:500:3:4,5".
type PartitionEnd struct {
	// The fields are ordered to need 32 bytes, because a plan can have millions of these.
	number      int32
	leaderEpoch int32
	endOffset   int64
	startOffset int64    // noStartOffset unless [PartitionEnd.RaiseStart] has set it
	leaders     *[]int32 // shared by the partitions that have the same list
}

// noStartOffset is lower than any offset.
const noStartOffset = -1

// StartOffset returns the highest log start offset of the partition's replicas, if the
// recovery must verify it.
func (e PartitionEnd) StartOffset() (offset int64, isExpected bool) {
	return e.startOffset, e.startOffset != noStartOffset
}

// RaiseStart makes the start offset at least offset.
func (e *PartitionEnd) RaiseStart(offset int64) {
	e.startOffset = max(e.startOffset, offset)
}

// Position returns the end of the best replica.
func (e PartitionEnd) Position() Position {
	return Position{LeaderEpoch: e.leaderEpoch, EndOffset: e.endOffset}
}

// PossibleLeaders returns the brokers that can become leader. The list must not be modified.
func (e PartitionEnd) PossibleLeaders() []int32 {
	if e.leaders == nil {
		return nil
	}
	return *e.leaders
}

// MarshalText implements [encoding.TextMarshaler].
func (e PartitionEnd) MarshalText() ([]byte, error) {
	return e.Append(make([]byte, 0, typicalTextSize)), nil
}

// Append appends the text form of e.
func (e PartitionEnd) Append(text []byte) []byte {
	for _, number := range []int64{int64(e.number), e.endOffset, int64(e.leaderEpoch)} {
		text = strconv.AppendInt(text, number, 10)
		text = append(text, ':')
	}
	text = appendIDs(text, e.PossibleLeaders())
	if start, isExpected := e.StartOffset(); isExpected {
		text = strconv.AppendInt(append(text, ':'), start, 10)
	}
	return text
}

// appendIDs appends the comma-separated IDs to text.
func appendIDs(text []byte, ids []int32) []byte {
	for i, id := range ids {
		if i > 0 {
			text = append(text, ',')
		}
		text = strconv.AppendInt(text, int64(id), 10)
	}
	return text
}

// UnmarshalText implements [encoding.TextUnmarshaler].
func (e *PartitionEnd) UnmarshalText(text []byte) error {
	const (
		numberField = iota
		endOffsetField
		leaderEpochField
		leadersField
		startOffsetField // optional
		fieldCount
	)
	const expected = "PARTITION:END_OFFSET:LEADER_EPOCH:BROKERS[:START_OFFSET]"
	invalid := func() error { return fmt.Errorf("invalid partition end %.100q: expected %s", text, expected) }

	fields := strings.Split(string(text), ":")
	if len(fields) == startOffsetField {
		fields = append(fields, strconv.Itoa(noStartOffset))
	}
	if len(fields) != fieldCount {
		return invalid()
	}

	number, numberErr := strconv.ParseInt(fields[numberField], 10, 32)
	endOffset, offsetErr := strconv.ParseInt(fields[endOffsetField], 10, 64)
	leaderEpoch, epochErr := strconv.ParseInt(fields[leaderEpochField], 10, 32)
	leaders, leadersErr := parseIDs(fields[leadersField])
	startOffset, startErr := strconv.ParseInt(fields[startOffsetField], 10, 64)
	if errors.Join(numberErr, offsetErr, epochErr, leadersErr, startErr) != nil {
		return invalid()
	}

	*e = PartitionEnd{
		number:      int32(number),
		leaderEpoch: int32(leaderEpoch),
		endOffset:   endOffset,
		startOffset: startOffset,
		leaders:     &leaders,
	}
	return nil
}

// parseIDs parses comma-separated broker IDs. It skips empty items.
func parseIDs(text string) ([]int32, error) {
	var ids []int32
	for field := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ',' }) {
		id, err := strconv.ParseInt(field, 10, 32)
		if err != nil {
			return nil, err
		}
		ids = append(ids, int32(id))
	}
	return ids, nil
}
