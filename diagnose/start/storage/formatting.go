package storage

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/diagnose/check/loadrules"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// RecoveryIsFinishedCheck finds the log directories of an interrupted 'kraftctl recover apply'.
var RecoveryIsFinishedCheck = &check.Check{
	Subject:       "the log directories",
	Needs:         facts.KindDirectories,
	FindsHazards:  true,
	IgnoresLeader: true, // only 'kraftctl recover apply' can finish the directory
	EachNode:      checkRecoveryIsFinished,
}

func checkRecoveryIsFinished(p *check.Pass, n *check.Node) {
	for _, dir := range n.Facts.Directories {
		if dir.Meta.Value.State != facts.Recovering {
			continue
		}
		f := loadrules.NotFormatted.At(finding.Place{File: dir.Path},
			"the log directory is part of an unfinished recovery")
		f = f.WithEvidence(dir.Meta.Value.Error)
		f.Fix = finding.Advice("Run the same 'kraftctl recover apply' command again.")
		p.Hazard(check.Hazard{Finding: f, Remedy: check.FixOnly})
		p.Exit(n, f, "")
		n.MarkFaulty(check.DiskFacts)
	}
}

// FormattingCheck predicts an exit if a meta.properties file is missing or unusable. It
// follows kafka.server.KafkaRaftServer.initializeLogDirs.
var FormattingCheck = &check.Check{
	Subject:      "the log directories",
	Needs:        facts.KindDirectories,
	FindsHazards: true,
	EachNode:     checkFormatting,
}

func checkFormatting(p *check.Pass, n *check.Node) {
	if n.FormatsItself() {
		checkZooKeeperDirectories(p, n)
		return
	}

	hasAnyFile := slices.ContainsFunc(n.Facts.Directories, func(dir *facts.Directory) bool {
		return dir.Meta.Value.State != facts.Unformatted
	})
	if !hasAnyFile && len(n.Facts.Directories) > 0 {
		// No other directory can be formatted before these are repaired.
		dir := n.MetadataDirectory()
		if unidentified := unidentifiedDirectories(n); len(unidentified) > 0 {
			dir = unidentified[0]
		}
		exitUnformatted(p, n, dir, "No readable meta.properties files found.")
		return
	}

	for _, dir := range n.Facts.Directories {
		checkMetaProperties(p, n, dir)
	}
}

// checkZooKeeperDirectories is [FormattingCheck] for a ZooKeeper broker, which writes a missing
// meta.properties itself, and completes a file that lacks an ID.
func checkZooKeeperDirectories(p *check.Pass, n *check.Node) {
	for _, dir := range n.Facts.Directories {
		switch state := dir.Meta.Value.State; {
		case state == facts.Unreadable:
			checkMetaProperties(p, n, dir)
		case state == facts.Unformatted && !dir.HasData:
			f := loadrules.NotFormatted.At(finding.Place{File: dir.Path},
				"the log directory of this ZooKeeper broker is missing or empty")
			f.Severity = finding.Warning
			f.Why = "A ZooKeeper broker needs no formatting, so it will start without any replicas that were in " +
				"this directory."
			f.Fix = finding.Advice("If the broker or the disk is not new, mount the disk, or correct the path in " +
				"the configuration file.")
			p.Report(f)
		}
	}
	checkZooKeeperMetaVersion(p, n)
}

// checkZooKeeperMetaVersion predicts the exit of a ZooKeeper broker on a disk that was formatted for KRaft,
// for example during a migration that was then rolled back (KAFKA-20762).
func checkZooKeeperMetaVersion(p *check.Pass, n *check.Node) {
	// Since Kafka 3.7, KafkaServer.startup accepts version 1 while the migration is enabled.
	if !n.IsPlainZooKeeperBroker() && n.Version >= release.V3_7 {
		return
	}

	var files []string
	hasOwnID := true
	for _, dir := range n.DataDirectories() { // the broker does not read a separate metadata.log.dir
		meta := dir.Meta.Value
		if meta.State == facts.Formatted && !meta.IsFromZooKeeper {
			files = append(files, metaprops.FileIn(dir.Path))
			hasOwnID = hasOwnID && (n.NodeID < 0 || meta.HasNodeID(n.NodeID))
		}
	}
	if len(files) == 0 {
		return
	}

	f := loadrules.MetaProperties.At(finding.Place{File: files[0]},
		"the log directory was formatted for KRaft, but the broker is configured for ZooKeeper")
	f = f.WithEvidence("meta.properties has version=1, and ZooKeeper mode requires version=0")
	convert := finding.NewCommand("sed", "-i.kraft", "-e", "s/^version=1/version=0/", "-e", "s/^node.id=/broker.id=/")
	f.Fix = finding.Casef("If the broker was formatted during a migration that you are rolling back").
		Thenf("As the user that runs Kafka, convert meta.properties to version 0.").Run(convert.With(files...)).
		Risky(risky.ConvertMetaProperties, risky.Observed{risky.DiskHasBrokerID: hasOwnID}).
		Casef("If the cluster runs in KRaft mode").
		Thenf("Restore the broker's KRaft configuration, which has process.roles.")
	p.Exit(n, f, "Found unexpected version in "+files[0])
}

