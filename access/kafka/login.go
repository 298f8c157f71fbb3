// This file observes the handshake that kgo performs, and explains why it has failed.

package kafka

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/kraftctl/kraftctl/internal/fault"
)

// handshake has the responses that kgo does not reveal. Repeating their requests would take further
// round trips, and a SASL listener answers ApiVersions only once before the client has authenticated.
type handshake struct {
	versions   *kmsg.ApiVersionsResponse // nil until the server has answered
	mechanisms []string                  // the SASL mechanisms of the listener
}

// noteHandshakeResponse decodes the body of a response to ApiVersions or SaslHandshake.
func (l *link) noteHandshakeResponse(request requestKind, body []byte) error {
	updated := *l.handshake.Load()
	if request.key == kmsg.ApiVersions {
		updated.versions = &kmsg.ApiVersionsResponse{Version: request.version}

		// A server that lacks the version answers in version 0 (KIP-511), and kgo then asks again.
		if reader := (kbin.Reader{Src: body}); reader.Int16() == kerr.UnsupportedVersion.Code {
			updated.versions.Version = 0
		}
		if err := updated.versions.ReadFrom(body); err != nil {
			return malformedError(l.server, kmsg.ApiVersions, err)
		}
	} else {
		offer := kmsg.SASLHandshakeResponse{Version: request.version}
		_ = offer.ReadFrom(body) // kgo reports a malformed response
		updated.mechanisms = offer.SupportedMechanisms
	}
	l.handshake.Store(&updated)
	return nil
}

// handshakeError adds the stage to an error of the handshake, or explains a refused login.
func (l *link) handshakeError(err error) error {
	if staged, hasStage := errors.AsType[*stageError](err); hasStage {
		return staged
	}
	if explained, isExplained := errors.AsType[*fault.Error](err); isExplained {
		return explained
	}
	if l.handshake.Load().versions == nil || l.cluster.securityFor(l.server).login == nil {
		return &stageError{stage: stageVersions, error: err}
	}

	refusal, isRefused := errors.AsType[*kerr.Error](err)
	switch {
	case !isRefused:
		return &stageError{stage: stageSASL, error: err}
	case refusal == kerr.UnsupportedSaslMechanism || len(l.handshake.Load().mechanisms) == 0:
		return l.mechanismError()
	}

	// kgo appends the server's message to the description of the error code.
	reason, hasReason := strings.CutPrefix(err.Error(), refusal.Error()+": ")
	if !hasReason || reason == "" {
		reason = "no reason given"
	}
	return l.credentialsError(truncate(reason))
}

// mechanismError returns the error for a listener that does not offer our SASL mechanism.
func (l *link) mechanismError() error {
	s := l.cluster.securityFor(l.server)
	if offered := l.handshake.Load().mechanisms; len(offered) > 0 {
		return l.loginError("set "+s.settings.originOf("sasl.mechanism")+" to a mechanism that the server supports",
			"does not support SASL mechanism %s; it supports %s", s.login.Name(), truncate(strings.Join(offered, ", ")))
	}

	hint := "set security.protocol to PLAINTEXT or SSL"
	if s.settings.isFromNode() {
		hint = "give the listener the same protocol in listener.security.protocol.map on all nodes"
	}
	return l.loginError(hint, "does not use SASL authentication")
}

func (l *link) credentialsError(reason string) error {
	s := l.cluster.securityFor(l.server)
	hint := "check the username and password in " + s.settings.originOf("sasl.jaas.config")
	if s.login.Name() == "GSSAPI" {
		hint = "check that the service name and the host name match the server's principal, that the server's " +
			"keytab is current, and that the clocks are synchronized"
	}
	return l.loginError(hint, "rejected the %s credentials: %s", s.login.Name(), reason)
}

// loginError returns a usage error that satisfies [IsAuthenticationFailure]. Its message starts with
// the name of the server.
func (l *link) loginError(hint, format string, args ...any) error {
	return fault.New(fault.Usage, hint, "%w", &refusedLoginError{
		message:    l.server + " " + fmt.Sprintf(format, args...),
		server:     l.server,
		isBroker:   listsRequest(l.handshake.Load().versions, kmsg.Metadata),
		isFromNode: l.cluster.securityFor(l.server).settings.isFromNode(),
	})
}

// login is the SASL mechanism of a link.
type login struct {
	sasl.Mechanism
	link *link
}

// Authenticate limits the time to get a token or a ticket.
func (m login) Authenticate(ctx context.Context, _ string) (sasl.Session, []byte, error) {
	// kgo would send the credentials without a request around them, as Kafka 0.9 expected.
	if !listsRequest(m.link.handshake.Load().versions, kmsg.SASLHandshake) {
		return nil, nil, m.link.mechanismError()
	}

	ctx, cancel := m.link.cluster.withTimeout(ctx)
	defer cancel()
	session, message, err := m.Mechanism.Authenticate(ctx, m.link.server)
	if err != nil {
		return nil, nil, cancellationCause(ctx, err)
	}
	if m.Name() == "OAUTHBEARER" {
		session = tokenSession{Session: session, link: m.link}
	}
	return session, message, nil
}

// tokenSession recognizes a rejected token, which Kafka answers with a challenge instead of an error
// code (RFC 7628, section 3.2.2).
type tokenSession struct {
	sasl.Session
	link *link
}

func (s tokenSession) Challenge(challenge []byte) (done bool, message []byte, err error) {
	if len(challenge) > 0 {
		return false, nil, s.link.loginError("check that the token has not expired, and has the issuer, audience and "+
			"scope that the listener expects", "rejected the OAUTHBEARER token")
	}
	return s.Session.Challenge(challenge)
}
