package risky

// This file lists the risky steps of 'kraftctl recover'. The seed is the recovered metadata log.
// The planner establishes these facts itself, or requires the operator to declare them with a flag.

// The facts on which a recovery relies.
var (
	// MajorityIsLost holds if too few voters have their disks to elect a leader.
	MajorityIsLost = &Fact{
		Statement: "The disks of so many voters are permanently lost that the others are not a majority.",
		HowToFindOut: "Check every controller's disk, and run 'kraftctl inspect compare' on the metadata logs " +
			"that you find.",
	}

	// PlanHasEveryLog holds if no metadata log that the plan has not compared survives.
	PlanHasEveryLog = &Fact{
		Statement:    "The recovery plan has compared every metadata log that survives.",
		HowToFindOut: "Pass the log directories of all controllers and brokers to 'kraftctl recover plan'.",
	}

	// PlanHasEveryBroker holds if the plan has examined the replicas of all surviving brokers.
	PlanHasEveryBroker = &Fact{
		Statement:    "The recovery plan has examined the disks of every surviving broker.",
		HowToFindOut: "Run 'kraftctl recover plan', whose summary names the brokers whose disks are missing.",
	}

	// OldVotersStayStopped holds if no controller runs with a metadata log from before the recovery.
	OldVotersStayStopped = &Fact{
		Statement:    "Every controller is stopped, and does not restart automatically.",
		HowToFindOut: "Check the Kafka service on each controller's machine.",
	}

	// PlanWasReviewed holds if the operator has read the plan that is applied.
	PlanWasReviewed = &Fact{
		Statement:    "You have reviewed the recovery plan, and accept the losses that it lists.",
		HowToFindOut: "Run 'kraftctl recover plan', which changes nothing.",
	}

	// NoMetadataSurvives holds if the brokers' topic data is all that is left.
	NoMetadataSurvives = &Fact{
		Statement:    "No metadata log and no backup survives.",
		HowToFindOut: "Search the disks of all nodes for __cluster_metadata-0, and check your backups.",
	}

	// SeedHasNotStarted holds until Kafka is started with the seed for the first time.
	SeedHasNotStarted = &Fact{
		Statement:    "Kafka has never started with the recovered metadata log.",
		HowToFindOut: "Run 'kraftctl inspect timeline' on the seed node, and look for an election after the recovery.",
	}

	// OldMajorityHasLogs holds if the original quorum can still elect a leader.
	OldMajorityHasLogs = &Fact{
		Statement:    "A majority of the original voters still have their metadata logs from before the recovery.",
		HowToFindOut: "Run 'kraftctl inspect compare' on the metadata logs of the original voters.",
	}

	// RecoveredQuorumLeads holds if a node that gives up its metadata log can fetch the recovered one.
	RecoveredQuorumLeads = &Fact{
		Statement:    "The quorum has a leader whose log contains the recovered metadata.",
		HowToFindOut: "Run 'kraftctl recover verify', whose first check is about the quorum.",
	}

	// RecoveryIsComplete holds once all nodes have rejoined the recovered cluster.
	RecoveryIsComplete = &Fact{
		Statement:    "The recovery is complete, and every node has rejoined.",
		HowToFindOut: "Run 'kraftctl recover verify'.",
	}

	// RetentionIsKnown holds if the operator knows the retention from just before the failure.
	RetentionIsKnown = &Fact{
		Statement:    "You know which retention the topic had just before the failure.",
		HowToFindOut: "Look up the topic in your configuration management, or ask its owner.",
	}

	// UnplannedDataIsUnwanted holds if the operator prefers the plan to the data that contradicts it.
	UnplannedDataIsUnwanted = &Fact{
		Statement:    "You do not need the metadata changes or topic records that the recovery plan lacks.",
		HowToFindOut: "Run 'kraftctl recover plan' with this node's log directories, and compare the two plans.",
	}
)

