//go:build unix

package main

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// Placeholders in the arguments of a job that needs a simulated controller.
const (
	// controllerAddress stands for the HOST:PORT of a controller that serves the log in DIR/log.
	controllerAddress  = "CONTROLLER"
	controllerArgument = "kafka://" + controllerAddress

	// These stand for times before the end of that log.
	minutesAgo = "END-15m"
	hoursAgo   = "END-2h"
)

// redirectBrokers returns the flags that send the queries for the brokers of the aged log to the simulated
// controller, which rejects them. Their registered host names would lead to other machines.
func redirectBrokers() string {
	var flags strings.Builder
	for id := range int32(simulate.AgedBrokers) {
		fmt.Fprintf(&flags, " --resolve %s=%s", simulate.BrokerAddress(id), controllerAddress)
	}
	return flags.String()
}

// controller is the listener of a simulated controller. It counts the traffic to its clients.
type controller struct {
	net.Listener

	end  time.Time    // the time of the last record
	sent atomic.Int64 // in bytes
}

// startController serves the log in the subdirectory "log" of dir on loopback, until the caller closes
// the controller. It lacks the last records, so that directory is the disk of a former leader.
func startController(dir string) (*controller, error) {
	const (
		leaderID           = 100
		uncommittedBatches = 4
	)
	quorum, err := simulate.NewQuorum(os.DirFS(filepath.Join(dir, "log")), metalog.PartitionDir)
	if err != nil {
		return nil, err
	}
	quorum.Leader = leaderID
	quorum.ClusterID = clusterID
	if err := quorum.FailOver(uncommittedBatches); err != nil {
		return nil, err
	}

	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	c := &controller{Listener: listener, end: time.UnixMilli(quorum.LastTimestamp())}
	go quorum.ServeController(leaderID, c)
	return c, nil
}

// replacePlaceholders returns the arguments of a job with the address and the times of c.
func (c *controller) replacePlaceholders(args string) string {
	return strings.NewReplacer(
		controllerAddress, c.Addr().String(),
		minutesAgo, c.end.Add(-15*time.Minute).Format(time.RFC3339),
		hoursAgo, c.end.Add(-2*time.Hour).Format(time.RFC3339),
	).Replace(args)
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
