package start

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

var partitionTwice = finding.Register(finding.Rule{
	Slug:     "partition-in-two-directories",
	Severity: finding.Error,
	What: "The same partition exists in two log directories of a broker. This can happen when a failed disk " +
		"comes back.",
	Why: "The broker will fail to start. Kafka's error suggests deleting one of the two partition " +
		"directories, but that directory may be the one with the records.",
	Fix: "Run 'kraftctl preflight' on the broker's configuration file. It compares the two copies, and prints a " +
		"command if one of them is merely outdated.\nThe sizes of the directories do not show which one to keep.",
})

// exitOnDuplicatePartition reports a partition that has a directory in two log directories.
func exitOnDuplicatePartition(p *check.Pass, n *check.Node, partition string, first, second check.StoredReplica) {
	f := partitionTwice.At(finding.Place{File: replicaPath(second)}, "partition %s also exists in log directory %s",
		partition, first.Dir.Path)
	f = f.WithEvidence(describeCopy(first), describeCopy(second))

	kept := first
	outdated := second
	if !isPrefixOf(&outdated.Replica, &kept.Replica) {
		kept, outdated = outdated, kept
	}
	f.Fix = finding.Fixf("Keep the copy in %s, and set the other copy aside until the broker has rejoined the "+
		"ISR.", kept.Dir.Path).Run(setReplicaAside(p, outdated, "duplicate")).
		Risky(risky.SetDuplicateReplicaAside,
			risky.Observed{risky.DuplicateIsPrefix: isPrefixOf(&outdated.Replica, &kept.Replica)})

	hasBothIDs := first.TopicID != clusterid.Zero && second.TopicID != clusterid.Zero
	if hasBothIDs && first.TopicID != second.TopicID {
		f = f.WithEvidence(fmt.Sprintf("the copies belong to different topics of the same name, with IDs %s and %s",
			first.TopicID, second.TopicID))

		// If both topics were deleted, the next check treats the remaining copy like any other replica.
		f.Fix = deletedTopicsOption(p, n, second).Or(deletedTopicsOption(p, n, first)).Or(f.Fix)
	}

	f.Fix = n.ForbidStart().Then(f.Fix)
	p.Exit(n, f, fmt.Sprintf("Duplicate log directories for %s are found in both %s and %s.",
		partition, replicaPath(first), replicaPath(second)))
	n.MarkFaulty(facts.KindReplicas) // it is not known which of the two will be kept
}

func describeCopy(r check.StoredReplica) string {
	if !r.HasRecords {
		return replicaPath(r) + " has no records"
	}
	return fmt.Sprintf("%s ends at offset %d in leader epoch %d", replicaPath(r), r.EndOffset, r.LastBatchEpoch)
}

// isPrefixOf reports whether the log of longer continues that of shorter. As in Kafka's
// replication protocol, two logs with the same leader epoch at an offset agree up to that offset.
func isPrefixOf(shorter, longer *facts.Replica) bool {
	if shorter.EndOffset == 0 {
		return shorter.TopicID == longer.TopicID || shorter.TopicID == clusterid.Zero
	}
	if shorter.TopicID != longer.TopicID || shorter.EndOffset > longer.EndOffset {
		return false
	}

	lastEpoch := shorter.LastBatchEpoch
	if !shorter.HasRecords {
		lastEpoch = epochBefore(shorter, shorter.EndOffset)
	}
	return lastEpoch >= 0 && lastEpoch == epochBefore(longer, shorter.EndOffset)
}

func replicaPath(r check.StoredReplica) string {
	return filepath.Join(r.Dir.Path, r.Name)
}

// setReplicaAside returns a command that gives a partition directory a name or a place in which
// Kafka ignores it. label must not contain dots. The command fails if the target exists.
func setReplicaAside(p *check.Pass, r check.StoredReplica, label string) finding.Command {
	// Kafka 3.6.0 and earlier cannot parse the suffix -stray and fail to start, and they delete or
	// use a directory with any suffix that they can parse. Only a later metadata.version rules out
	// such a broker.
	target := fmt.Sprintf("%s.%s.%s", filepath.Clean(r.Dir.Path), r.Name, label)
	if metadata := p.BestMetadata(); metadata != nil {
		if metadata.Features[image.MetadataVersionFeature] >= release.LevelStray {
			target = filepath.Join(r.Dir.Path, unusedStrayName(r, label))
		}
	}
	return finding.NewCommand("mv", "-T", replicaPath(r), target)
}

// unusedStrayName numbers the label if an earlier repair has left a directory with the same name.
func unusedStrayName(r check.StoredReplica, label string) string {
	name := fmt.Sprintf("%s.%s-stray", r.Name, label)
	hasName := func(other facts.InactiveReplica) bool { return other.Directory == name }
	for number := 2; slices.ContainsFunc(r.Dir.Contents.Value.Inactive, hasName); number++ {
		name = fmt.Sprintf("%s.%s%d-stray", r.Name, label, number)
	}
	return name
}
