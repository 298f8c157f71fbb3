package remote

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"strings"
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

	// maxResponseBytes limits all other responses.
	maxResponseBytes = 1 << 20

	// progressBytes is how much of a response must arrive within each Options.Timeout.
	progressBytes = 64 << 10
)

// These requests have fixed versions instead of negotiated ones.
const (
	apiVersionsVersion   = 3 // the first version that reports features
	saslHandshakeVersion = 1 // the version that is followed by SaslAuthenticate requests
)

// conn is a connection to one server. Its messages have these formats:
//
//	request:  size int32, key int16, version int16, correlation int32, client ID, [tags], body
//	response: size int32, correlation int32, [tags], body
type conn struct {
	net.Conn
	server        string
	versions      *kmsg.ApiVersionsResponse
	correlationID int32 // of the last request
	format        *kmsg.RequestFormatter
	onProgress    func() // called after each progressBytes of a large response
}

// dial opens a TCP connection to a server.
func (c *Cluster) dial(ctx context.Context, server string) (net.Conn, error) {
	address := c.options.addressOf(server)

	var raw net.Conn
	var err error
	if c.options.Dial != nil && c.options.Resolve[server] == "" {
		raw, err = c.options.Dial(ctx, server)
	} else {
		raw, err = new(net.Dialer).DialContext(ctx, "tcp", address)
	}
	if c.options.OnDial != nil {
		c.options.OnDial(server, address, err)
	}
	if err != nil {
		return nil, &stageError{stage: stageDial, error: cancellationCause(ctx, err)}
	}
	return raw, nil
}

// cancellationCause returns why ctx was canceled if that caused err, and otherwise err.
// The timeout of a request cancels its context, and must not look like an interrupt.
func cancellationCause(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); cause != nil && errors.Is(err, context.Canceled) {
		return cause
	}
	return err
}

// Probe opens a TCP connection to a server and closes it again. It sends nothing, so it
// does not depend on the security settings.
func (c *Cluster) Probe(ctx context.Context, server string) error {
	ctx, cancel := context.WithTimeout(ctx, c.options.Timeout)
	defer cancel()
	raw, err := c.dial(ctx, server)
	if err != nil {
		return c.explain(ctx, server, err)
	}
	return raw.Close()
}

// open connects to a server and authenticates. It retries once if a tunnel has gone stale.
func (c *Cluster) open(ctx context.Context, server string) (*conn, error) {
	opened, err := c.openOnce(ctx, server)
	if isStaleTunnel(err) {
		return c.openOnce(ctx, server)
	}
	return opened, err
}

// openOnce makes one attempt to connect and authenticate. It dials even if the security
// settings are unusable, so that a server that is down is reported as such.
func (c *Cluster) openOnce(ctx context.Context, server string) (*conn, error) {
	raw, err := c.dial(ctx, server)
	if err != nil {
		return nil, err
	}
	sec := c.securityFor(server)
	if sec.unusable != nil {
		_ = raw.Close() // nothing was sent
		return nil, sec.unusable
	}

	opened := &conn{
		Conn:       raw,
		server:     server,
		format:     kmsg.NewRequestFormatter(kmsg.FormatterClientID(ClientID)),
		onProgress: func() {},
	}
	stop := context.AfterFunc(ctx, opened.interrupt)
	defer stop()
	if err := opened.handshake(ctx, sec); err != nil {
		_ = raw.Close() // the handshake error is more useful
		return nil, err
	}
	return opened, nil
}

// handshake sets up TLS, requests the supported API versions, and authenticates with SASL.
func (c *conn) handshake(ctx context.Context, s *security) error {
	if s.tls != nil {
		host, _, _ := net.SplitHostPort(c.server) // validated by Connect
		secure := tls.Client(c.Conn, s.tlsConfigFor(host))
		if err := secure.HandshakeContext(ctx); err != nil {
			return &stageError{stage: stageTLS, error: cancellationCause(ctx, err)}
		}
		c.Conn = secure
	}

	req := kmsg.NewPtrApiVersionsRequest()
	req.Version = apiVersionsVersion
	req.ClientSoftwareName = ClientID
	req.ClientSoftwareVersion = "1"
	resp, err := c.roundTrip(req)
	if err != nil {
		return &stageError{stage: stageVersions, error: err}
	}
	c.versions = resp.(*kmsg.ApiVersionsResponse)
	if s.login == nil {
		return nil
	}
	return c.login(ctx, s)
}

// login negotiates the SASL mechanism and exchanges messages until authentication is complete.
func (c *conn) login(ctx context.Context, s *security) error {
	if err := c.selectMechanism(s.login.Name()); err != nil {
		return err
	}

	session, message, err := s.login.Authenticate(ctx, c.server)
	if err != nil {
		return &stageError{stage: stageSASL, error: err}
	}
	for done := false; !done; {
		challenge, err := c.sendSASLMessage(s, message)
		if err != nil {
			return err
		}
		done, message, err = session.Challenge(challenge)
		if err != nil {
			return &stageError{stage: stageSASL, error: err}
		}
	}
	return nil
}

