package procedures

import "github.com/kraftctl/kraftctl/internal/risky"

// This file lists the risky steps of 'kraftctl recover'. The seed is the recovered metadata log.
// The planner establishes these facts itself, or requires the operator to declare them with a flag.

// The facts on which a recovery relies.
var (
	// majorityIsLost holds if too few voters have their disks to elect a leader.
	majorityIsLost = &risky.Fact{
		Statement: "The disks of so many voters are permanently lost that the others are not a majority.",
		HowToFindOut: "Check every controller's disk, and run 'kraftctl inspect compare' on the metadata logs " +
			"that you find.",
	}

	// planHasEveryLog holds if no metadata log that the plan has not compared survives.
	planHasEveryLog = &risky.Fact{
		Statement:    "The recovery plan has compared every metadata log that survives.",
		HowToFindOut: "Pass the log directories of all controllers and brokers to 'kraftctl recover plan'.",
	}

	// planHasEveryBroker holds if the plan has examined the replicas of all surviving brokers.
	planHasEveryBroker = &risky.Fact{
		Statement:    "The recovery plan has examined the disks of every surviving broker.",
		HowToFindOut: "Run 'kraftctl recover plan', whose summary names the brokers whose disks are missing.",
	}

	// oldVotersStayStopped holds if no controller runs with a metadata log from before the recovery.
	oldVotersStayStopped = &risky.Fact{
		Statement:    "Every controller is stopped, and does not restart automatically.",
		HowToFindOut: "Check the Kafka service on each controller's machine.",
	}

	// planWasReviewed holds if the operator has read the plan that is applied.
	planWasReviewed = &risky.Fact{
		Statement:    "You have reviewed the recovery plan, and accept the losses that it lists.",
		HowToFindOut: "Run 'kraftctl recover plan', which changes nothing.",
	}

	// noMetadataSurvives holds if the brokers' topic data is all that is left.
	noMetadataSurvives = &risky.Fact{
		Statement:    "No metadata log and no backup survives.",
		HowToFindOut: "Search the disks of all nodes for __cluster_metadata-0, and check your backups.",
	}

	// unplannedDataIsUnwanted holds if the operator prefers the plan to the data that contradicts it.
	unplannedDataIsUnwanted = &risky.Fact{
		Statement:    "You do not need the metadata changes or topic records that the recovery plan lacks.",
		HowToFindOut: "Run 'kraftctl recover plan' with this node's log directories, and compare the two plans.",
	}

	// seedHasNotStarted holds until Kafka is started with the seed for the first time.
	seedHasNotStarted = &risky.Fact{
		Statement:    "Kafka has never started with the recovered metadata log.",
		HowToFindOut: "Run 'kraftctl inspect timeline' on the seed node, and look for an election after the recovery.",
	}

	// oldMajorityHasLogs holds if the original quorum can still elect a leader.
	oldMajorityHasLogs = &risky.Fact{
		Statement:    "A majority of the original voters still have their metadata logs from before the recovery.",
		HowToFindOut: "Run 'kraftctl inspect compare' on the metadata logs of the original voters.",
	}
)

