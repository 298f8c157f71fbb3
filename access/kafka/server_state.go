// This file decides which connection carries a request, and whether the request is sent at all.

package kafka

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// lane is a class of requests that may queue up on one connection. Kafka handles the requests of a
// connection one after the other, so a request that hangs blocks all that follow it.
type lane int

const (
	localLane  lane = iota // the server answers from its own state
	quorumLane             // the answer depends on the active controller, to which a broker forwards it
)

func laneOf(key kmsg.Key) lane {
	switch key {
	case kmsg.DescribeQuorum, kmsg.ListPartitionReassignments, kmsg.BrokerHeartbeat:
		return quorumLane
	default:
		return localLane
	}
}

// isRepeatable reports whether a shared session answers a repetition of req with the first response.
// Many queries need these responses, and none of them watches for a change. On a slow network, the
// repetitions would make status about 1.5 times as slow.
func isRepeatable(req kmsg.Request) bool {
	switch req := req.(type) {
	case *kmsg.DescribeClusterRequest:
		return true
	case *kmsg.DescribeConfigsRequest:
		return len(req.Resources) == 1 && req.Resources[0].ResourceType == kmsg.ConfigResourceTypeBroker
	default:
		return false
	}
}

// serverState holds the connections to one server, and what the server has answered or ignored.
type serverState struct {
	session *Session

	mu    sync.Mutex // guards the following fields, and those of the links that say so
	links []*link    // at most one for each lane

	versions         *kmsg.ApiVersionsResponse // the latest response, or nil
	versionsAreStale bool                      // versions predates [Session.Refresh]

	// dialTime is how long the last TCP connection took, and roundTrip is the time of the fastest
	// response. They are 0 until they have been measured.
	dialTime, roundTrip time.Duration

	// These fields are set only in a shared session.
	answers         map[string]*call // by encoded request; see isRepeatable
	openErr         error            // why another attempt to connect is pointless
	timeouts        timeouts
	earlierTimeouts timeouts // those before [Session.Refresh], until the server answers again
}

// timeouts holds the errors of the requests that a server has ignored.
type timeouts map[kmsg.Key]error

// The keys of timeouts that stand for more than one type of request.
const (
	anyRequest   kmsg.Key = -1 // the server is assumed to hang
	anyHandshake kmsg.Key = -2 // the server does not complete a new connection
)

// errorFor returns the error with which a request fails without being sent, or nil.
func (t timeouts) errorFor(key kmsg.Key) error {
	if err := t[key]; err != nil {
		return err
	}
	if err := t[anyRequest]; err != nil {
		// This request was never tried, so the server might have answered it.
		late := &describedError{message: err.Error(), cause: errLate}
		return fault.New(fault.Failure, TimeoutHint, "%w", late).Recommending(TimeoutFlag)
	}
	return nil
}

// acquire returns the link for a type of request, which may still be opening. It calls open if there
// is none. The caller must release the result.
func (s *serverState) acquire(key kmsg.Key, open func() (*link, error)) (*link, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if err := s.timeouts.errorFor(key); err != nil {
		return nil, err
	}
	s.links = slices.DeleteFunc(s.links, func(l *link) bool { return l.closed.Err() != nil })

	// A second link is needed only while both lanes are in use.
	l, found := sliceutil.Find(s.links, func(l *link) bool { return l.users > 0 && l.lane == laneOf(key) })
	if !found {
		l, found = sliceutil.Find(s.links, func(l *link) bool { return l.users == 0 })
	}
	if !found {
		if s.openErr != nil {
			return nil, s.openErr
		}
		var err error
		if l, err = open(); err != nil {
			return nil, err
		}
		s.links = append(s.links, l)
	}

	l.lane = laneOf(key)
	l.users++
	return l, nil
}

// release undoes acquire.
func (s *serverState) release(l *link) {
	s.mu.Lock()
	defer s.mu.Unlock()
	l.users--
	l.closeIfExpired()
}

// expire closes a link as soon as no request uses it.
func (s *serverState) expire(l *link) {
	s.mu.Lock()
	defer s.mu.Unlock()
	l.isExpired = true
	l.closeIfExpired()
}

// expireAll closes each link as soon as no request uses it.
func (s *serverState) expireAll() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, l := range s.links {
		l.isExpired = true
		l.closeIfExpired()
	}
}

// isConnected reports whether there is an open connection.
func (s *serverState) isConnected() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.ContainsFunc(s.links, (*link).isOpen)
}

