package remote

import (
	"context"
	"errors"
	"net"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// Cluster is a client for a running cluster. It keeps one connection to each server that it
// has used, and is safe for concurrent use.
type Cluster struct {
	options  Options
	security *security // loaded from Options.Properties

	// controllerSecurity is loaded from Options.ControllerSettings, and is nil without them.
	// It applies to the servers in controllers, a set of advertised HOST:PORT strings.
	controllerSecurity *security
	controllers        sync.Map

	handshakes sync.Map // the ApiVersions response of each HOST:PORT that has completed a handshake

	mu    sync.Mutex             // guards conns
	conns map[string]*serverConn // by HOST:PORT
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

	c := &Cluster{options: options, conns: map[string]*serverConn{}}
	c.security = loadSecurity(Settings{
		Properties: options.Properties,
		Origins:    options.Origins,
		Resolved:   options.Resolved,
		ReadFile:   options.ReadFile,
		JVM:        options.JVM,
		Unusable:   options.Unusable,
	})

	// Whether a server is down can be determined without security settings, so some errors
	// in them are reported only when a server accepts a connection.
	isFromNode := options.Origins != nil
	reportLater := isFromNode || errors.Is(c.security.unusable, ErrUnsupported)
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
		addresses, err := net.DefaultResolver.LookupHost(ctx, host)
		if err != nil {
			addresses = []string{host} // the first request will report the failure
		}

		for _, address := range addresses {
			options := c.options
			options.Servers = []string{server}
			options.Resolve = map[string]string{server: net.JoinHostPort(address, port)}
			single := &Cluster{options: options, security: c.security, conns: map[string]*serverConn{}}
			clusters = append(clusters, single)
		}
	}
	return clusters
}

// Connected returns those of [Cluster.Servers] to which a connection is open.
func (c *Cluster) Connected() []string {
	return sliceutil.Filter(c.options.Servers, func(server string) bool {
		return c.serverConn(server).isOpen()
	})
}

// RoleOf returns the kind of listener that has answered at server, or "" if none has so far.
func (c *Cluster) RoleOf(server string) Role {
	versions, hasAnswered := c.handshakes.Load(server)
	switch {
	case !hasAnswered:
		return ""
	case listsRequest(versions.(*kmsg.ApiVersionsResponse), kmsg.Metadata):
		return Broker
	default:
		return Controller
	}
}

// IsKRaftBroker reports whether a broker in KRaft mode has answered at server.
func (c *Cluster) IsKRaftBroker(server string) bool {
	versions, hasAnswered := c.handshakes.Load(server)
	return hasAnswered && c.RoleOf(server) == Broker && KindOf(versions.(*kmsg.ApiVersionsResponse)) == KRaftNode
}

// At returns a Requestor that sends requests to server and does not retry them:
//
//	resp, err := req.RequestWith(ctx, c.At(server))
func (c *Cluster) At(server string) kmsg.Requestor { return c.serverConn(server) }

// Close closes all connections.
func (c *Cluster) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()

	var err error
	for _, s := range c.conns {
		err = errors.Join(err, s.close())
	}
	return err
}

// serverConn returns the serverConn for server, and creates it on first use.
func (c *Cluster) serverConn(server string) *serverConn {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.conns[server] == nil {
		c.conns[server] = &serverConn{cluster: c, server: server}
	}
	return c.conns[server]
}

// withDeadline returns a context that ends at [Options.Until].
func (c *Cluster) withDeadline(ctx context.Context) (context.Context, context.CancelFunc) {
	if c.options.Until.IsZero() {
		return context.WithCancel(ctx)
	}
	return context.WithDeadline(ctx, c.options.Until)
}
