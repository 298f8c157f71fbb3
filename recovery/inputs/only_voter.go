// This file identifies the log directories of a quorum's only voter if they have lost meta.properties.
// That file cannot be recreated first, because it would let the voter start a new, empty cluster.

package inputs

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/recovery"
)

// rebuildsOnlyVoter reports whether the request replaces the metadata of a broker that is also the only voter.
func (r *Request) rebuildsOnlyVoter(node *config.Node) bool {
	isReplaced := r.WithoutMetadata || slices.Contains(r.Dead, node.NodeID)
	return isReplaced && node.IsBroker() && node.IsOnlyController()
}

// requireOwnAddress returns an error if the plan needs replicas that have lost their identity, and the
// only bootstrap address of node leaves open whether other controllers have the cluster's metadata.
func (r *Request) requireOwnAddress(file string, node *config.Node) error {
	mayBeOnlyVoter := node.IsBroker() && recovery.HasOneForeignAddress(node)
	if !r.WithoutMetadata || !mayBeOnlyVoter || !hasUnidentifiedReplicas(node) {
		return nil
	}

	hint := fmt.Sprintf("if the cluster has no other controller, set %s to the address of this node's controller "+
		"listener, then run this command again; otherwise run 'kraftctl preflight %s'",
		config.BootstrapKey, text.ShellQuote(file))
	err := fault.New(fault.Conflict, hint,
		"node %d has a log directory without meta.properties, and may not be the only controller", node.NodeID)
	err.Details = []string{
		fmt.Sprintf("%s is %s, which may belong to other controllers", config.BootstrapKey, node.BootstrapServers[0]),
	}
	return err
}

// hasLostIdentity reports whether dir has replicas but no meta.properties.
func hasLostIdentity(dir *facts.Directory) bool {
	return dir.Meta.Known() && dir.Meta.Value.State == facts.Unformatted && dir.UsedByBroker
}

// hasUnidentifiedReplicas reports whether a log directory of node on this machine has lost its identity.
func hasUnidentifiedReplicas(node *config.Node) bool {
	return slices.ContainsFunc(node.LogDirs, func(dir string) bool {
		return hasLostIdentity(ondisk.ReadDirectoryWithoutReplicas(node.Disk, dir))
	})
}

// assumeNodeID assigns the directories that have lost their identity to the node that is configured with
// them. The planner adds the cluster ID, and 'recover apply' writes the files.
func (r *Request) assumeNodeID(node *facts.Node) {
	if node.MayHaveOtherDirectories || !r.rebuildsOnlyVoter(node.Settings()) {
		return
	}
	for _, dir := range node.BrokerDirectories() {
		if hasLostIdentity(dir) {
			dir.Meta.Value = facts.Meta{State: facts.Formatted, NodeID: new(node.Settings().NodeID)}
			dir.WillBeFormatted = true
		}
	}
}
