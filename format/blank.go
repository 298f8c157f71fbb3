package format

import (
	"bytes"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/metaprops"
)

// hasBlankProperties reports whether the meta.properties in dir consists only of NUL bytes and
// white space. A missing or unreadable file is not known to be blank.
//
// A power failure can leave such a file. Kafka then fails to start ("node ID not found"), although
// its tools consider the directory formatted.
func hasBlankProperties(fsys metaprops.FS, dir string) bool {
	data, err := fsys.ReadFile(metaprops.FileIn(dir))
	return err == nil && len(bytes.Trim(data, "\x00 \t\r\n")) == 0
}

// removeBlankProperties removes blank meta.properties files from the given directories.
func removeBlankProperties(fsys fsx.FS, dirs []stage.Work) error {
	for _, work := range dirs {
		if !hasBlankProperties(fsys, work.Dir) {
			continue
		}
		if err := fsys.Remove(metaprops.FileIn(work.Dir)); err != nil {
			return err
		}
	}
	return nil
}
