package online

import (
	"context"
	"fmt"
	"net"
	"syscall"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// TestContactBrokersThroughPortForwards checks that the brokers of another StatefulSet, to which no
// port-forward is open yet, are all contacted.
func TestContactBrokersThroughPortForwards(t *testing.T) {
	state := image.New()
	for id := range int32(3 * source.MaxConcurrentForwards) {
		endpoint := image.Endpoint{Host: fmt.Sprintf("kafka-broker-%d", id), Port: 9092}
		state.Brokers[id] = &image.Broker{ID: id, Endpoints: []image.Endpoint{endpoint}}
	}
	refuse := func(context.Context, string) (net.Conn, error) { return nil, syscall.ECONNREFUSED }
	route := &Route{
		QuorumQuery: &facts.QuorumQuery{IsForwarded: true, Status: facts.Observe(&quorum.Status{})},
		Options:     kafka.Options{Servers: []string{"kafka-0:9093"}, Dial: refuse},
	}
	cluster := &Cluster{Routes: []*Route{route}, Metadata: facts.Observe(&facts.Metadata{Image: state})}

	contacts := (&Querier{Connector: testConnector{}}).contactBrokers(cluster)
	if len(contacts) != len(state.Brokers) {
		t.Errorf("contacted %d of %d brokers, want all", len(contacts), len(state.Brokers))
	}
}
