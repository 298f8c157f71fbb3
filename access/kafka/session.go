package kafka

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"
)

// SessionTimeouts is how many times [Options.Timeout] a [Session] waits for servers in total.
const SessionTimeouts = 24

// A Session holds the connections for one look at a running cluster. All clients that have it in
// their [Options] share the connections, and what is known about the servers:
//
//   - A server that has ignored a connection attempt or a request is not waited for again.
//   - A request that merely describes a server is sent only once; see isRepeatable.
//
// A timeout for each response does not limit a command, because the servers decide how many
// requests it takes. All requests therefore fail once the session has waited for [SessionTimeouts]
// times the timeout. The time in which no request is pending does not count.
//
// A Session is safe for concurrent use. It is not meant for requests that change a cluster,
// because it resends the requests that were queued on a connection that has failed.
type Session struct {
	now func() time.Time

	// isShared is false for the session that a Cluster creates for itself. Such a session remembers
	// nothing and has no time limit, so that its client can poll.
	isShared bool

	ctx context.Context // the lifetime of the connections
	end context.CancelFunc

	opening sync.RWMutex // locked for reading while a connection is being opened

	mu        sync.Mutex // guards the following fields
	servers   map[serverKey]*serverState
	addresses map[addressKey]*addressState
	tunneled  []*serverState // the most recently used servers behind tunnels, with the latest last

	pending   int           // the number of calls that are waiting for a server
	since     time.Time     // when pending last rose from 0
	remaining time.Duration // how long the session could still wait at that time
	expiry    *time.Timer   // runs while pending is not 0
}

// NewSession returns a session for clients with the given [Options.Timeout]. The caller must close it.
func NewSession(timeout time.Duration, now func() time.Time) *Session {
	s := newPrivateSession()
	s.isShared = true
	s.now = now
	s.remaining = SessionTimeouts * timeout
	return s
}

func newPrivateSession() *Session {
	s := &Session{
		now:       func() time.Time { return time.Time{} },
		servers:   map[serverKey]*serverState{},
		addresses: map[addressKey]*addressState{},
	}
	s.ctx, s.end = context.WithCancel(context.Background())
	return s
}

// Close closes all connections, and ends the requests that are still pending.
func (s *Session) Close() error {
	s.end()
	s.disconnect()
	return nil
}

// disconnect closes all connections, and waits until none is being opened.
func (s *Session) disconnect() {
	s.mu.Lock()
	for _, server := range s.servers {
		server.disconnect()
	}
	s.mu.Unlock()

	s.opening.Lock()
	defer s.opening.Unlock()
}

// Refresh prepares a second look. It closes the connections, and forgets the answers. A server that
// was silent is queried again, but gets only a moment to show that it has recovered.
func (s *Session) Refresh() {
	s.mu.Lock()
	defer s.mu.Unlock()

	clear(s.addresses)
	for _, server := range s.servers {
		server.disconnect()
		server.refresh()
	}
}

// beginWait counts the time until end is called toward the limit of the session.
func (s *Session) beginWait() (end func()) {
	if !s.isShared {
		return func() {}
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.pending++
	if s.pending == 1 {
		s.since = s.now()
		s.expiry = time.AfterFunc(s.remaining, s.end)
	}

	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.pending--
		if s.pending == 0 {
			s.expiry.Stop()
			s.remaining -= max(0, s.now().Sub(s.since))
		}
	}
}

// minPatience allows for a busy machine if the round trips are short.
const minPatience = 600 * time.Millisecond

// patience returns how long to wait for a server that probably does not answer, if an answer would
// take a name lookup, a TCP handshake and the given number of round trips. It assumes that the
// server is as far away as the most distant one that has answered.
func (s *Session) patience(roundTrips int) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()

	patience := minPatience
	for _, server := range s.servers {
		dialTime, roundTrip := server.latency()
		if roundTrip > 0 {
			patience = max(patience, dialTime+time.Duration(roundTrips)*roundTrip)
		}
	}
	return patience
}

// addressKey identifies where a TCP connection leads.
type addressKey struct {
	address    string // HOST:PORT, after [Options.Resolve]
	isTunneled bool
	tunnel     string // see [Options.Tunnel]
}

// serverKey identifies the connections that are interchangeable.
type serverKey struct {
	addressKey
	server   string // the advertised HOST:PORT, which TLS verifies
	security string // see security.identity
}

// server returns the state of a server, and creates it on first use.
func (s *Session) server(key serverKey) *serverState {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.servers[key] == nil {
		s.servers[key] = &serverState{session: s, answers: map[string]*call{}, timeouts: timeouts{}}
	}
	return s.servers[key]
}

// MaxTunneledServers is the number of servers behind tunnels to which a [Session] keeps idle connections.
// Each tunnel can be a process, which its owner may stop only while it has no connection.
const MaxTunneledServers = 48

// noteTunnelUse records a request to a server behind a tunnel. Beyond [MaxTunneledServers], it closes the
// connections to the server that has been unused for the longest time.
func (s *Session) noteTunnelUse(server *serverState) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.tunneled = slices.DeleteFunc(s.tunneled, func(other *serverState) bool { return other == server })
	s.tunneled = append(s.tunneled, server)
	if len(s.tunneled) > MaxTunneledServers {
		s.tunneled[0].expireAll()
		s.tunneled = s.tunneled[1:]
	}
}

// addressState holds what the attempts to connect to an address have shown.
type addressState struct {
	accepted, ignored         context.Context // each ends when that has happened
	markAccepted, markIgnored context.CancelFunc
}

// address returns the state of an address, and creates it on first use.
func (s *Session) address(key addressKey) *addressState {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.addresses[key] == nil || !s.isShared {
		state := &addressState{}
		state.accepted, state.markAccepted = context.WithCancel(context.Background())
		state.ignored, state.markIgnored = context.WithCancel(context.Background())
		s.addresses[key] = state
	}
	return s.addresses[key]
}

// errDisconnected is the result of a request whose connection was closed for another reason than
// that request. The request is then sent again.
var errDisconnected = errors.New("the connection was closed")
