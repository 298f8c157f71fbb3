package validate_test

import (
	"testing/fstest"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/validate"
)

// memory is a file system of texts.
type memory map[string]string

func (m memory) fs() fsx.FS {
	files := fstest.MapFS{}
	for name, text := range m {
		files[name] = &fstest.MapFile{Data: []byte(text), Mode: 0o644}
	}
	return validate.MapFiles{Files: files}
}
