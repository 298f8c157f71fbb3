package finding

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// Command is a command line that an operator can paste into a shell. It holds the arguments
// as the program receives them, and only [Command.String] quotes them. The zero Command
// stands for no command.
type Command struct {
	// Args are the name of the program and its arguments.
	Args []string `json:"arguments"`

	// Substitution completes the last of Args when the command runs.
	Substitution *Substitution `json:"substitution,omitempty"`

	// Loop runs the command line several times.
	Loop *Loop `json:"loop,omitempty"`

	// OutputFile receives the standard output of the program. Its content is replaced unless
	// AppendsOutput is true.
	OutputFile    string `json:"outputFile,omitempty"`
	AppendsOutput bool   `json:"appendsOutput,omitempty"`

	// At most one of these commands follows. Pipe reads the standard output of the program,
	// and OnSuccess runs only if the program succeeds.
	Pipe      *Command `json:"pipe,omitempty"`
	OnSuccess *Command `json:"onSuccess,omitempty"`
}

// Substitution appends the output of a command, and then Suffix, to an argument. Unless the
// output is the entire argument, it must not contain spaces or wildcards.
type Substitution struct {
	Command
	Suffix string `json:"suffix,omitempty"`
}

// Loop repeats a command line with each of Values in the place of Args[Index]. That argument
// holds the name of the shell variable, such as "topic".
type Loop struct {
	Index  int      `json:"argumentIndex"`
	Values []string `json:"argumentValues"`
}

// NewCommand returns the command that runs a program with the given arguments.
func NewCommand(program string, args ...string) Command {
	return Command{Args: slices.Concat([]string{program}, args)}
}

// FirstACLWarning is the instruction that must precede any advice to add an ACL. Kafka's
// StandardAuthorizer applies allow.everyone.if.no.acl.found only to resources without ACLs, so a
// grant to one principal can lock out the producers and stop the brokers (seen on 4.3.1).
const FirstACLWarning = "if a resource has no ACL yet, check that no client or broker relies on " +
	"allow.everyone.if.no.acl.found=true, because the first ACL locks them out"

// Warning returns the sentence that the operator must read before running c, or "".
func (c Command) Warning() string {
	for part := &c; part != nil; part = part.OnSuccess {
		if slices.Contains(part.Args, "--add") && part.Args[0] == "kafka-acls.sh" {
			return text.Sentence(FirstACLWarning)
		}
	}
	return ""
}

