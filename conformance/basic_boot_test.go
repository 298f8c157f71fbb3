//go:build conformance

package conformance

import (
	"net"
	"testing"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// releases lists, for each minor version, the patch release whose behavior kraftctl's
// tables record.
var releases = sliceutil.Map(release.All(), release.Release.Observed)

// TestBoot verifies that each release starts on a combined node that was formatted for it,
// and still has a topic and a record after a restart.
func TestBoot(t *testing.T) {
	t.Parallel()
	for _, version := range sample(4, releases) {
		t.Run(version, func(t *testing.T) {
			beginParallel(t)
			n := newNode(t, fetchKafka(t, version), 1, combinedRoles)
			staticQuorum(t, n)
			n.format(t)
			startAll(t, n)
			mustRoundTripRecord(t, n.address())

			n.stop(t)
			startAll(t, n)
			if got := consume(t, n.address(), "greetings"); got != "hello" {
				t.Errorf("consumed %q after the restart, want hello", got)
			}
		})
	}
}

// mustRoundTripRecord creates the topic "greetings", produces the record "hello" and
// consumes it again.
func mustRoundTripRecord(t *testing.T, address string) {
	t.Helper()
	client := connect(t, address)
	createTopic(t, client, "greetings", 1)
	produce(t, client, "greetings", "hello")
	if got := consume(t, address, "greetings"); got != "hello" {
		t.Errorf("consumed %q, want hello", got)
	}
}

// TestPortsWithoutAQuorum verifies that a node without a quorum opens its controller port
// but not its client port. Pods whose readiness probe uses the client port can therefore
// wait for each other forever, which the rule pods-never-ready reports.
func TestPortsWithoutAQuorum(t *testing.T) {
	beginParallel(t)
	k := fetchKafka(t, "4.3.1")
	n := newNode(t, k, 1, combinedRoles)
	absent := newNode(t, k, 2, "controller")
	staticQuorum(t, n, absent)
	n.format(t)

	n.start(t)
	n.waitForLog(t, "Waiting for the controller to acknowledge that we are caught up")

	if err := checkListening(n.controllerAddress()); err != nil {
		t.Errorf("the controller port is closed, want it open: %v", err)
	}
	if err := checkListening(n.address()); err == nil {
		t.Errorf("the client port %d is open, want it closed", n.brokerPort)
	}
}

// checkListening returns an error unless a TCP connection to address succeeds.
func checkListening(address string) error {
	connection, err := net.Dial("tcp", address)
	if err != nil {
		return err
	}
	_ = connection.Close() // nothing was written
	return nil
}
