package shell

// This file emulates the text filters that start scripts use to derive values such as a
// node ID from the host name. Only common options are supported; a function returns false
// for all others, and the output is then unknown.

import (
	"cmp"
	"path"
	"slices"
	"strconv"
	"strings"
)

// filter interprets a program that only reads and prints. If the arguments are unknown or
// unsupported, so is the output.
func (in *interpreter) filter(name string, args []string) status {
	if !IsKnown(strings.Join(args, "")) || !in.spend(len(in.stdin)) {
		in.print(Computed + "\n")
		return eitherStatus
	}

	// grep is the only filter whose exit status is predicted.
	if name == "grep" {
		output, result := in.grep(args)
		in.print(output)
		return result
	}

	output, ok := in.outputOf(name, args)
	if !ok {
		output = Computed + "\n"
	}
	in.print(output)
	return eitherStatus
}

// outputOf returns the output of the named filter, or false if it cannot be determined.
func (in *interpreter) outputOf(name string, args []string) (output string, ok bool) {
	switch name {
	case "cut":
		return in.cut(args)
	case "tr":
		return in.tr(args)
	case "head", "tail":
		return in.headOrTail(name, args)
	case "seq":
		return seq(args)
	case "expr":
		return in.expr(args)
	case "rev":
		return mapLines(in.input(args), reverse), true
	case "printenv":
		if v := in.variables[strings.Join(args, " ")]; v.set && v.exported {
			return v.value + "\n", true
		}
	case "uname":
		if slices.Equal(args, []string{"-n"}) {
			return in.container.Hostname + "\n", true
		}
	case "basename":
		if len(args) == 1 {
			return path.Base(args[0]) + "\n", true
		}
	case "dirname":
		if len(args) == 1 {
			return path.Dir(strings.TrimSuffix(args[0], "/")) + "\n", true
		}
	}
	return "", false
}

// input returns the content of the files, or the standard input if there are none.
func (in *interpreter) input(files []string) string {
	return in.capture(func() { in.cat(files) })
}

// mapLines converts each known line. The other lines become entirely unknown.
func mapLines(input string, convert func(line string) string) string {
	var result strings.Builder
	for line := range strings.Lines(input) {
		if IsKnown(line) {
			result.WriteString(convert(strings.TrimSuffix(line, "\n")) + "\n")
		} else {
			result.WriteString(Computed + "\n")
		}
	}
	return result.String()
}

func reverse(line string) string {
	runes := []rune(line)
	slices.Reverse(runes)
	return string(runes)
}

// parseValueOptions parses leading options that all have a value, as in "-d- -f 2". It
// returns the values by option letter, and false if an option is not among letters.
func parseValueOptions(args []string, letters string) (values map[byte]string, remaining []string, ok bool) {
	values = map[byte]string{}
	remaining = args
	for len(remaining) > 0 && isOption(remaining[0]) {
		option := strings.TrimPrefix(remaining[0], "-")
		remaining = remaining[1:]

		letter := option[0]
		if strings.IndexByte(letters, letter) < 0 {
			return nil, nil, false
		}
		value := option[1:]
		if value == "" && len(remaining) > 0 {
			value = remaining[0]
			remaining = remaining[1:]
		}
		values[letter] = value
	}
	return values, remaining, true
}

// isOption reports whether arg is an option. A lone "-" is an operand.
func isOption(arg string) bool { return arg != "-" && strings.HasPrefix(arg, "-") }

// cut supports -d, and -f or -c with one position or range.
func (in *interpreter) cut(args []string) (output string, ok bool) {
	options, files, ok := parseValueOptions(args, "dfc")
	if !ok {
		return "", false
	}

	// For -c, the empty delimiter splits a line into characters.
	positions := options['c']
	delimiter := ""
	if options['f'] != "" {
		positions = options['f']
		delimiter = cmp.Or(options['d'], "\t")
	}
	first, last, ok := parseRange(positions)
	if !ok {
		return "", false
	}

	return mapLines(in.input(files), func(line string) string {
		if !strings.Contains(line, delimiter) {
			return line
		}
		fields := strings.Split(line, delimiter)
		selected := fields[min(first-1, len(fields)):min(last, len(fields))]
		return strings.Join(selected, delimiter)
	}), true
}

// parseRange parses N, N-M, N- or -M. The positions start at 1, and last is inclusive.
func parseRange(positions string) (first, last int, ok bool) {
	const endOfLine = maxWork // no line can be longer

	from, to, isRange := strings.Cut(positions, "-")
	if !isRange {
		to = from
	}
	if from == "" && to == "" {
		return 0, 0, false
	}
	first, firstErr := strconv.Atoi(cmp.Or(from, "1"))
	last, lastErr := strconv.Atoi(cmp.Or(to, strconv.Itoa(endOfLine)))
	if firstErr != nil || lastErr != nil {
		return 0, 0, false
	}
	return first, last, 1 <= first && first <= last
}

// headOrTail supports the options -1 and -n COUNT.
func (in *interpreter) headOrTail(name string, args []string) (output string, ok bool) {
	if len(args) > 0 && args[0] == "-1" {
		args = append([]string{"-n1"}, args[1:]...)
	}
	options, files, ok := parseValueOptions(args, "n")
	if !ok {
		return "", false
	}
	count, err := strconv.ParseUint(options['n'], 10, 16)
	if err != nil {
		return "", false
	}

	input := in.input(files)
	lines := slices.Collect(strings.Lines(input))
	kept := min(int(count), len(lines))
	if name == "head" {
		return strings.Join(lines[:kept], ""), IsKnown(input)
	}
	return strings.Join(lines[len(lines)-kept:], ""), IsKnown(input)
}

// seq supports "seq [-s SEPARATOR] [FIRST] LAST". A sequence longer than maxIterations is
// left unknown: scripts use those to count retries, not to list nodes.
func seq(args []string) (output string, ok bool) {
	const maxSeparatorLength = 10

	options, bounds, ok := parseValueOptions(args, "s")
	if !ok || len(options['s']) > maxSeparatorLength {
		return "", false
	}
	if len(bounds) == 1 {
		bounds = []string{"1", bounds[0]} // FIRST defaults to 1
	}
	if len(bounds) != 2 {
		return "", false
	}

	first, firstErr := strconv.ParseInt(bounds[0], 10, 32)
	last, lastErr := strconv.ParseInt(bounds[1], 10, 32)
	if firstErr != nil || lastErr != nil || last-first > maxIterations {
		return "", false
	}
	if last < first {
		return "", true
	}

	var numbers []string
	for number := first; number <= last; number++ {
		numbers = append(numbers, strconv.FormatInt(number, 10))
	}
	return strings.Join(numbers, cmp.Or(options['s'], "\n")) + "\n", true
}
