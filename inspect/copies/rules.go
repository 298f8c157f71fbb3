package copies

import "github.com/kraftctl/kraftctl/internal/finding"

// These rules are the reasons why a copy of a node's metadata log may lack records that the
// node once had. [Assess] reports them in [Copy.Findings], as well as [load.CorruptFile].
var (
	Empty = finding.Register(finding.Rule{
		Slug:     "metadata-log-empty",
		Severity: finding.Warning,
		What:     "A node's metadata log contains no records, as on a newly formatted disk.",
		Why: "A voter with an empty log votes for any candidate, so a controller that lacks committed " +
			"records can be elected leader.",
		Fix: "Start this node only after a majority of the voters is running with complete metadata logs.",
	})

	Truncated = finding.Register(finding.Rule{
		Slug:     "metadata-log-ends-in-batch",
		Severity: finding.Warning,
		What:     "A node's metadata log ends in the middle of a record batch.",
		Why: "The incomplete batch cannot be read. If the batch was committed, this node lacks committed " +
			"metadata records.",
		Fix: "Run 'kraftctl inspect compare' on the log directories of all voters to see whether another " +
			"voter has the complete batch.",
	})

	Backup = finding.Register(finding.Rule{
		Slug:     "metadata-log-from-backup",
		Severity: finding.Warning,
		What: "A node's metadata log was read from a backup, or only up to an earlier point, so it may not " +
			"show the node's latest state.",
		Why: "The node may have written more metadata records later, and those records are missing from " +
			"the comparison.",
		Fix: "If the node's disk is still readable, pass the node's log directory to the command as well.",
	})

	Replaced = finding.Register(finding.Rule{
		Slug:     "metadata-log-on-replaced-disk",
		Severity: finding.Warning,
		What: "A voter's metadata log is on a replacement disk. The directory ID in its meta.properties " +
			"differs from the directory ID that the quorum has recorded for the voter.",
		Why: "The replacement disk may lack committed metadata records that were on the voter's original " +
			"disk.",
		Fix: "If the voter's original disk is still readable, pass the log directory on that disk to the " +
			"command instead.",
	})

	Unconfirmed = finding.Register(finding.Rule{
		Slug:     "metadata-log-epoch-unconfirmed",
		Severity: finding.Warning,
		What: "A leader epoch in a node's metadata log may be corrupt. The epoch is higher than the epoch " +
			"in the node's quorum-state file, or higher than the epoch of the same batch on another node.",
		Why: "Kafka elects the controller whose log ends in the highest epoch, so a wrong epoch can make a " +
			"stale log look like the most recent one. Batch checksums do not cover the epoch. A stale " +
			"quorum-state file causes the same mismatch.",
		Fix: "Do not choose this node as the most up to date because of its epoch.\nRun 'kraftctl inspect " +
			"compare' on the log directories of all voters to see which has the most recent records.",
	})

	Outdated = finding.Register(finding.Rule{
		Slug:     "metadata-log-outdated",
		Severity: finding.Warning,
		What: "A node's metadata log is older than a state that the node had already reached, for example " +
			"because its disk was restored from a snapshot. Another node's log shows that this node had " +
			"reached a later epoch or offset.",
		Why: "The node may have lost committed records or the record of a vote. A voter that votes twice " +
			"in one epoch can cause a split brain.",
		Fix: "Do not start the node with the stale metadata log alongside the other voters.\n" +
			"Use a more recent copy of this node's log directory, if you have one.",
	})
)
