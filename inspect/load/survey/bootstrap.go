// This file checks the two files that can hold a cluster's initial metadata records:
// bootstrap.checkpoint, and the bootstrap snapshot at offset 0 and epoch 0.

package survey

import (
	"maps"

	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// logIsEmpty reports whether the release would find no metadata record in the log. The
// result is valid once the log has been scanned.
func (c *surveyor) logIsEmpty() bool { return c.result.Reads.Records == 0 }

// isBrokerOnly reports whether the node is known to be a broker and not a controller.
func (c *surveyor) isBrokerOnly() bool { return c.node.IsBroker() && !c.node.IsController() }

// fetchesInitialRecords reports whether the node is known to get the first records of its
// log from the active controller, instead of writing them itself.
func (c *surveyor) fetchesInitialRecords() bool {
	return c.isBrokerOnly() || c.joinsDynamicQuorum()
}

// initializesLog reports whether the node would write the initial records to its log itself.
func (c *surveyor) initializesLog() bool {
	return c.logIsEmpty() && !c.fetchesInitialRecords()
}

// initialRecordsFile returns the file from which the release reads the initial records. The
// result is zero if there is no such file.
func (c *surveyor) initialRecordsFile() metalog.Name {
	if initializesFromSnapshot.Contains(c.rel) && c.bootstrapSnapshotRecords > 0 {
		return c.bootstrapSnapshot
	}
	return c.log.Bootstrap
}

// checkBootstrap checks the file that would initialize an empty log, and reports where the
// initial records come from. The file matters even if the log is not empty, because most
// releases decode bootstrap.checkpoint at every start.
func (c *surveyor) checkBootstrap() error {
	file := c.initialRecordsFile()
	c.result.Reads.Bootstrap = c.initialRecordsSource(file)
	if c.result.Reads.Bootstrap == InitializedByDefault {
		c.loaded.levels[release.MetadataVersionFeature] = defaultLevel(c.rel)
	}

	initial := newScanner(c.rel, c.node)
	initial.isBootstrapFile = true
	initial.initializesLog = c.initializesLog()
	if err := c.readFile(file, initial.Record); err != nil {
		return err
	}
	if initial.initializesLog {
		maps.Copy(c.loaded.levels, initial.levels)
	}
	c.addObstacles(initial.obstacles...)

	// Every release requires a metadata.version in an existing bootstrap.checkpoint
	// (org.apache.kafka.metadata.bootstrap.BootstrapMetadata.fromRecords). The file counts
	// as corrupt only if no other obstacle explains why the record is missing.
	usesCheckpoint := c.log.Bootstrap.Base != "" && file == c.log.Bootstrap
	isCorrupt := !initial.hasMetadataVersion() && len(initial.obstacles) == 0
	if usesCheckpoint && isCorrupt {
		c.addObstacles(c.corruptCheckpointObstacle())
	}
	return nil
}

// initialRecordsSource returns the value of [Reads.Bootstrap], given the result of
// initialRecordsFile.
func (c *surveyor) initialRecordsSource(file metalog.Name) string {
	switch {
	case !c.logIsEmpty():
		return ""
	case c.fetchesInitialRecords():
		return InitializedByLeader
	case file.Base == "":
		return InitializedByDefault
	default:
		return file.Base
	}
}

// corruptCheckpointObstacle describes a bootstrap.checkpoint without a metadata.version,
// which a power failure can leave behind.
func (c *surveyor) corruptCheckpointObstacle() Obstacle {
	path := c.dir + "/" + metalog.BootstrapName
	o := BootstrapCorrupt.in(path)
	o.Log = []string{"No FeatureLevelRecord for metadata.version was found in the bootstrap metadata " +
		"from the binary bootstrap metadata file: " + path}
	return o
}

// isUnused reports whether the directory has no trace of an earlier start. The result is valid
// once the log has been scanned.
func (c *surveyor) isUnused() bool {
	// An empty log alone proves nothing, because the node may have lost its records.
	hadRecords := c.prediction.EndOffset > 0 || c.prediction.EarlierRecords != ""
	hadLeader := c.quorum != nil && c.quorum.LeaderID >= 0
	return !hadRecords && !hadLeader && !c.wasUsedByBroker()
}