// PrintLine returns the command that prints a line. It uses echo only where all shells agree: dash
// and zsh interpret backslashes, and each shell has its own options.
func PrintLine(line string) Command {
	if strings.Contains(line, `\`) || strings.HasPrefix(line, "-") {
		return NewCommand("printf", `%s\n`, line)
	}
	return NewCommand("echo", line)
}

// MoveAside returns the command that renames a damaged file to FILE.TIME.damaged.
func MoveAside(file string) Command { return MoveAsideAs(file, ".damaged") }

// MoveAllAside is like [MoveAside] for one or more files.
func MoveAllAside(files []string) Command {
	if len(files) == 1 {
		return MoveAside(files[0])
	}
	rows := slices.Collect(slices.Chunk(files, 1))
	return ForEach(rows, `mv -n "$1" "$1.$(date -u +%Y%m%dT%H%M%SZ).damaged"`)
}

// MoveAsideAs returns the command that renames a file or directory by appending a dot, the time
// at which the command runs, and suffix.
//
// The time keeps an earlier copy when a fix is followed twice. Even within one second, -n keeps
// mv from overwriting a file. Unlike -T, that option exists on Linux, macOS and BusyBox.
func MoveAsideAs(path, suffix string) Command {
	command := NewCommand("mv", "-n", path, path+".")
	command.Substitution = &Substitution{Command: NewCommand("date", "-u", "+%Y%m%dT%H%M%SZ"), Suffix: suffix}
	return command
}

// ForEach returns the command that runs a shell script once for each row, whose values the script
// reads as "$1", "$2" and so on. There must be a row, and all rows must have the same length. The
// command processes every row, and fails if the script fails for any of them.
//
// Shells implement printf themselves, so the system's limits on arguments do not apply to the rows.
func ForEach(rows [][]string, script string) Command {
	xargs := NewCommand("xargs", "-0", "-n", strconv.Itoa(len(rows[0])), "sh", "-c", script, "sh")
	return NewCommand("printf", `%s\0`).With(slices.Concat(rows...)...).PipeTo(xargs)
}

// Sequence returns a command line that runs the commands in order, and stops at the first
// one that fails. It skips zero commands.
func Sequence(commands ...Command) Command {
	var sequence Command
	for _, command := range slices.Backward(commands) {
		switch {
		case sequence.IsZero():
			sequence = command
		case !command.IsZero():
			rest := sequence
			sequence = command.changeLast(func(last *Command) { last.OnSuccess = &rest })
		}
	}
	return sequence
}

// IsZero reports whether c stands for no command.
func (c Command) IsZero() bool { return len(c.Args) == 0 }

// With returns a copy of c in which the last program has more arguments.
func (c Command) With(args ...string) Command {
	return c.changeLast(func(last *Command) { last.Args = slices.Concat(last.Args, args) })
}

// WriteTo returns a copy of c in which the output of the last program replaces a file.
func (c Command) WriteTo(file string) Command {
	return c.changeLast(func(last *Command) { last.OutputFile = file })
}

// PipeTo returns a copy of c in which next reads the output of the last program.
func (c Command) PipeTo(next Command) Command {
	return c.changeLast(func(last *Command) { last.Pipe = &next })
}

// changeLast returns a copy of c in which change was applied to the last program.
func (c Command) changeLast(change func(last *Command)) Command {
	switch {
	case c.Pipe != nil:
		c.Pipe = new(c.Pipe.changeLast(change))
	case c.OnSuccess != nil:
		c.OnSuccess = new(c.OnSuccess.changeLast(change))
	default:
		change(&c)
	}
	return c
}

// MapArguments returns a copy of c in which change was applied to every argument and file name.
func (c Command) MapArguments(change func(string) string) Command {
	c.Args = sliceutil.Map(c.Args, change)
	c.OutputFile = change(c.OutputFile)
	if s := c.Substitution; s != nil {
		c.Substitution = &Substitution{Command: s.MapArguments(change), Suffix: change(s.Suffix)}
	}
	if c.Loop != nil {
		c.Loop = &Loop{Index: c.Loop.Index, Values: sliceutil.Map(c.Loop.Values, change)}
	}
	if c.Pipe != nil {
		c.Pipe = new(c.Pipe.MapArguments(change))
	}
	if c.OnSuccess != nil {
		c.OnSuccess = new(c.OnSuccess.MapArguments(change))
	}
	return c
}

// String returns the command line for bash, dash or zsh. It has no line breaks or other control
// characters, whatever the arguments contain.
func (c Command) String() string {
	words := sliceutil.Map(c.Args, text.ShellQuote)
	if last := len(words) - 1; c.Substitution != nil && last >= 0 {
		words[last] = c.Substitution.appendTo(c.Args[last])
	}
	isLoop := c.Loop != nil && c.Loop.Index >= 0 && c.Loop.Index < len(words)
	if isLoop {
		words[c.Loop.Index] = `"$` + c.Args[c.Loop.Index] + `"`
	}

	switch {
	case c.AppendsOutput:
		words = append(words, ">>", text.ShellQuote(c.OutputFile))
	case c.OutputFile != "":
		words = append(words, ">", text.ShellQuote(c.OutputFile))
	}

	switch {
	case c.Pipe != nil:
		words = append(words, "|", c.Pipe.String())
	case c.OnSuccess != nil:
		words = append(words, "&&", c.OnSuccess.String())
	}

	line := strings.Join(words, " ")
	if !isLoop {
		return line
	}
	values := strings.Join(sliceutil.Map(c.Loop.Values, text.ShellQuote), " ")
	return fmt.Sprintf("for %s in %s; do %s; done", text.ShellQuote(c.Args[c.Loop.Index]), values, line)
}

// appendTo returns the shell word that consists of prefix and the substitution.
func (s *Substitution) appendTo(prefix string) string {
	word := "$(" + s.Command.String() + ")"
	if prefix == "" && s.Suffix == "" {
		return `"` + word + `"`
	}

	if prefix != "" {
		word = text.ShellQuote(prefix) + word
	}
	if s.Suffix != "" {
		word += text.ShellQuote(s.Suffix)
	}
	return word
}
