package output

import (
	"bytes"
	"encoding/binary"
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

// SafeWriter passes text on to a terminal, or to what may be shown on one later, such as the log of a build. Of control characters
// only line breaks and tabs get through; the others, and those that change the direction of writing, are written out (\u001b). So
// nothing that a log, a configuration or a file name holds can take the terminal over. In JSON the written-out form means the same.
type SafeWriter struct {
	Out io.Writer
	// Colored lets the sequences through that only change colours.
	Colored bool
	Width   int // the number of columns that [Wrapped] wraps text to; 0 leaves lines as they are

	rest []byte // the beginning of a character, or of a colour, that the next Write completes
	buf  []byte
}

// Fd returns the file descriptor of what is below, for asking whether it is a terminal; that of no file if there is none.
func (w *SafeWriter) Fd() uintptr {
	if file, ok := w.Out.(interface{ Fd() uintptr }); ok {
		return file.Fd()
	}
	return ^uintptr(0)
}

// Write writes what may be shown of b, but for the beginning of something that is not complete.
func (w *SafeWriter) Write(b []byte) (int, error) {
	given := len(b)
	if len(w.rest) > 0 {
		b = append(w.rest, b...)
	}
	out, done, i := w.buf[:0], 0, 0 // out is b up to done, escaped
	for i < len(b) {
		n := w.harmless(b[i:])
		if n < 0 {
			break
		}
		if n == 0 {
			_, n = utf8.DecodeRune(b[i:])
			out, done = text.AppendEscaped(append(out, b[done:i]...), b[i:i+n]), i+n
		}
		i += n
	}
	w.rest, b = bytes.Clone(b[i:]), b[done:i]
	if done > 0 { // else there is nothing to copy
		out = append(out, b...)
		w.buf, b = out, out
	}
	_, err := w.Out.Write(b)
	return given, err
}

// Close writes what is left of a character that was never completed. It does not close what is below.
func (w *SafeWriter) Close() error {
	if len(w.rest) == 0 {
		return nil
	}
	_, err := w.Out.Write(text.AppendEscaped(nil, w.rest))
	w.rest = nil
	return err
}

// harmless returns how many bytes at the beginning of b get through as they are, and -1 when b ends before that is clear.
func (w *SafeWriter) harmless(b []byte) int {
	switch {
	case b[0] == '\n' || b[0] == '\t':
		return 1 + plainLines(b[1:])
	case b[0] == '\x1b' && w.Colored:
		return colour(b)
	case !utf8.FullRune(b):
		return -1
	}
	return text.Plain(b)
}

// plainLines returns the length of a prefix of b that has only printable ASCII and line breaks.
// It tests eight bytes at a time across lines, because indented JSON has very short lines.
func plainLines(b []byte) int {
	const ones = 0x0101010101010101

	rest := b
	for ; len(rest) >= 8; rest = rest[8:] {
		// Each value has its answer in the high bit of each byte. A sum carries into the
		// next byte only for a byte that is not ASCII, which ends the loop anyway.
		word := binary.LittleEndian.Uint64(rest)
		isAboveTilde := word | (word + ones)
		isBelowSpace := ^(word + (0x80-' ')*ones)
		isNotLineBreak := (word ^ '\n'*ones) + 0x7f*ones
		if (isAboveTilde|isBelowSpace&isNotLineBreak)&(0x80*ones) != 0 {
			break
		}
	}
	return len(b) - len(rest) + text.Plain(rest)
}

// colour returns the length of the sequence at the beginning of b that changes colours: ESC [ digits m. It is 0 for another one, and -1
// when b ends before that is clear.
func colour(b []byte) int {
	for i, c := range b {
		switch {
		case i == 0, i == 1 && c == '[', i > 1 && (c >= '0' && c <= '9' || c == ';'):
		case i > 1 && c == 'm':
			return i + 1
		default:
			return 0
		}
	}
	return -1
}

// Colored decides whether to colour what goes to out: NO_COLOR forbids it, CLICOLOR_FORCE asks for it, CLICOLOR=0 and
// a dumb terminal forbid it; else a terminal is coloured and nothing else.
func Colored(out io.Writer, lookupEnv func(string) (string, bool)) bool {
	env := func(key string) string {
		value, _ := lookupEnv(key)
		return value
	}
	switch force := env("CLICOLOR_FORCE"); {
	case env("NO_COLOR") != "":
		return false
	case force != "" && force != "0":
		return true
	case env("CLICOLOR") == "0", env("TERM") == "dumb":
		return false
	}
	return Terminal(out)
}

// Terminal reports whether a stream is a terminal.
func Terminal(out io.Writer) bool {
	file, ok := out.(interface{ Fd() uintptr })
	return ok && isatty.IsTerminal(file.Fd())
}

type paint func(text string) string

type palette struct {
	place, rule, dim, added, removed paint
	severity                         [finding.Error + 1]paint
}

func newPalette(colored bool) palette {
	mix := func(attributes ...color.Attribute) paint {
		c := color.New(attributes...)
		if colored {
			c.EnableColor()
		} else {
			c.DisableColor()
		}
		return func(text string) string { return c.Sprint(text) }
	}
	p := palette{place: mix(color.Bold), rule: mix(color.FgMagenta), dim: mix(color.Faint), added: mix(color.FgGreen), removed: mix(color.FgRed)}
	p.severity[finding.Error] = mix(color.FgRed, color.Bold)
	p.severity[finding.Warning] = mix(color.FgYellow, color.Bold)
	p.severity[finding.Info] = mix(color.FgCyan, color.Bold)
	return p
}

// trouble finds the words that reports have for what needs attention; a count of none does not.
var trouble = text.LazyRegexp(`\b0 [a-z-]+|\b(damaged|offline|DAMAGED|DOES NOT LOAD)\b|\b(under-replicated|fenced|behind|unformatted)\b`)

// Highlighted is [Wrapped], with the words for trouble in colour where colours are wanted.
func Highlighted(out io.Writer, lookupEnv func(string) (string, bool)) io.Writer {
	if !Colored(out, lookupEnv) {
		return Wrapped(out)
	}
	return highlighter{Wrapped(out), newPalette(true)}
}

type highlighter struct {
	out    io.Writer
	colors palette
}

func (h highlighter) Write(b []byte) (int, error) {
	var marked []byte
	done := 0
	for _, at := range trouble().FindAllSubmatchIndex(b, -1) {
		for group, severity := range []finding.Severity{finding.Error, finding.Warning} {
			if from, to := at[2*group+2], at[2*group+3]; from >= 0 && !isPartOfName(b, from, to) {
				marked = append(append(marked, b[done:from]...), h.colors.severity[severity](string(b[from:to]))...)
				done = to
			}
		}
	}
	_, err := h.out.Write(append(marked, b[done:]...))
	return len(b), err
}

// isPartOfName reports whether the word line[from:to] belongs to a longer name, such as the
// path damaged/meta.properties or the file damaged.tar.zst. A period that ends a sentence
// does not make the word a name.
func isPartOfName(line []byte, from, to int) bool {
	const separators = `/\.-`
	if from > 0 && strings.IndexByte(separators, line[from-1]) >= 0 {
		return true
	}

	rest := line[to:]
	if after, ok := bytes.CutPrefix(rest, []byte(".")); ok {
		next, _ := utf8.DecodeRune(after)
		return unicode.IsLetter(next) || unicode.IsDigit(next)
	}
	return len(rest) > 0 && strings.IndexByte(separators, rest[0]) >= 0
}

// Diff returns a unified diff with its lines coloured when asked for.
func Diff(diff string, colored bool) string {
	p := newPalette(colored)
	var b strings.Builder
	for line := range strings.Lines(diff) {
		text := strings.TrimSuffix(line, "\n")
		paintLine := func(s string) string { return s }
		switch {
		case strings.HasPrefix(text, "--- "), strings.HasPrefix(text, "+++ "):
			paintLine = p.place
		case strings.HasPrefix(text, "@@"):
			paintLine = p.dim
		case strings.HasPrefix(text, "-"):
			paintLine = p.removed
		case strings.HasPrefix(text, "+"):
			paintLine = p.added
		}
		b.WriteString(paintLine(plain(text)) + "\n")
	}
	return b.String()
}

// Width returns the number of columns of the terminal that out is, where COLUMNS does not set another; 0 for anything else.
func Width(out io.Writer, lookupEnv func(string) (string, bool)) int {
	file, ok := out.(interface{ Fd() uintptr })
	if !ok || !Terminal(out) {
		return 0
	}
	columns, _ := lookupEnv("COLUMNS")
	if n, err := strconv.Atoi(columns); err == nil && n > 0 {
		return n
	}
	n, _, _ := term.GetSize(int(file.Fd())) // 0 after an error
	return n
}

// Wrapped is out for text that people read: lines that are wider than the terminal are wrapped, see [Wrap].
func Wrapped(out io.Writer) io.Writer {
	if safe, ok := out.(*SafeWriter); ok && safe.Width > 0 {
		return wrapper{safe}
	}
	return out
}

// LineWrapper is [Wrap] for the terminal that out is; nil elsewhere.
func LineWrapper(out io.Writer) func(line string) string {
	if w, ok := Wrapped(out).(wrapper); ok {
		return func(line string) string { return Wrap(line, w.Width) }
	}
	return nil
}

type wrapper struct{ *SafeWriter }

func (w wrapper) Write(b []byte) (int, error) {
	_, err := io.WriteString(w.SafeWriter, Wrap(string(b), w.Width))
	return len(b), err
}

// least is how many columns a wrapped text needs. Where a table leaves less, its last column begins on a line of its own, after margin blanks.
const least, margin = 20, 4

// program begins a command.
const program = `(?:kraftctl|kafka-[a-z-]+(?:\.sh)?|sudo|sed|rm|mv|cp|chown|diff|tar|jq)`

var (
	// verbatim begins what is never wrapped: a command, and an excerpt of a file.
	verbatim = text.LazyRegexp(`^(?:\d+\. |\$ )?` + program + ` |^\d* ?\| `)
	// mark begins a paragraph, which continues below the first word after it.
	mark = text.LazyRegexp(`^(?:[-!] |\d+\. |(?:hint|why|fix|do): )`)
	// word is what stays on one line: a word, or a command in a sentence.
	word = text.LazyRegexp(`'` + program + ` [^']*'\S*|` + program + ` [a-z-].*|\S+`)
	// colours take no columns.
	colours = text.LazyRegexp("\x1b\\[[0-9;]*m")
)

// Wrap breaks lines that have more columns than width between words. The text in the last column of a table, a list or a help screen
// continues below itself. Commands stay whole, so that they can be copied.
func Wrap(s string, width int) string {
	var b strings.Builder
	for line := range strings.Lines(s) {
		body := strings.TrimRight(line, "\n")
		if columns(body) > width {
			column := body[strings.LastIndex("  "+body, "  "):]
			column = strings.TrimLeft(column, " ")
			wrapAfter(&b, strings.TrimSuffix(body, column), column, width)
		} else {
			b.WriteString(body)
		}
		b.WriteString(line[len(body):])
	}
	return b.String()
}

// wrapAfter writes a text that follows what is before it on its line.
func wrapAfter(b *strings.Builder, before, s string, width int) {
	bare := colours().ReplaceAllString(s, "")
	indent := columns(before) + len(mark().FindString(bare))
	if width-indent < least && width >= least+margin && strings.Contains(bare, " ") && strings.TrimSpace(before) != "" {
		b.WriteString(strings.TrimRight(before, " ") + "\n")
		before, indent = strings.Repeat(" ", margin), margin
	}
	b.WriteString(before)
	if verbatim().MatchString(bare) || width-indent < least {
		b.WriteString(s)
		return
	}
	at := columns(before)
	for i, word := range word().FindAllString(s, -1) {
		n := columns(word)
		switch {
		case i == 0:
		case at+1+n > width && indent+n <= width: // else it does not fit below, either
			b.WriteString("\n" + strings.Repeat(" ", indent))
			at = indent
		default:
			b.WriteByte(' ')
			at++
		}
		b.WriteString(word)
		at += n
	}
}

func columns(s string) int { return utf8.RuneCountInString(colours().ReplaceAllString(s, "")) }
