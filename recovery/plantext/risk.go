package plantext

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/recovery"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// SummarizeRisk returns the one line that tells a harmless recovery from a harmful one. It uses
// capitals only if the operator has something to decide.
func SummarizeRisk(p *recovery.Plan) string {
	isUndecided := p.Chosen.Undecided || p.Replicas.CountUndecided() > 0
	if isUndecided || len(p.ControllerLogsInUse()) > 0 {
		return `DO NOT APPLY THIS PLAN. The section "Steps" explains how to create a usable plan.`
	}
	return summarizeRecordRisk(p) + " " + summarizeMetadataRisk(p)
}

// summarizeRecordRisk returns the sentence of the summary that is about topic records.
func summarizeRecordRisk(p *recovery.Plan) string {
	data := &p.TopicData
	required := p.RequiredConsent()

	// The disks of a broker that was killed can look the same as after a power failure.
	condition := ""
	if data.UnflushedCount > 0 {
		condition = ", unless brokers lost power"
	}

	switch {
	case data.RecordLoss == reconcile.Certain:
		return "TOPIC RECORDS WILL BE LOST" + conditionOfCertainLoss(data) + "."
	case data.RequiresLossConsent():
		return "TOPIC RECORDS MAY BE LOST."
	case required.UnseenBrokers:
		return fmt.Sprintf("TOPIC RECORDS ARE NOT VERIFIED without the disks of %s.",
			text.Nodes("broker", data.UnseenBrokers))
	case len(data.TieredTopicNames(reconcile.TieringUnknown)) > 0:
		return `RECORDS IN REMOTE STORAGE MAY BE LOST; see the section "Tiered storage".`
	case data.HasLoss(reconcile.RemoteEpochsMissing):
		return `RECORDS IN REMOTE STORAGE MAY BE LOST; see the section "What is lost".`
	case data.RecordLoss == reconcile.Possible:
		return "The surviving topic records are kept, but others may be missing."
	case data.HasLoss(reconcile.Diverged):
		return "No committed topic records are lost" + condition + "."
	default:
		return "No topic records are lost" + condition + "."
	}
}

// conditionOfCertainLoss returns the clause that limits the claim of a certain loss, or "" if a loss does
// not depend on when the files were copied.
func conditionOfCertainLoss(data *recovery.TopicData) string {
	for _, loss := range data.Losses {
		if loss.Level == reconcile.Certain && !loss.EndsBeforeHighWatermark() {
			return ""
		}
	}
	return ", unless you passed copies of running brokers"
}

// summarizeMetadataRisk returns the sentence of the summary that is about metadata.
func summarizeMetadataRisk(p *recovery.Plan) string {
	switch {
	case p.Rebuild != nil:
		return "ALL METADATA IS LOST."
	case len(p.Strays) > 0:
		return "ALL METADATA FROM BEFORE THE NEW METADATA LOG IS LOST."
	case p.TopicData.MetadataLoss == reconcile.Certain:
		return "RECENT METADATA CHANGES ARE LOST."
	case len(p.DroppedFields) > 0 && p.TopicData.MetadataLoss == reconcile.Possible:
		return "UNKNOWN METADATA FIELDS ARE LOST, and recent metadata changes may be lost."
	case len(p.DroppedFields) > 0:
		return "UNKNOWN METADATA FIELDS ARE LOST."
	case p.TopicData.MetadataLoss == reconcile.Possible:
		return "Recent metadata changes may be lost."
	default:
		return "No metadata changes are lost."
	}
}

// describeMetadataLoss returns the summary of the metadata changes that are or may be
// lost.
func describeMetadataLoss(p *recovery.Plan) string {
	if p.Rebuild != nil {
		return "CERTAIN; all users, ACLs, quotas and topic settings are lost"
	}
	sourceEnd := fmt.Sprintf("the source log ends at offset %d (written %s)",
		p.Loss.Kept-1, describeSourceTime(p))
	if p.Chosen.Shortened {
		sourceEnd = fmt.Sprintf("--end-offset discards the metadata records after offset %d", p.Loss.Kept-1)
	}

	switch p.TopicData.MetadataLoss {
	case reconcile.None:
		return "none"
	case reconcile.Certain:
		return "CERTAIN; " + sourceEnd
	default:
		return "possible; " + sourceEnd
	}
}

// describeSourceTime returns when the last record of the source log was written.
func describeSourceTime(p *recovery.Plan) string {
	return cmp.Or(text.FormatTime(int64(p.SourceLog().LastTime)), "at an unknown time")
}

// describeRecordLoss returns the summary of the topic records that are or may be lost.
func describeRecordLoss(data *recovery.TopicData) string {
	counts := map[reconcile.Level]int{}
	for _, loss := range recovery.DistinctLosses(data.Losses) {
		counts[loss.Level] += loss.Count
	}

	var parts []string
	if count := counts[reconcile.Certain]; count > 0 {
		parts = append(parts, "CERTAIN in "+text.Count(count, "partition")+conditionOfCertainLoss(data))
	}
	if count := counts[reconcile.Possible]; count > 0 {
		parts = append(parts, "possible in "+text.Count(count, "partition"))
	}
	if len(parts) > 0 {
		return strings.Join(parts, "; ")
	}
	if data.HasLoss(reconcile.NewerOnLostDisks) {
		return "possible in partitions that existed only on lost disks"
	}
	if unknown := data.TieredTopicNames(reconcile.TieringUnknown); len(unknown) > 0 {
		return "possible in the remote storage of " + text.Count(len(unknown), "topic")
	}
	if len(data.UnseenBrokers) > 0 {
		return "none, if the disks that were not examined are intact"
	}
	if data.UnflushedCount > 0 {
		return "none, unless a power failure erased unflushed records"
	}
	return "none"
}
