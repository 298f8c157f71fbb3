// This file separates the data of the cluster to recover from that of a later cluster.
//
// Strimzi formats an empty volume with the cluster's ID. Voters that have lost their volumes then
// bootstrap a new cluster, which reuses the epochs, offsets and possibly the topic names of the
// original one. That data is no evidence about the original cluster, and no node may keep it.

package recovery

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// Reset is a node whose metadata log belongs to a later cluster. The recovery moves that log aside.
type Reset struct {
	NodeID int32 `json:"nodeId"`

	// Directories are the broker's log directories that only the later cluster has used. They
	// are moved aside as well.
	Directories []string `json:"movedDirectories,omitzero"`
}

// FindReset returns the entry of [Plan.Resets] for a node, and whether there is one.
func (p *Plan) FindReset(nodeID int32) (Reset, bool) {
	return sliceutil.Find(p.Resets, func(reset Reset) bool { return reset.NodeID == nodeID })
}

// resetSuffix is appended to the name of a log directory that is moved aside.
func (p *Plan) resetSuffix() string {
	return fmt.Sprintf(".before-%.8s", p.Hash)
}

// separateLaterCluster splits the logs of a Strimzi cluster into those of the original cluster and
// those of a later one. Other platforms do not format a lost disk by themselves.
func separateLaterCluster(logs []*copies.Copy, opts *Options) (original, later []*copies.Copy, err error) {
	written := sliceutil.Filter(logs, func(log *copies.Copy) bool { return isUsableLog(log) && log.LastTime > 0 })
	if opts.Pods == nil || !opts.Pods.IsStrimzi() || len(written) == 0 {
		return logs, nil, nil
	}

	oldest := slices.MinFunc(written, func(a, b *copies.Copy) int { return cmp.Compare(a.LastTime, b.LastTime) })
	for _, log := range written {
		if log.LastTime == oldest.LastTime || !identity.SameCluster(log.ClusterID, oldest.ClusterID) {
			continue
		}
		comparison, err := copies.CompareWithLeader(log, oldest)
		if err != nil {
			return nil, nil, err
		}

		// An old log without topics may consist only of records that were never committed.
		if comparison.Coverage == copies.OtherHistory && len(comparison.NodeOnlyTopics) > 0 {
			later = append(later, log)
		}
	}
	return sliceutil.Reject(logs, func(log *copies.Copy) bool { return slices.Contains(later, log) }), later, nil
}

// findResets returns a [Reset] for each log of a later cluster, and the inventories without the
// directories to move aside.
func findResets(e *evidence, later []*copies.Copy) ([]Reset, []reconcile.Inventory, error) {
	inventories := slices.Clone(e.opts.Inventories)
	var resets []Reset
	var undeclared []int32
	for _, log := range later {
		reset := Reset{NodeID: log.NodeID}
		isOwn := func(inventory reconcile.Inventory) bool { return inventory.BrokerID == log.NodeID }
		if i := slices.IndexFunc(inventories, isOwn); i >= 0 {
			kept, moved, err := separateLaterDirectories(inventories[i], e.state)
			if err != nil {
				return nil, nil, err
			}
			reset.Directories = moved
			inventories[i].Directories = kept
			if len(kept) == 0 {
				inventories = slices.Delete(inventories, i, i+1)
			}
		}

		hasLostVolume := e.isVoter(log.NodeID) || len(reset.Directories) > 0
		if hasLostVolume && !slices.Contains(e.opts.Dead, log.NodeID) {
			undeclared = append(undeclared, log.NodeID)
		}
		resets = append(resets, reset)
	}

	if len(undeclared) > 0 {
		dead := sliceutil.Reject(union(e.opts.Dead, undeclared), func(id int32) bool { return id == e.source.NodeID })
		hint := fmt.Sprintf("to give up that cluster and recover the original one from %s, pass --dead %s",
			e.source.Title(), joinIDs(dead))
		return nil, nil, usageError(hint, "found the data of a new cluster on %s, which you did not list in --dead",
			text.Nodes("node", undeclared))
	}
	return resets, inventories, nil
}

// separateLaterDirectories returns the directories that a broker used in the original cluster,
// whose metadata is state, and the paths of its other directories.
func separateLaterDirectories(
	inventory reconcile.Inventory, state *image.Image,
) (kept []*facts.Directory, moved []string, err error) {
	isOriginal := func(replica facts.Replica) bool { return state.Topics.ByID(replica.TopicID) != nil }

	for _, dir := range inventory.Directories {
		loaded, err := dir.Load()
		if err != nil {
			return nil, nil, err
		}
		contents := loaded.Contents.Value
		later := sliceutil.Reject(slices.Collect(contents.Replicas.All()), isOriginal)

		isRegistered := false
		if id := dir.Meta.Value.DirectoryID; id != nil {
			_, isRegistered = ownerOfDirectory(state, *id)
		}

		switch {
		case !isRegistered && len(later) == contents.Replicas.Len():
			moved = append(moved, dir.Path)
		case len(later) > 0:
			// The planner would mistake such a topic for the successor of the original topic.
			names := sliceutil.Map(later, func(replica facts.Replica) string { return replica.Name })
			return nil, nil, conflictError(
				`see "If a broker has joined the empty cluster" in 'kraftctl help strimzi-recovery'`,
				"log directory %s of broker %d has replicas that the original cluster does not have: %s",
				dir.Path, inventory.BrokerID, text.JoinFirstTen(names))
		default:
			kept = append(kept, dir)
		}
	}
	return kept, moved, nil
}

// resetWarnings describes the data of a later cluster that the plan gives up.
func resetWarnings(plan *Plan) Sentences {
	var warnings Sentences
	if len(plan.Resets) > 0 {
		warnings.Addf("A new cluster with the same ID was bootstrapped on %s. Its topics and records will not be "+
			"in the recovered cluster. The recovery renames its files, and does not delete them.",
			text.Nodes("node", sliceutil.Map(plan.Resets, func(reset Reset) int32 { return reset.NodeID })))
	}
	return warnings
}

// MoveResetAside renames the directories of a node that only a later cluster has used, unless an
// earlier run has done so. mounts translates their paths.
func (p *Plan) MoveResetAside(nodeID int32, mounts fsx.Mounted) error {
	reset, _ := p.FindReset(nodeID)
	for _, dir := range sliceutil.Map(reset.Directories, mounts.Actual) {
		if _, err := mounts.OS.Lstat(dir + p.resetSuffix()); err == nil {
			continue
		}
		if err := mounts.RenameNew(dir, dir+p.resetSuffix()); err != nil {
			return stage.WrapError("rename", err)
		}
		if err := mounts.SyncDir(fsx.Parent(dir)); err != nil {
			return stage.WrapError("sync", err)
		}
	}
	return nil
}
