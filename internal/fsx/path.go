package fsx

import (
	"os"
	"path/filepath"
	"strings"
)

// Parent returns name without its last element. Unlike [filepath.Dir], it does not clean the
// path: the parent of "x/.." is "x". name must not be empty.
func Parent(name string) string {
	trimmed := strings.TrimRight(filepath.ToSlash(name), "/")
	lastSlash := strings.LastIndexByte(trimmed, '/')
	switch {
	case lastSlash > 0:
		// Take the result from name, to keep the original separators.
		parent := strings.TrimRight(trimmed[:lastSlash], "/")
		return name[:len(parent)]
	case lastSlash == 0 || trimmed == "":
		return name[:1] // the root directory
	default:
		return "."
	}
}

// Ancestors returns the directories that contain dir, innermost first. It omits the root
// directory and ".".
func Ancestors(dir string) []string {
	var dirs []string
	for parent := Parent(dir); parent != "."; parent = Parent(parent) {
		if parent == Parent(parent) {
			break // The root directory is its own parent.
		}
		dirs = append(dirs, parent)
	}
	return dirs
}

// Within reports whether name is dir or a path below it. The comparison is purely lexical.
func Within(name, dir string) bool {
	name = filepath.ToSlash(filepath.Clean(name))
	dir = filepath.ToSlash(filepath.Clean(dir))
	return name == dir || strings.HasPrefix(name, strings.TrimSuffix(dir, "/")+"/")
}

// Join appends base to dir without cleaning the result. An empty dir is the working directory.
func Join(dir, base string) string {
	if dir == "" {
		return base
	}
	if strings.HasSuffix(filepath.ToSlash(dir), "/") {
		return dir + base
	}
	return dir + string(os.PathSeparator) + base
}

// Same reports whether two paths refer to the same existing file or directory.
func Same(fsys FS, a, b string) bool {
	infoA, errA := fsys.Stat(a)
	infoB, errB := fsys.Stat(b)
	return errA == nil && errB == nil && os.SameFile(infoA, infoB)
}

// dotIfEmpty returns name, or "." for the empty name, which means the working directory.
func dotIfEmpty(name string) string {
	if name == "" {
		return "."
	}
	return name
}
