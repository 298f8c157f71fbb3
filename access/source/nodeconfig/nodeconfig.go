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

// IdentityKeys determine which node a configuration describes, and where its data is.
var IdentityKeys = append([]string{"process.roles", "node.id"}, LocationKeys...)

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

	for _, problem := range verdict.Uncertain {
		warnings = append(warnings, fmt.Sprintf("%s: %s; assuming that Kafka %s supports the value",
			finding.Place{File: file, Line: problem.Pos.Line}, problem.Headline, version))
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
	// With --set, another directory would be checked and formatted than Kafka uses.
	hint := UnresolvedHint(reference)
	if !reference.IsJoined {
		hint += ", or pass the value with --set " + reference.Key + "=VALUE"
	}
	err := &Error{Err: errors.New(DescribeUnresolved(file, reference))}
	return &fault.Error{Code: fault.Usage, Err: err, Hint: hint}
}

// RejectJoinedPaths returns an error if the path of a log directory includes a joined secret. The
// path in verdict is then redacted, so the directory would seem to be lost.
func RejectJoinedPaths(verdict *config.Verdict) error {
	for _, reference := range verdict.Unresolved {
		if reference.IsJoined {
			return UnresolvedError(verdict.Node.File, reference)
		}
	}
	return nil
}

// UnresolvedHint returns how to make reference resolve.
func UnresolvedHint(reference config.Unresolved) string {
	switch {
	case reference.IsJoined:
		return "move the secret to a separate line or variable; if the node has run with the joined path, " +
			"first move its data from there (see 'kraftctl help move-log-directory')"
	case !reference.IsDeclared:
		return reference.Hint
	case reference.Class != "":
		return "use one of Kafka's built-in config providers"
	case reference.Shared:
		return "make the configuration file writable only by its owner (chmod go-w)"
	case reference.User != "":
		return "run this command as " + reference.User + " with the node's environment variables and files"
	case reference.FromEnvironment:
		return "run this command with the same environment variables as the node"
	default:
		return "add the value to the file or directory that the reference names"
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
