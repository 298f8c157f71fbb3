// This file lists the procedures for the metadata log, the identity of a node, and the voters.

package risky

// RenameForeignFile renames a file such as dump.log in the directory of a partition.
var RenameForeignFile = &Procedure{
	Name:     "rename-foreign-file",
	Action:   "Rename a file that Kafka mistakes for one of a partition's own files.",
	ReliesOn: []*Fact{FileNameIsForeign},
}

// RenameQuorumState discards a node's record of the last election.
var RenameQuorumState = &Procedure{
	Name: "rename-corrupt-quorum-state",
	Action: "Let the other controllers elect a leader, if there are any. Then rename the node's corrupt " +
		"quorum-state file, and start the node.",
	ReliesOn: []*Fact{MetadataFileIsCorrupt},
}

// RenameMetadataEpochs applies only to the metadata log, which is never tiered.
var RenameMetadataEpochs = &Procedure{
	Name:     "rename-metadata-epoch-checkpoint",
	Action:   "Rename the corrupt leader-epoch-checkpoint of the metadata log, so that Kafka rebuilds the file.",
	ReliesOn: []*Fact{MetadataFileIsCorrupt},
}

// RenameMetadataTopicID applies only to the metadata log, whose topic ID is a constant.
var RenameMetadataTopicID = &Procedure{
	Name:     "rename-metadata-topic-id-file",
	Action:   "Rename the corrupt partition.metadata of the metadata log, so that Kafka recreates the file.",
	ReliesOn: []*Fact{MetadataFileIsCorrupt},
}

// RenameBootstrapCheckpoint discards the records with which a new cluster would start.
var RenameBootstrapCheckpoint = &Procedure{
	Name:     "rename-bootstrap-checkpoint",
	Action:   "Rename a bootstrap.checkpoint that is corrupt, or that the Kafka version cannot read.",
	ReliesOn: []*Fact{BootstrapRecordsAreUnused},
}

// RenameCoveredSegments keeps Kafka from discarding the records after a snapshot.
var RenameCoveredSegments = &Procedure{
	Name:     "rename-covered-segments",
	Action:   "Rename the segments of the only voter's metadata log, up to and including a corrupt segment.",
	ReliesOn: []*Fact{SnapshotCoversSegments},
}

// MoveCorruptSnapshot makes a node load an older snapshot, or replay its whole log.
var MoveCorruptSnapshot = &Procedure{
	Name:     "move-corrupt-snapshot",
	Action:   "Move aside a metadata snapshot that is corrupt, or that contradicts the log.",
	ReliesOn: []*Fact{SegmentsCoverSnapshot},
}

// StartCompleteVoters is the advice that it is safe to start some voters.
var StartCompleteVoters = &Procedure{
	Name: "start-complete-voters",
	Action: "Start the voters that have complete metadata logs. Start any other voter only after a leader " +
		"has been elected.",
	ReliesOn: []*Fact{ElectionKeepsRecords},
}

// RefetchMetadataLog replaces a node's metadata log without losing a topic.
var RefetchMetadataLog = &Procedure{
	Name:     "refetch-metadata-log",
	Action:   "Move a stopped node's metadata log aside, so that the node fetches the log of the quorum leader.",
	ReliesOn: []*Fact{LeaderHasNodeHistory, LeaderSnapshotHasReplicas},
}

// CopyLeaderMetadataLog replaces the metadata log of a broker that cannot safely fetch it.
var CopyLeaderMetadataLog = &Procedure{
	Name:     "copy-leader-metadata-log",
	Action:   "Move a stopped node's metadata log aside, and install a copy of the leader's segments and snapshots.",
	ReliesOn: []*Fact{LeaderHasNodeHistory},
}

// SetUnusedMetadataLogAside lets a node use a disk again that once had its metadata log.
var SetUnusedMetadataLogAside = &Procedure{
	Name:     "set-unused-metadata-log-aside",
	Action:   "Rename the one of a node's two metadata logs that the node did not use in its last run.",
	ReliesOn: []*Fact{OtherVotersHaveMetadata},
}

