package metalog

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/source"
)

// maxSearchDepth is the number of directory levels that [Find] descends.
const maxSearchDepth = 6

// Find returns the log directories in and below dir that have a metadata log or a
// meta.properties file, in name order. The directory may itself be a metadata log.
// Messages refer to dir as displayPath.
//
// Like Kafka, Find follows symbolic links. A directory with several names is returned once.
// A permission error in a subdirectory is returned only if no log directory is found.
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
	listing, err := f.list(dir)
	if err != nil {
		return f.handleListError(dir, depth, err)
	}

	switch {
	case listing.hasPartitionDir:
		err = f.add(path.Join(dir, PartitionDir))
	case listing.isLogDir(depth):
		err = f.add(dir)
	}
	if err != nil {
		return err
	}

	isLog := !listing.hasPartitionDir && (listing.kinds[Segment] || listing.kinds[Snapshot])
	if isLog || depth >= maxSearchDepth {
		return nil
	}

	for _, subdir := range listing.subdirs {
		// A recovery keeps the previous log next to the active one, in a directory such
		// as __cluster_metadata-0.1a2b3c4d-stray. It does not represent another node.
		if listing.hasPartitionDir && strings.HasPrefix(path.Base(subdir), PartitionDir+".") {
			continue
		}
		if err := f.search(subdir, depth+1); err != nil {
			return err
		}
	}

	// Links come last, so that a directory is found under its real name. The search does
	// not descend below a link, which prevents cycles.
	for _, link := range listing.links {
		if err := f.search(link, maxSearchDepth); err != nil {
			return err
		}
	}
	return nil
}

// handleListError returns nil if the search can continue although dir cannot be listed.
func (f *finder) handleListError(dir string, depth int, err error) error {
	err = withDisplayPath(err, f.displayPath(dir))
	switch {
	case depth > 0 && errors.Is(err, fs.ErrPermission):
		if f.permissionErr == nil {
			f.permissionErr = err
		}
		return nil
	case depth > 0 && errors.Is(err, fs.ErrNotExist):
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

// isLogDir reports whether the files indicate a log directory or a metadata log. Below the
// root, a directory that has only segments is assumed to be a topic partition.
func (l dirListing) isLogDir(depth int) bool {
	hasMetadataFile := l.kinds[MetaProperties] || l.kinds[Bootstrap] || l.kinds[Snapshot] || l.kinds[QuorumState]
	return hasMetadataFile || l.kinds[Segment] && depth == 0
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

func (f *finder) isDir(name string) bool {
	info, err := fs.Stat(f.fsys, name)
	return err == nil && info.IsDir()
}

// displayPath returns the name that messages use for a directory in or below the root.
func (f *finder) displayPath(dir string) string {
	if f.root == "." {
		return source.Join(f.rootDisplayPath, dir)
	}
	return source.Join(f.rootDisplayPath, dir[len(f.root):])
}
