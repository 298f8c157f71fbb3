package replicas

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/diagnose/check/loadrules"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

var foreignDirectory = finding.Register(finding.Rule{
	Slug:     "foreign-directory",
	Severity: finding.Error,
	What: "A broker's log directory contains a subdirectory that is not a partition, such as lost+found, " +
		".snapshot or a manual copy.",
	Why: "A broker exits at startup if a log directory has a subdirectory that is not a partition. If the name " +
		"ends in a hyphen and a number, the broker instead renames the subdirectory to *-stray.",
	Fix: "Move the subdirectory out of the log directory. If log.dirs points to the root of a disk, move the " +
		"log directory to a subdirectory of the disk instead.",
	HelpTopic: "move-log-directory",
	Risky:     risky.MoveForeignDirectory,
})

var partitionFileDamaged = finding.Register(finding.Rule{
	Slug:     "partition-file-corrupt",
	Severity: finding.Error,
	What: "A partition's partition.metadata or leader-epoch-checkpoint file is empty or corrupt. This can " +
		"happen after a power failure.",
	Why: "The broker will exit when it loads the partition.",
	Fix: "Repair the file with the command that 'kraftctl preflight' prints.\nNever just rename or delete the " +
		"leader-epoch-checkpoint of a tiered partition, because Kafka then deletes its records in remote storage.",
})

// LoadLogsCheck finds the files and subdirectories that a broker cannot load. It follows
// kafka.log.LogManager.loadLogs, which runs after the broker has registered.
var LoadLogsCheck = &check.Check{
	Subject:     "the replicas",
	Needs:       facts.KindReplicas,
	Wants:       facts.KindDirectories | facts.KindMetadataLog,
	BrokersOnly: true,
	// The checks for hazards rely on the replicas having been read.
	FindsHazards:  true,
	NeedsLeaderIf: hasFileToRepairFromMetadata,
	EachNode:      checkLoadLogs,
}

// OfflineDirectoriesCheck predicts whether a broker survives the log directories that
// earlier checks found unusable.
var OfflineDirectoriesCheck = &check.Check{
	Subject:     "the replicas",
	Needs:       facts.KindDisks,
	Wants:       facts.KindDirectories | facts.KindReplicas,
	BrokersOnly: true,
	EachNode:    checkOfflineDirectories,
}

func checkLoadLogs(p *check.Pass, n *check.Node) {
	mayHaveDuplicates := n.MayHaveDuplicateReplicas()
	byPartition := map[string]check.StoredReplica{}
	for _, dir := range n.LoadedDirectories() {
		contents := dir.Contents.Value

		for _, name := range contents.ForeignDirectories {
			exitOnForeignDirectory(p, n, dir, name)
		}
		faultOf := func(file facts.BadFile) facts.FileFault { return file.Fault }
		for _, files := range sliceutil.GroupBy(contents.BadFiles, faultOf) {
			reportBadFiles(p, n, dir, files)
		}

		if !mayHaveDuplicates && !contents.Summary().HasNoSegment {
			continue // nothing below applies to any replica
		}
		var duplicates []duplicate
		for r := range contents.Replicas.All() {
			stored := check.StoredReplica{Replica: r, Dir: dir}
			if mayHaveDuplicates {
				// Kafka parses the number, so t-00 is the same partition as t-0.
				partition := metadata.PartitionName(r.Topic, r.Partition)
				if other, isDuplicate := byPartition[partition]; isDuplicate {
					duplicates = append(duplicates, duplicate{partition: partition, first: other, second: stored})
				}
				byPartition[partition] = stored
			}

			if !isMistakenForPartition(p, &r) {
				continue
			}
			if p.MayBeCopiedWhileRunning(n) {
				p.SkipCopiedFiles() // the files of a deleted topic may have vanished during the copy
			} else {
				p.Report(mistakenPartitionFinding(n, dir, r.Name))
			}
		}

		// Kafka exits at the first fault, so these precede the faults of the next directory.
		for _, similar := range sliceutil.GroupBy(duplicates, duplicate.kind) {
			exitOnDuplicatePartitions(p, n, similar)
		}
	}
}

