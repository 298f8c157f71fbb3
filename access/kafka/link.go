// This file connects to a server with franz-go's client, which pipelines the requests, negotiates
// their versions and authenticates.

package kafka

import (
	"context"
	"crypto/tls"
	"errors"
	"math"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/kraftctl/kraftctl/internal/fault"
)

// ClientID is the client ID in all requests, and therefore in the servers' logs.
const ClientID = "kraftctl"

// link is a [kgo.Client] for a single server. All requests go to its only seed broker, so the client
// discovers no other servers and retries no request. A link lasts until its first failure.
//
// Several callers use a link at once. It belongs to none of them, so a caller that stops waiting does
// not waste a handshake or a part of a timeout.
type link struct {
	cluster *Cluster
	server  string // the advertised HOST:PORT, which may differ from the dialed address
	state   *serverState
	broker  *kgo.Broker

	// Each context ends when that has happened, or else when the link is closed.
	dialed, opened, closed        context.Context
	markDialed, markOpened, close context.CancelFunc

	isConnecting  atomic.Bool // true from a dial to the end of its handshake
	hasConnected  atomic.Bool
	handshake     atomic.Pointer[handshake]
	responseLimit atomic.Int64 // the highest limit of any request so far, in bytes

	failure atomic.Pointer[failure]
	report  func() error // explains and records the failure once, and closes the link

	// These fields are guarded by state.mu.
	users     int  // the number of unreleased results of serverState.acquire
	lane      lane // the lane of those users
	isExpired bool // the link has reached linkLifetime, or its tunnel must make room
}

// Even an idle kgo client requests the metadata at regular intervals, and then connects to the brokers in
// the response (franz-go 1.22). That cannot be disabled, so a link ends before the first interval does.
const (
	metadataMaxAge = time.Hour // the maximum
	linkLifetime   = metadataMaxAge / 2
)

// failure is the first error of a link.
type failure struct {
	key kmsg.Key // the request that has failed, or anyHandshake
	err error
}

// openLink starts to connect to server and to authenticate.
func (c *Cluster) openLink(state *serverState, server string) (*link, error) {
	l := &link{cluster: c, server: server, state: state}
	l.closed, l.close = context.WithCancel(c.session.ctx)
	l.dialed, l.markDialed = context.WithCancel(l.closed)
	l.opened, l.markOpened = context.WithCancel(l.closed)
	l.report = sync.OnceValue(l.reportFailure)
	l.handshake.Store(&handshake{})
	l.responseLimit.Store(maxResponseBytes)

	client, err := kgo.NewClient(l.clientOptions()...)
	if err != nil {
		l.close()
		return nil, err
	}
	expiry := time.AfterFunc(linkLifetime, func() { state.expire(l) })
	context.AfterFunc(l.closed, func() {
		expiry.Stop()
		client.Close()
	})
	l.broker = client.SeedBrokers()[0]

	// kgo connects only for a request. This one is canceled by the end of the handshake, and is never sent.
	go func() {
		_, err := l.broker.Request(l.opened, newVersionsRequest())
		if !l.hasConnected.Load() {
			_ = l.fail(anyHandshake, err) // the requests that wait for the link return the error
		}
	}()
	return l, nil
}

func (l *link) clientOptions() []kgo.Opt {
	const minTimeout, maxTimeout = 100 * time.Millisecond, 15 * time.Minute // the range that kgo accepts

	options := []kgo.Opt{
		kgo.WithContext(l.closed),
		kgo.SeedBrokers(l.server),
		kgo.Dialer(l.dial),
		kgo.WithHooks(l),
		kgo.ClientID(ClientID),
		kgo.SoftwareNameAndVersion(ClientID, softwareVersion),
		kgo.MaxVersions(maxVersions()),
		kgo.RequestTimeoutOverhead(min(max(l.cluster.options.Timeout, minTimeout), maxTimeout)),
		kgo.MetadataMaxAge(metadataMaxAge),
		kgo.DisableClientMetrics(),
	}
	if mechanism := l.cluster.securityFor(l.server).login; mechanism != nil {
		options = append(options, kgo.SASL(login{Mechanism: mechanism, link: l}))
	}
	return options
}

// apiVersionsVersion is the first version of ApiVersions that reports features. A newer version would
// cost a round trip on every server that lacks it.
const apiVersionsVersion = 3

const softwareVersion = "1"

// maxVersions allows every request. The default of kgo lacks those that only controllers support.
var maxVersions = sync.OnceValue(func() *kversion.Versions {
	versions := &kversion.Versions{}
	for key := range int16(kmsg.MaxKey + 1) {
		versions.SetMaxKeyVersion(key, math.MaxInt16)
	}
	versions.SetMaxKeyVersion(int16(kmsg.ApiVersions), apiVersionsVersion)
	return versions
})

func newVersionsRequest() *kmsg.ApiVersionsRequest {
	req := kmsg.NewPtrApiVersionsRequest()
	req.ClientSoftwareName = ClientID
	req.ClientSoftwareVersion = softwareVersion
	return req
}

// dial implements [kgo.Dialer]. kgo opens a second connection for Fetch requests.
func (l *link) dial(ctx context.Context, _, _ string) (net.Conn, error) {
	c := l.cluster
	c.session.opening.RLock()
	defer c.session.opening.RUnlock()

	// After a failure, kgo dials again for each queued request, and each attempt could take a timeout.
	if l.failure.Load() != nil || l.closed.Err() != nil {
		return nil, errDisconnected
	}
	l.isConnecting.Store(true)

	start := c.session.now()
	dialCtx, cancel := c.withTimeout(ctx)
	defer cancel()
	raw, err := c.dial(dialCtx, l.server)
	if err != nil {
		return nil, err
	}
	l.state.noteDial(c.session.now().Sub(start))
	l.markDialed()

	secured, err := l.secure(ctx, raw)
	if err != nil {
		_ = raw.Close() // the first error is more useful
		return nil, err
	}
	return newLimitedConn(secured, l), nil
}

