package shell

// This file interprets shell builtins and common programs whose words are already
// expanded.

import (
	"path"
	"slices"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"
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
	if in.intercept != nil && in.intercept(args) {
		return eitherStatus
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

// builtin interprets the commands that change the shell itself.
func (in *interpreter) builtin(name string, args []string) (result status, ok bool) {
	switch name {
	case "exec":
		if len(args) > 0 {
			in.call(args)
			in.exit()
		}
	case "exit":
		// After a failure the container is not expected to start Kafka, so that path is dropped.
		if len(args) == 0 || args[0] == "0" {
			in.exit()
		}
		in.ended = true
	case "source", ".":
		return in.source(args), true
	case "eval":
		if text := strings.Join(args, " "); IsKnown(text) {
			return in.script(text), true
		}
		in.assignField(Computed, true)
	case "unset":
		for _, name := range operands(args) {
			in.variables[name] = variable{}
		}
	case "read", "mapfile", "readarray", "getopts":
		for _, name := range slices.DeleteFunc(operands(args), func(s string) bool { return !syntax.ValidName(s) }) {
			in.assign(name, Computed)
		}
		return eitherStatus, true
	case "cd":
		in.dir = in.absolute(strings.Join(operands(args), ""))
	case "set":
		in.setOptions(args)
	case "shift":
		if len(args) > 0 {
			in.params = []string{Computed}
		} else if len(in.params) > 0 {
			in.params = in.params[1:]
		}
	case "return", "break", "continue":
		return eitherStatus, true // the enclosing function or loop has accounted for the jump
	case ":", "trap", "umask", "ulimit", "shopt", "wait":
		// These do not affect variables or files.
	default:
		return eitherStatus, false
	}
	return success, true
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
		switch {
		case arg == "--":
			in.params = args[i+1:]
			return
		case arg == "allexport" && i > 0:
			in.exportAll = strings.HasPrefix(args[i-1], "-")
		case strings.IndexAny(arg, "+-") == 0 && strings.Contains(arg, "a"):
			in.exportAll = arg[0] == '-'
		}
	}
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
		if !hasKnownKey(line) {
			return false
		}
	}
	return true
}

// utility interprets the programs whose behavior is known.
func (in *interpreter) utility(name string, args []string) (result status, ok bool) {
	switch name {
	case "sh", "bash", "dash", "ash":
		return in.shell(args)
	case "env":
		return in.subshell(func() status { return in.env(args) }), true
	case "gosu", "su-exec":
		return in.call(args[min(1, len(args)):]), true // args[0] is the user
	case "tini", "dumb-init", "nohup", "__cacert_entrypoint.sh":
		for len(args) > 0 && strings.HasPrefix(args[0], "-") {
			args = args[1:]
		}
		return in.call(args), true
	case "test":
		return in.test(args), true
	case "[":
		return in.test(args[:max(len(args)-1, 0)]), true
	case "true", "false":
		return statusOf(name == "true"), true
	case "echo":
		in.print(echo(args))
	case "printf":
		in.printf(args)
	case "hostname":
		// The option -s removes the domain, so it has no effect on a name without one.
		isShortName := !strings.Contains(in.container.Hostname, ".")
		hasRedundantOption := len(args) > 0 && args[0] == "-s" && isShortName
		if len(args) == 0 || hasRedundantOption {
			in.print(in.container.Hostname + "\n")
		} else {
			in.print(Computed + "\n")
		}
	case "cat":
		in.cat(args)
	case "tee":
		for _, file := range operands(args) {
			in.write(file, in.stdin, slices.Contains(args, "-a"))
		}
		in.print(in.stdin)
	case "cp", "mv":
		return success, in.copyFiles(operands(args))
	case "sed":
		return success, in.sed(args)
	case "awk":
		return success, in.awk(args)
	case "envsubst":
		return success, in.envsubst(args)
	case "sleep", "mkdir", "chmod", "chown", "chgrp", "touch", "sync":
		// These are assumed to succeed and do not change the content of files.
	case "grep", "ls", "date", "id", "cut", "tr", "rev", "head", "tail", "wc", "seq", "expr", "nc", "getent",
		"nslookup", "basename", "dirname", "printenv", "uname", "stat", "ping", "diff", "whoami", "pwd":
		return in.filter(name, args), true
	default:
		return eitherStatus, false
	}
	return success, true
}

