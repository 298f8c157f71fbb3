package remote_test

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/testkit/simulate"
	"github.com/kraftctl/kraftctl/kraft/remote"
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
func describe(t *testing.T, options remote.Options, server string) (*kmsg.DescribeQuorumResponse, error) {
	t.Helper()
	options.Servers = []string{server}
	cluster, err := remote.Connect(options)
	if err != nil {
		return nil, err
	}
	defer cluster.Close()
	return kmsg.NewPtrDescribeQuorumRequest().RequestWith(context.Background(), cluster.At(server))
}

// controller responds to every DescribeQuorum request with REQUEST_TIMED_OUT.
var controller = simulate.Server{int16(kmsg.DescribeQuorum): func(kmsg.Request) kmsg.Response {
	resp := kmsg.NewPtrDescribeQuorumResponse()
	resp.ErrorCode = kerr.RequestTimedOut.Code
	return resp
}}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// checkError verifies that the message of err contains want, or that err is nil if want is empty.
func checkError(t *testing.T, err error, want string) {
	t.Helper()
	if want == "" && err != nil {
		t.Errorf("got error %v, want none", err)
	}
	if want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
		t.Errorf("got error %v, want %q", err, want)
	}
}

// checkFault is like checkError, and also verifies the hint of an expected error.
func checkFault(t *testing.T, err error, want, wantHint string) {
	t.Helper()
	checkError(t, err, want)
	explained, ok := errors.AsType[*fault.Error](err)
	if want != "" && (!ok || !strings.Contains(explained.Hint, wantHint)) {
		t.Errorf("got error %#v, want a fault.Error with the hint %q", err, wantHint)
	}
}
