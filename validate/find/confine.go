package find

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/validate/packaging"
)

// Confine returns the file system for checking paths whose content is not trusted. It
// contains the directories among the paths, and the directory of each file or pattern. It also
// contains the Chart.yaml of each Helm chart that a path leads through.
//
// Confine fails for a path that a link in the working directory leads out of it. It
// ignores paths that do not exist, which [Sources] reports.
func Confine(paths []string) (*fsx.Confined, error) {
	confined := fsx.NewConfined()
	for _, name := range paths {
		if name == Stdin || name == "" {
			continue
		}

		// A repository can add a link whose name is the pattern, so a pattern is never
		// treated as a file that the user named.
		dir := literalDir(fsx.OS{}, name)
		isPattern := strings.ContainsAny(filepath.Base(name), globChars) || dir != filepath.Dir(name)

		var err error
		switch {
		case isDir(name):
			err = confined.AllowDir(name)
		case isPattern && isDir(dir):
			err = confined.AllowDir(dir)
		default:
			err = confined.AllowFile(name)
			_ = confined.AllowDir(dir) // if the directory is refused, only the file itself is read
		}
		if err != nil {
			return nil, err
		}

		for _, chart := range packaging.PossibleCharts(filepath.ToSlash(name)) {
			// Unlike a path that the user named, a link must not make its target readable.
			if info, err := os.Lstat(chart); err == nil && info.Mode().IsRegular() {
				_ = confined.AllowFile(chart) // if the file is refused, the chart is not recognized
			}
		}
	}
	return confined, nil
}

func isDir(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.IsDir()
}
