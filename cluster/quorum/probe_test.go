package quorum_test

import (
	"net"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/cluster/quorum"
	"github.com/kraftctl/kraftctl/internal/testkit/simulate"
)

// A server that closes the connection after the handshake may follow a second leader, or know one.
func TestProbesKeepUnansweredRequests(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	hangUp := func(kmsg.Request) kmsg.Response { return nil }
	go simulate.Server{int16(kmsg.DescribeQuorum): hangUp, int16(kmsg.DescribeCluster): hangUp}.Serve(listener)

	server := listener.Addr().String()
	cluster := connect(t, server)
	fromOther := &quorum.Status{Answered: "127.0.0.1:1"}
	for name, probes := range map[string]quorum.Probes{
		"leader":        quorum.Probe(t.Context(), cluster, &quorum.Status{Answered: server}),
		"other server":  quorum.Probe(t.Context(), cluster, fromOther),
		"listed server": quorum.ProbeListed(t.Context(), cluster, fromOther, []string{server}),
	} {
		isInconclusive := func(probe quorum.EndpointProbe) bool { return probe.Inconclusive && probe.Error != "" }
		if !slices.ContainsFunc(probes.Endpoints, isInconclusive) {
			t.Errorf("%s: probes = %+v, want an inconclusive error", name, probes.Endpoints)
		}
	}
}
