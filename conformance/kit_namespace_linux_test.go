//go:build conformance && linux

package conformance

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// A networkNamespace has its own loopback interface, which is separate from that of the test. The
// zero value is the test's own namespace.
type networkNamespace struct {
	handle *os.File

	cutOff atomic.Pointer[[]string] // the IDs of the nodes whose requests to controllers are dropped
}

// newNetworkNamespace creates a namespace, or skips the test if that is not possible.
func newNetworkNamespace(t *testing.T) *networkNamespace {
	t.Helper()
	ns := &networkNamespace{}
	var setupErr error
	err := onMovedThread(func() error { return unix.Unshare(unix.CLONE_NEWNET) }, func() {
		if ns.handle, setupErr = os.Open(threadNamespace); setupErr == nil {
			t.Cleanup(func() { _ = ns.handle.Close() })
			setupErr = exec.Command("ip", "link", "set", "lo", "up").Run()
		}
	})
	if err := errors.Join(err, setupErr); err != nil {
		printBanner("SKIPPED %s: cannot create a network namespace: %v", t.Name(), err)
		t.Skip("a network namespace requires CAP_SYS_ADMIN and the ip program")
	}
	return ns
}

const threadNamespace = "/proc/thread-self/ns/net"

// onMovedThread calls f after move has changed the thread's namespace, and then moves the thread back.
// The thread must not end instead, because killOnParentExit would kill the servers that it once started.
func onMovedThread(move func() error, f func()) error {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	home, err := os.Open(threadNamespace)
	if err != nil {
		return err
	}
	defer home.Close()

	if err := move(); err != nil {
		return err
	}
	defer func() {
		if err := enterNamespace(home); err != nil {
			panic(err)
		}
	}()
	f()
	return nil
}

func enterNamespace(handle *os.File) error {
	return withDescriptor(handle, func(fd int) error { return unix.Setns(fd, unix.CLONE_NEWNET) })
}

// withDescriptor calls f with the descriptor of a file or socket, unless it is closed.
func withDescriptor(file syscall.Conn, f func(fd int) error) error {
	raw, err := file.SyscallConn()
	if err != nil {
		return err
	}
	closedErr := raw.Control(func(fd uintptr) { err = f(int(fd)) })
	return errors.Join(closedErr, err)
}

// do calls f, whose new sockets and processes belong to the namespace, unless the test has ended.
func (ns *networkNamespace) do(f func()) {
	if ns.handle == nil {
		f()
		return
	}
	_ = onMovedThread(func() error { return enterNamespace(ns.handle) }, f) // the test's end closes the handle
}

// dial connects to an IP address in the namespace.
func (ns *networkNamespace) dial(ctx context.Context, network, address string) (conn net.Conn, err error) {
	err = net.ErrClosed
	ns.do(func() { conn, err = (&net.Dialer{Timeout: 2 * time.Second}).DialContext(ctx, network, address) })
	return conn, err
}

// cut replaces the set of nodes that cannot send requests through [networkNamespace.guard].
func (ns *networkNamespace) cut(ids ...string) { ns.cutOff.Store(&ids) }

// publish makes a port in the namespace reachable from outside.
func (ns *networkNamespace) publish(t *testing.T, port int) {
	t.Helper()
	new(networkNamespace).listen(t, port).forward(ns, port, copyBytes)
}

// admit makes a port outside reachable at an address in the namespace, over a link with a round trip.
func (ns *networkNamespace) admit(t *testing.T, address string, port int, roundTrip time.Duration) *gate {
	t.Helper()
	g := ns.listenAt(t, address)
	g.forward(new(networkNamespace), port, func(to, from net.Conn) { copyDelayed(to, from, roundTrip) })
	return g
}

// addAddress gives the loopback interface of the namespace another IP address.
func (ns *networkNamespace) addAddress(t *testing.T, ip string) {
	t.Helper()
	ns.do(func() { runCommand(t, "", "ip", "address", "add", ip, "dev", "lo").mustSucceed(t, "ip") })
}

// guard opens a new port in the namespace that leads to a controller's port, except for the nodes
// that are cut off.
func (ns *networkNamespace) guard(t *testing.T, port int) *gate {
	t.Helper()
	g := ns.listen(t, freePort(t))
	g.forward(ns, port, ns.copyRequests)
	return g
}

