package shell

// This file emulates grep with the options that start scripts commonly use.

import (
	"strings"
)

// grepOptions is the command line of grep.
type grepOptions struct {
	expression  string
	files       []string
	dialect     regexpSyntax // -E
	onlyMatches bool         // -o
	quiet       bool         // -q
	inverts     bool         // -v
}

// parseGrepOptions parses "[-Eoqv]... PATTERN [FILE]". It returns false for any other
// command line, but sets the boolean options even then.
func parseGrepOptions(args []string) (options grepOptions, ok bool) {
	letters := ""
	for len(args) > 0 && strings.HasPrefix(args[0], "-") {
		letters += strings.TrimPrefix(args[0], "-")
		args = args[1:]
	}
	options = grepOptions{
		onlyMatches: strings.Contains(letters, "o"),
		quiet:       strings.Contains(letters, "q"),
		inverts:     strings.Contains(letters, "v"),
	}
	if strings.Contains(letters, "E") {
		options.dialect = extendedRegexp
	}

	hasOtherOption := strings.Trim(letters, "Eoqv") != ""
	if hasOtherOption || len(args) == 0 {
		return options, false
	}
	options.expression = args[0]
	options.files = args[1:]
	return options, len(options.files) <= 1
}

// grep returns the output and the exit status of grep.
func (in *interpreter) grep(args []string) (output string, result status) {
	options, ok := parseGrepOptions(args)
	if ok {
		output, result = in.search(options)
	} else {
		output = Computed + "\n"
		result = eitherStatus
	}

	// With -q, grep prints nothing, even if the other options are not supported.
	if options.quiet {
		return "", result
	}
	return output, result
}

// search runs grep with supported options, regardless of -q.
func (in *interpreter) search(options grepOptions) (output string, result status) {
	pattern := in.compile(options.expression, options.dialect)
	if pattern == nil {
		return Computed + "\n", eitherStatus
	}

	var selected strings.Builder
	input := in.input(options.files)
	for rawLine := range strings.Lines(input) {
		line := strings.TrimSuffix(rawLine, "\n")
		matches := in.find(pattern, line, allMatches)
		selected.WriteString(options.outputFor(line, matches))
	}
	if !IsKnown(input) {
		return selected.String(), eitherStatus
	}
	return selected.String(), statusOf(selected.Len() > 0)
}

// outputFor returns what grep prints for a line with the given matches. The pattern is
// assumed not to match inside the unknown value of a KEY=VALUE line.
func (o grepOptions) outputFor(line string, matches [][]int) string {
	if !hasKnownKey(line) {
		return Computed + "\n"
	}
	if !o.onlyMatches {
		isSelected := len(matches) > 0
		if o.inverts {
			isSelected = !isSelected
		}
		if !isSelected {
			return ""
		}
		return line + "\n"
	}

	// With -o, each match is printed on its own line.
	if !IsKnown(line) {
		return Computed + "\n"
	}
	var output strings.Builder
	for _, match := range matches {
		if matched := line[match[0]:match[1]]; matched != "" {
			output.WriteString(matched + "\n")
		}
	}
	return output.String()
}
