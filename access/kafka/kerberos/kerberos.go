// Package kerberos implements the SASL mechanism GSSAPI from the options of Java's Krb5LoginModule.
//
// This package is not part of the API. It serves only the commands of kraftctl, and its errors
// name their flags.
//
// The protocols come from franz-go and gokrb5. This package reads krb5.conf, the keytab and the
// ticket cache for them, so that the setups that work with kinit and Java also work here, and so
// that each file is read with the permissions of the user who named it.
package kerberos

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/jcmturner/gokrb5/v8/client"
	"github.com/twmb/franz-go/pkg/sasl"
	gssapi "github.com/twmb/franz-go/pkg/sasl/kerberos"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// Login is a [sasl.Mechanism]. It is safe for concurrent use.
type Login struct {
	service  string
	options  map[string]string
	jvm      config.JVM
	readFile func(name string) ([]byte, error)

	profile   *profile
	principal string
}

// HasCredentials reports whether the options of Krb5LoginModule select a keytab or a ticket cache.
func HasCredentials(options map[string]string) bool {
	return isEnabled(options, "useKeyTab") || isEnabled(options, "useTicketCache")
}

func isEnabled(options map[string]string, name string) bool {
	return strings.EqualFold(options[name], "true")
}

// NewLogin reads krb5.conf and the credentials, without using the network. service is the first
// part of the servers' principals. options must satisfy [HasCredentials], and readFile has the
// permissions of the user who wrote the settings. Errors are of type [*fault.Error].
func NewLogin(
	service string, options map[string]string, jvm config.JVM, readFile func(name string) ([]byte, error),
) (*Login, error) {
	profile, err := readProfile(jvm)
	if err != nil {
		return nil, err
	}
	login := &Login{service: service, options: options, jvm: jvm, readFile: readFile, profile: profile}
	id, err := login.readIdentity()
	if err != nil {
		return nil, err
	}
	if realm := id.client.Credentials.Realm(); profile.hasOnlyProxies(realm) {
		return nil, fault.New(fault.Usage, "add kdc = HOST:PORT to the realm in krb5.conf",
			"krb5.conf lists only a KDC proxy for realm %s, and kraftctl does not support KDC proxies", realm)
	}
	login.principal = id.principal
	return login, nil
}

// Name returns the name of the SASL mechanism.
func (l *Login) Name() string { return "GSSAPI" }

// ShortName returns the user name under the default of sasl.kerberos.principal.to.local.rules.
func (l *Login) ShortName() string {
	name, _, _ := strings.Cut(l.principal, "@")
	name, _, _ = strings.Cut(name, "/")
	return name
}

// Authenticate gets a ticket for server, a HOST:PORT, and returns the first message. It reads the
// credentials again, because kinit can replace them during a long command.
func (l *Login) Authenticate(ctx context.Context, server string) (sasl.Session, []byte, error) {
	host, _, err := net.SplitHostPort(server)
	if err != nil {
		return nil, nil, err
	}
	id, err := l.readIdentity()
	if err != nil {
		return nil, nil, err
	}

	key := sha256.Sum256(fmt.Appendf(nil, "%q %q %q", l.profile.relations, id.principal, id.content))
	entry, _ := sharedClients.LoadOrStore(key, &sharedClient{})
	shared := entry.(*sharedClient)

	// gokrb5 cannot be interrupted, so an abandoned attempt continues until its own timeouts.
	var session sasl.Session
	var message []byte
	done := make(chan error, 1)
	go func() {
		done <- shared.use(ctx, id.client, func(c *client.Client) (err error) {
			session, message, err = l.startSession(ctx, c, host)
			return err
		})
	}()

	select {
	case err := <-done:
		if err == nil {
			return session, message, nil
		}
		if ctx.Err() == nil {
			return nil, nil, ticketError(id.principal, l.service+"/"+canonicalHost(host), err)
		}
	case <-ctx.Done():
	}
	if cause := context.Cause(ctx); errors.Is(cause, context.Canceled) {
		return nil, nil, cause
	}
	return nil, nil, fault.New(fault.Usage, "increase --timeout, or "+networkHint,
		"the KDC did not respond to %s before the timeout expired", id.principal)
}

// startSession requests a ticket for the service on host.
func (l *Login) startSession(ctx context.Context, c *client.Client, host string) (sasl.Session, []byte, error) {
	session, message, err := l.searchRealms(ctx, c, canonicalHost(host))
	if !hasMarker(err, unknownService) || net.ParseIP(host) == nil {
		return session, message, err
	}

	// Kafka's client looks up the name of an address, even with rdns = false.
	//nolint:forbidigo // gokrb5 also uses the machine's resolver, so the tests name only localhost
	names, _ := net.DefaultResolver.LookupAddr(ctx, host) // without a name, the first error applies
	for _, name := range names {
		session, message, err = l.searchRealms(ctx, c, canonicalHost(name))
		if !hasMarker(err, unknownService) {
			break
		}
	}
	return session, message, err
}

// searchRealms requests a ticket for one name of a host. If [domain_realm] does not list the host,
// gokrb5 asks only the client's realm, but Java and MIT Kerberos also find it in the default realm.
func (l *Login) searchRealms(ctx context.Context, c *client.Client, host string) (sasl.Session, []byte, error) {
	mechanism := gssapi.Auth{Client: c, Service: l.service}.AsMechanism()
	session, message, err := mechanism.Authenticate(ctx, host)

	defaultRealm := c.Config.LibDefaults.DefaultRealm
	isForeignClient := defaultRealm != "" && defaultRealm != c.Credentials.Realm()
	if !hasMarker(err, unknownService) || !isForeignClient || c.Config.ResolveRealm(host) != "" {
		return session, message, err
	}
	c.Config.DomainRealm[host] = defaultRealm
	return mechanism.Authenticate(ctx, host)
}

// canonicalHost returns a host name as it appears in a service principal.
func canonicalHost(host string) string {
	return strings.ToLower(strings.TrimSuffix(host, "."))
}

// maxTicketReuse is how long the connections of one command share their tickets.
const maxTicketReuse = time.Minute

// sharedClients holds a *sharedClient for each hash of a profile and credentials.
var sharedClients sync.Map

// A sharedClient lets the many connections of a command use one login at the KDC.
type sharedClient struct {
	mu     sync.Mutex // held during requests, because gokrb5 modifies its configuration
	client *client.Client

	// restoreKDCs is the result of preferReachableKDC for client.
	restoreKDCs func()

	// rejection is kept, because repeating a wrong key can lock the principal that the nodes use.
	rejection error
}

// use calls request with the current client. If there is none, fresh becomes the current client.
func (s *sharedClient) use(ctx context.Context, fresh *client.Client, request func(*client.Client) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := errors.Join(ctx.Err(), s.rejection); err != nil {
		return err
	}
	if s.client == nil {
		s.client = fresh
		s.restoreKDCs = preferReachableKDC(ctx, fresh)
		time.AfterFunc(maxTicketReuse, s.discardClient)
	}

	attempt := func() error { return request(s.client) }
	err := guard(attempt)
	if hasMarker(err, networkFailure) {
		s.restoreKDCs()
		err = guard(attempt)
	}
	if hasMarker(err, wrongKey) {
		s.rejection = err
	}
	return err
}

// discardClient forgets the tickets, and ends the goroutine that would renew them.
func (s *sharedClient) discardClient() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.client.Destroy()
	s.client = nil
	s.rejection = nil
}
