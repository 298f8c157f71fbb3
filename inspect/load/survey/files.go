// This file checks the layout of the log directory and its meta.properties.

package survey

import (
	"errors"
	"io/fs"
	"slices"

	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/metaprops"
)

// brokerCheckpointFiles are the files that a broker creates in each of its log directories.
var brokerCheckpointFiles = []string{
	"recovery-point-offset-checkpoint",
	"log-start-offset-checkpoint",
	"replication-offset-checkpoint",
	"cleaner-offset-checkpoint",
}

// isPartitionDirectory reports whether the given directory is the metadata partition
// itself, rather than the log directory that contains the partition.
func (c *surveyor) isPartitionDirectory() bool {
	return !c.log.LogDir().Nested && len(c.log.Segments)+len(c.log.Snapshots) > 0
}

// isDataDirectory reports whether a broker has used the directory for topic data only, and
// keeps its metadata log elsewhere.
func (c *surveyor) isDataDirectory() bool {
	if c.log.LogDir().Nested || c.isPartitionDirectory() {
		return false
	}
	return slices.ContainsFunc(c.log.Files, func(name metalog.Name) bool {
		return slices.Contains(brokerCheckpointFiles, name.Base)
	})
}

// wasUsedByBroker reports whether the directory has a broker's checkpoint files, so that it may
// also have replicas.
func (c *surveyor) wasUsedByBroker() bool {
	return slices.ContainsFunc(brokerCheckpointFiles, func(name string) bool {
		_, err := c.log.LogDir().ReadFile(name)
		return !errors.Is(err, fs.ErrNotExist)
	})
}

// checkMetaProperties checks meta.properties, and copies its IDs to the result.
func (c *surveyor) checkMetaProperties() error {
	path := inputfs.Join(c.dir, metaprops.Name)
	data, err := c.log.LogDir().ReadFile(metaprops.Name)
	if errors.Is(err, fs.ErrNotExist) {
		c.reportMissingMetaProperties(path)
		return nil
	}
	if err != nil {
		return err
	}

	properties, err := metaprops.Parse(data)
	if err != nil {
		o := MetaUnparsable.in(path)
		o.Cause = err.Error()
		c.addObstacles(o)
		return nil //nolint:nilerr // an invalid file is a result of the survey
	}

	c.result.ClusterID = properties.ClusterID
	if properties.NoNodeID {
		o := MetaLacksNodeID.in(path)
		o.Log = []string{"Error: node ID not found in " + c.dir}
		c.addObstacles(o)
		return nil
	}

	c.result.NodeID = &properties.NodeID
	if properties.IsFromZooKeeper() && rejectsZkMetaProperties.Contains(c.rel) {
		o := MetaVersion.in(path)
		o.Log = []string{"Expected version 1, but got version 0"}
		c.addObstacles(o)
	}
	return nil
}

// reportMissingMetaProperties reports that path does not exist. That is expected if only
// the metadata partition was given.
func (c *surveyor) reportMissingMetaProperties(path string) {
	if c.isPartitionDirectory() {
		c.addObstacles(PartitionOnly.in(""))
		return
	}

	o := MetaMissing.in(path)
	o.Log = []string{noMetaPropertiesMessage.forRelease(c.rel)}
	c.addObstacles(o)
}
