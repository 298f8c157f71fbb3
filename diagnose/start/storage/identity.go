package storage

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// DiskOwnersCheck compares the cluster IDs of the log directories that were passed
// without a configuration file, and reports an ID that only one node has. If every ID has
// several nodes, the machine simply hosts several clusters.
var DiskOwnersCheck = &check.Check{
	Subject: "the cluster IDs of the log directories",
	Needs:   facts.KindDiskOwners,
	Cluster: checkDiskOwners,
}

// DirectoryOwnersCheck finds log directories of another cluster or node.
//
// A directory of another cluster or node must be reported even if another directory
// cannot be read, so this check does not need facts.KindDirectories.
var DirectoryOwnersCheck = &check.Check{
	Subject:       "the log directories",
	Rules:         []*finding.Rule{&rules.ClusterIDDiffers.Rule, &rules.MetaNodeIDDiffers.Rule},
	Needs:         facts.KindDisks,
	Wants:         facts.KindDirectories,
	FindsHazards:  true,
	IncludeFailed: true,
	IgnoresLeader: true, // it compares the disk with the node's own configuration
	EachNode:      checkDirectoryOwners,
}

// DirectoryIDsCheck finds directories that are copies of each other (KIP-858).
var DirectoryIDsCheck = &check.Check{
	Subject:  "the log directories",
	Needs:    facts.KindDirectories,
	Wants:    facts.KindVersion,
	EachNode: checkDirectoryIDs,
}

// checkDirectoryOwners compares each meta.properties with the configuration and with the
// node's other directories (MetaPropertiesEnsemble.verify).
func checkDirectoryOwners(p *check.Pass, n *check.Node) {
	expected := expectedOwner(p.Cluster, n.Facts)
	for _, dir := range n.Facts.Directories {
		comparison := identity.Compare(dir.Meta.Value.Owner(), expected)
		if comparison.IsOtherCluster {
			rejectOtherCluster(p, n, dir)
		}
		if comparison.IsOtherNode {
			rejectOtherNode(p, n, dir)
		}
	}
}

// expectedOwner returns the IDs that each log directory of a node must have: node.id, and
// --cluster-id, the ID of the node's image or else the ID that prevails among the directories.
func expectedOwner(cluster *facts.Cluster, n *facts.Node) identity.Owner {
	expected := identity.Node(cluster.ExpectedClusterID(n), n.Settings().NodeID)
	if stored := storedClusterIDs(n); expected.ClusterID == nil && len(stored) > 0 {
		expected.ClusterID = new(stored.Prevailing())
	}
	return expected
}

// HasVerifiedDisks reports whether every directory was seen to belong to the intended
// cluster and node, and the metadata log exists.
func HasVerifiedDisks(cluster *facts.Cluster, n *facts.Node) bool {
	expected := expectedOwner(cluster, n)
	for _, dir := range n.Directories {
		if !dir.Meta.Known() {
			return false
		}
		if dir.WillBeFormatted {
			return false // its IDs come from the plan, and not from the disk
		}
		if !identity.Compare(dir.Meta.Value.Owner(), expected).IsConfirmed {
			return false
		}
	}
	metadataDir := n.Directory(n.Settings().MetadataLogDir)
	return metadataDir != nil && metadataDir.HasMetadataLog
}

