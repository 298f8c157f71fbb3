package collect

import (
	"testing"

	"github.com/kraftctl/kraftctl/kraft/config"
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

func TestFrozenNodeIsNotAskedForCertificates(t *testing.T) {
	for _, isSilent := range []bool{false, true} {
		settings := &config.Node{Listeners: []config.Endpoint{{Protocol: "SSL"}}}
		node := &configuredNode{config: &Config{Verdict: &config.Verdict{Node: settings}}}
		node.listeners = make([]quorum.Listener, 1)
		node.Readiness = Observe(Readiness{Listening: true, UnreadyRoles: []quorum.Check{{IsSilent: isSilent}}})

		listeners := (&clusterInputs{nodes: []*configuredNode{node}}).localTLSListeners()
		if isSkipped := len(listeners) == 0; isSkipped != isSilent {
			t.Errorf("silent: %t, got %d listeners to probe", isSilent, len(listeners))
		}
	}
}
