package shell

// This file emulates the s and d commands of sed.

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// sedCommand is an s or d command with an optional /address/.
type sedCommand struct {
	address *regexp.Regexp // nil if the command applies to every line
	deletes bool           // true for d, which does not use the fields below

	pattern     *regexp.Regexp
	replacement string // a template for [regexp.Regexp.ExpandString]
	global      bool   // the flag g
	prints      bool   // the flag p
}

// sedOptions is the command line of sed.
type sedOptions struct {
	scripts []string
	files   []string
	dialect regexpSyntax // -E or -r
	inPlace bool         // -i
	quiet   bool         // -n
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
			options.quiet = options.quiet || strings.Contains(letters, "n")
			if strings.ContainsAny(letters, "rE") {
				options.dialect = extendedRegexp
			}
			if strings.HasSuffix(letters, "e") && i+1 < len(args) {
				i++
				options.scripts = append(options.scripts, args[i])
			}
		}
	}

	// Without -e, the first operand is the script.
	if len(options.scripts) == 0 && len(options.files) > 0 {
		options.scripts = options.files[:1]
		options.files = options.files[1:]
	}
	return options, len(options.scripts) > 0
}

// sed interprets a call of sed. It returns false if the call must be treated like an
// unknown program.
func (in *interpreter) sed(args []string) bool {
	options, ok := parseSedOptions(args)
	if !ok {
		return false
	}
	commands, ok := in.parseSed(strings.Join(options.scripts, "\n"), options.dialect)
	if !ok {
		return false
	}
	if !options.inPlace {
		in.print(in.edit(in.input(options.files), commands, options.quiet))
		return true
	}

	// An edit of an unknown file is left to be recorded in [Start.Effects], because the user
	// of this package may know that file of the image.
	if slices.ContainsFunc(options.files, func(name string) bool { return in.read(name) == Computed }) {
		return false
	}
	for _, name := range options.files {
		edited := in.edit(in.read(name), commands, options.quiet)
		in.writeFile(name, edited)
	}
	return true
}

// parseSed parses a sed script. It returns false for commands other than s and d.
func (in *interpreter) parseSed(script string, dialect regexpSyntax) (commands []sedCommand, ok bool) {
	for {
		script = strings.TrimLeft(script, "; \t\n")
		if script == "" {
			return commands, true
		}

		var command sedCommand
		if script[0] == '/' {
			address, rest, closed := cutDelimited(script[1:], '/')
			command.address = in.compile(address, dialect)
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
			script, ok = in.parseSubstitution(&command, script[1:], dialect)
			if !ok {
				return nil, false
			}
		default:
			return nil, false
		}
		commands = append(commands, command)
	}
}

// parseSubstitution parses the /PATTERN/REPLACEMENT/FLAGS of an s command into c. The first
// byte of text is the delimiter. It returns the text after the command, and whether the
// command is supported.
func (in *interpreter) parseSubstitution(c *sedCommand, text string, dialect regexpSyntax) (after string, ok bool) {
	delimiter := text[0]
	// If the pattern is not closed, afterPattern is empty and the next cut fails too.
	expression, afterPattern, _ := cutDelimited(text[1:], delimiter)
	replacement, afterReplacement, closed := cutDelimited(afterPattern, delimiter)
	after = strings.TrimLeft(afterReplacement, "gp")
	flags := strings.TrimSuffix(afterReplacement, after)

	template, supported := translateReplacement(replacement)
	c.pattern = in.compile(expression, dialect)
	c.replacement = template
	c.global = strings.Contains(flags, "g")
	c.prints = strings.Contains(flags, "p")
	return after, closed && supported && c.pattern != nil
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
		case escaped && r <= unicode.MaxASCII && unicode.IsLetter(r):
			return "", false // an escape such as \U, which converts to upper case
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

// replace applies an s command to a line.
func (in *interpreter) replace(line string, command sedCommand) (result string, replaced bool) {
	limit := 1
	if command.global {
		limit = allMatches
	}
	matches := in.find(command.pattern, line, limit)

	// A pattern that ends in .* consumes a whole unknown value, whatever that value is.
	replacesRest := strings.HasSuffix(strings.TrimSuffix(command.pattern.String(), "$"), ".*")
	references := strings.Count(command.replacement, "${")

	var edited []byte
	copied := 0 // the length of the part of line that edited accounts for
	for _, match := range matches {
		start := match[0]
		end := match[1]
		if !in.spend(len(command.replacement) + references*(end-start)) {
			return Computed, true
		}
		edited = append(edited, line[copied:start]...)
		edited = command.pattern.ExpandString(edited, command.replacement, line, match)
		if !replacesRest && !IsKnown(line[start:end]) {
			edited = append(edited, Computed...) // the real value may match only in part
		}
		copied = end
	}
	return string(edited) + line[copied:], len(matches) > 0
}
