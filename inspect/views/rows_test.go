package views

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/image"
)

func TestControllerStates(t *testing.T) {
	tests := []struct {
		name   string
		leader int32
		voters []int32
		want   []any // the states of controllers 1, 2 and 3
	}{
		{"removed controller", 1, []int32{1, 2}, []any{"active", "standby", "not-a-voter"}},
		{"leader that removes itself", 1, []int32{2, 3}, []any{"active", "standby", "standby"}},
		{"unknown voters", 1, nil, []any{"active", "standby", "standby"}},
		{"unknown leader", -1, []int32{1, 2}, []any{"unknown", "unknown", "not-a-voter"}},
	}
	for _, test := range tests {
		img := image.New()
		img.Leader.ID = test.leader
		for _, id := range []int32{1, 2, 3} {
			img.Controllers[id] = &image.Controller{ID: id}
		}
		for _, id := range test.voters {
			img.Voters[id] = &image.Voter{ID: id}
		}

		var states []any
		filter := NewFilter()
		Controllers.Select(img, &filter).Rows(func(row []any) { states = append(states, row[1]) })
		if !slices.Equal(states, test.want) {
			t.Errorf("%s: got the states %q, want %q", test.name, states, test.want)
		}
	}
}

// A broker's answers leave most fields of a state at their zero values, which must not be printed.
func TestColumnIsEmptyUnlessABrokerSuppliesIt(t *testing.T) {
	view := &View{
		Columns: []Column{{fromBroker: BasicState}, {fromBroker: Reassignments}, {}},
		Rows:    func(_ *image.Image, _ *Filter, add func(...any)) { add(1, 0, 0) },
	}

	var got []any
	view.LimitedTo(BasicState).Rows(nil, nil, func(row ...any) { got = row })
	if want := []any{1, nil, nil}; !slices.Equal(got, want) {
		t.Errorf("got the row %v, want %v", got, want)
	}
}
