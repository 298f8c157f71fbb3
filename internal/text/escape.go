package text

import (
	"fmt"
	"reflect"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Escape makes untrusted text safe to print on a terminal. It replaces line breaks,
// other control characters, bidirectional controls and invalid UTF-8 with escapes such
// as \n, \u001b and \x9b.
func Escape(s string) string {
	rest := s[PrintablePrefixLen(s):]
	if rest == "" || !strings.ContainsFunc(rest, IsControl) && utf8.ValidString(rest) {
		return s
	}
	return string(AppendEscaped(nil, []byte(s)))
}

// PrintablePrefixLen returns the length of the longest prefix of s that consists of printable ASCII.
func PrintablePrefixLen[T string | []byte](s T) int {
	// Test eight bytes at a time. Multiplying by ones repeats a byte across the word.
	const ones = 0x0101010101010101
	i := 0
	for ; i+8 <= len(s); i += 8 {
		b := s[i : i+8]
		word := uint64(b[0]) | uint64(b[1])<<8 | uint64(b[2])<<16 | uint64(b[3])<<24 |
			uint64(b[4])<<32 | uint64(b[5])<<40 | uint64(b[6])<<48 | uint64(b[7])<<56

		// The three terms set the high bit of a byte that is above 0x7f, below a space,
		// and equal to 0x7f, respectively.
		if (word|(word-' '*ones)|(word+ones))&(0x80*ones) != 0 {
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
		n := PrintablePrefixLen(text)
		b = append(b, text[:n]...)
		text = text[n:]
		if len(text) == 0 {
			return b
		}

		r, size := utf8.DecodeRune(text)
		switch {
		case r == utf8.RuneError && size == 1:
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
	if r < 0x7f {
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
