package validate

import (
	"net/netip"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

// parseHostPort parses [scheme://]host:port and canonicalizes the host. It splits at the
// last colon, so it accepts IPv6 addresses without brackets.
func parseHostPort(address string) (config.HostPort, bool) {
	hostPort := afterLast(address, '/')
	colon := strings.LastIndexByte(hostPort, ':')
	if colon < 0 {
		return config.HostPort{}, false
	}

	port, err := strconv.Atoi(strings.TrimSpace(hostPort[colon+1:]))
	if err != nil {
		return config.HostPort{}, false
	}

	host := canonicalHost(strings.TrimSpace(hostPort[:colon]))
	return config.HostPort{Host: host, Port: port}, true
}

// afterLast returns the part of s after the last separator, or all of s if there is none.
func afterLast(s string, separator byte) string {
	return s[strings.LastIndexByte(s, separator)+1:]
}

// canonicalHost returns host in a comparable form: in lower case, without brackets or a
// trailing dot, and with an IP address in its standard notation.
func canonicalHost(host string) string {
	host = strings.ToLower(strings.TrimSuffix(strings.Trim(host, "[]"), "."))
	if ip, err := netip.ParseAddr(host); err == nil {
		return ip.String()
	}
	return host
}

// isIP reports whether host is an IP address.
func isIP(host string) bool {
	_, err := netip.ParseAddr(host)
	return err == nil
}

// isLoopback reports whether host is a loopback address or a name for one.
func isLoopback(host string) bool {
	ip, err := netip.ParseAddr(host)
	if err == nil && ip.IsLoopback() {
		return true
	}
	return host == "localhost" || strings.HasPrefix(host, "localhost.")
}

const maxPort = 65535

// isPort reports whether a client can connect to port.
func isPort(port int) bool { return port > 0 && port <= maxPort }

// isNamed reports whether host identifies a specific machine, unlike a wildcard or
// loopback address.
func isNamed(host string) bool { return !config.IsWildcard(host) && !isLoopback(host) }

// hostsDiffer reports whether two canonical hosts are certainly different. An IP address
// may belong to any name, and a short name may be the same host as a longer name that
// starts with it. An unknown namespace may be any namespace.
func hostsDiffer(a, b string) bool {
	if a == b || isIP(a) != isIP(b) {
		return false
	}
	if isIP(a) {
		return true
	}

	labelsOfA := strings.Split(a, ".")
	labelsOfB := strings.Split(b, ".")
	for i := range min(len(labelsOfA), len(labelsOfB)) {
		isUnknown := labelsOfA[i] == manifest.OwnNamespace || labelsOfB[i] == manifest.OwnNamespace
		if labelsOfA[i] != labelsOfB[i] && !isUnknown {
			return true
		}
	}
	return false
}
