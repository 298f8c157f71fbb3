package command_test

import (
	"net"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// serveFaultyController implements the script command "faultycontroller VARIABLE BEHAVIOR".
// It starts a controller that does not serve the metadata log, and stores its address in
// the environment variable. BEHAVIOR is one of:
//
//	closes      accepts connections and closes them
//	denies      answers with an authorization failure
//	new         has never had a leader
//	leaderless  belongs to a cluster that lost its leader
//	no-sasl     rejects a SASL handshake, like a PLAINTEXT listener
//	broker      does the same, and is a broker listener
func serveFaultyController(ts *testscript.TestScript, _ bool, args []string) {
	if len(args) != 2 {
		ts.Fatalf("usage: faultycontroller VARIABLE closes|denies|new|leaderless|no-sasl|broker")
	}
	variable := args[0]
	behavior := args[1]

	listener, err := net.Listen("tcp", "127.0.0.1:0")
	ts.Check(err)
	ts.Defer(func() { _ = listener.Close() })
	ts.Setenv(variable, listener.Addr().String())

	fetch := newNoLeaderResponse()
	describe := kmsg.NewDescribeClusterResponse()

	switch behavior {
	case "closes":
		go closeConnections(listener)
		return
	case "no-sasl", "broker":
		server := simulate.Server{int16(kmsg.SASLHandshake): func(kmsg.Request) kmsg.Response {
			return &kmsg.SASLHandshakeResponse{ErrorCode: kerr.IllegalSaslState.Code}
		}}
		if behavior == "broker" {
			server[int16(kmsg.Metadata)] = func(kmsg.Request) kmsg.Response { return nil }
		}
		go server.Serve(listener)
		return
	case "denies":
		fetch.ErrorCode = kerr.ClusterAuthorizationFailed.Code
		describe.ErrorCode = kerr.ClusterAuthorizationFailed.Code
	case "new":
		describe.ErrorCode = kerr.UnsupportedVersion.Code
	case "leaderless":
		describe.ClusterID = "4L6g3nShT-eMCtK--X86sw"
	default:
		ts.Fatalf("unknown behavior %q", behavior)
	}

	// Each request gets its own copy of the response.
	server := simulate.Server{
		int16(kmsg.Fetch):           func(kmsg.Request) kmsg.Response { return new(fetch) },
		int16(kmsg.DescribeCluster): func(kmsg.Request) kmsg.Response { return new(describe) },
	}
	go server.Serve(listener)
}

// newNoLeaderResponse returns the response to a fetch from a controller that is not the
// leader and knows of no leader.
func newNoLeaderResponse() kmsg.FetchResponse {
	const noLeader = -1

	partition := kmsg.NewFetchResponseTopicPartition()
	partition.ErrorCode = kerr.NotLeaderForPartition.Code
	partition.CurrentLeader.LeaderID = noLeader
	partition.CurrentLeader.LeaderEpoch = 0

	fetch := kmsg.NewFetchResponse()
	fetch.Topics = []kmsg.FetchResponseTopic{{Partitions: []kmsg.FetchResponseTopicPartition{partition}}}
	return fetch
}

// closeConnections closes each connection after the client has sent its first bytes.
// It returns when listener is closed.
func closeConnections(listener net.Listener) {
	request := make([]byte, 4096)
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		_, _ = conn.Read(request) // The connection is closed whatever the result.
		_ = conn.Close()
	}
}
