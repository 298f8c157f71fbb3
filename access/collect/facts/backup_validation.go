// This file validates the facts about a node that were decoded from a backup.

package facts

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
)

// CheckInventory returns an error unless a decoded node has directories that
// [ondisk.ReadDirectory] could have returned. Code that reads the directories relies on that.
func (n *Node) CheckInventory() error {
	if len(n.Directories) == 0 {
		return errors.New("the node has no log directories")
	}
	for _, path := range n.Settings().Directories() {
		if n.Directory(path) == nil {
			return fmt.Errorf("log directory %q is configured but not listed", path)
		}
	}

	for _, dir := range n.Directories {
		if meta := dir.Meta.Value; meta.NodeID != nil && meta.State != Formatted {
			return fmt.Errorf("log directory %q has a node ID but is not formatted", dir.Path)
		}
		if !dir.Contents.Known() {
			continue
		}
		if dir.Contents.Value.lacksTiering() {
			return fmt.Errorf("log directory %q uses tiered storage, but its remote segments are not listed", dir.Path)
		}
		if name, exists := dir.Contents.Value.findOutsidePath(dir.Path); exists {
			return fmt.Errorf("log directory %q lists %q, which is not inside it", dir.Path, name)
		}
	}
	return nil
}

// findOutsidePath returns a name or a path in c that leads out of the log directory. Fixes move and
// delete these files, so they must be where the finding says that they are. The names of the
// replicas are checked when they are decoded.
func (c *Contents) findOutsidePath(logDir string) (outside string, exists bool) {
	names := slices.Clone(c.ForeignDirectories)
	for _, replica := range c.Inactive {
		names = append(names, replica.Directory)
	}
	for _, catalog := range c.Tiering.Catalogs {
		names = append(names, catalog.Directory)
	}
	for _, name := range names {
		if !isEntryName(name) {
			return name, true
		}
	}

	for _, file := range c.BadFiles {
		if !isInside(logDir, file.Path) {
			return file.Path, true
		}
	}
	return "", false
}

// isInside reports whether path is dir or lies below it. Both may come from another system. Unlike
// fsx.Within, it also works if dir is "." or "..", which log.dirs can be.
func isInside(dir, path string) bool {
	// Only a path from Windows has no slash. Elsewhere, a backslash is part of a name.
	if !strings.Contains(path, "/") {
		dir = strings.ReplaceAll(dir, `\`, "/")
		path = strings.ReplaceAll(path, `\`, "/")
	}
	relative, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsLocal(relative)
}

// isEntryName reports whether a directory can have an entry with this name.
func isEntryName(name string) bool {
	isSpecial := name == "" || name == "." || name == ".."
	return !isSpecial && strings.IndexByte(name, '/') < 0 && strings.IndexByte(name, 0) < 0
}
