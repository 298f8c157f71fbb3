//go:build conformance

package conformance

import (
	"context"
	"fmt"
	"maps"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// A hostTable maps host names to loopback addresses. Any other name fails without a DNS query.
type hostTable map[string]string

// addMachine gives the names the address of a machine, whose number is less than 100. If each
// node binds only to its own machine, localhost leads to no other node, as in a real cluster.
// Only Linux has these addresses by default.
func (h hostTable) addMachine(number int, names ...string) {
	for _, name := range names {
		h[name] = fmt.Sprint("127.0.0.1", number)
	}
}

// jvmFlag returns the flag that makes a JVM resolve localhost and the names in the table.
func (h hostTable) jvmFlag(t *testing.T) string {
	t.Helper()
	var text strings.Builder

	// A reverse lookup returns the first name of an address, which must be localhost for 127.0.0.1.
	fmt.Fprintln(&text, "127.0.0.1 localhost")
	for _, name := range slices.Sorted(maps.Keys(h)) {
		fmt.Fprintln(&text, h[name], name)
	}
	file := filepath.Join(t.TempDir(), "hosts")
	mustWriteFile(t, file, text.String(), 0o644)
	return "-Djdk.net.hosts.file=" + file
}

// dialer returns the option that makes a client resolve names with the table.
func (h hostTable) dialer() kgo.Opt {
	return kgo.Dialer(func(ctx context.Context, network, address string) (net.Conn, error) {
		name, port, err := net.SplitHostPort(address)
		if err != nil {
			return nil, err
		}
		if h[name] == "" {
			return nil, &net.DNSError{Err: "no such host", Name: name, IsNotFound: true}
		}
		return new(net.Dialer).DialContext(ctx, network, net.JoinHostPort(h[name], port))
	})
}
