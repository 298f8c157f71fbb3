package kafka

import (
	"cmp"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// Scheme is the prefix of a cluster address, as in kafka://HOST:PORT,HOST:PORT.
const Scheme = "kafka://"

// DefaultTimeout is the default for [Options.Timeout].
const DefaultTimeout = 5 * time.Second

// Options configure the connections to a cluster.
type Options struct {
	Servers []string // the bootstrap servers, as HOST:PORT
	Role    Role     // the kind of listener at Servers, if it is known

	// Settings secure the connections. If Servers is empty, their Unusable may give the reason.
	Settings

	// ControllerSettings, if not nil, replace the security settings for controllers that are
	// not in Servers, such as those that a broker reports.
	ControllerSettings *Settings

	// Resolve maps an advertised HOST:PORT to one that is reachable from this machine.
	Resolve map[string]string

	// Skipped lists servers that have already ignored an attempt to connect. A request to one of
	// them fails at once, with an error that satisfies [IsLate].
	Skipped []string

	// Dial, if it is not nil, opens the connections to all servers that Resolve does not map.
	// TLS still verifies the name of the server.
	Dial DialFunc

	// Tunnel names what Dial leads to, because two tunnels can have servers with the same address.
	Tunnel string

	// Network, if it is not nil, replaces TCP for the connections that Dial does not open. It
	// lets a test simulate servers.
	Network DialFunc

	// Hosts looks up the host names of the servers. It may be nil.
	Hosts HostResolver

	// Timeout limits the time to connect, and the time for which each response may stall. Zero
	// means DefaultTimeout.
	Timeout time.Duration

	// Session, if it is not nil, provides the connections.
	Session *Session

	// KeepsProperties tells the caller of [Connect] not to replace Properties with the user's client
	// settings, because the connection tests a node's own, or needs none.
	KeepsProperties bool

	// Fresh sends the requests that Session would answer with an earlier response.
	Fresh bool

	// OnDial, if it is not nil, is called after every attempt to open a TCP connection,
	// possibly concurrently. The address differs from the server if Resolve maps the server.
	OnDial func(server, address string, err error)

	// OnQuery, if it is not nil, is called before every request or probe, possibly concurrently.
	// Its result is called when the client no longer waits for the server.
	OnQuery func(server string) (done func())
}

// addressOf returns the address to dial for server, taking Resolve into account.
func (o *Options) addressOf(server string) string {
	return cmp.Or(o.Resolve[server], server)
}

// addressKeyOf returns where a connection to server leads. An address in Resolve takes precedence
// over the tunnel of Dial.
func (o *Options) addressKeyOf(server string) addressKey {
	key := addressKey{address: o.addressOf(server), isTunneled: o.Dial != nil && o.Resolve[server] == ""}
	if key.isTunneled {
		key.tunnel = o.Tunnel
	}
	return key
}

// Server formats an address as HOST:PORT.
func Server[Port int | int32 | uint16](host string, port Port) string {
	return config.HostPort{Host: host, Port: int(port)}.String()
}

// ParseAddress returns the servers in an address of the form kafka://HOST:PORT[,HOST:PORT...].
func ParseAddress(address string) ([]string, error) {
	list, ok := strings.CutPrefix(address, Scheme)
	if !ok || list == "" {
		return nil, fault.New(fault.Usage, addressHint, "invalid cluster address %q", address)
	}
	return ParseServers(strings.TrimSuffix(list, "/"))
}

// listenerPrefix matches the text before HOST:PORT in an entry of advertised.listeners.
var listenerPrefix = text.LazyRegexp(`^[\w%.-]*://`)

// ParseServers returns the servers in a list such as bootstrap.servers, each as HOST:PORT. Like Kafka's
// clients, it ignores a prefix such as SASL_SSL://, which does not select a security protocol.
//
// Source: getHost and getPort in org.apache.kafka.common.utils.Utils.
func ParseServers(list string) ([]string, error) {
	servers := strings.Fields(strings.ReplaceAll(list, ",", " "))
	if len(servers) == 0 {
		return nil, fault.New(fault.Usage, addressHint, "invalid address %q: must be HOST:PORT", list)
	}

	for i, server := range servers {
		// An invalid entry stays as it was typed, for the error message.
		if address := listenerPrefix().ReplaceAllString(server, ""); isHostPort(address) {
			servers[i] = address
		}
	}
	return servers, checkServers(servers)
}

const addressHint = "use " + Scheme + "HOST:PORT, with commas between servers; controllers usually listen on " +
	"port 9093 and brokers on port 9092"

// checkServers returns an error for the first server that does not have the form HOST:PORT.
func checkServers(servers []string) error {
	for _, server := range servers {
		if !isHostPort(server) {
			if HasPassword(strings.Join(servers, ",")) { // a password can contain commas
				return fault.New(fault.Usage, addressHint, "invalid address: must be HOST:PORT, without a password")
			}
			return fault.New(fault.Usage, addressHint, "invalid address %q: must be HOST:PORT", server)
		}
	}
	return nil
}

// HasPassword reports whether a list of servers appears to contain USER:PASSWORD@.
func HasPassword(servers string) bool {
	_, afterUser, _ := strings.Cut(servers, ":")
	return strings.Contains(afterUser, "@")
}

// isHostPort reports whether server consists of a host and a port from 1 to 65535.
func isHostPort(server string) bool {
	host, port, err := net.SplitHostPort(server)
	if err != nil || host == "" || strings.ContainsAny(host, "/@") {
		return false
	}
	number, err := strconv.ParseUint(port, 10, 16)
	return err == nil && number > 0
}
