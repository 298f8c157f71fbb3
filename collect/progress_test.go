package collect

import (
	"testing"

	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/source"
)

func TestSilentAddressIsNoLostQuorum(t *testing.T) {
	for isUnanswered, want := range map[bool]Cause{true: NoAnswer, false: NoLeader} {
		query := &QuorumQuery{Address: "kafka://broker:9092", Status: NotKnown[*quorum.Status](Reason{Cause: NoLeader})}
		cluster := &clusterInputs{routes: []*route{{QuorumQuery: query, isUnanswered: isUnanswered}}}
		c := &collector{set: &source.Set{}, clusters: []*clusterInputs{cluster}}
		c.discountSilentAddresses()
		if got := query.Status.Reason.Cause; got != want {
			t.Errorf("unanswered = %t: got cause %q, want %q", isUnanswered, got, want)
		}
	}
}

func TestFrozenOffsetIsCurrentOnlyIfQuorumIsIdle(t *testing.T) {
	status := &quorum.Status{HighWatermark: 100}
	for _, test := range []struct {
		offset            int64
		isIdle, wantStale bool
	}{{99, true, false}, {99, false, true}, {98, true, true}} {
		reason := whyStale(offsetWatch{offset: test.offset}, nil, status, test.isIdle)
		if (reason != nil) != test.wantStale {
			t.Errorf("%+v: got %v", test, reason)
		}
	}
}
