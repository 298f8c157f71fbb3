// This file colors the words that describe problems in the output of a command.

package output

import (
	"bytes"
	"io"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// problemWords maps the words with which reports describe a problem to its severity.
var problemWords = map[string]finding.Severity{
	"damaged":          finding.Error,
	"DAMAGED":          finding.Error,
	"down":             finding.Error,
	"offline":          finding.Error,
	"under-min-isr":    finding.Error,
	"unhealthy":        finding.Error,
	"behind":           finding.Warning,
	"degraded":         finding.Warning,
	"fenced":           finding.Warning,
	"under-replicated": finding.Warning,
	"unformatted":      finding.Warning,
}

// problemWord matches one of problemWords. Its first alternatives consume
// phrases such as "0 offline" and "shut down", so that the word in them is not highlighted.
var problemWord = text.LazyRegexp(`\b0 [a-z-]+|\b(?i:shut|scal|slow)\w* down|` +
	`\b(?:` + strings.Join(sliceutil.SortedKeys(problemWords), "|") + `)\b`)

// Highlighted returns a writer that colors words such as "offline" if [Colored]
// allows it.
func Highlighted(out io.Writer, lookupEnv func(string) (string, bool)) io.Writer {
	colored := Colored(out, lookupEnv)
	if !colored {
		return out
	}
	return highlighter{out: out, colors: newPalette(colored)}
}

// highlighter colors the matches of problemWord within each call to Write.
type highlighter struct {
	out    io.Writer
	colors palette
}

// Write writes b with its problem words colored.
func (h highlighter) Write(b []byte) (int, error) {
	var marked []byte
	copied := 0 // marked holds the output for b[:copied]
	for _, match := range problemWord().FindAllIndex(b, -1) {
		start := match[0]
		end := match[1]
		word := string(b[start:end])
		severity, isProblem := problemWords[word]
		if !isProblem || isPartOfName(b, start, end) {
			continue
		}
		marked = append(marked, b[copied:start]...)
		marked = append(marked, h.colors.severity[severity](word)...)
		copied = end
	}
	marked = append(marked, b[copied:]...)

	if _, err := h.out.Write(marked); err != nil {
		return 0, err // the count for marked includes color codes, so it does not apply to b
	}
	return len(b), nil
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
