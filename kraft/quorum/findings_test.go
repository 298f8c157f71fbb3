package quorum_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/internal/testkit/simulate"
	"github.com/kraftctl/kraftctl/kraft/quorum"
)

// An unreachable endpoint is a finding only if its voter is also lagging, or if the probe
// used a node's own settings.
func TestAssessUnreachableEndpoints(t *testing.T) {
	port := closedPort(t)
	unreachable := func(voter simulate.Replica, host string) simulate.Replica {
		voter.Host = host
		voter.Port = port
		return voter
	}
	caughtUp := []simulate.Replica{
		replica(1, 'a', 0),
		unreachable(replica(2, 'b', 0), "controller-2.invalid"),
		unreachable(replica(3, 'c', 0), "127.0.0.1"),
	}
	oneDown := []simulate.Replica{
		replica(1, 'a', 0),
		replica(2, 'b', 0),
		unreachable(replica(3, 'c', 87_000), "127.0.0.1"),
	}

	tests := []struct {
		name                      string
		voters                    []simulate.Replica
		asNode                    bool
		wantFindings, wantSkipped int
	}{
		{name: "from outside", voters: caughtUp, wantSkipped: 2},
		{name: "as another node", voters: caughtUp, asNode: true, wantFindings: 2},
		{name: "a voter is down", voters: oneDown, wantFindings: 3}, // lagging, unreachable, no spare voter
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			cluster := connect(t, (&simulate.Controllers{Leader: 1, Voters: test.voters}).Serve(t))
			status, err := quorum.Describe(t.Context(), cluster, cluster.Servers()...)
			if err != nil {
				t.Fatal(err)
			}

			probes := quorum.Probe(t.Context(), cluster, status)
			findings, skipped := quorum.Assess(status, probes, quorum.Origin{}, quorum.Place{}, test.asNode)
			if len(findings) != test.wantFindings || len(skipped) != test.wantSkipped {
				t.Errorf("Assess = %v, %q; want %d findings and %d skipped checks",
					findings, skipped, test.wantFindings, test.wantSkipped)
			}
		})
	}
}

// After "quorum leave", the leader lists the removed controller as an observer.
func TestStoppedObserverNeedNotJoin(t *testing.T) {
	for fetchedAgo, want := range map[int64]int{500: 1, 45_000: 0} {
		status := &quorum.Status{
			LeaderID:  1,
			Voters:    []quorum.Replica{{ID: 1, DirectoryID: "a"}},
			Observers: []quorum.Replica{{ID: 2, DirectoryID: "b", FetchedAgo: fetchedAgo}},
		}
		probes := quorum.Probes{NonVoters: []int32{2}}
		findings, _ := quorum.Assess(status, probes, quorum.Origin{}, quorum.Place{}, false)
		if len(findings) != want {
			t.Errorf("last fetch %d ms ago: got %v, want %d findings", fetchedAgo, findings, want)
		}
	}
}