// shell interprets "sh -c SCRIPT" and "sh FILE".
func (in *interpreter) shell(args []string) (result status, ok bool) {
	isInline := false
	for len(args) > 0 && strings.HasPrefix(args[0], "-") {
		option := args[0]
		args = args[1:]
		if strings.HasPrefix(option, "--") {
			continue
		}
		isInline = isInline || strings.Contains(option, "c")
		if strings.Contains(option, "o") && len(args) > 0 { // as in -o pipefail
			args = args[1:]
		}
	}

	switch {
	case len(args) == 0:
		return eitherStatus, false
	case isInline:
		return in.childShell(args[0], args[min(2, len(args)):]), true // args[1] is $0
	case !in.container.IsTarget(args) && in.read(args[0]) != Computed:
		return in.childShell(in.read(args[0]), args[1:]), true
	default:
		return in.call(args), true
	}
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
			if !v.exported && name != "HOSTNAME" {
				in.variables[name] = variable{}
			}
		}
		clear(in.functions)
		in.params = params
		in.exportAll = false
		return in.script(text)
	})
}

// env interprets "env [-u NAME] [NAME=VALUE]... [COMMAND]".
func (in *interpreter) env(args []string) status {
	for len(args) > 0 {
		switch {
		case args[0] == "-u" && len(args) > 1:
			in.variables[args[1]] = variable{}
			args = args[2:]
		case strings.Contains(args[0], "="):
			in.assignField(args[0], true)
			args = args[1:]
		default:
			return in.call(args)
		}
	}
	in.print(Computed + "\n")
	return success
}

// unknownProgram accounts for a program that is not interpreted.
func (in *interpreter) unknownProgram(args []string) status {
	in.effects = append(in.effects, args)
	in.print(Computed + "\n")

	name := path.Base(args[0])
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
	if name == "sed" && !IsKnown(args[len(args)-1]) && in.spend(len(in.files)) {
		for file := range in.files {
			in.files[file] = Computed
		}
	}
	return eitherStatus
}

// operands returns the arguments that are not options.
func operands(args []string) []string {
	return slices.DeleteFunc(slices.Clone(args), func(arg string) bool { return strings.HasPrefix(arg, "-") })
}

func (in *interpreter) print(text string) {
	if in.spend(len(text) + len(in.stdout)/10) {
		in.stdout += text
	}
}

// read returns the content of a file, or Computed.
func (in *interpreter) read(name string) string {
	content := in.container.readFile(in.state, name)
	in.spend(len(content) + workPerStep)
	return content
}

// write replaces or extends a file and records the effect.
func (in *interpreter) write(name, text string, appends bool) {
	if strings.HasPrefix(name, "/dev/") || in.ended {
		return
	}
	in.effects = append(in.effects, []string{WritesFile, name, text})

	if appends {
		text = in.read(name) + text
	}
	// A path with an unknown part may be any of the files.
	if !IsKnown(name) && in.spend(len(in.files)) {
		for file := range in.files {
			in.files[file] = Computed
		}
	}
	in.files[in.absolute(name)] = text
}

func (in *interpreter) cat(args []string) {
	if len(args) == 0 {
		in.print(in.stdin)
	}
	for _, name := range args {
		if name == "-" {
			in.print(in.stdin)
		} else {
			in.print(in.read(name))
		}
	}
}

