// Package text holds the small helpers for words: counts and lists in sentences, wrapped paragraphs, words quoted for a shell,
// the distance between two spellings, and regular expressions compiled at first use.
package text

import (
	"fmt"
	"io"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"text/tabwriter"
	"unicode"
	"unicode/utf8"
)

// Count returns a noun with its number: "1 batch", "2 batches", "3 directories".
func Count[N int | int64](n N, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	switch stem, ok := strings.CutSuffix(noun, "y"); {
	case ok:
		noun = stem + "ies"
	case strings.HasSuffix(noun, "ch") && noun != "epoch":
		noun += "es"
	default:
		noun += "s"
	}
	return strconv.FormatInt(int64(n), 10) + " " + noun
}

// And lists texts: "a", "a and b", "a, b and c"; "none" when there are none.
func And(list []string) string { return listed(list, "and") }

// Or lists alternatives: "a", "a or b", "a, b or c"; "none" when there are none.
func Or(list []string) string { return listed(list, "or") }

func listed(list []string, conjunction string) string {
	switch n := len(list); n {
	case 0:
		return "none"
	case 1:
		return list[0]
	default:
		return strings.Join(list[:n-1], ", ") + " " + conjunction + " " + list[n-1]
	}
}

// Some lists the first ten texts and counts the others: "a, b and 7 more".
func Some(list []string) string {
	sample := Sample{first: list[:min(len(list), sampleSize)], count: len(list)}
	return sample.String()
}

const sampleSize = 10

// Sample is a list for [Some] that keeps only the items that are printed. The zero value is empty.
type Sample struct {
	first []string
	count int
}

// Add appends an item. It calls item only if the result will be printed.
func (s *Sample) Add(item func() string) {
	if s.count < sampleSize {
		s.first = append(s.first, item())
	}
	s.count++
}

// Len returns the number of items that were added.
func (s *Sample) Len() int { return s.count }

// String returns the first items and the number of the others.
func (s *Sample) String() string {
	if omitted := s.count - len(s.first); omitted > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(s.first, ", "), omitted)
	}
	return strings.Join(s.first, ", ")
}

// Are is Count with a verb: "1 partition is", "2 partitions are".
func Are(noun string, n int) string {
	return Count(n, noun) + map[bool]string{true: " is", false: " are"}[n == 1]
}

// IDs lists node IDs as And does.
func IDs(list []int32) string { return And(Strings(list)) }

// IDList formats node IDs as a bracketed list, such as "[1,2,3]", so that readers cannot
// mistake an ID for a count.
func IDList(ids []int32) string { return "[" + strings.Join(Strings(ids), ",") + "]" }

// Strings are values as they are printed.
func Strings[T any](list []T) []string {
	return Each(list, func(v T) string { return fmt.Sprint(v) })
}

// Each returns what a function makes of each item of a list.
func Each[T any](list []T, text func(T) string) []string {
	texts := make([]string, len(list))
	for i, one := range list {
		texts[i] = text(one)
	}
	return texts
}

// Nodes is IDs behind what they are of: "node 1", "nodes 1 and 2".
func Nodes(noun string, list []int32) string {
	if len(list) != 1 {
		noun += "s"
	}
	return noun + " " + IDs(list)
}

// Shortened returns a text, cut off after some characters if it is longer.
func Shortened(text string, most int) string {
	if all := []rune(text); len(all) > most {
		return string(all[:most]) + "…"
	}
	return text
}

// Closest returns the words that a text may stand for: those that have it in them, at most five, or else the one that is nearly it.
func Closest(text string, words []string) []string {
	var found []string
	best, distance := "", 4
	for _, word := range words {
		if strings.Contains(word, text) {
			found = append(found, word)
		}
		if d := Distance(text, word); d < distance {
			best, distance = word, d
		}
	}
	if len(found) == 0 && best != "" {
		return []string{best}
	}
	return found[:min(5, len(found))]
}

// Distance returns the number of bytes to insert, delete, replace or swap with the next to make one text of the other.
func Distance(a, b string) int {
	before, last, row := make([]int, len(b)+1), make([]int, len(b)+1), make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := 1; i <= len(a); i++ {
		before, last, row = last, row, before
		row[0] = i
		for j := 1; j <= len(b); j++ {
			cost := 1
			if a[i-1] == b[j-1] {
				cost = 0
			}
			row[j] = min(last[j]+1, row[j-1]+1, last[j-1]+cost)
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				row[j] = min(row[j], before[j-2]+1)
			}
		}
	}
	return row[len(b)]
}

// Table writes a title, a line of headings if there are some, and a line for each element of a list, with aligned columns, which tabs
// separate; nothing for an empty list. Errors are those of out, which keeps them.
func Table[T any](out io.Writer, title, headings string, list []T, line func(T) string) {
	if len(list) == 0 {
		return
	}
	fmt.Fprint(out, title)
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	if headings != "" {
		fmt.Fprintln(w, headings)
	}
	for _, one := range list {
		fmt.Fprintln(w, line(one))
	}
	_ = w.Flush()
}

