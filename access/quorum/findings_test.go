package quorum_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/testkit/simulate"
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
	// The arguments of replica are the node ID, a letter that identifies the disk, and the lag.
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
			leader := &simulate.Controllers{Leader: 1, Voters: test.voters}
			cluster := connect(t, leader.Serve(t))
			status, err := quorum.Describe(t.Context(), cluster, cluster.Servers()...)
			if err != nil {
				t.Fatal(err)
			}

			probes := quorum.Probe(t.Context(), cluster, status)
			report := quorum.Assess(status, probes, advancing, quorum.Origin{},
				finding.Place{}, test.asNode, alwaysDown)
			findings := report.Findings
			skipped := report.NotChecked
			if len(findings) != test.wantFindings {
				t.Errorf("Assess findings = %v, want %d findings", findings, test.wantFindings)
			}
			if len(skipped) != test.wantSkipped {
				t.Errorf("Assess skipped = %q, want %d skipped checks", skipped, test.wantSkipped)
			}
		})
	}
}

// A controller that is not a voter is a finding only while it runs. After "quorum remove-controller",
// the leader lists the removed controller as an observer even if it has stopped.
func TestAssessControllerThatIsNotAVoter(t *testing.T) {
	tests := []struct {
		name         string
		fetchedAgo   int64 // in milliseconds
		wantFindings int
	}{
		{name: "running", fetchedAgo: 500, wantFindings: 1},
		{name: "stopped", fetchedAgo: 45_000, wantFindings: 0},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			status := &quorum.Status{
				LeaderID:  1,
				Voters:    []quorum.Replica{{ID: 1, DirectoryID: "a"}},
				Observers: []quorum.Replica{{ID: 2, DirectoryID: "b", FetchedAgo: test.fetchedAgo}},
			}
			probes := quorum.Probes{NonVoters: []int32{2}}

			const asNode = false
			report := quorum.Assess(status, probes, advancing, quorum.Origin{}, finding.Place{}, asNode, alwaysDown)
			findings := report.Findings
			if len(findings) != test.wantFindings {
				t.Errorf("Assess findings = %v, want %d findings", findings, test.wantFindings)
			}
		})
	}
}

// A former sole voter leads next to the voters that were added. The result must not depend on
// which leader answers first.
func TestAssessTwoLeaders(t *testing.T) {
	const clusterID = "XcZZOzUqS4yHOjhMQB6JLQ"
	sole := &simulate.Controllers{ClusterID: clusterID, Leader: 1, Voters: []simulate.Replica{{ID: 1}}}
	grown := &simulate.Controllers{
		ClusterID: clusterID,
		Leader:    3,
		Voters:    []simulate.Replica{{ID: 1, Lag: -1}, {ID: 2}, {ID: 3}},
	}
	soleServer := sole.Serve(t)
	grownServer := grown.Serve(t)

	for _, servers := range [][]string{{soleServer, grownServer}, {grownServer, soleServer}} {
		cluster := connect(t, servers[0])
		status, err := quorum.Describe(t.Context(), cluster, servers[0])
		if err != nil {
			t.Fatal(err)
		}

		const asNode = false
		probes := quorum.Probe(t.Context(), cluster, status, servers[1])
		report := quorum.Assess(status, probes, advancing, quorum.Origin{}, finding.Place{}, asNode, alwaysDown)
		findings := report.Findings
		if len(findings) != 1 || findings[0].Rule != quorum.TwoLeaders.Slug {
			t.Errorf("with leader %d: findings = %v, want only %s", status.LeaderID, findings, quorum.TwoLeaders.Slug)
		}
	}
}

func alwaysDown(int32) string { return "down" }