// disconnect closes the connections. A later request opens a new connection.
func (s *serverState) disconnect() {
	s.mu.Lock()
	defer s.mu.Unlock()

	for _, l := range s.links {
		l.close()
	}
}

// pendingStage returns the step at which the requests are waiting.
func (s *serverState) pendingStage() stage {
	s.mu.Lock()
	defer s.mu.Unlock()

	isDialed := func(l *link) bool { return l.dialed.Err() != nil && l.closed.Err() == nil }
	switch {
	case slices.ContainsFunc(s.links, (*link).isOpen):
		return stageOpen
	case slices.ContainsFunc(s.links, isDialed):
		return stageVersions
	default:
		return stageDial
	}
}

// refresh implements [Session.Refresh].
func (s *serverState) refresh() {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.earlierTimeouts = maps.Clone(s.timeouts)
	clear(s.timeouts)
	clear(s.answers)
	s.openErr = nil
	s.versionsAreStale = true
}

// earlierTimeout returns the error of a type of request before [Session.Refresh], or nil if the
// server was not silent.
func (s *serverState) earlierTimeout(key kmsg.Key) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	if err := s.earlierTimeouts[anyHandshake]; err != nil {
		return err
	}
	return s.earlierTimeouts.errorFor(key)
}

// noteOpenFailure records why a connection could not be opened, unless another attempt is cheap.
func (s *serverState) noteOpenFailure(err error, hasTimedOut bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	// The server logs each rejected handshake.
	isRejected := fault.KindOf(err) == fault.Usage
	if s.session.isShared && (hasTimedOut || isRejected) {
		s.openErr = err
	}
	if s.session.isShared && hasTimedOut {
		s.timeouts[anyHandshake] = err
	}
}

// noteTimeout records that the server has ignored a request.
func (s *serverState) noteTimeout(key kmsg.Key, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if !s.session.isShared {
		return
	}
	s.timeouts[key] = err

	// A working server ignores the other requests while the active controller is missing or hangs.
	isAnsweredByLeader := key == kmsg.DescribeQuorum && !listsRequest(s.versions, kmsg.Metadata)
	if laneOf(key) == localLane || isAnsweredByLeader {
		s.timeouts[anyRequest] = err
	}
}

// noteResponse records that the server has answered.
func (s *serverState) noteResponse(resp kmsg.Response) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if versions, ok := resp.(*kmsg.ApiVersionsResponse); ok {
		s.versions = versions
		s.versionsAreStale = false
		return // a server whose request threads hang can still send this response
	}
	delete(s.earlierTimeouts, kmsg.Key(resp.Key()))
	delete(s.earlierTimeouts, anyRequest)
	delete(s.earlierTimeouts, anyHandshake)
}

func (s *serverState) noteRoundTrip(took time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.roundTrip = min(cmp.Or(s.roundTrip, took), took)
}

func (s *serverState) noteDial(took time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.dialTime = took
}

func (s *serverState) latency() (dialTime, roundTrip time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.dialTime, s.roundTrip
}

// lastVersions returns the latest ApiVersions response, or nil if there has been none.
func (s *serverState) lastVersions() (versions *kmsg.ApiVersionsResponse, isCurrent bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.versions, s.versions != nil && !s.versionsAreStale
}

// call is a request whose result several callers can await.
type call struct {
	done chan struct{} // closed when the other fields are set
	resp kmsg.Response
	err  error
}

func startCall(send func() (kmsg.Response, error)) *call {
	c := &call{done: make(chan struct{})}
	go func() {
		defer close(c.done)
		c.resp, c.err = send()
	}()
	return c
}

// callOnce returns the pending or successful call for req if there is one, and otherwise starts it.
func (s *serverState) callOnce(req kmsg.Request, isFresh bool, send func() (kmsg.Response, error)) *call {
	req.SetVersion(req.MaxVersion()) // so that the encoding has all fields
	key := kmsg.NameForKey(req.Key()) + string(req.AppendTo(nil))

	s.mu.Lock()
	defer s.mu.Unlock()

	earlier := s.answers[key]
	if earlier == nil || hasHappened(earlier.done) && (earlier.err != nil || isFresh) {
		s.answers[key] = startCall(send)
	}
	return s.answers[key]
}

// hasHappened reports whether event is closed.
func hasHappened(event <-chan struct{}) bool {
	select {
	case <-event:
		return true
	default:
		return false
	}
}
