package kafka

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"syscall"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// This file decides what the error of a request proves about the server. Callers must not
// conclude that a server is down from any error for which IsUnreachable is false.

// IsUnreachable reports whether err shows that no server is available at an address: the
// connection was refused, there is no route to the host, the name lookup failed, or the
// attempt to connect timed out. The error must be that of a request to a single server;
// see [IsLeaderless] for a whole cluster.
func IsUnreachable(err error) bool {
	cause := dialError(err)
	if cause == nil {
		return false
	}

	if lookup, ok := errors.AsType[*net.DNSError](cause); ok {
		// A lookup that failed for lack of local resources proves nothing. The resolver
		// keeps only the text of the system call's error.
		return !slices.ContainsFunc(resourceErrors, func(errno syscall.Errno) bool {
			return strings.Contains(lookup.Err, errno.Error())
		})
	}

	if errno, ok := errors.AsType[syscall.Errno](cause); ok {
		return slices.Contains(unreachableErrors, errno) || isIPv6Disabled(cause, errno)
	}

	timeout, ok := errors.AsType[net.Error](cause)
	return ok && timeout.Timeout()
}

// The Windows Sockets error numbers, which package syscall does not define on all platforms.
const (
	wsaENETUNREACH  syscall.Errno = 10051
	wsaETIMEDOUT    syscall.Errno = 10060
	wsaECONNREFUSED syscall.Errno = 10061
	wsaEHOSTDOWN    syscall.Errno = 10064
	wsaEHOSTUNREACH syscall.Errno = 10065
)

// unreachableErrors show that no server is available at an address.
var unreachableErrors = []syscall.Errno{
	syscall.ECONNREFUSED, syscall.EHOSTUNREACH, syscall.ENETUNREACH, syscall.EHOSTDOWN, syscall.ETIMEDOUT,
	wsaECONNREFUSED, wsaEHOSTUNREACH, wsaENETUNREACH, wsaEHOSTDOWN, wsaETIMEDOUT,
}

// resourceErrors show that this machine has run out of file descriptors or memory.
var resourceErrors = []syscall.Errno{syscall.EMFILE, syscall.ENFILE, syscall.ENOBUFS, syscall.ENOMEM}

// isIPv6Disabled reports whether a connection failed because this machine has no IPv6
// address. That is common in containers, where localhost still resolves to ::1, and is
// equivalent to a missing route. For IPv4, EADDRNOTAVAIL means that no local port is free.
func isIPv6Disabled(err error, errno syscall.Errno) bool {
	if errno != syscall.EADDRNOTAVAIL && errno != syscall.EAFNOSUPPORT {
		return false
	}
	operation, ok := errors.AsType[*net.OpError](err)
	if !ok {
		return false
	}
	address, ok := operation.Addr.(*net.TCPAddr)
	return ok && address.IP.To4() == nil
}

// IsLocal reports whether err was caused by this machine, for example because the process
// has no free file descriptors or no temporary storage.
func IsLocal(err error) bool {
	if _, ok := errors.AsType[*inputfs.SpoolError](err); ok {
		return true
	}
	cause := dialError(err)
	if cause == nil || errors.Is(cause, context.Canceled) {
		return false
	}
	// A failure to connect is local unless the network or the server explains it.
	return !IsUnreachable(err) && !isClosed(cause)
}

// IsClientError reports whether err must be fixed on this side of the connection. That
// covers local errors, unusable settings, and TLS, authentication and authorization
// failures. The server may be healthy, and waiting does not help.
func IsClientError(err error) bool {
	return fault.KindOf(err) == fault.Usage || IsLocal(err)
}

// IsLeaderless reports whether [OpenView] failed only because every server is either
// unreachable or a controller that knows no leader. A new cluster looks like this, but so
// does a cluster that is down.
func IsLeaderless(err error) bool {
	_, ok := errors.AsType[*leaderlessError](err)
	return ok
}

// leaderlessError marks an error for [IsLeaderless].
type leaderlessError struct{ error }

func (e *leaderlessError) Unwrap() error { return e.error }

// dialError returns the cause of err if no TCP connection was established, and otherwise nil.
func dialError(err error) error {
	failed, ok := errors.AsType[*stageError](err)
	if !ok || failed.stage != stageDial {
		return nil
	}
	return failed.error
}

// IsAuthenticationFailure reports whether a server rejected the SASL mechanism or the credentials.
func IsAuthenticationFailure(err error) bool {
	_, ok := errors.AsType[*refusedLoginError](err)
	return ok
}

// RejectsNodeCredentials reports whether err is an authentication failure with the settings in a
// node's configuration, rather than with those of a client file.
func RejectsNodeCredentials(err error) bool {
	refused, ok := errors.AsType[*refusedLoginError](err)
	return ok && refused.isFromNode
}

// RefusingBroker returns the HOST:PORT of the server if err is an authentication failure at a
// broker listener, and otherwise "".
func RefusingBroker(err error) string {
	if refused, ok := errors.AsType[*refusedLoginError](err); ok && refused.isBroker {
		return refused.server
	}
	return ""
}

// IsLate reports whether kraftctl did not give a request the whole timeout, so that the lack of a
// response proves nothing about the server; see [Session] and [Options.Skipped].
func IsLate(err error) bool { return errors.Is(err, errLate) }

// IsUnanswered reports whether a request got no complete response for a reason other than the
// client's settings: it timed out, or the connection could not be opened or broke.
func IsUnanswered(err error) bool {
	_, isConnectionError := errors.AsType[*describedError](err)
	return IsLate(err) || isConnectionError && !IsClientError(err)
}

// WorstError returns the first of errs that satisfies [IsUnanswered], or else the first that is not
// nil. A denied request must not conceal that another one got no response.
func WorstError(errs ...error) error {
	unanswered, _ := sliceutil.Find(errs, IsUnanswered)
	return cmp.Or(unanswered, cmp.Or(errs...))
}

// IsDeclined reports whether a server has answered that it does not allow or support a request.
// Most such errors also satisfy [IsClientError].
func IsDeclined(err error) bool {
	return slices.ContainsFunc(declinedErrors, func(declined error) bool { return errors.Is(err, declined) })
}

var declinedErrors = []error{
	errDenied, kerr.TopicAuthorizationFailed, kerr.GroupAuthorizationFailed, kerr.ClusterAuthorizationFailed,
	kerr.TransactionalIDAuthorizationFailed, kerr.UnsupportedVersion, kerr.SecurityDisabled, kerr.PolicyViolation,
}

// IsSilent reports whether a server accepted the connection, but did not answer the first request.
func IsSilent(err error) bool { return errors.Is(err, errSilent) }

// IsUnknownHost reports whether the host name of a server cannot be resolved on this machine.
func IsUnknownHost(err error) bool {
	lookup, ok := errors.AsType[*net.DNSError](err)
	return ok && lookup.IsNotFound
}

// IsClosedByServer reports whether a server accepted the connection and closed it without responding.
// Usually the listener requires other security settings.
func IsClosedByServer(err error) bool {
	_, isPartial := errors.AsType[*partialResponseError](err)
	return !isPartial && isClosed(err)
}

// isClosed reports whether the other side closed or reset the connection.
func isClosed(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, io.ErrUnexpectedEOF)
}
