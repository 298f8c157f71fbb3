package remote

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fault"
)

func TestClassifyErrors(t *testing.T) {
	dial := func(ip string, cause error) error {
		address := &net.TCPAddr{IP: net.ParseIP(ip), Port: 9093}
		return &stageError{stage: stageDial, error: &net.OpError{Op: "dial", Net: "tcp", Addr: address, Err: cause}}
	}
	connect := func(ip string, errno syscall.Errno) error {
		return dial(ip, os.NewSyscallError("connect", errno))
	}
	lookup := func(text string) error { return dial("", &net.DNSError{Err: text, Name: "controller"}) }

	tests := []struct {
		name                       string
		err                        error
		unreachable, local, client bool
	}{
		{name: "refused", err: connect("10.0.0.1", syscall.ECONNREFUSED), unreachable: true},
		{name: "no route", err: connect("10.0.0.1", syscall.EHOSTUNREACH), unreachable: true},
		{name: "IPv6 disabled", err: connect("::1", syscall.EADDRNOTAVAIL), unreachable: true},
		{name: "unknown host", err: lookup("no such host"), unreachable: true},
		{name: "connect timeout", err: &stageError{stage: stageDial, error: os.ErrDeadlineExceeded}, unreachable: true},
		{name: "no free port", err: connect("10.0.0.1", syscall.EADDRNOTAVAIL), local: true, client: true},
		{name: "no descriptor", err: connect("10.0.0.1", syscall.EMFILE), local: true, client: true},
		{name: "no descriptor for DNS", err: lookup("socket: " + syscall.EMFILE.Error()), local: true, client: true},
		{name: "forbidden by policy", err: connect("10.0.0.1", syscall.EPERM), local: true, client: true},
		{name: "reset while connecting", err: connect("10.0.0.1", syscall.ECONNRESET)},
		{name: "no answer", err: &stageError{stage: stageVersions, error: os.ErrDeadlineExceeded}},
		{name: "closed", err: &stageError{stage: stageVersions, error: io.EOF}},
		{name: "TLS", err: &stageError{stage: stageTLS, error: errors.New("bad certificate")}, client: true},
		{name: "authentication", err: loginError("", "wrong password"), client: true},
		{name: "settings", err: fault.New(fault.Usage, "", "unreadable key store"), client: true},
	}

	cluster, err := Connect(Options{Servers: []string{"controller:9093"}})
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			err := cluster.explain(t.Context(), "controller:9093", test.err)
			if got := IsUnreachable(err); got != test.unreachable {
				t.Errorf("IsUnreachable(%v) = %t, want %t", err, got, test.unreachable)
			}
			if got := IsLocal(err); got != test.local {
				t.Errorf("IsLocal(%v) = %t, want %t", err, got, test.local)
			}
			if got := IsClientError(err); got != test.client {
				t.Errorf("IsClientError(%v) = %t, want %t", err, got, test.client)
			}
		})
	}
}

func TestConnectTimeoutIsNotAnInterrupt(t *testing.T) {
	cluster, err := Connect(Options{Servers: []string{"127.0.0.1:1"}})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancelCause(context.Background())
	cancel(os.ErrDeadlineExceeded)

	_, err = cluster.dial(ctx, "127.0.0.1:1")
	if errors.Is(err, context.Canceled) {
		t.Errorf("dial after the timeout returned %v, want no context.Canceled", err)
	}
	if !IsUnreachable(err) {
		t.Errorf("dial after the timeout returned %v, want an unreachable server", err)
	}
}
