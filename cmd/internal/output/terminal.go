// This file detects the capabilities of the terminal and colors text for it.

package output

import (
	"bytes"
	"io"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/fatih/color"
	"github.com/mattn/go-isatty"
	"golang.org/x/term"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
)

// fileWriter is implemented by writers that have a file descriptor.
type fileWriter interface {
	Fd() uintptr
}

// IsTerminal reports whether out is a terminal.
func IsTerminal(out io.Writer) bool {
	file, ok := out.(fileWriter)
	return ok && isatty.IsTerminal(file.Fd())
}

// Width returns the number of columns of out, or 0 if out is not a terminal. The variable
// COLUMNS overrides the terminal's own size.
func Width(out io.Writer, lookupEnv func(string) (string, bool)) int {
	file, ok := out.(fileWriter)
	if !ok || !IsTerminal(out) {
		return 0
	}

	columns, _ := lookupEnv("COLUMNS")
	if width, err := strconv.Atoi(columns); err == nil && width > 0 {
		return width
	}
	width, _, _ := term.GetSize(int(file.Fd())) // 0 after an error
	return width
}

// Colored reports whether output to out should be colored. In order of precedence,
// NO_COLOR disables colors, CLICOLOR_FORCE enables them, and CLICOLOR=0 or TERM=dumb
// disables them. Otherwise only terminals get colors.
func Colored(out io.Writer, lookupEnv func(string) (string, bool)) bool {
	getenv := func(key string) string {
		value, _ := lookupEnv(key)
		return value
	}

	force := getenv("CLICOLOR_FORCE")
	switch {
	case getenv("NO_COLOR") != "":
		return false
	case force != "" && force != "0":
		return true
	case getenv("CLICOLOR") == "0" || getenv("TERM") == "dumb":
		return false
	}
	return IsTerminal(out)
}

// style wraps text in color sequences.
type style func(s string) string

// palette has the style of each element of a report.
type palette struct {
	place    style // file names and positions
	rule     style // rule IDs
	dim      style // labels and line numbers
	added    style // added lines of a diff
	removed  style // removed lines of a diff
	severity [finding.Error + 1]style
}

// newPalette returns the styles of reports. They leave text unchanged unless colored is true.
func newPalette(colored bool) palette {
	newStyle := func(attributes ...color.Attribute) style {
		// The library would otherwise decide by looking at the process's standard output.
		c := color.New(attributes...)
		if colored {
			c.EnableColor()
		} else {
			c.DisableColor()
		}
		return func(s string) string { return c.Sprint(s) }
	}

	return palette{
		place:   newStyle(color.Bold),
		rule:    newStyle(color.FgMagenta),
		dim:     newStyle(color.Faint),
		added:   newStyle(color.FgGreen),
		removed: newStyle(color.FgRed),
		severity: [...]style{
			finding.Info:    newStyle(color.FgCyan, color.Bold),
			finding.Warning: newStyle(color.FgYellow, color.Bold),
			finding.Error:   newStyle(color.FgRed, color.Bold),
		},
	}
}

// problemWord matches the words with which reports describe a problem. Group 1 has the
// errors and group 2 the warnings. The first alternative consumes counts of zero, such as
// "0 offline", so that they are not highlighted.
var problemWord = text.LazyRegexp(`\b0 [a-z-]+|` +
	`\b(damaged|offline|DAMAGED|DOES NOT LOAD)\b|` +
	`\b(under-replicated|fenced|behind|unformatted)\b`)

// Highlighted is like [Wrapped], but also colors words such as "offline" if [Colored]
// allows it.
func Highlighted(out io.Writer, lookupEnv func(string) (string, bool)) io.Writer {
	colored := Colored(out, lookupEnv)
	if !colored {
		return Wrapped(out)
	}
	return highlighter{out: Wrapped(out), colors: newPalette(colored)}
}

// highlighter colors the matches of problemWord within each call to Write.
type highlighter struct {
	out    io.Writer
	colors palette
}

// Write writes b with its problem words colored.
func (h highlighter) Write(b []byte) (int, error) {
	var marked []byte
	copied := 0
	for _, match := range problemWord().FindAllSubmatchIndex(b, -1) {
		start := match[0]
		end := match[1]
		severity, isProblem := severityOfMatch(match)
		if !isProblem || isPartOfName(b, start, end) {
			continue
		}
		marked = append(marked, b[copied:start]...)
		marked = append(marked, h.colors.severity[severity](string(b[start:end]))...)
		copied = end
	}
	marked = append(marked, b[copied:]...)

	_, err := h.out.Write(marked)
	return len(b), err
}

// severityOfMatch returns the severity of a match of problemWord, given its submatch indexes.
// isProblem is false for a count of zero.
func severityOfMatch(indexes []int) (severity finding.Severity, isProblem bool) {
	const (
		errorGroup   = 1
		warningGroup = 2
	)
	// Each group has a start and an end index, which are negative if it did not match.
	hasMatched := func(group int) bool { return indexes[2*group] >= 0 }

	switch {
	case hasMatched(errorGroup):
		return finding.Error, true
	case hasMatched(warningGroup):
		return finding.Warning, true
	default:
		return finding.Info, false
	}
}

// isPartOfName reports whether the word line[from:to] belongs to a longer name, such as the
// path damaged/meta.properties or the file damaged.tar.zst. A period that ends a sentence
// does not make the word a name.
func isPartOfName(line []byte, from, to int) bool {
	const separators = `/\.-`
	if from > 0 && strings.IndexByte(separators, line[from-1]) >= 0 {
		return true
	}

	following := line[to:]
	if after, ok := bytes.CutPrefix(following, []byte(".")); ok {
		next, _ := utf8.DecodeRune(after)
		return unicode.IsLetter(next) || unicode.IsDigit(next)
	}
	return len(following) > 0 && strings.IndexByte(separators, following[0]) >= 0
}

// Diff prepares a unified diff for a terminal. It replaces control characters and, if
// colored is true, colors the lines.
func Diff(diff string, colored bool) string {
	colors := newPalette(colored)
	var b strings.Builder
	for line := range strings.Lines(diff) {
		shown := plain(strings.TrimSuffix(line, "\n"))
		switch {
		case strings.HasPrefix(line, "--- ") || strings.HasPrefix(line, "+++ "):
			shown = colors.place(shown)
		case strings.HasPrefix(line, "@@"):
			shown = colors.dim(shown)
		case strings.HasPrefix(line, "-"):
			shown = colors.removed(shown)
		case strings.HasPrefix(line, "+"):
			shown = colors.added(shown)
		}
		b.WriteString(shown + "\n")
	}
	return b.String()
}
