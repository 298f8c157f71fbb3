package remote

import (
	"context"
	"errors"
	"net"
	"os"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// Cluster is a client for a running cluster. It keeps one connection to each server that it
// has used, and is safe for concurrent use.
type Cluster struct {
	options  Options
	security *security

	controllerSecurity *security // nil without Options.ControllerSettings
	controllers        sync.Map  // the keys are the controllers' advertised addresses

	mu    sync.Mutex // guards conns
	conns map[string]*serverConn
}

// Connect checks the addresses and loads the security settings. It does not use the network
// yet. It returns an error if a client properties file is invalid. Unsupported settings, and
// errors in settings from a node's configuration, are not reported until a server accepts
// a connection; see [IsUnusable].
func Connect(options Options) (*Cluster, error) {
	if options.Timeout == 0 {
		options.Timeout = DefaultTimeout
	}
	if len(options.Servers) == 0 {
		if options.Unusable != nil {
			return nil, options.Unusable
		}
		return nil, fault.New(fault.Usage, addressHint, "no server address was specified")
	}
	if err := checkServers(options.Servers); err != nil {
		return nil, err
	}

	c := &Cluster{options: options, conns: map[string]*serverConn{}}
	c.security = loadSecurity(Settings{
		Properties: options.Properties,
		Origins:    options.Origins,
		ReadFile:   options.ReadFile,
		Unusable:   options.Unusable,
	})
	isFromNode := options.Origins != nil
	reportLater := isFromNode || errors.Is(c.security.unusable, ErrUnsupported)
	if c.security.unusable != nil && !reportLater {
		return nil, c.security.unusable
	}
	if options.ControllerSettings != nil {
		c.controllerSecurity = loadSecurity(*options.ControllerSettings)
	}
	return c, nil
}

// Servers returns [Options.Servers]. The caller must not modify the result.
func (c *Cluster) Servers() []string { return c.options.Servers }

// Split returns a separate Cluster for each IP address of each server. One host name can
// stand for several nodes, as that of a headless Kubernetes service does.
func (c *Cluster) Split(ctx context.Context) []*Cluster {
	var clusters []*Cluster
	for _, server := range c.options.Servers {
		host, port, _ := net.SplitHostPort(c.options.addressOf(server)) // validated by Connect
		addresses, err := net.DefaultResolver.LookupHost(ctx, host)
		if err != nil {
			addresses = []string{host} // the first request will report the failure
		}

		for _, address := range addresses {
			options := c.options
			options.Servers = []string{server}
			options.Resolve = map[string]string{server: net.JoinHostPort(address, port)}
			single := &Cluster{options: options, security: c.security, conns: map[string]*serverConn{}}
			clusters = append(clusters, single)
		}
	}
	return clusters
}

// Connected returns those of [Cluster.Servers] to which a connection is open.
func (c *Cluster) Connected() []string {
	return sliceutil.Filter(c.options.Servers, func(server string) bool {
		s := c.serverConn(server)
		s.mu.Lock()
		defer s.mu.Unlock()
		return s.conn != nil
	})
}

// At returns the argument for a request's RequestWith method that sends the request to
// server. Requests are not retried.
func (c *Cluster) At(server string) kmsg.Requestor { return c.serverConn(server) }

// Close closes all connections.
func (c *Cluster) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()

	var err error
	for _, s := range c.conns {
		s.mu.Lock()
		if s.conn != nil {
			err = errors.Join(err, s.conn.Close())
		}
		s.conn = nil
		s.mu.Unlock()
	}
	return err
}

// serverConn returns the serverConn for server, and creates it on first use.
func (c *Cluster) serverConn(server string) *serverConn {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.conns[server] == nil {
		c.conns[server] = &serverConn{cluster: c, server: server}
	}
	return c.conns[server]
}

