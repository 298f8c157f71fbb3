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
		} else if known, ok := in.outputOf(name, args); ok {
			output = known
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

// valueOptions parses options that all have a value, as in "-d- -f 2". It returns false if
// an option is not among the letters.
func valueOptions(args []string, letters string) (values map[byte]string, rest []string, ok bool) {
	values = map[byte]string{}
	for len(args) > 0 && len(args[0]) > 1 && args[0][0] == '-' {
		letter := args[0][1]
		value := args[0][2:]
		args = args[1:]
		if value == "" && len(args) > 0 {
			value = args[0]
			args = args[1:]
		}
		if strings.IndexByte(letters, letter) < 0 {
			return nil, nil, false
		}
		values[letter] = value
	}
	return values, args, true
}

// cut supports one field or range.
func (in *interpreter) cut(args []string) (output string, ok bool) {
	options, files, ok := valueOptions(args, "dfc")
	from, to, isRange := strings.Cut(cmp.Or(options['f'], options['c']), "-")
	if !isRange {
		to = from
	}
	first, firstErr := strconv.Atoi(cmp.Or(from, "1"))
	last, lastErr := strconv.Atoi(cmp.Or(to, strconv.Itoa(maxWork)))
	isNumeric := from+to != "" && firstErr == nil && lastErr == nil
	if !ok || !isNumeric || first < 1 || last < first {
		return "", false
	}

	delimiter := ""
	if options['f'] != "" {
		delimiter = cmp.Or(options['d'], "\t")
	}
	return mapLines(in.input(files), func(line string) string {
		if !strings.Contains(line, delimiter) {
			return line
		}
		fields := strings.Split(line, delimiter)
		return strings.Join(fields[min(first-1, len(fields)):min(last, len(fields))], delimiter)
	}), true
}

// tr supports -d, -dc and the translation of one set to another.
func (in *interpreter) tr(args []string) (output string, ok bool) {
	if len(args) != 2 || !IsKnown(in.stdin) {
		return "", false
	}
	to, ok := characterSet(args[1])
	if !ok {
		return "", false
	}
	if slices.Contains([]string{"-d", "-dc", "-cd"}, args[0]) {
		deletesSet := args[0] == "-d"
		return strings.Map(func(r rune) rune {
			if strings.ContainsRune(to, r) == deletesSet {
				return -1
			}
			return r
		}, in.stdin), true
	}

	from, ok := characterSet(args[0])
	isOption := len(args[0]) > 1 && args[0][0] == '-'
	if !ok || isOption {
		return "", false
	}
	return strings.Map(func(r rune) rune {
		if i := strings.LastIndex(from, string(r)); i >= 0 {
			return rune(to[min(i, len(to)-1)])
		}
		return r
	}, in.stdin), true
}

// characterSet expands the common ranges and classes in an argument of tr.
func characterSet(set string) (characters string, ok bool) {
	const (
		digits = "0123456789"
		lower  = "abcdefghijklmnopqrstuvwxyz"
		upper  = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
	)
	set = strings.NewReplacer(
		"0-9", digits, "[:digit:]", digits, "a-z", lower, "[:lower:]", lower, "A-Z", upper, "[:upper:]", upper,
		`\n`, "\n", `\r`, "\r",
	).Replace(set)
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
	options, files, ok := valueOptions(args, "n")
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

// seq supports "seq [-s SEPARATOR] [FIRST] LAST". A long sequence counts retries, not nodes.
func seq(args []string) (output string, ok bool) {
	options, bounds, ok := valueOptions(args, "s")
	if len(bounds) == 1 {
		bounds = []string{"1", bounds[0]}
	}
	if !ok || len(bounds) != 2 || len(options['s']) > 10 {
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
	if args[1] == ":" {
		pattern := in.compile("^"+strings.TrimPrefix(args[2], "^"), false)
		if pattern == nil || pattern.NumSubexp() == 0 {
			return "", false
		}
		for _, match := range in.find(pattern, args[0], 1) {
			output = string(pattern.ExpandString(nil, "${1}", args[0], match))
		}
		return output + "\n", true
	}

	a, leftErr := strconv.ParseInt(args[0], 10, 32)
	b, rightErr := strconv.ParseInt(args[2], 10, 32)
	if leftErr != nil || rightErr != nil {
		return "", false
	}

	var result int64
	switch args[1] {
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

// grep supports the options -E, -o, -q and -v.
func (in *interpreter) grep(args []string) (output string, result status) {
	flags := ""
	for len(args) > 0 && strings.HasPrefix(args[0], "-") {
		flags += args[0][1:]
		args = args[1:]
	}
	unknown := Computed + "\n"
	if strings.Contains(flags, "q") {
		unknown = ""
	}
	if len(args) == 0 || len(args) > 2 || strings.Trim(flags, "Eoqv") != "" {
		return unknown, eitherStatus
	}
	pattern := in.compile(args[0], strings.Contains(flags, "E"))
	if pattern == nil {
		return unknown, eitherStatus
	}

	var selected strings.Builder
	input := in.input(args[1:])
	onlyMatches := strings.Contains(flags, "o")
	for line := range strings.Lines(input) {
		line = strings.TrimSuffix(line, "\n")
		matches := in.find(pattern, line, -1)
		switch {
		case !hasKnownKey(line), onlyMatches && !IsKnown(line):
			selected.WriteString(Computed + "\n")
		case onlyMatches:
			for _, match := range matches {
				if match[1] > match[0] {
					selected.WriteString(line[match[0]:match[1]] + "\n")
				}
			}
		case (len(matches) > 0) != strings.Contains(flags, "v"):
			selected.WriteString(line + "\n")
		}
	}
	if IsKnown(input) {
		result = statusOf(selected.Len() > 0)
	}
	if strings.Contains(flags, "q") {
		return "", result
	}
	return selected.String(), result
}

var awkPrint = text.LazyRegexp(`^\s*\{\s*print\s*\$(NF|[1-9])\s*(?:\+\s*(\d{1,9}))?\s*;?\s*\}\s*$`)

// awk interprets programs such as {print $NF} and {print $2 + 1}, and reports whether it could.
func (in *interpreter) awk(args []string) bool {
	options, rest, ok := valueOptions(args, "F")
	if !ok || len(rest) == 0 || len(options['F']) > 1 {
		return false
	}
	program := awkPrint().FindStringSubmatch(rest[0])
	if program == nil {
		return false
	}

	in.print(mapLines(in.input(rest[1:]), func(line string) string {
		fields := strings.Fields(line)
		if separator := strings.Trim(options['F'], " "); separator != "" {
			fields = strings.Split(line, separator)
		}
		position, err := strconv.Atoi(program[1])
		if err != nil {
			position = len(fields) // NF
		}
		if position == 0 || position > len(fields) {
			return Computed
		}
		if program[2] == "" {
			return fields[position-1]
		}
		if sum, ok := in.expr([]string{fields[position-1], "+", program[2]}); ok {
			return strings.TrimSpace(sum)
		}
		return Computed
	}))
	return true
}

var variableReference = text.LazyRegexp(`\$[A-Za-z_]\w*|\$\{[A-Za-z_]\w*\}`)

// envsubst replaces the references to all variables, or to those that its argument lists.
func (in *interpreter) envsubst(args []string) bool {
	list := strings.Join(args, " ")
	if len(args) > 1 || strings.HasPrefix(list, "-") || !IsKnown(list) || !in.spend(len(in.stdin)) {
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
