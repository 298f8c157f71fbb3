package remote_test

import (
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kraftctl/kraftctl/internal/testkit/simulate"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

func TestRequest(t *testing.T) {
	server := serve(t, controller.Serve)
	resp, err := describe(t, remote.Options{}, server)
	if err != nil || resp.ErrorCode != kerr.RequestTimedOut.Code {
		t.Fatalf("got %+v, %v; want REQUEST_TIMED_OUT", resp, err)
	}
	resp, err = describe(t, remote.Options{Resolve: map[string]string{"controller:9093": server}}, "controller:9093")
	if err != nil || resp.ErrorCode != kerr.RequestTimedOut.Code {
		t.Fatalf("with Resolve: got %+v, %v; want REQUEST_TIMED_OUT", resp, err)
	}
}

// Connected lists only the servers that have responded.
func TestConnected(t *testing.T) {
	running := serve(t, controller.Serve)
	stopped := serve(t, func(l net.Listener) { _ = l.Close() })
	cluster, err := remote.Connect(remote.Options{Servers: []string{stopped, running}})
	if err != nil {
		t.Fatal(err)
	}
	defer cluster.Close()
	for _, server := range cluster.Servers() {
		_, err := cluster.Versions(t.Context(), server)
		if (err == nil) != (server == running) {
			t.Errorf("Versions(%s) returned %v, want success only for %s", server, err, running)
		}
	}
	if got := cluster.Connected(); !slices.Equal(got, []string{running}) {
		t.Errorf("connected to %v, want %s", got, running)
	}
}

// Each kind of unsuitable server causes its own message and hint.
func TestConnectionErrors(t *testing.T) {
	silent := func(conn net.Conn) { _, _ = io.Copy(io.Discard, conn) }
	respondWith := func(text string) func(net.Listener) {
		return eachConn(func(conn net.Conn) {
			_, _ = conn.Read(make([]byte, 100))
			_, _ = io.WriteString(conn, text)
		})
	}
	closed := serve(t, func(l net.Listener) { _ = l.Close() })

	tests := []struct{ server, want, hint string }{
		{
			server: serve(t, respondWith("HTTP/1.1 400 Bad Request\r\n\r\n")),
			want:   "is a web server, not Kafka", hint: "port of a Kafka listener",
		},
		{
			server: serve(t, respondWith("\x15\x03\x03\x00\x02\x02\x50")), // a TLS alert
			want:   "requires TLS", hint: "security.protocol",
		},
		{
			server: serve(t, respondWith("220 mail.example.com ready\r\n")),
			want:   "did not respond with the Kafka protocol", hint: "port of a Kafka listener",
		},
		{server: serve(t, respondWith("")), want: "closed the connection without responding", hint: "may require TLS"},
		{
			server: serve(t, eachConn(silent)),
			want:   "accepted the connection but did not respond within 200ms", hint: "TLS",
		},
		{
			server: serve(t, simulate.Server{}.Serve),
			want:   "does not support DescribeQuorum requests", hint: "specify a controller",
		},
		{server: closed, want: "refused the connection", hint: "that the server is running"},
		{server: "no.such.host.invalid:9093", want: "cannot be resolved: no such host", hint: "--resolve"},
	}
	for _, test := range tests {
		_, err := describe(t, remote.Options{Timeout: 200 * time.Millisecond}, test.server)
		checkFault(t, err, test.want, test.hint)
		if err != nil && !strings.HasPrefix(err.Error(), test.server) {
			t.Errorf("got error %q, want it to start with %s", err, test.server)
		}
	}
}

func TestParseAddress(t *testing.T) {
	const valid = "kafka://a:9093,[::1]:9094"
	want := []string{"a:9093", "[::1]:9094"}
	if servers, err := remote.ParseAddress(valid); err != nil || !slices.Equal(servers, want) {
		t.Errorf("ParseAddress(%q) = %q, %v; want %q", valid, servers, err, want)
	}

	for _, address := range []string{
		"", "kafka://", "kafka://a", "kafka://a:9093,", "kafka://:9093", "kafka://a:0", "kafka://a:x", "http://a:1",
	} {
		if servers, err := remote.ParseAddress(address); err == nil {
			t.Errorf("ParseAddress(%q) = %q, want an error", address, servers)
		}
	}
}
