package kafka

import (
	"cmp"
	"context"
	"errors"
	"net"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// Cluster is a client for a running cluster. It keeps its connections open, and is safe for
// concurrent use.
type Cluster struct {
	options  Options
	security *security // loaded from Options.Settings

	// controllerSecurity is loaded from Options.ControllerSettings, and is nil without them.
	// It applies to the servers in controllers, a set of advertised HOST:PORT strings.
	controllerSecurity *security
	controllers        sync.Map

	session *Session // Options.Session, or else a private one
}

// Connect checks the addresses and loads the security settings. It does not use the network
// yet. It returns an error if a client properties file is invalid. Unsupported settings, and
// errors in settings from a node's configuration, are not reported until a server accepts
// a connection; see [IsUnusable].
func Connect(options Options) (*Cluster, error) {
	if options.Timeout == 0 {
		options.Timeout = DefaultTimeout
	}
	if len(options.Servers) == 0 {
		if options.Unusable != nil {
			return nil, options.Unusable
		}
		return nil, fault.New(fault.Usage, addressHint, "no server address was specified")
	}
	if err := checkServers(options.Servers); err != nil {
		return nil, err
	}

	c := &Cluster{options: options, session: cmp.Or(options.Session, newPrivateSession())}
	c.security = loadSecurity(options.Settings)

	// Whether a server is down can be determined without security settings, so some errors
	// in them are reported only when a server accepts a connection.
	reportLater := options.isFromNode() || errors.Is(c.security.unusable, ErrUnsupported)
	if c.security.unusable != nil && !reportLater {
		return nil, c.security.unusable
	}

	if options.ControllerSettings != nil {
		c.controllerSecurity = loadSecurity(*options.ControllerSettings)
	}
	return c, nil
}

// Servers returns [Options.Servers]. The caller must not modify the result.
func (c *Cluster) Servers() []string { return c.options.Servers }

// Split returns a separate Cluster for each IP address of each server. One host name can
// stand for several nodes, as that of a headless Kubernetes service does.
func (c *Cluster) Split(ctx context.Context) []*Cluster {
	var clusters []*Cluster
	for _, server := range c.options.Servers {
		host, port, _ := net.SplitHostPort(c.options.addressOf(server)) // validated by Connect

		// If the lookup fails, the first request will report the failure.
		addresses := []string{host}
		if found, err := c.options.Hosts.Lookup(ctx, host); err == nil {
			addresses = sliceutil.Map(found, func(address net.IPAddr) string { return address.String() })
		}

		for _, address := range addresses {
			options := c.options
			options.Servers = []string{server}
			options.Resolve = map[string]string{server: net.JoinHostPort(address, port)}
			session := cmp.Or(options.Session, newPrivateSession())
			clusters = append(clusters, &Cluster{options: options, security: c.security, session: session})
		}
	}
	return clusters
}

// Skipping returns a client with the connections of c, and with servers as [Options.Skipped].
func (c *Cluster) Skipping(servers []string) *Cluster {
	options := c.options
	options.Skipped = servers
	return &Cluster{
		options: options, security: c.security, controllerSecurity: c.controllerSecurity, session: c.session,
	}
}

// Connected returns those of [Cluster.Servers] to which a connection is open.
func (c *Cluster) Connected() []string {
	return sliceutil.Filter(c.options.Servers, func(server string) bool {
		return c.serverConn(server).state.isConnected()
	})
}

// RoleOf returns the kind of listener that has answered at server, or "" if none has so far.
func (c *Cluster) RoleOf(server string) Role {
	versions, _ := c.serverConn(server).state.lastVersions()
	switch {
	case versions == nil:
		return ""
	case listsRequest(versions, kmsg.Metadata):
		return Broker
	default:
		return Controller
	}
}

// IsKRaftBroker reports whether a broker in KRaft mode has answered at server.
func (c *Cluster) IsKRaftBroker(server string) bool {
	versions, _ := c.serverConn(server).state.lastVersions()
	return versions != nil && listsRequest(versions, kmsg.Metadata) && KindOf(versions) == KRaftNode
}

// At returns a Requestor that sends requests to server and does not retry them:
//
//	resp, err := req.RequestWith(ctx, c.At(server))
func (c *Cluster) At(server string) kmsg.Requestor { return c.serverConn(server) }

// Close closes all connections, unless they belong to [Options.Session].
func (c *Cluster) Close() error {
	if !c.session.isShared {
		c.session.disconnect()
	}
	return nil
}

func (c *Cluster) serverConn(server string) *serverConn {
	key := serverKey{
		addressKey: c.options.addressKeyOf(server),
		server:     server,
		security:   c.securityFor(server).identity,
	}
	return &serverConn{cluster: c, server: server, state: c.session.server(key)}
}

// beginQuery reports that the client waits for server, until end is called.
func (c *Cluster) beginQuery(server string) (end func()) {
	endWait := c.session.beginWait()
	if c.options.OnQuery == nil {
		return endWait
	}

	done := c.options.OnQuery(server)
	return func() {
		done()
		endWait()
	}
}
