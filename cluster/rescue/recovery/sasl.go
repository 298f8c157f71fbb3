package recovery

import (
	"slices"

	"github.com/kraftctl/kraftctl/cluster/remote"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// RequiresSASL reports whether the source log has a node that can be reached only with SASL. The
// log does not record the mechanism. The result is false for a plan that was read from a file.
func (p *Plan) RequiresSASL() bool { return p.requiresSASL }

func requiresSASL(state *image.Image) bool {
	for _, controller := range state.Controllers {
		if allUseSASL(controller.Endpoints) {
			return true
		}
	}
	for _, broker := range state.Brokers {
		if allUseSASL(broker.Endpoints) {
			return true
		}
	}
	return false
}

func allUseSASL(endpoints []image.Endpoint) bool {
	return len(endpoints) > 0 && !slices.ContainsFunc(endpoints, func(endpoint image.Endpoint) bool {
		return endpoint.Protocol != remote.ProtocolSASLPlaintext && endpoint.Protocol != remote.ProtocolSASLSSL
	})
}