// rejectOtherCluster reports a directory whose cluster ID differs from --cluster-id or, if that
// flag is not set, from the node's other directories.
func rejectOtherCluster(p *check.Pass, n *check.Node, dir *facts.Directory) {
	meta := dir.Meta.Value
	place := finding.Place{File: metaprops.FileIn(dir.Path)}

	if expected := p.Cluster.Intent.ClusterID; expected != "" {
		f := rules.ClusterIDDiffers.Finding(place, "the log directory belongs to another cluster")
		f = f.WithEvidence(fmt.Sprintf("the directory has cluster ID %s, but --cluster-id is %s",
			identity.ShowClusterID(meta.ClusterID), expected))
		f = withEncodingFault(f, dir)
		f.Why = "The node would not join the intended cluster."
		f.Fix = finding.Fixf("Check the IDs on disk.").
			Run(finding.NewCommand("kraftctl", "info", "-c", n.ConfigArgument())).
			Thenf("Mount the correct disk, or correct --cluster-id or log.dirs.")
		if meta.EmptyClusterID {
			f.Message = "the log directory has an empty cluster ID"
			f.Fix = f.Fix.Casef("If the node was deliberately formatted with an empty cluster ID").
				Thenf("Pass --cluster-id auto to keep that ID.")
		}
		f.Fix = withFormatAgain(p, f.Fix, expected, n)
		rejectForeignDirectory(p, n, advice.ExplainZooKeeperDisk(p, n, f), "")
		return
	}

	if n.Facts.ImageClusterID != "" {
		rejectForeignDirectory(p, n, imageClusterIDFinding(n, dir), "")
		return
	}

	stored := storedClusterIDs(n.Facts)
	f := rules.ClusterIDDiffers.Finding(place, "the log directories of %s have different cluster IDs", n.Title())
	f = f.WithEvidence(fmt.Sprintf("%s has cluster ID %s, but another log directory has %s",
		dir.Path, identity.ShowClusterID(meta.ClusterID), stored.Prevailing()))
	f = withEncodingFault(f, dir)
	f.Fix = replaceDirectoryFix(n, dir)
	f = advice.ExplainZooKeeperDisk(p, n, f)

	// Kafka expects the ID of the first directory, even if that is the odd one out.
	rejected, _ := sliceutil.Find(stored, func(c identity.Claim[string]) bool {
		return !identity.SameCluster(c.Value, stored[0].Value)
	})
	rejectForeignDirectory(p, n, f, fmt.Sprintf("Invalid cluster.id in: %s. Expected %s, but read %s",
		metaprops.FileIn(rejected.Origin), stored[0].Value, rejected.Value))
}

// imageClusterIDFinding describes a directory that has another cluster ID than the node's image uses.
func imageClusterIDFinding(n *check.Node, dir *facts.Directory) finding.Finding {
	stored := identity.ShowClusterID(dir.Meta.Value.ClusterID)
	f := rules.ClusterIDDiffers.Finding(finding.Place{File: metaprops.FileIn(dir.Path)},
		"the cluster ID of the log directory does not match CLUSTER_ID")
	f = f.WithEvidence(fmt.Sprintf("the directory has cluster ID %s, but the image will use %s",
		stored, n.Facts.ImageClusterID))
	f.Why = "The image runs 'kafka-storage format' at every start, and will exit because the IDs differ."
	f.Fix = finding.Casef("If the disk belongs to this node").Thenf("Set CLUSTER_ID to %s.", stored).
		Casef("If the disk belongs to another cluster").Thenf("Mount the correct disk, or correct log.dirs.")
	return f
}

// replaceDirectoryFix returns the advice for a directory that does not belong with the node's others.
func replaceDirectoryFix(n *check.Node, dir *facts.Directory) finding.Fix {
	return finding.Fixf("Mount the disk of %s at %s, or correct that path in the configuration.", n.Title(), dir.Path).
		Thenf("Check the log directories again.").Run(finding.NewCommand("kraftctl", "preflight", n.ConfigArgument()))
}

func checkDiskOwners(p *check.Pass) {
	var stated identity.Claims[string]
	for _, owner := range p.Cluster.DiskOwners {
		stated = append(stated, identity.Claim[string]{Value: owner.ClusterID, Origin: owner.Directory})
	}

	var suspects []string
	clusterOf := func(owner facts.DiskOwner) string { return owner.ClusterID }
	for _, owners := range sliceutil.GroupBy(p.Cluster.DiskOwners, clusterOf) {
		if !slices.ContainsFunc(owners, func(o facts.DiskOwner) bool { return o.NodeID != owners[0].NodeID }) {
			suspects = append(suspects, owners[0].Directory)
		}
	}
	if !stated.Disagree() || len(suspects) == 0 {
		return
	}

	f := rules.ClusterIDDiffers.Finding(finding.Place{File: slices.Min(suspects)},
		"the log directories have different cluster IDs")
	f.Fix = finding.Forbidf(finding.Format(), "Do not format the disks.").
		Thenf("If these directories should belong to one cluster, find the disk that belongs to another " +
			"cluster, and mount the correct disk in its place.").
		Thenf("If the nodes of a new cluster were each formatted with their own ID, run 'kraftctl preflight' " +
			"with their configuration files instead.")
	p.Report(f.WithEvidence(stated.Evidence("cluster ID")...))
}

