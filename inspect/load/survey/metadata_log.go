// This file checks the snapshot and segments that a release loads.

package survey

import (
	"errors"
	"iter"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// checkMetadataLog checks quorum-state, the records that the release loads, and the files
// that hold the initial records.
func (c *surveyor) checkMetadataLog() error {
	if c.isDataDirectory() {
		c.result.Reads.Bootstrap = InitializedElsewhere
		return nil
	}
	if err := c.checkQuorumState(); err != nil {
		return err
	}

	count, err := c.countMetadataRecords(c.bootstrapSnapshot)
	if err != nil {
		return err
	}
	c.bootstrapSnapshotRecords = count

	visible := c.prediction.Visible
	c.result.Reads = summarizeReads(visible, c.loaded)
	c.addObstacles(c.loaded.obstacles...)

	// The remaining checks depend on whether the scan found any metadata records.
	if err := c.checkBootstrap(); err != nil {
		return err
	}
	if c.lacksMetadataVersion() {
		c.addObstacles(c.missingVersionObstacle())
	}
	return c.checkSnapshotOnlyRecords(visible)
}

// countMetadataRecords returns the number of readable metadata records in a file.
func (c *surveyor) countMetadataRecords(name metalog.Name) (int64, error) {
	var count int64
	err := c.readFile(name, func(r *metalog.Record) {
		if r.Record != nil {
			count++
		}
	})
	return count, err
}

// summarizeReads describes the records of the visible log, given the scanner that read them.
func summarizeReads(visible *metalog.Log, loaded *scanner) Reads {
	reads := Reads{Records: loaded.records, EndOffset: loaded.endOffset}
	if snapshot, ok := visible.SnapshotBefore(metalog.End); ok {
		reads.EndOffset = max(loaded.endOffset, snapshot.Offset)
	}
	return reads
}

// readFile calls visit for each readable record of a file. It does nothing if name is zero.
func (c *surveyor) readFile(name metalog.Name, visit func(*metalog.Record)) error {
	if name.Base == "" {
		return nil
	}

	file, err := c.log.Open(name)
	if err != nil {
		return err
	}
	err = visitRecords(file.Records(0), visit)
	return errors.Join(err, file.Close())
}

// visitRecords calls visit for each readable record. It skips damage, which checkDamage
// reports, and returns any other error.
func visitRecords(records iter.Seq2[*metalog.Record, error], visit func(*metalog.Record)) error {
	for r, err := range records {
		if err == nil {
			visit(r)
		} else if !isDamage(err) {
			return err
		}
	}
	return nil
}

// isDamage reports whether err describes corrupt or missing records, rather than a failure
// to read a file.
func isDamage(err error) bool {
	_, ok := errors.AsType[*metalog.Damage](err)
	return ok
}
