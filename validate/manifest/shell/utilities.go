package shell

// This file interprets the programs that are common in start scripts.

import (
	"path"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/expand"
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
		return in.call(dropLeadingOptions(args)), true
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
	isInline := false // whether the option -c is present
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
		params := dropFirst(args, 2) // the script and $0 precede the parameters
		return in.childShell(args[0], params), true
	case !in.container.IsTarget(args) && in.read(args[0]) != Computed:
		return in.childShell(in.read(args[0]), args[1:]), true
	default:
		return in.call(args), true
	}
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
	unescaped, _, err := expand.Format(nil, "%b", []string{text})
	if err != nil {
		return Computed + end
	}
	return unescaped + end
}

// printf interprets the printf command. For an unsupported format, the output is unknown.
func (in *interpreter) printf(args []string) {
	// "printf -v NAME" assigns its output to a variable.
	if len(args) > 1 && args[0] == "-v" {
		in.assign(args[1], Computed)
		return
	}
	if len(args) == 0 || !isSimpleFormat(args[0]) {
		in.print(Computed)
		return
	}

	// With %s, a placeholder is printed instead of being converted to 0.
	format := strings.ReplaceAll(args[0], "%d", "%s")
	values := args[1:]

	// The format is repeated until all values are used.
	for in.spend(len(format)) {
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

// isSimpleFormat reports whether a format contains only %s and %d, without a width.
func isSimpleFormat(format string) bool {
	return strings.Count(format, "%") == strings.Count(format, "%s")+strings.Count(format, "%d")
}