// secure sets up TLS if the settings require it. Unusable settings are reported only here, so that
// a server that is down is reported as such.
func (l *link) secure(ctx context.Context, raw net.Conn) (net.Conn, error) {
	sec := l.cluster.securityFor(l.server)
	if sec.unusable != nil || sec.tls == nil {
		return raw, sec.unusable
	}

	ctx, cancel := l.cluster.withTimeout(ctx)
	defer cancel()
	host, _, _ := net.SplitHostPort(l.server) // cannot fail, because the dial has succeeded
	secured := tls.Client(raw, sec.tlsConfigFor(host))
	if err := secured.HandshakeContext(ctx); err != nil {
		return nil, &stageError{stage: stageTLS, error: cancellationCause(ctx, err)}
	}
	return secured, nil
}

// OnBrokerConnect implements [kgo.HookBrokerConnect], which kgo calls after the whole handshake.
func (l *link) OnBrokerConnect(_ kgo.BrokerMetadata, _ time.Duration, _ net.Conn, err error) {
	l.isConnecting.Store(false)
	if err != nil {
		l.noteFailure(anyHandshake, err)
		return
	}
	l.state.noteResponse(l.handshake.Load().versions)
	l.hasConnected.Store(true)
	l.markOpened()
}

// OnBrokerE2E implements [kgo.HookBrokerE2E]. Unlike the results of the requests, the calls of this hook
// show which request has broken a connection.
func (l *link) OnBrokerE2E(_ kgo.BrokerMetadata, key int16, e2e kgo.BrokerE2E) {
	switch err := e2e.Err(); {
	case err == nil:
		l.state.noteRoundTrip(e2e.DurationE2E())
	case l.isConnecting.Load():
		l.noteFailure(anyHandshake, err)
	default:
		l.noteFailure(kmsg.Key(key), err)
	}
}

// isOpen reports whether the link can carry a request now.
func (l *link) isOpen() bool { return l.hasConnected.Load() && l.closed.Err() == nil }

// closeIfExpired requires state.mu.
func (l *link) closeIfExpired() {
	if l.isExpired && l.users == 0 {
		l.close()
	}
}

// awaitOpen waits for the end of the handshake.
func (l *link) awaitOpen() error {
	<-l.opened.Done()
	if !l.hasConnected.Load() {
		return l.fail(anyHandshake, errDisconnected)
	}
	return nil
}

// send sends req and returns its response. The timeout starts when the response to the previous
// request has arrived. The link must be open.
func (l *link) send(req kmsg.Request) (kmsg.Response, error) {
	key := kmsg.Key(req.Key())
	if err := requireSupport(l.server, l.handshake.Load().versions, req); err != nil {
		return nil, err
	}
	l.raiseResponseLimit(responseLimit(req))

	resp, err := l.broker.Request(l.closed, plainRequest{req})
	switch {
	case err == nil:
		decoded := resp.(plainResponse).Response
		l.state.noteResponse(decoded)
		return decoded, nil
	case resp != nil: // the response was read completely, so the connection is still usable
		return nil, malformedError(l.server, key, err)
	default:
		return nil, l.fail(key, err)
	}
}

func (l *link) raiseResponseLimit(limit int64) {
	for old := l.responseLimit.Load(); old < limit; old = l.responseLimit.Load() {
		l.responseLimit.CompareAndSwap(old, limit)
	}
}

// plainRequest hides the type of a request from kgo, which would otherwise add the request's own
// timeout to ours, and send some requests on a further connection.
type plainRequest struct{ kmsg.Request }

func (r plainRequest) ResponseKind() kmsg.Response { return plainResponse{r.Request.ResponseKind()} }

// plainResponse hides the throttle time, for which kgo would wait however long it is. A broker enforces
// its quotas anyway, by delaying the next response.
type plainResponse struct{ kmsg.Response }

func malformedError(server string, key kmsg.Key, err error) error {
	return fault.New(fault.Failure, "", "%s sent a malformed %s response: %w", server, key.Name(), err)
}

// noteFailure records the first error of the link. Errors after the link was closed are only effects.
func (l *link) noteFailure(key kmsg.Key, err error) {
	if l.closed.Err() == nil {
		l.failure.CompareAndSwap(nil, &failure{key: key, err: err})
	}
}

// fail closes the link, and returns the error for a request that has ended with err. The result wraps
// [errDisconnected] if that request is not the cause.
func (l *link) fail(key kmsg.Key, err error) error {
	l.noteFailure(key, err)
	first := l.failure.Load()
	if first == nil {
		return l.cluster.explain(context.Background(), l.server, errDisconnected)
	}

	explained := l.report()
	if first.key == key || first.key == anyHandshake {
		return explained
	}
	return &describedError{message: explained.Error(), cause: errors.Join(explained, errDisconnected)}
}

// reportFailure converts l.failure into a message for the user. It closes the link last, so that no
// request opens another link before the session knows of a timeout.
func (l *link) reportFailure() error {
	defer l.close()
	first := l.failure.Load()
	hasTimedOut := errors.Is(first.err, os.ErrDeadlineExceeded)

	if first.key == anyHandshake {
		explained := l.cluster.explainOpen(l.server, l.handshakeError(first.err))
		l.state.noteOpenFailure(explained, hasTimedOut)
		return explained
	}

	explained := l.cluster.explain(context.Background(), l.server, first.err)
	if hasTimedOut {
		l.state.noteTimeout(first.key, explained)
	}
	return explained
}
