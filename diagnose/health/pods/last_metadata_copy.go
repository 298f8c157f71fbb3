// This file reports a stopped Strimzi voter whose claim may hold the last copy of the metadata.
//
// Strimzi formats an empty volume with the cluster's ID, so a majority of voters with new claims
// elects a leader with an empty log. A voter that then starts on its old claim truncates its log
// (observed with Strimzi 1.2.0 and Kafka 4.3.1). The ages of the claims show that danger even if
// no volume can be read.

package pods

import (
	"fmt"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/source/podstatus"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// minClaimUse is how long a claim must have existed before it can hold any metadata. In a first
// deployment, the operator creates all claims within seconds.
const minClaimUse = time.Minute

// checkLastMetadataCopy reports the voters of one Strimzi cluster that must not start. pods are
// the pods of that cluster.
func checkLastMetadataCopy(p *check.Pass, pods []*facts.Pod) {
	cluster := p.Cluster
	voters := sliceutil.Filter(pods, func(pod *facts.Pod) bool { return pod.VoterClaim != nil && pod.NodeID != nil })

	for _, voter := range voters {
		replaced := sliceutil.Filter(voters, func(other *facts.Pod) bool {
			return isReplacedSince(other.VoterClaim, voter.VoterClaim)
		})
		// A voter with another cluster ID cannot join the others, and has its own finding.
		if !awaitsStart(voter) || loggedClusterIDs(voter) != nil || !majority.Reached(len(replaced), len(voters)) {
			continue
		}

		// The check of the metadata logs has better evidence for a log that it could compare.
		if node := findNodeOfPod(cluster, voter); node != nil && node.LeaderComparison.Known() {
			continue
		}

		// Volumes can also be replaced one at a time, which preserves the metadata.
		isRegistered, isKnown := findRegistration(cluster, replaced, *voter.NodeID)
		if isRegistered {
			continue
		}
		recovery := advice.NewQuorumRecovery(cluster, nodeIDsOfPods(voters), nodeIDsOfPods(replaced))
		p.Report(lastCopyFinding(voter, replaced, recovery, isKnown))
		if !isKnown {
			p.Skip(fmt.Sprintf("whether the other controllers have the metadata of controller %d", *voter.NodeID),
				"no metadata of those controllers could be read")
		}
	}
}

// nodeIDsOfPods returns the node IDs of pods, which must be known.
func nodeIDsOfPods(pods []*facts.Pod) []int32 {
	return sliceutil.Map(pods, func(pod *facts.Pod) int32 { return *pod.NodeID })
}

// awaitsStart reports whether a voter has a claim with data, on which Kafka has yet to start. A
// container that keeps exiting counts, because it can fail before it contacts the other voters.
func awaitsStart(pod *facts.Pod) bool {
	heldBack := []podstatus.State{podstatus.Absent, podstatus.Unscheduled, podstatus.Blocked, podstatus.Exited}
	return slices.Contains(heldBack, pod.State) && pod.VoterClaim.IsBound && !pod.HasEmptyVolume
}

// isReplacedSince reports whether a claim has started empty, or will, after the claim old was in use.
func isReplacedSince(claim, old *podstatus.Claim) bool {
	if claim.IsMissing {
		return true
	}
	return !claim.HasDataSource && !old.Created.IsZero() && claim.Created.Sub(old.Created) >= minClaimUse
}

// findNodeOfPod returns the node on a pod's volume, or nil if the volume was not read.
func findNodeOfPod(cluster *facts.Cluster, pod *facts.Pod) *facts.Node {
	node, _ := sliceutil.Find(cluster.Nodes, func(n *facts.Node) bool { return n.Settings().NodeID == *pod.NodeID })
	return node
}

// findRegistration reports whether a controller has ever joined the quorum of the given voters.
// isKnown is false if the metadata of those voters does not show that.
func findRegistration(cluster *facts.Cluster, voters []*facts.Pod, id int32) (isRegistered, isKnown bool) {
	var states []*facts.Metadata
	if cluster.LiveMetadata.Known() {
		states = append(states, cluster.LiveMetadata.Value)
	}
	for _, voter := range voters {
		if node := findNodeOfPod(cluster, voter); node != nil && node.MetadataLog.Known() {
			states = append(states, node.MetadataLog.Value.State)
		}
	}

	// Controllers register since metadata.version 3.7 (KIP-919), and are never unregistered.
	for _, state := range states {
		isRegistered = isRegistered || state.Controllers[id] != nil || state.Brokers[id] != nil
		isKnown = isKnown || len(state.Controllers) > 0
	}
	return isRegistered, isKnown
}

// lastCopyFinding describes a voter that must not start. isConfirmed is true if the replaced voters
// are known to have a metadata log that the voter has never followed.
func lastCopyFinding(
	voter *facts.Pod, replaced []*facts.Pod, recovery advice.QuorumRecovery, isConfirmed bool,
) finding.Finding {
	id := *voter.NodeID
	lost := recovery.LostVoters
	others := text.Nodes("controller", lost)

	f := clusterrules.MetadataLost.At(finding.Place{File: voter.Address},
		"claim %s may hold the last copy of the cluster metadata", voter.VoterClaim.Name)
	for _, pod := range slices.Concat([]*facts.Pod{voter}, replaced) {
		f = f.WithEvidence(describeClaim(pod))
	}
	if isConfirmed {
		f = f.WithEvidence(fmt.Sprintf("the metadata of %s has no registration of controller %d", others, id))
	} else {
		f.Severity = finding.Warning
	}
	f.Why = fmt.Sprintf("Strimzi formats empty volumes, so %s can form a new, empty cluster with the same ID. If "+
		"controller %d joins that cluster, it truncates its metadata log, and all topics disappear.", others, id)

	f.Fix = finding.Forbidf(finding.Start(slices.Concat([]int32{id}, lost)...),
		"Do not let pod %s start, and do not delete its claim. A repaired pod starts by itself.", voter.Name).
		Casef("If %s lost their volumes at the same time, stop the cluster now and recover the quorum", others).
		Then(voter.Strimzi.StopAdvice()).Then(recovery.Advice()).See("strimzi-recovery")
	return f
}

// describeClaim returns the line of evidence about a voter's claim.
func describeClaim(pod *facts.Pod) string {
	claim := pod.VoterClaim
	age := "was created at " + claim.Created.UTC().Format(time.RFC3339)
	if claim.IsMissing {
		age = "does not exist"
	}
	return fmt.Sprintf("claim %s of controller %d %s", claim.Name, *pod.NodeID, age)
}
