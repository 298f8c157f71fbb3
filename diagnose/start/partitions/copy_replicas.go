// This file builds the commands that replace the replicas of a stopped broker with those of another.

package partitions

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// stagingName is the subdirectory of a log directory that receives the copies. They replace the
// replicas only when all of them are complete, because a partial copy can have the right end offset.
// Kafka cannot parse the name, so the broker will not start after an interrupted copy.
const stagingName = "kraftctl-copy"

// installScript moves the copies into the log directory $1. It renames each replica NAME to $2NAME$3
// first. mv -T fails rather than replace a directory that has files.
const installScript = `for p in $(ls -A "$1/` + stagingName + `"); do ` +
	`{ test ! -e "$1/$p" || mv -T "$1/$p" "$2$p$3"; } && mv -T "$1/` + stagingName + `/$p" "$1/$p" || exit; ` +
	`done; rmdir "$1/` + stagingName + `"`

// replicaCopy is a replica of peer that belongs in the log directory target of another node.
type replicaCopy struct {
	peer   *check.Node
	source check.StoredReplica
	target *facts.Directory
}

// copyReplicasFix returns the steps that replace replicas of n with the most up-to-date ones. It is
// empty if no other node is ahead. reason is a clause that says why no election can keep the records.
func copyReplicasFix(p *check.Pass, n *check.Node, names []string, reason string) finding.Fix {
	var steps finding.Fix
	var ids []int32
	peerOf := func(c replicaCopy) *check.Node { return c.peer }
	for _, copies := range sliceutil.GroupBy(planCopies(p, n, names), peerOf) {
		ids = append(ids, copies[0].peer.NodeID)
		steps = steps.Then(copyFromPeerFix(p, n, copies))
	}
	if steps.IsEmpty() {
		return steps
	}

	slices.Sort(ids)
	return finding.Forbidf(finding.Start(ids...), "Do not start %s during the copy.", text.Nodes("node", ids)).
		Thenf("Make sure that %s and %s are stopped. The replicas must be copied, because %s.",
			n.Title(), text.Nodes("node", ids), reason).
		Then(steps).
		Thenf("Run this check again. Keep any renamed directories until you have verified the records.").
		See("cluster-crash").
		Risky(risky.CopyReplica, risky.Observed{
			risky.AssignmentsAreCurrent:    p.MetadataSource != check.FromOwnCopy,
			risky.PartitionHasNoRemoteData: len(p.WithRemoteData(names)) == 0,
		})
}

// planCopies returns a copy for each of the partitions in which a readable replica is ahead of n's.
func planCopies(p *check.Pass, n *check.Node, names []string) []replicaCopy {
	var copies []replicaCopy
	for _, name := range names {
		topic, partition := lookUpPartition(p, name)
		peer := longerPeer(p, n, topic, partition)
		if peer == nil {
			continue
		}
		source, isReadable := peer.FindReplica(name)
		if !isReadable {
			continue
		}

		target := n.DataDirectories()[0]
		if own, isPresent := n.FindReplica(name); isPresent {
			target = own.Dir
		}
		copies = append(copies, replicaCopy{peer: peer, source: source, target: target})
	}
	return copies
}

// copyFromPeerFix returns the step for copies that all come from one peer.
func copyFromPeerFix(p *check.Pass, n *check.Node, copies []replicaCopy) finding.Fix {
	peer := copies[0].peer
	count := text.Count(len(copies), "replica")
	batches := sliceutil.GroupBy(copies, func(c replicaCopy) [2]*facts.Directory {
		return [2]*facts.Directory{c.source.Dir, c.target}
	})

	from, canReachPeer := p.Cluster.HostOf(peer.Facts)
	to, canReachNode := p.Cluster.HostOf(n.Facts)
	if !canReachPeer || !canReachNode {
		return copyThroughFilesFix(p, n, batches)
	}

	var commands []finding.Command
	for _, batch := range batches {
		commands = append(commands, installCopies(p, to, batch[0].target, transferCommand(from, to, batch)))
	}
	instruction := "Copy %s from %s, and set the shorter replicas aside."
	if n.Facts.IsRemote || peer.Facts.IsRemote {
		instruction = "On this machine, copy %s from %s over SSH, and set the shorter replicas aside."
	}
	return finding.Fixf(instruction, count, peer.Title()).Run(finding.Sequence(commands...))
}

