package online

import (
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/kraft/config"
)

func TestMissingLeaderOnBusyMachine(t *testing.T) {
	forwarding := quorum.Check{State: quorum.NotReady, LacksLeader: true}
	late := quorum.Check{State: quorum.NotReady, IsLate: true}
	fenced := quorum.Check{State: quorum.NotReady}

	tests := []struct {
		name        string
		unready     []quorum.Check
		quorumCause facts.Cause // why kraftctl's own query of the leader failed
		wantKnown   bool
	}{
		{name: "all queries are slow", unready: []quorum.Check{forwarding, late}, quorumCause: facts.TimedOut},
		{name: "there is no leader", unready: []quorum.Check{forwarding}, quorumCause: facts.NoLeader, wantKnown: true},
		{
			name:        "the broker is fenced",
			unready:     []quorum.Check{fenced, late},
			quorumCause: facts.TimedOut,
			wantKnown:   true,
		},
	}
	for _, test := range tests {
		node := &Node{}
		node.Readiness = facts.Observe(facts.Readiness{Listening: true, UnreadyRoles: test.unready})
		query := &facts.QuorumQuery{Status: facts.NotKnown[*quorum.Status](facts.Reason{Cause: test.quorumCause})}
		cluster := &Cluster{Nodes: []*Node{node}, Routes: []*Route{{QuorumQuery: query}}}

		cluster.discountSlowLeader()
		if got := node.Readiness.Known(); got != test.wantKnown {
			t.Errorf("%s: Readiness.Known() = %t, want %t", test.name, got, test.wantKnown)
		}
	}
}

func TestFrozenNodeIsNotAskedForCertificates(t *testing.T) {
	for _, isSilent := range []bool{false, true} {
		settings := &config.Node{Listeners: []config.Endpoint{{Protocol: "SSL"}}}
		node := &Node{Config: &facts.Config{Verdict: &config.Verdict{Node: settings}}}
		node.listeners = make([]quorum.Listener, 1)
		node.Readiness = facts.Observe(
			facts.Readiness{Listening: true, UnreadyRoles: []quorum.Check{{IsSilent: isSilent}}},
		)

		listeners := (&Cluster{Nodes: []*Node{node}}).localTLSListeners()
		if isSkipped := len(listeners) == 0; isSkipped != isSilent {
			t.Errorf("silent: %t, got %d listeners to probe", isSilent, len(listeners))
		}
	}
}
