package risky

// Facts about the latest transaction of a producer. The coordinator keeps no earlier outcome.
var (
	// CoordinatorReportsCommit suggests that the partition has lost a commit marker.
	CoordinatorReportsCommit = &Fact{
		Statement:    "The coordinator reports that the producer's latest transaction was committed.",
		HowToFindOut: howToDescribeTransaction,
	}

	// CoordinatorReportsNoCommit also holds if no coordinator lists the producer.
	CoordinatorReportsNoCommit = &Fact{
		Statement:    "No coordinator reports that the producer's latest transaction was committed.",
		HowToFindOut: howToDescribeTransaction,
	}
)

const howToDescribeTransaction = "Check the state of the producer's transaction with 'kafka-transactions.sh list'."

// Procedures that end a hanging transaction.
var (
	// AbortTransaction writes an abort marker (KIP-664).
	AbortTransaction = &Procedure{
		Name:     "abort-transaction",
		Action:   "Abort a hanging transaction, which hides its records from read_committed consumers.",
		ReliesOn: []*Fact{CoordinatorReportsNoCommit},
	}

	// CommitHangingTransaction would also expose a late record of an aborted transaction.
	CommitHangingTransaction = &Procedure{
		Name: "commit-hanging-transaction",
		Action: "If the application committed the records of a hanging transaction, commit another transaction " +
			"with the same transactional ID in that partition.",
		ReliesOn: []*Fact{CoordinatorReportsCommit},
	}
)
