package simulate

import (
	"context"
	"errors"
	"io"
	"net"
	"sync"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// minRoundTrip is the least time that a [Network] needs for a connection or a response. It is not zero, so
// that the fake clock of package synctest advances while a client retries without a pause.
const minRoundTrip = 10 * time.Millisecond

// maxPipelined is the number of requests that a client can send without reading a response.
const maxPipelined = 100

// Connect stands for the opening of a connection, in place of the API key of a request.
const Connect kmsg.Key = -1

// Fate is what happens to a request.
type Fate int

// The fates of a request.
const (
	Answered Fate = iota
	TimesOut      // neither this request nor a later one on its connection is answered
	Breaks        // the connection is closed, or refused
)

// Network connects clients to servers in memory. In a bubble of package synctest, a timeout
// therefore takes no real time.
type Network struct {
	// Servers is keyed by HOST:PORT. Any other address refuses connections.
	Servers map[string]Server

	// FateOf decides about each connection and each request. It may be called concurrently.
	FateOf func(address string, key kmsg.Key) Fate

	// Delay is added to the time that each connection and each response takes.
	Delay time.Duration

	mu    sync.Mutex
	conns []net.Conn
}

// Dial opens a connection. It fails with the same errors as a [net.Dialer].
func (n *Network) Dial(ctx context.Context, address string) (net.Conn, error) {
	server := n.Servers[address]
	fate := Breaks
	if server != nil {
		fate = n.FateOf(address, Connect)
	}

	var answer <-chan time.Time
	if fate != TimesOut {
		answer = time.After(minRoundTrip + n.Delay)
	}
	select {
	case <-ctx.Done():
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: ctx.Err()}
	case <-answer:
	}
	if fate == Breaks {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED}
	}

	clientEnd, serverEnd := net.Pipe()
	n.mu.Lock()
	defer n.mu.Unlock()
	n.conns = append(n.conns, serverEnd)
	go n.serve(address, serverEnd)
	return clientConn{clientEnd}, nil
}

// Close breaks all connections.
func (n *Network) Close() {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, conn := range n.conns {
		_ = conn.Close() // never fails
	}
}

// receivedRequest is a request that waits for its response.
type receivedRequest struct {
	kmsg.Request
	correlationID int32
	due           time.Time // when the response arrives
}

// serve answers the requests on conn in order.
func (n *Network) serve(address string, conn net.Conn) {
	// Unlike a socket, a pipe has no buffer for the requests that are sent together.
	requests := make(chan receivedRequest, maxPipelined)
	go receiveRequests(conn, minRoundTrip+n.Delay, requests)

	isStuck := false
	for req := range requests {
		if isStuck {
			continue
		}
		fate := n.FateOf(address, kmsg.Key(req.Key()))
		if fate == TimesOut {
			isStuck = true
			continue
		}

		time.Sleep(time.Until(req.due)) //nolint:forbidigo // a simulated server has no caller to pass a clock
		var response []byte
		if fate == Answered {
			response = n.Servers[address].respond(req.Request, req.correlationID)
		}
		if response == nil {
			break
		}
		if _, err := conn.Write(response); err != nil {
			break
		}
	}
	_ = conn.Close() // never fails
}

// receiveRequests sends the requests on conn to a channel, and closes the channel after the last one.
func receiveRequests(conn net.Conn, roundTrip time.Duration, requests chan<- receivedRequest) {
	defer close(requests)
	for {
		req, correlationID, ok := readRequest(conn)
		if !ok {
			return
		}
		due := time.Now().Add(roundTrip) //nolint:forbidigo // a simulated server has no caller to pass a clock
		requests <- receivedRequest{Request: req, correlationID: correlationID, due: due}
	}
}

// clientConn is the client's end of a pipe.
type clientConn struct{ net.Conn }

// Write fails like a socket if the connection is broken.
func (c clientConn) Write(data []byte) (int, error) {
	n, err := c.Conn.Write(data)
	if errors.Is(err, io.ErrClosedPipe) {
		err = &net.OpError{Op: "write", Net: "tcp", Err: syscall.EPIPE}
	}
	return n, err
}
