package quorum_test

import (
	"net"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// diskID returns a directory ID that repeats one letter, which identifies it in test tables.
func diskID(letter byte) [16]byte {
	var id [16]byte
	for i := range id {
		id[i] = letter
	}
	return id
}

// replica returns a simulated replica that is lag records, and as many milliseconds, behind.
func replica(id int32, disk byte, lag int64) simulate.Replica {
	return simulate.Replica{ID: id, DirectoryID: diskID(disk), Lag: lag}
}

// threeVoters are a leader, a voter that is caught up, and a voter that is far behind.
var threeVoters = []simulate.Replica{replica(1, 'a', 0), replica(2, 'b', 400), replica(3, 'c', 87_000)}

// connect returns a client that is closed at the end of the test.
func connect(t *testing.T, servers ...string) *kafka.Cluster {
	t.Helper()
	cluster, err := kafka.Connect(kafka.Options{Servers: servers, Timeout: time.Second, Hosts: simulate.LookupHost})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cluster.Close() })
	return cluster
}

// closedPort returns a loopback port that refuses connections.
func closedPort(t *testing.T) uint16 {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	return uint16(listener.Addr().(*net.TCPAddr).Port)
}
