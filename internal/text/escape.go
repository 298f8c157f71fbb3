package text

import (
	"encoding/binary"
	"fmt"
	"reflect"
	"strings"
	"unicode"
	"unicode/utf8"
)

// asciiDelete is the DEL control character, which follows the last printable ASCII character.
const asciiDelete = 0x7f

// Escape makes untrusted text safe to print on a terminal. It replaces line breaks,
// other control characters, bidirectional controls and invalid UTF-8 with escapes such
// as \n, \u001b and \x9b.
func Escape(s string) string {
	// Most text is printable ASCII, which needs no decoding and no copy.
	tail := s[PrintablePrefixLen(s):]
	if tail == "" {
		return s
	}
	if !strings.ContainsFunc(tail, IsControl) && utf8.ValidString(tail) {
		return s
	}
	return string(AppendEscaped(nil, []byte(s)))
}

// Escapef is like [fmt.Sprintf], but applies [Escape] to each formatted argument. Only the
// format can therefore break a line, and a file name cannot start a line of its own.
func Escapef(format string, args ...any) string {
	escaped := make([]any, len(args))
	for i, arg := range args {
		escaped[i] = escapedArgument{value: arg}
	}
	return fmt.Sprintf(format, escaped...)
}

// escapedArgument is an argument of [Escapef].
type escapedArgument struct{ value any }

// Format implements [fmt.Formatter].
func (a escapedArgument) Format(state fmt.State, verb rune) {
	fmt.Fprint(state, Escape(fmt.Sprintf(fmt.FormatString(state, verb), a.value)))
}

// PrintablePrefixLen returns the length of the longest prefix of s that consists of
// printable ASCII.
func PrintablePrefixLen[T string | []byte](s T) int {
	const wordSize = 8

	// Skip whole words first, and then examine the remaining bytes one by one.
	n := 0
	for n+wordSize <= len(s) {
		word := binary.LittleEndian.Uint64([]byte(s[n : n+wordSize]))
		if !isPrintableWord(word) {
			break
		}
		n += wordSize
	}
	for n < len(s) && ' ' <= s[n] && s[n] < asciiDelete {
		n++
	}
	return n
}

// isPrintableWord reports whether all eight bytes of word are printable ASCII.
func isPrintableWord(word uint64) bool {
	// Multiplying a byte by eachByte repeats it across the word.
	const (
		eachByte = 0x0101010101010101
		highBits = 0x80 * eachByte
	)

	// Each test sets the high bit of an offending byte. A borrow or carry can affect the
	// next byte, but comes only from a byte that is itself not printable.
	nonASCII := word & highBits
	belowSpace := (word - ' '*eachByte) & highBits
	deletes := (word + eachByte) & highBits // asciiDelete + 1 is 0x80
	return nonASCII|belowSpace|deletes == 0
}

// AppendEscaped appends text to b, escaped as by [Escape].
func AppendEscaped(b, text []byte) []byte {
	for {
		n := PrintablePrefixLen(text)
		b = append(b, text[:n]...)
		text = text[n:]
		if len(text) == 0 {
			return b
		}

		r, size := utf8.DecodeRune(text)
		switch {
		case r == utf8.RuneError && size == 1: // invalid UTF-8
			b = fmt.Appendf(b, `\x%02x`, text[0])
		case !IsControl(r):
			b = append(b, text[:size]...)
		case r == '\n':
			b = append(b, `\n`...)
		case r == '\r':
			b = append(b, `\r`...)
		case r == '\t':
			b = append(b, `\t`...)
		default:
			b = fmt.Appendf(b, `\u%04x`, r) // also valid in JSON
		}
		text = text[size:]
	}
}

// IsControl reports whether r is a control character, a bidirectional control, or a line or
// paragraph separator. A terminal acts on such characters instead of showing them.
func IsControl(r rune) bool {
	if r < asciiDelete {
		return r < ' '
	}
	return unicode.Is(unicode.Cc, r) || unicode.Is(unicode.Bidi_Control, r) ||
		unicode.Is(unicode.Zl, r) || unicode.Is(unicode.Zp, r)
}

// Escaped returns a deep copy of report in which [Escape] has been applied to every
// string, including map keys. Unexported fields and byte slices are copied shallowly and
// are not escaped.
func Escaped[T any](report T) T {
	v := reflect.ValueOf(&report).Elem()
	v.Set(escapeValue(v))
	return report
}

// escapeValue implements [Escaped]. It does not modify v.
func escapeValue(v reflect.Value) reflect.Value {
	out := reflect.New(v.Type()).Elem()
	out.Set(v)

	switch v.Kind() {
	case reflect.String:
		out.SetString(Escape(v.String()))

	case reflect.Pointer:
		if !v.IsNil() {
			out.Set(reflect.New(v.Type().Elem()))
			out.Elem().Set(escapeValue(v.Elem()))
		}

	case reflect.Interface:
		if !v.IsNil() {
			out.Set(escapeValue(v.Elem()))
		}

	case reflect.Struct:
		for i := range v.NumField() {
			if v.Type().Field(i).IsExported() {
				out.Field(i).Set(escapeValue(v.Field(i)))
			}
		}

	case reflect.Slice:
		if !v.IsNil() && v.Type().Elem().Kind() != reflect.Uint8 {
			out.Set(reflect.MakeSlice(v.Type(), v.Len(), v.Len()))
			for i := range v.Len() {
				out.Index(i).Set(escapeValue(v.Index(i)))
			}
		}

	case reflect.Array:
		for i := range v.Len() {
			out.Index(i).Set(escapeValue(v.Index(i)))
		}

	case reflect.Map:
		if !v.IsNil() {
			out.Set(reflect.MakeMapWithSize(v.Type(), v.Len()))
			for key, value := range v.Seq2() {
				out.SetMapIndex(escapeValue(key), escapeValue(value))
			}
		}
	}
	return out
}
