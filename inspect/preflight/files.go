// This file checks the layout of the log directory, meta.properties and quorum-state.

package preflight

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// quorumStateName is the name of the file in which a node stores its election state.
const quorumStateName = "quorum-state"

// brokerCheckpointFiles are the files that a broker creates in each of its log directories.
var brokerCheckpointFiles = []string{
	"recovery-point-offset-checkpoint",
	"log-start-offset-checkpoint",
	"replication-offset-checkpoint",
	"cleaner-offset-checkpoint",
}

// isPartitionDirectory reports whether the given directory is the metadata partition
// itself, rather than the log directory that contains the partition.
func (c *checker) isPartitionDirectory() bool {
	return !c.log.LogDir().Nested && len(c.log.Segments)+len(c.log.Snapshots) > 0
}

// isDataDirectory reports whether a broker has used the directory for topic data only, and
// keeps its metadata log elsewhere.
func (c *checker) isDataDirectory() bool {
	if c.log.LogDir().Nested || c.isPartitionDirectory() {
		return false
	}
	return slices.ContainsFunc(c.log.Files, func(name metalog.Name) bool {
		return slices.Contains(brokerCheckpointFiles, name.Base)
	})
}

func (c *checker) addFileUse(file, use, why string) {
	c.Files = append(c.Files, FileUse{File: strings.TrimPrefix(file, "./"), Use: use, Why: why})
}

// checkMetaProperties checks meta.properties, and copies its IDs to the report.
func (c *checker) checkMetaProperties() error {
	path := source.Join(c.Directory, metaprops.Name)
	data, err := c.log.LogDir().ReadFile(metaprops.Name)
	if errors.Is(err, fs.ErrNotExist) {
		c.reportMissingMetaProperties(path)
		return nil
	}
	if err != nil {
		return err
	}

	properties, parseErr := metaprops.Parse(data)
	if parseErr == nil {
		c.ClusterID = properties.ClusterID
		if !properties.NoNodeID {
			c.NodeID = &properties.NodeID
		}
	}

	version := fmt.Sprintf("version %d", properties.Version)
	switch {
	case parseErr != nil:
		f := metaProperties.at(path, "cannot parse the file: %v", parseErr)
		f.Fix = "Run 'kraftctl info' on the directory to see what is wrong with meta.properties."
		c.addFindings(f)
		c.addFileUse(path, useRead, "rejected as invalid")

	case properties.NoNodeID:
		f := metaProperties.at(path, "the file is corrupt; it has no node ID")
		f.Log = []string{"Error: node ID not found in " + c.Directory}
		f.Fix = "Add version=1, cluster.id and node.id to meta.properties. " +
			"If the file is empty, 'kraftctl ensure' can do this for you. The node's data is not affected."
		c.addFindings(f)
		c.addFileUse(path, useRead, "rejected as invalid")

	case properties.Version == 0 && rejectsZkMetaProperties.Contains(c.rel):
		f := metaProperties.at(path,
			"the file has version 0 (ZooKeeper mode), but Kafka %s requires version 1 in KRaft mode", c.rel)
		f.Log = []string{"Expected version 1, but got version 0"}
		f.isAboutVersion = true
		c.addFindings(f)
		c.addFileUse(path, useMisread, version+" (ZooKeeper mode)")

	case properties.DirectoryID != nil && !supportsDirectoryIDs.Contains(c.rel):
		why := fmt.Sprintf("%s; Kafka %s ignores directory.id and leaves it in place", version, c.rel)
		c.addFileUse(path, useRead, why)

	case properties.DirectoryID == nil && supportsDirectoryIDs.Contains(c.rel):
		c.addFileUse(path, useRead, fmt.Sprintf("%s; Kafka %s adds a directory.id at startup", version, c.rel))

	default:
		c.addFileUse(path, useRead, version)
	}
	return nil
}

// reportMissingMetaProperties reports that path does not exist. That is expected if only
// the metadata partition was given.
func (c *checker) reportMissingMetaProperties(path string) {
	if c.isPartitionDirectory() {
		f := metaProperties.at("", "meta.properties and bootstrap.checkpoint were not checked; they are outside %s",
			metalog.PartitionDir)
		f.Effect = Note
		f.Evidence = []string{"to check these files too, pass the node's whole log directory"}
		c.addFindings(f)
		return
	}

	f := metaProperties.at(path, "the file is missing, so Kafka treats the directory as unformatted")
	f.Log = []string{noMetaPropertiesMessage.forRelease(c.rel)}
	f.Fix = "If the directory is a copy, copy meta.properties too. Otherwise, run 'kraftctl format' to format it."
	c.addFindings(f)
	c.addFileUse(path, useMissing, "the directory is not formatted")
}

// checkQuorumState checks the quorum-state file, if there is one, and sets c.quorum.
func (c *checker) checkQuorumState() error {
	if !slices.ContainsFunc(c.log.Files, func(n metalog.Name) bool { return n.Kind == metalog.QuorumState }) {
		return nil
	}
	data, err := c.log.ReadFile(quorumStateName)
	if err != nil {
		return err
	}
	path := c.log.Path(quorumStateName)
	quorum, parseErr := metalog.ParseQuorum(data)

	var maxVersion int16
	if c.rel >= release.V3_8 {
		maxVersion = 1
	}

	// Decode the version separately, because ParseQuorum fails for versions that are newer
	// than kraftctl.
	var header struct {
		Version int16 `json:"data_version"`
	}
	headerErr := json.Unmarshal(data, &header)
	if headerErr == nil && header.Version > maxVersion {
		c.quorum = &quorum
		c.quorumIsNewer = parseErr != nil
		c.addFileUse(path, useMisread, fmt.Sprintf("data_version %d", header.Version))

		f := quorumState.at(path, "the file has data_version %d, but Kafka %s supports at most data_version %d",
			header.Version, c.rel, maxVersion)
		f.Evidence = []string{"Kafka 3.8 and later writes data_version 1 for a dynamic quorum"}
		f.Log = []string{fmt.Sprintf(quorumVersionMessage.forRelease(c.rel), header.Version), noVotersMessage}
		c.addFindings(f)
		return nil
	}
	if parseErr != nil {
		return nil //nolint:nilerr // checkDamage reports a corrupt file
	}

	c.quorum = &quorum
	c.addFileUse(path, useRead, fmt.Sprintf("data_version %d", quorum.DataVersion))
	c.checkStaticVoters(path)
	return nil
}

// checkStaticVoters compares controller.quorum.voters with the quorum-state file at path,
// as org.apache.kafka.raft.QuorumState.initialize does in older releases.
func (c *checker) checkStaticVoters(path string) {
	configured := c.node.VoterIDs()
	recorded := slices.Sorted(slices.Values(c.quorum.Voters))
	votersDiffer := len(configured) > 0 && len(recorded) > 0 && !slices.Equal(configured, recorded)
	if !votersDiffer || !comparesVoters.Contains(c.rel) {
		return
	}

	f := votersRefused.at(path, "the file lists voters %s, but controller.quorum.voters has %s",
		text.IDList(recorded), text.IDList(configured))
	f.Evidence = []string{"Kafka 3.7 and earlier requires the two lists to match"}
	f.Fix = fmt.Sprintf("Change controller.quorum.voters back so that it lists voters %s.", text.IDList(recorded))
	f.Log = []string{"is different from the voter set read from the state file"}
	c.addFindings(f)
}