// rejectOtherNode reports a directory whose node ID differs from node.id.
func rejectOtherNode(p *check.Pass, n *check.Node, dir *facts.Directory) {
	stored := dir.Meta.Value.NodeID
	file := metaprops.FileIn(dir.Path)
	f := rules.MetaNodeIDDiffers.Finding(finding.Place{File: file},
		"the log directory belongs to node %d, but %s has node.id=%d", *stored, n.File, n.NodeID)
	f.Fix = finding.Fixf("Mount the disk of node %d, or correct node.id if no other host has node.id=%d.",
		n.NodeID, *stored).
		Casef("If Kafka is started with --override node.id=%d", *stored).
		Thenf("Pass --set node.id=%d to kraftctl.", *stored)

	// Another node.id would only move the fault to another directory, or duplicate a node's ID.
	ownsID := func(other *check.Node) bool {
		ids := storedNodeIDs(other.Facts)
		return other.NodeID == *stored && (len(ids) == 0 || ids.Prevailing() == *stored)
	}
	if ids := storedNodeIDs(n.Facts); ids.Disagree() {
		f = f.WithEvidence(ids.Evidence("node ID")...)
		f.Fix = replaceDirectoryFix(n, dir)
	} else if slices.ContainsFunc(p.AllNodes, ownsID) {
		f.Fix = replaceDirectoryFix(n, dir)
	}
	f.Fix = withCloneOption(p, f.Fix, n, dir)
	rejectForeignDirectory(p, n, f, fmt.Sprintf("Stored node id %d doesn't match previous node id %d in %s.",
		*stored, n.NodeID, file))
}

// rejectForeignDirectory records that a node will exit, and that ensure must not start it
// even with an override.
func rejectForeignDirectory(p *check.Pass, n *check.Node, f finding.Finding, kafkaMessage string) {
	p.Hazard(check.Hazard{Finding: f, Remedy: check.FixOnly})
	p.Exit(n, f, kafkaMessage)
	n.MarkFaulty(check.DiskFacts)
}

func checkDirectoryIDs(p *check.Pass, n *check.Node) {
	if p.Version < release.V3_7 {
		return
	}

	byID := map[clusterid.ID]*facts.Directory{}
	for _, dir := range n.Facts.Directories {
		id := dir.Meta.Value.DirectoryID
		if id == nil {
			continue
		}
		if other, isTaken := byID[*id]; isTaken {
			place := finding.Place{File: metaprops.FileIn(dir.Path)}
			f := rules.DirectoryIDDuplicate.Finding(place,
				"directory.id=%s is also used by log directory %s", id, other.Path)
			f.Fix = n.ForbidStart().Then(duplicateDirectoryFix(p, n, other, dir))
			p.Exit(n, f, fmt.Sprintf("Duplicate directory ID %s found. It was the ID of %s, but also of %s",
				id, dir.Path, other.Path))
			n.MarkFaulty(facts.KindReplicas) // a cloned disk has every replica twice
		}
		byID[*id] = dir
	}
}

// duplicateDirectoryFix returns the fix for two directories with the same ID. If one of them has no data,
// only its meta.properties was copied.
func duplicateDirectoryFix(p *check.Pass, n *check.Node, first, second *facts.Directory) finding.Fix {
	for _, dir := range []*facts.Directory{second, first} {
		if !dir.HasData && dir.Path != n.MetadataLogDir {
			rename := finding.MoveAsideAs(metaprops.FileIn(dir.Path), ".old")
			return recreateMetaFix(p, n, dir, "Rename the copied meta.properties and recreate it", rename)
		}
	}
	return finding.Casef("If a disk was cloned").Thenf("List only the original or only the clone in log.dirs.").
		Casef("If only meta.properties was copied").
		Thenf("Rename the copy, then run 'kraftctl preflight' to see how to recreate the file.").
		Risky(risky.RecreateMetaProperties, risky.Observed{risky.MetaPropertiesIsLost: true})
}

// HasForeignDirectory reports whether one of the nodes has a log directory that belongs to
// another cluster or node.
func HasForeignDirectory(cluster *facts.Cluster) bool {
	p := check.NewPass(cluster)
	for _, n := range p.Nodes {
		checkDirectoryOwners(p, n)
	}
	return len(p.Hazards) > 0
}
