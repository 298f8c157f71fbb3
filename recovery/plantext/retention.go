package plantext

import (
	"cmp"
	"fmt"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/table"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/recovery"
)

// suspensionReasons describes the effect that the settings in the source log would have.
var suspensionReasons = map[recovery.SuspensionReason]string{
	recovery.RecordsExpire:  "would delete surviving records within a day",
	recovery.HasRemoteData:  "could delete records in remote storage",
	recovery.ReplicaUnknown: "could delete records on a disk that was not examined",
	recovery.DefaultUnknown: "could delete records, because a broker's default is an unresolved ${...} reference",
}

// maxListedSuspensions bounds the table of suspended topics. The JSON report lists all of them.
const maxListedSuspensions = 50

// retentionWarnings names the topics whose retention or compaction is suspended, and what was
// assumed about the others.
func retentionWarnings(retention *recovery.Retention) recovery.Sentences {
	var warnings recovery.Sentences
	if topics := retention.Topics(); len(topics) > 0 {
		warnings.Addf("The recovery suspends the retention of %s, because the settings in the source log may be "+
			"outdated: %s. Disks will grow until you set the retention again.",
			text.Count(len(topics), "topic"), text.JoinFirstTen(topics))
	}
	if topics := retention.CompactedTopicNames(); len(topics) > 0 {
		warnings.Addf("The recovery suspends the compaction of %s, because the settings in the source log may be "+
			"outdated: %s. Disks will grow until you resume compaction.",
			text.Count(len(topics), "topic"), text.JoinFirstTen(topics))
	}
	if brokers := retention.UnconfiguredBrokers; len(brokers) > 0 {
		warnings.Addf("The plan assumes Kafka's default retention (7 days, no size limit) on %s. If a broker "+
			"keeps less, also pass its configuration file.", text.Nodes("broker", brokers))
	}
	return warnings
}

// writeSuspensions writes the section on the topics whose retention is suspended, if there are any.
func (w *planWriter) writeSuspensions(retention *recovery.Retention) {
	topics := retention.Topics()
	if len(topics) == 0 {
		return
	}
	w.section("Suspended retention")
	w.writeSuspensionTable(retention.Suspended, len(topics))
	w.item("The recovery sets %s and %s of these topics to -1 (unlimited).",
		facts.RetentionMsKey, facts.RetentionBytesKey)
	w.item("After the recovery, %s", howToResumeRetention(topics[0]))
}

// writeSuspensionTable writes the table of the suspended topics, of which there are count.
func (w *planWriter) writeSuspensionTable(groups []recovery.SuspendedTopics, count int) {
	const inherited = "broker default"
	t := table.Table{Indent: "  ", Columns: table.Columns(
		"TOPIC", "RETENTION.MS IN SOURCE LOG", "RETENTION.BYTES IN SOURCE LOG", "EFFECT OF THESE SETTINGS")}

	listed := 0
	for _, group := range groups {
		for _, topic := range group.Topics[:min(len(group.Topics), maxListedSuspensions-listed)] {
			t.Add(topic, cmp.Or(group.Milliseconds, inherited),
				cmp.Or(group.Bytes, inherited), suspensionReasons[group.Reason])
			listed++
		}
	}
	w.WriteString(t.String())
	if more := count - listed; more > 0 {
		fmt.Fprintf(w, "  ... and %d more; use --output json to list all\n", more)
	}
}

// explainCompaction returns the items of the section on the topics whose compaction is suspended.
func explainCompaction(retention *recovery.Retention) recovery.Sentences {
	var items recovery.Sentences
	if len(retention.Compacted) == 0 {
		return items
	}

	items.Addf("The recovery makes %s and %s of these topics unlimited. 'kraftctl recover verify' prints the "+
		"commands that resume compaction.", recovery.MinCompactionLagKey, recovery.MaxCompactionLagKey)
	for _, group := range retention.Compacted[:min(len(retention.Compacted), maxListedSuspensions)] {
		items.Addf("%s (in the source log: minimum %s, maximum %s)", text.JoinFirstTen(group.Topics),
			cmp.Or(group.MinLag, "not set"), cmp.Or(group.MaxLag, "not set"))
	}
	if len(retention.Compacted) > maxListedSuspensions {
		items.Addf("Use --output json to list all topics.")
	}
	return items
}

// howToResumeRetention returns a clause that explains how to end the suspension, with topic
// as the example. The command deliberately lacks the values from the source log, because
// pasting those could delete the records.
func howToResumeRetention(topic string) string {
	return fmt.Sprintf("find out which retention each topic had just before the failure, because Kafka deletes "+
		"older records as soon as you set it. Then run this command for each topic: "+
		"%s (or pass --delete-config %s,%s to use the brokers' defaults)",
		recovery.ResumeRetentionCommand(kafkatool.AnyBroker, topic),
		facts.RetentionMsKey, facts.RetentionBytesKey)
}
