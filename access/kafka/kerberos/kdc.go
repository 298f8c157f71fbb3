package kerberos

import (
	"context"
	"net"
	"time"

	"github.com/jcmturner/gokrb5/v8/client"
)

// preferReachableKDC restricts c to the KDC of its realm that accepts a connection first, until
// restore is called. If no KDC does, it changes nothing.
//
// gokrb5 selects a random KDC for each message and waits 5 seconds for it, so a single lost host
// would make most logins exceed the timeout.
func preferReachableKDC(ctx context.Context, c *client.Client) (restore func()) {
	for i := range c.Config.Realms {
		realm := &c.Config.Realms[i]
		all := realm.KDC
		if realm.Realm != c.Credentials.Realm() || len(all) < 2 {
			continue
		}
		if address := findReachable(ctx, all); address != "" {
			realm.KDC = []string{address}
			return func() { realm.KDC = all }
		}
	}
	return func() {}
}

// findReachable returns the address that accepts a TCP connection first, or "".
func findReachable(ctx context.Context, addresses []string) string {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()

	results := make(chan string, len(addresses))
	for _, address := range addresses {
		go func() {
			conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
			if err != nil {
				results <- ""
				return
			}
			_ = conn.Close() // nothing was sent
			results <- address
		}()
	}
	for range addresses {
		if address := <-results; address != "" {
			return address
		}
	}
	return ""
}
