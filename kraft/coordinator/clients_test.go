package coordinator

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/record"
)

func TestClientsReplayOffsets(t *testing.T) {
	const transactional, control = 0x10, 0x30 // batch attributes
	key := []byte("\x00\x01" + "\x00\x01g" + "\x00\x01t" + "\x00\x00\x00\x02")
	commit := func(offset byte) record.Record { return record.Record{Key: key, Value: []byte{1: 3, 9: offset}} }

	clients, _ := NewClients(OffsetsTopic)
	for _, step := range []struct {
		name       string
		attributes int16
		record     record.Record
		want       int64 // 0 for no position
	}{
		{"commit", 0, commit(9), 9},
		{"reset", 0, commit(5), 5},
		{"open transaction", transactional, commit(7), 5},
		{"abort marker", control, record.Record{Key: []byte{0, 0, 0, 0}}, 5},
		{"second transaction", transactional, commit(6), 5},
		{"commit marker", control, record.Record{Key: []byte{0, 0, 0, 1}}, 6},
		{"tombstone", 0, record.Record{Key: key}, 0},
	} {
		err := clients.Replay(&record.Batch{Attributes: step.attributes}, &step.record)
		var want []Position
		if step.want > 0 {
			want = []Position{{Group: "g", Topic: "t", Partition: 2, Offset: step.want}}
		}
		if got := clients.Positions(); err != nil || !slices.Equal(got, want) {
			t.Errorf("after the %s: got %v and error %v, want %v", step.name, got, err, want)
		}
	}
}

func TestSharePositionIncludesStateBatches(t *testing.T) {
	// An update with start offset 3, and one acknowledged batch from offset 3 to 19.
	update := record.Record{
		Key:   []byte{1: shareUpdateType, 3: 1, 4: 'g', 24: 0},
		Value: []byte{17: 3, 18: 2, 26: 3, 34: 19, 35: 2, 39: 0},
	}
	clients, _ := NewClients(ShareStateTopic)
	err := clients.Replay(&record.Batch{}, &update)
	if got, want := clients.Positions(), []Position{{Group: "g", Offset: 20}}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v and error %v, want %v", got, err, want)
	}
}
