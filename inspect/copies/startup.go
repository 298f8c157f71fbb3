// This file determines what a start does to a copy, and whether its voter can therefore start.

package copies

import (
	"slices"

	"github.com/kraftctl/kraftctl/inspect/load"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// predictStartup sets c.Loss, c.endAfterStartup and c.loadsAllValidRecords. It reads the log again
// only if the log is damaged.
func (c *Copy) predictStartup() error {
	if !c.isUsable() {
		return nil
	}
	if c.Damages == 0 && !c.Prefix.Truncated && c.missingEnd == nil {
		c.endAfterStartup = c.logEnd().Resumed(c.Log.Snapshots)
		return nil
	}

	// The advice for a start includes moving the corrupt snapshots aside.
	log := *c.Log
	log.Snapshots = sliceutil.Reject(log.Snapshots, func(snapshot metalog.Name) bool {
		return slices.Contains(c.corruptSnapshots, snapshot)
	})
	prediction, err := load.Predict(&log, load.Options{Release: release.Newest()})
	if err != nil {
		return err
	}

	c.Loss = prediction.Loss
	c.endAfterStartup = metalog.OffsetAndEpoch{Offset: prediction.EndOffset, Epoch: prediction.EndEpoch}

	reachesEnd := prediction.EndOffset >= c.End && (c.Tail == nil || prediction.EndOffset >= c.Tail.Until)
	starts := prediction.Failure == nil && len(c.corruptSnapshots) == 0
	c.loadsAllValidRecords = starts && reachesEnd && c.Loss == nil
	return nil
}

// canStart reports whether the voter of c can take part in an election without a loss of records.
func (a *Assessment) canStart(c *Copy) bool {
	if c.IsComplete() {
		return c.Loss == nil
	}

	// Damage such as a torn last batch makes a copy suspect, because another node may have more
	// records. If no node has, then neither waiting nor a recovery gains anything for the only voter.
	hasOnlyDamage := !slices.ContainsFunc(c.Findings, func(f finding.Finding) bool {
		return f.Rule != Truncated.Slug && f.Rule != load.CorruptFile.Slug
	})
	isLongest := !slices.ContainsFunc(a.Ranked, func(other *Copy) bool { return other.End > c.endAfterStartup.Offset })
	return len(a.Voters) == 1 && hasOnlyDamage && c.loadsAllValidRecords && isLongest
}
