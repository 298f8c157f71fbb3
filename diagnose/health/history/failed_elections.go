// This file reports a controller that has never found a leader. Its metadata log is empty, so only
// the quorum-state file shows the elections.

package history

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// FailedElectionsCheck reports each disk that has several epochs, but neither a leader nor a record.
var FailedElectionsCheck = &check.Check{
	Subject: "the metadata log",
	Needs:   facts.KindMetadataLog,
	Cluster: checkFailedElections,
}

func checkFailedElections(p *check.Pass) {
	// The answers of the controllers are more recent than any disk.
	if p.Cluster.LeaderQuery() != nil || p.Cluster.LiveMetadata.Known() || infer.HasLeaderlessQuery(p.Cluster) {
		return
	}
	// A record on any disk proves that an election has succeeded.
	if slices.ContainsFunc(p.AllNodes, (*check.Node).HasMetadataRecords) {
		return
	}

	for _, n := range p.AllNodes {
		state := n.Log.QuorumState
		if state == nil || state.LeaderID >= 0 || state.LeaderEpoch < minElections {
			continue
		}

		place := finding.Place{File: filepath.Join(n.MetadataLogDir, metalog.PartitionDir, "quorum-state")}
		f := repeatedElections.At(place, "%s has reached epoch %d without finding a quorum leader",
			n.Title(), state.LeaderEpoch)
		f.NodeID = &n.NodeID
		f = f.WithEvidence(fmt.Sprintf("the metadata log of %s has no records", n.Title()))
		f.Why = "An election fails unless a majority of the voters is running and can connect to each other. " +
			"The first controller of a new cluster also fails elections until its peers start."
		f.Fix = finding.Fixf("Check that the other voters are running, and that each voter can connect to the " +
			"addresses of the others.")
		p.Report(f)
	}
}
