// Package nodeconfig decides whether a command can work with a node's configuration file, and
// explains why it cannot. Package config parses the file.
package nodeconfig

import (
	"errors"
	"fmt"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// LocationKeys are the settings that locate a node's log directories.
var LocationKeys = []string{"log.dirs", "log.dir", "metadata.log.dir"}

// Error reports that a node's configuration is unusable: the file cannot be read,
// a required reference cannot be resolved, or Kafka rejects the settings.
type Error struct {
	Err error
}

// Error returns the message of the underlying error.
func (e *Error) Error() string { return e.Err.Error() }

// Unwrap returns the underlying error.
func (e *Error) Unwrap() error { return e.Err }

// Accept returns the settings in verdict, which is the result of parsing file as the given
// Kafka version does. If Kafka would reject the file, the error names the offending line. An
// unresolved config provider reference is an error only for the keys for which isRequired is
// true, and a warning otherwise. There can be warnings even if there is an error.
func Accept(
	file string, version release.Release, verdict *config.Verdict, isRequired func(key string) bool,
) (node *config.Node, warnings []string, err error) {
	for _, reference := range verdict.Unresolved {
		if isRequired(reference.Key) {
			return nil, warnings, UnresolvedError(file, reference)
		}
		warnings = append(warnings, UnresolvedWarning(file, reference))
	}

	if verdict.Refusal != nil {
		return nil, warnings, RejectedError(file, version, verdict)
	}
	return verdict.Node, warnings, nil
}

// RejectedError returns the error for a configuration that Kafka rejects. Unlike Kafka's own
// message, it has the line number and lists any further problems.
func RejectedError(file string, version release.Release, verdict *config.Verdict) error {
	problem := verdict.Refusal
	err := fmt.Errorf("%s: Kafka %s rejects this configuration: %s",
		finding.Place{File: file, Line: problem.Pos.Line}, version, problem.Message)

	// The first problem is the refusal itself.
	var details []string
	for _, other := range verdict.Problems[1:] {
		position := finding.Place{File: file, Line: other.Pos.Line}
		details = append(details, fmt.Sprintf("another error in %s: %s", position, other.Message))
	}
	return &fault.Error{Code: fault.Usage, Err: &Error{Err: err}, Details: details, Hint: problem.Hint}
}

// UnresolvedError returns the error for an unresolved reference whose value is required.
func UnresolvedError(file string, reference config.Unresolved) error {
	return &fault.Error{
		Code: fault.Usage,
		Err:  &Error{Err: errors.New(DescribeUnresolved(file, reference))},
		Hint: reference.Hint + ", or pass the value with --set " + reference.Key + "=VALUE",
	}
}

// UnresolvedWarning returns the warning for an unresolved reference that does not keep the
// command from running.
func UnresolvedWarning(file string, reference config.Unresolved) string {
	return DescribeUnresolved(file, reference) + " (this command does not need the value)"
}

// DescribeUnresolved says where reference is and why it is unresolved.
func DescribeUnresolved(file string, reference config.Unresolved) string {
	return fmt.Sprintf("%s: cannot resolve %s in %s: %s",
		finding.Place{File: file, Line: reference.Pos.Line}, reference.Reference, reference.Key, reference.Reason)
}
