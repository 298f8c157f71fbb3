//go:build linux

package evidence

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/testkit/simulate/live"
)

// TestEveryBrokerIsContacted must not run in parallel, because it changes the brokers of every simulated cluster.
func TestEveryBrokerIsContacted(t *testing.T) {
	const firstID, lastID = 4, 213

	defer func(brokers []int32) { live.Brokers = brokers }(live.Brokers)
	live.Brokers = nil
	for id := int32(firstID); id <= lastID; id++ {
		live.Brokers = append(live.Brokers, id)
	}

	for _, command := range []string{"status $address1", "doctor $address4"} {
		if got := newWorld(t, view{command: command}, fault{}).run(failure{}); got.code != cli.ExitOK {
			t.Errorf("%s exited with %d for a healthy cluster, want 0:\n%s", command, got.code, got.output)
		}

		got := newWorld(t, view{command: command, refusing: []int32{lastID}}, fault{}).run(failure{})
		if got.code == cli.ExitOK || !strings.Contains(got.output, "broker 213") {
			t.Errorf("%s exited with %d although broker 213 refuses connections:\n%s", command, got.code, got.output)
		}
	}
}
