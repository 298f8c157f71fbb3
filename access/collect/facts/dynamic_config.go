package facts

import (
	"github.com/kraftctl/kraftctl/inspect/topicconfig"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// ConfigAtStartup returns the configuration that a broker will run with after it has started
// in a cluster with the given metadata, which must not be nil. It performs no I/O.
func (n *Node) ConfigAtStartup(state *image.Image) *config.Effective {
	startup := config.Startup{
		File:           n.KnownSettings().Verdict,
		Current:        topicconfig.DynamicConfigs(state, n.Settings().NodeID),
		UnusableStores: map[string]string{},
	}
	if n.MetadataLog.Known() {
		startup.Snapshot = n.MetadataLog.Value.SnapshotConfigs
	}
	for listener, stores := range n.DynamicStores {
		if failure := stores.Value.Failure; failure != nil {
			startup.UnusableStores[listener] = failure.Message
		}
	}
	return config.Resolve(startup)
}

// ConfigInEffect returns the configuration that a ready node runs with, or that any other node
// will run with. If state is nil, no dynamic configs apply. It performs no I/O.
func (n *Node) ConfigInEffect(state *image.Image) *config.Effective {
	file := n.KnownSettings().Verdict
	switch {
	case state == nil || file.Refusal != nil:
		return file.WithDynamic(config.Dynamic{})
	case !file.Node.IsBroker():
		// Only the cluster-wide defaults apply to a node that is not a broker.
		return file.WithDynamic(config.Dynamic{Default: topicconfig.DynamicConfigs(state, file.Node.NodeID).Default})
	case n.Ready:
		// A running broker may have accepted, step by step, what it would reject at startup.
		return file.WithDynamic(topicconfig.DynamicConfigs(state, file.Node.NodeID))
	default:
		return n.ConfigAtStartup(state)
	}
}
