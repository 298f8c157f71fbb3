package quorum

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// Assess returns the problems of a quorum, and the checks that were inconclusive. probes is
// the result of [Probe] and progress that of [WatchProgress]. origin determines the advice, and
// place is the location of every finding. Assess performs no I/O.
//
// asNode is true if Probe ran with a node's own settings, so that every failure also affects
// that node. If it is false, an endpoint may be unreachable from this machine only, or may
// require other credentials. Such an endpoint is a finding only if its voter is lagging.
//
// stateOf returns the state of a voter that is not caught up, such as "down". The leader alone
// cannot tell why a voter is behind.
func Assess(
	s *Status, probes Probes, progress Progress, origin Origin, place finding.Place,
	asNode bool, stateOf func(id int32) string,
) finding.Report {
	// With two leaders, the advice for lagging or unreachable voters could do harm.
	if rival := probes.Rival(s); rival != nil {
		return finding.NewReport([]finding.Finding{twoLeadersFinding(s, rival, place)}, nil)
	}

	findings := assessVoters(s, origin, place, stateOf)
	findings = append(findings, assessNonVoters(s, probes.NonVoters, place)...)

	// A quorum of one or two voters never has a spare voter.
	if len(s.Voters) > 2 && s.SpareVoters() <= 0 && progress.State != Stalled {
		findings = append(findings, noSpareVoterFinding(s, place))
	}

	endpointFindings, skipped := assessEndpoints(s, probes.Endpoints, place, asNode)
	findings = append(findings, endpointFindings...)

	switch progress.State {
	case Stalled:
		findings = append(findings, stalledFinding(s, progress, place))
	case Unproved:
		skipped = append(skipped, finding.Skipped{What: "whether the quorum commits records", Because: progress.Reason})
	case Loading:
		f := ruleLoading.At(place, "%s", progress.Reason)
		f.Fix = finding.Forbidf(finding.Stop(), "Do not stop any node yet.").
			Thenf("Wait for the leader to finish loading.")
		findings = append(findings, aboutNode(s.LeaderID, f))
	default:
	}
	return finding.NewReport(findings, skipped)
}

// Conflicts returns the findings of [Assess] that say that the listed addresses lead to
// different quorums.
func Conflicts(s *Status, probes Probes, place finding.Place) []finding.Finding {
	if rival := probes.Rival(s); rival != nil {
		return []finding.Finding{twoLeadersFinding(s, rival, place)}
	}

	var findings []finding.Finding
	for _, probe := range probes.Endpoints {
		if probe.IsListed && probe.Other != nil {
			findings = append(findings, secondClusterFinding(s, probe, place))
		}
	}
	return findings
}

// secondClusterFinding describes a probe that has reached another cluster than that of s.
func secondClusterFinding(s *Status, probe EndpointProbe, place finding.Place) finding.Finding {
	other := probe.Other
	f := SecondCluster.At(place, "%s belongs to a second cluster", probe.Server)
	if other.LeaderID >= 0 {
		f.Message += fmt.Sprintf(", whose quorum leader is node %d", other.LeaderID)
	}
	if s.HasOtherClusterID(other) {
		f = f.WithEvidence(fmt.Sprintf("%s reports cluster ID %s, but %s reports %s",
			probe.Server, other.ClusterID, s.Answered, s.ClusterID))
	}
	if probe.IsListed {
		f.Severity = finding.Error
		f.Why = "Clients and nodes that use these addresses reach whichever cluster answers first."
		f.Fix = finding.Advice("Remove the addresses of the wrong cluster from the list, or correct their DNS names.")
	}
	return f
}

