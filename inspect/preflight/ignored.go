// This file reports metadata records that exist only in the bootstrap snapshot (the snapshot
// at offset 0 and epoch 0). Kafka 4.4 writes a cluster's initial records there, but earlier
// releases either ignore those records or load them without copying them to the log.

package preflight

import (
	"errors"
	"fmt"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// maxShownChanges limits the number of ignored metadata entries that a finding lists.
const maxShownChanges = 12

// waitForOwnSnapshot is the fix for records that only the previous release has loaded.
const waitForOwnSnapshot = "Run the node on its previous Kafka version until it writes a snapshot, " +
	"which will contain all metadata records."

// checkIgnoredRecords reports metadata that exists only in the bootstrap snapshot, if the
// release ignores that metadata or never replicates it. visible is the result of
// [checker.visibleLog].
func (c *checker) checkIgnoredRecords(visible *metalog.Log) error {
	// In a damaged log, the metadata.version record may be among the unreadable records.
	lacksVersion := !c.logIsEmpty() && !c.loaded.hasMetadataVersion() && !c.loaded.damaged
	if lacksVersion {
		c.addFindings(c.missingVersionFinding())
	}

	hasNewerSnapshot := len(c.log.Snapshots) > 1
	if c.bootstrapSnapshotRecords == 0 || hasNewerSnapshot {
		return nil
	}

	loadsSnapshot := len(visible.Snapshots) > 0
	if loadsSnapshot {
		if c.joinsDynamicQuorum() {
			return nil // the node fetches its log, so it has nothing to replicate
		}
		return c.checkUnreplicatedRecords()
	}

	// Nothing is lost if an empty log is filled from the snapshot or by the active controller.
	getsInitialRecords := initializesFromSnapshot.Contains(c.rel) || c.fetchesInitialRecords()
	if c.logIsEmpty() && getsInitialRecords {
		return nil
	}

	changes, err := c.ignoredMetadata(visible)
	if err != nil || len(changes) == 0 {
		return err
	}

	f := c.ignoredRecordsFinding(changes)
	if !c.logIsEmpty() && !lacksVersion {
		f.Fix = waitForOwnSnapshot
	}
	c.addFindings(f)
	return nil
}

// ignoredRecordsFinding describes the metadata in the bootstrap snapshot that the node
// would start without.
func (c *checker) ignoredRecordsFinding(changes []image.Change) Finding {
	f := recordsIgnored.at(c.log.Path(c.bootstrapSnapshot.Base),
		"Kafka %s ignores the metadata records in this bootstrap snapshot, and no other file has them", c.rel)
	f.Count = c.bootstrapSnapshotRecords
	f.Details = describeChanges(changes)
	f.batchOffset = inSnapshot

	switch {
	case c.report.Reads.Bootstrap == metalog.BootstrapName:
		f.Evidence = []string{"Kafka will initialize the metadata log from " + metalog.BootstrapName + " instead"}
	case c.logIsEmpty():
		level := formatLevel(release.MetadataVersionFeature, defaultLevel(c.rel))
		f.Evidence = []string{fmt.Sprintf("Kafka will initialize the metadata log with its default "+
			"metadata.version %s and no other features", level)}
	}
	return f
}

// missingVersionFinding describes a log that has records but no metadata.version.
func (c *checker) missingVersionFinding() Finding {
	f := noVersionSet.at(c.dir, "Kafka %s will not find a metadata.version record", c.rel)
	f.batchOffset = c.report.Reads.EndOffset

	if requiresMetadataVersion.Contains(c.rel) {
		f.Log = []string{noVersionMessage}
		f.Fix = "The metadata log was created before Kafka 3.3, at metadata.version 1 (3.0-IV1). " +
			"While the cluster runs Kafka 3.3 to 3.9, " +
			"run '" + featuresTool + "upgrade --feature metadata.version=7', then wait for a snapshot."
	} else {
		f.Effect = Note
		f.Message += " and will assume level 1 (3.0-IV1)"
	}

	if c.bootstrapSnapshotRecords > 0 && !loadsBootstrapSnapshot.Contains(c.rel) {
		f.Evidence = []string{
			"the bootstrap snapshot sets metadata.version, but only Kafka 3.6 to 4.2 loads it from there",
		}
		f.Fix = waitForOwnSnapshot
	}
	return f
}

// checkUnreplicatedRecords reports records that the release loads from the bootstrap
// snapshot but never writes to the log, so that other nodes do not receive them.
func (c *checker) checkUnreplicatedRecords() error {
	segmentsOnly := *c.log
	segmentsOnly.Snapshots = nil
	inSegments := newScanner(c.rel, c.node)
	err := visitRecords(segmentsOnly.Records(wholeLog), inSegments.scanRecord)
	if err != nil || inSegments.hasMetadataVersion() {
		return err
	}

	f := recordsNotInLog.at(c.log.Path(c.bootstrapSnapshot.Base),
		"Kafka %s loads the records in this bootstrap snapshot but never writes them to the metadata log", c.rel)
	f.Evidence = []string{
		"if the cluster has other nodes, they will not receive the records, and broker-only nodes will never start",
		"Kafka 4.3 and later cannot load the metadata log until a newer snapshot exists",
	}
	f.Count = c.bootstrapSnapshotRecords
	f.batchOffset = inSnapshot
	f.Fix = "If the cluster has more than one node, format with 'kraftctl format --portable'."

	// A sole voter with both roles, or with unknown roles, may be the whole cluster.
	hasSingleRole := c.node.IsBroker() != c.node.IsController()
	if !c.hasSeveralVoters() && !hasSingleRole {
		f.Effect = Note
	}
	c.addFindings(f)
	return nil
}

// ignoredMetadata returns the changes from the state that the release would load to the
// state that the whole directory describes.
func (c *checker) ignoredMetadata(visible *metalog.Log) ([]image.Change, error) {
	complete := image.NewBuilder(image.Options{})
	loaded := image.NewBuilder(image.Options{})
	err := errors.Join(
		visitRecords(c.log.Records(wholeLog), complete.Apply),
		visitRecords(visible.Records(wholeLog), loaded.Apply),
		c.readControlRecords(c.bootstrapSnapshot, loaded.Apply),
	)

	// Add the initial records that the release would write to an empty log.
	switch c.report.Reads.Bootstrap {
	case metalog.BootstrapName:
		err = errors.Join(err, c.readFile(c.log.Bootstrap, loaded.Apply))
	case initializedByDefault:
		loaded.Image().Features[release.MetadataVersionFeature] = defaultLevel(c.rel)
	}
	return image.Diff(loaded.Image(), complete.Image()), err
}

// describeChanges returns a line for each of the first maxShownChanges changes. A line
// includes the new value if the change affects a single field that is not secret.
func describeChanges(changes []image.Change) []string {
	var lines []string
	for _, change := range changes[:min(len(changes), maxShownChanges)] {
		line := change.Path
		if len(change.Fields) == 1 {
			if field := change.Fields[0]; !field.Secret && field.New != nil {
				line += fmt.Sprintf(" = %v", field.New)
			}
		}
		lines = append(lines, line)
	}

	if more := len(changes) - maxShownChanges; more > 0 {
		lines = append(lines, fmt.Sprintf("... and %d more", more))
	}
	return lines
}
