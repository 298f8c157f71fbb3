package format

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/datadir"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// This file validates the paths of the log directories and finds the unformatted ones.

// sortedDirectories returns log.dirs and metadata.log.dir, sorted and without duplicates.
func sortedDirectories(node *config.Node) []string {
	dirs := append(slices.Clone(node.LogDirs), node.MetadataLogDir)
	slices.Sort(dirs)
	return slices.Compact(dirs)
}

// directoryScan groups a node's log directories by their state.
type directoryScan struct {
	formatted   []string              // paths that have a meta.properties
	unformatted []string              // paths that have no meta.properties or do not exist
	unreadable  metaprops.Ensemble    // directories whose meta.properties cannot be read
	usedIDs     map[clusterid.ID]bool // the IDs of the formatted directories
}

// scanDirectories classifies the log directories. Only [Request.Exact] does that like the tool of
// the requested Kafka version.
func (p *Plan) scanDirectories() (directoryScan, error) {
	switch {
	case !p.Exact:
		return p.scanByAssessment()
	case p.hasBehavior(release.FormatsByName):
		return p.scanByFileName()
	default:
		return p.scanByProperties()
	}
}

// scanByFileName scans like Kafka 3.3 to 3.6, which treat a directory as formatted if it
// has any entry named meta.properties.
func (p *Plan) scanByFileName() (directoryScan, error) {
	scan := directoryScan{usedIDs: map[clusterid.ID]bool{}}
	for _, dir := range sortedDirectories(p.Node) {
		switch {
		case !hasMetaProperties(p.Node.Disk, dir):
			scan.unformatted = append(scan.unformatted, dir)
		case p.IgnoreFormatted:
			scan.formatted = append(scan.formatted, dir)
		default:
			return directoryScan{}, alreadyFormattedError(dir)
		}
	}
	return scan, nil
}

// hasMetaProperties reports whether dir is a directory with an entry named meta.properties.
func hasMetaProperties(fsys fsx.FS, dir string) bool {
	info, err := fsys.Stat(dir)
	if err != nil || !info.IsDir() {
		return false
	}
	_, err = fsys.Stat(metaprops.FileIn(dir))
	return err == nil
}

// scanByProperties scans like Kafka 3.7 and later, which read every meta.properties and
// require it to match this cluster and node.
func (p *Plan) scanByProperties() (directoryScan, error) {
	ensemble := LoadDirectories(p.Node.Disk, sortedDirectories(p.Node))
	if err := ensemble.Verify(p.ClusterID, p.Node.NodeID); err != nil {
		hint := fmt.Sprintf("nothing was changed; run 'kraftctl info %s' to see the IDs in each log directory",
			strings.Join(sliceutil.Map(ensemble.PathsInState(metaprops.Formatted), text.ShellQuote), " "))
		return directoryScan{}, conflictErrorf(hint, "%s", err)
	}

	scan := directoryScan{
		formatted:   ensemble.PathsInState(metaprops.Formatted),
		unformatted: ensemble.PathsInState(metaprops.Empty),
		usedIDs:     map[clusterid.ID]bool{},
	}
	if len(scan.formatted) > 0 && !p.IgnoreFormatted {
		return directoryScan{}, alreadyFormattedError(scan.formatted[0])
	}

	for _, dir := range ensemble {
		if id := dir.Properties.DirectoryID; id != nil {
			scan.usedIDs[*id] = true
		}
	}

	// Kafka 3.7 fails on any unreadable directory. Later versions fail only if every
	// directory is unreadable.
	hasUsableDir := len(scan.formatted)+len(scan.unformatted) > 0
	canSkipUnreadable := hasUsableDir && p.hasBehavior(release.SkipsBrokenDirectories)
	for _, dir := range ensemble {
		if dir.State != metaprops.Unreadable {
			continue
		}
		if !canSkipUnreadable {
			const hint = "make sure that the disk is mounted and readable, then " + repairHint
			return directoryScan{}, conflictErrorf(hint, "cannot read log directory %s: %s", dir.Path, dir.Err)
		}
		scan.unreadable = append(scan.unreadable, dir)
	}
	return scan, nil
}

// ErrAlreadyFormatted means that a log directory is formatted, and [Request.IgnoreFormatted] is false.
var ErrAlreadyFormatted = errors.New("already formatted")

// alreadyFormattedError returns the conflict for a formatted directory without
// --ignore-formatted.
func alreadyFormattedError(dir string) error {
	hint := fmt.Sprintf("run 'kraftctl info %s' to see the directory's cluster ID and node ID, or use the "+
		"ensure command to format only unformatted directories", text.ShellQuote(dir))
	return conflictErrorf(hint, "Log directory %s is %w. "+
		"Use --ignore-formatted to ignore this directory and format the others.", dir, ErrAlreadyFormatted)
}

// checkPaths rejects paths that Kafka's tool would format but that a node cannot start on.
func (r *Request) checkPaths() error {
	hasEmptyPath := slices.Contains(sortedDirectories(r.Node), "")
	if hasEmptyPath {
		return r.configErrorf("metadata.log.dir",
			"set metadata.log.dir to a directory, or remove the key to use the first entry of log.dirs",
			"metadata.log.dir is empty; Kafka would write to its working directory and to the root directory")
	}
	if r.Exact {
		return nil // Kafka's tool does not make the following checks.
	}

	for _, overlap := range r.Node.DirectoryOverlaps(r.Node.Disk) {
		if overlap.Stops {
			return r.configErrorf(overlap.Key, overlap.Hint, "%s, so the node would fail to start", overlap.Headline)
		}
	}
	return nil
}

