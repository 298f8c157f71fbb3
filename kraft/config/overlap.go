package config

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Overlap is a log directory that is the same as another one of the node, or is inside it.
type Overlap struct {
	Key      string // the key that sets Dir
	Dir      string // as written
	Other    string // the entry of log.dirs that equals or contains Dir, as written
	IsNested bool   // Dir is inside Other
	Stops    bool   // the node fails to start; if false, its Kafka version or its roles tolerate the overlap

	Headline string // a sentence about the fault, without a period
	Hint     string // the fix, in the form of [Problem.Hint]
}

// DirectoryOverlaps returns the overlaps among the node's log directories. With a disk, it also
// finds the paths that links lead to one directory. If disk is nil, it compares only the paths.
//
// Only the drop-in for kafka-storage decides this itself, because it follows Kafka's tool.
func (n *Node) DirectoryOverlaps(disk FS) []Overlap {
	// Since Kafka 3.7, a node reads meta.properties once for each spelling of a path, and exits because
	// it finds a directory ID twice (MetaPropertiesEnsemble.verify). Earlier versions compare only
	// the entries of log.dirs, and only on a broker (LogManager.createAndValidateLogDirs).
	rejectsOtherSpelling := release.DirectoryIDs.Contains(n.Release)

	// Since Kafka 4.2, LogDirs lacks an entry that is repeated exactly, because Kafka drops it.
	_, key := n.effectiveLogDirs()
	entries := n.LogDirs
	dropsRepeats := n.Release >= release.V4_2
	if written := java.List(n.original(key), ","); dropsRepeats && slices.Equal(unique(written), entries) {
		entries = written
	}

	var overlaps []Overlap
	indexOfEntry := indexDirs(entries, disk)
	for i, dir := range entries {
		first := indexOfEntry(dir)
		if first == i {
			continue
		}
		earlier := entries[first]
		stops := n.IsBroker() || rejectsOtherSpelling
		if earlier == dir {
			stops = n.IsBroker() && !dropsRepeats
		}
		overlaps = append(overlaps, Overlap{
			Key: key, Dir: dir, Other: earlier, Stops: stops,
			Headline: fmt.Sprintf("%s lists the same directory twice: %s and %s", key, earlier, dir),
			Hint:     "remove the duplicate entry from " + key,
		})
	}

	hasOwnMetadataDir := n.MetadataLogDir != "" && !slices.Contains(n.LogDirs, n.MetadataLogDir)
	indexOfLogDir := indexDirs(n.LogDirs, disk)
	if i := indexOfLogDir(n.MetadataLogDir); i >= 0 && hasOwnMetadataDir {
		other := n.LogDirs[i]

		// Before Kafka 3.7, a broker locks the directory twice unless the paths differ only in their
		// slashes, or in the working directory (KafkaRaftManager).
		areComparable := filepath.IsAbs(other) == filepath.IsAbs(n.MetadataLogDir)
		locksTwice := n.IsBroker() && areComparable && java.Path(other) != java.Path(n.MetadataLogDir)
		overlaps = append(overlaps, Overlap{
			Key: MetadataDirKey, Dir: n.MetadataLogDir, Other: other, Stops: rejectsOtherSpelling || locksTwice,
			Headline: fmt.Sprintf("%s and %s spell the same directory differently: %s and %s",
				key, MetadataDirKey, other, n.MetadataLogDir),
			Hint: "set " + MetadataDirKey + "=" + other,
		})
	}

	// A broker mistakes each subdirectory of a log directory for a partition. A controller does not look.
	if n.IsController() && !n.IsBroker() {
		return overlaps
	}
	for _, dir := range n.Directories() {
		dirKey := key
		if hasOwnMetadataDir && dir == n.MetadataLogDir {
			dirKey = MetadataDirKey
		}
		for _, parent := range fsx.Ancestors(filepath.Clean(dir)) {
			if i := indexOfLogDir(parent); i >= 0 {
				outer := n.LogDirs[i]
				overlaps = append(overlaps, Overlap{
					Key: dirKey, Dir: dir, Other: outer, IsNested: true, Stops: true,
					Headline: fmt.Sprintf("log directory %s is inside log directory %s", dir, outer),
					Hint:     "change " + dirKey + " so that no log directory is inside another",
				})
				break
			}
		}
	}
	return overlaps
}

// indexDirs returns a function that finds the first of dirs that is the same directory as a path, or
// returns -1. disk may be nil.
func indexDirs(dirs []string, disk FS) func(path string) int {
	if disk != nil {
		return func(path string) int {
			return slices.IndexFunc(dirs, func(dir string) bool {
				return filepath.Clean(dir) == filepath.Clean(path) || fsx.Same(disk, dir, path)
			})
		}
	}

	indexes := map[string]int{}
	for i, dir := range slices.Backward(dirs) {
		indexes[filepath.Clean(dir)] = i
	}
	return func(path string) int {
		if i, found := indexes[filepath.Clean(path)]; found {
			return i
		}
		return -1
	}
}
