package online

import (
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/quorum"
)

func TestSilentAddressIsNoLostQuorum(t *testing.T) {
	tests := []struct {
		isUnanswered bool
		want         facts.Cause
	}{
		{isUnanswered: true, want: facts.NoAnswer},
		{isUnanswered: false, want: facts.NoLeader},
	}
	for _, test := range tests {
		query := &facts.QuorumQuery{
			Address: "kafka://broker:9092",
			Status:  facts.NotKnown[*quorum.Status](facts.Reason{Cause: facts.NoLeader}),
		}
		cluster := &Cluster{Routes: []*Route{{QuorumQuery: query, isUnanswered: test.isUnanswered}}}
		DiscountSilentAddresses([]*Cluster{cluster}, false)
		if got := query.Status.Reason.Cause; got != test.want {
			t.Errorf("unanswered = %t: got cause %q, want %q", test.isUnanswered, got, test.want)
		}
	}
}

func TestFrozenOffsetIsCurrentOnlyIfQuorumIsIdle(t *testing.T) {
	status := &quorum.Status{HighWatermark: 100}
	tests := []struct {
		offset    int64
		isIdle    bool
		wantStale bool
	}{
		{offset: 99, isIdle: true, wantStale: false},
		{offset: 99, isIdle: false, wantStale: true},
		{offset: 98, isIdle: true, wantStale: true},
	}
	for _, test := range tests {
		reason := whyStale(offsetWatch{offset: test.offset}, nil, status, test.isIdle)
		if (reason != nil) != test.wantStale {
			t.Errorf("%+v: got %v", test, reason)
		}
	}
}