// copyThroughFilesFix is for nodes that were read from archives or pods, for which no login is known.
func copyThroughFilesFix(p *check.Pass, n *check.Node, batches [][]replicaCopy) finding.Fix {
	peer := batches[0][0].peer
	var packs, installs []finding.Command
	var files []string
	for i, batch := range batches {
		file := fmt.Sprintf("replicas-%d-to-%d.%d.tar", peer.NodeID, n.NodeID, i+1)
		files = append(files, file)
		packs = append(packs, listReplicas(batch).PipeTo(packCommand(batch)).WriteTo(file))
		installs = append(installs, installCopies(p, facts.Host{}, batch[0].target, unpackCommand(batch, file)))
	}

	return finding.Fixf("On the host of %s, pack the replicas for %s.", peer.Title(), n.Title()).
		Run(finding.Sequence(packs...)).
		Thenf("Copy %s to the host of %s. There, as root or as Kafka's user, set the shorter replicas aside "+
			"and install the copies.", text.And(files), n.Title()).
		Run(finding.Sequence(installs...))
}

// transferCommand copies a batch, whose replicas have one source and one target, to the staging directory.
func transferCommand(from, to facts.Host, batch []replicaCopy) finding.Command {
	if from.IsLocal() && to.IsLocal() {
		paths := sliceutil.Map(batch, func(c replicaCopy) string { return c.source.Path() })
		return finding.NewCommand("printf", `%s\0`).With(paths...).
			PipeTo(finding.NewCommand("xargs", "-0", "cp", "-a", "-t", stagingPath(batch[0].target)))
	}

	// The data passes through this machine, because the nodes may be unable to log in to each other.
	// Without pipefail, a file that the first tar cannot read would go unnoticed.
	stream := runOn(from, packCommand(batch)).PipeTo(runOn(to, unpackCommand(batch, "-")))
	return listReplicas(batch).PipeTo(finding.NewCommand("bash", "-o", "pipefail", "-c", stream.String()))
}

// listReplicas prints the input of packCommand. As arguments, the names could exceed the limit on the
// length of a remote command. Each starts with ./ because a topic's name can look like an option.
func listReplicas(batch []replicaCopy) finding.Command {
	names := sliceutil.Map(batch, func(c replicaCopy) string { return "./" + c.source.Name })
	return finding.NewCommand("printf", `%s\n`).With(names...)
}

func packCommand(batch []replicaCopy) finding.Command {
	return finding.NewCommand("tar", "-C", batch[0].source.Dir.Path, "-cf", "-", "-T", "-")
}

func unpackCommand(batch []replicaCopy, file string) finding.Command {
	return finding.NewCommand("tar", "-xpf", file, "-C", stagingPath(batch[0].target))
}

// installCopies returns the command line that runs transfer to fill the staging directory of dir, and
// then puts the copies in the place of the replicas.
func installCopies(p *check.Pass, host facts.Host, dir *facts.Directory, transfer finding.Command) finding.Command {
	script := installScript
	if dir.CleanShutdown {
		// Otherwise, Kafka would trust the indexes and the last batch of each copy.
		script = `rm -f "$1/.kafka_cleanshutdown" || exit; ` + script
	}

	prefix, suffix := advice.AsideAffixes(p, dir, "shorter")
	install := finding.PrintLine(script).PipeTo(runOn(host, finding.NewCommand("sh", "-s", dir.Path, prefix, suffix)))
	return finding.Sequence(runOn(host, finding.NewCommand("mkdir", stagingPath(dir))), transfer, install)
}

func stagingPath(dir *facts.Directory) string { return filepath.Join(dir.Path, stagingName) }

// runOn returns the command that runs a single program on a host.
func runOn(host facts.Host, command finding.Command) finding.Command {
	return finding.Command{Args: host.CommandLine(command.Args)}
}
