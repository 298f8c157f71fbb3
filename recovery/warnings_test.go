package recovery

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// TestWarnsOfSecondQuorum checks the warning about dead voters that could form a majority.
func TestWarnsOfSecondQuorum(t *testing.T) {
	sources := copiesOf(t, dynamicQuorumOfThree()[0])
	opts := Options{Dead: []int32{2, 3}, Node: defaultSeedNode}
	p := mustPlanCopies(t, sources, opts)
	checkWarns(t, p, "Never start nodes 2 and 3 with their old")
}

// TestSecondQuorumIncludesSurvivors checks that the warning counts surviving voters as
// well as dead ones, and is omitted if they cannot form a majority.
func TestSecondQuorumIncludesSurvivors(t *testing.T) {
	t.Run("five voters", func(t *testing.T) {
		survivors := identicalVoters(5, dynamicQuorum)[:2]
		p := mustPlan(t, Options{Dead: []int32{3, 4, 5}, Node: defaultSeedNode}, survivors...)
		checkWarns(t, p,
			"Never start nodes 2, 3, 4 and 5 with their old metadata logs")
	})

	t.Run("two voters", func(t *testing.T) {
		survivor := identicalVoters(2, dynamicQuorum)[0]
		p := mustPlan(t, Options{Dead: []int32{2}, Node: defaultSeedNode}, survivor)
		if warnings := strings.Join(p.Warnings, "\n"); strings.Contains(warnings, "split brain") {
			t.Errorf("want no warning about a second quorum for one other voter, got:\n%s", warnings)
		}
	})
}

// TestWarnsOfUnusualVoter checks the warnings for a voter that has a broker's ID or an
// unknown listener name.
func TestWarnsOfUnusualVoter(t *testing.T) {
	voter := dynamicQuorumOfThree()[0].add(1, &metadata.RegisterBrokerRecord{BrokerId: 9})

	t.Run("ID of a broker", func(t *testing.T) {
		opts := Options{
			Dead:      []int32{1, 2, 3},
			Node:      9,
			Endpoints: []Endpoint{newEndpoint(9, "C", "h", 1)},
		}
		checkWarns(t, mustPlan(t, opts, voter.clone(9)), "a controller only in combined mode")
	})

	t.Run("new listener name", func(t *testing.T) {
		opts := Options{
			Dead:      []int32{2, 3},
			Node:      defaultSeedNode,
			Endpoints: []Endpoint{newEndpoint(1, "SECRET", "h", 1)},
		}
		checkWarns(t, mustPlan(t, opts, voter),
			"gives node 1 the new listener name SECRET (previous endpoint: CONTROLLER://c1:9093)")
	})
}
