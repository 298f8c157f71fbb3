package shell

// This file interprets the programs that are common in start scripts.

import (
	"path"
	"slices"
	"strings"
)

// utility interprets the programs whose behavior is known. ok is false for any other
// program, and for arguments that are not supported.
func (in *interpreter) utility(name string, args []string) (result status, ok bool) {
	switch name {
	case "sh", "bash", "dash", "ash":
		return in.shell(args)
	case "env":
		return in.subshell(func() status { return in.env(args) }), true
	case "gosu", "su-exec":
		return in.call(dropFirst(args, 1)), true // the first argument is the user
	case "tini", "dumb-init", "nohup", "__cacert_entrypoint.sh":
		return in.call(dropLeadingOptions(args)), true // these only run their arguments
	case "test":
		return in.test(args), true
	case "[":
		return in.test(args[:max(len(args)-1, 0)]), true // without the closing "]"
	case "true", "false":
		return statusOf(name == "true"), true
	case "echo":
		in.print(echo(args))
	case "printf":
		in.printf(args)
	case "hostname":
		in.print(in.hostname(args) + "\n")
	case "cat":
		in.cat(args)
	case "tee":
		in.tee(args)
	case "cp", "mv": // the source of mv is not removed
		return success, in.copyFiles(operands(args))
	case "tr":
		output, isPredicted := in.tr(args)
		if !isPredicted || !in.spend(len(in.stdin)) {
			output = Computed + "\n"
		}
		in.print(output)
	case "sleep", "mkdir", "chmod", "chown", "chgrp", "touch", "sync":
		// These are assumed to succeed and do not change the content of files.
	default:
		if !onlyPrints(name, args) {
			return eitherStatus, false
		}
		in.print(Computed + "\n")
		return eitherStatus, true
	}
	return success, true
}

// onlyPrints reports whether a program changes no files. Its output is not predicted.
func onlyPrints(name string, args []string) bool {
	switch name {
	case "grep", "ls", "date", "id", "cut", "rev", "head", "tail", "wc", "seq", "expr", "nc", "getent",
		"nslookup", "basename", "dirname", "printenv", "uname", "stat", "ping", "diff", "whoami", "pwd", "envsubst":
		return true
	case "sed", "awk":
		// Both can edit the files that they are given, but not their standard input. The
		// only operand is then the script.
		return len(operands(args)) == 1
	}
	return false
}

// hostname returns the name that the hostname command prints.
func (in *interpreter) hostname(args []string) string {
	name := in.container.Hostname
	if len(args) == 0 {
		return name
	}
	// The option -s removes the domain, so it has no effect on a name without one.
	if args[0] == "-s" && !strings.Contains(name, ".") {
		return name
	}
	return Computed
}

// shell interprets "sh -c SCRIPT" and "sh FILE". ok is false if there is neither.
func (in *interpreter) shell(args []string) (result status, ok bool) {
	isInline, command := parseShellOptions(args)
	switch {
	case len(command) == 0:
		return eitherStatus, false
	case isInline:
		params := dropFirst(command, 2) // the script and $0 precede the parameters
		return in.childShell(command[0], params), true
	case in.container.IsTarget(command) || in.read(command[0]) == Computed:
		// The target program and unknown scripts are treated as if they were run directly.
		return in.call(command), true
	default:
		return in.childShell(in.read(command[0]), command[1:]), true
	}
}

// parseShellOptions reports whether the arguments of a shell include the option -c, and
// returns the arguments that follow the options.
func parseShellOptions(args []string) (isInline bool, remaining []string) {
	remaining = args
	for len(remaining) > 0 && strings.HasPrefix(remaining[0], "-") {
		option := remaining[0]
		remaining = remaining[1:]
		if strings.HasPrefix(option, "--") {
			continue
		}
		if strings.Contains(option, "c") {
			isInline = true
		}
		if strings.Contains(option, "o") {
			remaining = dropFirst(remaining, 1) // the value, as in -o pipefail
		}
	}
	return isInline, remaining
}

// env interprets "env [-u NAME] [NAME=VALUE]... [COMMAND]".
func (in *interpreter) env(args []string) status {
	for len(args) > 0 {
		switch {
		case args[0] == "-u" && len(args) > 1:
			in.variables[args[1]] = variable{}
			args = args[2:]
		case strings.Contains(args[0], "="):
			in.exportField(args[0])
			args = args[1:]
		default:
			return in.call(args)
		}
	}

	// Without a command, env prints the environment.
	in.print(Computed + "\n")
	return success
}

// cat interprets "cat [FILE]...", where "-" is the standard input.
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

// tee interprets "tee [-a] [FILE]...".
func (in *interpreter) tee(args []string) {
	write := in.writeFile
	if slices.Contains(args, "-a") {
		write = in.appendFile
	}
	for _, file := range operands(args) {
		write(file, in.stdin)
	}
	in.print(in.stdin)
}

// copyFiles interprets "cp SOURCE... TARGET". It returns false if a path is missing.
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
			in.writeFile(target, content)
		}
		in.writeFile(path.Join(target, path.Base(source)), content)
	}
	return true
}
