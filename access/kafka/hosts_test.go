package kafka_test

import (
	"context"
	"net"
	"testing"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

func TestHostResolverReplacesDNS(t *testing.T) {
	// The trailing hyphen avoids a DNS query even if the resolver is ignored.
	const host = "kafka-.invalid"
	hosts := kafka.HostResolver(func(ctx context.Context, _ string) ([]net.IPAddr, error) {
		return simulate.LookupHost(ctx, "localhost")
	})

	listener, err := hosts.Listen(t.Context(), host+":0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()

	server := kafka.Server(host, listener.Addr().(*net.TCPAddr).Port)
	cluster, err := kafka.Connect(kafka.Options{Servers: []string{server}, Hosts: hosts})
	if err != nil {
		t.Fatal(err)
	}
	defer cluster.Close()

	if err := cluster.Probe(t.Context(), server); err != nil {
		t.Errorf("Probe(%s) = %v, want a connection", server, err)
	}
}