// noSpareVoterFinding describes a quorum that needs every voter that is caught up.
func noSpareVoterFinding(s *Status, place finding.Place) finding.Finding {
	var needed, behind []int32
	for _, voter := range s.Voters {
		if voter.IsCaughtUp() {
			needed = append(needed, voter.ID)
		} else {
			behind = append(behind, voter.ID)
		}
	}

	f := ruleNoSpare.At(place, "the quorum will lose its majority if one more voter fails")
	f.Fix = finding.Forbidf(finding.Stop(needed...), "Do not stop another controller until all voters have caught up.").
		Thenf("Start the voters that are down.").Does(finding.Start(behind...))
	return f
}

// twoLeadersFinding describes two quorums of one cluster.
func twoLeadersFinding(first, second *Status, place finding.Place) finding.Finding {
	if first.LeaderID > second.LeaderID {
		first, second = second, first
	}
	f := TwoLeaders.At(place, "the cluster has two quorum leaders, nodes %d and %d (split brain)",
		first.LeaderID, second.LeaderID)
	f.Fix = finding.Forbidf(finding.Restart(), "Do not restart any node, create topics or change configurations yet.").
		Thenf("Run 'kraftctl doctor' with the addresses of both leaders to get the next step.")
	if first.SharesNodeIDs(second) {
		f.Message = fmt.Sprintf("%s and %s belong to different quorums with the same node IDs",
			first.Answered, second.Answered)
		f.Why = "Each quorum has its own topics. Two deployments were probably formatted with the same cluster ID."
		f.Fix = finding.Advice("Find out which deployment your clients and nodes should use, and remove the " +
			"addresses of the other deployment from their configurations.")
	}
	for _, s := range []*Status{first, second} {
		f = f.WithEvidence(fmt.Sprintf("node %d leads epoch %d with voters %s, according to %s",
			s.LeaderID, s.LeaderEpoch, text.IDList(s.VoterIDs()), s.Answered))
	}
	return f
}

// assessVoters returns a finding for each voter whose Kubernetes pod a scale-down has removed,
// followed by one for each other voter that is not caught up. The result is never nil.
func assessVoters(s *Status, origin Origin, place finding.Place, stateOf func(id int32) string) []finding.Finding {
	findings := []finding.Finding{}
	gone := origin.GoneVoters(s)
	for _, id := range gone {
		f := VoterBehind.At(place, "node %d is still a voter, but a scale-down has removed its pod", id)
		f.Fix = origin.LeaveAdvice(s)
		findings = append(findings, aboutNode(id, f))
	}

	for _, voter := range s.Voters {
		if voter.IsCaughtUp() || slices.Contains(gone, voter.ID) {
			continue
		}
		f := laggingVoterFinding(s, voter, place, stateOf(voter.ID))
		if removal := origin.AdviceIfRemoved(s, voter.ID); !removal.IsEmpty() {
			f.Fix = f.Fix.Finally().Then(removal)
		}
		findings = append(findings, aboutNode(voter.ID, f))
	}
	return findings
}

// assessNonVoters returns a finding for each of the given controllers that is running as an
// observer.
func assessNonVoters(s *Status, nonVoters []int32, place finding.Place) []finding.Finding {
	var findings []finding.Finding
	for _, id := range nonVoters {
		// The leader lists a removed voter as an observer for some minutes after it has stopped.
		if observer := findReplica(s.Observers, id, anyDirectory); observer != nil && !observer.HasStopped() {
			f := ruleNeverVotes.At(place, "controller %d is an observer, not a voter", id)
			f.Fix = ruleNeverVotes.FixGiven(s.observed())
			findings = append(findings, aboutNode(id, f))
		}
	}
	return findings
}

// observed returns the facts on which a change of the voters relies.
func (s *Status) observed() risky.Observed {
	return risky.Observed{risky.QuorumIsDynamic: s.IsDynamic()}
}

// aboutNode returns f with its node ID set to id.
func aboutNode(id int32, f finding.Finding) finding.Finding {
	f.NodeID = &id
	return f
}

