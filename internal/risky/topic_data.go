// This file has the procedures that concern topic records: the files of a partition, the disks
// of a broker, replica assignments, tiered storage and the migration from ZooKeeper.

package risky

// Facts about the replicas of a partition.
var (
	// AssignmentsAreCurrent is false for the metadata log of a stopped node. A replica that seems to
	// be the only one may have been copied since, and a broker that seems lost may be running.
	AssignmentsAreCurrent = &Fact{
		Statement: "The replica assignments and ISRs come from the active controller, or from the controller that " +
			"will be elected.",
		HowToFindOut:    "The metadata on a disk may be stale, so get the next step when the quorum has a leader.",
		NeedsController: true,
	}

	// PartitionHasNoRemoteData matters because a leader that lacks the partition's history deletes
	// its segments in remote storage.
	PartitionHasNoRemoteData = &Fact{
		Statement: "The partition has no records in remote storage.",
		HowToFindOut: "The partition may have records in remote storage, so read " +
			"'kraftctl help tiered-topics' before you continue.",
	}

	// NoNewReplicaOfTieredPartition matters because an unclean election takes the first running
	// replica, even if that replica is new and still empty.
	NoNewReplicaOfTieredPartition = &Fact{
		Statement: "No reassignment is adding a replica to a partition that has records in remote storage.",
		HowToFindOut: "A reassignment is adding a replica that may be empty to a tiered partition, so read " +
			"'kraftctl help tiered-topics' before you continue.",
	}

	// OriginalReplicaIsInSync matters because a cancellation removes the new replicas. If only they
	// are in sync, Kafka refuses it, or elects an out-of-sync leader if the topic allows that.
	OriginalReplicaIsInSync = &Fact{
		Statement: "A replica that the partition had before the reassignment is in the ISR.",
		HowToFindOut: "The brokers that had the partition before the reassignment must be running and in " +
			"the ISR. Run 'kraftctl doctor' again when they are.",
	}

	// BrokerHasNoReplicas makes the registration of a fenced broker dispensable.
	BrokerHasNoReplicas = &Fact{
		Statement:    "The broker is fenced, and no replica is assigned to it.",
		HowToFindOut: "Run 'kraftctl inspect partitions' on the running cluster to see the broker's replicas.",
	}

	// OtherReplicaCanLead lets a broker start without its replica and copy it again.
	OtherReplicaCanLead = &Fact{
		Statement:    "The broker has left the ISR, and another in-sync replica is running.",
		HowToFindOut: "When the other brokers are running, run 'kraftctl ensure' on this broker again.",
	}

	// BrokerCannotBeElected keeps an empty replica from becoming the leader.
	BrokerCannotBeElected = &Fact{
		Statement:    "The broker is stopped, and is not an eligible leader replica (ELR).",
		HowToFindOut: "While the broker is stopped, run 'kraftctl inspect partitions' on the running cluster.",
	}

	// RetentionAppliesToTopic excludes the topics whose old records are state, or are not local.
	RetentionAppliesToTopic = &Fact{
		Statement:    "The topic is not internal or tiered, and its cleanup.policy includes delete.",
		HowToFindOut: "Run 'kraftctl inspect configs' on the running cluster to see the settings of the topic.",
	}
)

