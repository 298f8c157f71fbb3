package kafka_test

import (
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

func TestRequestReachesServer(t *testing.T) {
	address := serve(t, controller.Serve)
	tests := []struct {
		name    string
		server  string
		resolve map[string]string
	}{
		{name: "by address", server: address},
		{name: "by mapped name", server: "controller:9093", resolve: map[string]string{"controller:9093": address}},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			resp, err := describe(t, kafka.Options{Resolve: test.resolve}, test.server)
			if err != nil {
				t.Fatalf("DescribeQuorum: %v", err)
			}
			// The simulated controller always responds with this code.
			if want := kerr.RequestTimedOut.Code; resp.ErrorCode != want {
				t.Errorf("DescribeQuorum error code = %d, want %d", resp.ErrorCode, want)
			}
		})
	}
}

// Connected lists only the servers that have responded.
func TestConnected(t *testing.T) {
	running := serve(t, controller.Serve)
	stopped := closedAddress(t)
	cluster, err := kafka.Connect(kafka.Options{Servers: []string{stopped, running}})
	if err != nil {
		t.Fatal(err)
	}
	defer cluster.Close()

	if _, err := cluster.Versions(t.Context(), stopped); err == nil {
		t.Error("Versions of the stopped server succeeded, want an error")
	}
	if _, err := cluster.Versions(t.Context(), running); err != nil {
		t.Errorf("Versions of the running server: %v", err)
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

	tests := []struct {
		name     string
		server   string
		wantErr  string
		wantHint string
	}{
		{
			name:     "web server",
			server:   serve(t, respondWith("HTTP/1.1 400 Bad Request\r\n\r\n")),
			wantErr:  "is a web server, not Kafka",
			wantHint: "port of a Kafka listener",
		},
		{
			name:     "TLS alert",
			server:   serve(t, respondWith("\x15\x03\x03\x00\x02\x02\x50")),
			wantErr:  "requires TLS",
			wantHint: "security.protocol",
		},
		{
			name:     "mail server",
			server:   serve(t, respondWith("220 mail.example.com ready\r\n")),
			wantErr:  "did not respond with the Kafka protocol",
			wantHint: "port of a Kafka listener",
		},
		{
			name:     "closed without a response",
			server:   serve(t, respondWith("")),
			wantErr:  "closed the connection without responding",
			wantHint: "may require TLS",
		},
		{
			name:     "silent",
			server:   serve(t, eachConn(silent)),
			wantErr:  "accepted the connection but did not respond within 200ms",
			wantHint: "TLS",
		},
		{
			name:     "unsupported request",
			server:   serve(t, simulate.Server{int16(kmsg.Fetch): kmsg.Request.ResponseKind}.Serve),
			wantErr:  "does not support DescribeQuorum requests",
			wantHint: "specify a controller",
		},
		{
			name:     "not running",
			server:   closedAddress(t),
			wantErr:  "refused the connection",
			wantHint: "that the server is running",
		},
		{
			name:     "unknown host",
			server:   "no.such.host-.invalid:9093", // the trailing hyphen avoids a DNS query
			wantErr:  "cannot be resolved: no such host",
			wantHint: "--resolve",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			_, err := describe(t, kafka.Options{Timeout: 200 * time.Millisecond}, test.server)
			checkFault(t, err, test.wantErr, test.wantHint)
			if err != nil && !strings.HasPrefix(err.Error(), test.server) {
				t.Errorf("got error %q, want it to start with %s", err, test.server)
			}
			if want := test.name == "silent"; kafka.IsSilent(err) != want {
				t.Errorf("IsSilent(%q) = %t, want %t", err, !want, want)
			}
		})
	}
}

func TestParseAddress(t *testing.T) {
	const address = "kafka://a:9093,[::1]:9094"
	servers, err := kafka.ParseAddress(address)
	if err != nil {
		t.Fatalf("ParseAddress(%q): %v", address, err)
	}
	if want := []string{"a:9093", "[::1]:9094"}; !slices.Equal(servers, want) {
		t.Errorf("ParseAddress(%q) = %q, want %q", address, servers, want)
	}
}

func TestParseServers(t *testing.T) {
	tests := map[string][]string{
		"PLAINTEXT://a:9092":                {"a:9092"},
		"SASL_SSL://a:1, my-net://[::1]:2,": {"a:1", "[::1]:2"},
		"PLAINTEXT://a":                     nil,
		"PLAINTEXT://:9092":                 nil,
		"SSL://user@a:1":                    nil,
		"":                                  nil,
	}
	for list, want := range tests {
		got, err := kafka.ParseServers(list)
		if (err != nil) != (want == nil) || err == nil && !slices.Equal(got, want) {
			t.Errorf("ParseServers(%q) = %q, %v, want %q", list, got, err, want)
		}
	}
}

func TestParseAddressRejectsInvalidInput(t *testing.T) {
	addresses := []string{
		"", "kafka://", "kafka://a", "kafka://,", "kafka://:9093", "kafka://a:0", "kafka://a:x", "http://a:1",
	}
	for _, address := range addresses {
		if servers, err := kafka.ParseAddress(address); err == nil {
			t.Errorf("ParseAddress(%q) = %q, want an error", address, servers)
		}
	}
}
