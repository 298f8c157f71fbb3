package recovery

import (
	"errors"
	"io/fs"
	"slices"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/metaprops"
)

// This file covers the nodes that were declared dead, but return with their old disks.
//
// Such a node truncates its metadata log and follows the recovered quorum without lag. However, it
// keeps any snapshot that the old quorum wrote in the meantime, and never applies the recovered
// records before that snapshot. As a broker, it stays out of the ISRs. As the active controller, it
// keeps other brokers out of them (observed on 4.3.1).
//
// The invariant is that a dead node uses an old disk only after 'recover apply' has moved its metadata
// log aside. The proof is the log that was moved, because it stays with the disk.

// formerDirectories returns the value of [Node.FormerDirectories] for a dead node.
func formerDirectories(e *evidence, id int32) []string {
	var ids []string
	if voter := e.state.Voters[id]; voter != nil && voter.Directory != (metadata.UUID{}) {
		ids = append(ids, voter.Directory.String())
	}
	if broker := e.state.Brokers[id]; broker != nil {
		for _, dir := range broker.Directories {
			ids = append(ids, dir.String())
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(ids)))
}

// isFormerDirectory reports whether a dead node had a directory ID before the disaster. The ID that the
// plan gives to the seed's node does not count.
func (p *Plan) isFormerDirectory(nodeID int32, directoryID string) bool {
	node := p.findNode(nodeID)
	return node != nil && directoryID != p.Seed.DirectoryID && slices.Contains(node.FormerDirectories, directoryID)
}

// hasFormerDisk reports whether a dead node has a log directory from before the disaster. Any directory
// counts, because a broker does not register the ID of a separate metadata.log.dir.
func (p *Plan) hasFormerDisk(machine *Machine) bool {
	nodeID := machine.Node.NodeID
	if nodeID == p.Seed.NodeID && machine.DirectoryID == p.Seed.DirectoryID {
		return false
	}
	isFormer := func(dir metaprops.Directory) bool { return p.isFormerDirectory(nodeID, dir.Properties.Directory()) }
	return p.isFormerDirectory(nodeID, machine.DirectoryID) || slices.ContainsFunc(machine.Directories, isFormer)
}

// hasReturned reports whether a dead node has met the recovered quorum with an old disk, which
// 'recover apply' has not checked.
func (p *Plan) hasReturned(machine *Machine) bool {
	return machine.HasSeenLeader && machine.Disk != NoLog && !machine.HasOldLog && p.hasFormerDisk(machine)
}

// awaitsFirstFetch reports whether an earlier run has checked an old disk, and has left the node without
// a metadata log. Its replicas may have records from after the recovery, which the plan does not describe.
func (p *Plan) awaitsFirstFetch(machine *Machine) bool {
	return machine.HasOldLog && machine.Disk == NoLog && !machine.IsUnfinished && p.hasFormerDisk(machine)
}

// MarkChecked leaves the proof that an old disk was checked, even if it had no metadata log to move aside.
func (p *Plan) MarkChecked(machine *Machine) error {
	if !p.hasFormerDisk(machine) {
		return nil
	}
	const ownerWrites = 0o755
	err := machine.FS.Mkdir(p.OldLogPath(machine), ownerWrites)
	if errors.Is(err, fs.ErrExist) || errors.Is(err, fs.ErrNotExist) {
		return nil // the old log is there, or metadata.log.dir has yet to be formatted
	}
	return err
}

// currentDirectories returns the directory IDs with which a node is running, as far as they are known.
// The leader does not know those of static voters.
func (v *verifier) currentDirectories(id int32) []string {
	var ids []string
	for _, replica := range slices.Concat(v.Cluster.Voters, v.Cluster.Observers) {
		if replica.ID == id && !replica.HasStopped() && replica.DirectoryID != "" {
			ids = append(ids, replica.DirectoryID)
		}
	}
	if !v.Cluster.isFenced(id) && v.Cluster.hasRegisteredSince(id, v.plan.Seed.EndOffset) {
		for _, dir := range v.Cluster.State.Brokers[id].Directories {
			ids = append(ids, dir.String())
		}
	}
	return ids
}