// checkMetaProperties checks the meta.properties file of one log directory.
func checkMetaProperties(p *check.Pass, n *check.Node, dir *facts.Directory) {
	meta := dir.Meta.Value
	file := metaprops.FileIn(dir.Path)
	hasReservedID := meta.DirectoryID != nil && meta.DirectoryID.ReservedDirectory()

	switch {
	case meta.State == facts.Unformatted:
		exitUnformatted(p, n, dir, fmt.Sprintf(
			"No `meta.properties` found in %s (have you run `kafka-storage.sh` to format the directory?)",
			dir.Path))

	case meta.State == facts.Recovering:
		// checkRecoveryIsFinished has reported the directory.

	case meta.State == facts.Unreadable:
		f := damagedMetaFinding(p, n, dir, "cannot read meta.properties").WithEvidence(meta.Error)
		if dir.Path == n.MetadataLogDir {
			exitOnMetaProperties(p, n, f, "Error while reading meta.properties file "+file)
			return
		}
		n.Offline[dir.Path] = f
		f.Severity = finding.Warning
		f.Why = "Kafka will treat the log directory as failed and start without its replicas."
		p.Report(f)

	case meta.NodeID == nil:
		f := damagedMetaFinding(p, n, dir, "meta.properties has no node ID")
		exitOnMetaProperties(p, n, f, "Error: node ID not found in "+dir.Path)

	case !meta.HasClusterID():
		f := damagedMetaFinding(p, n, dir, "meta.properties has no cluster ID")
		exitOnMetaProperties(p, n, f, "Error: cluster ID not found in "+dir.Path)

	case hasReservedID && release.DirectoryIDs.Contains(n.Version):
		f := damagedMetaFinding(p, n, dir, "meta.properties has a directory.id that Kafka reserves for internal use")
		exitOnMetaProperties(p, n, f,
			fmt.Sprintf("Invalid reserved directory ID %s found in %s", meta.DirectoryID, dir.Path))
	}
}

// exitOnMetaProperties records an exit because of a missing or unusable meta.properties. The
// directory then has no ID that could be compared with the metadata.
func exitOnMetaProperties(p *check.Pass, n *check.Node, f finding.Finding, kafkaMessage string) {
	p.Exit(n, advice.UnlessLogIsLost(n, f), kafkaMessage)
	n.MarkFaulty(facts.KindDirectories)
}

// damagedMetaFinding describes an unusable meta.properties file, and how to recreate it.
func damagedMetaFinding(p *check.Pass, n *check.Node, dir *facts.Directory, message string) finding.Finding {
	file := metaprops.FileIn(dir.Path)
	f := loadrules.MetaProperties.At(finding.Place{File: file}, "%s", message)
	f.Fix = recreateMetaFix(p, n, dir, "Rename meta.properties and recreate it", finding.MoveAside(file))
	return withEncodingFault(f, dir)
}

// withEncodingFault adds the character that Kafka misreads in the meta.properties of dir, if there is one.
func withEncodingFault(f finding.Finding, dir *facts.Directory) finding.Finding {
	if fault := dir.Meta.Value.EncodingFault; fault != "" {
		return f.WithEvidence(fault)
	}
	return f
}