// DiscardDivergedLog ends a split brain, and loses the changes of one side.
var DiscardDivergedLog = &Procedure{
	Name: "discard-diverged-metadata-log",
	Action: "If you accept the loss of the changes that only one side of a split brain has, move the metadata " +
		"logs of that side's controllers and brokers aside. Give a broker a copy of the leader's log unless the " +
		"leader's newest snapshot has all of its replicas.",
	ReliesOn: []*Fact{DivergedTopicsAreKnown},
}

// RestoreOldVoters undoes a change of a static quorum.
var RestoreOldVoters = &Procedure{
	Name: "restore-old-voters",
	Action: "If the new voters have never elected a leader, or you have discarded their logs, restore the " +
		"previous controller.quorum.voters. Then start new voters one at a time.",
	ReliesOn: []*Fact{NewVotersHaveNoLeader},
}

// AcceptNewVoters completes a change of a static quorum.
var AcceptNewVoters = &Procedure{
	Name:     "accept-new-voters",
	Action:   "Keep the new controller.quorum.voters, and move the quorum-state file with the old voters aside.",
	ReliesOn: []*Fact{LeaderHasNodeHistory},
}

// AddVoter also replaces a voter whose disk is new.
var AddVoter = &Procedure{
	Name:     "add-voter",
	Action:   "Make a running controller a voter with 'kraftctl quorum add-controller'.",
	ReliesOn: []*Fact{QuorumIsDynamic},
}

// RemoveVoter shrinks a dynamic quorum.
var RemoveVoter = &Procedure{
	Name: "remove-voter",
	Action: "If a controller has been removed permanently, remove its vote with " +
		"'kraftctl quorum remove-controller'.",
	ReliesOn: []*Fact{QuorumIsDynamic},
}

// RecreateMetaProperties restores the identity of a log directory that has data.
var RecreateMetaProperties = &Procedure{
	Name:     "recreate-meta-properties",
	Action:   "Rename a corrupt or copied meta.properties, if there is one, and recreate the file.",
	ReliesOn: []*Fact{MetaPropertiesIsLost},
}

// ConvertMetaProperties lets a broker that was formatted for KRaft start in ZooKeeper mode.
var ConvertMetaProperties = &Procedure{
	Name:     "convert-meta-properties",
	Action:   "If a migration is being rolled back, convert a broker's meta.properties from version 1 to version 0.",
	ReliesOn: []*Fact{DiskHasBrokerID},
}

// RestoreDirectoryID gives a disk the vote that the quorum has recorded for it.
var RestoreDirectoryID = &Procedure{
	Name:     "restore-directory-id",
	Action:   "Add the directory ID that the metadata log records for a voter to the voter's meta.properties.",
	ReliesOn: []*Fact{VoterHasOriginalLog},
}

// MoveMetadataLogBack restores the identity of a voter whose log was moved without its meta.properties.
var MoveMetadataLogBack = &Procedure{
	Name:     "move-metadata-log-back",
	Action:   "Move a voter's metadata log back to the log directory that has the voter's directory ID.",
	ReliesOn: []*Fact{VoterHasOriginalLog},
}

// FormatNewDisk formats a node so that it joins the existing cluster.
var FormatNewDisk = &Procedure{
	Name:     "format-new-disk",
	Action:   "If a node or its disk is new, format the empty log directory.",
	ReliesOn: []*Fact{DirectoryHasNoData},
}

// FormatAgain corrects a mistake in formatting before the first start.
var FormatAgain = &Procedure{
	Name:     "format-again",
	Action:   "Move the contents of an unused node's log directories elsewhere, and format the node again.",
	ReliesOn: []*Fact{NodeIsUnused},
}

