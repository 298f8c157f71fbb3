package find

import (
	"os"
	"path/filepath"
)

// RepositoryDir returns the root of the Git checkout that contains an absolute path, or "" if there is
// none. The files of a submodule count as files of its parent repository.
func RepositoryDir(path string) string {
	var root string
	for dir := path; ; dir = filepath.Dir(dir) {
		// In a submodule and in a linked worktree, .git is a file.
		if info, err := os.Lstat(filepath.Join(dir, ".git")); err == nil {
			root = dir
			if info.IsDir() {
				return root
			}
		}
		if dir == filepath.Dir(dir) {
			return root
		}
	}
}
