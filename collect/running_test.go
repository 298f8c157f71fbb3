package collect

import (
	"encoding/binary"
	"io"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/remote"
	"github.com/kraftctl/kraftctl/source"
)

const testTimeout = 2 * time.Second

// testConnector connects within a session, as doctor does.
type testConnector struct {
	Connector
	session *remote.Session
	resolve map[string]string // replacement addresses, as with --resolve
	onRead  func()            // called instead of reading the metadata log
}

func (c testConnector) ReadClusterLog(remote.Options, func(*metalog.Log) error) error {
	c.onRead()
	return io.EOF
}

func (c testConnector) Connect(options remote.Options) (*remote.Cluster, error) {
	options.Session = c.session
	options.Timeout = testTimeout
	options.Resolve = c.resolve
	return remote.Connect(options)
}

// listenSilently returns a listener that completes TCP handshakes, like a frozen process.
func listenSilently(t *testing.T) net.Listener {
	t.Helper()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	return listener
}

// answerAsBroker answers the ApiVersions request with which each connection begins.
func answerAsBroker(listener net.Listener) {
	versions := kmsg.ApiVersionsResponse{
		Version: 3,
		ApiKeys: []kmsg.ApiVersionsResponseApiKey{{ApiKey: int16(kmsg.Metadata)}},
	}
	const firstCorrelationID = 1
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
	silent := listenSilently(t).Addr().String()
	listener := listenSilently(t)
	go answerAsBroker(listener)
	healthy := listener.Addr().String()

	var readAt time.Time
	session := remote.NewSession(testTimeout, time.Now)
	defer session.Close()
	firstTimeout := time.Now().Add(testTimeout)
	q := &querier{connector: testConnector{session: session, onRead: func() { readAt = time.Now() }}}
	query := &QuorumQuery{ConfigFiles: []string{"a.properties"}, Status: Observe(&quorum.Status{Answered: healthy})}
	cluster := &clusterInputs{
		routes:   []*route{{QuorumQuery: query, options: remote.Options{Servers: []string{silent, healthy}}}},
		metadata: Observe(&Metadata{&image.Image{}}),
	}
	q.survey(cluster, func() { cluster.facts = &Cluster{} })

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
	connector := testConnector{resolve: map[string]string{"mapped..name:9092": listenSilently(t).Addr().String()}}
	tests := []struct {
		name string
		host string
		want Fact[bool]
	}{
		{name: "IP address", host: "127.0.0.1", want: Observe(true)},
		{name: "unresolvable name", host: "no..name", want: Observe(false)},
		{name: "mapped name stays unknown", host: "mapped..name", want: Fact[bool]{}},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			host := &AdvertisedHost{Host: test.host, Port: 9092}
			got := host.lookUp(t.Context(), connector)
			if got.Known() != test.want.Known() {
				t.Errorf("lookUp(%s).Known() = %t, want %t", test.host, got.Known(), test.want.Known())
			}
			if got.Value != test.want.Value {
				t.Errorf("lookUp(%s).Value = %t, want %t", test.host, got.Value, test.want.Value)
			}
		})
	}
}

func TestAttributeLogs(t *testing.T) {
	tests := []struct {
		name, log    string
		ready        bool
		isAttributed bool
	}{
		{name: "own ID", log: "[BrokerServer id=3] sent to Node(id=1]", isAttributed: true},
		{name: "socket server", log: "[SocketServer listenerType=BROKER, nodeId=3] failed", isAttributed: true},
		{name: "ready node", log: "[BrokerServer id=3] started", ready: true},
		{name: "other node", log: "[BrokerServer id=4] started"},
		{name: "several nodes", log: "[BrokerServer id=3] started\n[BrokerServer id=4] started"},
		{name: "no ID", log: "ERROR failed"},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			verdict := &config.Verdict{Node: &config.Node{NodeID: 3}}
			node := &configuredNode{config: &Config{Verdict: verdict}, ready: test.ready}
			log := source.NewServerLog("server.log", test.log)

			remaining := attributeLogs([]*source.ServerLog{log}, []*configuredNode{node})
			if got := node.log == log; got != test.isAttributed {
				t.Errorf("log %q is attributed to node 3: %t, want %t", test.log, got, test.isAttributed)
			}
			wantRemaining := 1
			if test.isAttributed {
				wantRemaining = 0
			}
			if len(remaining) != wantRemaining {
				t.Errorf("attributeLogs() left %d logs, want %d", len(remaining), wantRemaining)
			}
		})
	}
}
