package image

import (
	"encoding/binary"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// TestByIDAgreesWithTheMap adds and removes topics whose IDs often compete for a slot of the index.
func TestByIDAgreesWithTheMap(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))

	// The first byte does not affect the slot, and the last byte does.
	var ids []metadata.UUID
	for first := range byte(4) {
		for last := range byte(16) {
			ids = append(ids, metadata.UUID{0: first, 15: last})
		}
	}

	topics := newTopics()
	for step := range 2000 {
		id := ids[r.IntN(len(ids))]
		if topic := topics.byID[id]; topic != nil {
			topics.remove(topic)
		} else {
			topics.add(id, strconv.Itoa(step))
		}
		if step%100 == 0 {
			topics = topics.clone(keepAllPartitions)
		}

		for _, id := range ids {
			if got, want := topics.ByID(id), topics.byID[id]; got != want {
				t.Fatalf("step %d: ByID(%v) = %v, want %v", step, id, got, want)
			}
		}
	}
}

func TestMostTopicsWithRandomIDsAreInTheIndex(t *testing.T) {
	const topicCount = 1000
	r := rand.New(rand.NewPCG(1, 1))

	topics := newTopics()
	for i := range topicCount {
		var id metadata.UUID
		binary.BigEndian.PutUint64(id[8:], r.Uint64())
		topics.add(id, strconv.Itoa(i))
	}

	found := 0
	for id := range topics.IDs() {
		if topics.index.find(id) != nil {
			found++
		}
	}
	if want := topicCount * 3 / 4; found < want {
		t.Errorf("the index has %d of %d topics, want at least %d", found, topicCount, want)
	}
}
