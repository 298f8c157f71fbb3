package kafka_test

import (
	"errors"
	"net"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// serve runs handle on a new loopback listener, and returns its address.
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

// closedAddress returns a loopback address that refuses connections.
func closedAddress(t *testing.T) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	return listener.Addr().String()
}

// eachConn returns a server that passes one connection at a time to handle, and closes it.
func eachConn(handle func(net.Conn)) func(net.Listener) {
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

// describe sends one DescribeQuorum request to server on a new connection.
func describe(t *testing.T, options kafka.Options, server string) (*kmsg.DescribeQuorumResponse, error) {
	t.Helper()
	options.Servers = []string{server}
	cluster, err := kafka.Connect(options)
	if err != nil {
		return nil, err
	}
	defer cluster.Close()
	return kmsg.NewPtrDescribeQuorumRequest().RequestWith(t.Context(), cluster.At(server))
}

// controller responds to every DescribeQuorum request with REQUEST_TIMED_OUT, which lets
// tests recognize its response.
var controller = simulate.Server{int16(kmsg.DescribeQuorum): func(kmsg.Request) kmsg.Response {
	resp := kmsg.NewPtrDescribeQuorumResponse()
	resp.ErrorCode = kerr.RequestTimedOut.Code
	return resp
}}

// must ends the test if err is not nil.
func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// checkError verifies that the message of err contains want, or that err is nil if want is empty.
func checkError(t *testing.T, err error, want string) {
	t.Helper()
	if want == "" {
		if err != nil {
			t.Errorf("got error %v, want none", err)
		}
		return
	}
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got error %v, want it to contain %q", err, want)
	}
}

// checkFault is like checkError, and also verifies the hint of an expected error.
func checkFault(t *testing.T, err error, want, wantHint string) {
	t.Helper()
	checkError(t, err, want)
	if want == "" {
		return
	}

	explained, ok := errors.AsType[*fault.Error](err)
	if !ok {
		t.Errorf("got error %v of type %[1]T, want a *fault.Error", err)
		return
	}
	if !strings.Contains(explained.Hint, wantHint) {
		t.Errorf("got hint %q, want it to contain %q", explained.Hint, wantHint)
	}
}
