//go:build unix

package main

import (
	"net"
	"os"
	"path/filepath"
	"sync/atomic"

	"github.com/kraftctl/kraftctl/internal/testkit/simulate"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// controllerArgument stands for the address of a simulated controller that serves the log in DIR/log.
const controllerArgument = "kafka://CONTROLLER"

// controller is the listener of a simulated controller. It counts the traffic to its clients.
type controller struct {
	net.Listener

	sent atomic.Int64 // in bytes
}

// startController serves the log in the subdirectory "log" of dir on loopback, until the caller closes
// the controller.
func startController(dir string) (*controller, error) {
	const leaderID = 1
	quorum, err := simulate.NewQuorum(os.DirFS(filepath.Join(dir, "log")), metalog.PartitionDir)
	if err != nil {
		return nil, err
	}
	quorum.Leader = leaderID
	quorum.ClusterID = clusterID

	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	c := &controller{Listener: listener}
	go quorum.ServeController(leaderID, c)
	return c, nil
}

// Accept returns a connection that adds its traffic to c.sent.
func (c *controller) Accept() (net.Conn, error) {
	conn, err := c.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &countingConn{Conn: conn, sent: &c.sent}, nil
}

// takeTraffic returns the number of bytes that were sent since the last call, or 0 if c is nil.
func (c *controller) takeTraffic() int64 {
	if c == nil {
		return 0
	}
	return c.sent.Swap(0)
}

// countingConn adds the size of each write to sent.
type countingConn struct {
	net.Conn

	sent *atomic.Int64
}

// Write counts data first, because the client may exit as soon as it has received the data.
func (c *countingConn) Write(data []byte) (int, error) {
	c.sent.Add(int64(len(data)))
	return c.Conn.Write(data)
}
