package format

import (
	"errors"
	"fmt"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/metaprops"
)

// LoadDirectories is like [metaprops.Load], but the error of an unfinished recovery also names the
// command that finishes it. Reports quote that error where they have no room for a separate hint.
func LoadDirectories(fsys metaprops.FS, dirs []string) metaprops.Ensemble {
	ensemble := metaprops.Load(fsys, dirs)
	for i, dir := range ensemble {
		if errors.Is(dir.Err, metaprops.ErrRecoveryUnfinished) {
			ensemble[i].Err = fmt.Errorf("%w; %s", dir.Err, fault.FinishRecoveryHint)
		}
	}
	return ensemble
}

// EnclosingLogDir returns the nearest ancestor of dir that is a formatted log directory,
// and whether there is one. It does not examine the root or the current directory.
//
// The result addsSubdir is true if creating dir would add a new subdirectory to logDir.
// A broker does not start if its log directory has an unknown subdirectory.
func EnclosingLogDir(fsys metaprops.FS, dir string) (logDir string, addsSubdir, found bool) {
	// An inaccessible file counts as missing.
	exists := func(name string) bool {
		_, err := fsys.Stat(name)
		return err == nil
	}

	child := dir
	for _, parent := range fsx.Ancestors(dir) {
		if exists(metaprops.FileIn(parent)) {
			return parent, !exists(child), true
		}
		child = parent
	}
	return "", false, false
}
