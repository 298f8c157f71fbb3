// This file tells the user what a diagnosis through an address could not see.

package health

import (
	"github.com/kraftctl/kraftctl/cluster/check"
	"github.com/kraftctl/kraftctl/cluster/collect/facts"
	"github.com/kraftctl/kraftctl/cluster/remote"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// listViewGaps lists the checks that have run without their facts, because a broker cannot supply them.
func listViewGaps(p *check.Pass, view *facts.BrokerView) {
	for _, gap := range view.Gaps() {
		p.SkipUnknown(gap.What, gap.Reason)
	}

	skipped := finding.Skipped{
		What:    "the recent changes, ACLs and other listeners",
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
