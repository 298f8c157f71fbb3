// Package metaprops reads and writes meta.properties, the file that makes a Kafka log directory "formatted", and looks at
// the files of all log directories of a node together.
//
//	#                                     the empty comment Kafka passes to Properties.store
//	#Sat Nov 21 06:01:01 UTC 2026         when it was written
//	node.id=1                             v1; v0 has broker.id, and may lack it
//	directory.id=MvDxzVmcRsaTz33bUuRU6A   from 3.7 on (KIP-858)
//	version=1                             absent means 0
//	cluster.id=XcZZOzUqS4yHOjhMQB6JLQ     v0 may lack it
//
// The file is read as Latin-1 and, from 3.7 on, written in UTF-8: Kafka's own asymmetry, kept here.
//
// Source: org.apache.kafka.metadata.properties.MetaProperties, MetaPropertiesEnsemble and PropertiesUtils (3.7 and later);
// kafka.server.BrokerMetadataCheckpoint (until 3.6).
package metaprops

import (
	"errors"
	"fmt"
	"io/fs"
	"strconv"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Name is the file's name.
const Name = "meta.properties"

const (
	versionKey     = "version"
	clusterIDKey   = "cluster.id"
	nodeIDKey      = "node.id"
	directoryIDKey = "directory.id"
)

// dateLayout is java.util.Date.toString: EEE MMM dd HH:mm:ss zzz yyyy.
const dateLayout = "Mon Jan 02 15:04:05 MST 2006"

// FileIn returns the path of the file in a log directory; the directory "" is the current one.
func FileIn(dir string) string { return fsx.Join(dir, Name) }

// Properties is what a meta.properties file says.
type Properties struct {
	Version     int // the file's format: 1 in KRaft mode, 0 in ZooKeeper mode
	ClusterID   string
	NodeID      int32         // node.id, or broker.id in version 0
	DirectoryID *clusterid.ID // directory.id; nil when the file has none
	// NoClusterID and NoNodeID say that a version 0 file lacks the one or the other.
	NoClusterID, NoNodeID bool
}

// Parse reads the file as 3.7 and later do. The text of an error is Kafka's message.
func Parse(data []byte) (Properties, error) {
	text, err := java.ParseProperties(data)
	if err != nil {
		return Properties{}, err
	}
	return properties(text)
}

func properties(t *java.Properties) (Properties, error) {
	var p Properties
	version, given := t.Get(versionKey)
	number, err := java.ParseInt(java.Trim(version), 32)
	switch {
	case !given:
	case err != nil:
		return p, fmt.Errorf("Invalid meta.properties version string '%s'", version)
	case number != 0 && number != 1:
		return p, fmt.Errorf("Unknown meta.properties version number %d", number)
	}
	p.Version = int(number) // 0 without one
	written, given := t.Get(p.idKey())
	number, err = java.ParseInt(written, 32)
	switch p.NoNodeID = !given && p.Version == 0; {
	case p.NoNodeID:
	case !given:
		return p, fmt.Errorf("Failed to find %s", p.idKey())
	case err != nil:
		return p, fmt.Errorf("Unable to read %s as a base-10 number.", p.idKey())
	default:
		p.NodeID = int32(number)
	}
	clusterID, given := t.Get(clusterIDKey)
	p.ClusterID, p.NoClusterID = clusterID, !given
	if written, ok := t.Get(directoryIDKey); ok {
		id, err := clusterid.Parse(written)
		if err != nil {
			return p, fmt.Errorf("Unable to read directory.id as a Uuid: %w", err)
		}
		p.DirectoryID = &id
	}
	if p.NoClusterID && p.Version > 0 {
		return p, errors.New("cluster.id was not found.")
	}
	return p, nil
}

// idKey returns the key of the node's ID.
func (p Properties) idKey() string {
	if p.Version == 0 {
		return "broker.id"
	}
	return nodeIDKey
}

// Directory returns the directory ID as text; "" when the file has none.
func (p Properties) Directory() string {
	if p.DirectoryID == nil {
		return ""
	}
	return p.DirectoryID.String()
}

// Marshal returns the file as Kafka of the release writes it at a time: the keys in the order of Java's hash table, the date in
// the zone of now. Only version 1 is ever written.
func (p Properties) Marshal(rel release.Release, now time.Time) []byte {
	escaping := java.ToWriter
	if rel <= release.V3_6 {
		escaping = java.ToStream
	}
	var b strings.Builder
	b.WriteString("#\n#" + now.Format(dateLayout) + "\n")
	line := func(key, value string) {
		b.WriteString(java.EscapeKey(key, escaping) + "=" + java.EscapeValue(value, escaping) + "\n")
	}
	line(nodeIDKey, strconv.Itoa(int(p.NodeID)))
	if p.DirectoryID != nil {
		line(directoryIDKey, p.DirectoryID.String())
	}
	line(versionKey, strconv.Itoa(p.Version))
	line(clusterIDKey, p.ClusterID)
	return []byte(b.String())
}

// JavaPath returns the text java.io.File and java.nio.file.Path make of a Unix path: no doubled and no trailing slashes. Dots stay.
func JavaPath(path string) string {
	for strings.Contains(path, "//") {
		path = strings.ReplaceAll(path, "//", "/")
	}
	if path == "/" {
		return path
	}
	return strings.TrimSuffix(path, "/")
}

// Host finds the log directory that a directory lies in, by its meta.properties, looking at the directories that the path names. A broker takes
// what it does not know in its log directory for damage, and does not start: breaks says that making dir would be the first such thing there.
func Host(fsys FS, dir string) (host string, breaks, found bool) {
	inner := dir
	for up := fsx.Parent(dir); up != "." && up != fsx.Parent(up); inner, up = up, fsx.Parent(up) {
		if _, err := fsys.Stat(FileIn(up)); err == nil {
			_, err := fsys.Stat(inner)
			return up, err != nil, true
		}
	}
	return "", false, false
}

// State is what a log directory is to a node that starts.
type State int

const (
	// Empty directories have no meta.properties, or do not exist.
	Empty State = iota
	// Formatted directories have one that can be read.
	Formatted
	// Unreadable directories have one that cannot, or are no directories, or may not be looked into.
	Unreadable
)

func (s State) String() string { return [...]string{"unformatted", "formatted", "unreadable"}[s] }

// Directory is one log directory.
type Directory struct {
	Path       string     // the directory as configured
	State      State      // what Properties and Err follow from
	Properties Properties // what the file of a formatted directory says
	Err        error      // why the directory is unreadable: an error of [Parse] or of the file system
}

// Ensemble is what the log directories of a node say, in the order they were given in
// (org.apache.kafka.metadata.properties.MetaPropertiesEnsemble).
type Ensemble []Directory

// FS is what is read of a file system; names are those of the operating system. A program's own is
//
//	type disk struct{}
//
//	func (disk) ReadFile(name string) ([]byte, error)   { return os.ReadFile(name) }
//	func (disk) Stat(name string) (fs.FileInfo, error) { return os.Stat(name) }
type FS interface {
	ReadFile(name string) ([]byte, error)
	Stat(name string) (fs.FileInfo, error)
}

// Load reads the file of each directory as 3.7 and later do.
func Load(fsys FS, dirs []string) Ensemble {
	ensemble := make(Ensemble, len(dirs))
	for i, dir := range dirs {
		ensemble[i] = load(fsys, dir)
	}
	return ensemble
}

// Held is what the name of the file ends with while the metadata log beside it is being replaced. No node starts meanwhile, and nobody may
// take the directory for a new one.
const Held = ".recovering"

// ErrRecoveryUnfinished is the error of a directory in which a recovery was interrupted.
var ErrRecoveryUnfinished = errors.New(
	"a recovery has not finished replacing the metadata log; run 'kraftctl recover --continue SEED " +
		"-c server.properties' to finish")

func load(fsys FS, path string) Directory {
	dir := Directory{Path: path, State: Formatted}
	data, err := fsys.ReadFile(FileIn(path))
	if err == nil {
		dir.Properties, err = Parse(data)
	} else if errors.Is(err, fs.ErrNotExist) {
		if _, missing := fsys.Stat(FileIn(path) + Held); missing != nil {
			return Directory{Path: path, State: Empty}
		}
		err = ErrRecoveryUnfinished
	}
	if err != nil {
		return Directory{Path: path, State: Unreadable, Err: err}
	}
	return dir
}

// In lists the paths of the directories in a state.
func (e Ensemble) In(state State) []string {
	var paths []string
	for _, dir := range e {
		if dir.State == state {
			paths = append(paths, dir.Path)
		}
	}
	return paths
}

// Differs returns why a directory is not one of a cluster and node, as in "belongs to node 2, not to node 1"; "" if it is.
func (p Properties) Differs(cluster string, node int32) string {
	switch {
	case !p.NoClusterID && p.ClusterID != cluster:
		return fmt.Sprintf("belongs to cluster %s, not to cluster %s", p.ClusterID, cluster)
	case !p.NoNodeID && p.NodeID != node:
		return fmt.Sprintf("belongs to node %d, not to node %d", p.NodeID, node)
	}
	return ""
}

// Conflicts says, by path, why formatted directories cannot be those of a cluster and node, each with an ID of its own: "belongs to node
// 2, …".
func (e Ensemble) Conflicts(cluster string, node int32) map[string]string {
	conflicts, seen := map[string]string{}, map[clusterid.ID]string{}
	for _, dir := range e {
		if dir.State != Formatted {
			continue
		}
		id := dir.Properties.DirectoryID
		if differs := dir.Properties.Differs(cluster, node); differs != "" {
			conflicts[dir.Path] = differs
		} else if id != nil && id.ReservedDirectory() {
			conflicts[dir.Path] = fmt.Sprintf("has the directory ID %s, which is reserved by Kafka", id)
		} else if id != nil && seen[*id] != "" {
			conflicts[dir.Path] = fmt.Sprintf("has the same directory ID as %s (one directory is a copy of the other)",
				seen[*id])
		} else if id != nil {
			seen[*id] = dir.Path
		}
	}
	return conflicts
}

// Verify returns the first of the conflicts, as 3.7 and later look for them before they format.
func (e Ensemble) Verify(cluster string, node int32) error {
	conflicts := e.Conflicts(cluster, node)
	for _, dir := range e {
		if conflict := conflicts[dir.Path]; conflict != "" {
			return fmt.Errorf("log directory %s %s", dir.Path, conflict)
		}
	}
	return nil
}

// ShowClusterID returns a cluster ID for use in a sentence, where an empty ID would be invisible.
func ShowClusterID(id string) string {
	if id == "" {
		return `"" (empty)`
	}
	return id
}
