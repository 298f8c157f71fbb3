package command_test

import (
	"net"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/testkit/simulate"
)

// serveFaultyController runs "faultycontroller VARIABLE BEHAVIOR". It starts a controller
// that does not serve the metadata log, and stores its address in the variable.
//
//	closes      accepts connections and closes them
//	denies      answers with an authorization failure
//	new         has never had a leader
//	leaderless  belongs to a cluster that lost its leader
func serveFaultyController(ts *testscript.TestScript, _ bool, args []string) {
	if len(args) != 2 {
		ts.Fatalf("usage: faultycontroller VARIABLE closes|denies|new|leaderless")
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	ts.Check(err)
	ts.Defer(func() { _ = listener.Close() })
	ts.Setenv(args[0], listener.Addr().String())

	partition := kmsg.NewFetchResponseTopicPartition()
	partition.ErrorCode = kerr.NotLeaderForPartition.Code
	partition.CurrentLeader.LeaderID = -1
	partition.CurrentLeader.LeaderEpoch = 0
	fetch := kmsg.NewFetchResponse()
	fetch.Topics = []kmsg.FetchResponseTopic{{Partitions: []kmsg.FetchResponseTopicPartition{partition}}}
	describe := kmsg.NewDescribeClusterResponse()

	switch args[1] {
	case "closes":
		go closeConnections(listener)
		return
	case "denies":
		fetch.ErrorCode = kerr.ClusterAuthorizationFailed.Code
		describe.ErrorCode = kerr.ClusterAuthorizationFailed.Code
	case "new":
		describe.ErrorCode = kerr.UnsupportedVersion.Code
	case "leaderless":
		describe.ClusterID = "4L6g3nShT-eMCtK--X86sw"
	default:
		ts.Fatalf("unknown behavior %q", args[1])
	}

	go simulate.Server{
		int16(kmsg.Fetch):           func(kmsg.Request) kmsg.Response { return new(fetch) },
		int16(kmsg.DescribeCluster): func(kmsg.Request) kmsg.Response { return new(describe) },
	}.Serve(listener)
}

// closeConnections closes each connection after the client has sent its first bytes.
func closeConnections(listener net.Listener) {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		_, _ = conn.Read(make([]byte, 4096))
		_ = conn.Close()
	}
}
