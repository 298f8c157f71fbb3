package kafka_test

import (
	"errors"
	"io"
	"io/fs"
	"net"
	"path"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// A bootstrap server that responds as the leader is used even if its advertised name is unknown.
func TestLeaderByAnotherName(t *testing.T) {
	q, _, servers := newQuorum(t)
	q.Host = "controller-1-.invalid" // the trailing hyphen avoids a DNS query
	follower := servers[followerIndex]
	leader := servers[leaderIndex]

	t.Run("only the leader", func(t *testing.T) {
		log, err := openView(t, kafka.DefaultTimeout, leader)
		must(t, err)
		checkProperties(t, log)
	})
	t.Run("all controllers", func(t *testing.T) {
		log, err := openView(t, kafka.DefaultTimeout, servers...)
		must(t, err)
		checkProperties(t, log)
	})
	t.Run("only a follower", func(t *testing.T) {
		_, err := openView(t, 100*time.Millisecond, follower)
		checkError(t, err, "quorum leader (node 2 at controller-1-.invalid:")
	})
}

// The address of a broker is sufficient if the leader that it reports confirms its leadership.
func TestLeaderByBroker(t *testing.T) {
	q, _, servers := newQuorum(t)
	leader, err := net.ResolveTCPAddr("tcp", servers[leaderIndex])
	must(t, err)
	broker := simulate.Server{
		// Support for Metadata requests identifies a broker.
		int16(kmsg.Metadata): func(kmsg.Request) kmsg.Response { return nil },
		int16(kmsg.DescribeQuorum): func(kmsg.Request) kmsg.Response {
			resp := kmsg.NewPtrDescribeQuorumResponse()
			partitions := []kmsg.DescribeQuorumResponseTopicPartition{{LeaderID: leaderID, LeaderEpoch: q.Epoch}}
			resp.Topics = []kmsg.DescribeQuorumResponseTopic{{Partitions: partitions}}
			listeners := []kmsg.DescribeQuorumResponseNodeListener{
				{Host: leader.IP.String(), Port: uint16(leader.Port)},
			}
			resp.Nodes = []kmsg.DescribeQuorumResponseNode{{NodeID: leaderID, Listeners: listeners}}
			return resp
		},
	}
	server := serve(t, broker.Serve)
	log, err := openView(t, time.Second, server)
	must(t, err)

	// After an election, the node that the broker reports no longer confirms.
	simulate.Do(func() { q.Leader = 3 })
	_, err = openView(t, kafka.DefaultTimeout, server)
	checkError(t, err, "is a broker")

	// A view that has had a leader waits for the next one, and does not blame the address.
	_, err = fs.ReadFile(log.FS(), path.Join(metalog.PartitionDir, log.Segments[0].Base))
	checkError(t, err, "lost contact with the quorum leader")
}

func TestNoLeader(t *testing.T) {
	q, _, servers := newQuorum(t)
	const noLeader = -1
	q.Leader = noLeader
	_, err := openView(t, time.Second, servers...)
	checkError(t, err, "have no leader")
}

func TestServerWithoutFetchSupport(t *testing.T) {
	_, err := openView(t, kafka.DefaultTimeout, serve(t, controller.Serve))
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		t.Errorf("OpenView error = %v, want an error other than ErrNotExist", err)
	}
}

// If all servers fail, the error is about the first one, even if another fails sooner.
func TestErrorNamesFirstServer(t *testing.T) {
	silent := serve(t, eachConn(func(conn net.Conn) { _, _ = io.Copy(io.Discard, conn) }))
	closed := closedAddress(t)
	_, err := openView(t, 200*time.Millisecond, silent, closed)
	if err == nil || !strings.HasPrefix(err.Error(), silent) {
		t.Errorf("got error %v, want one that starts with %s", err, silent)
	}
}
