package ensure

import (
	"context"

	"github.com/kraftctl/kraftctl/check/start"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// RefuseAsVoter returns the error that keeps a running controller from becoming a voter, if the state
// that it has loaded does not belong to the cluster's history, or if another machine has replaced it.
// It returns nil if the controller's metadata log cannot be read.
func RefuseAsVoter(ctx context.Context, node *collect.Config, connector collect.Connector) error {
	version := node.Node.Release
	needs := collect.Needs{Kinds: collect.KindDirectories | collect.KindMetadataLog, Version: collect.Observe(version)}
	cluster := collect.Collect(ctx, node.AsSet(), needs).Clusters[0]
	cluster.Nodes[0].Running = true
	cluster.Nodes[0].CompareSnapshotWithLeader(connector)

	f, found := start.FindingAgainstVoter(cluster)
	if !found {
		return nil
	}
	doctor := finding.NewCommand("kraftctl", "doctor", node.Node.File)
	refusal := fault.New(fault.Conflict, "to get the fix, run: "+doctor.String(), "cannot add a voter: %s", f.Message)
	refusal.Details = f.Evidence
	return refusal
}
