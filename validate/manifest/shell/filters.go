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

	"github.com/kraftctl/kraftctl/internal/text"
)

// filter interprets a program that only reads and prints. If the arguments are unknown or
// unsupported, so is the output.
func (in *interpreter) filter(name string, args []string) status {
	output := Computed + "\n"
	result := eitherStatus
	if IsKnown(strings.Join(args, "")) && in.spend(len(in.stdin)) {
		if name == "grep" {
			output, result = in.grep(args)
		} else if predicted, ok := in.outputOf(name, args); ok {
			output = predicted
		}
	}
	in.print(output)
	return result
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
		v := in.variables[strings.Join(args, " ")]
		return v.value + "\n", v.set && v.exported
	case "uname":
		return in.container.Hostname + "\n", slices.Equal(args, []string{"-n"})
	case "basename":
		return path.Base(strings.Join(args, "")) + "\n", len(args) == 1
	case "dirname":
		return path.Dir(strings.TrimSuffix(strings.Join(args, ""), "/")) + "\n", len(args) == 1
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

// tr supports -d, -dc and the translation of one set to another.
func (in *interpreter) tr(args []string) (output string, ok bool) {
	if len(args) != 2 || !IsKnown(in.stdin) {
		return "", false
	}
	optionOrSet := args[0]
	set, ok := characterSet(args[1])
	if !ok {
		return "", false
	}

	switch optionOrSet {
	case "-d":
		return deleteRunes(in.stdin, func(r rune) bool { return strings.ContainsRune(set, r) }), true
	case "-dc", "-cd":
		return deleteRunes(in.stdin, func(r rune) bool { return !strings.ContainsRune(set, r) }), true
	}

	from, ok := characterSet(optionOrSet)
	if !ok || isOption(optionOrSet) {
		return "", false
	}
	return strings.Map(func(r rune) rune {
		if i := strings.LastIndex(from, string(r)); i >= 0 {
			return rune(set[min(i, len(set)-1)]) // a shorter set repeats its last character
		}
		return r
	}, in.stdin), true
}

// deleteRunes returns input without the runes that shouldDelete selects.
func deleteRunes(input string, shouldDelete func(rune) bool) string {
	return strings.Map(func(r rune) rune {
		if shouldDelete(r) {
			return -1
		}
		return r
	}, input)
}

// characterSet expands the common ranges and classes in an argument of tr.
func characterSet(arg string) (characters string, ok bool) {
	const (
		digits = "0123456789"
		lower  = "abcdefghijklmnopqrstuvwxyz"
		upper  = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
	)
	set := strings.NewReplacer(
		"0-9", digits, "[:digit:]", digits, "a-z", lower, "[:lower:]", lower, "A-Z", upper, "[:upper:]", upper,
		`\n`, "\n", `\r`, "\r",
	).Replace(arg)

	hasOtherRange := strings.Contains(strings.Trim(set, "-"), "-")
	const maxSetLength = 127
	hasValidLength := set != "" && len(set) <= maxSetLength
	hasOtherSyntax := hasOtherRange || strings.ContainsAny(set, `[\`)
	return set, hasValidLength && !hasOtherSyntax
}

// headOrTail supports the options -1 and -n COUNT.
func (in *interpreter) headOrTail(name string, args []string) (output string, ok bool) {
	if len(args) > 0 && args[0] == "-1" {
		args = append([]string{"-n1"}, args[1:]...)
	}
	options, files, ok := parseValueOptions(args, "n")
	count, err := strconv.ParseUint(options['n'], 10, 16)
	if !ok || err != nil {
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
	if len(bounds) == 1 {
		bounds = []string{"1", bounds[0]}
	}
	if !ok || len(bounds) != 2 || len(options['s']) > maxSeparatorLength {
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

// expr supports one arithmetic operation, and STRING : PATTERN with a group.
func (in *interpreter) expr(args []string) (output string, ok bool) {
	if len(args) != 3 {
		return "", false
	}
	left := args[0]
	operator := args[1]
	right := args[2]
	if operator == ":" {
		return in.exprMatch(left, right)
	}

	a, leftErr := strconv.ParseInt(left, 10, 32)
	b, rightErr := strconv.ParseInt(right, 10, 32)
	if leftErr != nil || rightErr != nil {
		return "", false
	}

	var result int64
	switch operator {
	case "+":
		result = a + b
	case "-":
		result = a - b
	case "*":
		result = a * b
	default:
		return "", false
	}
	return strconv.FormatInt(result, 10) + "\n", true
}

// exprMatch returns the output of "expr SUBJECT : EXPRESSION", which is the first group of
// a match at the start of subject. An expression without a group is not supported.
func (in *interpreter) exprMatch(subject, expression string) (output string, ok bool) {
	pattern := in.compile("^"+strings.TrimPrefix(expression, "^"), basicRegexp)
	if pattern == nil || pattern.NumSubexp() == 0 {
		return "", false
	}
	matches := in.find(pattern, subject, 1)
	if len(matches) == 0 {
		return "\n", true
	}
	return string(pattern.ExpandString(nil, "${1}", subject, matches[0])) + "\n", true
}

// awkPrint matches {print $FIELD} and {print $FIELD + NUMBER}, and captures FIELD and NUMBER.
var awkPrint = text.LazyRegexp(`^\s*\{\s*print\s*\$(NF|[1-9])\s*(?:\+\s*(\d{1,9}))?\s*;?\s*\}\s*$`)

// awk interprets programs such as {print $NF} and {print $2 + 1}. It returns false for
// any other program.
func (in *interpreter) awk(args []string) bool {
	options, programAndFiles, ok := parseValueOptions(args, "F")
	if !ok || len(programAndFiles) == 0 || len(options['F']) > 1 {
		return false
	}
	groups := awkPrint().FindStringSubmatch(programAndFiles[0])
	if groups == nil {
		return false
	}
	field := groups[1]
	addend := groups[2]

	input := in.input(programAndFiles[1:])
	in.print(mapLines(input, func(line string) string {
		value, found := awkField(line, options['F'], field)
		if !found {
			return Computed
		}
		if addend == "" {
			return value
		}
		if sum, ok := in.expr([]string{value, "+", addend}); ok {
			return strings.TrimSpace(sum)
		}
		return Computed
	}))
	return true
}

// awkField returns a field of line, given as a number from 1 or as NF for the last field.
// An empty separator or a space splits the line at white space.
func awkField(line, separator, field string) (value string, found bool) {
	fields := strings.Fields(line)
	if separator != "" && separator != " " {
		fields = strings.Split(line, separator)
	}
	position, err := strconv.Atoi(field)
	if err != nil {
		position = len(fields) // NF
	}
	if position == 0 || position > len(fields) {
		return "", false
	}
	return fields[position-1], true
}

// variableReference matches $NAME and ${NAME}.
var variableReference = text.LazyRegexp(`\$[A-Za-z_]\w*|\$\{[A-Za-z_]\w*\}`)

// envsubst replaces the references to all variables, or to those that its argument lists.
// It returns false if the arguments are unknown or unsupported.
func (in *interpreter) envsubst(args []string) bool {
	list := strings.Join(args, " ")
	isSupported := len(args) <= 1 && !strings.HasPrefix(list, "-") && IsKnown(list)
	if !isSupported || !in.spend(len(in.stdin)) {
		return false
	}

	listed := map[string]bool{}
	for _, reference := range variableReference().FindAllString(list, -1) {
		listed[strings.Trim(reference, "${}")] = true
	}

	in.print(variableReference().ReplaceAllStringFunc(in.stdin, func(reference string) string {
		name := strings.Trim(reference, "${}")
		v, found := in.variables[name]
		switch {
		case len(args) > 0 && !listed[name]:
			return reference
		case !found || !in.spend(len(v.value)):
			return Undefined
		case v.exported || name == "HOSTNAME": // the container runtime exports HOSTNAME
			return v.value
		}
		return ""
	}))
	return true
}
