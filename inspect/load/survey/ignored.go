// This file reports metadata records that exist only in the bootstrap snapshot (the snapshot
// at offset 0 and epoch 0). Kafka 4.4 writes a cluster's initial records there, but earlier
// releases either ignore those records or load them without copying them to the log.
// The most serious consequence is a log without a metadata.version.

package survey

import (
	"errors"
	"fmt"

	"github.com/kraftctl/kraftctl/inspect/load"
	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// maxShownChanges limits the number of ignored metadata entries that an obstacle lists.
const maxShownChanges = 12

// checkSnapshotOnlyRecords reports metadata that exists only in the bootstrap snapshot, if
// the release ignores that metadata or never replicates it.
func (c *surveyor) checkSnapshotOnlyRecords() error {
	hasNewerSnapshot := len(c.log.Snapshots) > 1
	if c.bootstrapSnapshotRecords == 0 || hasNewerSnapshot {
		return nil
	}

	loadsSnapshot := len(c.prediction.Visible.Snapshots) > 0
	if loadsSnapshot {
		return c.checkUnreplicatedRecords()
	}
	return c.checkIgnoredRecords()
}

// checkIgnoredRecords reports the metadata that the node lacks because the release skips the
// bootstrap snapshot.
func (c *surveyor) checkIgnoredRecords() error {
	// Nothing is lost if an empty log is filled from the snapshot or by the active controller.
	getsInitialRecords := initializesFromSnapshot.Contains(c.rel) || c.fetchesInitialRecords()
	if c.logIsEmpty() && getsInitialRecords {
		return nil
	}

	changes, err := c.ignoredMetadata()
	if err != nil || len(changes) == 0 {
		return err
	}

	o := RecordsIgnored.in(c.log.Path(c.bootstrapSnapshot.Base))
	o.Count = c.bootstrapSnapshotRecords
	o.Details = describeChanges(changes)
	o.batchOffset = inSnapshot
	c.addObstacles(o)
	return nil
}

// lacksMetadataVersion reports whether the release loads records, but none that sets
// metadata.version. It returns false for a damaged log, where that record may be unreadable.
func (c *surveyor) lacksMetadataVersion() bool {
	if c.logIsEmpty() || c.prediction.Incomplete {
		return false
	}
	if len(c.prediction.State.HiddenChanges()) > 0 {
		return false // a record that kraftctl cannot read may set it
	}
	return !c.loaded.hasMetadataVersion()
}

// missingVersionObstacle describes a log that has records but no metadata.version.
func (c *surveyor) missingVersionObstacle() Obstacle {
	o := NoMetadataVersion.in(c.dir)
	o.batchOffset = c.result.Reads.EndOffset

	if requiresMetadataVersion.Contains(c.rel) {
		o.Log = []string{noVersionMessage}
	} else {
		o.Effect = Note
	}
	return o
}

// checkUnreplicatedRecords reports records that the release loads from the bootstrap
// snapshot but never writes to the log, so that other nodes do not receive them.
func (c *surveyor) checkUnreplicatedRecords() error {
	if c.joinsDynamicQuorum() {
		return nil // the node fetches its log, so it has nothing to replicate
	}

	// A metadata.version in the segments shows that the initial records reached the log.
	segmentsOnly := *c.log
	segmentsOnly.Snapshots = nil
	inSegments := newScanner(c.rel, c.node)
	if err := visitRecords(segmentsOnly.Records(load.WholeLog, metalog.SkipNoOps()), inSegments.Record); err != nil {
		return err
	}
	if !inSegments.hasMetadataVersion() {
		c.addObstacles(c.unreplicatedRecordsObstacle())
	}
	return nil
}

// unreplicatedRecordsObstacle describes initial records that other nodes do not receive. The
// obstacle is only a note if the cluster may have no other nodes.
func (c *surveyor) unreplicatedRecordsObstacle() Obstacle {
	o := RecordsNotInLog.in(c.log.Path(c.bootstrapSnapshot.Base))
	o.Count = c.bootstrapSnapshotRecords
	o.batchOffset = inSnapshot

	// A broker-only or controller-only node cannot form a cluster by itself.
	hasSingleRole := c.node.IsBroker() != c.node.IsController()
	hasOtherNodes := hasSingleRole || c.hasSeveralVoters()
	if !hasOtherNodes {
		o.Effect = Note
	}
	return o
}

// ignoredMetadata returns the changes from the state that the release would load to the
// state that the whole directory describes. There are none if the log has its own initial records.
func (c *surveyor) ignoredMetadata() ([]tree.Change, error) {
	complete := image.NewBuilder(image.Options{})
	loaded := image.NewBuilder(image.Options{})

	err := visitRecords(c.log.Records(load.WholeLog, metalog.SkipNoOps()), func(record *metalog.Record) {
		complete.Apply(record)
		if load.IsReadWithoutSnapshot(record) {
			loaded.Apply(record)
		}
	})

	// Add the initial records that the release would write to an empty log.
	switch c.result.Reads.Bootstrap {
	case metalog.BootstrapName:
		err = errors.Join(err, c.readFile(c.log.Bootstrap, loaded.Apply))
	case InitializedByDefault:
		loaded.Image().Features[release.MetadataVersionFeature] = defaultLevel(c.rel)
	}
	if err != nil {
		return nil, err
	}
	return tree.Diff(loaded.Image(), complete.Image()), nil
}

// describeChanges returns a line for each of the first maxShownChanges changes, and a final
// line that counts the omitted changes.
func describeChanges(changes []tree.Change) []string {
	lines := sliceutil.Map(changes[:min(len(changes), maxShownChanges)], describeChange)
	if omitted := len(changes) - maxShownChanges; omitted > 0 {
		lines = append(lines, fmt.Sprintf("... and %d more", omitted))
	}
	return lines
}

// describeChange returns the path of the changed entry. It adds the new value if the change
// affects a single field that is not secret.
func describeChange(change tree.Change) string {
	if len(change.Fields) != 1 {
		return change.Path
	}
	field := change.Fields[0]
	if field.Secret || field.New == nil {
		return change.Path
	}
	return fmt.Sprintf("%s = %v", change.Path, field.New)
}
