package risky

// This file lists the risky steps that kraftctl advises after 'kraftctl recover apply'.

// The facts on which those steps rely.
var (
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

	// CleanupPolicyIsKnown holds if the operator knows how a topic was compacted just before the failure.
	CleanupPolicyIsKnown = &Fact{
		Statement:    "You know which cleanup.policy and compaction lags the topic had just before the failure.",
		HowToFindOut: "Look up the topic in your configuration management, or ask its owner.",
	}
)

// The risky steps after a recovery.
var (
	// ResumeRetention ends the unlimited retention that a recovery has set.
	ResumeRetention = &Procedure{
		Name:     "resume-retention",
		Action:   "Set the retention of a topic again after a recovery has suspended it.",
		ReliesOn: []*Fact{RecoveryIsComplete, RetentionIsKnown},
	}

	// ResumeCompaction ends the unlimited compaction lag that a recovery has set.
	ResumeCompaction = &Procedure{
		Name:     "resume-compaction",
		Action:   "Set the cleanup policy or the compaction lags of a topic after a recovery has suspended compaction.",
		ReliesOn: []*Fact{RecoveryIsComplete, CleanupPolicyIsKnown},
	}

	// ResumeUncleanElections restores a setting that a recovery has disabled.
	ResumeUncleanElections = &Procedure{
		Name:     "resume-unclean-elections",
		Action:   "Enable unclean leader election again after a recovery has disabled it.",
		ReliesOn: []*Fact{RecoveryIsComplete},
	}
)
