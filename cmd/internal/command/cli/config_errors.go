package cli

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/source/nodeconfig"
)

// UnreadableConfig returns the error for a configuration that cannot be opened or read.
func UnreadableConfig(err error) error {
	hint := "pass the path of the node's server.properties to --config"
	if errors.Is(err, fs.ErrPermission) {
		hint = fsx.PermissionHintFor(err)
	}
	return UsageError(&nodeconfig.Error{Err: fmt.Errorf("cannot read the configuration file: %w", err)}, hint)
}

// FormatPosition formats a position as FILE:LINE, or as FILE if line is 0.
func FormatPosition(file string, line int) string {
	return finding.Place{File: file, Line: line}.String()
}