// exitOnForeignDirectory reports a subdirectory of dir whose name is not that of a partition.
func exitOnForeignDirectory(p *check.Pass, n *check.Node, dir *facts.Directory, name string) {
	path := filepath.Join(dir.Path, name)
	f := foreignDirectory.At(finding.Place{File: path}, "subdirectory %s is not a partition directory", name)
	f.Fix = foreignDirectoryFix(n, dir, name)
	p.Exit(n, f, fmt.Sprintf("Found directory %s, '%s' is not in the form of topic-partition or "+
		"topic-partition.uniqueId-delete (if marked for deletion).", path, name))
}

// foreignDirectoryFix returns the fix for a subdirectory of dir that is not a partition.
func foreignDirectoryFix(n *check.Node, dir *facts.Directory, name string) finding.Fix {
	if slices.Contains(infer.OwnNestedLogDirs(n, dir), name) {
		return advice.CorrectLogDirFix(n, dir, name)
	}
	return foreignDirectory.FixGiven(risky.Observed{risky.DirectoryIsNotReplica: true})
}

func mistakenPartitionFinding(n *check.Node, dir *facts.Directory, name string) finding.Finding {
	path := filepath.Join(dir.Path, name)
	f := foreignDirectory.At(finding.Place{File: path}, "Kafka will mistake subdirectory %s for a partition", name)
	f.Why = "The name has the form TOPIC-PARTITION, but no such topic exists. The broker will " +
		"create a segment in the subdirectory and rename it to *-stray."
	f.Fix = foreignDirectoryFix(n, dir, name)
	return f
}

// isMistakenForPartition reports whether a directory only has the name of a partition, like
// backup-20260101 or ZooKeeper's version-2 (seen on 3.9.2 and 4.3.1).
func isMistakenForPartition(p *check.Pass, r *facts.Replica) bool {
	if !r.HasNoSegment {
		return false // it may hold records
	}
	if r.TopicID != clusterid.Zero {
		return false // Kafka wrote its partition.metadata
	}
	if p.Metadata == nil {
		return false // nothing shows that there is no such topic
	}
	return p.Metadata.Topics.ByName(r.Topic) == nil
}

// reportBadFiles records how Kafka reacts to files that it cannot load, which all have the same fault.
// An IOException takes the log directory offline, which checkOfflineDirectories reports later. Any
// other exception makes the broker exit.
func reportBadFiles(p *check.Pass, n *check.Node, dir *facts.Directory, files []facts.BadFile) {
	file := files[0]
	place := finding.Place{File: file.Path}
	paths := sliceutil.Map(files, func(other facts.BadFile) string { return other.Path })
	var others []string
	if len(files) > 1 {
		names := sliceutil.Map(paths[1:], func(path string) string {
			return strings.TrimPrefix(path, filepath.Clean(dir.Path)+"/")
		})
		others = []string{"also affected: " + text.JoinFirstTen(names)}
	}

	switch file.Fault {
	case facts.ReadFailed:
		n.Offline[dir.Path] = advice.OfflineFinding(file.Path, "cannot read "+describeFile(file),
			finding.Advice("Check dmesg for disk errors, and repair or replace the disk.")).
			WithEvidence(file.Error).WithEvidence(others...)
	case facts.CorruptCheckpoint:
		n.Offline[dir.Path] = advice.OfflineFinding(file.Path, describeFile(file)+" is corrupt",
			corruptCheckpointsFix(p, n, dir, paths)).WithEvidence(file.Error).WithEvidence(others...)
	case facts.CorruptTopicIDFile:
		n.Offline[dir.Path] = advice.OfflineFinding(file.Path, describeFile(file)+" is corrupt",
			advice.WriteTopicIDsFix(p, n, replicasOf(dir, files))).WithEvidence(file.Error).WithEvidence(others...)

	case facts.EmptyTopicIDFile:
		f := partitionFileDamaged.At(place, "partition.metadata is empty").WithEvidence(others...)
		f.Fix = advice.WriteTopicIDsFix(p, n, replicasOf(dir, files))
		p.Exit(n, f, `Cannot invoke "java.lang.CharSequence.length()" because "this.text" is null`)
	case facts.NonNumericLeaderEpoch:
		f := partitionFileDamaged.At(place, "%s is corrupt", describeFile(file)).WithEvidence(file.Error)
		f = f.WithEvidence(others...)
		f.Fix = corruptCheckpointsFix(p, n, dir, paths)
		p.Exit(n, f, "NumberFormatException")
		n.MarkFaulty(facts.KindReplicas)
	case facts.InvalidSegmentName:
		f, kafkaMessage := loadrules.DescribeForeignFile(file.Path)
		if len(files) > 1 {
			f.Fix = renameForeignFilesFix(paths)
		}
		p.Exit(n, f.WithEvidence(others...), kafkaMessage)
		n.MarkFaulty(facts.KindReplicas)
	case facts.MisnamedSegment:
		f := loadrules.ForeignSegment.At(place,
			"Kafka will mistake file %s for a log segment", filepath.Base(file.Path))
		f.Severity = finding.Warning // partitions.LastReplicasCheck reports the records that this hides
		f.Why = "The broker will create an empty segment at the offset in the file name. Existing records from that " +
			"offset on can become unreadable."
		f.Fix = renameForeignFilesFix(paths)
		p.Report(f.WithEvidence(others...))
	}
}

