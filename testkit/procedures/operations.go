package procedures

import "github.com/kraftctl/kraftctl/internal/risky"

// This file lists the procedures for a cluster that has its quorum. Either a command checks
// their facts itself, or the reader of a runbook does.

// The facts on which these procedures rely.
var (
	// outageLeavesPartitionsWritable is the result of the prediction in diagnose/impact.
	outageLeavesPartitionsWritable = &risky.Fact{
		Statement: "Without the node, the quorum keeps its majority, and every partition keeps a leader and " +
			"min.insync.replicas in-sync replicas.",
		HowToFindOut: "Run 'kraftctl inspect impact kafka://CONTROLLER:PORT --down ID' to see what would become " +
			"unavailable.",
	}

	// segmentCatalogIsComplete is needed to list the leader epochs of the remote segments.
	segmentCatalogIsComplete = &risky.Fact{
		Statement:    "An up-to-date replica of each partition of __remote_log_metadata is available.",
		HowToFindOut: "Run 'kraftctl inspect partitions' to see which brokers have __remote_log_metadata.",
	}

	// remoteSegmentsAreCopied is known only to the operator.
	remoteSegmentsAreCopied = &risky.Fact{
		Statement:    "The partition's segments have been copied out of remote storage.",
		HowToFindOut: "Look up the location of the segments in the documentation of your storage plugin.",
	}
)

// The risky steps of routine operations and repairs.
var (
	// MakeQuorumDynamic cannot be undone.
	MakeQuorumDynamic = &risky.Procedure{
		Name:     "make-quorum-dynamic",
		Action:   "Convert a static quorum with 'kraftctl quorum make-dynamic', and then reconfigure each node.",
		ReliesOn: []*risky.Fact{risky.ControllersSupportConversion},
	}

	// ReturnMetadataLog undoes a run without the node's metadata.log.dir.
	ReturnMetadataLog = &risky.Procedure{
		Name:   "return-metadata-log",
		Action: "Replace the outdated metadata log on a dedicated disk with the log that the node last used.",
		ReliesOn: []*risky.Fact{
			{
				Statement:    "The node had caught up with a leader that has all topics, and is now stopped.",
				HowToFindOut: "Run 'kraftctl quorum status' and 'kraftctl inspect topics' before the node stops.",
			},
		},
	}

	// MoveLogDirectory gives a node's log directory a new path.
	MoveLogDirectory = &risky.Procedure{
		Name:   "move-log-directory",
		Action: "Move the contents of a log directory to a new path, and change the path in the node's configuration.",
		ReliesOn: []*risky.Fact{
			{
				Statement: "The node is stopped, and its log directory outlives the process.",
				HowToFindOut: "Check that the log directory is on a persistent disk or volume, " +
					"and the node is stopped.",
			},
			{
				Statement:    "The new directory is empty.",
				HowToFindOut: "List the contents of the new directory.",
			},
		},
	}

	// RestartNode is the advice of "restart-order" and "inspect impact".
	RestartNode = &risky.Procedure{
		Name:     "restart-node",
		Action:   "Restart the node that a rolling restart can take down next.",
		ReliesOn: []*risky.Fact{risky.AssignmentsAreCurrent, outageLeavesPartitionsWritable},
	}

	// ReplaceBrokerDisk is described in docs/runbooks/lost-disk.md. ensure observes its facts.
	ReplaceBrokerDisk = &risky.Procedure{
		Name:     "replace-broker-disk",
		Action:   "If a broker's disk is permanently lost, format the new disk with 'kraftctl ensure'.",
		ReliesOn: []*risky.Fact{risky.AssignmentsAreCurrent, risky.OtherReplicaCanLead},
	}

	// RebuildLeaderEpochs replaces leader-epoch-checkpoint with a file that a script computes.
	RebuildLeaderEpochs = &risky.Procedure{
		Name:     "rebuild-leader-epochs",
		Action:   "Rebuild the leader-epoch-checkpoint of a tiered partition from its remote and local segments.",
		ReliesOn: []*risky.Fact{segmentCatalogIsComplete},
	}

	// GiveUpTieredReplica makes Kafka delete the remote segments of a partition.
	GiveUpTieredReplica = &risky.Procedure{
		Name: "give-up-tiered-replica",
		Action: "If the only replica of a tiered partition is permanently lost, copy its remote segments, and then " +
			"start the broker without the replica.",
		ReliesOn: []*risky.Fact{remoteSegmentsAreCopied},
	}
)
