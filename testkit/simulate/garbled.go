package simulate

import (
	"bytes"
	"math/rand/v2"
	"net"
)

const (
	// intactPrefix is the length of a response's size and correlation ID. They are never
	// corrupted, so that the client goes on to decode the body.
	intactPrefix = 8
	// maxIntactResponse is the length up to which a response is too short to corrupt.
	maxIntactResponse = 12

	// One response in corruptOneIn has up to maxCorruptBytes bytes changed.
	corruptOneIn    = 3
	maxCorruptBytes = 3
)

// Garbled wraps listener so that one to three bytes are overwritten in about a third of
// all responses. The seed determines which responses and bytes change. The server must pass
// one complete response to each call of Write.
func Garbled(listener net.Listener, seed uint64) net.Listener {
	return &garbledListener{Listener: listener, random: rand.New(rand.NewPCG(seed, 0))}
}

type garbledListener struct {
	net.Listener
	random *rand.Rand
}

// Accept implements [net.Listener]. Connections are served concurrently, so each gets its
// own random generator.
func (l *garbledListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return garbledConn{Conn: conn, random: rand.New(rand.NewPCG(l.random.Uint64(), 0))}, nil
}

type garbledConn struct {
	net.Conn
	random *rand.Rand
}

// Write implements [net.Conn].
func (c garbledConn) Write(response []byte) (int, error) {
	shouldCorrupt := len(response) > maxIntactResponse && c.random.IntN(corruptOneIn) == 0
	if shouldCorrupt {
		response = bytes.Clone(response)
		for range 1 + c.random.IntN(maxCorruptBytes) {
			c.corruptByte(response[intactPrefix:])
		}
	}
	return c.Conn.Write(response)
}

// corruptByte flips a bit in one byte of body, or replaces the byte with a boundary value.
func (c garbledConn) corruptByte(body []byte) {
	const bitsPerByte = 8

	position := c.randomPosition(len(body))
	bit := c.random.IntN(bitsPerByte)
	flipped := body[position] ^ (1 << bit)

	// The boundary values are 0, 1, and the extremes of a signed and an unsigned byte.
	replacements := []byte{flipped, 0, 1, 0x7f, 0x80, 0xff}
	body[position] = replacements[c.random.IntN(len(replacements))]
}

// randomPosition returns a position in a body of the given length. It prefers the start of
// the body, which holds fields rather than opaque record data.
func (c garbledConn) randomPosition(length int) int {
	// The position lies in the first 60, 120, 240, ... or 30720 bytes.
	const (
		minWindow    = 60
		maxDoublings = 9
	)
	doublings := c.random.IntN(maxDoublings + 1)
	window := minWindow << doublings
	return c.random.IntN(min(length, window))
}
