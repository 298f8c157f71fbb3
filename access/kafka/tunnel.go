package kafka

import (
	"context"
	"errors"
	"net"
	"syscall"

	"github.com/kraftctl/kraftctl/internal/fault"
)

// DialFunc connects to a server through a tunnel, such as a port-forward. server is the
// HOST:PORT under which the cluster knows the server.
//
// A tunnel accepts a connection before it has reached the server. A [*TunnelError] may
// therefore come from the function itself, or from the first use of the connection.
type DialFunc func(ctx context.Context, server string) (net.Conn, error)

// TunnelError is the reason why a [DialFunc] could not reach a server.
type TunnelError struct {
	// Reason is a complete message for the user.
	Reason error

	// ServerIsDown is true if the tunnel has observed that the server is not listening.
	// The error then satisfies [IsUnreachable], and otherwise [IsLocal].
	ServerIsDown bool

	// IsStale is true if the tunnel broke, and a new one may succeed.
	IsStale bool
}

func (e *TunnelError) Error() string {
	return e.Reason.Error()
}

// Unwrap makes a server that is down equivalent to a refused connection.
func (e *TunnelError) Unwrap() error {
	if e.ServerIsDown {
		return syscall.ECONNREFUSED
	}
	return nil
}

// explain returns the reason as a failure to dial server, so that [IsUnreachable] and
// [IsLocal] can classify it. It keeps the kind, details and hint of the reason.
func (e *TunnelError) explain(server string) *fault.Error {
	outcome := " could not be contacted: "
	if e.ServerIsDown {
		outcome = " is unreachable: "
	}

	explained := fault.Error{Code: fault.Failure}
	if reason, hasHint := errors.AsType[*fault.Error](e.Reason); hasHint {
		explained = *reason
	}
	explained.Err = &describedError{
		message: server + outcome + e.Error(),
		cause:   &stageError{stage: stageDial, error: e},
	}
	return &explained
}

// isStaleTunnel reports whether err may go away with a new tunnel.
func isStaleTunnel(err error) bool {
	failure, ok := errors.AsType[*TunnelError](err)
	return ok && failure.IsStale
}