// recreateMetaFix returns the fix that gives dir a new meta.properties. action starts the
// sentence, and rename is the command that moves the old file aside, if there is one.
func recreateMetaFix(
	p *check.Pass, n *check.Node, dir *facts.Directory, action string, rename finding.Command,
) finding.Fix {
	if slices.Contains(unidentifiedDirectories(n), dir) {
		return writeMetaFix(p, n, dir, rename)
	}

	// "auto" takes the cluster ID from another log directory or from a running controller. The
	// only controller cannot ask itself, and the metadata log does not record the ID.
	hasIDElsewhere := slices.ContainsFunc(n.Facts.Directories, func(other *facts.Directory) bool {
		return other != dir && other.Meta.Value.HasClusterID()
	})
	hasNoPeerToQuery := n.IsOnlyVoter() || n.IsOnlyController()

	// ensure identifies the directory by the topic IDs of its replicas.
	var fix finding.Fix
	if replicas := infer.ReplicasWithoutTopicID(n); n.IsOnlyVoter() && len(replicas) > 0 {
		fix = advice.WriteTopicIDsFix(p, n, replicas)
	}

	clusterID := advice.AutoClusterID
	if hasNoPeerToQuery && !hasIDElsewhere {
		clusterID = advice.ClusterIDPlaceholder
		fix = fix.Thenf("Replace CLUSTER_ID with the cluster's ID, which is in the meta.properties of " +
			"any broker and in old server logs.")
	}
	if needsLeaderToRecreateMeta(p, n, dir) && !p.Cluster.LiveMetadata.Known() {
		fix = fix.Thenf("Start the other controllers first if they are stopped, because the next command compares " +
			"the metadata log with the quorum leader's log.").Does(finding.StartOthers(n.NodeID)).
			See(UnidentifiedLog.HelpTopic)
	}
	recreate := advice.EnsureCommand(n, clusterID, n.Version.String(), joinFlags(n)...)
	return fix.Thenf("%s (existing data is kept).", action).Run(finding.Sequence(rename, recreate)).
		Does(finding.Format(n.NodeID)).
		Risky(risky.RecreateMetaProperties, risky.Observed{risky.MetaPropertiesIsLost: !dir.Meta.Value.ReadFailed})
}

// needsLeaderToRecreateMeta reports whether ensure gives dir a meta.properties only after a comparison
// with the quorum leader's log; see [LogOriginCheck].
func needsLeaderToRecreateMeta(p *check.Pass, n *check.Node, dir *facts.Directory) bool {
	if dir.Path != n.MetadataLogDir {
		return false
	}
	if !n.HasMetadataRecords() {
		return false // an empty log cannot bring a foreign history
	}
	return infer.HasPeers(p, n)
}

// unidentifiedDirectories returns the directories that have replicas, if the node has no metadata log
// that could show whose they are. ensure does not give such a directory a meta.properties.
func unidentifiedDirectories(n *check.Node) []*facts.Directory {
	if !n.Facts.HasNoMetadataRecords() {
		return nil
	}
	if infer.MayHaveLogElsewhere(n) {
		return nil
	}
	if n.FormatsItself() {
		return nil // a ZooKeeper broker has no metadata log, and writes its own meta.properties
	}
	return sliceutil.Filter(n.Facts.Directories, func(dir *facts.Directory) bool {
		return dir.Contents.Known() && dir.Contents.Value.Replicas.Len() > 0
	})
}

// writeMetaFix is [recreateMetaFix] for one of the [unidentifiedDirectories]. Only the operator can vouch for
// the disk, and only the quorum leader knows its directory ID.
func writeMetaFix(p *check.Pass, n *check.Node, dir *facts.Directory, rename finding.Command) finding.Fix {
	if n.IsOnlyVoter() {
		return advice.RecoverLostLogsFix(p, []int32{n.NodeID})
	}
	if n.NodeID < 0 {
		return finding.Advice("Run 'kraftctl doctor' with the node's configuration file, which has the node ID.")
	}

	fix := finding.Fixf("Check that %s is a disk of %s, because the node has no metadata log that could confirm that.",
		dir.Path, n.Title())
	if !p.Cluster.LiveMetadata.Known() {
		return fix.Thenf("Start the controllers that still have their metadata logs.").
			Does(finding.StartOthers(n.NodeID)).Then(advice.AskLeaderFix(p, n))
	}

	clusterID := advice.KnownClusterID(p, n)
	if clusterID == advice.ClusterIDPlaceholder {
		fix = fix.Thenf("Replace CLUSTER_ID with the cluster's ID, which is in the meta.properties of any other node.")
	}
	lines := []string{"version=1", "cluster.id=" + clusterID, fmt.Sprintf("node.id=%d", n.NodeID)}
	directoryID, hasID := formerDirectoryID(p.Cluster.LiveMetadata.Value.Image, n, dir)
	if hasID {
		lines = append(lines, "directory.id="+directoryID.String())
	}
	write := finding.NewCommand("printf", `%s\n`).With(lines...).WriteTo(metaprops.FileIn(dir.Path))
	compare := advice.EnsureCommand(n, advice.AutoClusterID, n.Version.String(), joinFlags(n)...)

	fix = fix.Thenf("As the user that runs Kafka, write a new meta.properties.").Run(finding.Sequence(rename, write)).
		Does(finding.Format(n.NodeID)).
		Thenf("Compare the replicas with the cluster metadata, and start the node only if this command succeeds.").
		Run(compare).Does(finding.Format(n.NodeID))
	if !hasID {
		// A partition whose last in-sync replica is in the directory then has no leader (seen on 3.9.2).
		fix = fix.Thenf("After the start, run 'kraftctl doctor', because Kafka treats the directory as a new disk.")
	}
	isLost := !dir.Meta.Value.ReadFailed
	return fix.Risky(risky.RecreateMetaProperties, risky.Observed{risky.MetaPropertiesIsLost: isLost})
}

