package shell

import "strings"

// splitWords splits a line at spaces and tabs. As in a POSIX shell, quotes and backslashes
// protect spaces, and a backslash has no special meaning inside single quotes.
func splitWords(line string) []string {
	var (
		words     []string
		word      strings.Builder
		inWord    bool // word may still be empty, as for ''
		openQuote rune // 0 outside of quotes
		isEscaped bool
	)
	for _, r := range line {
		switch {
		case isEscaped:
			word.WriteRune(r)
			isEscaped = false
		case r == '\\' && openQuote != '\'':
			isEscaped = true
			inWord = true
		case openQuote != 0 && r == openQuote:
			openQuote = 0
		case openQuote != 0:
			word.WriteRune(r)
		case r == '\'' || r == '"':
			openQuote = r
			inWord = true
		case r == ' ' || r == '\t':
			if inWord {
				words = append(words, word.String())
			}
			word.Reset()
			inWord = false
		default:
			word.WriteRune(r)
			inWord = true
		}
	}

	if inWord {
		words = append(words, word.String())
	}
	return words
}

// Complete returns the possible completions of the last word of a line. These are command names
// for the first word and after man, and paths otherwise. Directories end with a slash.
func (s *Session) Complete(line string) []string {
	words := splitWords(line)
	if len(words) == 0 || strings.HasSuffix(line, " ") {
		words = append(words, "") // the user is starting a new word
	}

	prefix := words[len(words)-1]
	if len(words) == 1 || words[0] == "man" {
		return s.commandNames(prefix)
	}
	return s.completePath(prefix)
}

// completePath returns the paths that start with prefix and are in the same directory.
func (s *Session) completePath(prefix string) []string {
	dirLength := strings.LastIndexByte(prefix, '/') + 1
	dirPath := prefix[:dirLength]
	namePrefix := prefix[dirLength:]
	dir := s.Root.Find(s.absolute(dirPath))

	var completions []string
	for _, name := range s.childNames(dir) {
		if !strings.HasPrefix(name, namePrefix) {
			continue
		}
		completion := dirPath + name
		if dir.Child(name).IsDir() {
			completion += "/"
		}
		completions = append(completions, completion)
	}
	return completions
}
