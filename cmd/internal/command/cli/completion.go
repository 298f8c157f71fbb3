package cli

import (
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/access/kafka"
)

// CompletePath is the shell completion for a path argument. It offers file names, or the
// kafka:// scheme if typed is a prefix of that scheme and matches no file.
func CompletePath(_ *cobra.Command, _ []string, typed string) ([]string, cobra.ShellCompDirective) {
	// An invalid pattern matches no file.
	files, _ := filepath.Glob(typed + "*")                 //nolint:forbidigo // typed is not yet an argument
	mayBeAddress := strings.HasPrefix(kafka.Scheme, typed) //nolint:gocritic // typed is the prefix
	if len(files) > 0 || !mayBeAddress {
		return nil, cobra.ShellCompDirectiveDefault
	}

	completion := kafka.Scheme + "\tHOST:PORT of a controller, for a running cluster"
	return []string{completion}, cobra.ShellCompDirectiveNoSpace
}
