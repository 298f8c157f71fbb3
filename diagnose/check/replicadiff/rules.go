package replicadiff

import (
	"github.com/kraftctl/kraftctl/diagnose/check/loadrules"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
)

// endlessMove is the rule for a reassignment that adds and removes the same replica.
var endlessMove = finding.Register(finding.Rule{
	Slug:     "reassignment-cannot-complete",
	Severity: finding.Warning,
	What: "A partition reassignment can never complete. While the partition was being moved, it was reassigned " +
		"back to its original brokers with 'kafka-reassign-partitions.sh --additional'.",
	Why: "The controller waits indefinitely for a replica that it is also supposed to remove.",
	Fix: "Run 'kafka-reassign-partitions.sh --cancel', which leaves the partition on its original brokers.",

	Risky: risky.CancelReassignment,
})

// LastReplica is the rule for a broker that can become the leader of a partition although
// it has lost the partition's records.
var LastReplica = finding.Register(finding.Rule{
	Slug:     "last-replica-lost",
	Severity: finding.Error,
	Impact:   finding.Danger,
	// The empty directory is the lost disk, and must not be formatted yet.
	Effects: finding.Effects{OnNode: []*finding.Rule{loadrules.NotFormatted}},
	What: "A broker is the last in-sync replica of a partition, but its disk no longer has the partition's " +
		"records, for example because the disk failed, was replaced, is not mounted or lost power. If the topic " +
		"allows unclean elections, any broker with a lost disk is affected while the partition has no leader.",
	Why: "Kafka elects the last in-sync replica as leader even when its log is incomplete or empty. The other " +
		"replicas then truncate their logs to match, and the records are permanently lost.",
	Fix: "Check that the disk is mounted.\nIf the disk is lost, keep the broker stopped, and follow the runbook.",

	HelpTopic: "lost-disk",
})

// UntrimmedIndex is the rule for a time index that makes retention delete recent records.
var UntrimmedIndex = finding.Register(finding.Rule{
	Slug:     "time-index-untrimmed",
	Severity: finding.Error,
	Impact:   finding.Danger,
	What: "The time index (.timeindex file) of a partition's last segment ends in zeros, and the broker will not " +
		"rebuild it because its last shutdown was clean. This happens when a partition directory is copied from a " +
		"running broker, or is renamed back after Kafka marked it as stray.",
	Why: "The broker reads the zeros as a timestamp in 1970, so the segment appears to have expired. Once no " +
		"older segment is left, retention deletes the segment on all replicas. This can happen 30 seconds after " +
		"startup.",
	Fix: "Before you start the broker, delete the .index and .timeindex files of the last segment. Kafka " +
		"rebuilds them.",
	Risky: risky.RebuildIndexes,
})

// EpochAhead is the rule for replicas that have records of a later leader epoch than the
// metadata (KAFKA-18723; seen on 3.9.2, 4.3.1 and 4.4.0). On 3.7.2, the follower copied
// the records but still stayed out of the ISR.
var EpochAhead = finding.Register(finding.Rule{
	Slug:     "leader-epoch-ahead",
	Severity: finding.Warning,
	What: "A partition's log on a broker contains records with a higher leader epoch than the cluster metadata " +
		"has for that partition. This happens when cluster metadata was lost, or when a topic was recreated to " +
		"reuse an old partition directory.",
	Why: "Followers do not replicate these records. A follower that lacks them never joins the ISR, and its " +
		"broker logs \"Skipping batch\" continuously.",
	Fix: "Trigger leader changes until the partition's leader epoch reaches the epoch of the records. " +
		"Restarting the only in-sync replica increases the epoch by 2.\nCheck the epoch with 'kraftctl " +
		"inspect partitions'.",
})
