package simulate

import (
	"context"
	"net"
	"net/netip"
	"os"
	"strings"
)

// LookupHost replaces the machine's resolver. It maps localhost and the name of this machine
// to 127.0.0.1, and reports that no other name exists.
func LookupHost(_ context.Context, host string) ([]net.IPAddr, error) {
	if address, err := netip.ParseAddr(host); err == nil {
		return []net.IPAddr{{IP: address.AsSlice(), Zone: address.Zone()}}, nil
	}

	ownName, _ := os.Hostname() // a machine without a name still has localhost
	if strings.EqualFold(host, "localhost") || host == ownName {
		return []net.IPAddr{{IP: net.IPv4(127, 0, 0, 1)}}, nil
	}
	return nil, &net.DNSError{Err: "no such host", Name: host, IsNotFound: true}
}