// Facts about the files in a broker's log directory.
var (
	// BrokerStoppedCleanly is shown by a marker file, which Kafka deletes when it starts.
	BrokerStoppedCleanly = &Fact{
		Statement:    "The broker was shut down cleanly, and has not started since.",
		HowToFindOut: "After a clean shutdown of the broker, run 'kraftctl preflight' on its configuration file.",
	}

	// DirectoryIsNotReplica means that the broker serves no records from the directory.
	DirectoryIsNotReplica = &Fact{
		Statement:    "The subdirectory does not have the name of a partition, or has none of a partition's files.",
		HowToFindOut: "Run 'kraftctl preflight' on the broker's configuration file to see what Kafka cannot load.",
	}

	// CheckpointIsDispensable is false only for the leader epochs of a tiered partition.
	CheckpointIsDispensable = &Fact{
		Statement: "The file is not the leader-epoch-checkpoint of a partition that has records in remote storage.",
		HowToFindOut: "Run 'kraftctl preflight' on the broker's configuration file to see whether the partition " +
			"is tiered.",
	}

	// TopicIDIsKnown matters because Kafka marks a replica with any other ID as stray.
	TopicIDIsKnown = &Fact{
		Statement: "Metadata that is not older than the replica has a topic with the name of the partition " +
			"directory.",
		HowToFindOut: "The ID of the topic is unknown. When the controllers are running, run 'kraftctl doctor' " +
			"on the broker's configuration file to get the ID.",
	}

	// TopicWasNotRecreated matters because the ID of a new topic would make the records of a
	// deleted topic part of it.
	TopicWasNotRecreated = &Fact{
		Statement: "The broker's own metadata log has no other ID for the topic.",
		HowToFindOut: "The topic was deleted and created again, so the replica may belong to the deleted topic.\n" +
			"Compare the timestamps of its records (kafka-dump-log.sh) with the time at which the topic was " +
			"created ('kraftctl inspect timeline'), and read 'kraftctl help stray-replicas'.",
	}

	// DuplicateIsPrefix cannot be told from the sizes. A copy that was recreated empty can be the
	// larger one, and still lack every record of the other copy.
	DuplicateIsPrefix = &Fact{
		Statement: "The leader epochs show that the copy to keep has the same history as the duplicate, and does " +
			"not end before it.",
		HowToFindOut: "Each copy of the partition may have records that the other copy lacks. Before you start " +
			"the broker, compare their *.log files with 'kafka-dump-log.sh --print-data-log --files FILE'.\n" +
			"Choose one copy. Kafka cannot merge them, and starts only if the other is outside the log directories.",
	}

	// LeftoverIsNotLastCopy is false if, for example, older metadata was restored after a
	// reassignment had removed the replica.
	LeftoverIsNotLastCopy = &Fact{
		Statement: "The broker has another directory for the partition, or the partition is no longer assigned " +
			"to the broker.",
		HowToFindOut: "A listed directory is the broker's only copy of a partition that is still assigned to " +
			"the broker. Back up the directory before you start the broker.",
	}
)

// Facts about tiered partitions.
var (
	// PeerHasSameLog makes the leader epochs of one replica valid for the other.
	PeerHasSameLog = &Fact{
		Statement: "Another stopped replica has intact leader epochs, and ends at the same offset and leader epoch.",
		HowToFindOut: "Pass the configuration files of both brokers to 'kraftctl preflight', which compares the " +
			"replicas.",
	}

	// NoReplicaRunsUntiered matters because such a replica has moved the log start offset to its
	// first local record. Kafka deletes the remote segments below that offset.
	NoReplicaRunsUntiered = &Fact{
		Statement: "No broker with a replica of the topic is running without remote.storage.enable=true.",
		HowToFindOut: "Another broker may already be running without the setting, so do not change the topic " +
			"yet.\nIf all brokers are stopped, run this command again once the controllers have fenced them.\n" +
			"Otherwise, read 'kraftctl help tiered-topics'.",
	}
)

// Facts about a migration from ZooKeeper.
var (
	// ControllersHaveNoTopics means that ZooKeeper still has the only metadata that matters.
	ControllersHaveNoTopics = &Fact{
		Statement: "The controllers' metadata log has no topics, and nothing has been migrated to it.",
		HowToFindOut: "The controllers may be in use, so keep their log directories. Run 'kraftctl inspect topics' " +
			"on a controller's log directory to see what the controllers store.",
	}

	// AllBrokersUseKRaft matters because finalizing cuts off a broker in ZooKeeper mode.
	AllBrokersUseKRaft = &Fact{
		Statement:    "The migration is in the dual-write stage, and every broker has registered in KRaft mode.",
		HowToFindOut: "Run 'kraftctl migration' on the active controller to see the mode of each broker.",
	}

	// MigrationIsNotFinalized matters because ZooKeeper receives no changes afterward.
	MigrationIsNotFinalized = &Fact{
		Statement:    "The migration has not been finalized.",
		HowToFindOut: "Run 'kraftctl migration' on the active controller to see the stage of the migration.",
	}
)

