package cli

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// ConfigError reports that a node's configuration is unusable: the file cannot be read,
// a required reference cannot be resolved, or Kafka rejects the settings.
type ConfigError struct{ error }

// Unwrap returns the underlying error.
func (e *ConfigError) Unwrap() error { return e.error }

// unusableConfigError wraps err in a [ConfigError] with the exit code [ExitUsage].
func unusableConfigError(err error, hint string) error {
	return UsageError(&ConfigError{err}, hint)
}

// UnreadableConfig returns the error for a configuration that cannot be opened or read.
func UnreadableConfig(err error) error {
	hint := "pass the path of the node's server.properties to --config"
	if errors.Is(err, fs.ErrPermission) {
		hint = fsx.PermissionHintFor(err)
	}
	return unusableConfigError(fmt.Errorf("cannot read the configuration file: %w", err), hint)
}

// rejectedConfigError returns the error for a configuration that Kafka rejects. Unlike
// Kafka's own message, it has the line number and lists any further problems.
func rejectedConfigError(file string, version release.Release, verdict *config.Verdict) error {
	problem := verdict.Refusal
	err := fmt.Errorf("%s: Kafka %s rejects this configuration: %s",
		FormatPosition(file, problem.Pos.Line), version, problem.Message)

	// The first problem is the refusal itself.
	var details []string
	for _, other := range verdict.Problems[1:] {
		position := FormatPosition(file, other.Pos.Line)
		details = append(details, fmt.Sprintf("another error in %s: %s", position, other.Message))
	}
	return &ExitError{Code: ExitUsage, Err: &ConfigError{err}, Details: details, Hint: problem.Hint}
}

// FormatPosition formats a position as FILE:LINE, or as FILE if line is 0.
func FormatPosition(file string, line int) string {
	return finding.Place{File: file, Line: line}.String()
}
