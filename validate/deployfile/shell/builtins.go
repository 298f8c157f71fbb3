package shell

// This file interprets the shell builtins that change variables, options or control flow.

import (
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// builtin interprets the commands that change the shell itself. ok is false if name is
// not one of them.
func (in *interpreter) builtin(name string, args []string) (result status, ok bool) {
	switch name {
	case "exec":
		if len(args) > 0 {
			in.call(args)
			in.exit()
		}
	case "exit":
		// After a failure the container is not expected to start Kafka, so that path ends
		// without saving its state.
		if len(args) == 0 || args[0] == "0" {
			in.exit()
		} else {
			in.ended = true
		}
	case "source", ".":
		return in.source(args), true
	case "eval":
		return in.eval(strings.Join(args, " ")), true
	case "unset":
		for _, variableName := range operands(args) {
			in.variables[variableName] = variable{}
		}
	case "read", "mapfile", "readarray", "getopts":
		in.forgetNamedVariables(operands(args))
		return eitherStatus, true
	case "cd":
		target := strings.Join(operands(args), "") // the only operand, or "" if there is none
		in.dir = in.absolute(target)
	case "set":
		in.setOptions(args)
	case "shift":
		in.shift(args)
	case "return", "break", "continue":
		return eitherStatus, true // the enclosing function or loop has accounted for the jump
	case ":", "trap", "umask", "ulimit", "shopt", "wait":
		// These do not affect variables or files.
	default:
		return eitherStatus, false
	}
	return success, true
}

// eval interprets text in the current shell. Unknown text may set any variable.
func (in *interpreter) eval(text string) status {
	if IsKnown(text) {
		return in.script(text)
	}
	in.exportField(Computed) // stands for a variable with an unknown name
	return success
}

// forgetNamedVariables marks as unknown each variable whose name is among words.
func (in *interpreter) forgetNamedVariables(words []string) {
	for _, word := range words {
		if syntax.ValidName(word) {
			in.assign(word, Computed)
		}
	}
}

// shift drops the first positional parameter. "shift COUNT" is not supported and makes
// the parameters unknown.
func (in *interpreter) shift(args []string) {
	if len(args) > 0 {
		in.params = []string{Computed}
	} else if len(in.params) > 0 {
		in.params = in.params[1:]
	}
}

// exit ends the current path and saves its state for the enclosing subshell.
func (in *interpreter) exit() {
	if !in.ended {
		in.exits = append(in.exits, in.snapshot())
	}
	in.ended = true
}

// setOptions interprets the parts of "set" that matter here: -a and the positional
// parameters.
func (in *interpreter) setOptions(args []string) {
	for i, arg := range args {
		togglesOptions := strings.HasPrefix(arg, "-") || strings.HasPrefix(arg, "+")
		switch {
		case arg == "--":
			in.params = args[i+1:]
			return
		case arg == "allexport" && i > 0:
			in.exportAll = exportAfter(args[i-1])
		case togglesOptions && strings.Contains(arg, "a"):
			in.exportAll = exportAfter(arg)
		}
	}
}

// exportAfter returns the effect of an option of "set" that refers to allexport. "-" turns an
// option on and "+" turns it off, as in "set -a" and "set +o allexport".
func exportAfter(option string) export {
	if strings.HasPrefix(option, "-") {
		return exported
	}
	return notExported
}

// source interprets a script in the current shell. An unknown script may set any variable.
func (in *interpreter) source(args []string) status {
	if len(args) == 0 {
		return failure
	}
	if text := in.read(args[0]); hasKnownCommands(text) {
		return in.script(text)
	}
	in.hasMoreEnv = true
	in.effects = append(in.effects, []string{SourcesFile, args[0]})
	return success
}

// hasKnownCommands reports whether only the values of assignments are unknown in a script.
func hasKnownCommands(script string) bool {
	for line := range strings.Lines(script) {
		if name, _, _ := strings.Cut(line, "="); !IsKnown(name) {
			return false
		}
	}
	return true
}
