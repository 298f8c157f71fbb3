package quorum_test

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/testkit/simulate"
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

func TestProbesKeepServersBeyondTheLimit(t *testing.T) {
	var servers []string
	for i := range 101 {
		servers = append(servers, fmt.Sprintf("127.0.1.%d:1", i+1))
	}
	cluster := connect(t, servers[0])
	probes := quorum.ProbeListed(t.Context(), cluster, &quorum.Status{}, servers).Endpoints
	if len(probes) != len(servers) || !strings.Contains(probes[100].Error, "was not contacted") {
		t.Errorf("got %d probes that end with %+v, want %d that end with a skipped one",
			len(probes), probes[len(probes)-1], len(servers))
	}
}