// Procedures that change the replicas or the leader of a partition.
var (
	// ElectUncleanLeader gives up the records that only the unavailable replicas have.
	ElectUncleanLeader = &Procedure{
		Name: "elect-unclean-leader",
		Action: "If the last in-sync replica of a partition is permanently lost or has lost records, elect the " +
			"most up-to-date of the other replicas, which may lack the latest records.",
		ReliesOn: []*Fact{AssignmentsAreCurrent, NoNewReplicaOfTieredPartition},
	}

	// RestartPartitionEmpty gives up all records of a partition.
	RestartPartitionEmpty = &Procedure{
		Name: "restart-partition-empty",
		Action: "If the only replica of a partition is permanently lost, elect a new, empty replica on " +
			"another broker or disk.",
		ReliesOn: []*Fact{AssignmentsAreCurrent, PartitionHasNoRemoteData},
	}

	// CancelReassignment makes Kafka delete the new replicas.
	CancelReassignment = &Procedure{
		Name:     "cancel-reassignment",
		Action:   "Cancel a reassignment that cannot complete, which deletes the new replicas.",
		ReliesOn: []*Fact{AssignmentsAreCurrent, OriginalReplicaIsInSync},
	}

	// UnregisterBroker removes a broker from the cluster metadata.
	UnregisterBroker = &Procedure{
		Name:     "unregister-broker",
		Action:   "If a broker was removed permanently, unregister it.",
		ReliesOn: []*Fact{AssignmentsAreCurrent, BrokerHasNoReplicas},
	}

	// ReduceRetention deletes records on every replica.
	ReduceRetention = &Procedure{
		Name:     "reduce-retention",
		Action:   "If the oldest records of a topic are dispensable, lower retention.bytes to free a full disk.",
		ReliesOn: []*Fact{RetentionAppliesToTopic},
	}
)