// formerDirectoryID returns the directory ID that metadata records for the replicas in dir, if there is
// exactly one that no other directory has. The ID of a voter is never returned, because a voter without its
// metadata log could help to elect a leader that lacks committed records.
func formerDirectoryID(metadata *image.Image, n *check.Node, dir *facts.Directory) (clusterid.ID, bool) {
	var ids []clusterid.ID
	for r := range dir.Contents.Value.Replicas.All() {
		partition, _ := metadata.Topics.ByID(r.TopicID).Partition(r.Partition)
		i := slices.Index(partition.Replicas, n.NodeID)
		if i < 0 || i >= len(partition.Directories) {
			continue
		}
		id := partition.Directories[i]
		if id.ReservedDirectory() {
			continue // the replica is not assigned to a directory
		}
		if n.Facts.DirectoryWithID(id) != nil {
			continue // Kafka rejects two directories with the same ID
		}
		if !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	if len(ids) != 1 {
		return clusterid.Zero, false
	}
	voter := metadata.Voters[n.NodeID]
	if voter == nil {
		return ids[0], true
	}
	if dir.Path == n.MetadataLogDir {
		return clusterid.Zero, false // the ID of this directory identifies the voter
	}
	if voter.Directory == ids[0] {
		return clusterid.Zero, false // the directory held the voter's metadata log
	}
	return ids[0], true
}

// exitUnformatted records that a node will exit because dir has no meta.properties.
func exitUnformatted(p *check.Pass, n *check.Node, dir *facts.Directory, kafkaMessage string) {
	// If an earlier problem already stops the node, formatting would not let it start.
	if n.Outcome == check.Starts {
		n.IsUnformatted = true
	}
	exitOnMetaProperties(p, n, unformattedFinding(p, n, dir), kafkaMessage)
}

// unformattedFinding describes a directory without meta.properties. The fix depends on
// whether the directory exists and has data.
func unformattedFinding(p *check.Pass, n *check.Node, dir *facts.Directory) finding.Finding {
	place := finding.Place{File: dir.Path}
	formatDisk := formatEmptyDiskFix(p, n, dir)
	nested := infer.OwnNestedLogDirs(n, dir)
	misreading, isMisread := n.MisreadDirectory(dir.Path)

	var f finding.Finding
	switch {
	case isMisread && !dir.HasData:
		f = misreadDirectoryFinding(n, dir, misreading)
	case len(nested) > 0 && !dir.HasMetadataLog:
		f = loadrules.NotFormatted.At(place, "the log directory is not formatted, but its subdirectory %s is",
			nested[0])
		f.Fix = advice.CorrectLogDirFix(n, dir, nested[0])
	case dir.Absent:
		f = loadrules.NotFormatted.At(place,
			"the log directory does not exist; the disk is not mounted or the path has changed")
		f.Fix = finding.Fixf("Mount the disk, or correct the path in the configuration file.").Then(formatDisk)
	case dir.HasData:
		f = loadrules.NotFormatted.At(place, "the log directory contains data but no meta.properties")
		f.Fix = recreateMetaFix(p, n, dir, "Recreate meta.properties", finding.Command{})
	default:
		f = loadrules.NotFormatted.At(place, "the log directory is empty; the disk is not mounted or not formatted yet")
		f.Fix = finding.Fixf("Mount the disk.").Then(formatDisk)
	}
	return f
}
