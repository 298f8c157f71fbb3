package apply

import (
	"cmp"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/recovery"
)

func TestCheckNodes(t *testing.T) {
	plan := &recovery.Plan{Nodes: []recovery.Node{
		{ID: 1, FoundAt: []string{"ssh://one/a"}},
		{ID: 2, FoundAt: []string{"ssh://two/a"}, Dead: true},
		{ID: 3, Dead: true},
		{ID: 4},
	}}
	tests := []struct {
		name     string
		passed   string
		claimed  string // the argument that the answer names, if it is not the one that was passed
		ids      []int32
		isDenied bool
	}{
		{name: "as planned", passed: "ssh://one/a", ids: []int32{1}},
		{name: "another path of the survivor", passed: "ssh://one/b", ids: []int32{1}},
		{name: "replacement next to the survivor", passed: "ssh://one/b", ids: []int32{3}},
		{name: "another replacement", passed: "ssh://new/a", ids: []int32{2}},
		{name: "survivor that was not found over SSH", passed: "ssh://new/a", ids: []int32{4}},
		{name: "replacement with another ID", passed: "ssh://two/a", ids: []int32{3}, isDenied: true},
		{name: "survivor of another host", passed: "ssh://new/a", ids: []int32{1}, isDenied: true},
		{name: "two nodes for one argument", passed: "ssh://new/a", ids: []int32{2, 3}, isDenied: true},
		{name: "foreign argument", passed: "ssh://two/a", claimed: "ssh://one/a", ids: []int32{1}, isDenied: true},
	}
	for _, test := range tests {
		nodes := sliceutil.Map(test.ids, func(id int32) examinedNode {
			names := []string{cmp.Or(test.claimed, test.passed)}
			return examinedNode{NodeState: recovery.NodeState{ID: id}, Arguments: names}
		})
		host := &site{name: loginOf(test.passed), arguments: []argument{{Name: test.passed}}}
		if err := host.checkNodes(plan, nodes); (err != nil) != test.isDenied {
			t.Errorf("%s: checkNodes() = %v, want a refusal: %t", test.name, err, test.isDenied)
		}
	}
}

func TestCombineAnswers(t *testing.T) {
	reports := func(name string, isController bool, following ...int32) witness {
		state := recovery.QuorumState{HasLeader: len(following) > 0, Following: following}
		answers := []quorumAnswer{{QuorumState: state}}
		return witness{site: &site{name: name}, isController: isController, answers: answers}
	}
	const controller, broker, here = true, false, ""
	twice := reports("a", controller, 1)
	twice.answers = slices.Repeat(twice.answers, 2)

	tests := []struct {
		name          string
		witnesses     []witness
		wantFollowing []int32 // nil if the leader is not confirmed
	}{
		{"one controller", []witness{reports("a", controller, 1), reports("b", controller)}, nil},
		{"one host twice", []witness{twice}, nil},
		{"two brokers", []witness{reports("a", broker, 1), reports("b", broker, 1)}, nil},
		{"broker and controller", []witness{reports("a", broker, 1, 5), reports("b", controller, 1)}, []int32{1}},
		{"confirmed from here", []witness{reports(here, broker, 1), reports("a", broker, 1, 5)}, []int32{1}},
		{"only from here", []witness{reports(here, broker, 1)}, []int32{1}},
	}
	for _, test := range tests {
		state, err := combineAnswers(test.witnesses)
		isConfirmed := test.wantFollowing != nil
		hasFollowers := slices.Equal(state.Following, test.wantFollowing)
		if (err == nil) != isConfirmed || state.HasLeader != isConfirmed || !hasFollowers {
			t.Errorf("%s: combineAnswers() = %+v, %v; want the followers %v", test.name, state, err, test.wantFollowing)
		}
	}
}
