package nodestate

import (
	"testing"

	"github.com/kraftctl/kraftctl/cluster/collect/facts"
	"github.com/kraftctl/kraftctl/kraft/image"
)

func TestNoContactIsExpectedOnlyOutsideTheClientsPath(t *testing.T) {
	tests := []struct {
		name        string
		entry       facts.Entry
		isForwarded bool
		accepts     bool // the advertised address accepts a TCP connection
		isSilent    bool
		want        bool
	}{
		{name: "a broker's remote address"},
		{name: "Kubernetes", isForwarded: true, want: true},
		{name: "--resolve", entry: facts.Entry{UsesResolve: true}, want: true},
		{name: "a controller's address", entry: facts.Entry{IsController: true}, want: true},
		{name: "a controller's address and a hung broker", entry: facts.Entry{IsController: true}, isSilent: true},
		{name: "a file", entry: facts.Entry{IsConfigFile: true}},
		{name: "a file without credentials", entry: facts.Entry{IsConfigFile: true}, accepts: true, want: true},
		{name: "a file and a hung broker", entry: facts.Entry{IsConfigFile: true}, accepts: true, isSilent: true},
		{name: "a tunnel", entry: facts.Entry{Loopback: "127.0.0.1:19092"}, want: true},
		{name: "an advertised loopback address", entry: facts.Entry{Loopback: "localhost:9092"}},
		{name: "another name for that address", entry: facts.Entry{Loopback: "127.0.0.1:9092"}},
	}
	for _, test := range tests {
		metadata := image.New()
		metadata.Brokers[4] = &image.Broker{ID: 4}
		cluster := &facts.Cluster{LiveMetadata: facts.Observe(&facts.Metadata{Image: metadata})}
		cluster.Contacts = []*facts.Contact{{
			NodeID:      4,
			Address:     "localhost:9092",
			IsForwarded: test.isForwarded,
			Entry:       test.entry,
			Failure:     &facts.Reason{Message: "failed", IsSilent: test.isSilent},
		}}
		cluster.AdvertisedHosts = []*facts.AdvertisedHost{{NodeID: 4, AcceptsConnections: test.accepts}}

		if got := Of(cluster).NoContact; got == nil || got.IsExpected != test.want {
			t.Errorf("%s: NoContact = %+v, want IsExpected %t", test.name, got, test.want)
		}
	}
}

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
