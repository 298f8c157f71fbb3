package dropin

import (
	"fmt"
	"slices"
	"strings"
)

// maxArgFiles limits the expansions of @FILE, because a file can refer to itself.
const maxArgFiles = 100

// expandArgFiles recursively replaces each argument @FILE with the lines of FILE, as
// argparse4j does. Each line becomes one argument.
func expandArgFiles(args []string, readFile func(name string) ([]byte, error)) ([]string, error) {
	var expanded []string
	expansions := 0
	for pending := args; len(pending) > 0; {
		arg := pending[0]
		pending = pending[1:]

		name := strings.TrimLeft(arg, "@")
		namesFile := strings.HasPrefix(arg, "@") && name != ""
		if !namesFile {
			expanded = append(expanded, arg)
			continue
		}

		data, err := readFile(name)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", arg, err)
		}
		expansions++
		if expansions > maxArgFiles {
			return nil, fmt.Errorf("%s: too many @FILE arguments; check whether a file includes itself", arg)
		}

		// The lines are examined next, because they may name further files.
		pending = slices.Concat(splitLines(string(data)), pending)
	}
	return expanded, nil
}

// splitLines returns the lines of text without their terminators, which are LF or CRLF.
func splitLines(text string) []string {
	if text == "" {
		return nil
	}
	unixText := strings.ReplaceAll(text, "\r\n", "\n")
	return strings.Split(strings.TrimSuffix(unixText, "\n"), "\n")
}
