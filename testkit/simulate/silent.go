package simulate

import (
	"net"
	"testing"
)

// ListenSilently returns a listener that completes TCP handshakes, like a frozen process.
func ListenSilently(t *testing.T) net.Listener {
	t.Helper()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	return listener
}