// SetClonedDataAside turns the copy of a broker's host into a new broker.
var SetClonedDataAside = &Procedure{
	Name: "set-cloned-data-aside",
	Action: "If a host is a clone of a broker that still has its own disks, move the copied data out of the log " +
		"directories, and format the clone with a new node ID.",
	ReliesOn: []*Fact{DisksHaveOneOtherOwner},
}

// DowngradeFeatures prepares a cluster for an older Kafka version.
var DowngradeFeatures = &Procedure{
	Name:     "downgrade-feature-levels",
	Action:   "Downgrade the feature levels that an older Kafka version does not support, and wait for a snapshot.",
	ReliesOn: []*Fact{DowngradeKeepsRecordFormat},
}

// verifyMetadataLog is how to find out which files of a metadata log are intact.
const verifyMetadataLog = "Run 'kraftctl inspect verify' on the log directory to see which files are corrupt, " +
	"and how Kafka will handle each of them."

// Facts about the files of one node.
var (
	// FileNameIsForeign shows that a file holds none of a partition's records.
	FileNameIsForeign = &Fact{
		Statement:    "Kafka never creates a file with this name.",
		HowToFindOut: "Find out which program created the file.",
	}

	// MetadataFileIsCorrupt is false for a file that a newer Kafka version has written.
	MetadataFileIsCorrupt = &Fact{
		Statement:    "The file is in the directory of the metadata log, and no Kafka version can parse it.",
		HowToFindOut: verifyMetadataLog,
	}

	// BootstrapRecordsAreUnused shows that the initial feature levels and users are not at stake.
	BootstrapRecordsAreUnused = &Fact{
		Statement: "The node's metadata log has records, or the node fetches its first records from the leader.",
		HowToFindOut: "Run 'kraftctl preflight' with the node's configuration file to see whether the node still " +
			"needs bootstrap.checkpoint.",
	}

	// SnapshotCoversSegments shows that some segments are redundant.
	SnapshotCoversSegments = &Fact{
		Statement:    "The newest snapshot is intact, and includes every record in the segments.",
		HowToFindOut: verifyMetadataLog,
	}

	// SegmentsCoverSnapshot shows that a snapshot is redundant.
	SegmentsCoverSnapshot = &Fact{
		Statement:    "The segments and the older snapshots have all metadata without that snapshot.",
		HowToFindOut: verifyMetadataLog,
	}

	// MetaPropertiesIsLost tells a corrupt file from a failed disk.
	MetaPropertiesIsLost = &Fact{
		Statement: "The disk can be read, but meta.properties is missing, incomplete, corrupt or a copy.",
		HowToFindOut: "Check that meta.properties is a regular file that Kafka's user can read, and check dmesg " +
			"for disk errors.",
	}

	// DiskHasBrokerID keeps the disk of another node, such as a controller, from being converted.
	DiskHasBrokerID = &Fact{
		Statement:    "The node ID in meta.properties is the broker's ID.",
		HowToFindOut: "Run 'kraftctl info' on the log directory to see which node the disk belongs to.",
	}

	// VoterHasOriginalLog keeps an empty disk from voting in the name of a lost one.
	VoterHasOriginalLog = &Fact{
		Statement: "The voter's disk still has its metadata records, or the cluster has none yet.",
		HowToFindOut: "Check that the controller's original disk is mounted.\nRun 'kraftctl inspect compare' on the " +
			"log directories of all voters to see which of them have the metadata records.",
	}

	// DirectoryHasNoData does not show that the right disk is mounted, which only the operator knows.
	DirectoryHasNoData = &Fact{
		Statement:    "The log directory is empty or does not exist.",
		HowToFindOut: "Run 'kraftctl preflight' with the node's configuration file to check its log directories.",
	}

	// NodeIsUnused is stronger than an empty metadata log, which a node may also have lost.
	NodeIsUnused = &Fact{
		Statement: "The log directories have no metadata records, no replicas and no trace of an elected leader.",
		HowToFindOut: "Keep the log directories as they are, because the cluster may already have run.\nRun " +
			"'kraftctl inspect compare' on the log directories of all nodes to see which have metadata records.",
	}

	// DisksHaveOneOtherOwner does not show that the disks are copies, which only the operator knows.
	DisksHaveOneOtherOwner = &Fact{
		Statement: "All data in the log directories belongs to one other node, which is not known to lack " +
			"its disks.",
		HowToFindOut: "Run 'kraftctl info' on the log directories of both hosts to see which node they belong to.",
	}

	// DowngradeKeepsRecordFormat is what Kafka calls a safe downgrade.
	DowngradeKeepsRecordFormat = &Fact{
		Statement: "None of the feature levels to be undone has changed the format of the metadata records.",
		HowToFindOut: "Run 'kraftctl preflight' on the log directory, with the older Kafka version as " +
			"--kafka-version, to see whether a downgrade is possible.",
	}
)

