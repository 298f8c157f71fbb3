package datadir

import (
	"errors"
	"io/fs"
	"path"

	"github.com/kraftctl/kraftctl/clusterid"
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

// Partitions lists the active replicas in the log directory at the root of fsys, including
// symbolic links to them. The result is sorted by name. Like [fs.ReadDir], it returns
// the partitions that it could list together with an I/O error.
func Partitions(fsys fs.FS) ([]Partition, error) {
	var partitions []Partition
	entries, readErr := fs.ReadDir(fsys, ".")
	for _, entry := range entries {
		parsed, ok := ParsePartitionDirectory(entry.Name())
		if !ok || !parsed.IsActive() || parsed.IsMetadataLog() || !IsDirectory(fsys, entry) {
			continue
		}

		partition := Partition{Name: parsed.Name, Topic: parsed.Topic, Number: parsed.Number}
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

// IsDirectory reports whether an entry at the root of fsys is a directory or a symbolic link to one.
// Kafka follows such links.
func IsDirectory(fsys fs.FS, entry fs.DirEntry) bool {
	if entry.Type()&fs.ModeSymlink == 0 {
		return entry.IsDir()
	}
	info, err := fs.Stat(fsys, entry.Name())
	return err == nil && info.IsDir()
}
