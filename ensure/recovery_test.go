package ensure

import (
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
)

func TestRecoveryMarkerExpires(t *testing.T) {
	const seedEpoch = 1_000_000
	registeredAt := func(offset int64) *facts.Metadata {
		return &facts.Metadata{Image: &image.Image{Brokers: map[int32]*image.Broker{5: {ID: 5, Epoch: offset}}}}
	}
	logIn := func(epoch int32, state *facts.Metadata) facts.MetadataLog {
		return facts.MetadataLog{EndOffset: 200, EndEpoch: epoch, State: state}
	}
	before := registeredAt(20)
	after := registeredAt(150)

	tests := map[string]struct {
		log  facts.MetadataLog
		live *facts.Metadata
		want bool
	}{
		"first start":                  {log: logIn(seedEpoch, before), want: true},
		"restart before registering":   {log: logIn(seedEpoch+1, before), want: true},
		"late node":                    {live: before, want: true},
		"no log and no leader":         {},
		"registered":                   {log: logIn(seedEpoch+1, after)},
		"registered, with an old disk": {log: logIn(seedEpoch, before), live: after},
		"rolled back":                  {log: logIn(5, before)},
	}
	for name, test := range tests {
		node := &facts.Node{
			Layout:      &facts.Config{Verdict: &config.Verdict{Node: &config.Node{NodeID: 5}}},
			MetadataLog: facts.Observe(&test.log),
		}
		cluster := &facts.Cluster{Nodes: []*facts.Node{node}}
		if test.live != nil {
			cluster.LiveMetadata = facts.Observe(test.live)
		}
		marker := &RecoveryMarker{Epoch: seedEpoch, EndOffset: 110}
		if got := marker.isInEffect(cluster); got != test.want {
			t.Errorf("%s: isInEffect() = %t, want %t", name, got, test.want)
		}
	}
}
