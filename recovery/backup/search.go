package backup

import (
	"path"
	"slices"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/recovery"
)

// maxSearchDepth is the number of directory levels that are searched below a root. It
// covers the layouts of common container images, such as data-0/kafka-log3.
const maxSearchDepth = 3

// Search is the result of [FindLogDirectories].
type Search struct {
	Directories []string // the formatted log directories, sorted

	// MayHaveOtherData is true if there are files outside of Directories, or directories that
	// were unreadable or too deep to search.
	MayHaveOtherData bool
}

// FindLogDirectories searches roots and the directories below them for Kafka log
// directories, which it recognizes by their meta.properties. It does not follow symbolic
// links.
func FindLogDirectories(disk fsx.FS, roots []string) *Search {
	search := &Search{}
	for _, root := range roots {
		search.visit(disk, path.Clean(root), 0)
	}
	slices.Sort(search.Directories)
	search.Directories = slices.Compact(search.Directories)
	return search
}

// visit searches dir, which is depth levels below its root.
func (s *Search) visit(disk fsx.FS, dir string, depth int) {
	for _, suffix := range []string{"", metaprops.RecoveringSuffix} {
		if _, err := disk.Lstat(metaprops.FileIn(dir) + suffix); err == nil {
			s.Directories = append(s.Directories, dir)
			return
		}
	}

	entries, err := disk.ReadDir(dir)
	if err != nil {
		// Continue with the entries that were read before the error.
		s.MayHaveOtherData = true
	}
	for _, entry := range entries {
		if isIgnored(entry.Name()) {
			continue
		}
		if entry.IsDir() && depth < maxSearchDepth {
			s.visit(disk, path.Join(dir, entry.Name()), depth+1)
		} else {
			s.MayHaveOtherData = true
		}
	}
}

// isIgnored reports whether the directory entry with the given name is known not to be
// Kafka's data. That includes the output of a recovery, although it has a meta.properties.
func isIgnored(name string) bool {
	return name == recovery.DefaultOut || name == "lost+found"
}
