package ensure

import (
	"context"

	"github.com/kraftctl/kraftctl/access/collect"
	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/online"
	"github.com/kraftctl/kraftctl/diagnose/start/metadatalog"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// RefuseAsVoter returns the error that keeps a running controller from becoming a voter, if the state
// that it has loaded does not belong to the cluster's history, or if another machine has replaced it.
// It returns nil if the controller's metadata log cannot be read.
func RefuseAsVoter(ctx context.Context, node *facts.Config, connector online.Connector) error {
	version := node.Node.Release
	needs := collect.Needs{Kinds: facts.KindDirectories | facts.KindMetadataLog, Version: facts.Observe(version)}
	cluster := collect.Collect(ctx, node.AsSet(), needs).Clusters[0]
	cluster.Nodes[0].Running = true
	online.CompareOwnHistory(cluster, connector)

	f, found := metadatalog.FindingAgainstVoter(cluster)
	if !found {
		return nil
	}
	doctor := finding.NewCommand("kraftctl", "doctor", node.Node.File)
	hint := "to get the fix, run: "
	if len(node.Overrides) > 0 {
		hint = "to get the fix, run this command with the same --set flags: "
	}
	refusal := fault.New(fault.Conflict, hint+doctor.String(), "cannot add a voter: %s", f.Message)
	refusal.Details = f.Evidence
	return refusal
}
