package online

import (
	"io"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

const testTimeout = 2 * time.Second

// testConnector connects within a session, as doctor does.
type testConnector struct {
	Connector
	session *kafka.Session
	resolve map[string]string // replacement addresses, as with --resolve
	network kafka.DialFunc    // nil for TCP
	onRead  func()            // called instead of reading the metadata log
}

func (testConnector) HostResolver() kafka.HostResolver { return simulate.LookupHost }

func (c testConnector) ReadClusterLogSince(kafka.Options, int64, func(*metalog.Log) error) error {
	c.onRead()
	return io.EOF
}

func (c testConnector) Connect(options kafka.Options) (*kafka.Cluster, error) {
	options.Session = c.session
	options.Timeout = testTimeout
	options.Resolve = c.resolve
	options.Network = c.network
	return kafka.Connect(options)
}

// TestSilentServerDoesNotDelayOthers checks that a server that never answers keeps neither
// a healthy server from being probed, nor the metadata log from being read in time.
func TestSilentServerDoesNotDelayOthers(t *testing.T) {
	synctest.Test(t, testSilentServerDoesNotDelayOthers)
}

func testSilentServerDoesNotDelayOthers(t *testing.T) {
	const (
		silent  = "silent:9092"
		healthy = "healthy:9092"
	)
	broker := simulate.Server{int16(kmsg.ApiVersions): func(kmsg.Request) kmsg.Response {
		return &kmsg.ApiVersionsResponse{ApiKeys: []kmsg.ApiVersionsResponseApiKey{{ApiKey: int16(kmsg.Metadata)}}}
	}}
	network := &simulate.Network{Servers: map[string]simulate.Server{silent: broker, healthy: broker}}
	network.FateOf = func(address string, key kmsg.Key) simulate.Fate {
		if address == silent && key != simulate.Connect {
			return simulate.TimesOut
		}
		return simulate.Answered
	}
	defer time.Sleep(time.Hour) // the abandoned requests end
	defer network.Close()

	var readAt time.Time
	session := kafka.NewSession(testTimeout, time.Now)
	defer session.Close()
	firstTimeout := time.Now().Add(testTimeout)
	onRead := func() { readAt = time.Now() }
	q := &Querier{Connector: testConnector{session: session, network: network.Dial, onRead: onRead}}
	query := &facts.QuorumQuery{
		ConfigFiles: []string{"a.properties"},
		Status:      facts.Observe(&quorum.Status{Answered: healthy}),
	}
	cluster := &Cluster{
		Routes:   []*Route{{QuorumQuery: query, Options: kafka.Options{Servers: []string{silent, healthy}}}},
		Metadata: facts.Observe(&facts.Metadata{Image: &image.Image{}}),
	}
	q.QueryAll(cluster, func() { cluster.Facts = &facts.Cluster{} })

	if !slices.Contains(query.Probes.Endpoints, quorum.EndpointProbe{Server: healthy, IsListed: true}) {
		t.Errorf("probes = %+v, want no error for %s", query.Probes.Endpoints, healthy)
	}
	if want := []string{healthy}; !slices.Equal(query.BrokerListeners, want) {
		t.Errorf("BrokerListeners = %v, want %v", query.BrokerListeners, want)
	}
	if readAt.IsZero() {
		t.Fatal("the recent changes were never read")
	}
	if !readAt.Before(firstTimeout) {
		t.Errorf("the recent changes were read at %v, want before %v", readAt, firstTimeout)
	}
}

func TestLookUpAdvertisedHost(t *testing.T) {
	// The resolver rejects a name with an empty label without asking a name server.
	connector := testConnector{
		resolve: map[string]string{"mapped..name:9092": simulate.ListenSilently(t).Addr().String()},
	}
	tests := []struct {
		name string
		host string
		want facts.Fact[bool]
	}{
		{name: "IP address", host: "127.0.0.1", want: facts.Observe(true)},
		{name: "unresolvable name", host: "no..name", want: facts.Observe(false)},
		{name: "mapped name stays unknown", host: "mapped..name", want: facts.Fact[bool]{}},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			host := &facts.AdvertisedHost{Host: test.host, Port: 9092}
			got := lookUp(t.Context(), host, connector)
			if got.Known() != test.want.Known() {
				t.Errorf("lookUp(%s).Known() = %t, want %t", test.host, got.Known(), test.want.Known())
			}
			if got.Value != test.want.Value {
				t.Errorf("lookUp(%s).Value = %t, want %t", test.host, got.Value, test.want.Value)
			}
		})
	}
}
