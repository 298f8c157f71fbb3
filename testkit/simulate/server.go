package simulate

import (
	"encoding/binary"
	"io"
	"net"
	"sync"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// sizePrefixLength is the length of the size that precedes every request and response.
const sizePrefixLength = 4

// Server is a fake Kafka server. It maps API keys to handlers.
//
// Unless it has a handler for ApiVersions, it answers that request with the keys in the
// map. It closes the connection if a request has no handler or the handler returns nil.
type Server map[int16]func(kmsg.Request) kmsg.Response

// handlerMu is held while any handler of any Server runs.
var handlerMu sync.Mutex

// Do calls f while no handler is running, so that f can safely read or change the state
// that the handlers use. It must not be called from a handler.
func Do(f func()) {
	handlerMu.Lock()
	defer handlerMu.Unlock()
	f()
}

// Serve accepts connections and answers their requests until the listener is closed.
func (s Server) Serve(listener net.Listener) {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		go s.serveConn(conn)
	}
}

// serveConn answers the requests on conn in order. It closes conn at the first request that
// it cannot read or answer.
func (s Server) serveConn(conn net.Conn) {
	defer conn.Close()

	for {
		req, correlationID, ok := readRequest(conn)
		if !ok {
			return
		}

		encoded := s.respond(req, correlationID)
		if encoded == nil {
			return
		}

		if _, err := conn.Write(encoded); err != nil {
			return
		}
	}
}

// respond returns the encoded response to req, or nil if the connection is to be closed.
func (s Server) respond(req kmsg.Request, correlationID int32) (encoded []byte) {
	// Encoding sets the version of the response, and a handler may return the same
	// response to every connection, so the lock is held until the response is encoded.
	Do(func() {
		if resp := s.handle(req); resp != nil {
			encoded = encodeResponse(req, correlationID, resp)
		}
	})
	return encoded
}

// readFrame reads a size and returns that many following bytes. ok is false if r has ended
// or the size is 16 MiB or more.
func readFrame(r io.Reader) (frame []byte, ok bool) {
	// The limit rejects a TLS handshake, whose first bytes would be read as a huge size.
	const sizeLimit = 16 << 20

	var prefix [sizePrefixLength]byte
	if _, err := io.ReadFull(r, prefix[:]); err != nil {
		return nil, false
	}
	size := binary.BigEndian.Uint32(prefix[:])
	if size >= sizeLimit {
		return nil, false
	}

	frame = make([]byte, size)
	if _, err := io.ReadFull(r, frame); err != nil {
		return nil, false
	}
	return frame, true
}

// readRequest reads one request. ok is false if r has ended or does not hold a valid request.
func readRequest(r io.Reader) (req kmsg.Request, correlationID int32, ok bool) {
	frame, ok := readFrame(r)
	if !ok {
		return nil, 0, false
	}

	in := kbin.Reader{Src: frame}
	key := in.Int16()
	version := in.Int16()
	correlationID = in.Int32()
	in.NullableString() // client ID

	req = kmsg.RequestForKey(key)
	if req == nil {
		return nil, 0, false
	}
	req.SetVersion(version)
	if req.IsFlexible() {
		kmsg.SkipTags(&in)
	}
	if err := req.ReadFrom(in.Src); err != nil {
		return nil, 0, false
	}
	return req, correlationID, true
}

// encodeResponse returns resp, with its size and header, in the version of req.
func encodeResponse(req kmsg.Request, correlationID int32, resp kmsg.Response) []byte {
	out := make([]byte, sizePrefixLength) // the size is filled in last
	out = kbin.AppendInt32(out, correlationID)

	// The header of an ApiVersions response never has tagged fields.
	if req.IsFlexible() && req.Key() != int16(kmsg.ApiVersions) {
		out = append(out, 0) // number of tagged fields
	}

	resp.SetVersion(req.GetVersion())
	out = resp.AppendTo(out)
	binary.BigEndian.PutUint32(out, uint32(len(out)-sizePrefixLength))
	return out
}

// handle returns the response to req, or nil if the connection is to be closed.
func (s Server) handle(req kmsg.Request) kmsg.Response {
	if handler := s[req.Key()]; handler != nil {
		return handler(req)
	}
	if req.Key() == int16(kmsg.ApiVersions) {
		return s.apiVersions()
	}
	return nil
}

// apiVersions advertises every version of each request that has a handler.
func (s Server) apiVersions() *kmsg.ApiVersionsResponse {
	resp := kmsg.NewPtrApiVersionsResponse()
	for key := range s {
		api := kmsg.NewApiVersionsResponseApiKey()
		api.ApiKey = key
		api.MaxVersion = kmsg.RequestForKey(key).MaxVersion()
		resp.ApiKeys = append(resp.ApiKeys, api)
	}
	return resp
}
