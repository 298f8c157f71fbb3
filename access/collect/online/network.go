package online

import (
	"context"
	"errors"
	"net"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
)

const (
	lookupTimeout = time.Second
	bindTimeout   = 2 * time.Second
)

// ProbeNetwork looks up the hosts of the voters and, unless the node is running, tests
// whether it can open the given listeners.
func ProbeNetwork(
	hosts kafka.HostResolver, settings *config.Node, listeners []config.Endpoint,
) facts.Fact[*facts.NodeNetwork] {
	network := &facts.NodeNetwork{UnresolvedVoters: findUnresolvedVoters(hosts, settings)}
	if isRunning, _ := source.IsInUse(fsx.OS{}, settings.MetadataLogDir); isRunning {
		return facts.Observe(network) // the node itself holds its ports
	}

	network.HostNameError = ownHostNameError(hosts)
	network.Listeners = map[string]facts.Fact[facts.Bind]{}
	for _, listener := range listeners {
		network.Listeners[listener.Name] = probeBind(hosts, listener.Host, listener.Port)
	}
	return facts.Observe(network)
}

// probeAddedListeners probes the listeners that the dynamic configs in the live metadata
// add or change. It skips the nodes whose listeners were not probed before.
func probeAddedListeners(c *facts.Cluster, hosts kafka.HostResolver) {
	for _, node := range c.Nodes {
		if !node.Network.Known() || node.Network.Value.Listeners == nil {
			continue
		}
		binds := node.Network.Value.Listeners
		for _, listener := range node.ConfigInEffect(c.NewestMetadata()).Listeners() {
			isInConfigFile := slices.Contains(node.Settings().Listeners, listener)
			if _, wasProbed := binds[listener.Name]; !wasProbed || !isInConfigFile {
				binds[listener.Name] = probeBind(hosts, listener.Host, listener.Port)
			}
		}
	}
}

// probeBind tests an address without taking its port, because the node may be starting.
func probeBind(hosts kafka.HostResolver, host string, port int) facts.Fact[facts.Bind] {
	ctx, cancel := context.WithTimeout(context.Background(), bindTimeout)
	defer cancel()

	// Listening on any free port shows whether the host is an address of this machine.
	const anyPort = "0"
	listener, err := hosts.Listen(ctx, net.JoinHostPort(host, anyPort))
	switch {
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		return facts.Observe(facts.Bind{Result: facts.AddressNotLocal, Detail: err.Error()})
	case isHostNotFound(err):
		return facts.Observe(facts.Bind{Result: facts.HostUnresolvable, Detail: err.Error()})
	case err != nil:
		return facts.NotKnown[facts.Bind](facts.ReasonOf(facts.LocalError, err))
	}
	defer listener.Close() //nolint:errcheck // no connection was accepted

	// Debian maps the machine's host name to 127.0.1.1 in /etc/hosts.
	isHostName := net.ParseIP(host) == nil && !config.IsLoopback(host)
	address, isTCP := listener.Addr().(*net.TCPAddr)
	bindsToLoopback := isTCP && address.IP.IsLoopback()
	if bindsToLoopback && isHostName {
		return facts.Observe(facts.Bind{Result: facts.BindsToLoopback, Detail: address.IP.String()})
	}

	// If the real port accepts a connection, another process is listening on it.
	if conn, err := hosts.Dial(ctx, kafka.Server(host, port)); err == nil {
		_ = conn.Close() // nothing was written
		return facts.Observe(facts.Bind{Result: facts.PortInUse})
	}
	return facts.Observe(facts.Bind{Result: facts.Binds})
}

// ownHostNameError returns the reason why this machine's host name does not resolve. It
// returns "" if the name resolves, or if that cannot be determined.
func ownHostNameError(hosts kafka.HostResolver) string {
	// Java resolves names through the C library. Its myhostname module resolves the
	// machine's name in a way that Go's resolver does not.
	sources, err := fsx.OS{}.ReadFile("/etc/nsswitch.conf")
	if err != nil || strings.Contains(string(sources), "myhostname") {
		return ""
	}
	name, err := os.Hostname()
	if err != nil {
		return ""
	}

	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()
	if _, err := hosts.Lookup(ctx, name); isHostNotFound(err) {
		return err.Error()
	}
	return ""
}

// findUnresolvedVoters returns the lookup errors of the voters' hosts, keyed by voter ID.
func findUnresolvedVoters(hosts kafka.HostResolver, settings *config.Node) map[int32]string {
	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()

	unresolved := map[int32]string{}
	for _, voter := range settings.Voters {
		if _, err := hosts.Lookup(ctx, voter.Host); err != nil {
			unresolved[voter.ID] = err.Error()
		}
	}
	return unresolved
}

func isHostNotFound(err error) bool {
	lookup, ok := errors.AsType[*net.DNSError](err)
	return ok && lookup.IsNotFound
}
