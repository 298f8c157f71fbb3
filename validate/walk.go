package validate

import (
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/validate/manifest"
)

func (f *finder) path(p string) error {
	info, err := f.fsys.Stat(p)
	switch {
	case p == Stdin:
		f.add(p, true, nil)
	case strings.HasPrefix(p, "k8s://"):
		return fmt.Errorf("cannot validate %s: expected a file or directory; "+
			"to check a running workload, use 'kraftctl doctor'", p)
	case p == "":
		return errors.New("PATH must not be empty")
	case err == nil && info.IsDir():
		f.roots = append(f.roots, p)
		f.walk(strings.TrimSuffix(p, "/"))
	case err == nil:
		f.roots = append(f.roots, path.Dir(p))
		f.add(p, path.Base(p) != metaprops.Name, nil)
	case strings.ContainsAny(p, "*?["):
		return f.glob(p)
	default:
		f.add(p, true, err)
	}
	return nil
}

func (f *finder) glob(pattern string) error {
	dir := filepath.Dir(pattern)
	if strings.ContainsAny(dir, "*?[") {
		return fmt.Errorf("invalid pattern %s: wildcards are supported only in the last path element", pattern)
	}
	entries, err := f.fsys.ReadDir(dir)
	if err != nil {
		return err
	}
	matched := false
	for _, entry := range entries {
		ok, err := filepath.Match(filepath.Base(pattern), entry.Name())
		if err != nil {
			return fmt.Errorf("%s: %w", pattern, err)
		}
		if ok {
			matched = true
			if err := f.path(filepath.Join(dir, entry.Name())); err != nil {
				return err
			}
		}
	}
	if !matched {
		return fmt.Errorf("no files match %s", pattern)
	}
	return nil
}

// walk adds the files below a directory. Like grep -r, it follows symbolic links to files,
// but not to directories, which could form a cycle.
func (f *finder) walk(dir string) {
	entries, err := f.fsys.ReadDir(dir)
	if err != nil {
		f.add(dir, true, err)
		return
	}

	for _, entry := range entries {
		name := path.Join(dir, entry.Name())
		switch {
		case entry.IsDir() && holdsCopies(entry.Name()):
		case entry.IsDir():
			f.walk(name)
		case strings.HasSuffix(name, ".properties") || manifest.IsYAML(name) || manifest.IsScript(name):
			f.add(name, false, nil)
		}
	}
}

// copyDirectories hold version history, caches, or the code of other projects.
var copyDirectories = []string{
	".git", ".hg", ".svn", ".jj", ".snapshot", ".snapshots", ".zfs",
	".cache", ".direnv", ".gradle", ".m2", ".terraform", ".terragrunt-cache", ".tox", ".venv", ".yarn",
	"node_modules", "site-packages", "vendor",
}

// holdsCopies reports whether the files in a directory are copies of files that are maintained
// elsewhere. Kubernetes keeps the files of a mounted ConfigMap in a directory whose name
// starts with two dots, and links to them from the mount point.
func holdsCopies(name string) bool {
	return strings.HasPrefix(name, "..") || slices.Contains(copyDirectories, name)
}
