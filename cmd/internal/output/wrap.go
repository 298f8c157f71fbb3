package output

import (
	"io"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/kraftctl/kraftctl/internal/text"
)

// Wrapped returns a writer that applies [Wrap] to each write if out is a [SafeWriter] with
// a Width. Otherwise it returns out. Use it only for text that people read.
func Wrapped(out io.Writer) io.Writer {
	if safe, ok := out.(*SafeWriter); ok && safe.Width > 0 {
		return wrappingWriter{SafeWriter: safe}
	}
	return out
}

// WrapWidth returns the width to which [Wrapped] wraps the output to out, or 0 if it does not.
func WrapWidth(out io.Writer) int {
	if safe, ok := out.(*SafeWriter); ok {
		return safe.Width
	}
	return 0
}

// LineWrapper returns a function that wraps a line as [Wrapped] would, or nil if output to
// out is not wrapped.
func LineWrapper(out io.Writer) func(line string) string {
	if width := WrapWidth(out); width > 0 {
		return func(line string) string { return Wrap(line, width) }
	}
	return nil
}

// wrappingWriter wraps the text of each write to the Width of its SafeWriter.
type wrappingWriter struct{ *SafeWriter }

func (w wrappingWriter) Write(b []byte) (int, error) {
	_, err := io.WriteString(w.SafeWriter, Wrap(string(b), w.Width))
	return len(b), err
}

const (
	// minTextWidth is the number of columns below which wrapped text becomes unreadable.
	minTextWidth = 20
	// fallbackIndent is the indentation of a table's last column on a line of its own. The
	// column moves there if the other columns leave less than minTextWidth.
	fallbackIndent = 4
)

const (
	// programName matches the programs that appear in suggested commands.
	programName = `(?:kraftctl|kafka-[a-z-]+(?:\.sh)?|sudo|sed|rm|mv|cp|chown|diff|tar|jq)`

	// quotedCommand matches a command in single quotes, with any punctuation that follows it.
	quotedCommand = `'` + programName + ` [^']*'\S*`

	// unquotedCommand matches a command such as "rm -r DIR" up to the end of the line.
	unquotedCommand = programName + ` [a-z-].*`
)

var (
	// verbatimStart matches the start of a command or a file excerpt, which is never wrapped.
	// Examples: "$ kraftctl doctor", "2. sudo rm FILE" and "12 | node.id=1".
	verbatimStart = text.LazyRegexp(`^(?:\d+\. |\$ )?` + programName + ` |^\d* ?\| `)

	// paragraphLabel matches a bullet, number or label, after which continuation lines align.
	// Examples: "- ", "2. " and "fix: ".
	paragraphLabel = text.LazyRegexp(`^(?:[-!] |\d+\. |(?:hint|why|fix|do|reason): )`)

	// unbreakable matches what must stay on one line: a command, or else a single word.
	unbreakable = text.LazyRegexp(quotedCommand + `|` + unquotedCommand + `|\S+`)

	// wordOrQuotation matches a word, or a few words in single quotes, which stay on one line.
	wordOrQuotation = text.LazyRegexp(`'[^'\s][^']{0,60}'\S*|\S+`)

	// colorSequence matches an ANSI color sequence, which has no width.
	colorSequence = text.LazyRegexp("\x1b\\[[0-9;]*m")
)

// Wrap breaks each line that is wider than width columns at a space. In a table, a list or
// a help screen, the last column continues at its own indentation. Commands are never
// broken, so that they can be copied.
func Wrap(s string, width int) string {
	return wrapLines(s, unbreakable(), width)
}

// WrapHelp is like [Wrap], but for text in which each command is quoted or has a line of its own.
// It therefore also breaks a sentence such as "Then kraftctl reads the log".
func WrapHelp(s string, width int) string {
	return wrapLines(s, wordOrQuotation(), width)
}

// wrapLines implements [Wrap]. word matches what must stay on one line.
func wrapLines(s string, word *regexp.Regexp, width int) string {
	var b strings.Builder
	for line := range strings.Lines(s) {
		body, hasNewline := strings.CutSuffix(line, "\n")
		if displayWidth(body) > width {
			prefix, lastColumn := splitLastColumn(body)
			writeWrapped(&b, prefix, lastColumn, word, width)
		} else {
			b.WriteString(body)
		}
		if hasNewline {
			b.WriteByte('\n')
		}
	}
	return b.String()
}

