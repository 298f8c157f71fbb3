package collection

import (
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/rescue/recovery"
)

// maxSearchDepth covers the layouts of the common images, such as data-0/kafka-log3.
const maxSearchDepth = 3

// Search is the result of [FindLogDirectories].
type Search struct {
	Directories []string // the formatted log directories, sorted

	// MayHaveOtherData is true if there are files outside of Directories, or directories that
	// were not listed.
	MayHaveOtherData bool
}

// FindLogDirectories searches roots and the directories below them. It does not follow
// symbolic links.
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
	if _, err := disk.Lstat(metaprops.FileIn(dir)); err == nil {
		s.Directories = append(s.Directories, dir)
		return
	}

	entries, err := disk.ReadDir(dir)
	s.MayHaveOtherData = s.MayHaveOtherData || err != nil
	for _, entry := range entries {
		// A recovered log has a meta.properties, but Kafka does not use that directory.
		name := entry.Name()
		isRecoveryFile := name == recovery.DefaultOut || strings.HasPrefix(name, recovery.DeliveryPrefix)

		switch {
		case isRecoveryFile, name == "lost+found":
			// These entries are not Kafka's data.
		case entry.IsDir() && depth < maxSearchDepth:
			s.visit(disk, path.Join(dir, name), depth+1)
		default:
			s.MayHaveOtherData = true
		}
	}
}
