package recovery

import (
	"slices"

	"github.com/kraftctl/kraftctl/inspect/copies"
)

// assessMetadataLoss returns which committed metadata records the source log may lack.
// isOverridden is true if the operator selected it although another log is more recent.
func assessMetadataLoss(logs *copies.Assessment, source *copies.Copy, isOverridden bool) Loss {
	doubt := logs.Loss(source)
	loss := Loss{
		Safe:       doubt.From < 0,
		CertainEnd: logs.Committed.Certain,
		Kept:       source.End,
		From:       doubt.From,
		Until:      doubt.Until,
	}

	words := sentences{}
	if isOverridden {
		words = append(words, explainSkippedRecords(logs.Best(), loss)...)
	}
	words = append(words, logs.Explain()...)

	hasUncertainEnd := loss.CertainEnd < loss.Kept
	if !loss.Safe && hasUncertainEnd && logs.Conflict == nil {
		words.addf("The voters whose logs are missing or incomplete may have elected a leader that %s did not follow. "+
			"If that leader committed different records at %s, those records will be lost.",
			source.Title(), formatOffsets(loss.CertainEnd, loss.Kept))
	}
	if !loss.Safe && !isOverridden && loss.From < min(loss.CertainEnd, loss.Kept) {
		words.addf("Another metadata log diverges from the recovered log at offset %d. "+
			"It is unknown which of the two logs has the committed records.", loss.From)
	}
	if hasUncertainEnd {
		words.addf("The metadata at %s may not have been committed. The new leader will commit it, so a change that "+
			"was never acknowledged may take effect.", formatOffsets(loss.CertainEnd, loss.Kept))
	}
	if !loss.Safe {
		words = append(words, explainWhyLossIsUnlikely(logs, source)...)
	}

	loss.Words = words
	return loss
}

// explainSkippedRecords describes what is lost by not recovering from the best log.
func explainSkippedRecords(best *copies.Copy, loss Loss) sentences {
	var words sentences
	words.addf("The log selected with --copy does not contain all records in the metadata log of %s. "+
		"Those records, up to offset %d, may have been committed. The two logs are identical before offset %d.",
		best.Title(), best.End-1, loss.From)
	if loss.From >= 0 && loss.From < loss.CertainEnd {
		words.addf("WARNING: Records were committed at %s. Any of them that the selected log lacks will be "+
			"permanently lost.", formatOffsets(loss.From, loss.CertainEnd))
	}
	return words
}

// explainWhyLossIsUnlikely lists the signs that the source log is complete. None is a proof.
func explainWhyLossIsUnlikely(logs *copies.Assessment, source *copies.Copy) sentences {
	var words sentences

	if len(source.Epochs) > 0 && source.Tail == nil && logs.Conflict == nil {
		last := source.Epochs[len(source.Epochs)-1]
		if last.Leader == source.NodeID && last.Epoch == logs.CurrentEpoch() {
			words.addf("%s was the leader in epoch %d, the latest epoch in any of the given logs. "+
				"A leader has every record committed in its epoch. Records are missing only if the other voters "+
				"elected a new leader after %s failed.",
				capitalize(source.Title()), last.Epoch, source.Title())
		}
	}

	for _, log := range logs.Ranked {
		isOtherObserver := log != source && !slices.Contains(logs.Voters, log.NodeID)
		wasCaughtUp := log.Prefix != nil && log.CurrentEpoch() <= log.LastEpoch
		if isOtherObserver && wasCaughtUp && copies.CompareRecency(source, log) >= 0 {
			words.addf("The log of %s, an observer, ends at offset %d and is not ahead of the recovered log. "+
				"If that node was running until the quorum failed, it is less likely that records are missing.",
				log.Title(), log.End-1)
		}
	}
	return words
}

// checkAddressChangeIsLossless refuses to risk committed records when no voter is lost.
func checkAddressChangeIsLossless(mode Mode, loss Loss, source *copies.Copy) error {
	if mode != Endpoints || loss.Safe {
		return nil
	}
	return conflictError("remove --copy, or pass the complete log directory of every voter; if a voter's disk is "+
		"corrupt, pass --dead IDS --force-standalone",
		"cannot change voter addresses because all voters would replicate the metadata log in %s, which may lack "+
			"committed records. %s",
		source.Name, loss.Words[0])
}