// Unwrap joins the lines of each paragraph, list item and table cell of a help text, so that the text
// can be wrapped to another width.
func Unwrap(s string) string {
	var lines []string
	for line := range strings.SplitSeq(s, "\n") {
		if last := len(lines) - 1; last >= 0 && continuesLine(line, lines[last]) {
			lines[last] += " " + strings.TrimLeft(line, " ")
		} else {
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, "\n")
}

// continuesLine reports whether line is aligned with the text of previous, and does not begin a list item.
func continuesLine(line, previous string) bool {
	rest := strings.TrimLeft(line, " ")
	if rest == "" || previous == "" || paragraphLabel().MatchString(rest) {
		return false
	}

	prefix, lastColumn := splitLastColumn(previous)
	indent := len(line) - len(rest)
	isAligned := indent == displayWidth(prefix)+len(paragraphLabel().FindString(lastColumn))

	// Lines that share a small indentation are commands or the rows of a table.
	const maxBlockIndent = 4
	hasSameIndent := len(previous)-len(strings.TrimLeft(previous, " ")) == indent
	isBlock := hasSameIndent && indent > 0 && indent <= maxBlockIndent
	return isAligned && !isBlock
}

// Paragraph returns a line of text with a line break at its end, wrapped to width columns unless
// width is 0. Continuation lines align after a label such as "fix:", or else are indented further.
func Paragraph(line string, width int) string {
	if width == 0 || displayWidth(line) <= width {
		return line + "\n"
	}

	// A continuation line must not look like the evidence, which is indented by two columns.
	const minIndent, hangingIndent = 4, 2
	rest := strings.TrimLeft(line, " ")
	margin := len(line) - len(rest)
	label := paragraphLabel().FindString(colorSequence().ReplaceAllString(rest, ""))
	indent := max(margin+max(len(label), hangingIndent), minIndent)

	var b strings.Builder
	b.WriteString(line[:margin])
	writeWords(&b, wordOrQuotation().FindAllString(rest, -1), margin, indent, width)
	return b.String() + "\n"
}

// splitLastColumn splits a line before its last column. Columns are separated by at least
// two spaces, and indentation belongs to the prefix.
func splitLastColumn(line string) (prefix, lastColumn string) {
	gap := strings.LastIndex(line, "  ")
	if gap < 0 {
		gap = 0 // the line has only one column
	}
	lastColumn = strings.TrimLeft(line[gap:], " ")
	return strings.TrimSuffix(line, lastColumn), lastColumn
}

// writeWrapped writes prefix, followed by paragraph wrapped to width. The paragraph is not
// wrapped if it is a command or an excerpt, or if there is too little room for it.
func writeWrapped(b *strings.Builder, prefix, paragraph string, word *regexp.Regexp, width int) {
	uncolored := colorSequence().ReplaceAllString(paragraph, "")

	// Continuation lines start below the paragraph's first word after any label.
	indent := displayWidth(prefix) + len(paragraphLabel().FindString(uncolored))

	// If the other columns leave too little room, move the paragraph to a line of its own.
	hasOtherColumns := strings.TrimSpace(prefix) != ""
	hasSeveralWords := strings.Contains(uncolored, " ")
	hasRoomOnlyOnOwnLine := width-indent < minTextWidth && width-fallbackIndent >= minTextWidth
	if hasOtherColumns && hasSeveralWords && hasRoomOnlyOnOwnLine {
		b.WriteString(strings.TrimRight(prefix, " ") + "\n")
		prefix = strings.Repeat(" ", fallbackIndent)
		indent = fallbackIndent
	}
	b.WriteString(prefix)

	if verbatimStart().MatchString(uncolored) || width-indent < minTextWidth {
		b.WriteString(paragraph)
		return
	}
	writeWords(b, word.FindAllString(paragraph, -1), displayWidth(prefix), indent, width)
}

// writeWords writes words separated by spaces, beginning at startColumn. A word that would
// exceed width starts a new line with the given indent, unless it is too long for that line too.
func writeWords(b *strings.Builder, words []string, startColumn, indent, width int) {
	column := startColumn
	for i, word := range words {
		wordWidth := displayWidth(word)
		fitsOnThisLine := column+1+wordWidth <= width
		fitsOnNextLine := indent+wordWidth <= width
		switch {
		case i == 0:
			// The first word needs no separator.
		case !fitsOnThisLine && fitsOnNextLine:
			b.WriteString("\n" + strings.Repeat(" ", indent))
			column = indent
		default:
			b.WriteByte(' ')
			column++
		}
		b.WriteString(word)
		column += wordWidth
	}
}

// displayWidth returns the number of characters in s, not counting color sequences.
func displayWidth(s string) int {
	return utf8.RuneCountInString(colorSequence().ReplaceAllString(s, ""))
}
