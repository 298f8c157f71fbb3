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

// FindLogDirectories returns the formatted log directories in or below roots, in sorted order.
// It skips directories that it cannot list, and does not follow symbolic links.
func FindLogDirectories(disk fsx.FS, roots []string) []string {
	var found []string
	var search func(dir string, depth int)
	search = func(dir string, depth int) {
		if _, err := disk.Lstat(metaprops.FileIn(dir)); err == nil {
			found = append(found, dir)
			return
		}
		if depth == maxSearchDepth {
			return
		}

		entries, _ := disk.ReadDir(dir)
		for _, entry := range entries {
			// A recovered log has a meta.properties, but Kafka does not use that directory.
			isSeed := entry.Name() == recovery.DefaultOut || strings.HasPrefix(entry.Name(), recovery.DeliveryPrefix)
			if entry.IsDir() && !isSeed {
				search(path.Join(dir, entry.Name()), depth+1)
			}
		}
	}

	for _, root := range roots {
		search(path.Clean(root), 0)
	}
	slices.Sort(found)
	return slices.Compact(found)
}
