package kafka

import (
	"context"
	"net"
)

// A HostResolver returns at least one IP address for a host, or a [net.DNSError]. The nil
// value uses the machine's resolver. Tests pass their own, so that they do not depend on DNS.
type HostResolver func(ctx context.Context, host string) ([]net.IPAddr, error)

// Lookup returns the IP addresses of a host name or of an IP address in text form.
func (r HostResolver) Lookup(ctx context.Context, host string) ([]net.IPAddr, error) {
	if r == nil {
		return net.DefaultResolver.LookupIPAddr(ctx, host) //nolint:forbidigo // this is the default
	}
	return r(ctx, host)
}

// Dial opens a TCP connection to HOST:PORT.
func (r HostResolver) Dial(ctx context.Context, address string) (net.Conn, error) {
	address, err := r.replaceHost(ctx, address)
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: err}
	}
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}

// Listen opens a TCP listener on HOST:PORT.
func (r HostResolver) Listen(ctx context.Context, address string) (net.Listener, error) {
	address, err := r.replaceHost(ctx, address)
	if err != nil {
		return nil, &net.OpError{Op: "listen", Net: "tcp", Err: err}
	}
	return new(net.ListenConfig).Listen(ctx, "tcp", address)
}

// replaceHost replaces the host in HOST:PORT with its first IP address. The nil resolver
// leaves the lookup to package net, which chooses between IPv4 and IPv6.
func (r HostResolver) replaceHost(ctx context.Context, address string) (string, error) {
	host, port, _ := net.SplitHostPort(address) // package net reports an invalid address
	if r == nil || host == "" {
		return address, nil
	}

	found, err := r(ctx, host)
	if err != nil {
		return "", err
	}
	return net.JoinHostPort(found[0].String(), port), nil
}
