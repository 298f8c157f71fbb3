package metalog

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/internal/text"
)

// movedAsidePattern matches the name of a log that an operator has renamed with the time and a
// suffix that makes Kafka ignore it, such as __cluster_metadata-0.20260131T120000Z-stray.
var movedAsidePattern = text.LazyRegexp(`^` + PartitionDir + `\.\d{8}T\d{6}Z-stray`)

// maxSearchDepth limits the directory levels that [Find] descends. It is far more than the copy
// of a whole host needs, in which a Kubernetes volume is about ten levels deep.
const maxSearchDepth = 100

// Find returns the log directories in and below dir that have a metadata log or a
// meta.properties file, in name order. The directory may itself be a metadata log.
// Messages refer to dir as displayPath.
//
// Like Kafka, Find follows symbolic links. A directory with several names is returned once.
// A permission error in a subdirectory is returned only if no log directory is found.
// A tree of more than 100 levels is an error, because the result could lack a log.
func Find(fsys fs.FS, dir, displayPath string) ([]LogDir, error) {
	f := finder{fsys: fsys, root: dir, rootDisplayPath: displayPath}
	if err := f.search(dir, 0); err != nil {
		return nil, err
	}
	if len(f.found) == 0 {
		return nil, f.permissionErr
	}
	return f.found, nil
}

// finder holds the state of one call to [Find].
type finder struct {
	fsys            fs.FS
	root            string
	rootDisplayPath string

	found         []LogDir
	foundInfos    []fs.FileInfo // identifies the logs in found, to detect duplicates
	permissionErr error         // first permission error in a subdirectory
}

// search adds the log directories in and below dir, which is depth levels below the root.
func (f *finder) search(dir string, depth int) error {
	if depth > maxSearchDepth {
		return fmt.Errorf("cannot search %s for log directories: it exceeds the limit of %d directory levels",
			f.rootDisplayPath, maxSearchDepth)
	}

	listing, err := f.visit(dir, depth)
	if err != nil {
		return err
	}

	// The search does not descend into a directory that holds the files of a log.
	hasLogFiles := listing.kinds[Segment] || listing.kinds[Snapshot]
	if hasLogFiles && !listing.hasPartitionDir {
		return nil
	}
	return f.searchChildren(listing, depth+1)
}

// visit adds dir if it is a log directory or a metadata log, and returns its entries. The listing
// is empty if dir cannot be listed and the search can continue without it.
func (f *finder) visit(dir string, depth int) (dirListing, error) {
	listing, err := f.list(dir)
	if err != nil {
		return dirListing{}, f.handleListError(dir, depth, err)
	}

	isRoot := depth == 0
	switch {
	case listing.hasPartitionDir:
		err = f.add(path.Join(dir, PartitionDir))
	case listing.hasMetadataFile():
		err = f.add(dir)
	case isRoot && listing.kinds[Segment]:
		// Below the root, a directory that has only segments is assumed to be a topic partition.
		err = f.add(dir)
	}
	return listing, err
}

// searchChildren searches the subdirectories and links of a listing, which are depth levels
// below the root.
func (f *finder) searchChildren(listing dirListing, depth int) error {
	for _, subdir := range listing.subdirs {
		// A recovery keeps the previous log next to the active one, in a directory such
		// as __cluster_metadata-0.1a2b3c4d-stray. It does not represent another node.
		if listing.hasPartitionDir && strings.HasPrefix(path.Base(subdir), PartitionDir+".") {
			continue
		}

		// The operator has given up this log, and the node may not have fetched a new one yet.
		if movedAsidePattern().MatchString(path.Base(subdir)) {
			continue
		}
		if err := f.search(subdir, depth); err != nil {
			return err
		}
	}

	// Links come last, so that a directory is found under its real name. The search
	// does not descend below a link, which prevents cycles.
	for _, link := range listing.links {
		if _, err := f.visit(link, depth); err != nil {
			return err
		}
	}
	return nil
}

// handleListError returns nil if the search can continue although dir cannot be listed, and
// the error to report otherwise.
func (f *finder) handleListError(dir string, depth int, listErr error) error {
	err := withDisplayPath(listErr, f.displayPath(dir))
	switch {
	case depth == 0:
		return err // The root must be readable.
	case errors.Is(err, fs.ErrPermission):
		if f.permissionErr == nil {
			f.permissionErr = err
		}
		return nil
	case errors.Is(err, fs.ErrNotExist):
		return nil // A running node deletes partition directories.
	}
	return err
}

// dirListing classifies the entries of a directory.
type dirListing struct {
	hasPartitionDir bool
	kinds           map[Kind]bool // kinds of the files
	subdirs         []string      // paths of the subdirectories, except PartitionDir
	links           []string      // paths of the symbolic links to directories
}

// list reads dir and classifies its entries.
func (f *finder) list(dir string) (dirListing, error) {
	entries, err := fs.ReadDir(f.fsys, dir)
	if err != nil {
		return dirListing{}, err
	}

	listing := dirListing{kinds: map[Kind]bool{}}
	for _, entry := range entries {
		name := entry.Name()
		switch {
		case name == PartitionDir:
			listing.hasPartitionDir = true
		case entry.IsDir():
			listing.subdirs = append(listing.subdirs, path.Join(dir, name))
		case entry.Type()&fs.ModeSymlink != 0 && f.isDir(path.Join(dir, name)):
			listing.links = append(listing.links, path.Join(dir, name))
		default:
			listing.kinds[ParseName(name).Kind] = true
		}
	}
	return listing, nil
}

// hasMetadataFile reports whether the listing has a file that indicates a log directory or a
// metadata log, as opposed to a topic partition.
func (l dirListing) hasMetadataFile() bool {
	return l.kinds[MetaProperties] || l.kinds[Bootstrap] || l.kinds[Snapshot] || l.kinds[QuorumState]
}

// add opens the log in dir, unless it was already found under another name.
func (f *finder) add(dir string) error {
	info, err := fs.Stat(f.fsys, dir)
	if err != nil {
		return withDisplayPath(err, f.displayPath(dir))
	}
	if slices.ContainsFunc(f.foundInfos, func(other fs.FileInfo) bool { return os.SameFile(info, other) }) {
		return nil
	}

	log, err := OpenLog(f.fsys, dir, f.displayPath(dir))
	if err != nil {
		return err
	}
	f.foundInfos = append(f.foundInfos, info)
	f.found = append(f.found, log.LogDir())
	return nil
}

// isDir reports whether name is a directory or a symbolic link to one.
func (f *finder) isDir(name string) bool {
	info, err := fs.Stat(f.fsys, name)
	return err == nil && info.IsDir()
}

// displayPath returns the name that messages use for a directory in or below the root.
func (f *finder) displayPath(dir string) string {
	if f.root == "." {
		return inputfs.Join(f.rootDisplayPath, dir)
	}
	return inputfs.Join(f.rootDisplayPath, dir[len(f.root):])
}
