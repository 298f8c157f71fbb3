package config

import (
	"net"
	"net/netip"
	"strconv"

	"github.com/kraftctl/kraftctl/internal/text"
)

// HostPort is a network address. An IPv6 host is stored without brackets.
type HostPort struct {
	Host string
	Port int
}

// String returns host:port, with brackets around an IPv6 host.
func (a HostPort) String() string { return net.JoinHostPort(a.Host, strconv.Itoa(a.Port)) }

// Parts of Kafka's regular expressions for addresses.
const (
	javaDot   = `[^\n\r\x{85}\x{2028}\x{2029}]` // the meaning of . in java.util.regex
	hostChars = `[0-9a-zA-Z\-%._:]*`
)

var hostPattern = text.LazyRegexp(`^` + hostChars + `$`)

// isValidHost reports whether host has only the characters that Kafka allows in a host.
func isValidHost(host string) bool { return hostPattern().MatchString(host) }

// IsWildcard reports whether the host of a listener stands for all local addresses.
func IsWildcard(host string) bool {
	// "0" is a short form of 0.0.0.0 that netip does not parse.
	if host == "" || host == "0" {
		return true
	}
	ip, err := netip.ParseAddr(host)
	return err == nil && ip.IsUnspecified()
}
