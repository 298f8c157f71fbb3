package plantext

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/internal/table"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/recovery"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// listMetadataLosses describes the metadata that is or may be lost.
func listMetadataLosses(p *recovery.Plan) recovery.Sentences {
	if p.Rebuild != nil {
		return p.Loss.Words
	}
	const changes = "changes to users, ACLs, quotas and configurations"
	data := &p.TopicData

	var losses recovery.Sentences
	switch {
	case len(p.Strays) > 0:
		losses.Addf("The users, ACLs, quotas and configurations from before the loss of the metadata log are lost.")
	case data.OutdatedCount > 0:
		losses.Addf("The brokers' disks are newer than the source log: %s had a leader election that the log does "+
			"not contain. Any later %s are lost.", text.Count(data.OutdatedCount, "partition"), changes)
	case len(data.Adoptions) > 0:
		losses.Addf("The brokers' disks are newer than the source log: they have partitions that the log does not "+
			"contain. Any later %s are lost.", changes)
	case data.MetadataLoss == reconcile.Certain:
		losses.Addf("The last metadata records are lost, including any %s.", changes)
	case data.MetadataLoss != reconcile.None:
		losses.Addf("The last metadata records may be missing, such as %s.", changes)
	}

	// Usually the reasoning only shows that a loss cannot be ruled out. In these cases it names
	// records that the plan gives up, or the logs between which the operator must choose.
	lacksCommitted := !p.Loss.Safe && p.Loss.From < p.Loss.CertainEnd
	isDamaged := !p.Loss.Safe &&
		slices.ContainsFunc(p.Copies, func(log recovery.RankedCopy) bool { return log.Cut > 0 })
	if p.Chosen.Overridden || p.Chosen.Undecided || p.Chosen.Shortened || lacksCommitted || isDamaged {
		losses = append(losses, p.Loss.Words...)
	}
	return losses
}

// listDroppedFields returns the item of the section "What is lost" about unknown tagged fields.
func listDroppedFields(p *recovery.Plan) recovery.Sentences {
	var losses recovery.Sentences
	if len(p.DroppedFields) > 0 {
		losses.Addf("The recovered metadata will lack %s. A fork or a newer Kafka version may need such fields, "+
			"even to find topic records. If your Kafka version is newer than kraftctl, upgrade kraftctl and create "+
			"the plan again.", text.And(p.DroppedFields))
	}
	return losses
}

// maxListedAdoptions bounds the table of adopted topics. The JSON report lists all of them.
const maxListedAdoptions = 50

// writeAdoptions writes the table of the topics and partitions that exist only on the
// brokers' disks.
func (w *planWriter) writeAdoptions(adoptions []reconcile.Adoption) {
	if len(adoptions) == 0 {
		return
	}

	w.section("Topics and partitions that are added to the metadata from the brokers' disks")
	t := table.Table{Indent: "  ", Columns: table.Columns("TOPIC", "TOPIC ID", "PARTITIONS", "REPLICAS", "CHANGE")}
	for _, adoption := range adoptions[:min(len(adoptions), maxListedAdoptions)] {
		t.Add(adoption.Topic, adoption.TopicID, adoption.Count,
			describeReplicaCount(adoption), describeAdoption(adoption))
	}
	w.WriteString(t.String())
	if more := len(adoptions) - maxListedAdoptions; more > 0 {
		fmt.Fprintf(w, "  ... and %d more; use --output json to list all\n", more)
	}
	w.writeAdoptionAdvice(adoptions)
}

// describeReplicaCount returns the number of replicas of the added partitions, as "3" or "1-2".
func describeReplicaCount(adoption reconcile.Adoption) string {
	if lowest := adoption.MinReplicationFactor; lowest > 0 && lowest < adoption.ReplicationFactor {
		return fmt.Sprintf("%d-%d", lowest, adoption.ReplicationFactor)
	}
	return fmt.Sprint(adoption.ReplicationFactor)
}

// describeAdoption returns the text of the CHANGE column for adoption.
func describeAdoption(adoption reconcile.Adoption) string {
	switch {
	case adoption.PreviousCount > 0:
		return "had " + text.Count(adoption.PreviousCount, "partition")
	case adoption.ReplacesID != "":
		return "replaces the topic with ID " + adoption.ReplacesID
	case len(adoption.DeletingBrokers) > 0:
		return "new topic, but marked for deletion on " + text.Nodes("broker", adoption.DeletingBrokers)
	default:
		return "new topic"
	}
}