// withDeadline returns a context that ends at [Options.Until].
func (c *Cluster) withDeadline(ctx context.Context) (context.Context, context.CancelFunc) {
	if c.options.Until.IsZero() {
		return context.WithCancel(ctx)
	}
	return context.WithDeadline(ctx, c.options.Until)
}

// isNearDeadline reports whether so little time remains until [Options.Until] that even a
// healthy server may not respond.
func (c *Cluster) isNearDeadline() bool {
	if c.options.Until.IsZero() {
		return false
	}
	margin := min(time.Second, c.options.Timeout/2)

	// Library packages do not call time.Now. A context whose deadline has passed is done
	// from the start, which gives the same answer.
	ctx, cancel := context.WithDeadline(context.Background(), c.options.Until.Add(-margin))
	defer cancel()
	return ctx.Err() != nil
}

// serverConn serializes the requests to one server, and connects on demand.
type serverConn struct {
	cluster *Cluster
	server  string

	mu   sync.Mutex // held for the duration of a request
	conn *conn      // nil if not connected
}

// Request implements [kmsg.Requestor]. It does not send a request that the server does not support.
func (s *serverConn) Request(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	var resp kmsg.Response
	err := s.use(ctx, func(conn *conn) (err error) {
		if err := conn.negotiateVersion(req); err != nil {
			return err
		}
		resp, err = conn.roundTrip(req)
		return err
	})
	return resp, err
}

// use calls do with an open connection, enforces the time limits, and converts any error into
// a message for the user.
func (s *serverConn) use(ctx context.Context, do func(*conn) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	ctx, cancel := s.cluster.withDeadline(ctx)
	defer cancel()
	startedLate := s.cluster.isNearDeadline()

	err := s.useLocked(ctx, do)
	if err != nil && startedLate && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return fault.New(fault.Failure, "increase --timeout", "%s %w", s.server, errLate)
	}
	return err
}

// useLocked connects if necessary and calls do. It interrupts either step if that step makes
// no progress for [Options.Timeout]. The caller must hold s.mu.
func (s *serverConn) useLocked(ctx context.Context, do func(*conn) error) error {
	// The timer restarts whenever a large response makes progress.
	timeout := s.cluster.options.Timeout
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stallTimer := time.AfterFunc(timeout, func() { cancel(os.ErrDeadlineExceeded) })
	defer stallTimer.Stop()

	if s.conn == nil {
		opened, err := s.cluster.open(ctx, s.server)
		if err != nil {
			return s.cluster.explainOpen(ctx, s.server, err)
		}
		s.conn = opened
	}
	s.conn.onProgress = func() { stallTimer.Reset(timeout) }
	stallTimer.Reset(timeout)

	stop := context.AfterFunc(ctx, s.conn.interrupt)
	err := do(s.conn)
	wasInterrupted := !stop()

	// After an I/O error, the position in the stream is unknown. A fault.Error leaves the
	// connection usable, because no response is pending.
	_, isExplained := errors.AsType[*fault.Error](err)
	isIOError := err != nil && !isExplained
	if wasInterrupted || isIOError {
		_ = s.conn.Close() // the connection has already failed
		s.conn = nil
	}
	if err != nil {
		return s.cluster.explain(ctx, s.server, err)
	}
	return nil
}

// An Answer holds the result of querying one server.
type Answer[T any] struct {
	Value T
	Err   error
}

// First queries all servers concurrently, so that those that are down cause no delay, and
// returns only the first successful answer. If all queries fail, it returns all answers in
// the order of servers, which keeps error messages deterministic.
func First[T any](
	ctx context.Context, servers []string, query func(ctx context.Context, server string) (T, error),
) []Answer[T] {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	answers := make([]Answer[T], len(servers))
	done := make(chan int, len(servers))
	for i, server := range servers {
		go func() {
			answers[i].Value, answers[i].Err = query(ctx, server)
			done <- i
		}()
	}

	for range servers {
		i := <-done
		if answers[i].Err == nil {
			return answers[i : i+1]
		}
	}
	return answers
}
