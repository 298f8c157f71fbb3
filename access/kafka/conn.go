// This file adds what kgo has no options for: a size limit that depends on the request, a timeout that
// allows for a large response on a slow network, and access to the responses of the handshake.

package kafka

import (
	"bufio"
	"encoding/binary"
	"errors"
	"net"
	"os"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The limits on the size of a response. Its decoded form can be many times as large, and a server can
// name thousands of others, so a single limit that fits the largest response would not bound the memory.
const (
	// maxLogResponseBytes limits responses that contain metadata records. A leader sends up to
	// 8 MiB of the log, or a single batch, which is no larger.
	maxLogResponseBytes = 2 * largeFetchBytes

	// maxMetadataBytes limits the list of all topics, in which a partition takes about 42 bytes.
	maxMetadataBytes = 64 << 20

	// maxListBytes limits the lists of all ACLs or reassignments, and of the replicas, groups or
	// committed offsets of a broker.
	maxListBytes = 16 << 20

	// maxResponseBytes limits all other responses.
	maxResponseBytes = 1 << 20
)

// progressBytes is how much of a response must arrive within each Options.Timeout.
const progressBytes = 64 << 10

// responseLimit returns the maximum size of the response to req, in bytes.
func responseLimit(req kmsg.Request) int64 {
	// This package fetches the records of only one partition per request. A fetch at offsetPastEnd
	// asks only for the state of the log.
	fetch, isFetch := req.(*kmsg.FetchRequest)
	wantsRecords := isFetch && fetch.Topics[0].Partitions[0].FetchOffset < offsetPastEnd
	if wantsRecords || req.Key() == int16(kmsg.FetchSnapshot) {
		return maxLogResponseBytes
	}

	switch req := req.(type) {
	case *kmsg.MetadataRequest:
		if req.Topics == nil {
			return maxMetadataBytes
		}
	case *kmsg.DescribeLogDirsRequest:
		// Kafka 3.3 and 3.6 list every topic even if the request selects no partition (ReplicaManager).
		return maxListBytes
	case *kmsg.DescribeACLsRequest, *kmsg.ListPartitionReassignmentsRequest, *kmsg.ListGroupsRequest,
		*kmsg.OffsetFetchRequest:
		return maxListBytes
	}
	return maxResponseBytes
}

// Every response begins with its size, which does not count itself, and a correlation ID.
const (
	sizeBytes   = 4
	headerBytes = 8
)

// limitedConn is the connection that kgo uses. It passes the bytes on unchanged, and only keeps track
// of where each message ends.
type limitedConn struct {
	net.Conn
	link *link
	in   *bufio.Reader

	unfinished []byte   // the start of a request whose end has not been written
	awaited    sync.Map // a requestKind by correlation ID, for the responses that belong in a [handshake]

	size, received int          // of the current response, in bytes and including its header
	keptFor        *requestKind // nil unless the current response is awaited
	kept           []byte
}

// requestKind is the part of a request's header that determines the format of the response.
type requestKind struct {
	key     kmsg.Key
	version int16
}

func newLimitedConn(conn net.Conn, l *link) *limitedConn {
	return &limitedConn{Conn: conn, link: l, in: bufio.NewReader(conn)}
}

// Write ignores a broken connection. The next read then fails too, and can report a TLS alert.
func (c *limitedConn) Write(p []byte) (int, error) {
	c.noteRequests(p)
	if n, err := c.Conn.Write(p); errors.Is(err, os.ErrDeadlineExceeded) {
		return n, err
	}
	return len(p), nil
}

// noteRequests records the correlation IDs of the handshake's requests. Their responses are then
// recognized whatever kgo sends before or between them.
func (c *limitedConn) noteRequests(written []byte) {
	c.unfinished = append(c.unfinished, written...)
	for {
		stream := kbin.Reader{Src: c.unfinished}
		request := kbin.Reader{Src: stream.Bytes()}
		if !stream.Ok() {
			return
		}
		c.unfinished = stream.Src

		kind := &requestKind{key: kmsg.Key(request.Int16()), version: request.Int16()}
		if c.link.isConnecting.Load() && (kind.key == kmsg.ApiVersions || kind.key == kmsg.SASLHandshake) {
			c.awaited.Store(request.Uint32(), kind)
		}
	}
}

// Read never returns parts of two responses.
func (c *limitedConn) Read(p []byte) (int, error) {
	if c.received == c.size {
		if err := c.beginResponse(); err != nil {
			return 0, err
		}
	}

	n, err := c.in.Read(p[:min(len(p), c.size-c.received)])
	hasProgressed := (c.received+n)/progressBytes > c.received/progressBytes
	c.received += n
	if c.keptFor != nil {
		c.kept = append(c.kept, p[:n]...)
	}

	switch {
	case c.received == c.size:
		if err := c.endResponse(); err != nil {
			return 0, err
		}
		return n, nil
	case err != nil:
		return n, &partialResponseError{have: c.received - headerBytes, want: c.size - headerBytes, error: err}
	case hasProgressed:
		//nolint:forbidigo // a deadline refers to the real clock
		return n, c.SetReadDeadline(time.Now().Add(c.link.cluster.options.Timeout))
	default:
		return n, nil
	}
}

// beginResponse checks the size of the next response before kgo allocates a buffer for it. If the size
// exceeds the limit, the server is assumed to speak another protocol.
func (c *limitedConn) beginResponse() error {
	header, err := c.in.Peek(headerBytes)
	if len(header) == 0 {
		return err
	}

	var head [headerBytes]byte
	copy(head[:], header)
	size := sizeBytes + int64(binary.BigEndian.Uint32(head[:]))
	isTruncated := err != nil // a TLS alert, for example, is this short
	if isTruncated || size < headerBytes || size > c.link.responseLimit.Load() {
		return &notKafkaError{head: head}
	}

	c.size = int(size)
	c.received = 0
	kind, _ := c.awaited.LoadAndDelete(binary.BigEndian.Uint32(head[sizeBytes:]))
	c.keptFor, _ = kind.(*requestKind)
	return nil
}

func (c *limitedConn) endResponse() error {
	response := c.kept
	c.kept = nil
	if response == nil {
		return nil
	}
	return c.link.noteHandshakeResponse(*c.keptFor, response[headerBytes:])
}