// The risky steps of a recovery.
var (
	// InstallSeed is the main procedure of 'kraftctl recover apply'.
	InstallSeed = register(Procedure{
		Name:     "install-seed",
		Action:   "Replace the metadata log of every stopped node with the recovered log, and format the lost disks.",
		ReliesOn: []*Fact{MajorityIsLost, PlanHasEveryLog, PlanHasEveryBroker, OldVotersStayStopped, PlanWasReviewed},
	})

	// MoveDeadVoterLog is how 'kraftctl recover apply' keeps the controllers in --dead from
	// forming a second quorum.
	MoveDeadVoterLog = register(Procedure{
		Name:     "move-dead-voter-log",
		Action:   "Move aside the metadata log of a controller that the recovery plan lists as dead.",
		ReliesOn: []*Fact{OldVotersStayStopped, PlanHasEveryLog, PlanWasReviewed},
	})

	// RejoinReturnedNode is 'kraftctl recover apply' for a dead node that has started with its old disk.
	RejoinReturnedNode = register(Procedure{
		Name:     "rejoin-returned-node",
		Action:   "Stop a node that has returned after a recovery, and let it fetch the recovered metadata log.",
		ReliesOn: []*Fact{RecoveredQuorumLeads},
	})

	// RecoverStrimzi is 'kraftctl recover apply' for a Strimzi cluster.
	RecoverStrimzi = register(Procedure{
		Name: "recover-strimzi",
		Action: "Stop a Strimzi cluster, install the recovered metadata log on every controller's volume, and move " +
			"aside the data of a cluster that was bootstrapped on empty volumes.",
		ReliesOn: []*Fact{MajorityIsLost, PlanHasEveryLog, PlanHasEveryBroker, OldVotersStayStopped, PlanWasReviewed},
	})

	// RestoreBackup is a recovery whose most recent metadata log is a backup.
	RestoreBackup = register(Procedure{
		Name:     "restore-backup",
		Action:   "Recover the quorum from a backup, and give up the metadata changes made since the backup.",
		ReliesOn: []*Fact{MajorityIsLost, PlanHasEveryLog, PlanHasEveryBroker, OldVotersStayStopped, PlanWasReviewed},
	})

	// RebuildWithoutMetadata is 'kraftctl recover plan --without-metadata'.
	RebuildWithoutMetadata = register(Procedure{
		Name:     "rebuild-without-metadata",
		Action:   "Rebuild the metadata from the brokers' topic data, and give up all users, ACLs and settings.",
		ReliesOn: []*Fact{NoMetadataSurvives, PlanHasEveryBroker, PlanWasReviewed},
	})

	// ChangeVoterAddresses is 'kraftctl recover plan --set-endpoint' for a quorum that has its disks.
	ChangeVoterAddresses = register(Procedure{
		Name:     "change-voter-addresses",
		Action:   "Replace each voter's metadata log with a copy in which the voters have new addresses.",
		ReliesOn: []*Fact{OldVotersStayStopped, PlanHasEveryLog},
	})

	// AcceptPlannedLoss is 'kraftctl recover apply --accept-data-loss'.
	AcceptPlannedLoss = register(Procedure{
		Name:     "accept-planned-loss",
		Action:   "Apply a recovery plan that makes an out-of-sync or empty replica the leader of a partition.",
		ReliesOn: []*Fact{PlanHasEveryBroker, PlanWasReviewed},
	})

	// RecoverWithUnseenBrokers is 'kraftctl recover apply --allow-unseen-brokers'.
	RecoverWithUnseenBrokers = register(Procedure{
		Name:     "recover-with-unseen-brokers",
		Action:   "Apply a recovery plan that was created without the disks of some surviving brokers.",
		ReliesOn: []*Fact{MajorityIsLost, PlanWasReviewed},
	})

	// ReplaceRecoveryPlan is 'kraftctl recover plan --abandon-epoch'.
	ReplaceRecoveryPlan = register(Procedure{
		Name:     "replace-recovery-plan",
		Action:   "Start a recovery again with a new plan, and discard the metadata changes made since the first one.",
		ReliesOn: []*Fact{OldVotersStayStopped, PlanHasEveryLog, PlanWasReviewed},
	})

	// EndSeedEarlier is 'kraftctl recover plan --end-offset'.
	EndSeedEarlier = register(Procedure{
		Name:     "end-seed-earlier",
		Action:   "Recover without a metadata record that no controller can replay, and without all later records.",
		ReliesOn: []*Fact{OldVotersStayStopped, PlanHasEveryLog, PlanWasReviewed},
	})

	// GiveUpUnplannedData is the alternative to [ReplaceRecoveryPlan].
	GiveUpUnplannedData = register(Procedure{
		Name:     "give-up-unplanned-data",
		Action:   "Move aside a metadata log or replicas that contradict the recovery plan.",
		ReliesOn: []*Fact{UnplannedDataIsUnwanted},
	})

	// ResumeRetention ends the unlimited retention that a recovery has set.
	ResumeRetention = register(Procedure{
		Name:     "resume-retention",
		Action:   "Set the retention of a topic again after a recovery has suspended it.",
		ReliesOn: []*Fact{RecoveryIsComplete, RetentionIsKnown},
	})

	// ResumeUncleanElections restores a setting that a recovery has disabled.
	ResumeUncleanElections = register(Procedure{
		Name:     "resume-unclean-elections",
		Action:   "Enable unclean leader election again after a recovery has disabled it.",
		ReliesOn: []*Fact{RecoveryIsComplete},
	})

	// RollBackRecovery returns a cluster to its original voters.
	RollBackRecovery = register(Procedure{
		Name:     "roll-back-recovery",
		Action:   "Move the recovered metadata log aside, and restore the log that it replaced.",
		ReliesOn: []*Fact{SeedHasNotStarted, OldMajorityHasLogs},
	})
)
