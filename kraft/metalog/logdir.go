package metalog

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strconv"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/metaprops"
)

// LogDir is a log directory of a node, or a copy of one. It has one of two layouts:
//
//	nested, as on a node        flat, as in some copies
//	/var/lib/kafka/             /copies/node1/
//	  meta.properties             meta.properties
//	  bootstrap.checkpoint        bootstrap.checkpoint
//	  __cluster_metadata-0/       00000000000000000000.log
type LogDir struct {
	Path   string // name of the directory in messages
	Log    *Log   // empty if the directory is newly formatted or holds only topics
	Nested bool   // the metadata log has its own subdirectory
}

// LogDir returns the log directory that the log belongs to.
func (l *Log) LogDir() LogDir {
	if l.nested {
		return LogDir{Path: source.Join(l.displayPath, ".."), Log: l, Nested: true}
	}
	return LogDir{Path: source.Join(l.displayPath), Log: l}
}

// FileName returns the path to pass to [Log.ReadFile] for a file of the log directory, such
// as meta.properties.
func (d LogDir) FileName(base string) string {
	if d.Nested {
		return path.Join("..", base)
	}
	return base
}

// ReadFile returns the content of a small file in the log directory.
func (d LogDir) ReadFile(base string) ([]byte, error) { return d.Log.ReadFile(d.FileName(base)) }

// Properties reads meta.properties. The error wraps [fs.ErrNotExist] if the file is missing.
func (d LogDir) Properties() (metaprops.Properties, error) {
	data, err := d.ReadFile(metaprops.Name)
	if err != nil {
		return metaprops.Properties{}, err
	}

	props, err := metaprops.Parse(data)
	if err != nil {
		return props, fmt.Errorf("%s: %w", source.Join(d.Path, metaprops.Name), err)
	}
	return props, nil
}

// HasMetadata reports whether the directory has segments, snapshots or a bootstrap snapshot.
func (d LogDir) HasMetadata() bool {
	return !d.Log.isEmpty() || d.Log.Bootstrap.Kind == Bootstrap
}

// OnePerNode returns logs without the empty logs of nodes that have another log in the
// list. Kafka writes bootstrap.checkpoint to every log directory of a node, but keeps the
// metadata log in only one of them.
func OnePerNode(logs []*Log) []*Log {
	if len(logs) < 2 {
		return logs
	}

	type nodeKey struct {
		clusterID string
		nodeID    int32
	}
	indexByNode := map[nodeKey]int{}
	var kept []*Log
	for _, log := range logs {
		props, err := log.LogDir().Properties()
		if err != nil || props.NoNodeID || props.NoClusterID {
			kept = append(kept, log) // The node is unknown.
			continue
		}

		node := nodeKey{clusterID: props.ClusterID, nodeID: props.NodeID}
		i, seen := indexByNode[node]
		switch {
		case seen && log.isEmpty():
			continue
		case seen && kept[i].isEmpty():
			kept[i] = log
		default:
			indexByNode[node] = len(kept)
			kept = append(kept, log)
		}
	}
	return kept
}

// Partition is the directory of a topic partition in a log directory.
type Partition struct {
	Name   string // directory name, such as "orders-0"
	Topic  string
	Number int32

	// TopicID is zero if partition.metadata is invalid or missing. Kafka writes that file
	// together with the first record.
	TopicID clusterid.ID
}

// partitionNamePattern matches TOPIC-NUMBER.
var partitionNamePattern = text.LazyRegexp(`^([A-Za-z0-9._-]{1,249})-(\d{1,10})$`)

// Partitions lists the topic partitions in the log directory at the root of fsys, excluding
// the metadata log. After an I/O error, it also returns the partitions that it could list.
func Partitions(fsys fs.FS) ([]Partition, error) {
	var partitions []Partition
	entries, readErr := fs.ReadDir(fsys, ".")
	for _, entry := range entries {
		match := partitionNamePattern().FindStringSubmatch(entry.Name())
		if match == nil || !entry.IsDir() || entry.Name() == PartitionDir {
			continue
		}
		number, err := strconv.ParseInt(match[2], 10, 32)
		if err != nil {
			continue
		}

		partition := Partition{Name: entry.Name(), Topic: match[1], Number: int32(number)}
		data, err := fs.ReadFile(fsys, path.Join(partition.Name, "partition.metadata"))
		if err == nil {
			partition.TopicID, _ = ParsePartitionMetadata(data) // An invalid file yields the zero ID.
		} else if !errors.Is(err, fs.ErrNotExist) {
			readErr = errors.Join(readErr, err)
		}
		partitions = append(partitions, partition)
	}
	return partitions, readErr
}
