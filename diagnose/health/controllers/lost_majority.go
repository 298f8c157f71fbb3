// This file leads from a quorum without a leader to "kraftctl recover plan". The simulated start
// covers the clusters of which all voters were passed. Usually, the lost ones cannot be passed.

package controllers

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// MajoritySurvivesCheck reports that a majority of the voters may be lost, as strongly as the evidence
// allows. If the only evidence is a query that found no leader, checkControllersRespond reports it.
var MajoritySurvivesCheck = &check.Check{
	Subject: "the voters",
	Needs:   facts.KindDirectories,
	Wants: facts.KindConfig | facts.KindVoters | facts.KindMetadataLog | facts.KindReadiness |
		facts.KindLeader,
	Cluster: checkMajoritySurvives,
}

const lostQuorumTopic = "lost-quorum"

// mayHaveLostMajority reports whether too many voters may be lost, and no other fault leads to a recovery.
func mayHaveLostMajority(p *check.Pass) bool {
	census := p.Census
	mayBeLost := census.LacksLeader && len(census.Unseen) > 0 && len(census.Suspects()) > census.Spare()

	// The pods of a workload are all known, so checkLostVolumes covers them.
	if !mayBeLost || len(p.Cluster.Pods) > 0 || slices.ContainsFunc(p.Predictions(), advice.PlansRecovery) {
		return false
	}

	// A recovery from the disk of another cluster would replace the metadata of working voters.
	return !slices.ContainsFunc(p.Cluster.Premises.OtherClusters, func(other *facts.Cluster) bool {
		return mayBeQuorumOf(other, p.Cluster.Nodes, census.Unseen)
	})
}

// hasEvidenceOfLoss reports whether more than their silence suggests that voters are lost.
func hasEvidenceOfLoss(p *check.Pass) bool {
	return len(p.Census.Empty) > 0 || p.Cluster.Access.UnreachableHosts > p.Census.Spare()
}

// mayBeQuorumOf reports whether cluster has a leader, and may be where the nodes belong although their
// disks have another cluster ID. It must have one of their unseen voters, and none of their node IDs on
// other disks, because unrelated clusters often use the same IDs.
func mayBeQuorumOf(cluster *facts.Cluster, nodes []*facts.Node, unseenVoters []int32) bool {
	p := check.NewPass(cluster)
	for _, stranger := range nodes {
		if slices.ContainsFunc(p.AllNodes, func(n *check.Node) bool { return n.NodeID == stranger.Settings().NodeID }) {
			return false
		}
	}
	return slices.ContainsFunc(votersWithLeader(p), func(id int32) bool { return slices.Contains(unseenVoters, id) })
}

// votersWithLeader returns the voters of a quorum that has a leader, or probably has one because a
// majority is running. Otherwise, it returns nil.
func votersWithLeader(p *check.Pass) []int32 {
	if leader := p.Cluster.LeaderQuery(); leader != nil {
		return leader.Status.Value.VoterIDs()
	}

	if census := infer.TakeCensus(p); !census.IsQueried && !census.LacksLeader || p.Cluster.LiveMetadata.Known() {
		return census.Voters
	}
	return nil
}

func checkMajoritySurvives(p *check.Pass) {
	for _, f := range checkLostVolumes(p) {
		p.Report(f)
	}
	if !mayHaveLostMajority(p) {
		return
	}
	census := p.Census

	switch {
	case hasEvidenceOfLoss(p):
		f := clusterrules.NoLeader.At(finding.Place{}, "%s, which would leave no majority", describeSuspects(census))
		if len(census.Empty) > 0 {
			f = f.WithEvidence("the metadata log is missing on " + text.Nodes("controller", census.Empty))
		} else {
			f = f.WithEvidence(text.CountWithVerb("host", p.Cluster.Access.UnreachableHosts) + " unreachable over SSH")
		}
		f = f.WithEvidence("the disks of " + text.Nodes("controller", census.Unseen) + " were not examined")
		f.Impact = finding.MetadataLoss
		f.File = p.Cluster.NodeWithNewestLog().MetadataLogPath()
		f.Fix = forbidNewDisks(census).Thenf("Start the controllers that still have their disks.").
			Does(finding.StartOthers(census.Empty...)).Then(suspectedLossFix(p.Cluster, census))
		p.Report(f)

	case !census.IsQueried && len(census.Suspects()) < len(census.Voters):
		// The disks of a healthy cluster look the same, so nothing justifies a recovery command.
		controllers := text.Nodes("controller", census.Suspects())
		fix := finding.Fixf("Pass the disks of %s too. If they are permanently lost, follow the runbook.", controllers)
		p.SkipWithFix("whether the quorum has a majority", "the disks of "+controllers+" were not examined",
			fix.See(lostQuorumTopic))
	}
}

