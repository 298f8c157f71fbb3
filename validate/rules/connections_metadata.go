package rules

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/validate/model"
)

// An EndpointFault is a finding about an endpoint in the metadata. It has a node ID and a key,
// but no place.
type EndpointFault struct {
	finding.Finding
	IsController bool // the endpoint is a controller listener
}

// CompareEndpoints applies the rules about connections to the endpoints of the dynamic voters and
// the unfenced brokers. The metadata does not record the inter-broker listener: interBroker is
// its name, or empty if it is unknown.
func CompareEndpoints(metadata *image.Image, interBroker string) []EndpointFault {
	var faults []EndpointFault
	for _, m := range topologyOf(metadata, interBroker).compare() {
		faults = append(faults, EndpointFault{Finding: findingOf(m), IsController: m.At.Channel == model.QuorumChannel})
	}
	return faults
}

// topologyOf derives the connections from the metadata, which has no bound addresses or mechanisms.
func topologyOf(metadata *image.Image, interBroker string) *topology {
	t := &topology{}
	for _, id := range sliceutil.SortedKeys(metadata.Brokers) {
		broker := metadata.Brokers[id]
		if broker.Fenced {
			continue // the broker may have been retired or replaced
		}
		for _, endpoint := range broker.Endpoints {
			s := registeredServer(id, endpoint.Name, endpoint)
			s.Protocol = image.ProtocolName(endpoint.Protocol)
			t.servers = append(t.servers, s)
			if endpoint.Name == interBroker || len(broker.Endpoints) == 1 {
				t.clients = append(t.clients, &client{End: model.End{ID: id, Channel: s.Channel, Listener: s.Listener}})
			}
		}
	}

	for _, id := range sliceutil.SortedKeys(metadata.Voters) {
		// The metadata does not show which of several listeners the nodes use, so prefer a usable one.
		endpoints := metadata.Voters[id].Endpoints
		usable := slices.IndexFunc(endpoints, func(e image.Endpoint) bool {
			return model.IsNamed(model.CanonicalHost(e.Host))
		})
		if len(endpoints) > 0 {
			t.servers = append(t.servers, registeredServer(id, model.QuorumChannel, endpoints[max(usable, 0)]))
		}
	}

	t.isLocal = !slices.ContainsFunc(t.servers, func(s *server) bool { return model.IsNamed(s.advertised.Host) })
	t.hasRemoteBrokers = len(t.clients) > 1 && t.spansMachines()
	return t
}

func registeredServer(id int32, channel string, endpoint image.Endpoint) *server {
	return &server{
		End:           model.End{ID: id, Channel: channel, Listener: endpoint.Name, ProtocolKey: config.ProtocolMapKey},
		advertised:    config.HostPort{Host: model.CanonicalHost(endpoint.Host), Port: int(endpoint.Port)},
		advertisedKey: config.AdvertisedKey,
	}
}
