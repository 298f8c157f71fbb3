// Package metaprops reads and writes meta.properties, the file that marks a Kafka log
// directory as formatted and ties it to a cluster and a node. [Read] reads the file
// in a local directory, and [Parse] and [Properties.Marshal] convert its content. [Load] and
// [Inspect] read all directories of a node.
//
// A file that Kafka writes in KRaft mode looks like this:
//
//	#
//	#Sat Nov 21 06:01:01 UTC 2026
//	node.id=1
//	directory.id=MvDxzVmcRsaTz33bUuRU6A
//	version=1
//	cluster.id=XcZZOzUqS4yHOjhMQB6JLQ
//
// Kafka 3.7 added directory.id (KIP-858). A file from ZooKeeper mode has version 0 or no
// version. It has broker.id instead of node.id, and may lack broker.id and cluster.id.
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
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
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

// IsKey reports whether Kafka writes a key to meta.properties in KRaft mode.
func IsKey(key string) bool {
	switch key {
	case versionKey, clusterIDKey, nodeIDKey, directoryIDKey:
		return true
	default:
		return false
	}
}

// The values of [Properties.Version].
const (
	VersionZooKeeper = 0
	VersionKRaft     = 1
)

// dateLayout is java.util.Date.toString: EEE MMM dd HH:mm:ss zzz yyyy.
const dateLayout = "Mon Jan 02 15:04:05 MST 2006"

// FileIn returns the path of meta.properties in dir. An empty dir is the current
// directory.
func FileIn(dir string) string { return fsx.Join(dir, Name) }

// Properties is the content of a meta.properties file.
type Properties struct {
	Version     int           // the file's format: VersionKRaft or VersionZooKeeper
	ClusterID   string        // cluster.id as written; it need not be a valid UUID
	NodeID      int32         // node.id, or broker.id in version 0
	DirectoryID *clusterid.ID // directory.id; nil when the file has none
	// NoClusterID and NoNodeID are true if the file lacks that ID, which only version 0
	// allows.
	NoClusterID, NoNodeID bool

	// EncodingFault describes the first line that Kafka reads differently than an editor shows it, as in
	// "line 1 contains a byte order mark". It is empty for most files.
	EncodingFault string
}

// IsFromZooKeeper reports whether a broker in ZooKeeper mode created the file.
func (p Properties) IsFromZooKeeper() bool { return p.Version == VersionZooKeeper }

// IDs returns the cluster ID and the node ID. Each is nil if the file lacks it.
func (p Properties) IDs() (clusterID *string, nodeID *int32) {
	if !p.NoClusterID {
		clusterID = &p.ClusterID
	}
	if !p.NoNodeID {
		nodeID = &p.NodeID
	}
	return clusterID, nodeID
}

// Parse parses a meta.properties file as Kafka 3.7 and later do. Errors have Kafka's
// messages, followed by any [Properties.EncodingFault]. Unlike Kafka, it rejects a file
// of more than 1 MiB.
func Parse(data []byte) (Properties, error) {
	// Kafka writes about 150 bytes. Each line of a crafted file needs as much memory as that.
	const maxSize = 1 << 20
	if len(data) > maxSize {
		return Properties{}, fmt.Errorf("the file has %d bytes, which is too large for %s (the limit is %d MiB)",
			len(data), Name, maxSize>>20)
	}

	raw, err := java.ParseProperties(data)
	if err != nil {
		return Properties{}, err
	}
	p, err := decode(raw)
	if err != nil {
		return Properties{}, java.BlameEncoding(err, data)
	}
	if faults := java.FindEncodingFaults(data); len(faults) > 0 {
		p.EncodingFault = faults[0].Error()
	}
	return p, nil
}

// decode converts and validates the entries of a file. The order of the checks is Kafka's,
// and determines the error for a file with several mistakes. The errors are capitalized
// and punctuated because they are Kafka's messages.
func decode(raw *java.Properties) (Properties, error) {
	version, err := decodeVersion(raw)
	if err != nil {
		return Properties{}, err
	}
	p := Properties{Version: version}

	writtenID, hasNodeID := raw.Get(p.idKey())
	if !hasNodeID && version == VersionKRaft {
		return Properties{}, fmt.Errorf("Failed to find %s", p.idKey())
	}
	if hasNodeID {
		nodeID, err := java.ParseInt(writtenID, 32)
		if err != nil {
			return Properties{}, fmt.Errorf("Unable to read %s as a base-10 number.", p.idKey())
		}
		p.NodeID = int32(nodeID)
	}
	p.NoNodeID = !hasNodeID

	clusterID, hasClusterID := raw.Get(clusterIDKey)
	p.ClusterID = clusterID
	p.NoClusterID = !hasClusterID

	if written, ok := raw.Get(directoryIDKey); ok {
		id, err := clusterid.Parse(written)
		if err != nil {
			return Properties{}, fmt.Errorf("Unable to read directory.id as a Uuid: %w", err)
		}
		p.DirectoryID = &id
	}

	if !hasClusterID && version == VersionKRaft {
		return Properties{}, errors.New("cluster.id was not found.")
	}
	return p, nil
}

// decodeVersion returns the format of a file. A file without a version is from ZooKeeper mode.
func decodeVersion(raw *java.Properties) (int, error) {
	written, ok := raw.Get(versionKey)
	if !ok {
		return VersionZooKeeper, nil
	}

	version, err := java.ParseInt(java.Trim(written), 32)
	if err != nil {
		return 0, fmt.Errorf("Invalid meta.properties version string '%s'", written)
	}
	if version != VersionZooKeeper && version != VersionKRaft {
		return 0, fmt.Errorf("Unknown meta.properties version number %d", version)
	}
	return int(version), nil
}

// idKey returns the key of the node's ID.
func (p Properties) idKey() string {
	if p.Version == VersionZooKeeper {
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
// supports only [VersionKRaft], because it always writes node.id and cluster.id.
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

// String formats the properties as Kafka prints them.
func (p Properties) String() string {
	entries := map[string]string{versionKey: strconv.Itoa(p.Version)}
	if !p.NoClusterID {
		entries[clusterIDKey] = p.ClusterID
	}
	if !p.NoNodeID {
		entries[p.idKey()] = strconv.Itoa(int(p.NodeID))
	}
	if p.DirectoryID != nil {
		entries[directoryIDKey] = p.DirectoryID.String()
	}
	return formatEntries(entries)
}

// formatEntries returns {key=value, …} with sorted keys.
func formatEntries(entries map[string]string) string {
	var pairs []string
	for _, key := range sliceutil.SortedKeys(entries) {
		pairs = append(pairs, key+"="+entries[key])
	}
	return "{" + strings.Join(pairs, ", ") + "}"
}

// DescribeMismatch explains why the directory does not belong to the given cluster and
// node, as in "belongs to node 2, not to node 1". It returns "" if every ID that the file
// has matches.
func (p Properties) DescribeMismatch(cluster string, node int32) string {
	comparison := identity.Compare(identity.Of(p.IDs()), identity.Of(&cluster, &node))
	switch {
	case comparison.IsOtherCluster && p.EncodingFault != "":
		return fmt.Sprintf("belongs to cluster %s, not to cluster %s (in %s, %s)",
			p.ClusterID, cluster, Name, p.EncodingFault)
	case comparison.IsOtherCluster:
		return fmt.Sprintf("belongs to cluster %s, not to cluster %s", p.ClusterID, cluster)
	case comparison.IsOtherNode:
		return fmt.Sprintf("belongs to node %d, not to node %d", p.NodeID, node)
	}
	return ""
}
