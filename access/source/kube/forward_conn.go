// This file connects to a pod through a port-forward. kubectl accepts a connection even if
// nothing listens in the pod, so a refusal appears only as the error of a later read or write.

package kube

import (
	"context"
	"errors"
	"net"
	"os"
	"sync"
	"sync/atomic"
)

// dial connects to a port of a pod. Each error that the port-forward may have caused, now or
// later on the connection, is passed through translate before the caller sees it.
func (f *Forwarder) dial(ctx context.Context, target podPort, translate func(error) error) (net.Conn, error) {
	current, err := f.open(ctx, target)
	if err != nil {
		return nil, translate(err)
	}

	conn, err := new(net.Dialer).DialContext(ctx, "tcp", current.address)
	if err != nil {
		defer f.release(current)

		// The local port belongs to kubectl, so this error does not mean that the pod is down.
		fallback := tunnelFailure("", "cannot connect to the port-forward for pod %s: %s", target.pod, err.Error())
		return nil, translate(current.awaitFailure(fallback))
	}
	release := sync.OnceFunc(func() { f.release(current) })
	return &forwardedConn{Conn: conn, forward: current, release: release, translate: translate}, nil
}

// forwardedConn is a connection through a port-forward. Until the server has sent a byte, an
// I/O error is replaced with the failure of the port-forward, if there is one.
type forwardedConn struct {
	net.Conn
	forward     *forward
	release     func()
	translate   func(error) error // see [Forwarder.dial]
	hasReceived atomic.Bool       // whether the server has sent a byte
}

func (c *forwardedConn) Close() error {
	defer c.release()
	return c.Conn.Close()
}

func (c *forwardedConn) Read(data []byte) (int, error) {
	n, err := c.Conn.Read(data)
	if n > 0 {
		c.hasReceived.Store(true)
	}
	return n, c.explain(err)
}

func (c *forwardedConn) Write(data []byte) (int, error) {
	n, err := c.Conn.Write(data)
	return n, c.explain(err)
}

// explain replaces an I/O error with the failure of the port-forward, if that may be its
// cause.
func (c *forwardedConn) explain(err error) error {
	if err == nil || c.hasReceived.Load() {
		return err
	}
	isCausedByCaller := errors.Is(err, os.ErrDeadlineExceeded) || errors.Is(err, net.ErrClosed)
	if isCausedByCaller {
		return err
	}
	return c.translate(c.forward.awaitFailure(err))
}
