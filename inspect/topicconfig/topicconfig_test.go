package topicconfig

import (
	"testing"

	"github.com/kraftctl/kraftctl/kraft/image"
)

// The controller reads the value with Java's Boolean.parseBoolean.
func TestAllowsUncleanElectionIgnoresCase(t *testing.T) {
	for value, want := range map[string]bool{"true": true, "True": true, "False": false} {
		state := image.New()
		state.Configs[image.Resource{Type: image.TopicConfig, Name: "orders"}] = map[string]string{Unclean: value}
		resolver := NewResolver(state, StaticConfigs{})
		if got, _ := resolver.AllowsUncleanElection("orders"); got != want {
			t.Errorf("%s=%s: AllowsUncleanElection() = %t, want %t", Unclean, value, got, want)
		}
	}
}

func TestMinISRIsCappedFromKafka37(t *testing.T) {
	supporting := func(level int16) map[string]image.Range {
		return map[string]image.Range{image.MetadataVersionFeature: {Min: 1, Max: level}}
	}
	tests := map[string]struct {
		leader image.Broker
		want   int
	}{
		"Kafka 3.6":        {image.Broker{Features: supporting(14)}, 2},
		"Kafka 3.7":        {image.Broker{Features: supporting(19)}, 1},
		"unknown version":  {image.Broker{}, 1},
		"ZooKeeper broker": {image.Broker{Features: supporting(14), MigratingZK: true}, 1},
	}
	for name, test := range tests {
		state := image.New()
		state.Features[image.MetadataVersionFeature] = 14
		state.Brokers[1] = &test.leader
		resolver := NewResolver(state, StaticConfigs{Defaults: map[string]string{MinISR: "2"}})

		p := &image.Partition{Leader: 1, Replicas: []int32{1}, ISR: []int32{1}}
		if got, _ := resolver.MinISR("orders", p); got != test.want {
			t.Errorf("%s: MinISR() = %d, want %d", name, got, test.want)
		}
		if got, want := resolver.IsShortOfReplicas("orders", p), test.want > 1; got != want {
			t.Errorf("%s: IsShortOfReplicas() = %t, want %t", name, got, want)
		}
	}
}
