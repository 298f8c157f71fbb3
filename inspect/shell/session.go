// Package shell presents the cluster metadata as a tree of directories and files, like
// kafka-metadata-shell.
//
// A [Session] runs Kafka's commands, such as ls, find, cat and tree, on a tree of [tree.Node]
// values, and supports the same globs. If the session has access to the log, the additional
// command at shows other points in time. The caller reads the input lines and
// handles the terminal.
package shell

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// Session is the state of one shell. It is not safe for concurrent use.
type Session struct {
	// Root is the tree to browse. [Session.Open] sets it.
	Root *tree.Node
	// Dir is the working directory as an absolute path.
	Dir string

	// Width is the number of terminal columns that ls may use. With 0, it prints one name per line.
	Width int
	// Exact reproduces the output of Kafka's shell: numbers in names are sorted as text, and
	// control characters are not escaped.
	Exact bool
	// Colored highlights directories with ANSI escape sequences.
	Colored bool
	// ShowSecrets prints passwords and keys instead of redacting them.
	ShowSecrets bool

	// State returns the state at a point in the log, in the syntax of "inspect state --at". An
	// empty point means the end of the log. If State is nil, the at command is unavailable.
	State func(point string) (*image.Image, error)
	// NotFound returns lines that explain why an absolute path does not exist in state. It may be nil.
	NotFound func(state *image.Image, path string) []string

	// out is the output of the running command. It retains the first write error, which Run
	// reports, so the commands do not check each write.
	out *bufio.Writer
	// current is the state that Root shows. It is nil until Open is called.
	current *image.Image
	// enteredLines is the input so far, for the history command.
	enteredLines []string
}

// Open switches the session to the state at a point in the log. It requires [Session.State].
func (s *Session) Open(point string) error {
	state, err := s.State(point)
	if err != nil {
		return err
	}
	s.Root = tree.Root(state)
	s.current = state
	return nil
}

// RunLine runs a line of interactive input. If the command fails, RunLine prints the error
// to w, so it returns only write errors. done is true after the exit command.
func (s *Session) RunLine(w io.Writer, line string) (done bool, err error) {
	words := splitWords(line)
	if len(words) == 0 {
		return false, nil
	}
	s.enteredLines = append(s.enteredLines, strings.TrimSpace(line))

	runErr := s.Run(w, words...)
	if runErr == nil {
		return false, nil
	}
	if errors.Is(runErr, errExit) {
		return true, nil
	}
	_, writeErr := fmt.Fprintln(w, runErr)
	return false, writeErr
}

// Run runs one command. words is the command's name followed by its arguments, and must not be
// empty. As in Kafka's shell, a path that does not exist is reported on w and is not an error.
func (s *Session) Run(w io.Writer, words ...string) error {
	name := words[0]
	args := words[1:]

	cmd, found := s.findCommand(name)
	if cmd.takesPoints {
		args = joinTimes(args)
	}
	switch {
	case !found:
		return fmt.Errorf("invalid choice: '%s' (choose from '%s')", name, strings.Join(s.commandNames(""), "', '"))
	case len(args) < cmd.minArgs:
		return fmt.Errorf("%s: too few arguments; usage: %s %s", name, name, cmd.usage)
	case cmd.maxArgs != unlimited && len(args) > cmd.maxArgs:
		return fmt.Errorf("%s: too many arguments; usage: %s %s", name, name, cmd.usage)
	}

	// Output that precedes a failure is still printed.
	s.out = bufio.NewWriter(w)
	runErr := cmd.run(s, args)
	return cmp.Or(runErr, s.out.Flush())
}

// childNames returns the names in a directory, in the order in which the session prints them.
func (s *Session) childNames(dir *tree.Node) []string {
	if s.Exact {
		return slices.Sorted(slices.Values(dir.Names()))
	}
	return dir.Sorted()
}

// escape makes text from the log safe for a terminal, unless the session imitates Kafka exactly.
func (s *Session) escape(value string) string {
	if s.Exact {
		return value
	}
	return text.Escape(value)
}

// absolute resolves a path against the working directory, and removes "." and ".." elements.
func (s *Session) absolute(target string) string {
	if path.IsAbs(target) {
		return path.Clean(target)
	}
	return path.Join(s.Dir, target)
}
