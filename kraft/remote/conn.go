package remote

import (
	"encoding/binary"
	"io"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/fault"
)

// ClientID is the client ID in all requests, and therefore in the servers' logs.
const ClientID = "kraftctl"

const (
	// maxLogResponseBytes limits responses that contain metadata records. A leader sends up to
	// 8 MiB of the log, or a single batch, which is no larger.
	maxLogResponseBytes = 2 * largeFetchBytes

	// maxMetadataBytes limits the list of all topics, in which a partition takes about 42 bytes.
	maxMetadataBytes = 64 << 20

	// maxListBytes limits the lists of all ACLs, reassignments, or replicas of a broker.
	maxListBytes = 16 << 20

	// maxResponseBytes limits all other responses.
	maxResponseBytes = 1 << 20

	// progressBytes is how much of a response must arrive within each Options.Timeout.
	progressBytes = 64 << 10
)

// conn is a connection to one server. Its messages have these formats:
//
//	request:  size int32, key int16, version int16, correlation int32, client ID, [tags], body
//	response: size int32, correlation int32, [tags], body
type conn struct {
	net.Conn
	server        string                    // the advertised HOST:PORT, which may differ from the dialed address
	versions      *kmsg.ApiVersionsResponse // set by the handshake
	correlationID int32                     // of the last request
	format        *kmsg.RequestFormatter
	onStep        func() // called after each step of the handshake
}

// negotiateVersion sets req to the newest version that both sides support, and fails if
// there is none.
func (c *conn) negotiateVersion(req kmsg.Request) error {
	for _, key := range c.versions.ApiKeys {
		if key.ApiKey != req.Key() {
			continue
		}
		if req.MaxVersion() < key.MinVersion {
			break
		}
		req.SetVersion(min(req.MaxVersion(), key.MaxVersion))
		return nil
	}
	if err := c.requireKRaft(); err != nil {
		return err // the kind of server explains the missing request
	}
	return fault.New(fault.Usage,
		"if this address is a broker, specify a controller; if it is a controller, specify a broker",
		"%s does not support %s requests", c.server, kmsg.NameForKey(req.Key()))
}

// roundTrip sends a request of the handshake and reads its response.
func (c *conn) roundTrip(req kmsg.Request) (kmsg.Response, error) {
	encoded, correlationID := c.encode(req)
	if _, err := c.Write(encoded); err != nil {
		return nil, err
	}
	defer c.onStep()
	return c.receive(req, correlationID, func() {})
}

// encode returns the bytes of the next request.
func (c *conn) encode(req kmsg.Request) (encoded []byte, correlationID int32) {
	c.correlationID++
	return c.format.AppendRequest(nil, req, c.correlationID), c.correlationID
}

// receive reads the response to req. It calls onProgress after each progressBytes of a large response.
func (c *conn) receive(req kmsg.Request, correlationID int32, onProgress func()) (kmsg.Response, error) {
	data, err := c.readResponse(responseLimit(req), correlationID, onProgress)
	if err != nil {
		return nil, err
	}

	// The header of an ApiVersions response never has tags, so that every client can read it.
	body := kbin.Reader{Src: data}
	if req.IsFlexible() && req.Key() != int16(kmsg.ApiVersions) {
		kmsg.SkipTags(&body)
	}
	resp := req.ResponseKind()
	if err := resp.ReadFrom(body.Src); err != nil {
		return nil, fault.New(fault.Failure, "", "%s sent a malformed %s response: %w",
			c.server, kmsg.NameForKey(req.Key()), err)
	}
	return resp, nil
}

// responseLimit returns the maximum size of the response to req, in bytes.
func responseLimit(req kmsg.Request) uint32 {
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
		if req.Topics == nil {
			return maxListBytes
		}
	case *kmsg.DescribeACLsRequest, *kmsg.ListPartitionReassignmentsRequest:
		return maxListBytes
	}
	return maxResponseBytes
}

// readHeader reads the size and the correlation ID of a response, and returns the number of
// bytes that follow them. If the size exceeds limit or the ID is not wantID,
// the server is assumed to speak another protocol.
func (c *conn) readHeader(limit uint32, wantID int32) (bodySize uint32, err error) {
	const (
		sizeBytes          = 4
		correlationIDBytes = 4
	)
	var head [sizeBytes + correlationIDBytes]byte
	if n, err := io.ReadFull(c, head[:]); err != nil {
		if n > 0 {
			return 0, &notKafkaError{head: head} // a TLS alert, for example, is this short
		}
		return 0, err
	}

	size := binary.BigEndian.Uint32(head[:sizeBytes]) // includes the correlation ID
	correlationID := binary.BigEndian.Uint32(head[sizeBytes:])
	hasValidSize := correlationIDBytes <= size && size <= limit
	if !hasValidSize || correlationID != uint32(wantID) {
		return 0, &notKafkaError{head: head}
	}
	return size - correlationIDBytes, nil
}

// readResponse reads a response of at most limit bytes, and returns what follows the
// correlation ID. It reads in chunks, so that it can report progress.
func (c *conn) readResponse(limit uint32, correlationID int32, onProgress func()) ([]byte, error) {
	bodySize, err := c.readHeader(limit, correlationID)
	if err != nil {
		return nil, err
	}

	data := make([]byte, bodySize)
	for received := 0; received < len(data); {
		chunkEnd := min(received+progressBytes, len(data))
		n, err := io.ReadFull(c, data[received:chunkEnd])
		received += n
		if err != nil {
			return nil, &partialResponseError{have: received, want: len(data), error: err}
		}
		if received < len(data) {
			onProgress()
		}
	}
	return data, nil
}

// interrupt makes pending and future I/O fail, by setting a deadline in the past.
func (c *conn) interrupt() {
	longAgo := time.Unix(1, 0)
	_ = c.SetDeadline(longAgo) // fails only if the connection is already closed
}