// writeAdoptionAdvice writes what the operator should check about the topics that are added
// from the brokers' disks.
func (w *planWriter) writeAdoptionAdvice(adoptions []reconcile.Adoption) {
	w.item("Check the partition counts, because they are inferred from the directories that were found. If a count " +
		"is too low, producers will send keys to different partitions than before. In that case, add the missing " +
		"partitions before you let producers connect.")
	w.item("Check the replication factors (REPLICAS). Replicas on lost disks are not recreated, and Kafka will not " +
		"report these partitions as under-replicated. Add any missing replicas with kafka-reassign-partitions.sh " +
		"after the recovery.")
	if slices.ContainsFunc(adoptions, func(a reconcile.Adoption) bool { return a.PreviousCount == 0 }) {
		w.item("The configuration of the new topics is lost. They get unlimited retention and no compaction " +
			"until you set their configuration again. Kafka's internal topics get their standard settings.")
	}
	if slices.ContainsFunc(adoptions, func(a reconcile.Adoption) bool { return a.ReplacesID != "" }) {
		w.item("kraftctl assumes that a replaced topic was deleted and recreated. " +
			"If the directories are instead left over from an older topic, move them away and create the plan again.")
	}
	if slices.ContainsFunc(adoptions, func(a reconcile.Adoption) bool { return len(a.DeletingBrokers) > 0 }) {
		w.item("A topic that is marked for deletion on some brokers was either deleted or reassigned. " +
			"If it was deleted, delete it again after the recovery.")
	}
}

// lossExplanations complete the sentence "Topic records may be lost in 3 partitions: ...".
var lossExplanations = map[reconcile.Cause]string{
	reconcile.NoReplica: "no replica survives, so the partitions will be empty.",
	reconcile.Diverged: "a replica has records that the next leader may lack, and Kafka would delete them. To keep " +
		"those records, back up the partition directories before you start the brokers.",
	reconcile.OutOfSync: "all in-sync replicas are lost. The best remaining replica becomes the leader, and it may " +
		"lack the latest records.",
	reconcile.NoIntactReplica: "no in-sync replica is known to be intact and current. A replica can lack its last " +
		"records after a power failure, in a copy of a running broker, or if its node is in --dead and may have " +
		"been restored.",
	reconcile.OlderSegmentsDeleted: "the oldest segments of the most up-to-date replicas are missing, and Kafka " +
		"did not delete them. If a copy of a disk is incomplete, pass a complete copy. To keep older records that " +
		"another replica still has, back up its directory before you start the brokers.",
	reconcile.RemoteDataDeleted: "no replica of these tiered partitions has any records. Kafka will start them " +
		"again at offset 0 and DELETE THEIR SEGMENTS IN REMOTE STORAGE. To keep those segments, copy them before " +
		"you start the brokers.",
	reconcile.RemoteDataUnlisted: "some records are only in remote storage, where Kafka will not find them. Either " +
		"the partitions are not recovered, or the surviving replicas of __remote_log_metadata do not list their " +
		"segments.",
	reconcile.RemoteEpochsMissing: "a replica of these tiered partitions has no usable leader-epoch-checkpoint. If " +
		"that replica ever becomes the leader, Kafka deletes records in remote storage. An intact replica leads if " +
		"one is equally up to date. Do not start a broker before 'recover apply' has checked it, " +
		"because that command prints the repair.",
	reconcile.NewerOnLostDisks: "the last ISR is not known for certain, so a lost or restored disk may have had " +
		"newer records than the other replicas.",
	reconcile.NotExamined: "a replica's disk was not examined. If that replica fell out of sync after the end of the " +
		"source log, it could become the leader, and the others would delete their newer records.",
	reconcile.OpenTransaction: "a transaction is open, and its state in __transaction_state may be lost. Such a " +
		"transaction never times out, and blocks read_committed consumers. Run 'kraftctl doctor' after the recovery.",
	reconcile.SetAside: "the recovery does not use directories that end in -stray or -future, or that appear to " +
		"belong to a deleted topic of the same name. If you may need their records, back up those directories.",
}

// listRecordLosses describes the topic records that are or may be lost.
func listRecordLosses(p *recovery.Plan) recovery.Sentences {
	var losses recovery.Sentences
	for _, loss := range p.TopicData.Losses {
		// The sentence on the unseen brokers covers this cause, which affects all of their partitions.
		if loss.Cause != reconcile.NotExamined && loss.Count > 0 {
			losses = append(losses, describeLoss(p, &loss))
		}
		if loss.Cause == reconcile.NewerOnLostDisks {
			losses = append(losses, describeUnknownPartitions(loss.Topics))
		}
	}

	// Without another loss, the summary states this condition.
	if count := p.TopicData.UnflushedCount; count > 0 && p.TopicData.RecordLoss != reconcile.None {
		losses.Addf("If brokers lost power, the last topic records may also be lost in %s: %s.",
			text.Count(count, "partition"), text.JoinFirstTenOf(p.TopicData.Unflushed, count))
	}
	for _, topic := range p.TopicData.Recreations {
		losses.Addf("Topic %s keeps ID %s, which appears to be newer than ID %s on %s. To keep the other ID instead, "+
			"move the directories with ID %[2]s out of the log directories, and create the plan again.",
			topic.Topic, topic.TopicID, topic.OldID, text.Nodes("broker", topic.OldBrokers))
	}

	if unseen := p.TopicData.UnseenBrokers; len(unseen) > 0 {
		risk := "A broker that lost records in a power failure could become a leader, and the other replicas " +
			"would delete those records."
		if !p.Loss.Safe {
			risk = "Kafka could elect a replica that lacks records, and marks topics that the source log lacks " +
				"as stray (3.6 and earlier deletes them)."
		}
		losses.Addf("The disks of %s were not examined. %s", text.Nodes("broker", unseen), risk)
	}
	return append(losses, describeStaleBackups(p)...)
}

