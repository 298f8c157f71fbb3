package online

import (
	"net"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// Brokers 1 and 2 both advertise an address that leads to broker 1.
func TestAddressOfAnotherBrokerIsUnreachable(t *testing.T) {
	describeOnlyItself := func(request kmsg.Request) kmsg.Response {
		var resource kmsg.DescribeConfigsResponseResource
		if request.(*kmsg.DescribeConfigsRequest).Resources[0].ResourceName != "1" {
			resource.ErrorCode = kerr.InvalidRequest.Code
		}
		return &kmsg.DescribeConfigsResponse{Resources: []kmsg.DescribeConfigsResponseResource{resource}}
	}
	listener := simulate.ListenSilently(t)
	go simulate.Server{
		int16(kmsg.Metadata):        kmsg.Request.ResponseKind,
		int16(kmsg.DescribeConfigs): describeOnlyItself,
	}.Serve(listener)
	port := uint16(listener.Addr().(*net.TCPAddr).Port)

	state := image.New()
	var hosts []*facts.AdvertisedHost
	var contacts []*facts.Contact
	for _, id := range []int32{1, 2} {
		endpoint := image.Endpoint{Name: "EXTERNAL", Protocol: kafka.ProtocolPlaintext}
		state.Brokers[id] = &image.Broker{ID: id, Endpoints: []image.Endpoint{endpoint}}
		contacts = append(contacts, &facts.Contact{NodeID: id, Address: "127.0.0.1:1"})
		hosts = append(hosts, &facts.AdvertisedHost{
			NodeID: id, Listener: endpoint.Name, Host: "127.0.0.1", Port: port, AcceptsConnections: true,
		})
	}

	cluster := &Cluster{Metadata: facts.Observe(&facts.Metadata{Image: state})}
	cluster.verifyOtherListeners(testConnector{}, hosts, contacts)
	if hosts[0].Unreachable != "" || hosts[1].Unreachable == "" {
		t.Errorf("got the errors %q and %q, want one only for broker 2", hosts[0].Unreachable, hosts[1].Unreachable)
	}
}
