package replicas

import (
	"fmt"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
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

// duplicate is a partition that has two directories, in the order in which Kafka loads them.
type duplicate struct {
	partition     string
	first, second check.StoredReplica
}

// duplicateKind is equal for the duplicates that one fix repairs.
type duplicateKind struct {
	keptDir, outdatedDir *facts.Directory
	isPrefix             bool // the kept copy has all records of the outdated one
	hasTwoTopicIDs       bool
}

// order returns the copy to keep, and the other one.
func (d duplicate) order() (kept, outdated check.StoredReplica) {
	if isPrefixOf(&d.second.Replica, &d.first.Replica) {
		return d.first, d.second
	}
	return d.second, d.first
}

func (d duplicate) kind() duplicateKind {
	kept, outdated := d.order()
	hasBothIDs := kept.TopicID != clusterid.Zero && outdated.TopicID != clusterid.Zero
	return duplicateKind{
		keptDir:        kept.Dir,
		outdatedDir:    outdated.Dir,
		isPrefix:       isPrefixOf(&outdated.Replica, &kept.Replica),
		hasTwoTopicIDs: hasBothIDs && kept.TopicID != outdated.TopicID,
	}
}

// exitOnDuplicatePartitions reports duplicates of one kind. The evidence describes the first in detail.
func exitOnDuplicatePartitions(p *check.Pass, n *check.Node, duplicates []duplicate) {
	example := duplicates[0]
	kind := example.kind()
	f := partitionTwice.At(finding.Place{File: example.second.Path()},
		"partition %s also exists in log directory %s", example.partition, example.first.Dir.Path)
	f = f.WithEvidence(describeCopy(example.first), describeCopy(example.second))

	var names []string
	var firsts, seconds, outdated []check.StoredReplica
	for _, d := range duplicates {
		_, copyToSetAside := d.order()
		names = append(names, d.partition)
		firsts = append(firsts, d.first)
		seconds = append(seconds, d.second)
		outdated = append(outdated, copyToSetAside)
	}

	noun := "copy"
	if len(duplicates) > 1 {
		noun = "copies"
	}
	f.Fix = finding.Fixf("Keep the %[1]s in %[2]s, and set the other %[1]s aside until the broker has rejoined the "+
		"ISR.", noun, kind.keptDir.Path).Run(setReplicasAside(p, outdated, "duplicate")).
		Risky(risky.SetDuplicateReplicaAside, risky.Observed{risky.DuplicateIsPrefix: kind.isPrefix})

	if kind.hasTwoTopicIDs {
		f = f.WithEvidence(fmt.Sprintf("the copies belong to different topics of the same name, with IDs %s and %s",
			example.first.TopicID, example.second.TopicID))

		// If both topics were deleted, the next check treats the remaining copy like any other replica.
		f.Fix = deletedTopicsOption(p, n, seconds...).Or(deletedTopicsOption(p, n, firsts...)).Or(f.Fix)
	}
	if len(duplicates) > 1 {
		f = f.WithEvidence("also affected: " + text.JoinFirstTen(names[1:]))
	}

	f.Fix = n.ForbidStart().Then(f.Fix)
	p.Exit(n, f, fmt.Sprintf("Duplicate log directories for %s are found in both %s and %s.",
		example.partition, example.first.Path(), example.second.Path()))
	n.MarkFaulty(facts.KindReplicas) // it is not known which of the two will be kept
}

func describeCopy(r check.StoredReplica) string {
	if !r.HasRecords {
		return r.Path() + " has no records"
	}
	return fmt.Sprintf("%s ends at offset %d in leader epoch %d", r.Path(), r.EndOffset, r.LastBatchEpoch)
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

// setReplicasAside returns a command that gives partition directories a name or a place in which
// Kafka ignores them.
func setReplicasAside(p *check.Pass, replicas []check.StoredReplica, label string) finding.Command {
	var rows [][]string
	for _, inDir := range sliceutil.GroupBy(replicas, func(r check.StoredReplica) *facts.Directory { return r.Dir }) {
		prefix, suffix := advice.AsideAffixes(p, inDir[0].Dir, label)
		for _, r := range inDir {
			rows = append(rows, []string{r.Path(), prefix + r.Name + suffix})
		}
	}
	if len(rows) == 1 {
		return finding.NewCommand("mv", "-T").With(rows[0]...)
	}
	return finding.ForEach(rows, `mv -T "$1" "$2"`)
}
