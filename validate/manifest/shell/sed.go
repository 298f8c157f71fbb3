package shell

// This file emulates the s and d commands of sed.

import (
	"slices"
	"strings"
)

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
			wantsScript, supported := options.addShortOptions(arg[1:])
			if !supported {
				return options, false
			}
			if wantsScript && i+1 < len(args) {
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

// addShortOptions applies a group of option letters, such as "nEe" or "i.bak". wantsScript is
// true if the group ends in e, so that the next argument is a script.
func (o *sedOptions) addShortOptions(group string) (wantsScript, supported bool) {
	// Whatever follows i is the suffix of a backup file.
	letters, _, hasInPlace := strings.Cut(group, "i")
	if hasInPlace {
		o.inPlace = true
	}

	for _, letter := range letters {
		switch letter {
		case 'n':
			o.quiet = true
		case 'r', 'E':
			o.dialect = extendedRegexp
		case 'e':
			// The caller reads the script.
		default:
			return false, false
		}
	}
	return strings.HasSuffix(letters, "e"), true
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

	// If a file is unknown, sed counts as an unknown program and appears in [Start.Effects].
	// The caller of Interpret may know that file of the image, and can then apply the edit.
	if slices.ContainsFunc(options.files, func(name string) bool { return in.read(name) == Computed }) {
		return false
	}
	for _, name := range options.files {
		edited := in.edit(in.read(name), commands, options.quiet)
		in.writeFile(name, edited)
	}
	return true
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

// editLine returns what sed prints for one line: a copy for each substitution with the flag
// p, followed by the final line unless it is deleted or quiet is true.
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
		if !replaced || !command.prints {
			continue
		}
		if in.spend(len(printed) + len(line)) {
			printed += line + "\n"
		}
	}
	if quiet {
		return printed
	}
	return printed + line + "\n"
}

// replace applies an s command to a line, and reports whether the pattern matched. If the
// work limit is reached during the replacement, the result is unknown.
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
