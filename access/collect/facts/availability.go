package facts

import (
	"github.com/kraftctl/kraftctl/inspect/topicconfig"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// The topic configs that determine whether a partition is available, and Kafka's defaults for them.
const (
	MinISR  = topicconfig.MinISR
	Unclean = topicconfig.Unclean

	DefaultMinISR  = topicconfig.DefaultMinISR
	DefaultUnclean = topicconfig.DefaultUnclean
)

// LacksMinISR reports whether [MinISR] may come from a broker's server.properties, because the
// cluster has topics and no cluster-wide dynamic value.
func LacksMinISR(state *image.Image) bool {
	_, isSet := state.Configs[image.Resource{Type: image.BrokerConfig}][MinISR]
	return !isSet && state.Topics.Len() > 0
}

// IsServing reports whether a broker is active, and has its replica of p in an online log directory.
//
// Package impact applies the two conditions separately to simulated restarts.
func IsServing(state *image.Image, id int32, p *image.Partition) bool {
	broker := state.Brokers[id]
	return broker != nil && broker.IsActive() && broker.HasOnlineReplica(p)
}
