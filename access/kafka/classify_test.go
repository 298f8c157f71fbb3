package kafka

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/fault"
)

// connectError returns the error of a dial whose connect system call fails with errno.
func connectError(ip string, errno syscall.Errno) error {
	address := &net.TCPAddr{IP: net.ParseIP(ip), Port: 9093}
	cause := os.NewSyscallError("connect", errno)
	return &stageError{stage: stageDial, error: &net.OpError{Op: "dial", Net: "tcp", Addr: address, Err: cause}}
}

// lookupError returns the error of a dial whose name lookup fails with message.
func lookupError(message string) error {
	cause := &net.DNSError{Err: message, Name: "controller"}
	return &stageError{stage: stageDial, error: &net.OpError{Op: "dial", Net: "tcp", Err: cause}}
}

func TestClassifyErrors(t *testing.T) {
	// classes has the results of IsUnreachable, IsLocal and IsClientError.
	type classes struct{ unreachable, local, client bool }
	var (
		unreachable  = classes{unreachable: true}
		local        = classes{local: true, client: true}
		client       = classes{client: true}
		unclassified = classes{}
	)
	unauthenticated := &link{cluster: &Cluster{security: &security{}}}
	unauthenticated.handshake.Store(&handshake{versions: kmsg.NewPtrApiVersionsResponse()})

	tests := []struct {
		name string
		err  error
		want classes
	}{
		{name: "refused", err: connectError("10.0.0.1", syscall.ECONNREFUSED), want: unreachable},
		{name: "no route", err: connectError("10.0.0.1", syscall.EHOSTUNREACH), want: unreachable},
		{name: "IPv6 disabled", err: connectError("::1", syscall.EADDRNOTAVAIL), want: unreachable},
		{name: "unknown host", err: lookupError("no such host"), want: unreachable},
		{name: "connect timeout", err: &stageError{stage: stageDial, error: os.ErrDeadlineExceeded}, want: unreachable},
		{name: "no free port", err: connectError("10.0.0.1", syscall.EADDRNOTAVAIL), want: local},
		{name: "no descriptor", err: connectError("10.0.0.1", syscall.EMFILE), want: local},
		{name: "no descriptor for DNS", err: lookupError("socket: " + syscall.EMFILE.Error()), want: local},
		{name: "forbidden by policy", err: connectError("10.0.0.1", syscall.EPERM), want: local},
		{name: "reset while connecting", err: connectError("10.0.0.1", syscall.ECONNRESET), want: unclassified},
		{name: "no answer", err: &stageError{stage: stageVersions, error: os.ErrDeadlineExceeded}, want: unclassified},
		{name: "closed", err: &stageError{stage: stageVersions, error: io.EOF}, want: unclassified},
		{name: "TLS", err: &stageError{stage: stageTLS, error: errors.New("bad certificate")}, want: client},
		{name: "authentication", err: unauthenticated.loginError("", "wrong password"), want: client},
		{name: "settings", err: fault.New(fault.Usage, "", "unreadable key store"), want: client},
	}

	cluster, err := Connect(Options{Servers: []string{"controller:9093"}})
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			err := cluster.explain(t.Context(), "controller:9093", test.err)
			got := classes{unreachable: IsUnreachable(err), local: IsLocal(err), client: IsClientError(err)}
			if got != test.want {
				t.Errorf("error %q is classified as %+v, want %+v", err, got, test.want)
			}
		})
	}
}

// The timeout of a request cancels its context. That must not be mistaken for an interrupt
// by the user.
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

// overdueContext has a deadline in the past, but is done only when the embedded context is.
// Every context with a deadline is briefly in this state, until its timer runs.
type overdueContext struct{ context.Context }

func (overdueContext) Deadline() (time.Time, bool) { return time.Unix(1, 0), true }

// A caller can tell that a connection has failed only because its own deadline has passed.
func TestDialAfterDeadline(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()

	server := listener.Addr().String()
	cluster, err := Connect(Options{Servers: []string{server}, Timeout: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	defer cluster.Close()

	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if err := cluster.Probe(overdueContext{ctx}, server); err == nil || ctx.Err() == nil {
		t.Error("Probe returned before its context was done, so the caller cannot detect the deadline")
	}
}
