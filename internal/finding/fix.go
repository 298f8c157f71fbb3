package finding

import (
	"fmt"
	"slices"
)

// Fix tells the operator what to do about a finding. Create it with [Advice] or [Fixf], which
// keep the two fields consistent.
type Fix struct {
	// Text is the advice as it is printed, including its commands.
	Text string `json:"fix"`

	// Commands are the command lines in Text that are meant to be pasted, in the order of the
	// arguments of [Fixf]. Text contains the result of [Command.String] for each of them.
	Commands []Command `json:"fixCommands,omitempty"`
}

// Advice returns a fix without a command to paste. The sentence may still refer to a command
// by its name, as in "Run 'kraftctl doctor' again."
func Advice(sentence string) Fix { return Fix{Text: sentence} }

// Fixf formats a fix like [fmt.Sprintf]. Use the verb %s for an argument that is a [Command]
// or another Fix; the result then lists its commands.
func Fixf(format string, args ...any) Fix {
	fix := Fix{Text: fmt.Sprintf(format, args...)}
	for _, arg := range args {
		switch arg := arg.(type) {
		case Command:
			if !arg.IsZero() {
				fix.Commands = append(fix.Commands, arg)
			}
		case Fix:
			fix.Commands = append(fix.Commands, arg.Commands...)
		}
	}
	return fix
}

// String returns the advice as it is printed.
func (f Fix) String() string { return f.Text }

// IsZero reports whether there is no advice.
func (f Fix) IsZero() bool { return f.Text == "" }

// Or returns f, or fallback if f has no advice.
func (f Fix) Or(fallback Fix) Fix {
	if f.IsZero() {
		return fallback
	}
	return f
}

// Append returns f followed by more advice, which is formatted as by [Fixf].
func (f Fix) Append(format string, args ...any) Fix {
	more := Fixf(format, args...)
	return Fix{Text: f.Text + more.Text, Commands: slices.Concat(f.Commands, more.Commands)}
}
