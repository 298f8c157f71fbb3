package shell

// This file dispatches a command whose words are already expanded to a function, a builtin,
// a known utility or a script.

import (
	"path"
	"slices"
	"strings"
)

// The names of the [Start.Effects] that are not programs.
const (
	// SetsUnknownVariables exports variables whose names are unknown, as in export $(cat FILE).
	SetsUnknownVariables = "export"
	// WritesFile is followed by the path and the text that is written.
	WritesFile = ">"
	// SourcesFile is followed by the path of a script whose content is unknown.
	SourcesFile = "source"
)

// call interprets a command whose words have been expanded.
func (in *interpreter) call(args []string) status {
	if len(args) == 0 {
		return success
	}
	in.depth++
	defer func() { in.depth-- }()
	if !in.spend(workPerStep + len(args)) {
		return eitherStatus
	}

	if body := in.functions[args[0]]; body != nil {
		return in.callFunction(body, args[1:])
	}
	if in.container.IsTarget(args) {
		in.start(args)
		return eitherStatus
	}
	if result, ok := in.builtin(args[0], args[1:]); ok {
		return result
	}
	if result, ok := in.utility(path.Base(args[0]), args[1:]); ok {
		return result
	}

	// A script is found only by its path, because the PATH of the image is unknown.
	if strings.Contains(args[0], "/") && isShellScript(in.read(args[0])) {
		return in.childShell(in.read(args[0]), args[1:])
	}
	return in.unknownProgram(args)
}

// start records a start of the target program and ends the current path.
func (in *interpreter) start(args []string) {
	atStart := in.snapshot()
	container := in.container
	in.starts = append(in.starts, Start{
		Args:     args,
		Env:      atStart.environment(),
		Unset:    atStart.unexported(),
		Effects:  slices.Clip(in.effects),
		ReadFile: func(name string) string { return container.readFile(atStart, name) },
	})
	in.ended = true
}

// isShellScript reports whether a file has a shell in its #! line, or is known and has no
// such line.
func isShellScript(content string) bool {
	firstLine, _, _ := strings.Cut(content, "\n")
	if !strings.HasPrefix(firstLine, "#!") {
		return IsKnown(firstLine)
	}
	isShell := func(word string) bool { return strings.HasSuffix(word, "sh") }
	return slices.ContainsFunc(strings.Fields(firstLine), isShell)
}

// childShell interprets a script in a new shell, which inherits only exported variables.
func (in *interpreter) childShell(text string, params []string) status {
	return in.subshell(func() status {
		for name, v := range in.variables {
			if name != "HOSTNAME" { // the container runtime exports HOSTNAME
				in.variables[name] = v.inherited()
			}
		}
		clear(in.functions)
		in.params = params
		in.exportAll = notExported
		return in.script(text)
	})
}

// unknownProgram accounts for a program that is not interpreted. Its output is unknown,
// and so are the files that its arguments name, because it may change them.
func (in *interpreter) unknownProgram(args []string) status {
	in.effects = append(in.effects, args)
	in.print(Computed + "\n")

	name := path.Base(args[0])

	// These tools are known not to modify the configuration files that they are given.
	onlyReadsArguments := name == "kraftctl" || strings.HasPrefix(name, "kafka-storage")
	if onlyReadsArguments {
		return eitherStatus
	}
	for _, arg := range args[1:] {
		if file := in.absolute(arg); in.read(file) != Computed {
			in.files[file] = Computed
		}
	}

	// The last argument of sed is a file, and an unknown path may be any of the files.
	if name == "sed" && !IsKnown(args[len(args)-1]) {
		in.forgetFiles()
	}
	return eitherStatus
}

// operands returns the arguments that are not options.
func operands(args []string) []string {
	return slices.DeleteFunc(slices.Clone(args), func(arg string) bool { return strings.HasPrefix(arg, "-") })
}

// dropLeadingOptions returns the arguments from the first one that is not an option.
func dropLeadingOptions(args []string) []string {
	for i, arg := range args {
		if !strings.HasPrefix(arg, "-") {
			return args[i:]
		}
	}
	return nil
}

// dropFirst returns the arguments after the first count, if there are any.
func dropFirst(args []string, count int) []string { return args[min(count, len(args)):] }