// usesUncheckedDisk reports whether a dead node has an old disk, and nothing shows that 'recover apply'
// has checked that disk. A node that was passed counts even if it is stopped, or follows the old quorum.
func (v *verifier) usesUncheckedDisk(node *Node) bool {
	ids := slices.Concat(v.currentDirectories(node.ID), sliceutil.Map(v.Disks[node.ID], directoryIDOf))
	isFormer := func(id string) bool { return v.plan.isFormerDirectory(node.ID, id) }
	hasOldLog := func(dir *collect.Directory) bool { return slices.Contains(dir.OldMetadataLogs, v.plan.oldLogName()) }

	// The old log may be in a separate metadata.log.dir, whose ID the plan does not know.
	passed := v.Disks[node.ID]
	wasChecked := slices.ContainsFunc(sliceutil.Map(passed, directoryIDOf), isFormer) &&
		slices.ContainsFunc(passed, hasOldLog)
	return slices.ContainsFunc(ids, isFormer) && !wasChecked
}

// directoryIDOf returns the ID of a log directory, or "" if it has none.
func directoryIDOf(dir *collect.Directory) string {
	if id := dir.Meta.Value.DirectoryID; id != nil {
		return id.String()
	}
	return ""
}

// checkReturnedNodes fails if a dead node has an unchecked disk. The metadata has no
// directory IDs for some nodes, such as static voters. For those, the health check examines the disks.
func (v *verifier) checkReturnedNodes() CheckResult {
	if len(v.returned) > 0 {
		return CheckFailed.resultf("found disks from before the recovery on dead %s, and no proof that "+
			"'recover apply' has checked them",
			text.Nodes("node", v.returned)).with(v.cureForReturnedNodes(),
			"A node that keeps metadata of the old quorum follows the leader without an error, but can keep "+
				"replicas out of the ISRs, so that writes fail.")
	}

	unidentified := v.selectNodes(func(node *Node) bool {
		isComparable := len(node.FormerDirectories) > 0 && len(v.currentDirectories(node.ID)) > 0
		mayHaveReturned := node.Dead && node.ID != v.plan.Seed.NodeID // the recovery began on the seed's node
		return mayHaveReturned && v.Cluster.Follower(node.ID) != nil && !isComparable && len(v.Disks[node.ID]) == 0
	})
	if len(unidentified) > 0 {
		nodes := text.Nodes("node", unidentified)
		return CheckSkipped.resultf("only the disks show whether %s kept metadata of the old quorum", nodes).
			with(passNodesFix(nodes), v.DiskFailures...)
	}
	return CheckPassed.resultf("no dead node is running with an unchecked directory ID from before the recovery")
}

// cureForReturnedNodes returns the steps that keep what only the returned nodes have, and then let
// them join with the recovered metadata.
func (v *verifier) cureForReturnedNodes() finding.Fix {
	nodes := text.Nodes("node", v.returned)
	unread := sliceutil.Filter(v.returned, func(id int32) bool { return len(v.Disks[id]) == 0 })

	var fix finding.Fix
	if len(unread) > 0 {
		fix = finding.Fixf("If 'recover apply' has already checked the old disks of %s, pass the configuration "+
			"file or ssh:// address to this command, and skip the next steps.", text.Nodes("node", unread))
	}
	fix = fix.Thenf("Stop %s. If you have already replaced a node, never start its old machine again.", nodes).
		Does(finding.Stop(v.returned...))

	isBroker := func(id int32) bool { return v.plan.isBroker(v.plan.findNode(id)) }
	if brokers := sliceutil.Filter(v.returned, isBroker); len(brokers) > 0 {
		fix = fix.Thenf("Copy the log directories of %s. A broker that joins deletes the topic records that only the "+
			"old quorum accepted.", text.Nodes("broker", brokers))
	}

	const prepare = "Prepare %s to fetch the recovered metadata. The old log stays on the disk as %s. Its " +
		"snapshots may have changes that only the old quorum made."
	if read := sliceutil.Reject(v.returned, func(id int32) bool { return slices.Contains(unread, id) }); len(read) > 0 {
		// Another dead node may be starting right now, and would make the command refuse all nodes.
		var arguments []string
		for _, id := range read {
			arguments = append(arguments, v.Arguments[id]...)
		}
		fix = fix.Thenf(prepare, text.Nodes("node", read), v.plan.oldLogName()).
			Run(v.plan.applyTo(v.Access, arguments...).With(v.Access.Flags...))
	}
	if len(unread) > 0 {
		fix = fix.Thenf(prepare, text.Nodes("node", unread), v.plan.oldLogName()).
			Run(v.plan.applyTo(v.Access, "ssh://HOST/PATH").With(v.Access.Flags...))
	}
	return fix.Thenf("When that command permits it, start %s.", nodes).Does(finding.Start(v.returned...)).
		See("returned-nodes").Risky(risky.RejoinReturnedNode, risky.Observed{risky.RecoveredQuorumLeads: true})
}
