package storage

import (
	"path/filepath"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// withCloneOption appends the option for a new broker whose host is a copy of the host that owns foreign.
// Only the operator knows that, so the option is omitted if anything contradicts it.
func withCloneOption(p *check.Pass, fix finding.Fix, n *check.Node, foreign *facts.Directory) finding.Fix {
	if n.IsController() || n.FormatsItself() {
		return fix // such a node joins its cluster in another way
	}
	if !n.Facts.HasConfigFile() {
		return fix // the commands need the file
	}
	original := *foreign.Meta.Value.NodeID
	isClone := mayBeClone(p, n, original)
	if !isClone {
		return fix
	}

	copies := sliceutil.Filter(n.Facts.Directories, func(dir *facts.Directory) bool {
		return dir.Meta.Value.HasNodeID(original)
	})
	if foreign != copies[0] {
		return fix // the option of the first directory covers the others
	}

	moves := sliceutil.Map(copies, func(dir *facts.Directory) finding.Command { return moveContentsAside(dir.Path) })
	version, explanation := advice.VersionToFormatFor(p, n)
	return fix.Casef("If this host is a clone, and node %d still has its own disks", original).
		Thenf("Move the copied data out of the log directories.").Run(finding.Sequence(moves...)).
		Then(explanation).Thenf("While the controllers are running, format the node.").
		Run(advice.EnsureCommand(n, advice.AutoClusterID, version)).Does(finding.Format(n.NodeID)).
		Risky(risky.SetClonedDataAside, risky.Observed{risky.DisksHaveOneOtherOwner: isClone}).
		See("cloned-broker")
}

// mayBeClone reports whether all data on the disks of n can be a copy of the data of node original.
func mayBeClone(p *check.Pass, n *check.Node, original int32) bool {
	for _, dir := range n.Facts.Directories {
		if !dir.Meta.Known() {
			return false // the directory may have the node's own data
		}
		if !dir.Meta.Value.HasNodeID(original) && (dir.HasData || !dir.NeedsFormatting()) {
			return false // a disk of another owner is mounted
		}
	}

	for _, other := range p.AllNodes {
		if other.NodeID != original {
			continue
		}
		for _, dir := range other.Facts.Directories {
			if !dir.Meta.Known() {
				continue // the directory is on another host
			}
			if !dir.Meta.Value.HasNodeID(original) {
				return false // the disks were swapped or moved, so n has the only copy
			}
			areBothLocal := !n.Facts.IsRemote && !other.Facts.IsRemote
			if areBothLocal && n.Facts.Directory(dir.Path) != nil {
				return false // both nodes are configured with one directory
			}
		}
	}
	return true
}

// moveContentsAside returns the command that empties dir into a new directory next to it. dir itself
// stays, because it may be a mount point.
func moveContentsAside(dir string) finding.Command {
	aside := filepath.Clean(dir) + ".cloned"
	return finding.Sequence(
		finding.NewCommand("mkdir", "-m", "700", aside),
		finding.NewCommand("find", "-H", dir, "-mindepth", "1", "-maxdepth", "1", "!", "-name", "lost+found",
			"-exec", "mv", "{}", aside, ";"))
}
