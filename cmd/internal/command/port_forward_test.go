package command_test

import (
	"fmt"
	"io"
	"net"
	"os"
	"strconv"
	"strings"
)

// fakePortForward is the main function of the program "fake-port-forward POD PORT", which
// scripts run in place of "kubectl port-forward". It prints the messages of kubectl 1.34.
// A script creates a pod by writing the file pods/POD; see forwardConnection for its content.
func fakePortForward() {
	pod := os.Args[1]
	port := os.Args[2]

	podFile := "pods/" + pod
	content, err := os.ReadFile(podFile)
	if err != nil {
		exitf("Error from server (NotFound): pods %q not found", pod)
	}
	target := strings.TrimSpace(string(content))

	listener, err := net.Listen("tcp", "127.0.0.1:0")
	exitOnError(err)

	// The directory pids lets a script find the port-forwards that were started.
	exitOnError(os.WriteFile("pids/"+strconv.Itoa(os.Getpid()), nil, 0o600))
	fmt.Printf("Forwarding from %s -> %s\n", listener.Addr(), port)

	for {
		client, err := listener.Accept()
		exitOnError(err)
		forwardConnection(client, target, podFile, port)
	}
}

// forwardingFailure is the format of kubectl's error, with the port and the cause.
const forwardingFailure = `E0101 00:00:00.000000 1 portforward.go:424] "Unhandled Error" ` +
	"err=\"an error occurred forwarding 1 -> %s: %s\"\nerror: lost connection to pod"

// forwardConnection connects client to target, which is the content of podFile. target is
// an address, or one of these faults:
//
//	refuses  nothing listens in the pod
//	stale    the pod was replaced by pods/POD.next after the port-forward was opened
//	hangs    the pod accepts connections and never responds
func forwardConnection(client net.Conn, target, podFile, port string) {
	switch target {
	case "refuses":
		exitf(forwardingFailure, port, "dial tcp4 127.0.0.1:"+port+": connect: connection refused")
	case "stale":
		exitOnError(os.Rename(podFile+".next", podFile))
		exitf(forwardingFailure, port, "failed to find sandbox")
	case "hangs":
		exitOnError(os.WriteFile("hanging", nil, 0o600)) // a signal for the script
		go relay(io.Discard, client)
	default:
		server, err := net.Dial("tcp", target)
		exitOnError(err)
		go relay(server, client)
		go relay(client, server)
	}
}

// relay copies data until either side closes its connection, and then closes from.
func relay(to io.Writer, from net.Conn) {
	_, _ = io.Copy(to, from)
	_ = from.Close()
}

// exitf prints a line to standard error and exits with code 1.
func exitf(format string, args ...any) {
	fmt.Fprintf(os.Stderr, format+"\n", args...)
	os.Exit(1)
}

func exitOnError(err error) {
	if err != nil {
		exitf("error: %v", err)
	}
}
