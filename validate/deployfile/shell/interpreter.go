package shell

import (
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// status is the exit status of a command.
type status int

const (
	eitherStatus status = iota // not known before the container runs
	success
	failure
)

func statusOf(ok bool) status {
	if ok {
		return success
	}
	return failure
}

// negate returns the status of "! COMMAND". An unknown status stays unknown.
func (s status) negate() status {
	if s == eitherStatus {
		return s
	}
	return statusOf(s == failure)
}

// interpreter follows one command. The embedded state belongs to the current path through
// the script, and the other fields are shared by all paths.
type interpreter struct {
	state
	container Container

	stdin    string              // the input of the current command
	exits    []state             // the paths on which the current subshell has exited
	shadowed map[string]variable // the variables that the current function has declared local
	effects  [][]string          // see [Start.Effects]
	starts   []Start             // the starts of the target program on all paths so far

	work  int   // see [Result.Work]
	depth int   // the current nesting of statements and calls
	err   error // once set, nothing more is interpreted
}

// The weights for [interpreter.spend]. They approximate the cost of an operation relative
// to processing one byte.
const (
	workPerStateEntry  = 10 // copying and later merging a variable, function, file or parameter
	workPerParsedByte  = 4
	copiedBytesPerWork = 10 // copying text is cheaper than processing it
)

// spend accounts for work, and reports whether the interpreter may continue. The limits
// keep a hostile script from using unbounded time or memory.
func (in *interpreter) spend(work int) bool {
	in.work += work
	exceedsLimit := in.work > maxWork || in.depth > maxDepth
	if exceedsLimit && in.err == nil {
		in.err = ErrTooComplex
	}
	return in.err == nil
}

// snapshot returns a copy of the current state.
func (in *interpreter) snapshot() state {
	entries := len(in.variables) + len(in.functions) + len(in.files) + len(in.params)
	work := entries*workPerStateEntry + len(in.stdout)/copiedBytesPerWork
	for _, content := range in.files {
		work += len(content) / copiedBytesPerWork
	}
	in.spend(work)
	return in.clone()
}

// script interprets the text of a script in the current shell.
func (in *interpreter) script(text string) status {
	// The time for nested expansions grows with the square of their depth.
	brackets := strings.Count(text, "(") + strings.Count(text, "{") + strings.Count(text, "$[")
	switch {
	case len(text) > maxScript:
		in.err = errTooLong
	case brackets > maxBrackets:
		in.err = ErrTooComplex
	}
	if !in.spend(workPerParsedByte*len(text) + brackets*brackets) {
		return eitherStatus
	}

	file, err := syntax.NewParser().Parse(strings.NewReader(text), "")
	if err != nil {
		in.err = ErrSyntax
		return eitherStatus
	}
	return in.statements(file.Stmts)
}
