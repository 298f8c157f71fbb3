package online

import (
	"encoding/binary"
	"io"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/cluster/collect/facts"
	"github.com/kraftctl/kraftctl/cluster/quorum"
	"github.com/kraftctl/kraftctl/cluster/remote"
	"github.com/kraftctl/kraftctl/internal/testkit/simulate"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

const testTimeout = 2 * time.Second

// testConnector connects within a session, as doctor does.
type testConnector struct {
	Connector
	session *remote.Session
	resolve map[string]string // replacement addresses, as with --resolve
	onRead  func()            // called instead of reading the metadata log
}

func (testConnector) HostResolver() remote.HostResolver { return simulate.LookupHost }

func (c testConnector) ReadClusterLogSince(remote.Options, int64, func(*metalog.Log) error) error {
	c.onRead()
	return io.EOF
}

func (c testConnector) Connect(options remote.Options) (*remote.Cluster, error) {
	options.Session = c.session
	options.Timeout = testTimeout
	options.Resolve = c.resolve
	return remote.Connect(options)
}

// answerAsBroker answers the ApiVersions request with which each connection begins.
func answerAsBroker(listener net.Listener) {
	versions := kmsg.ApiVersionsResponse{
		Version: 3,
		ApiKeys: []kmsg.ApiVersionsResponseApiKey{{ApiKey: int16(kmsg.Metadata)}},
	}
	const firstCorrelationID = 0
	body := versions.AppendTo(binary.BigEndian.AppendUint32(nil, firstCorrelationID))
	response := append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...)

	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		go func() {
			_, _ = conn.Write(response)
			_, _ = io.Copy(io.Discard, conn)
			_ = conn.Close()
		}()
	}
}

// TestSilentServerDoesNotDelayOthers checks that a server that never answers keeps neither
// a healthy server from being probed, nor the metadata log from being read in time.
func TestSilentServerDoesNotDelayOthers(t *testing.T) {
	silent := simulate.ListenSilently(t).Addr().String()
	listener := simulate.ListenSilently(t)
	go answerAsBroker(listener)
	healthy := listener.Addr().String()

	var readAt time.Time
	session := remote.NewSession(testTimeout, time.Now)
	defer session.Close()
	firstTimeout := time.Now().Add(testTimeout)
	q := &Querier{Connector: testConnector{session: session, onRead: func() { readAt = time.Now() }}}
	query := &facts.QuorumQuery{
		ConfigFiles: []string{"a.properties"},
		Status:      facts.Observe(&quorum.Status{Answered: healthy}),
	}
	cluster := &Cluster{
		Routes:   []*Route{{QuorumQuery: query, Options: remote.Options{Servers: []string{silent, healthy}}}},
		Metadata: facts.Observe(&facts.Metadata{Image: &image.Image{}}),
	}
	q.Survey(cluster, func() { cluster.Facts = &facts.Cluster{} })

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
