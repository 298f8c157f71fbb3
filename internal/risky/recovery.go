package risky

// This file lists the risky steps that kraftctl advises after 'kraftctl recover apply'.

// The facts on which those steps rely.
var (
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
)

// The risky steps after a recovery.
var (
	// RejoinReturnedNode is 'kraftctl recover apply' for a dead node that has started with its old disk.
	RejoinReturnedNode = &Procedure{
		Name:     "rejoin-returned-node",
		Action:   "Stop a node that has returned after a recovery, and let it fetch the recovered metadata log.",
		ReliesOn: []*Fact{RecoveredQuorumLeads},
	}

	// ResumeRetention ends the unlimited retention that a recovery has set.
	ResumeRetention = &Procedure{
		Name:     "resume-retention",
		Action:   "Set the retention of a topic again after a recovery has suspended it.",
		ReliesOn: []*Fact{RecoveryIsComplete, RetentionIsKnown},
	}

	// ResumeUncleanElections restores a setting that a recovery has disabled.
	ResumeUncleanElections = &Procedure{
		Name:     "resume-unclean-elections",
		Action:   "Enable unclean leader election again after a recovery has disabled it.",
		ReliesOn: []*Fact{RecoveryIsComplete},
	}
)
