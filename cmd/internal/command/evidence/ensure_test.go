//go:build linux

package evidence

import (
	"math"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/testkit/simulate"
	"github.com/kraftctl/kraftctl/testkit/simulate/live"
)

// restartOfBroker returns a view in which ensure prepares broker 5.
func restartOfBroker(editNetwork func(*simulate.Network)) view {
	command := "ensure -c $config5 --kafka-version 4.3 --cluster-id " + live.ClusterID
	return view{command: command, stopped: 5, editNetwork: editNetwork}
}

func TestEnsureFinishesComparisonWithLeader(t *testing.T) {
	isFetchOfRecords := func(req kmsg.Request) bool {
		fetch, isFetch := req.(*kmsg.FetchRequest)
		return isFetch && fetch.Topics[0].Partitions[0].FetchOffset < math.MaxInt64
	}
	isDescribeQuorum := func(req kmsg.Request) bool { return req.Key() == int16(kmsg.DescribeQuorum) }
	networks := map[string]func(*simulate.Network){
		"fast link": func(*simulate.Network) {},
		"slow link": func(n *simulate.Network) { n.Delay = 450 * time.Millisecond },

		// With TLS and SASL, that happens on a faster link too.
		"only the handshake is prompt": func(n *simulate.Network) { n.Delay = 900 * time.Millisecond },

		"Fetch fails once":          func(n *simulate.Network) { breakOnceAtLeader(n, isFetchOfRecords) },
		"DescribeQuorum fails once": func(n *simulate.Network) { breakOnceAtLeader(n, isDescribeQuorum) },
	}

	writeDisksAt := func(now time.Time) func(*world) {
		return func(w *world) {
			cluster := live.New(now)
			cluster.Root = w.root
			cluster.WriteNodes()
		}
	}
	earlierCluster := fault{symptom: "history", damage: writeDisksAt(startTime.Add(-24 * time.Hour))}
	replacedMachine := fault{
		symptom: "node-replaced",
		inject:  func(c *live.Cluster) { c.RegisterOtherMachine(5) },
		damage:  writeDisksAt(startTime),
	}

	for name, editNetwork := range networks {
		t.Run(name+"/own disk", func(t *testing.T) {
			got := newWorld(t, restartOfBroker(editNetwork), fault{}).run(failure{})
			if got.code != cli.ExitOK || strings.Contains(got.output, "not checked") {
				t.Errorf("ensure exited with %d, want a checked start:\n%s", got.code, got.output)
			}
		})
		t.Run(name+"/disk of an earlier cluster", func(t *testing.T) {
			newWorld(t, restartOfBroker(editNetwork), earlierCluster).requireRefusal()
		})
		t.Run(name+"/replaced machine", func(t *testing.T) {
			v := restartOfBroker(func(n *simulate.Network) {
				runBrokerElsewhere(n)
				editNetwork(n)
			})
			newWorld(t, v, replacedMachine).requireRefusal()
		})
	}
}

func (w *world) requireRefusal() {
	w.t.Helper()
	if got := w.run(failure{}); got.code == cli.ExitOK || !w.showsSymptom(got) {
		w.t.Errorf("ensure exited with %d, want a refusal that matches %q:\n%s", got.code, w.fault.symptom, got.output)
	}
}

// runBrokerElsewhere makes the leader report a process with the ID 5 that has caught up.
func runBrokerElsewhere(network *simulate.Network) {
	editResponses(network, kmsg.DescribeQuorum, func(resp *kmsg.DescribeQuorumResponse) {
		partition := &resp.Topics[0].Partitions[0]
		if partition.ErrorCode == 0 {
			other := partition.Observers[0]
			other.ReplicaID = 5
			partition.Observers = append(partition.Observers, other)
		}
	})
}

// breakOnceAtLeader makes the leader close the connection instead of answering the first matching request.
func breakOnceAtLeader(network *simulate.Network, matches func(kmsg.Request) bool) {
	leader := network.Servers[live.Address(1)]
	hasBroken := false
	for key, respond := range leader {
		leader[key] = func(req kmsg.Request) kmsg.Response {
			if !hasBroken && matches(req) {
				hasBroken = true
				return nil
			}
			return respond(req)
		}
	}
}

func TestRoutineRestartIsPromptWithoutLeader(t *testing.T) {
	const limit = 2100 * time.Millisecond

	hang := func(ids ...int32) fault { return fault{inject: func(c *live.Cluster) { c.Hung = ids }} }
	tests := []struct {
		name        string
		hasFirewall bool
		fault       fault
	}{
		{name: "firewall", hasFirewall: true},
		{name: "all controllers hang", fault: hang(live.Controllers...)},
		{name: "the followers report a leader that hangs", fault: hang(1)},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			v := restartOfBroker(nil)
			v.hasFirewall = test.hasFirewall
			if got := newWorld(t, v, test.fault).run(failure{}); got.code != cli.ExitOK || got.took > limit {
				t.Errorf("ensure exited with %d after %s, want 0 within %s:\n%s", got.code, got.took, limit, got.output)
			}
		})
	}
}
