package nodestate

import (
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/kraft/image"
)

func TestOwnAddressMustWorkUnlessItIsBehindNAT(t *testing.T) {
	tests := []struct {
		name            string
		isOnThisMachine bool
		want            State
	}{
		{name: "a public address behind NAT", want: Unknown},
		{name: "an address of this machine", isOnThisMachine: true, want: Unreachable},
	}
	for _, test := range tests {
		metadata := image.New()
		metadata.Brokers[4] = &image.Broker{ID: 4}
		cluster := &facts.Cluster{LiveMetadata: facts.Observe(&facts.Metadata{Image: metadata})}
		cluster.AdvertisedHosts = []*facts.AdvertisedHost{
			{
				NodeID: 4, Host: "kafka4", Unreachable: "refused",
				IsLocalNode: true, IsOnThisMachine: test.isOnThisMachine,
			},
			{NodeID: 5, Host: "kafka5", AcceptsConnections: true},
		}

		if got := Of(cluster).Node(4).State; got != test.want {
			t.Errorf("%s: the state is %s, want %s", test.name, got, test.want)
		}
	}
}
