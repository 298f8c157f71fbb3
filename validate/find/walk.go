package find

import (
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/validate/filekind"
)

// globChars are the characters that make a path a pattern.
const globChars = "*?["

// addPath adds the files that a command-line argument stands for. An existing path is never
// treated as a pattern. A path that cannot be accessed is recorded with its error, so that
// the other paths are still checked.
func (f *finder) addPath(arg string) error {
	info, statErr := f.fsys.Stat(arg)
	switch {
	case arg == Stdin:
		f.addNamed(arg, nil)
	case arg == "":
		return errors.New("PATH must not be empty")
	case statErr == nil && info.IsDir():
		f.walk(arg, 0, f.addNamed) // an unreadable directory fails the run
	case statErr == nil:
		f.addNamed(arg, nil)
	case strings.ContainsAny(arg, globChars):
		return f.glob(arg)
	default:
		f.addNamed(arg, statErr)
	}
	return nil
}

// addNamed records a path that the user named. err is the error from accessing it, or nil.
func (f *finder) addNamed(name string, err error) {
	f.named[name] = &inputFile{name: name, named: true, err: err}
}

// glob adds the files that match pattern. It fails if there are none.
func (f *finder) glob(pattern string) error {
	names, err := expandPattern(f.fsys, pattern)
	if err != nil && !errors.Is(err, fsx.ErrOutside) { // Confine allows the directory if it exists
		return err
	}
	if len(names) == 0 {
		return fmt.Errorf("no files match %s", pattern)
	}

	for _, name := range names {
		if _, err := f.fsys.Stat(name); err != nil {
			f.addNamed(name, err) // the name must not be expanded again
		} else if err := f.addPath(name); err != nil {
			return err
		}
	}
	return nil
}

// expandPattern returns the paths that match pattern. An existing path matches only itself. A
// wildcard before the last element matches the directories that [finder.walk] would enter.
func expandPattern(fsys fsx.Reader, pattern string) ([]string, error) {
	if _, err := fsys.Stat(pattern); err == nil {
		return []string{pattern}, nil
	}

	pattern = filepath.Clean(pattern)
	root := literalDir(fsys, pattern)
	elements := strings.Split(RelativePath(root, pattern), "/")

	matches := []string{root}
	for i, element := range elements {
		isLast := i == len(elements)-1
		dirs := matches
		matches = nil
		for _, dir := range dirs {
			entries, err := fsys.ReadDir(dir)
			if err != nil {
				return nil, err
			}
			for _, entry := range entries {
				ok, err := filepath.Match(element, entry.Name())
				if err != nil {
					return nil, fmt.Errorf("%s: %w", pattern, err)
				}
				if ok && (isLast || entry.IsDir() && !holdsCopies(entry.Name())) {
					matches = append(matches, filepath.Join(dir, entry.Name()))
				}
			}
		}
	}
	return matches, nil
}

// literalDir returns the deepest directory above name that is not a pattern.
func literalDir(fsys fsx.Reader, name string) string {
	dir := filepath.Dir(name)
	for strings.ContainsAny(dir, globChars) && dir != filepath.Dir(dir) {
		if _, err := fsys.Stat(dir); err == nil {
			break
		}
		dir = filepath.Dir(dir)
	}
	return dir
}

// maxTreeDepth limits the levels of directories that are searched. Each level is opened by its
// whole path, whose links are resolved first, so the time grows with the cube of the depth.
const maxTreeDepth = 100

// walk adds the files below a directory. Like grep -r, it follows symbolic links to files,
// but not to directories, which could form a cycle. It calls onError for each directory that
// cannot be read, except for hidden ones and those below them.
func (f *finder) walk(dir string, depth int, onError func(dir string, err error)) {
	if depth > maxTreeDepth {
		reason := fmt.Sprintf("the directory exceeds the limit of %d levels below the path", maxTreeDepth)
		f.unchecked = append(f.unchecked, UncheckedFile(dir, filekind.TooDeep, reason))
		return
	}

	entries, err := f.fsys.ReadDir(dir)
	if err != nil {
		onError(dir, err)
		return
	}

	for _, entry := range entries {
		name := path.Join(dir, entry.Name())
		switch {
		case entry.IsDir() && holdsCopies(entry.Name()):
			continue
		case entry.IsDir() && strings.HasPrefix(entry.Name(), "."):
			// Private directories such as .ssh are common, and must not fail the run.
			f.walk(name, depth+1, func(dir string, err error) {
				skipped := UncheckedFile(dir, filekind.Unreadable, withoutPath(err).Error())
				skipped.IsOutOfScope = true
				f.unchecked = append(f.unchecked, skipped)
			})
		case entry.IsDir():
			f.walk(name, depth+1, onError)
		case filekind.ByName(name) != nil:
			f.candidates = append(f.candidates, name)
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
