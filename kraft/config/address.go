package config

import (
	"math"
	"net"
	"net/netip"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
)

// HostPort is a network address. An IPv6 host is stored without brackets.
//
// The endpoints in the metadata (image.Endpoint) and the servers in a response (kafka.Server) are
// printed in the same way.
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

// IsLoopback reports whether host is a loopback address, or one of the names that /etc/hosts
// commonly has for it, such as localhost or localhost.localdomain. It does not resolve names.
func IsLoopback(host string) bool {
	if ip, err := netip.ParseAddr(host); err == nil {
		return ip.IsLoopback()
	}
	firstLabel, _, _ := strings.Cut(strings.ToLower(host), ".")
	return firstLabel == "localhost" || firstLabel == "localhost4" || firstLabel == "localhost6"
}

// IsPort reports whether a client can connect to port.
func IsPort(port int) bool { return port > 0 && port <= math.MaxUint16 }