func copyBytes(to, from net.Conn) { _, _ = io.Copy(to, from) }

// copyDelayed delivers all bytes one round trip late. As on a real link, requests that are sent
// together arrive together, and the TCP handshake costs another round trip.
func copyDelayed(to, from net.Conn, roundTrip time.Duration) {
	type chunk struct {
		data []byte
		due  time.Time
	}
	inFlight := make(chan chunk, 1024)
	handshakeEnd := time.Now().Add(roundTrip)
	go func() {
		defer close(inFlight)
		buffer := make([]byte, 32<<10)
		for {
			size, err := from.Read(buffer)
			if err != nil {
				return
			}
			delay := max(time.Until(handshakeEnd), 0) + roundTrip
			inFlight <- chunk{slices.Clone(buffer[:size]), time.Now().Add(delay)}
		}
	}()

	for next := range inFlight {
		time.Sleep(time.Until(next.due))
		_, _ = to.Write(next.data) // if the server is gone, the gate closes the client's connection
	}
}

// copyRequests copies requests until one comes from a node that is cut off. The client ID of node 6
// is "6" or "raft-client-6".
func (ns *networkNamespace) copyRequests(to, from net.Conn) {
	const clientIDAt = 10 // after the key, the version, the correlation ID and the length of the ID
	for {
		size := make([]byte, 4)
		if _, err := io.ReadFull(from, size); err != nil {
			return
		}
		request := make([]byte, binary.BigEndian.Uint32(size))
		if _, err := io.ReadFull(from, request); err != nil {
			return
		}
		length := int16(binary.BigEndian.Uint16(request[clientIDAt-2:])) // -1 during a SASL login
		clientID := string(request[clientIDAt:][:max(length, 0)])
		if ids := ns.cutOff.Load(); ids != nil && slices.Contains(*ids, strings.TrimPrefix(clientID, "raft-client-")) {
			return
		}
		if _, err := to.Write(slices.Concat(size, request)); err != nil {
			return
		}
	}
}

// A gate is a port that forwards connections, and that can be blocked as by a firewall.
type gate struct {
	port     int
	listener net.Listener
	sockets  sync.Map // the keys are the listener and the accepted connections
}

// listen opens a gate at a loopback port in the namespace until the test ends.
func (ns *networkNamespace) listen(t *testing.T, port int) *gate {
	t.Helper()
	return ns.listenAt(t, loopback(port))
}

func (ns *networkNamespace) listenAt(t *testing.T, address string) *gate {
	t.Helper()
	g := &gate{}
	err := net.ErrClosed
	ns.do(func() {
		// Multipath TCP, which Go enables for listeners, does not support socket filters.
		var config net.ListenConfig
		config.SetMultipathTCP(false)
		g.listener, err = config.Listen(t.Context(), "tcp", address)
	})
	if err != nil {
		t.Fatal(err)
	}
	g.port = g.listener.Addr().(*net.TCPAddr).Port
	g.sockets.Store(g.listener, nil)
	t.Cleanup(g.refuse)
	return g
}

// forward connects each client of the gate to a port in a namespace.
func (g *gate) forward(ns *networkNamespace, port int, send func(to, from net.Conn)) {
	serve := func(client net.Conn) {
		defer g.sockets.Delete(client)
		defer client.Close()
		server, err := ns.dial(context.Background(), "tcp", loopback(port))
		if err != nil {
			return
		}
		go func() {
			defer server.Close()
			send(server, client)
		}()
		copyBytes(client, server)
	}

	go func() {
		for {
			client, err := g.listener.Accept()
			if err != nil {
				return
			}
			g.sockets.Store(client, nil)
			go serve(client)
		}
	}()
}

// refuse closes the port and its connections.
func (g *gate) refuse() {
	for socket := range g.sockets.Range {
		_ = socket.(io.Closer).Close()
	}
}

// drop makes the kernel discard every packet for the port, so that connections time out.
func (g *gate) drop(t *testing.T) {
	t.Helper()
	acceptNothing := &unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K, K: 0}}
	for socket := range g.sockets.Range {
		err := withDescriptor(socket.(syscall.Conn), func(fd int) error {
			return unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, acceptNothing)
		})
		if err != nil && !errors.Is(err, net.ErrClosed) {
			t.Fatal(err)
		}
	}
}