// LazyRegexp returns a regular expression that is compiled at the first call. A bad expression panics there.
func LazyRegexp(expr string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expr) })
}

// ShellQuote returns a text as one word of a POSIX shell: as it is when it holds nothing but letters, digits and %+,-./:=@_ (and does not begin
// with =, which zsh takes for the path of a command), else in single quotes.
func ShellQuote(s string) string {
	if s != "" && s[0] != '=' && strings.IndexFunc(s, special) < 0 {
		return s
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}

// Aside returns the command that moves a damaged file away.
func Aside(file string) string { return "mv " + ShellQuote(file) + " " + ShellQuote(file+".damaged") }

func special(r rune) bool {
	return (r|0x20 < 'a' || r|0x20 > 'z') && (r < '0' || r > '9') && !strings.ContainsRune("%+,-./:=@_", r)
}

// Escape returns a name or value from outside in the form in which a terminal shows it and does nothing else: line breaks, other control
// characters, those that change the direction of writing, and bytes that are no UTF-8 are written out, such as \n and \u001b.
func Escape(s string) string {
	i := Plain(s)
	if i == len(s) || !strings.ContainsFunc(s[i:], Hidden) && utf8.ValidString(s[i:]) {
		return s
	}
	return string(AppendEscaped(nil, []byte(s)))
}

// Plain is how many bytes at the beginning of s are ASCII characters that a terminal shows. It looks at eight at a time.
func Plain[T string | []byte](s T) int {
	const ones = 0x0101010101010101
	i := 0
	for ; i+8 <= len(s); i += 8 {
		w := s[i : i+8]
		b := uint64(w[0]) | uint64(w[1])<<8 | uint64(w[2])<<16 | uint64(w[3])<<24 | uint64(w[4])<<32 | uint64(w[5])<<40 | uint64(w[6])<<48 | uint64(w[7])<<56
		if (b|(b-' '*ones)|(b+ones))&(0x80*ones) != 0 { // one is above 0x7f, below a space, or 0x7f
			break
		}
	}
	for i < len(s) && s[i] >= ' ' && s[i] < 0x7f {
		i++
	}
	return i
}

// AppendEscaped appends text to b, escaped as by [Escape].
func AppendEscaped(b, text []byte) []byte {
	for {
		n := Plain(text)
		b, text = append(b, text[:n]...), text[n:]
		if len(text) == 0 {
			return b
		}
		r, size := utf8.DecodeRune(text)
		switch {
		case r == utf8.RuneError && size == 1:
			b = fmt.Appendf(b, `\x%02x`, text[0])
		case !Hidden(r):
			b = append(b, text[:size]...)
		case r == '\n':
			b = append(b, `\n`...)
		case r == '\r':
			b = append(b, `\r`...)
		case r == '\t':
			b = append(b, `\t`...)
		default:
			b = fmt.Appendf(b, `\u%04x`, r) // the form that JSON has, too
		}
		text = text[size:]
	}
}

// Hidden reports whether a terminal obeys a character instead of showing it, or shows what follows in another place.
func Hidden(r rune) bool {
	if r < 0x7f {
		return r < ' '
	}
	return unicode.Is(unicode.Cc, r) || unicode.Is(unicode.Bidi_Control, r) || unicode.Is(unicode.Zl, r) || unicode.Is(unicode.Zp, r)
}

// Escaped returns a copy of a report in which [Escape] was applied to every text, however deep, so that what is printed of it cannot pass
// for something else. Only exported fields are copied deeply.
func Escaped[T any](report T) T {
	v := reflect.ValueOf(&report).Elem()
	v.Set(escaped(v))
	return report
}

func escaped(v reflect.Value) reflect.Value {
	out := reflect.New(v.Type()).Elem()
	out.Set(v)
	switch v.Kind() {
	case reflect.String:
		out.SetString(Escape(v.String()))
	case reflect.Pointer:
		if !v.IsNil() {
			out.Set(reflect.New(v.Type().Elem()))
			out.Elem().Set(escaped(v.Elem()))
		}
	case reflect.Interface:
		if !v.IsNil() {
			out.Set(escaped(v.Elem()))
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Type().Field(i).IsExported() {
				out.Field(i).Set(escaped(v.Field(i)))
			}
		}
	case reflect.Slice:
		if !v.IsNil() && v.Type().Elem().Kind() != reflect.Uint8 {
			out.Set(reflect.MakeSlice(v.Type(), v.Len(), v.Len()))
			for i := range v.Len() {
				out.Index(i).Set(escaped(v.Index(i)))
			}
		}
	case reflect.Array:
		for i := range v.Len() {
			out.Index(i).Set(escaped(v.Index(i)))
		}
	case reflect.Map:
		if !v.IsNil() {
			out.Set(reflect.MakeMapWithSize(v.Type(), v.Len()))
			for key, value := range v.Seq2() {
				out.SetMapIndex(escaped(key), escaped(value))
			}
		}
	}
	return out
}
