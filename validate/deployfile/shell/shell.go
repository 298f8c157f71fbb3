// Package shell predicts how a container's command starts a program: with which arguments,
// environment variables and files. It parses and expands shell scripts, but it never runs
// a program and never accesses the file system.
//
// # Unknown values
//
// Some values exist only in the running container, such as a Secret or the output of a
// program. They are represented by placeholders: private-use runes that travel through
// variables, arguments and files like any other text. In "node.id=$(cat /id)", the key
// therefore stays known although the value is not. The caller creates placeholders for its
// own unknown values with [Placeholder], and the interpreter uses [Computed] and [Undefined].
//
// If a condition is unknown, both branches are interpreted, and whatever differs afterwards
// becomes unknown.
//
// # Assumptions
//
// A program that is not interpreted changes only the files that its arguments name. Simple
// file operations such as mkdir succeed. In ${NAME:-default}, a variable that the caller did not
// pass is unset, unless [Container.HasMoreEnv] is true.
package shell

import (
	"errors"
	"fmt"
	"strings"
)

// firstPlaceholder is the start of the private use area from which placeholders are taken.
const firstPlaceholder = 0x100000

const (
	// Computed stands for a value that is computed in the container.
	Computed = "\U0010FFFD"
	// Undefined stands for a variable that was not passed, but that the image may set.
	Undefined = "\U0010FFFC"
)

// WorkingDirectory stands for the unknown working directory of the image. No mount has this name.
const WorkingDirectory = "/(working directory)"

// Placeholder returns the text that stands for the caller's unknown value with the given index.
func Placeholder(index int) string { return string(rune(firstPlaceholder + index)) }

// IsKnown reports whether text contains no placeholder.
func IsKnown(text string) bool { return !strings.ContainsFunc(text, isPlaceholder) }

func isPlaceholder(r rune) bool { return r >= firstPlaceholder }

// ReplacePlaceholders replaces each placeholder in text with the result of replace.
func ReplacePlaceholders(text string, replace func(placeholder string) string) string {
	if IsKnown(text) {
		return text
	}
	var result strings.Builder
	for _, r := range text {
		if isPlaceholder(r) {
			result.WriteString(replace(string(r)))
		} else {
			result.WriteRune(r)
		}
	}
	return result.String()
}

// Container describes where a command runs.
type Container struct {
	// Env holds the environment variables. Their values may contain placeholders.
	Env map[string]string
	// HasMoreEnv is true if the container has variables whose names are unknown.
	HasMoreEnv bool
	// Hostname is the container's host name, which may be a placeholder.
	Hostname string
	// ReadFile returns a file that exists before the command starts. It may be nil.
	ReadFile func(path string) (content string, found bool)
	// IsTarget selects the program whose start is predicted.
	IsTarget func(args []string) bool
}

// Start is a start of the target program.
type Start struct {
	Args []string          // the program and its arguments
	Env  map[string]string // the exported variables
	// Unset lists the variables that the program certainly does not get, even if the image sets them.
	Unset []string
	// Effects are the earlier commands that may have changed the container in ways that Env
	// and ReadFile do not show. Each is a program with its arguments, or begins with
	// [SetsUnknownVariables], [WritesFile] or [SourcesFile].
	Effects [][]string
	// ReadFile returns a file as the program will see it, or [Computed] if nothing is known.
	ReadFile func(path string) string
}

// Result is the outcome of [Interpret].
type Result struct {
	// Starts has several elements if the start depends on an unknown condition.
	Starts []Start
	// Files are the files that the command has written when it ends, by absolute path.
	Files map[string]string
	// Effects are like [Start.Effects], for the whole command.
	Effects [][]string
	// Work is a measure of the time spent, roughly in bytes processed.
	Work int
}

// Limits for hostile input. Real start scripts stay far below them.
const (
	maxWork     = 4 << 20   // the total work, in the unit of [Result.Work]
	maxScript   = 128 << 10 // the length of a script in bytes
	maxValue    = 64 << 10  // the length of a variable in bytes; a longer value becomes unknown
	maxBrackets = 1000      // the number of opening brackets in a script
	maxDepth    = 100       // the nesting of statements and calls
)

// workPerStep is the work that one statement, command or word counts as.
const workPerStep = 100

// The errors of [Interpret]. They never quote the script, which may contain secrets.
var (
	ErrSyntax     = errors.New("the start script is not a valid shell script")
	ErrTooComplex = errors.New("the start script is too large or too complex")

	errTooLong = fmt.Errorf("%w; the size limit is %d KiB", ErrTooComplex, maxScript>>10)
)

// Interpret follows a command, given as a program and its arguments, until it starts the
// target program. If it returns an error, the result has no starts.
func Interpret(args []string, container Container) (Result, error) {
	in := &interpreter{container: container, state: newState(container)}
	in.call(args)
	if in.err != nil {
		return Result{Work: in.work}, in.err
	}
	return Result{Starts: in.starts, Files: in.files, Effects: in.effects, Work: in.work}, nil
}
