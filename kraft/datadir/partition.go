package datadir

import (
	"errors"
	"io/fs"
	"path"
	"strconv"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Partition is the directory of a topic partition in a log directory.
type Partition struct {
	Name   string // directory name, such as "orders-0"
	Topic  string
	Number int32

	// TopicID is zero if partition.metadata is invalid or missing. Kafka writes that file
	// together with the first record.
	TopicID clusterid.ID
}

// partitionNamePattern matches a directory name such as "orders-0". Its groups are the topic
// and the partition number.
var partitionNamePattern = text.LazyRegexp(`^([A-Za-z0-9._-]{1,249})-(\d{1,10})$`)

// Partitions lists the topic partitions in the log directory at the root of fsys, excluding
// the metadata log and symbolic links. The result is sorted by name. Like [fs.ReadDir], it returns
// the partitions that it could list together with an I/O error.
func Partitions(fsys fs.FS) ([]Partition, error) {
	var partitions []Partition
	entries, readErr := fs.ReadDir(fsys, ".")
	for _, entry := range entries {
		if !entry.IsDir() || entry.Name() == metalog.PartitionDir {
			continue
		}
		partition, ok := parsePartitionName(entry.Name())
		if !ok {
			continue
		}

		data, err := fs.ReadFile(fsys, path.Join(partition.Name, "partition.metadata"))
		if err == nil {
			partition.TopicID, _ = metalog.ParsePartitionMetadata(data) // An invalid file yields the zero ID.
		} else if !errors.Is(err, fs.ErrNotExist) {
			readErr = errors.Join(readErr, err)
		}
		partitions = append(partitions, partition)
	}
	return partitions, readErr
}

// parsePartitionName returns the partition, without its topic ID, that a directory name
// denotes. It reports whether the name is that of a partition.
func parsePartitionName(name string) (Partition, bool) {
	match := partitionNamePattern().FindStringSubmatch(name)
	if match == nil {
		return Partition{}, false
	}

	topic := match[1]
	number, err := strconv.ParseInt(match[2], 10, 32)
	if err != nil {
		return Partition{}, false
	}
	return Partition{Name: name, Topic: topic, Number: int32(number)}, true
}