// withSuspectedLoss adds to a finding about a missing leader that the silent voters may be lost.
func withSuspectedLoss(p *check.Pass, f finding.Finding) finding.Finding {
	if !mayHaveLostMajority(p) || hasEvidenceOfLoss(p) {
		return f
	}
	f.Message += ", and " + describeSuspects(p.Census)
	f.Fix = forbidNewDisks(p.Census).Then(f.Fix).Then(suspectedLossFix(p.Cluster, p.Census))
	return f
}

// withStoppedMajority makes a finding about a missing leader a cause, if the voters that are known to
// be stopped leave no majority.
func withStoppedMajority(census check.VoterCensus, f finding.Finding) finding.Finding {
	stopped := census.Stopped
	if len(stopped) == 0 || len(stopped) <= census.Spare() {
		return f
	}
	f.IsSymptom = false
	if len(census.Voters) == 1 {
		f.Message += fmt.Sprintf(", because the only voter, controller %d, is not running", stopped[0])
		return f
	}

	verb := "are"
	if len(stopped) == 1 {
		verb = "is"
	}
	f.Message += fmt.Sprintf(", because %s (%d of %d voters) %s not running",
		text.Nodes("controller", stopped), len(stopped), len(census.Voters), verb)
	return f
}

// describeSuspects returns a clause such as "controllers 2 and 3 (2 of 3 voters) may be lost".
func describeSuspects(census check.VoterCensus) string {
	suspects := census.Suspects()
	return fmt.Sprintf("%s (%d of %d voters) may be lost",
		text.Nodes("controller", suspects), len(suspects), len(census.Voters))
}

func forbidNewDisks(census check.VoterCensus) finding.Fix {
	suspects := census.Suspects()
	return finding.Forbidf(finding.Format(suspects...),
		"Do not format new disks for %s, because the cluster could lose its metadata.",
		text.Nodes("controller", suspects))
}

// suspectedLossFix returns the option that plans a recovery without the suspects of a census.
func suspectedLossFix(cluster *facts.Cluster, census check.VoterCensus) finding.Fix {
	suspects := census.Suspects()
	controllers := text.Nodes("controller", suspects)

	fix := finding.Casef("If the disks of %s are permanently lost", controllers)
	if fewest := census.Spare() + 1; len(suspects) > fewest {
		fix = finding.Casef("If the disks of at least %d of %s are permanently lost", fewest, controllers).
			Thenf("In the next command, remove each surviving controller from --dead, and add its " +
				"configuration file as ssh://HOST/PATH.")
	}
	if len(census.Unread) > 0 {
		fix = fix.Thenf("Add the configuration file of %s to the next command, as ssh://HOST/PATH.",
			text.Nodes("controller", census.Unread))
	}
	return fix.Then(advice.NewQuorumRecovery(cluster, census.Voters, suspects).Advice()).See(lostQuorumTopic)
}

// checkLostVolumes reports a quorum in which too few voters still have a volume.
func checkLostVolumes(p *check.Pass) []finding.Finding {
	cluster := p.Cluster
	newest := cluster.NodeWithNewestLog()
	if newest == nil {
		return nil
	}

	voters := newest.Settings().VoterIDs()
	if len(voters) == 0 {
		// A dynamic quorum records its voters in the metadata log.
		voters = sliceutil.SortedKeys(newest.MetadataLog.Value.State.Voters)
	}

	// An empty volume can be formatted in the seconds before the leader resigns. It still cannot vote.
	hasNewVolume := func(id int32) bool {
		return p.Census.LacksLeader && slices.ContainsFunc(cluster.Nodes, func(n *facts.Node) bool {
			return n.Settings().NodeID == id && n.LacksVoterDisk(newest.MetadataLog.Value.State.Image)
		})
	}

	var lost []int32
	var names []string
	for _, pod := range cluster.Pods {
		isVoter := pod.NodeID != nil && slices.Contains(voters, *pod.NodeID)
		if isVoter && (pod.HasEmptyVolume || hasNewVolume(*pod.NodeID)) {
			lost = append(lost, *pod.NodeID)
			names = append(names, pod.Name)
		}
	}
	if len(lost) == 0 || majority.Reached(len(voters)-len(lost), len(voters)) {
		return nil
	}

	workload := cluster.Pods[0].Workload
	recovery := advice.NewQuorumRecovery(cluster, voters, lost)
	f := clusterrules.NoLeader.At(finding.Place{File: workload},
		"no leader can be elected because the data of %s is missing",
		text.Nodes("controller", lost))
	f.Impact = finding.MetadataLoss
	f.Fix = finding.Casef("If the original volumes still exist").Thenf("Restore them.").
		Casef("Otherwise, recover the quorum").Then(recovery.Advice())
	f = f.WithEvidence("voters: "+text.IDList(voters), "pods without their original data: "+text.And(names))
	return []finding.Finding{f}
}
