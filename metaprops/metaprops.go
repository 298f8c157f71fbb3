// Package metaprops reads and writes meta.properties, the file that marks a Kafka log
// directory as formatted and ties it to a cluster and a node. [Parse] and
// [Properties.Marshal] handle one file; [Load] and [Inspect] read all directories of a node.
//
//	#                                     the empty comment Kafka passes to Properties.store
//	#Sat Nov 21 06:01:01 UTC 2026         when it was written
//	node.id=1                             v1; v0 has broker.id, and may lack it
//	directory.id=MvDxzVmcRsaTz33bUuRU6A   from 3.7 on (KIP-858)
//	version=1                             absent means 0
//	cluster.id=XcZZOzUqS4yHOjhMQB6JLQ     v0 may lack it
//
// Like Kafka, the package reads the file as Latin-1 but, from 3.7 on, writes it as UTF-8.
//
// Source: MetaProperties, MetaPropertiesEnsemble and PropertiesUtils in
// org.apache.kafka.metadata.properties (since 3.7), and
// kafka.server.BrokerMetadataCheckpoint (up to 3.6).
package metaprops

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Name is the name of the file in each log directory.
const Name = "meta.properties"

const (
	versionKey     = "version"
	clusterIDKey   = "cluster.id"
	nodeIDKey      = "node.id"
	directoryIDKey = "directory.id"
)

// The values of [Properties.Version].
const (
	zooKeeperVersion = 0
	kraftVersion     = 1
)

// dateLayout is java.util.Date.toString: EEE MMM dd HH:mm:ss zzz yyyy.
const dateLayout = "Mon Jan 02 15:04:05 MST 2006"

// FileIn returns the path of meta.properties in dir. An empty dir is the current
// directory.
func FileIn(dir string) string { return fsx.Join(dir, Name) }

// Properties is the content of a meta.properties file.
type Properties struct {
	Version     int // the file's format: 1 in KRaft mode, 0 in ZooKeeper mode
	ClusterID   string
	NodeID      int32         // node.id, or broker.id in version 0
	DirectoryID *clusterid.ID // directory.id; nil when the file has none
	// NoClusterID and NoNodeID are true if the file lacks that ID, which only version 0
	// allows.
	NoClusterID, NoNodeID bool
}

// Parse parses a meta.properties file as Kafka 3.7 and later do. Errors have Kafka's
// messages.
func Parse(data []byte) (Properties, error) {
	raw, err := java.ParseProperties(data)
	if err != nil {
		return Properties{}, err
	}
	return decode(raw)
}

// decode converts and validates the entries of a file, in the same order as Kafka.
// The errors are capitalized and punctuated because they are Kafka's messages.
func decode(raw *java.Properties) (Properties, error) {
	var p Properties
	version, err := decodeVersion(raw)
	if err != nil {
		return p, err
	}
	p.Version = version

	writtenID, hasNodeID := raw.Get(p.idKey())
	switch {
	case hasNodeID:
		nodeID, err := java.ParseInt(writtenID, 32)
		if err != nil {
			return p, fmt.Errorf("Unable to read %s as a base-10 number.", p.idKey())
		}
		p.NodeID = int32(nodeID)
	case p.Version == zooKeeperVersion:
		p.NoNodeID = true
	default:
		return p, fmt.Errorf("Failed to find %s", p.idKey())
	}

	clusterID, hasClusterID := raw.Get(clusterIDKey)
	p.ClusterID = clusterID
	p.NoClusterID = !hasClusterID

	if written, ok := raw.Get(directoryIDKey); ok {
		id, err := clusterid.Parse(written)
		if err != nil {
			return p, fmt.Errorf("Unable to read directory.id as a Uuid: %w", err)
		}
		p.DirectoryID = &id
	}

	if p.NoClusterID && p.Version == kraftVersion {
		return p, errors.New("cluster.id was not found.")
	}
	return p, nil
}

// decodeVersion returns the format of a file. A file without a version is from ZooKeeper mode.
func decodeVersion(raw *java.Properties) (int, error) {
	written, ok := raw.Get(versionKey)
	if !ok {
		return zooKeeperVersion, nil
	}

	version, err := java.ParseInt(java.Trim(written), 32)
	if err != nil {
		return 0, fmt.Errorf("Invalid meta.properties version string '%s'", written)
	}
	if version != zooKeeperVersion && version != kraftVersion {
		return 0, fmt.Errorf("Unknown meta.properties version number %d", version)
	}
	return int(version), nil
}

// idKey returns the key of the node's ID.
func (p Properties) idKey() string {
	if p.Version == zooKeeperVersion {
		return "broker.id"
	}
	return nodeIDKey
}

// Directory returns the directory ID as text, or "" if the file has none.
func (p Properties) Directory() string {
	if p.DirectoryID == nil {
		return ""
	}
	return p.DirectoryID.String()
}

// Marshal returns the file as the given Kafka version writes it, with the keys in the
// order of Java's hash table. The date comment shows now in its own time zone. Marshal
// supports only version 1, because it always writes node.id.
func (p Properties) Marshal(rel release.Release, now time.Time) []byte {
	// Up to 3.6, Kafka writes non-ASCII characters as escapes. Later versions write UTF-8.
	escaping := java.ToWriter
	if rel <= release.V3_6 {
		escaping = java.ToStream
	}

	var b strings.Builder
	b.WriteString("#\n#" + now.Format(dateLayout) + "\n")
	writeEntry := func(key, value string) {
		b.WriteString(java.EscapeKey(key, escaping) + "=" + java.EscapeValue(value, escaping) + "\n")
	}

	writeEntry(nodeIDKey, strconv.Itoa(int(p.NodeID)))
	if p.DirectoryID != nil {
		writeEntry(directoryIDKey, p.DirectoryID.String())
	}
	writeEntry(versionKey, strconv.Itoa(p.Version))
	writeEntry(clusterIDKey, p.ClusterID)
	return []byte(b.String())
}

// JavaPath normalizes a Unix path as java.io.File and java.nio.file.Path do. It removes
// repeated and trailing slashes, but keeps "." and "..".
func JavaPath(path string) string {
	for strings.Contains(path, "//") {
		path = strings.ReplaceAll(path, "//", "/")
	}
	if path == "/" {
		return path
	}
	return strings.TrimSuffix(path, "/")
}

// DescribeMismatch explains why the directory does not belong to the given cluster and node, as
// in "belongs to node 2, not to node 1". It returns "" if the directory does belong to
// them.
func (p Properties) DescribeMismatch(cluster string, node int32) string {
	switch {
	case !p.NoClusterID && p.ClusterID != cluster:
		return fmt.Sprintf("belongs to cluster %s, not to cluster %s", p.ClusterID, cluster)
	case !p.NoNodeID && p.NodeID != node:
		return fmt.Sprintf("belongs to node %d, not to node %d", p.NodeID, node)
	}
	return ""
}

// ShowClusterID returns a cluster ID for use in a sentence, where an empty ID would be invisible.
func ShowClusterID(id string) string {
	if id == "" {
		return `"" (empty)`
	}
	return id
}