// laggingVoterFinding explains why a voter is not caught up.
func laggingVoterFinding(s *Status, voter Replica, place finding.Place, state string) finding.Finding {
	// If the same node is caught up as an observer, it runs with another disk.
	if other := s.Follower(voter.ID); other != nil && other.DirectoryID != "" {
		f := OtherDisk.At(place, "node %d has directory ID %s, but the voter set has %s",
			voter.ID, other.DirectoryID, voter.DirectoryID)
		f.Fix = OtherDisk.FixGiven(s.observed())
		return f
	}

	evidence := fmt.Sprintf("voter %d has not contacted the current quorum leader", voter.ID)
	if voter.CaughtUpAgo >= 0 {
		evidence = fmt.Sprintf("voter %d is %d records behind and last caught up %s ago",
			voter.ID, voter.Lag, voter.timeBehind())
	} else if voter.OffsetState == OffsetBehind {
		evidence = fmt.Sprintf("voter %d is %d records behind", voter.ID, voter.Lag)
	}
	f := VoterBehind.At(place, "voter %d is %s", voter.ID, state).WithEvidence(evidence)
	f.Fix = finding.Casef("If the controller is down").Thenf("Start it.").Does(finding.Start(voter.ID)).
		Casef("If it is running").Thenf("Look for connection or disk errors in its server log.")
	return f
}

// assessEndpoints returns a finding for each probe that proves a problem of the cluster. The
// other failed probes are returned as skipped. See [Assess] for asNode.
func assessEndpoints(
	s *Status, probes []EndpointProbe, place finding.Place, asNode bool,
) ([]finding.Finding, []finding.Skipped) {
	var findings []finding.Finding
	serversByProblem := map[string][]string{}
	for _, probe := range probes {
		isHealthy := probe.Error == "" && probe.Other == nil
		if isHealthy {
			continue
		}

		f := endpointFinding(s, probe, place)
		if provesProblem(s, probe, asNode) {
			findings = append(findings, f)
			continue
		}

		// Without the leading address, the same problem has the same text for all servers.
		problem := strings.TrimPrefix(f.Message, probe.Server)
		serversByProblem[problem] = append(serversByProblem[problem], probe.Server)
	}

	skipped := []finding.Skipped{}
	for _, problem := range sliceutil.SortedKeys(serversByProblem) {
		servers := serversByProblem[problem]
		what := "the controllers at " + text.JoinFirstTen(servers)
		skipped = append(skipped, finding.Skipped{What: what, Because: servers[0] + problem})
	}
	return findings, skipped
}

// endpointFinding describes a probe that got no answer or has reached a second cluster.
func endpointFinding(s *Status, probe EndpointProbe, place finding.Place) finding.Finding {
	if probe.Error != "" {
		start := finding.Start()
		for _, voter := range s.Voters {
			if slices.Contains(voter.Servers(), probe.Server) {
				start = finding.Start(voter.ID)
			}
		}

		f := ruleUnreachable.At(place, "%s", probe.Error)
		f.Fix = finding.Casef("If the controller is down").Thenf("Start it.").Does(start).
			Casef("Otherwise").Thenf("Make sure that its controller listener uses the reported host and port.")
		return f
	}
	return secondClusterFinding(s, probe, place)
}

// provesProblem reports whether the failure of a probe affects the nodes of the cluster, and
// not just this machine. See [Assess] for asNode.
func provesProblem(s *Status, probe EndpointProbe, asNode bool) bool {
	if probe.Error != "" {
		if probe.Inconclusive {
			return false
		}
		return asNode || s.hasLaggingVoterAt(probe.Server)
	}

	// The probe has reached another cluster. An address that the leader has reported may lead there
	// only on this machine.
	return asNode || probe.IsListed
}

// hasLaggingVoterAt reports whether server is an endpoint of a voter that is not caught up.
func (s *Status) hasLaggingVoterAt(server string) bool {
	return slices.ContainsFunc(s.Voters, func(voter Replica) bool {
		return !voter.IsCaughtUp() && slices.Contains(voter.Servers(), server)
	})
}
