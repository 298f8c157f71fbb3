package remote_test

import (
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/testkit/simulate"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// serve lets handle serve the connections to a new port of the loopback.
func serve(t *testing.T, handle func(net.Listener)) (server string) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	go handle(listener)
	return listener.Addr().String()
}

// each serves one connection after the other.
func each(handle func(net.Conn)) func(net.Listener) {
	return func(listener net.Listener) {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			handle(conn)
			_ = conn.Close()
		}
	}
}

// describe asks for the quorum.
func describe(t *testing.T, o remote.Options, server string) (*kmsg.DescribeQuorumResponse, error) {
	t.Helper()
	o.Servers = []string{server}
	cluster, err := remote.Connect(o)
	if err != nil {
		return nil, err
	}
	defer cluster.Close()
	return kmsg.NewPtrDescribeQuorumRequest().RequestWith(context.Background(), cluster.At(server))
}

// controller is a server that says that it is busy.
var controller = simulate.Server{int16(kmsg.DescribeQuorum): func(kmsg.Request) kmsg.Response {
	resp := kmsg.NewPtrDescribeQuorumResponse()
	resp.ErrorCode = 7
	return resp
}}

func TestRequest(t *testing.T) {
	server := serve(t, controller.Serve)
	resp, err := describe(t, remote.Options{}, server)
	if err != nil || resp.ErrorCode != 7 {
		t.Fatalf("%+v, %v", resp, err)
	}
	resp, err = describe(t, remote.Options{Resolve: map[string]string{"controller:9093": server}}, "controller:9093")
	if err != nil || resp.ErrorCode != 7 {
		t.Fatalf("by another address: %+v, %v", resp, err)
	}
}

// TestConnected has a server that answers, and one that does not.
func TestConnected(t *testing.T) {
	here, gone := serve(t, controller.Serve), serve(t, func(l net.Listener) { _ = l.Close() })
	cluster, err := remote.Connect(remote.Options{Servers: []string{gone, here}})
	if err != nil {
		t.Fatal(err)
	}
	defer cluster.Close()
	for _, server := range cluster.Servers() {
		_, err := cluster.Versions(t.Context(), server)
		if (err == nil) != (server == here) {
			t.Errorf("%s: %v", server, err)
		}
	}
	if got := cluster.Connected(); !slices.Equal(got, []string{here}) {
		t.Errorf("connected to %v, want %s", got, here)
	}
}

// TestFaults says in plain words what is wrong with an address, within the time given.
func TestFaults(t *testing.T) {
	silent := func(conn net.Conn) { _, _ = io.Copy(io.Discard, conn) }
	answers := func(text string) func(net.Listener) {
		return each(func(conn net.Conn) {
			_, _ = conn.Read(make([]byte, 100))
			_, _ = io.WriteString(conn, text)
		})
	}
	closed := serve(t, func(l net.Listener) { _ = l.Close() })
	for _, c := range []struct{ server, want, hint string }{
		{serve(t, answers("HTTP/1.1 400 Bad Request\r\n\r\n")), "is a web server, not Kafka", "port of a Kafka listener"},
		{serve(t, answers("\x15\x03\x03\x00\x02\x02\x50")), "requires TLS", "security.protocol"},
		{serve(t, answers("220 mail.example.com ready\r\n")), "did not respond with the Kafka protocol", "port of a Kafka listener"},
		{serve(t, answers("")), "closed the connection without responding", "may require TLS"},
		{serve(t, each(silent)), "accepted the connection but did not respond within 200ms", "TLS"},
		{serve(t, simulate.Server{}.Serve), "does not support DescribeQuorum requests", "specify a controller"},
		{closed, "refused the connection", "that the server is running"},
		{"no.such.host.invalid:9093", "cannot be resolved: no such host", "--resolve"},
	} {
		_, err := describe(t, remote.Options{Timeout: 200 * time.Millisecond}, c.server)
		known, ok := errors.AsType[*fault.Error](err)
		if !ok || !strings.Contains(err.Error(), c.want) || !strings.HasPrefix(err.Error(), c.server) || !strings.Contains(known.Hint, c.hint) {
			t.Errorf("%v (%+v), want %q and %q", err, known, c.want, c.hint)
		}
	}
}

func TestParseAddress(t *testing.T) {
	if servers, err := remote.ParseAddress("kafka://a:9093,[::1]:9094"); err != nil || len(servers) != 2 || servers[1] != "[::1]:9094" {
		t.Errorf("%q, %v", servers, err)
	}
	for _, bad := range []string{"", "kafka://", "kafka://a", "kafka://a:9093,", "kafka://:9093", "kafka://a:0", "kafka://a:x", "http://a:1"} {
		if servers, err := remote.ParseAddress(bad); err == nil {
			t.Errorf("%q is taken for %q", bad, servers)
		}
	}
}
