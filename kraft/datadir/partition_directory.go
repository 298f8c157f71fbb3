package datadir

import (
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// PartitionDirectory is the parsed name of a partition's directory.
type PartitionDirectory struct {
	Name      string // the whole name of the directory
	Partition string // TOPIC-PARTITION
	Topic     string
	Number    int32
	Suffix    string // "delete", "stray" or "future"; empty for an active replica
}

// IsActive reports whether the name has no suffix such as "-stray".
func (p PartitionDirectory) IsActive() bool { return p.Suffix == "" }

// IsMetadataLog reports whether the directory belongs to the metadata topic. It is then no replica,
// because LogManager.loadLogs skips every partition of that topic.
func (p PartitionDirectory) IsMetadataLog() bool { return p.Topic == "__cluster_metadata" }

// inactiveDirectoryPattern matches TOPIC-PARTITION.UNIQUE_ID-SUFFIX, such as
// "orders-0.0123abcd-delete", and captures TOPIC-PARTITION and SUFFIX.
var inactiveDirectoryPattern = text.LazyRegexp(`^(\S+-\S+)\.\S+-(delete|stray|future)$`)

// ParsePartitionDirectory parses a name as UnifiedLog.parseTopicPartitionName does. It
// returns false if the name, which must not be empty, is not that of a partition.
func ParsePartitionDirectory(name string) (PartitionDirectory, bool) {
	parsed := PartitionDirectory{Name: name, Partition: name}

	// Most names end in a digit, and do not need the regular expression.
	last := name[len(name)-1]
	endsInDigit := '0' <= last && last <= '9'
	if !endsInDigit {
		if match := inactiveDirectoryPattern().FindStringSubmatch(name); match != nil {
			parsed.Partition = match[1]
			parsed.Suffix = match[2]
		}
	}

	partition, ok := metadata.ParsePartitionName(parsed.Partition)
	if !ok {
		return PartitionDirectory{}, false
	}
	parsed.Topic = partition.Topic
	parsed.Number = partition.Partition
	return parsed, true
}
