package collect

import (
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
)

// partitionDirectory is the parsed name of a partition's directory.
type partitionDirectory struct {
	name      string // the whole name of the directory
	partition string // TOPIC-PARTITION
	topic     string
	number    int32
	suffix    string // "delete", "stray" or "future"; empty for an active replica
}

func (p partitionDirectory) isActive() bool { return p.suffix == "" }

// inactiveDirectoryPattern matches TOPIC-PARTITION.UNIQUE_ID-SUFFIX, such as
// "orders-0.0123abcd-delete", and captures TOPIC-PARTITION and SUFFIX.
var inactiveDirectoryPattern = text.LazyRegexp(`^(\S+-\S+)\.\S+-(delete|stray|future)$`)

// parsePartitionDirectory parses a name as UnifiedLog.parseTopicPartitionName does. It
// returns false if the name, which must not be empty, is not that of a partition.
func parsePartitionDirectory(name string) (partitionDirectory, bool) {
	parsed := partitionDirectory{name: name, partition: name}

	// Most names end in a digit, and do not need the regular expression.
	last := name[len(name)-1]
	endsInDigit := '0' <= last && last <= '9'
	if !endsInDigit {
		if match := inactiveDirectoryPattern().FindStringSubmatch(name); match != nil {
			parsed.partition = match[1]
			parsed.suffix = match[2]
		}
	}

	separator := strings.LastIndexByte(parsed.partition, '-')
	if separator <= 0 {
		return partitionDirectory{}, false
	}
	number, err := strconv.ParseInt(parsed.partition[separator+1:], 10, 32)
	if err != nil {
		return partitionDirectory{}, false
	}
	parsed.topic = parsed.partition[:separator]
	parsed.number = int32(number)
	return parsed, true
}
