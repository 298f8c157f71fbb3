package shell

import (
	"path"
	"strings"
)

// splitWords splits a line at spaces and tabs. As in a POSIX shell, quotes and backslashes
// protect spaces, and a backslash has no special meaning inside single quotes.
func splitWords(line string) []string {
	const noQuote = 0
	var (
		words     []string
		word      strings.Builder
		inWord    bool // a word has begun; it can still be empty, as after an opening quote
		openQuote rune // the quote that began the quoted text, or noQuote
		isEscaped bool // the previous character was an escaping backslash
	)
	for _, r := range line {
		switch {
		case isEscaped:
			word.WriteRune(r)
			isEscaped = false
		case r == '\\' && openQuote != '\'':
			isEscaped = true
			inWord = true
		case openQuote != noQuote && r == openQuote:
			openQuote = noQuote
		case openQuote != noQuote:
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
// for the first word and for the argument of "man", and paths otherwise.
// Directories end with a slash.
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
	dirPath, namePrefix := path.Split(prefix)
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