// Facts about the quorum.
var (
	// ElectionKeepsRecords is the result of comparing the logs of the voters.
	ElectionKeepsRecords = &Fact{
		Statement: "Any leader that these voters can elect has every committed metadata record.",
		HowToFindOut: "Before you start a controller, run 'kraftctl inspect compare' on the log directories of " +
			"all voters.",
	}

	// LeaderHasNodeHistory is the result of comparing a node's log with the leader's.
	LeaderHasNodeHistory = &Fact{
		Statement: "A quorum leader is running, and its metadata log has the node's history, including every topic.",
		HowToFindOut: "Before you start the node, run 'kraftctl inspect compare' with its log directory and the " +
			"address of the quorum leader.",
	}

	// OtherVotersHaveMetadata means that the cluster does not depend on either of a node's two logs.
	OtherVotersHaveMetadata = &Fact{
		Statement: "The quorum has a leader, and the node is not its only voter.",
		HowToFindOut: "Restore the log directories with which the node last ran.\nTo add the other directory " +
			"instead, run 'kraftctl preflight' while another node leads the quorum.",
	}

	// LeaderSnapshotHasReplicas keeps a broker without a metadata log from marking replicas as stray.
	LeaderSnapshotHasReplicas = &Fact{
		Statement: "The quorum leader has no snapshot, or its newest snapshot has every replica that is now " +
			"assigned to the node.",
		HowToFindOut: LeaderHasNodeHistory.HowToFindOut,
	}

	// DivergedTopicsAreKnown lets a fix name what will be lost.
	DivergedTopicsAreKnown = &Fact{
		Statement: "The metadata logs of both sides were compared, so the topics that will be lost are known.",
		HowToFindOut: "Back up the log directories of both sides, and run 'kraftctl inspect diff' on them to see " +
			"what only one side has.\nTo choose the metadata log to keep, see 'kraftctl recover --help'.",
	}

	// NewVotersHaveNoLeader rules out that the old voters elect a second leader.
	NewVotersHaveNoLeader = &Fact{
		Statement: "No quorum leader that uses the new voters responds, or that leader has an unrelated log.",
		HowToFindOut: "Before you start the node, run 'kraftctl quorum status' on the leader to see its voters.\n" +
			"Run 'kraftctl inspect diff' on both nodes to see whether that leader has the node's metadata.",
	}

	// QuorumIsDynamic is enough for 'kraftctl quorum add-controller' and 'kraftctl quorum remove-controller', which
	// check the majority themselves.
	QuorumIsDynamic = &Fact{
		Statement: "The quorum is dynamic (kraft.version 1).",
		HowToFindOut: "Run 'kraftctl quorum status' on the cluster to see whether the quorum is dynamic, " +
			"and which nodes are voters.",
	}

	// ControllersSupportConversion is checked by 'kraftctl quorum make-dynamic' itself.
	ControllersSupportConversion = &Fact{
		Statement: "All controllers run Kafka 4.1 or later.",
		HowToFindOut: "Run 'kraftctl quorum make-dynamic --dry-run' on the cluster to see whether the quorum " +
			"can be converted.",
	}
)
