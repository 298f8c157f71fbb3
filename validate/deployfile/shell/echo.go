package shell

// This file emulates the commands echo and printf.

import (
	"slices"
	"strings"

	"mvdan.cc/sh/v3/expand"
)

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
