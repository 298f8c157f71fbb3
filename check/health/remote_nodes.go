// This file tells the user what a diagnosis through an address could not see.

package health

import (
	"fmt"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/check/start"
	"github.com/kraftctl/kraftctl/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// listViewGaps lists the checks that have run without their facts, because a broker cannot supply them.
func listViewGaps(p *check.Pass, view *facts.BrokerView) {
	for _, gap := range view.Gaps() {
		p.SkipUnknown(gap.What, gap.Reason)
	}

	skipped := finding.Skipped{
		What:    "the recent changes, ACLs, quotas, cordons and other listeners",
		Because: "kraftctl used the metadata of the broker at " + view.Server + "; " + remote.LogRequirement,
	}
	for _, query := range p.Cluster.Quorums {
		if failure := query.MetadataFailure; failure != nil {
			cause := failure.Message
			if len(failure.Details) > 0 {
				cause = failure.Details[0]
			}
			skipped.Because += " (" + cause + ")"
			skipped.IsFailure = query.HasReachedController && failure.IsFailure()
			break
		}
	}
	p.SkipItem(skipped)
}

// referToHosts adds to each symptom of a node where to look for the cause. It is for a running
// cluster of which no files were passed.
func referToHosts(findings []finding.Finding, cluster *facts.Cluster) {
	for i, f := range findings {
		isSymptom := check.HasRule(f, quorum.Rules...) || check.HasRule(f, nodeDown, brokerDown, brokerBehind,
			ReplicasNotInSync, repeatedFencing, repeatedISRChanges, start.LogDirectoryOffline)
		switch {
		case f.Severity == finding.Info || f.Key == throttleKey:
		case check.HasRule(f, controllersUnavailable):
			findings[i] = f.WithEvidence("to find the cause, run 'kraftctl doctor' on the host of each controller")
		case isSymptom && f.NodeID != nil:
			node := fmt.Sprintf("node %d%s", *f.NodeID, hostSuffix(cluster, *f.NodeID))
			findings[i] = f.WithEvidence("to find the cause, run 'kraftctl doctor' on the host of " + node)
		}
	}
}

// hostSuffix returns an address of a node in parentheses, or "" if none is known.
func hostSuffix(cluster *facts.Cluster, id int32) string {
	if live := cluster.LiveMetadata; live.Known() {
		if broker := live.Value.Brokers[id]; broker != nil && len(broker.Endpoints) > 0 {
			return " (" + broker.Endpoints[0].Address() + ")"
		}
	}
	if leader := cluster.LeaderQuery(); leader != nil {
		if voter := leader.Status.Value.Voter(id); voter != nil && len(voter.Endpoints) > 0 {
			return " (" + voter.Servers()[0] + ")"
		}
	}
	return ""
}