// refetchWarnings names the replicas that 'recover apply' moves aside.
func refetchWarnings(p *recovery.Plan) recovery.Sentences {
	var warnings recovery.Sentences
	for _, refetch := range p.TopicData.Refetches {
		warnings.Addf("Broker %d lacks the oldest segments of %s: %s. To protect those records on the other brokers, "+
			"the recovery moves the incomplete replicas to %s in their log directory. Broker %[1]d needs free disk "+
			"space to copy the partitions again.", refetch.BrokerID, text.Count(len(refetch.Replicas), "replica"),
			text.JoinFirstTen(refetch.Replicas), p.OldReplicasName())
	}
	return warnings
}

// describeUnknownPartitions returns the sentences on the partitions of which no trace survives. topics
// are those that can be named.
func describeUnknownPartitions(topics []string) string {
	const risk = "kraftctl cannot list new topics and partitions that existed only on lost disks."
	if len(topics) == 0 {
		return risk
	}
	return fmt.Sprintf("%s Such partitions may be lost in these topics, among others: %s.",
		risk, text.JoinFirstTen(topics))
}

// describeStaleBackups explains why backups do not stand for the disks of their brokers.
func describeStaleBackups(p *recovery.Plan) recovery.Sentences {
	var reasons recovery.Sentences
	for _, saved := range p.TopicData.StaleBackups {
		reasons.Addf("The list of replicas in %s was not used, because %s.", saved.File, saved.ExplainStaleness())
	}
	return reasons
}

// describeLoss returns the sentences on the partitions that have the same risk.
func describeLoss(p *recovery.Plan, loss *reconcile.Loss) string {
	count := text.Count(loss.Count, "partition")
	affected := AffectedPartitions(loss, p.Replicas.Stale)
	if loss.Level == reconcile.None {
		return fmt.Sprintf("Kafka will drop records that were never committed in %s, as at any change of leader. "+
			"This affects only producers with acks=0 or acks=1. Affected: %s.", count, affected)
	}

	if loss.EndsBeforeHighWatermark() {
		return fmt.Sprintf("The given replicas lack committed records in %s: they end before a recorded high "+
			"watermark. If these are the only disks, those records ARE LOST. If you copied the directories while "+
			"Kafka was running, the brokers may still have the records, so stop the brokers and create the plan "+
			"from their present disks. Affected: %s.", count, affected)
	}

	explanation := lossExplanations[loss.Cause]
	isWholePartition := loss.Cause == reconcile.NoReplica || loss.Cause == reconcile.RemoteDataUnlisted
	if isWholePartition && !loss.RequiresConsent {
		explanation += " This is harmless if the topics were deleted."
	}
	if loss.Cause == reconcile.Diverged && len(p.TopicData.RunningBrokers) > 0 {
		explanation += " A running broker can become the leader even if it is behind, so first stop all brokers " +
			"and create the plan again."
	}

	verb := "may be lost"
	if loss.Level == reconcile.Certain {
		verb = "ARE LOST"
	}
	return fmt.Sprintf("Topic records %s in %s: %s Affected: %s.", verb, count, explanation, affected)
}

// AffectedPartitions lists some of the partitions of a loss, with their new leader if the
// recovery chooses an out-of-sync replica.
func AffectedPartitions(loss *reconcile.Loss, stale []recovery.StalePartition) string {
	const maxListed = 10
	names := slices.Clone(loss.Partitions[:min(maxListed, len(loss.Partitions))])

	for i, name := range names {
		index := slices.IndexFunc(stale, func(s recovery.StalePartition) bool { return s.Partition == name })
		if index < 0 {
			continue
		}
		if partition := stale[index]; partition.Leader >= 0 {
			names[i] += fmt.Sprintf(" (new leader: broker %d)", partition.Leader)
		} else {
			names[i] += fmt.Sprintf(" (survives on %s)", text.Nodes("broker", partition.Surviving))
		}
	}
	return text.JoinFirstTenOf(names, loss.Count)
}