func renameForeignFilesFix(paths []string) finding.Fix {
	instruction := "Before you start the broker, rename the file so that Kafka ignores it."
	if len(paths) > 1 {
		instruction = "Before you start the broker, rename the files so that Kafka ignores them."
	}
	return finding.Advice(instruction).Run(finding.MoveAllAside(paths)).
		Risky(risky.RenameForeignFile, risky.Observed{risky.FileNameIsForeign: true})
}

// replicasOf returns the names and topics of the replicas that contain files.
func replicasOf(dir *facts.Directory, files []facts.BadFile) []check.StoredReplica {
	return sliceutil.Map(files, func(file facts.BadFile) check.StoredReplica {
		replica := facts.Replica{Name: filepath.Base(filepath.Dir(file.Path)), Topic: file.Topic}
		return check.StoredReplica{Replica: replica, Dir: dir}
	})
}

// describeFile returns a phrase such as "the leader-epoch-checkpoint of orders-1". A file that
// belongs to no partition is described by its name.
func describeFile(file facts.BadFile) string {
	name := filepath.Base(file.Path)
	if file.Topic == "" {
		return name
	}
	return "the " + name + " of " + filepath.Base(filepath.Dir(file.Path))
}

// hasFileToRepairFromMetadata reports whether the repair of a corrupt file depends on the current
// metadata: on a topic ID that the node's own log does not prove, or on the ISR of a tiered partition.
func hasFileToRepairFromMetadata(p *check.Pass, n *check.Node) bool {
	for _, dir := range n.DataDirectories() {
		if !dir.Contents.Known() {
			continue
		}
		for _, file := range dir.Contents.Value.BadFiles {
			lacksID := file.Fault == facts.CorruptTopicIDFile || file.Fault == facts.EmptyTopicIDFile
			isIDKnown := infer.IsOwnLogFlushed(n, dir) &&
				infer.TopicIDIn(n.Log.State.Image, file.Topic) != clusterid.Zero
			if _, isTiered := tieredReplicaOfEpochFile(p, dir, file.Path); isTiered || (lacksID && !isIDKnown) {
				return true
			}
		}
	}
	return false
}

func checkOfflineDirectories(p *check.Pass, n *check.Node) {
	var causes []finding.Finding
	for _, path := range n.LogDirs {
		if cause, isOffline := n.Offline[path]; isOffline {
			causes = append(causes, cause)
		}
	}

	if len(causes) == 0 {
		return
	}

	switch {
	case len(causes) == len(n.LogDirs):
		// The broker keeps going until its last directory fails.
		exitOnOfflineDirectories(p, n, causes,
			fmt.Sprintf("Shutdown broker because all log dirs in %s have failed", strings.Join(n.LogDirs, ", ")))
	case n.IsOffline(n.MetadataLogDir):
		exitOnOfflineDirectories(p, n, append([]finding.Finding{n.Offline[n.MetadataLogDir]}, causes...),
			fmt.Sprintf("Shutdown broker because the metadata log dir %s has failed", n.MetadataLogDir))
	default:
		for _, f := range causes {
			f.Severity = finding.Warning
			f.Why = "The broker will start without this log directory, and its replicas will be offline."
			p.Report(f)
		}
	}
}

// exitOnOfflineDirectories reports why each of a broker's failed log directories has failed.
func exitOnOfflineDirectories(p *check.Pass, n *check.Node, causes []finding.Finding, kafkaMessage string) {
	for _, f := range causes {
		p.Exit(n, f, kafkaMessage)
	}
	n.MarkFaulty(facts.KindReplicas)
}
