package partitions

import (
	"cmp"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

var directoryRemovedEarly = finding.Register(finding.Rule{
	Slug:     "directory-removed-early",
	Severity: finding.Warning,
	What: "Partitions were moved out of a stopped broker's log directory, and that directory was removed from " +
		"log.dirs before the broker could report their new location.",
	Why: "The controller can consider the replicas offline when the broker starts, and leave their partitions " +
		"without a leader. The records stay on disk.",
	Fix: "Keep the old directory in log.dirs for one more start of the broker.",
})

// UnreportedMovesCheck finds last in-sync replicas that the metadata still places in an absent
// directory. If the broker is unfenced before it has reported their new directory, the controller
// does not elect them (seen on 3.9.2).
var UnreportedMovesCheck = &check.Check{
	Subject:     "the replicas",
	Rules:       []*finding.Rule{directoryRemovedEarly},
	Needs:       facts.KindDirectories | facts.KindReplicas,
	Metadata:    check.AnyMetadata,
	BrokersOnly: true,
	EachNode:    checkUnreportedMoves,
}

// LostDirectoryCheck finds the partitions whose only replica was in a log directory that is
// absent, because it is not mounted, was emptied, or was removed from log.dirs. Without that
// directory, the partitions start again at offset 0 (seen on 3.9.2 and 4.3.1).
//
// checkLastReplicas covers the directory's partitions that have other replicas.
var LostDirectoryCheck = &check.Check{
	Subject:     "the replicas",
	Needs:       facts.KindDirectories | facts.KindReplicas,
	Wants:       facts.KindMetadataLog,
	BrokersOnly: true,
	// Formatting cannot be undone, even if the node then fails to start.
	IncludeFailed: true,
	FindsHazards:  true,
	NeedsLeaderIf: func(_ *check.Pass, n *check.Node) bool {
		return !n.Exits() && lacksRegisteredDirectory(n, n.Log.State.Image)
	},
	EachNode: checkLostDirectory,
}

func checkLostDirectory(p *check.Pass, n *check.Node) {
	// There is no elected or usable log if another problem will stop the node.
	metadata := cmp.Or(p.Metadata, n.Log.State.Image)
	if !mayGetDiskBack(n, metadata) {
		return
	}

	var partitions []string
	for topic, partition := range n.LocalPartitions(metadata) {
		if len(partition.Replicas) == 1 && mayHaveOnAbsentDisk(n, topic, &partition, metadata) {
			partitions = append(partitions, check.PartitionName(topic, &partition))
		}
	}
	if len(partitions) == 0 {
		return
	}

	f := replicadiff.LastReplica.At(finding.Place{File: n.File},
		"%s is missing the disk with the only replica of %s; is the disk mounted?",
		n.Title(), text.Count(len(partitions), "partition"))
	f = f.WithEvidence("partitions: " + text.JoinFirstTen(partitions))
	f.Why = "Without the disk, the partitions will start again at offset 0. Records that are written from then on " +
		"will disappear when the original disk is used again."
	fix := finding.Advice("Mount the disk, or add its directory to log.dirs again.")
	if emptyDirs := possibleMountPoints(n); len(emptyDirs) > 0 {
		f = f.WithEvidence("empty or missing log directories: " + text.JoinFirstTen(emptyDirs))
		fix = finding.Forbidf(finding.Format(n.NodeID), "Do not format the directory while the disk may come back.").
			Thenf("Mount the disk, or correct log.dirs.")
	} else {
		f = f.WithEvidence("a log directory that the broker has registered was emptied or is not in log.dirs")
	}
	f.Fix = fix.Casef("If the disk is permanently lost").Thenf("See 'kraftctl help lost-disk'.")
	p.Hazard(check.Hazard{Finding: noteRemoteData(p, f, partitions), Affected: partitions})
}

func checkUnreportedMoves(p *check.Pass, n *check.Node) {
	if n.Facts.MayHaveOtherDirectories || len(n.Offline) > 0 || !lacksRegisteredDirectory(n, p.Metadata) {
		return
	}

	var moved []string
	for topic, partition := range p.Metadata.Topics.All() {
		index := slices.Index(partition.Replicas, n.NodeID)
		isLastInSync := slices.Equal(partition.Candidates(), []int32{n.NodeID})
		if !isLastInSync || index < 0 || index >= len(partition.Directories) {
			continue
		}
		id := partition.Directories[index]
		name := check.PartitionName(topic, &partition)
		_, isPresent := n.FindReplica(name)
		if isPresent && !id.ReservedDirectory() && n.Facts.DirectoryWithID(id) == nil {
			moved = append(moved, name)
		}
	}
	if len(moved) > 0 {
		f := directoryRemovedEarly.At(n.Place("log.dirs"), "%s has %s that the metadata places in a removed directory",
			n.Title(), text.Count(len(moved), "replica"))
		p.Report(f.WithEvidence("partitions: " + text.JoinFirstTen(moved)))
	}
}

// possibleMountPoints returns the paths in log.dirs that are not formatted yet and that no
// broker has used.
func possibleMountPoints(n *check.Node) []string {
	var paths []string
	for _, dir := range n.DataDirectories() {
		if !dir.UsedByBroker && (dir.WillBeFormatted || dir.NeedsFormatting()) {
			paths = append(paths, dir.Path)
		}
	}
	return paths
}

// lacksRegisteredDirectory reports whether one of the log directories that the broker has
// registered is absent. Before metadata.version 3.7-IV2, brokers register none.
func lacksRegisteredDirectory(n *check.Node, metadata *image.Image) bool {
	registration := metadata.Brokers[n.NodeID]
	return registration != nil && !infer.HasDirectories(n, registration.Directories)
}

// mayGetDiskBack reports whether a log directory may be absent, and the operator has not yet given
// it up by formatting a replacement.
func mayGetDiskBack(n *check.Node, metadata *image.Image) bool {
	if n.Facts.MayHaveOtherDirectories {
		return false
	}
	isPlanned := func(dir *facts.Directory) bool { return dir.WillBeFormatted }
	if len(possibleMountPoints(n)) > 0 || slices.ContainsFunc(n.DataDirectories(), isPlanned) {
		return true
	}

	// A failed or foreign disk hides its ID, and Kafka does not recreate replicas next to one.
	if len(n.Offline) > 0 || n.IsFaulty(facts.KindDirectories) {
		return false
	}
	if !lacksRegisteredDirectory(n, metadata) {
		return false
	}
	for _, dir := range n.DataDirectories() {
		id := dir.Meta.Value.DirectoryID
		if id == nil || !slices.Contains(metadata.Brokers[n.NodeID].Directories, *id) {
			return false // an unregistered directory is the replacement, and one without an ID may be
		}
	}
	return true
}

// mayHaveOnAbsentDisk reports whether the broker's replica of a partition was in a log directory
// that is absent, but may come back.
func mayHaveOnAbsentDisk(n *check.Node, topic *image.Topic, partition *image.Partition, metadata *image.Image) bool {
	name := check.PartitionName(topic, partition)
	if _, isPresent := n.FindReplica(name); isPresent {
		return false
	}
	if !mayGetDiskBack(n, metadata) {
		return false
	}
	if !lostDirectoryOf(n, partition, metadata) {
		return false // the replica belongs in a directory that is present
	}
	return !isDeleting(n, name) // the metadata may be older than the deletion
}