// Procedures that change a broker's log directory.
var (
	// RefetchReplica also repairs a tiered replica that has lost its leader epochs.
	RefetchReplica = &Procedure{
		Name: "refetch-replica",
		Action: "If the leader's replica is intact, move a corrupt replica aside, so that the broker copies the " +
			"partition from the leader.",
		ReliesOn: []*Fact{OtherReplicaCanLead, BrokerCannotBeElected},
	}

	// CopyReplica takes the place of an election when no quorum can form without the broker, or when the
	// broker with the records must not start either.
	CopyReplica = &Procedure{
		Name:     "copy-replica",
		Action:   "While both brokers are stopped, replace a replica with a copy of the most up-to-date replica.",
		ReliesOn: []*Fact{AssignmentsAreCurrent, PartitionHasNoRemoteData},
	}

	// StartWithoutOnlyReplica calls a start harmless.
	StartWithoutOnlyReplica = &Procedure{
		Name:     "start-without-only-replica",
		Action:   "If the records of a partition's only replica cannot be found, start the broker without them.",
		ReliesOn: []*Fact{AssignmentsAreCurrent, PartitionHasNoRemoteData},
	}

	// IgnoreLeftoverReplicas lets Kafka delete a *-delete directory, or replace a replica with its
	// *-future directory.
	IgnoreLeftoverReplicas = &Procedure{
		Name:     "ignore-leftover-replicas",
		Action:   "Start a broker with *-delete or *-future directories, and let it finish deleting or moving them.",
		ReliesOn: []*Fact{LeftoverIsNotLastCopy},
	}

	// RebuildIndexes deletes files that Kafka derives from the segments.
	RebuildIndexes = &Procedure{
		Name:     "rebuild-indexes",
		Action:   "Delete the index files of a partition's last segment, so that Kafka rebuilds them.",
		ReliesOn: []*Fact{BrokerStoppedCleanly},
	}

	// RenameCorruptCheckpoint makes Kafka start without the offsets in the file.
	RenameCorruptCheckpoint = &Procedure{
		Name:     "rename-corrupt-checkpoint",
		Action:   "Rename a corrupt checkpoint file of a stopped broker, so that Kafka recreates it.",
		ReliesOn: []*Fact{CheckpointIsDispensable},
	}

	// WriteTopicID replaces partition.metadata.
	WriteTopicID = &Procedure{
		Name:     "write-topic-id",
		Action:   "Write the topic's ID to a missing or corrupt partition.metadata file of a stopped broker.",
		ReliesOn: []*Fact{TopicIDIsKnown, TopicWasNotRecreated},
	}

	// MoveForeignDirectory lets a broker start that would fail to parse the directory's name.
	MoveForeignDirectory = &Procedure{
		Name:     "move-foreign-directory",
		Action:   "Move a subdirectory that is not a partition out of a broker's log directory.",
		ReliesOn: []*Fact{DirectoryIsNotReplica},
	}

	// MoveDeletedReplicas applies when no metadata log has the record of the deletion anymore.
	MoveDeletedReplicas = &Procedure{
		Name:     "move-deleted-replicas",
		Action:   "Move the replicas of topics that you deleted out of a stopped broker's log directories.",
		ReliesOn: []*Fact{AssignmentsAreCurrent},
	}

	// SetDuplicateReplicaAside chooses between two copies of a partition on one broker.
	SetDuplicateReplicaAside = &Procedure{
		Name:     "set-duplicate-replica-aside",
		Action:   "Rename the outdated copy of a partition that exists in two log directories of a broker.",
		ReliesOn: []*Fact{DuplicateIsPrefix},
	}
)

// Procedures for tiered partitions. 'kraftctl help tiered-topics' describes them.
var (
	// CopyLeaderEpochs replaces leader-epoch-checkpoint with that of another replica.
	CopyLeaderEpochs = &Procedure{
		Name:     "copy-leader-epochs",
		Action:   "Copy the leader-epoch-checkpoint of a tiered partition from another replica.",
		ReliesOn: []*Fact{PeerHasSameLog},
	}

	// RestoreTieringSetting deletes remote segments if it comes too late.
	RestoreTieringSetting = &Procedure{
		Name:     "restore-tiering-setting",
		Action:   "Set remote.storage.enable=true again before any broker has started without the setting.",
		ReliesOn: []*Fact{NoReplicaRunsUntiered},
	}
)

// Procedures for a migration from ZooKeeper.
var (
	// ReformatMigrationControllers discards the controllers' metadata logs.
	ReformatMigrationControllers = &Procedure{
		Name:     "reformat-migration-controllers",
		Action:   "Move the log directories of unused controllers aside, and format the controllers again.",
		ReliesOn: []*Fact{ControllersHaveNoTopics},
	}

	// FinalizeMigration cannot be undone.
	FinalizeMigration = &Procedure{
		Name:     "finalize-migration",
		Action:   "Finalize a migration from ZooKeeper by restarting the controllers with the migration disabled.",
		ReliesOn: []*Fact{AllBrokersUseKRaft},
	}

	// RollBackMigration discards the controllers' metadata logs and two znodes.
	RollBackMigration = &Procedure{
		Name: "roll-back-migration",
		Action: "Once the controllers have written all changes to ZooKeeper, remove them and return the brokers to " +
			"ZooKeeper mode.",
		ReliesOn: []*Fact{MigrationIsNotFinalized},
	}
)
