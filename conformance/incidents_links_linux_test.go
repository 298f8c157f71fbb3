//go:build conformance && linux

package conformance

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"sync/atomic"
	"testing"
	"time"
)

// This file interrupts the replication between brokers. Their sessions and their clients are not affected.

// A linkFilter reports whether the requests of a follower cannot reach a leader.
type linkFilter func(follower, leader int) bool

// brokerLinks relays the connections to the addresses that the brokers advertise.
type brokerLinks struct {
	filter atomic.Pointer[linkFilter] // nil while all links work
}

// interrupt holds back the requests that filter selects, until repair is called.
func (l *brokerLinks) interrupt(filter linkFilter) (repair func()) {
	l.filter.Store(&filter)
	return func() { l.filter.Store(nil) }
}

// listen returns the port of a new relay to broker.
func (l *brokerLinks) listen(t *testing.T, broker *node) int {
	t.Helper()
	port := freePort(t)
	listener, err := net.Listen("tcp", loopback(port))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		l.filter.Store(nil)
		_ = listener.Close()
	})
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go l.relay(client, broker)
		}
	}()
	return port
}

// relay serves one connection until either side closes it.
func (l *brokerLinks) relay(client net.Conn, broker *node) {
	defer func() { _ = client.Close() }()
	server, err := net.Dial("tcp", broker.address())
	if err != nil {
		return
	}
	defer func() { _ = server.Close() }()
	go func() {
		_, _ = io.Copy(client, server)
		_ = client.Close()
	}()

	for {
		var size uint32
		if binary.Read(client, binary.BigEndian, &size) != nil {
			return
		}
		request := make([]byte, size)
		if _, err := io.ReadFull(client, request); err != nil {
			return
		}
		for l.holdsBack(request, broker.id) {
			time.Sleep(100 * time.Millisecond)
		}
		if _, err := server.Write(append(binary.BigEndian.AppendUint32(nil, size), request...)); err != nil {
			return
		}
	}
}

// holdsBack reports whether a request to leader must wait. All brokers have the same IP address, so only
// the client ID shows the sender.
func (l *brokerLinks) holdsBack(request []byte, leader int) bool {
	filter := l.filter.Load()
	if filter == nil {
		return false
	}
	const clientIDStart = 10 // after the API key, the version, the correlation ID and the length of the ID
	var follower int
	_, err := fmt.Sscanf(string(request[clientIDStart:]), "broker-%d-fetcher", &follower)
	return err == nil && (*filter)(follower, leader)
}
