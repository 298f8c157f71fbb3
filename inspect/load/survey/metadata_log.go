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

	err := c.readFile(c.bootstrapSnapshot, func(r *metalog.Record) {
		if r.Record != nil {
			c.bootstrapSnapshotRecords++
		}
	})
	if err != nil {
		return err
	}

	snapshot, _ := c.prediction.Visible.SnapshotBefore(metalog.End) // the offset is 0 if there is none
	c.result.Reads = Reads{Records: c.loaded.records, EndOffset: max(c.loaded.endOffset, snapshot.Offset)}
	c.addObstacles(c.loaded.obstacles...)

	// The remaining checks depend on whether the scan found any metadata records.
	if err := c.checkBootstrap(); err != nil {
		return err
	}
	if c.lacksMetadataVersion() {
		c.addObstacles(c.missingVersionObstacle())
	}
	return c.checkSnapshotOnlyRecords()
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
		} else if _, isDamage := errors.AsType[*metalog.Damage](err); !isDamage {
			return err
		}
	}
	return nil
}