// The risky steps of a recovery.
var (
	// InstallSeed is the main procedure of 'kraftctl recover apply'.
	InstallSeed = &risky.Procedure{
		Name:   "install-seed",
		Action: "Replace the metadata log of every stopped node with the recovered log, and format the lost disks.",
		ReliesOn: []*risky.Fact{
			majorityIsLost, planHasEveryLog, planHasEveryBroker, oldVotersStayStopped, planWasReviewed,
		},
	}

	// MoveDeadVoterLog is how 'kraftctl recover apply' keeps the controllers in --dead from
	// forming a second quorum.
	MoveDeadVoterLog = &risky.Procedure{
		Name:     "move-dead-voter-log",
		Action:   "Move aside the metadata log of a controller that the recovery plan lists as dead.",
		ReliesOn: []*risky.Fact{oldVotersStayStopped, planHasEveryLog, planWasReviewed},
	}

	// RecoverStrimzi is 'kraftctl recover apply' for a Strimzi cluster.
	RecoverStrimzi = &risky.Procedure{
		Name: "recover-strimzi",
		Action: "Stop a Strimzi cluster, install the recovered metadata log on every controller's volume, and move " +
			"aside the data of a cluster that was bootstrapped on empty volumes.",
		ReliesOn: []*risky.Fact{
			majorityIsLost, planHasEveryLog, planHasEveryBroker, oldVotersStayStopped, planWasReviewed,
		},
	}

	// RestoreBackup is a recovery whose most recent metadata log is a backup.
	RestoreBackup = &risky.Procedure{
		Name:   "restore-backup",
		Action: "Recover the quorum from a backup, and give up the metadata changes made since the backup.",
		ReliesOn: []*risky.Fact{
			majorityIsLost, planHasEveryLog, planHasEveryBroker, oldVotersStayStopped, planWasReviewed,
		},
	}

	// RebuildWithoutMetadata is 'kraftctl recover plan --without-metadata'.
	RebuildWithoutMetadata = &risky.Procedure{
		Name:     "rebuild-without-metadata",
		Action:   "Rebuild the metadata from the brokers' topic data, and give up all users, ACLs and settings.",
		ReliesOn: []*risky.Fact{noMetadataSurvives, planHasEveryBroker, planWasReviewed},
	}

	// ChangeVoterAddresses is 'kraftctl recover plan --set-endpoint' for a quorum that has its disks.
	ChangeVoterAddresses = &risky.Procedure{
		Name:     "change-voter-addresses",
		Action:   "Replace each voter's metadata log with a copy in which the voters have new addresses.",
		ReliesOn: []*risky.Fact{oldVotersStayStopped, planHasEveryLog},
	}

	// AcceptPlannedLoss is 'kraftctl recover apply --accept-data-loss'.
	AcceptPlannedLoss = &risky.Procedure{
		Name:     "accept-planned-loss",
		Action:   "Apply a recovery plan that makes an out-of-sync or empty replica the leader of a partition.",
		ReliesOn: []*risky.Fact{planHasEveryBroker, planWasReviewed},
	}

	// RecoverWithUnseenBrokers is 'kraftctl recover apply --allow-unseen-brokers'.
	RecoverWithUnseenBrokers = &risky.Procedure{
		Name:     "recover-with-unseen-brokers",
		Action:   "Apply a recovery plan that was created without the disks of some surviving brokers.",
		ReliesOn: []*risky.Fact{majorityIsLost, planWasReviewed},
	}

	// ReplaceRecoveryPlan is 'kraftctl recover plan --abandon-epoch'.
	ReplaceRecoveryPlan = &risky.Procedure{
		Name:     "replace-recovery-plan",
		Action:   "Start a recovery again with a new plan, and discard the metadata changes made since the first one.",
		ReliesOn: []*risky.Fact{oldVotersStayStopped, planHasEveryLog, planWasReviewed},
	}

	// EndSeedEarlier is 'kraftctl recover plan --end-offset'.
	EndSeedEarlier = &risky.Procedure{
		Name:     "end-seed-earlier",
		Action:   "Recover without a metadata record that no controller can replay, and without all later records.",
		ReliesOn: []*risky.Fact{oldVotersStayStopped, planHasEveryLog, planWasReviewed},
	}

	// GiveUpUnplannedData is the alternative to [ReplaceRecoveryPlan].
	GiveUpUnplannedData = &risky.Procedure{
		Name:     "give-up-unplanned-data",
		Action:   "Move aside a metadata log or replicas that contradict the recovery plan.",
		ReliesOn: []*risky.Fact{unplannedDataIsUnwanted},
	}

	// RollBackRecovery returns a cluster to its original voters.
	RollBackRecovery = &risky.Procedure{
		Name:     "roll-back-recovery",
		Action:   "Move the recovered metadata log aside, and restore the log that it replaced.",
		ReliesOn: []*risky.Fact{seedHasNotStarted, oldMajorityHasLogs},
	}
)
