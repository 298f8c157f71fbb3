package config

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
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
	findIn := func(dirs []string, path string) (string, bool) {
		return sliceutil.Find(dirs, func(dir string) bool {
			return filepath.Clean(dir) == filepath.Clean(path) || disk != nil && fsx.Same(disk, dir, path)
		})
	}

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
	for i, dir := range entries {
		earlier, isDuplicate := findIn(entries[:i], dir)
		if !isDuplicate {
			continue
		}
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
	if other, found := findIn(n.LogDirs, n.MetadataLogDir); found && hasOwnMetadataDir {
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
		if !slices.Contains(n.LogDirs, dir) {
			dirKey = MetadataDirKey
		}
		for _, parent := range fsx.Ancestors(filepath.Clean(dir)) {
			if outer, found := findIn(n.LogDirs, parent); found {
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
