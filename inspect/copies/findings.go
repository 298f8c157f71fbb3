package copies

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/load"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// IsComplete reports whether nothing suggests that the node once had more records than this
// copy of its metadata log. The result is valid only after [Assess].
func (c *Copy) IsComplete() bool { return len(c.Findings) == 0 }

func (c *Copy) hasFinding(r *finding.Rule) bool {
	return slices.ContainsFunc(c.Findings, func(f finding.Finding) bool { return f.Rule == r.Slug })
}

// report adds a finding of rule r to the copy. It is a warning, because one incomplete copy does
// not mean that the quorum has lost records.
func (c *Copy) report(r *finding.Rule, format string, args ...any) {
	f := r.At(finding.Place{File: c.Name}, format, args...)
	f.Severity = finding.Warning
	c.Findings = append(c.Findings, f)
}

// addEvidence adds a line of evidence to the finding that was reported last.
func (c *Copy) addEvidence(format string, args ...any) {
	last := &c.Findings[len(c.Findings)-1]
	*last = last.WithEvidence(fmt.Sprintf(format, args...))
}

// checkCopies sets the Findings of every copy. Each finding is a reason why the copy may
// lack records that its node once had.
func (a *Assessment) checkCopies() {
	votes := a.collectVotes()
	for _, c := range a.Ranked {
		c.Findings = []finding.Finding{}
		if snapshot := c.newestCorruptSnapshot(); snapshot.Offset > c.End {
			c.report(load.CorruptFile, "the latest snapshot is corrupt, and the log segments cannot replace it")
			c.addEvidence("snapshot %s", snapshot.Base)
		}

		hasUsableRecords := c.isUsable() && c.End > 0
		if hasUsableRecords {
			c.checkLogEnd()
			a.checkEpochs(c)
			a.checkOrigin(c)
		} else {
			c.reportNoUsableRecords()
		}

		// These checks come last because they skip disks that were reported as Replaced.
		c.checkLostVotes(votes)
		a.checkLostProgress(c)
	}
}

// reportNoUsableRecords reports why c has no records that a node could start from.
func (c *Copy) reportNoUsableRecords() {
	switch {
	case c.Damage != nil:
		c.report(load.CorruptFile, "the metadata log is corrupt from the start, so no node can start from it")
	case c.End > 0:
		c.report(load.CorruptFile,
			"the metadata log starts at offset %d, but no snapshot covers the earlier records", c.Start)
	case c.hasFinding(load.CorruptFile):
		// The records were in the corrupt snapshot, which has already been reported.
	default:
		c.report(Empty, "the metadata log is empty, so this node would vote for any candidate")
	}
}

// checkLogEnd reports evidence that the log once continued after its last valid batch.
// c.Prefix must not be nil.
func (c *Copy) checkLogEnd() {
	switch {
	case c.Tail != nil:
		c.report(load.CorruptFile, "the metadata log is corrupt at offset %d", c.End)
		c.addEvidence("%s", c.describeTail())
	case c.missingEnd != nil:
		c.report(load.CorruptFile, "metadata records after offset %d may be lost", c.End-1)
		c.addEvidence("%v", c.missingEnd)
	case c.Prefix.Truncated:
		c.report(Truncated, "the batch after offset %d is truncated or corrupt, and it may have been committed",
			c.End-1)
	}

	hasOverlap := c.Damage != nil && c.Damage.Kind == metalog.Overlap
	if hasOverlap && !c.hasFinding(load.CorruptFile) {
		c.report(load.CorruptFile, "the end of the metadata log is unknown because two batches have the same offset")
		c.addEvidence("%v", c.Damage)
	}
}

// describeTail summarizes c.Tail, which must not be nil.
func (c *Copy) describeTail() string {
	description := fmt.Sprintf("Kafka cannot read %s between offset %d and offset %d",
		text.Count(c.Tail.Records, "record"), c.End, c.Tail.Until-1)
	if topics := c.Tail.affected.namesFrom(c.End); len(topics) > 0 {
		description += "; the unreadable records affect " + FormatTopics(topics)
	}
	return description
}

// checkEpochs reports epochs in c that may be too high. No checksum covers the epoch of a
// batch, so only quorum-state and the other copies can reveal that it is corrupt.
func (a *Assessment) checkEpochs(c *Copy) {
	if q := c.Quorum; q != nil && q.LeaderEpoch < c.LastEpoch {
		c.report(Unconfirmed, "the log ends in epoch %d, but quorum-state has epoch %d", c.LastEpoch, q.LeaderEpoch)
		c.addEvidence("either quorum-state is stale or the epoch in the log is corrupt")
	}

	// If two copies have the same batch in different epochs, distrust the higher epoch, which
	// would make its log look more recent. An unusable copy is itself the more likely culprit.
	for _, other := range sliceutil.Filter(a.Ranked, (*Copy).isUsable) {
		agreement := a.agree(c, other)
		offset := agreement.At
		differsOnlyInEpoch := other != c && agreement.SameContent
		if differsOnlyInEpoch && c.EpochAt(offset) > other.EpochAt(offset) {
			c.report(Unconfirmed, "the epoch of the batch at offset %d is corrupt", offset)
			c.addEvidence("the batch has epoch %d here, but %s has the same batch in epoch %d",
				c.EpochAt(offset), other.Title(), other.EpochAt(offset))
			return
		}
	}
}

// checkOrigin reports a copy that is not the current state of its node's original disk.
func (a *Assessment) checkOrigin(c *Copy) {
	switch {
	case c.Backup && c.InUse != "":
		c.report(Backup, "the metadata log was read while the node was running, so newer records may be missing")
		c.addEvidence("stop the node, and read its log directory again")
	case c.Backup:
		c.report(Backup, "the metadata log is a backup or an earlier state, so it lacks any records written later")
		c.addEvidence("if the node's disk is readable, pass its log directory as well")
	}

	registeredID := a.Best().voterDirectoryID(c.NodeID)
	bothIDsKnown := registeredID != "" && c.DirectoryID != ""
	if bothIDsKnown && registeredID != c.DirectoryID {
		c.report(Replaced, "this disk replaced the original disk of voter %d", c.NodeID)
		c.addEvidence("its directory ID is %s, but the voter set lists %s", c.DirectoryID, registeredID)
	}
}