// selectMechanism announces the SASL mechanism, and fails if the server does not support it.
func (c *conn) selectMechanism(mechanism string) error {
	req := kmsg.NewPtrSASLHandshakeRequest()
	req.Version = saslHandshakeVersion
	req.Mechanism = mechanism
	resp, err := c.roundTrip(req)
	if err != nil {
		return &stageError{stage: stageSASL, error: err}
	}

	offer := resp.(*kmsg.SASLHandshakeResponse)
	if offer.ErrorCode == 0 {
		return nil
	}
	if len(offer.SupportedMechanisms) == 0 {
		return loginError("set security.protocol to PLAINTEXT or SSL", "%s does not use SASL authentication", c.server)
	}
	return loginError("set sasl.mechanism to a mechanism that the server supports",
		"%s does not support SASL mechanism %s; it supports %s",
		c.server, mechanism, strings.Join(offer.SupportedMechanisms, ", "))
}

// sendSASLMessage sends one message of the SASL exchange and returns the server's challenge.
func (c *conn) sendSASLMessage(s *security, message []byte) (challenge []byte, err error) {
	req := kmsg.NewPtrSASLAuthenticateRequest()
	req.SASLAuthBytes = message
	if err := c.negotiateVersion(req); err != nil {
		return nil, err
	}
	resp, err := c.roundTrip(req)
	if err != nil {
		return nil, &stageError{stage: stageSASL, error: err}
	}
	result := resp.(*kmsg.SASLAuthenticateResponse)

	// Kafka rejects a token with a challenge instead of an error code (RFC 7628, section 3.2.2).
	mechanism := s.login.Name()
	if mechanism == "OAUTHBEARER" && len(result.SASLAuthBytes) > 0 {
		return nil, loginError("check that the token has not expired, and has the issuer, audience and scope that "+
			"the listener expects", "%s rejected the OAUTHBEARER token", c.server)
	}
	if result.ErrorCode != 0 {
		reason := cmp.Or(truncateMessage(result.ErrorMessage), "no reason given")
		return nil, loginError("check the username and password in "+s.settings.originOf("sasl.jaas.config"),
			"%s rejected the %s credentials: %s", c.server, mechanism, reason)
	}
	return result.SASLAuthBytes, nil
}

// negotiateVersion sets req to the newest version that both sides support.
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
	return fault.New(fault.Usage,
		"if this address is a broker, specify a controller; if it is a controller, specify a broker",
		"%s does not support %s requests", c.server, kmsg.NameForKey(req.Key()))
}

// roundTrip sends a request and reads its response.
func (c *conn) roundTrip(req kmsg.Request) (kmsg.Response, error) {
	c.correlationID++
	if _, err := c.Write(c.format.AppendRequest(nil, req, c.correlationID)); err != nil {
		return nil, err
	}
	data, err := c.readResponse(responseLimit(req))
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
	// This package fetches only one partition per request.
	fetch, isFetch := req.(*kmsg.FetchRequest)
	wantsRecords := isFetch && fetch.Topics[0].Partitions[0].FetchOffset < offsetPastEnd
	if wantsRecords || req.Key() == int16(kmsg.FetchSnapshot) {
		return maxLogResponseBytes
	}
	return maxResponseBytes
}

// readResponse reads a response of at most limit bytes, and returns what follows the
// correlation ID.
func (c *conn) readResponse(limit uint32) ([]byte, error) {
	// The head consists of the size and the correlation ID. The size includes the latter.
	const correlationIDSize = 4
	var head [8]byte
	if n, err := io.ReadFull(c, head[:]); err != nil {
		if n > 0 {
			return nil, &notKafkaError{head: head} // a TLS alert, for example, is this short
		}
		return nil, err
	}
	size := binary.BigEndian.Uint32(head[:4])
	correlationID := binary.BigEndian.Uint32(head[4:])
	hasValidSize := correlationIDSize <= size && size <= limit
	if !hasValidSize || correlationID != uint32(c.correlationID) {
		return nil, &notKafkaError{head: head}
	}

	data := make([]byte, size-correlationIDSize)
	for received := 0; received < len(data); {
		chunkEnd := min(received+progressBytes, len(data))
		n, err := io.ReadFull(c, data[received:chunkEnd])
		received += n
		if err != nil {
			return nil, &partialResponseError{have: received, want: len(data), error: err}
		}
		if received < len(data) {
			c.onProgress()
		}
	}
	return data, nil
}

// interrupt makes pending and future I/O fail, by setting a deadline in the past.
func (c *conn) interrupt() { _ = c.SetDeadline(time.Unix(1, 0)) }
