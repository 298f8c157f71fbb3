package source

import (
	"fmt"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A LogSelection specifies which of the logs in or below a path [Opener.OpenTargets] keeps.
type LogSelection int

const (
	// OneLogPerNode selects one metadata log for each node.
	OneLogPerNode LogSelection = iota

	// MetadataAndTopics selects the partitions of topics, and every log directory that contains
	// metadata, even if that is only bootstrap.checkpoint. A node can have several such directories.
	MetadataAndTopics

	// AllLogDirs also selects log directories without metadata, such as one that holds only
	// topics, or that of a Kafka 4.4 broker that has never run.
	AllLogDirs
)

// excludes reports whether log is of a kind that s does not select.
func (s LogSelection) excludes(log *metalog.Log) bool {
	switch s {
	case AllLogDirs:
		return false
	case MetadataAndTopics:
		// Despite its name, HasMetadata is also true for the partition of a topic.
		return !log.LogDir().HasMetadata()
	default:
		return log.IsTopic || !log.LogDir().HasMetadata()
	}
}

// notFoundError returns the usage error for a path in which s selects no log.
func (s LogSelection) notFoundError(path string) error {
	if s == AllLogDirs {
		return fault.AsUsage(fmt.Errorf("no Kafka log directory found in %q", path), pathHint)
	}

	const hint = "specify the node's metadata.log.dir (by default the first entry of log.dirs), its " +
		metalog.PartitionDir + " directory, or a file in that directory"
	return fault.AsUsage(fmt.Errorf("no metadata log or snapshot found in %q", path), hint)
}
