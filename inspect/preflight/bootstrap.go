// This file checks the two files that can hold a cluster's initial metadata records:
// bootstrap.checkpoint, and the bootstrap snapshot at offset 0 and epoch 0.

package preflight

import (
	"errors"
	"fmt"
	"maps"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// maxShownChanges limits the number of ignored metadata entries that a finding lists.
const maxShownChanges = 12

// waitForOwnSnapshot is the fix for records that only the previous release has loaded.
const waitForOwnSnapshot = "Run the node on its previous Kafka version until it writes a snapshot, " +
	"which will contain all metadata records."

func isBootstrapSnapshot(name metalog.Name) bool { return name.Offset == 0 && name.Epoch == 0 }

// checkpointPath returns the path of bootstrap.checkpoint for messages.
func (c *checker) checkpointPath() string { return c.Directory + "/" + metalog.BootstrapName }

// checkBootstrap checks the file that would initialize an empty log. Most releases decode
// bootstrap.checkpoint even if the log is not empty.
func (c *checker) checkBootstrap() error {
	file := c.log.Bootstrap
	if initializesFromSnapshot.Contains(c.rel) && c.bootstrapSnapshotRecords > 0 {
		file = c.bootstrapSnapshot
	}
	hasFile := file.Base != ""
	usesCheckpoint := hasFile && file == c.log.Bootstrap
	initializesLog := c.logIsEmpty() && !c.fetchesInitialRecords()

	switch {
	case initializesLog && hasFile:
		c.Reads.Bootstrap = file.Base
	case initializesLog:
		c.Reads.Bootstrap = initializedByDefault
		c.loaded.levels[release.MetadataVersionFeature] = defaultLevel(c.rel)
	case c.logIsEmpty():
		c.Reads.Bootstrap = initializedByLeader
	}

	if usesCheckpoint {
		c.addFileUse(c.checkpointPath(), useRead, c.describeInitialRecordsUse())
	} else if c.log.Bootstrap.Base != "" {
		c.addFileUse(c.checkpointPath(), useIgnored, "the bootstrap snapshot contains the initial metadata records")
	}

	initial := c.newScanner()
	initial.isBootstrapFile = true
	initial.initializesLog = initializesLog
	if err := c.readFile(file, initial.scanRecord); err != nil {
		return err
	}
	if initializesLog {
		maps.Copy(c.loaded.levels, initial.levels)
	}
	c.addFindings(initial.findings...)

	// Every release requires a metadata.version in an existing bootstrap.checkpoint
	// (org.apache.kafka.metadata.bootstrap.BootstrapMetadata.fromRecords).
	if usesCheckpoint && !initial.hasMetadataVersion() && len(initial.findings) == 0 {
		c.addFindings(c.corruptCheckpointFinding())
	}
	return nil
}

// corruptCheckpointFinding describes a bootstrap.checkpoint without a metadata.version,
// which a power failure can leave behind.
func (c *checker) corruptCheckpointFinding() Finding {
	path := c.checkpointPath()
	f := bootstrapDamaged.at(path, "the file is corrupt; it has no metadata.version record")
	f.Log = []string{"No FeatureLevelRecord for metadata.version was found in the bootstrap metadata " +
		"from the binary bootstrap metadata file: " + path}

	f.Fix = "The node has never run, so delete the files that formatting created and format the node again."
	if !c.logIsEmpty() || c.fetchesInitialRecords() {
		f.Fix = "Rename bootstrap.checkpoint, which the metadata log no longer needs: " + text.MoveAsideCommand(path)
	}
	return f
}

// bootstrapSnapshotUse returns how the release uses a bootstrap snapshot that it does not
// load as a regular snapshot.
func (c *checker) bootstrapSnapshotUse() (use, why string) {
	switch {
	case c.bootstrapSnapshotRecords == 0:
		return useRead, "provides the voters; contains no metadata records"
	case initializesFromSnapshot.Contains(c.rel) && c.logIsEmpty():
		return useRead, c.describeInitialRecordsUse()
	case initializesFromSnapshot.Contains(c.rel):
		return useRead, "only the voters are used; the log already has metadata records"
	case skipsBootstrapSnapshot.Contains(c.rel):
		return useRead, fmt.Sprintf("only the voters are used; Kafka %s skips metadata records in a bootstrap snapshot",
			c.rel)
	case replaysFromZero.Contains(c.rel):
		return useIgnored, fmt.Sprintf("Kafka %s replays the log from offset 0 instead", c.rel)
	default:
		return useIgnored, "a newer snapshot exists"
	}
}

// describeInitialRecordsUse explains whether the node applies its own initial records.
func (c *checker) describeInitialRecordsUse() string {
	switch {
	case !c.logIsEmpty():
		return "not applied; the log already has metadata records"
	case c.fetchesInitialRecords():
		return "not applied; " + fetchesFromLeader
	}
	return "provides the initial metadata records"
}

// checkIgnoredRecords reports metadata that exists only in the bootstrap snapshot, if the
// release ignores that metadata or never replicates it.
func (c *checker) checkIgnoredRecords(visible *metalog.Log) error {
	// In a damaged log, the metadata.version record may be among the unreadable records.
	lacksVersion := !c.logIsEmpty() && !c.loaded.hasMetadataVersion() && !c.loaded.damaged
	if lacksVersion {
		c.addFindings(c.missingVersionFinding())
	}

	hasNewerSnapshot := len(c.log.Snapshots) > 1
	loadsSnapshot := len(visible.Snapshots) > 0
	switch {
	case c.bootstrapSnapshotRecords == 0 || hasNewerSnapshot:
		return nil
	case loadsSnapshot && c.joinsDynamicQuorum():
		return nil
	case loadsSnapshot:
		return c.checkUnreplicatedRecords()
	case c.logIsEmpty() && (initializesFromSnapshot.Contains(c.rel) || c.fetchesInitialRecords()):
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
	case c.Reads.Bootstrap == metalog.BootstrapName:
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
	f := noVersionSet.at(c.Directory, "Kafka %s will not find a metadata.version record", c.rel)
	f.batchOffset = c.Reads.EndOffset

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
	inSegments := c.newScanner()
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
	hasOtherVoters := len(c.loaded.voters) > 1 || len(c.node.Voters) > 1 ||
		(c.quorum != nil && len(c.quorum.Voters) > 1)
	hasSingleRole := c.node.IsBroker() != c.node.IsController()
	if !hasOtherVoters && !hasSingleRole {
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

	switch c.Reads.Bootstrap {
	case metalog.BootstrapName:
		err = errors.Join(err, c.readFile(c.log.Bootstrap, loaded.Apply))
	case initializedByDefault:
		loaded.Image().Features[release.MetadataVersionFeature] = defaultLevel(c.rel)
	}
	return image.Diff(loaded.Image(), complete.Image()), err
}

// describeChanges returns a line for each of the first changes. It omits secret values.
func describeChanges(changes []image.Change) []string {
	var lines []string
	for _, change := range changes[:min(len(changes), maxShownChanges)] {
		line := change.Path
		if len(change.Fields) == 1 && !change.Fields[0].Secret && change.Fields[0].New != nil {
			line += fmt.Sprintf(" = %v", change.Fields[0].New)
		}
		lines = append(lines, line)
	}

	if more := len(changes) - maxShownChanges; more > 0 {
		lines = append(lines, fmt.Sprintf("... and %d more", more))
	}
	return lines
}
