package shell

// This file emulates the s and d commands of sed, and converts POSIX regular expressions.

import (
	"regexp"
	"slices"
	"strings"
)

// maxPattern limits the length of a regular expression.
const maxPattern = 500

// compile compiles a POSIX regular expression. It returns nil if the expression is unknown
// or unsupported.
func (in *interpreter) compile(expression string, extended bool) *regexp.Regexp {
	if expression == "" || !IsKnown(expression) || len(expression) > maxPattern {
		return nil
	}
	translated, ok := translateRegexp(expression, extended)
	if !ok || !in.spend(patternCost(translated)*workPerStep) {
		return nil
	}
	compiled, err := regexp.Compile(translated)
	if err != nil {
		return nil
	}
	compiled.Longest()
	return compiled
}

// patternCost estimates the work per byte of input. A counted repetition multiplies it.
func patternCost(expression string) int {
	if strings.Count(expression, "{") > strings.Count(expression, `\{`) {
		return 50 * len(expression)
	}
	return 1 + len(expression)/8
}

// translateRegexp converts a basic or extended regular expression to Go's syntax.
func translateRegexp(expression string, extended bool) (translated string, ok bool) {
	const operatorsIfExtended = "(){}+?|"
	var result strings.Builder
	for i := 0; i < len(expression); i++ {
		char := expression[i : i+1]
		rest := expression[i+1:]
		switch {
		case char == "[":
			length := bracketLength(expression[i:])
			if length == 0 {
				return "", false
			}
			result.WriteString(strings.ReplaceAll(expression[i:i+length], `\`, `\\`))
			i += length - 1
		case char == `\`:
			if rest == "" || strings.ContainsAny(rest[:1], "<>d0123456789") {
				return "", false
			}
			if extended || !strings.Contains(operatorsIfExtended, rest[:1]) {
				result.WriteString(`\`)
			}
			result.WriteString(rest[:1])
			i++
		case !extended && (strings.Contains(operatorsIfExtended, char) || isLiteralDollar(char, rest)):
			result.WriteString(`\` + char)
		default:
			result.WriteString(char)
		}
	}
	return result.String(), true
}

// isLiteralDollar reports whether char is a dollar sign that a basic regular expression
// matches literally. It is an anchor only at the end of the expression, a group or a branch.
func isLiteralDollar(char, rest string) bool {
	isAtEnd := rest == "" || strings.HasPrefix(rest, `\)`) || strings.HasPrefix(rest, `\|`)
	return char == "$" && !isAtEnd
}

func isASCIILetter(r rune) bool {
	return ('A' <= r && r <= 'Z') || ('a' <= r && r <= 'z')
}

// bracketLength returns the length of the bracket expression at the start of text, or 0.
func bracketLength(text string) int {
	first := 1
	if strings.HasPrefix(text, "[^") {
		first = 2
	}
	for i := first; i < len(text); i++ {
		if strings.HasPrefix(text[i:], "[:") {
			i += max(strings.Index(text[i:], ":]"), 0) + 1
		} else if text[i] == ']' && i > first {
			return i + 1
		}
	}
	return 0
}

// sedCommand is an s or d command with an optional /address/.
type sedCommand struct {
	address *regexp.Regexp
	deletes bool

	pattern     *regexp.Regexp
	replacement string // a template for [regexp.Regexp.ExpandString]
	global      bool
	prints      bool
}

// sedOptions is the command line of sed.
type sedOptions struct {
	scripts, files           []string
	inPlace, extended, quiet bool
}

// parseSedOptions returns false if args have an unsupported option or no script.
func parseSedOptions(args []string) (options sedOptions, ok bool) {
	for i := 0; i < len(args); i++ {
		arg := args[i]
		switch {
		case !strings.HasPrefix(arg, "-"):
			options.files = append(options.files, arg)
		case arg == "--in-place":
			options.inPlace = true
		default:
			// Whatever follows i is the suffix of a backup file.
			letters, _, inPlace := strings.Cut(arg[1:], "i")
			if strings.Trim(letters, "nrEe") != "" {
				return options, false
			}
			options.inPlace = options.inPlace || inPlace
			options.extended = options.extended || strings.ContainsAny(letters, "rE")
			options.quiet = options.quiet || strings.Contains(letters, "n")
			if strings.HasSuffix(letters, "e") && i+1 < len(args) {
				i++
				options.scripts = append(options.scripts, args[i])
			}
		}
	}
	if len(options.scripts) == 0 && len(options.files) > 0 {
		options.scripts = options.files[:1]
		options.files = options.files[1:]
	}
	return options, len(options.scripts) > 0
}

// sed interprets the s and d commands of sed, and reports whether it could.
func (in *interpreter) sed(args []string) bool {
	options, ok := parseSedOptions(args)
	if !ok {
		return false
	}
	commands, ok := in.parseSed(strings.Join(options.scripts, "\n"), options.extended)
	if !ok {
		return false
	}
	if !options.inPlace {
		in.print(in.edit(in.input(options.files), commands, options.quiet))
		return true
	}

	// The caller may know what an edit means for a file of the image, so it remains an effect.
	if slices.ContainsFunc(options.files, func(name string) bool { return in.read(name) == Computed }) {
		return false
	}
	for _, name := range options.files {
		in.write(name, in.edit(in.read(name), commands, options.quiet), false)
	}
	return true
}

// parseSed parses a sed script. It returns false for commands other than s and d.
func (in *interpreter) parseSed(script string, extended bool) (commands []sedCommand, ok bool) {
	for {
		script = strings.TrimLeft(script, "; \t\n")
		if script == "" {
			return commands, true
		}

		var command sedCommand
		if script[0] == '/' {
			address, rest, closed := cutDelimited(script[1:], '/')
			command.address = in.compile(address, extended)
			if !closed || command.address == nil {
				return nil, false
			}
			script = strings.TrimLeft(rest, " ")
		}

		switch {
		case strings.HasPrefix(script, "d"):
			command.deletes = true
			script = script[1:]
		case len(script) > 2 && script[0] == 's':
			script, ok = in.parseSubstitution(&command, script[2:], script[1], extended)
			if !ok {
				return nil, false
			}
		default:
			return nil, false
		}
		commands = append(commands, command)
	}
}

// parseSubstitution parses PATTERN/REPLACEMENT/FLAGS into c, and returns the remaining
// text and whether the command is supported.
func (in *interpreter) parseSubstitution(c *sedCommand, text string, delimiter byte, extended bool) (string, bool) {
	expression, text, _ := cutDelimited(text, delimiter)
	replacement, text, closed := cutDelimited(text, delimiter)
	rest := strings.TrimLeft(text, "gp")
	flags := text[:len(text)-len(rest)]

	template, supported := translateReplacement(replacement)
	c.pattern = in.compile(expression, extended)
	c.replacement = template
	c.global = strings.Contains(flags, "g")
	c.prints = strings.Contains(flags, "p")
	return rest, closed && supported && c.pattern != nil
}

// cutDelimited cuts text at the first delimiter that is not escaped.
func cutDelimited(text string, delimiter byte) (before, after string, found bool) {
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case delimiter:
			return text[:i], text[i+1:], true
		}
	}
	return "", "", false
}

// translateReplacement converts the replacement of an s command to a template for
// [regexp.Regexp.ExpandString].
func translateReplacement(replacement string) (template string, ok bool) {
	var result strings.Builder
	escaped := false
	for _, r := range replacement {
		switch {
		case r == '\\' && !escaped:
			escaped = true
			continue
		case r == '$':
			result.WriteString("$$")
		case r == '&' && !escaped:
			result.WriteString("${0}")
		case escaped && r >= '0' && r <= '9':
			result.WriteString("${" + string(r) + "}")
		case escaped && r == 'n':
			result.WriteByte('\n')
		case escaped && isASCIILetter(r):
			return "", false
		default:
			result.WriteRune(r)
		}
		escaped = false
	}
	return result.String(), true
}

// edit applies sed commands to a text. It assumes that no pattern matches inside the unknown
// value of a KEY=VALUE line.
func (in *interpreter) edit(text string, commands []sedCommand, quiet bool) string {
	var result strings.Builder
	for line := range strings.Lines(text) {
		content, terminated := strings.CutSuffix(line, "\n")
		output := Computed + "\n"
		if hasKnownKey(content) {
			output = in.editLine(content, commands, quiet)
		}
		if !terminated {
			output = strings.TrimSuffix(output, "\n")
		}
		if !in.spend(len(output) + len(commands)) {
			return Computed
		}
		result.WriteString(output)
	}
	return result.String()
}

// hasKnownKey reports whether a line is known up to its first equals sign, or entirely.
func hasKnownKey(line string) bool {
	key, _, _ := strings.Cut(line, "=")
	return IsKnown(key)
}

// editLine returns what sed prints for one line.
func (in *interpreter) editLine(line string, commands []sedCommand, quiet bool) string {
	printed := ""
	for _, command := range commands {
		if command.address != nil && len(in.find(command.address, line, 1)) == 0 {
			continue
		}
		if command.deletes {
			return printed
		}
		var replaced bool
		line, replaced = in.replace(line, command)
		if replaced && command.prints && in.spend(len(printed)+len(line)) {
			printed += line + "\n"
		}
	}
	if quiet {
		return printed
	}
	return printed + line + "\n"
}

// find returns the positions of at most limit matches and their groups.
func (in *interpreter) find(pattern *regexp.Regexp, line string, limit int) [][]int {
	cost := (len(line) + 1) * patternCost(pattern.String())
	if limit != 1 {
		cost *= 1 + len(line)/200 // each match may scan the rest of the line
	}
	if !in.spend(cost) {
		return nil
	}
	return pattern.FindAllStringSubmatchIndex(line, limit)
}

// replace applies an s command to a line.
func (in *interpreter) replace(line string, command sedCommand) (result string, replaced bool) {
	limit := 1
	if command.global {
		limit = -1
	}
	matches := in.find(command.pattern, line, limit)
	replacesRest := strings.HasSuffix(strings.TrimSuffix(command.pattern.String(), "$"), ".*")
	references := strings.Count(command.replacement, "${")

	var edited []byte
	end := 0
	for _, match := range matches {
		if !in.spend(len(command.replacement) + references*(match[1]-match[0])) {
			return Computed, true
		}
		edited = append(edited, line[end:match[0]]...)
		edited = command.pattern.ExpandString(edited, command.replacement, line, match)
		if !replacesRest && !IsKnown(line[match[0]:match[1]]) {
			edited = append(edited, Computed...) // the real value may match only in part
		}
		end = match[1]
	}
	return string(edited) + line[end:], len(matches) > 0
}