// copyFiles interprets cp, and reports whether it could.
func (in *interpreter) copyFiles(paths []string) bool {
	if len(paths) < 2 {
		return false
	}
	sources := paths[:len(paths)-1]
	target := paths[len(paths)-1]

	// Whether the target is a directory may be unknown, so both outcomes are recorded. A script
	// that works can use only the right one.
	for _, source := range sources {
		content := in.read(source)
		if len(sources) == 1 {
			in.write(target, content, false)
		}
		in.write(path.Join(target, path.Base(source)), content, false)
	}
	return true
}

// echo returns the output of the echo command.
func echo(args []string) string {
	end := "\n"
	interpretsEscapes := false
	for len(args) > 0 && slices.Contains([]string{"-n", "-e", "-ne", "-en"}, args[0]) {
		if strings.Contains(args[0], "n") {
			end = ""
		}
		interpretsEscapes = interpretsEscapes || strings.Contains(args[0], "e")
		args = args[1:]
	}

	text := strings.Join(args, " ")
	if !interpretsEscapes {
		// Without -e, dash interprets \n but bash does not, and sh may be either.
		if strings.Contains(text, `\n`) {
			return Computed + end
		}
		return text + end
	}
	text, _, err := expand.Format(nil, "%b", []string{text})
	if err != nil {
		return Computed + end
	}
	return text + end
}

// printf interprets formats that contain only %s and %d, without a width.
func (in *interpreter) printf(args []string) {
	if len(args) > 1 && args[0] == "-v" {
		in.assign(args[1], Computed)
		return
	}
	if len(args) == 0 || strings.Count(args[0], "%") != strings.Count(args[0], "%s")+strings.Count(args[0], "%d") {
		in.print(Computed)
		return
	}

	// With %s, a placeholder is printed instead of being converted to 0.
	format := strings.ReplaceAll(args[0], "%d", "%s")
	for values := args[1:]; in.spend(len(format)); {
		text, used, err := expand.Format(nil, format, values)
		if err != nil {
			text = Computed
		}
		in.print(text)
		if used == 0 || used >= len(values) {
			return
		}
		values = values[used:]
	}
}

// test interprets the test command. A file exists if its content is known.
func (in *interpreter) test(args []string) status {
	if len(args) == 3 && args[0] == "!" {
		return in.test(args[1:]).negate()
	}
	if len(args) == 2 && slices.Contains([]string{"-e", "-f", "-s"}, args[0]) {
		if content := in.read(args[1]); content != "" && IsKnown(content) {
			return success
		}
	}
	// A text with a known part is not empty.
	testsEmptiness := len(args) == 2 && (args[0] == "-z" || args[0] == "-n")
	if testsEmptiness && strings.TrimFunc(args[1], isPlaceholder) != "" {
		return statusOf(args[0] == "-n")
	}
	return evaluateTest(args)
}

// evaluateTest interprets the string and number comparisons of the test command.
func evaluateTest(args []string) status {
	switch {
	case !IsKnown(strings.Join(args, "")):
		return eitherStatus
	case len(args) > 1 && len(args) <= 4 && args[0] == "!":
		return evaluateTest(args[1:]).negate()
	case len(args) == 2 && args[0] == "-z":
		return statusOf(args[1] == "")
	case len(args) == 2 && args[0] == "-n":
		return statusOf(args[1] != "")
	case len(args) == 3:
		return compare(args[0], args[1], args[2])
	}
	return eitherStatus
}

// compare evaluates a binary operator of the test command.
func compare(left, operator, right string) status {
	switch operator {
	case "=", "==":
		return statusOf(left == right)
	case "!=":
		return statusOf(left != right)
	}

	a, leftErr := strconv.Atoi(left)
	b, rightErr := strconv.Atoi(right)
	if leftErr != nil || rightErr != nil {
		return eitherStatus
	}
	switch operator {
	case "-eq":
		return statusOf(a == b)
	case "-ne":
		return statusOf(a != b)
	case "-lt":
		return statusOf(a < b)
	case "-le":
		return statusOf(a <= b)
	case "-gt":
		return statusOf(a > b)
	case "-ge":
		return statusOf(a >= b)
	}
	return eitherStatus
}
