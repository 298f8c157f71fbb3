package recovery

import (
	"slices"

	"github.com/kraftctl/kraftctl/inspect/copies"
)

// assessMetadataLoss returns which committed metadata records may be missing from source,
// the log that the recovery starts from. isOverridden is true if the operator selected source
// although another log is more recent.
func assessMetadataLoss(logs *copies.Assessment, source *copies.Copy, isOverridden bool) Loss {
	atRisk := logs.Loss(source)
	loss := Loss{
		Safe:       atRisk.From < 0, // From is -1 if no committed record can be missing
		CertainEnd: logs.Committed.Certain,
		Kept:       source.End,
		From:       atRisk.From,
		Until:      atRisk.Until,
	}
	loss.DropsTail = !loss.Safe && slices.ContainsFunc(logs.Ranked, func(log *copies.Copy) bool {
		return log.Tail != nil && log.Tail.Until > logs.Best().End
	})
	loss.Words = explainMetadataLoss(logs, source, loss, isOverridden)
	return loss
}

// refuteCompleteness corrects loss if the voters' logs seem complete, but the brokers' disks are
// newer than them.
func refuteCompleteness(loss Loss) Loss {
	loss.Safe = false
	loss.From = loss.CertainEnd
	loss.Words = []string{"Committed metadata records are missing: the brokers' disks have a topic, partition or " +
		"leader epoch that the metadata logs lack. A voter's disk was probably restored from an earlier state."}
	return loss
}

// explainMetadataLoss returns the sentences that describe loss to the operator. The other
// arguments are those of assessMetadataLoss.
func explainMetadataLoss(logs *copies.Assessment, source *copies.Copy, loss Loss, isOverridden bool) Sentences {
	explanation := Sentences{}
	if isOverridden {
		explanation = append(explanation, explainSkippedRecords(logs.Best(), loss)...)
	}
	explanation = append(explanation, logs.Explain()...)

	mayLoseRecords := !loss.Safe
	hasUncertainEnd := loss.CertainEnd < loss.Kept // the last records may not be committed

	mayHaveUnseenLeader := hasUncertainEnd && logs.Conflict == nil
	if mayLoseRecords && mayHaveUnseenLeader {
		explanation.Addf("The voters whose logs are missing or incomplete may have elected a leader that %s "+
			"did not follow. If that leader committed different records at %s, those records will be lost.",
			source.Title(), formatOffsets(loss.CertainEnd, loss.Kept))
	}

	// If the operator selected the source, explainSkippedRecords has named this offset.
	divergesBeforeCertainEnd := loss.From < min(loss.CertainEnd, loss.Kept)
	if mayLoseRecords && divergesBeforeCertainEnd && !isOverridden {
		explanation.Addf("Another metadata log diverges from the recovered log at offset %d. "+
			"It is unknown which of the two logs has the committed records.", loss.From)
	}

	if hasUncertainEnd {
		explanation.Addf("The metadata at %s may not have been committed. The new leader will commit it, "+
			"so a change that was never acknowledged may take effect.", formatOffsets(loss.CertainEnd, loss.Kept))
	}
	if mayLoseRecords {
		explanation = append(explanation, explainWhyLossIsUnlikely(logs, source)...)
	}
	return explanation
}

// explainSkippedRecords describes what is lost by not recovering from the best log.
func explainSkippedRecords(best *copies.Copy, loss Loss) Sentences {
	var explanation Sentences
	explanation.Addf("The log selected with --copy does not contain all records in the metadata log of %s. "+
		"Those records, up to offset %d, may have been committed. The two logs are identical before offset %d.",
		best.Title(), best.End-1, loss.From)

	skipsCommittedRecords := !loss.Safe && loss.From < loss.CertainEnd
	if skipsCommittedRecords {
		explanation.Addf("WARNING: Metadata records were committed at %s. Any of them that the selected log "+
			"lacks will be permanently lost.", formatOffsets(loss.From, loss.CertainEnd))
	}
	return explanation
}

// explainWhyLossIsUnlikely lists the signs that the source log is complete. None is a proof.
func explainWhyLossIsUnlikely(logs *copies.Assessment, source *copies.Copy) Sentences {
	var explanation Sentences

	isUndisputed := source.Tail == nil && logs.Conflict == nil
	if isUndisputed && len(source.Epochs) > 0 {
		last := source.Epochs[len(source.Epochs)-1]
		wasLastLeader := last.Leader == source.NodeID && last.Epoch == logs.CurrentEpoch()
		// A leader may have written more records after its backup was taken.
		if wasLastLeader && !source.Backup {
			explanation.Addf("%s was the leader in epoch %d, the latest epoch in any of the given logs. "+
				"A leader has every record committed in its epoch. Records are missing only if the other voters "+
				"elected a new leader after %s failed.",
				capitalize(source.Title()), last.Epoch, source.Title())
		}
	}

	for _, log := range logs.Ranked {
		isOtherObserver := log != source && !slices.Contains(logs.Voters, log.NodeID)
		wasCaughtUp := isUsableLog(log) && log.CurrentEpoch() <= log.LastEpoch
		if !isOtherObserver || !wasCaughtUp {
			continue
		}
		if copies.CompareRecency(source, log) >= 0 {
			explanation.Addf("The log of %s, an observer, ends at offset %d and is not ahead of the recovered log. "+
				"If that node was running until the quorum failed, it is less likely that records are missing.",
				log.Title(), log.End-1)
		}
	}
	return explanation
}

// checkAddressChangeIsLossless returns an error if a recovery that only changes the voters'
// addresses could lose committed records. No voter is lost in that case, so no loss is
// acceptable.
func checkAddressChangeIsLossless(mode Mode, loss Loss, source *copies.Copy) error {
	if mode != Endpoints || loss.Safe {
		return nil
	}

	const hint = "remove --copy, or pass the complete log directory of every voter; if a voter's disk is " +
		"corrupt or was restored, list that voter in --dead"
	const message = "cannot change voter addresses because all voters would replicate the metadata log in %s, " +
		"which may lack committed records. %s"
	mainReason := loss.Words[0] // a possible loss always has an explanation
	return conflictError(hint, message, source.Name, mainReason)
}
