package command_test

import (
	"fmt"
	"io"
	"net"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/testkit/simulate"
)

// fakePortForward is the program "fake-port-forward POD PORT". It behaves like kubectl 1.34,
// and forwards to the address in the file pods/POD. That file may instead contain:
//
//	refuses  nothing listens in the pod
//	stale    the pod was replaced by pods/POD.next after the port-forward was opened
//	hangs    the pod accepts connections and never responds
func fakePortForward() {
	file := "pods/" + os.Args[1]
	port := os.Args[2]

	exit := func(format string, args ...any) {
		fmt.Fprintf(os.Stderr, format+"\n", args...)
		os.Exit(1)
	}
	check := func(err error) {
		if err != nil {
			exit("error: %v", err)
		}
	}

	content, err := os.ReadFile(file)
	if err != nil {
		exit("Error from server (NotFound): pods %q not found", os.Args[1])
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(err)
	check(os.WriteFile("pids/"+strconv.Itoa(os.Getpid()), nil, 0o600))
	fmt.Printf("Forwarding from %s -> %s\n", listener.Addr(), port)

	for {
		client, err := listener.Accept()
		check(err)

		const failure = `E0101 00:00:00.000000 1 portforward.go:424] "Unhandled Error" ` +
			"err=\"an error occurred forwarding 1 -> %s: %s\"\nerror: lost connection to pod"
		target := strings.TrimSpace(string(content))
		switch target {
		case "refuses":
			exit(failure, port, "dial tcp4 127.0.0.1:"+port+": connect: connection refused")
		case "stale":
			check(os.Rename(file+".next", file))
			exit(failure, port, "failed to find sandbox")
		case "hangs":
			check(os.WriteFile("hanging", nil, 0o600))
			go relay(io.Discard, client)
		default:
			server, err := net.Dial("tcp", target)
			check(err)
			go relay(server, client)
			go relay(client, server)
		}
	}
}

func relay(to io.Writer, from net.Conn) {
	_, _ = io.Copy(to, from) // ends when either side closes the connection
	_ = from.Close()
}

// serveScaledDownQuorum returns the address of the leader of a quorum whose voters are the pods
// kafka-1 to kafka-4. The last voter has not contacted the leader.
func serveScaledDownQuorum(t *testing.T) string {
	t.Helper()
	quorum := simulate.Controllers{ClusterID: "XcZZOzUqS4yHOjhMQB6JLQ", Leader: 1}
	for id := int32(1); id <= 4; id++ {
		voter := simulate.Replica{
			ID:          id,
			DirectoryID: [16]byte{byte(id)},
			Host:        fmt.Sprintf("kafka-%d.kafka", id),
			Port:        9093,
		}
		if id == 4 {
			voter.Lag = -1
		}
		quorum.Voters = append(quorum.Voters, voter)
	}
	return quorum.Serve(t)
}
