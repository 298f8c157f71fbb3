package shell

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// This file has the table of commands, and the commands that concern the shell itself.

// command describes a command of the shell.
type command struct {
	name  string
	usage string // the arguments, such as "[PATH...]"
	help  string // one sentence

	minArgs int
	maxArgs int // may be unlimited

	// needsLog is true if the command requires Session.State.
	needsLog bool

	// takesPoints is true if a date and the time of day after it are one argument.
	takesPoints bool

	// run executes the command. The caller has checked the number of arguments.
	run func(s *Session, args []string) error
}

// unlimited is the maxArgs of a command that accepts any number of arguments.
const unlimited = -1

// errExit is returned by the exit command.
var errExit = errors.New("exit")

// allCommands returns the commands in alphabetical order. It is a function because a variable
// would form an initialization cycle with the help command.
func allCommands() []command {
	return []command{
		{
			name:        "at",
			usage:       "[POINT]",
			help:        "Switch to an offset, a time, a duration ago (-15m), or the end.",
			maxArgs:     1,
			needsLog:    true,
			takesPoints: true,
			run:         (*Session).at,
		},
		{
			name:    "cat",
			usage:   "PATH...",
			help:    "Show the contents of metadata files.",
			minArgs: 1,
			maxArgs: unlimited,
			run:     (*Session).cat,
		},
		{
			name:    "cd",
			usage:   "[PATH]",
			help:    "Set the current working directory.",
			maxArgs: 1,
			run:     (*Session).cd,
		},
		{
			name: "exit",
			help: "Exit the metadata shell.",
			run:  func(*Session, []string) error { return errExit },
		},
		{
			name:    "find",
			usage:   "[PATH...]",
			help:    "Search for nodes in the directory hierarchy.",
			maxArgs: unlimited,
			run:     (*Session).find,
		},
		{
			name: "help",
			help: "Display this help message.",
			run:  (*Session).help,
		},
		{
			name:    "history",
			usage:   "[COUNT]",
			help:    "Print command history.",
			maxArgs: 1,
			run:     (*Session).printEnteredLines,
		},
		{
			name:    "ls",
			usage:   "[PATH...]",
			help:    "List metadata nodes.",
			maxArgs: unlimited,
			run:     (*Session).ls,
		},
		{
			name:    "man",
			usage:   "COMMAND",
			help:    "Show the help text for a specific command.",
			minArgs: 1,
			maxArgs: 1,
			run:     (*Session).man,
		},
		{
			name: "pwd",
			help: "Print the current working directory.",
			run:  (*Session).pwd,
		},
		{
			name:    "tree",
			usage:   "PATH...",
			help:    "Show the contents of metadata nodes in a tree structure.",
			minArgs: 1,
			maxArgs: unlimited,
			run:     (*Session).tree,
		},
	}
}

// availableCommands returns the commands that this session can run.
func (s *Session) availableCommands() []command {
	hasLog := s.State != nil
	return sliceutil.Filter(allCommands(), func(cmd command) bool { return hasLog || !cmd.needsLog })
}

// findCommand returns the available command with the given name.
func (s *Session) findCommand(name string) (command, bool) {
	return sliceutil.Find(s.availableCommands(), func(cmd command) bool { return cmd.name == name })
}

// commandNames returns the names of the available commands that start with prefix.
func (s *Session) commandNames(prefix string) []string {
	var names []string
	for _, cmd := range s.availableCommands() {
		if strings.HasPrefix(cmd.name, prefix) {
			names = append(names, cmd.name)
		}
	}
	return names
}

// help lists the available commands.
func (s *Session) help([]string) error {
	fmt.Fprint(s.out, "Walk through the state of the cluster. Globs such as * and {a,b} work in paths.\n\n")
	for _, cmd := range s.availableCommands() {
		fmt.Fprintf(s.out, "  %-30s %s\n", cmd.name+" "+cmd.usage, cmd.help)
	}
	return nil
}

// man prints the help and usage of one command.
func (s *Session) man(args []string) error {
	cmd, found := s.findCommand(args[0])
	if !found {
		//nolint:staticcheck // The final period is part of Kafka's message.
		return fmt.Errorf("man: unknown command %s. Type help to get a list of commands.", args[0])
	}
	fmt.Fprintf(s.out, "%s: %s\n\nusage: %s\n", cmd.name, cmd.help, strings.TrimSpace(cmd.name+" "+cmd.usage))
	return nil
}

// printEnteredLines implements the history command. Its argument limits the number of lines.
func (s *Session) printEnteredLines(args []string) error {
	first := 0
	if len(args) > 0 {
		count, err := strconv.Atoi(args[0])
		if err != nil || count < 0 {
			return fmt.Errorf("history: %q is not a count", args[0])
		}
		first = max(len(s.enteredLines)-count, 0)
	}

	for i, line := range s.enteredLines[first:] {
		fmt.Fprintf(s.out, "%5d  %s\n", first+i, line)
	}
	return nil
}