// CheckNotMisread returns a usage error if formatting would create a log directory that node uses only
// because of a mistake in its configuration; see [config.Node.MisreadDirectory]. [NewPlan] and [Ensure]
// make this check too.
func CheckNotMisread(node *config.Node) error {
	for dir, misreading := range node.MisreadDirectories() {
		if isInUse(node.Disk, dir) {
			continue
		}

		hint := misreading.Hint
		if defaultDir, found := node.DefaultLogDir(); found && dir == defaultDir {
			hint += "; if the node is meant to use the default directory, set log.dirs=" + dir + " instead"
		}
		place := ""
		if line := misreading.Pos.Line; line > 0 {
			place = fmt.Sprintf("%s:%d: ", node.File, line)
		}
		return usageErrorf(hint, "%s%s; nothing was formatted", place, misreading.Headline)
	}
	return nil
}

// isInUse reports whether dir is formatted, has data, or cannot be examined. Correcting its path could
// then move a node away from its data.
func isInUse(fsys fsx.FS, dir string) bool {
	if _, err := fsys.Stat(metaprops.FileIn(dir)); !errors.Is(err, fs.ErrNotExist) {
		return true
	}
	partitions, _ := datadir.Partitions(fsx.Dir(fsys, dir)) // a missing directory has none
	return hasMetadataLog(fsys, dir) || len(partitions) > 0
}

// checkOutsideLogDirs rejects a new directory inside another node's log directory, because a broker
// does not start if its log directory has an unknown subdirectory. It also rejects one inside a former
// log directory of this node, unless the node leaves no data behind there.
func (r *Request) checkOutsideLogDirs(dir string) error {
	if r.Exact {
		return nil // Kafka's tool does not make this check.
	}
	outer, addsSubdir, found := EnclosingLogDir(r.Node.Disk, dir)
	if !found || !addsSubdir {
		return nil
	}
	if _, isOwn := r.findSameDir(sortedDirectories(r.Node), outer); isOwn {
		return nil // checkPaths covers the directories of this node.
	}

	if !r.isFormattedForNode(outer, r.ClusterID) {
		return conflictErrorf("choose a directory outside the other node's log directory",
			"%s is inside %s, which is another node's log directory; that broker would fail to start", dir, outer)
	}
	if !isUnused(r.Node.Disk, outer) {
		return r.insideOwnDirError(dir, outer)
	}
	return nil
}

// checkLogIsNotInParent rejects an empty metadata log directory if the node's metadata log is in a
// directory around it. That log is not lost, and only has to be moved.
func (r *Request) checkLogIsNotInParent(dir, clusterID string) *fault.Error {
	outer, _, found := EnclosingLogDir(r.Node.Disk, dir)
	if found && hasMetadataLog(r.Node.Disk, outer) && r.isFormattedForNode(outer, clusterID) {
		return r.insideOwnDirError(dir, outer)
	}
	return nil
}

// insideOwnDirError returns the conflict for a new directory inside outer, a former log directory of the node.
func (r *Request) insideOwnDirError(dir, outer string) *fault.Error {
	return &fault.Error{
		Code: fault.Conflict,
		Err: fmt.Errorf("cannot format %s because it is inside %s, which is already a log directory of node %d",
			dir, outer, r.Node.NodeID),
		Hint: "to use the subdirectory, " + moveFilesAdvice,
	}
}

// isFormattedForNode reports whether the meta.properties in dir is that of this node in the given cluster.
func (r *Request) isFormattedForNode(dir, clusterID string) bool {
	loaded := LoadDirectories(r.Node.Disk, []string{dir})[0]
	stored := loaded.Properties
	expectedID := clusterid.StoredSpelling(clusterID, stored.ClusterID)
	return hasOwner(loaded) && stored.NodeID == r.Node.NodeID &&
		(r.MatchesAnyCluster || identity.SameCluster(stored.ClusterID, expectedID))
}

// checkNotParentOfOwnDir rejects an unformatted directory if the node's former log directory is directly
// inside it. The path in the configuration has then lost its last element, and the node would start
// without its data.
func (r *Request) checkNotParentOfOwnDir(dir, clusterID string) *fault.Error {
	if hasMetadataLog(r.Node.Disk, dir) {
		return nil // The node has used dir, which has only lost its meta.properties.
	}

	// A missing directory has no entries, and Apply reports any other error.
	entries, _ := r.Node.Disk.ReadDir(dir)
	for _, entry := range entries {
		if !entry.IsDir() {
			continue
		}
		nested := fsx.Join(dir, entry.Name())
		_, isConfigured := r.findSameDir(sortedDirectories(r.Node), nested)
		if r.isFormattedForNode(nested, clusterID) && !isConfigured {
			return &fault.Error{
				Code: fault.Conflict,
				Err: fmt.Errorf("cannot format %s because its subdirectory %s is already a log directory of node %d",
					dir, entry.Name(), r.Node.NodeID),
				Hint: fmt.Sprintf("replace %s with %s in %s", dir, nested, keyOfDirectory(r.Node, dir)),
			}
		}
	}
	return nil
}

// keyOfDirectory returns the configuration key that lists one of the node's log directories.
func keyOfDirectory(node *config.Node, dir string) string {
	if slices.Contains(node.LogDirs, dir) {
		return "log.dirs"
	}
	return "metadata.log.dir"
}

// findSameDir returns the first of dirs that refers to the same directory as path.
func (r *Request) findSameDir(dirs []string, path string) (string, bool) {
	return sliceutil.Find(dirs, func(dir string) bool { return r.isSameDir(path, dir) })
}

// isSameDir reports whether two paths refer to the same directory, either after
// normalization or on disk.
func (r *Request) isSameDir(a, b string) bool {
	return java.Path(a) == java.Path(b) || fsx.Same(r.Node.Disk, a, b)
}
