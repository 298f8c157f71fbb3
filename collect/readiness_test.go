package collect

import (
	"testing"

	"github.com/kraftctl/kraftctl/kraft/quorum"
)

func TestMissingLeaderOnBusyMachine(t *testing.T) {
	forwarding := quorum.Check{State: quorum.NotReady, LacksLeader: true}
	late := quorum.Check{State: quorum.NotReady, IsLate: true}
	fenced := quorum.Check{State: quorum.NotReady}

	tests := []struct {
		name        string
		unready     []quorum.Check
		quorumCause Cause // why kraftctl's own query of the leader failed
		wantKnown   bool
	}{
		{name: "all queries are slow", unready: []quorum.Check{forwarding, late}, quorumCause: TimedOut},
		{name: "there is no leader", unready: []quorum.Check{forwarding}, quorumCause: NoLeader, wantKnown: true},
		{name: "the broker is fenced", unready: []quorum.Check{fenced, late}, quorumCause: TimedOut, wantKnown: true},
	}
	for _, test := range tests {
		node := &configuredNode{}
		node.Readiness = Observe(Readiness{Listening: true, UnreadyRoles: test.unready})
		query := &QuorumQuery{Status: NotKnown[*quorum.Status](Reason{Cause: test.quorumCause})}
		cluster := &clusterInputs{nodes: []*configuredNode{node}, routes: []*route{{QuorumQuery: query}}}

		cluster.discountSlowLeader()
		if got := node.Readiness.Known(); got != test.wantKnown {
			t.Errorf("%s: Readiness.Known() = %t, want %t", test.name, got, test.wantKnown)
		}
	}
}
