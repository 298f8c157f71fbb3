package timeline_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

func TestDuplicateIDs(t *testing.T) {
	// Each letter is a registration with that incarnation ID: of a controller, or in upper case of a broker.
	for history, want := range map[string]int{"abc": 0, "aab": 0, "aAaA": 0, "ABB": 0, "abab": 2, "abca": 1, "ABA": 1} {
		node := newSingleVoter()
		for _, letter := range []byte(history) {
			id := metadata.UUID{letter}
			if letter >= 'a' {
				node.Append(epoch1, &metadata.RegisterControllerRecord{ControllerId: 2, IncarnationId: id})
			} else {
				node.Append(epoch1, &metadata.RegisterBrokerRecord{BrokerId: 2, IncarnationId: id})
			}
		}
		recent, err := timeline.ReadRecent(node.Log(t), image.Provenance{})
		if err != nil {
			t.Fatal(err)
		}

		got := 0
		for _, duplicate := range recent.Duplicates {
			got += duplicate.Count
		}
		if got != want {
			t.Errorf("%s: an incarnation ID has returned %d times, want %d", history, got, want)
		}
	}
}
