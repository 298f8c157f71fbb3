package bundle

import (
	"bytes"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Marker stands where a secret was.
const Marker = release.Redacted

// Every field of a record that inspect hides is replaced (metadata.Secrets), and so are more values of configurations. What is
// not a secret has been looked at, too: publicFields in facts_test.go has every other text and bytes of every type, and a test
// fails when a new schema brings one that is neither there nor secret.
//
// A DelegationTokenRecord holds no secret: the HMAC of a token, which is its password, is made of the token's ID and the key
// that brokers have in their configuration (org.apache.kafka.server.security.DelegationTokenManager.createHmac).

// cleaner replaces secrets, and keeps them to be searched for.
type cleaner struct {
	secrets
	keepUnknown bool // shows the values of configurations that no release knows, unless they look like secrets

	it  record.Iterator
	dec metadata.Decoder
}

// hides reports whether the value of a configuration is hidden for its name.
func (c *cleaner) hides(name string) bool {
	if c.keepUnknown {
		return release.LooksSecret(name)
	}
	return release.Sensitive(name)
}

// fields returns the JSON names of the fields of a record that are hidden.
func (c *cleaner) fields(rec metadata.Record) []string {
	r, ok := rec.(*metadata.ConfigRecord)
	switch {
	case !ok:
		return metadata.Secrets(rec)
	case image.ConfigTypes[r.ResourceType] == "", revealing(r.Value.String), r.Value.Valid && c.hides(r.Name):
		return []string{"value"}
	}
	return nil
}

// certain reports whether a configuration that is hidden holds a secret, which must not be anywhere else either. The value of one that no
// release knows may be a word that stands everywhere.
func certain(name, value string) bool { return release.LooksSecret(name) || revealing(value) }

// replace puts the marker in place of a field's value, which has the given name in JSON, and returns what it was; "" when there
// is no value, or it is the marker already.
func replace(rec metadata.Record, name string) (old string) {
	field := reflect.ValueOf(rec).Elem().FieldByName(strings.ToUpper(name[:1]) + name[1:])
	switch v := field.Addr().Interface().(type) {
	case *[]byte:
		if len(*v) > 0 && string(*v) != Marker {
			old, *v = string(*v), []byte(Marker)
		}
	case *metadata.NullString:
		if masked := mask(v.String); v.Valid && masked != v.String {
			old, *v = strings.Clone(v.String), metadata.Str(masked)
		}
	}
	return old
}

// unknownTags overwrites the tagged fields in a record, or in a body, that no schema knows, and returns how many bytes that were.
func unknownTags(rec any) int {
	n := 0
	for _, field := range reflect.ValueOf(rec).Elem().Fields() {
		tags, ok := field.Interface().([]metadata.Tag)
		for i := range tags {
			tags[i].Data = bytes.Clone(tags[i].Data)
			n += fill(tags[i].Data)
		}
		switch {
		case ok:
		case field.Kind() == reflect.Slice && field.Type().Elem().Kind() == reflect.Struct:
			for i := range field.Len() {
				n += unknownTags(field.Index(i).Addr().Interface())
			}
		case field.Kind() == reflect.Struct:
			n += unknownTags(field.Addr().Interface())
		}
	}
	return n
}

// fill overwrites bytes with the marker over and over, and returns how many it had to change.
func fill(b []byte) int {
	changed := 0
	for i := range b {
		if c := Marker[i%len(Marker)]; b[i] != c {
			b[i] = c
			changed++
		}
	}
	return changed
}

// reference is a reference to a config provider (KIP-297), which says where a secret is and not what: ${provider:path:key}.
var reference = text.LazyRegexp(`\$\{[A-Za-z][\w.-]*:[^-}][^}]*\}`)

// within are the secrets that may stand within a value, whatever its name; their groups are the secrets.
var within = []func() *regexp.Regexp{
	// What JAAS configurations, queries of URLs and JSON assign: password="…", user_alice="…", &api_key=…, "token": "…".
	text.LazyRegexp(`(?i)(?:[\w.\-]*(?:password|passphrase|passwd|pwd|secret|credential|private|api[._-]?key|access[._-]?key)[\w.\-]*|` +
		`\buser_[^\s="]+|\b[\w.\-]*token|\bpass)(?:\s*=|["']\s*:)\s*(?:"((?:[^"\\]|\\.)*)"|'([^']*)'|([^\s;,"'&]+))`),
	// The password in a URL.
	text.LazyRegexp(`(?i)[a-z][a-z0-9+.\-]*://[^/\s:@]*:([^/\s]+)@`),
	// What stands alone before the host of a URL, if it is no word.
	text.LazyRegexp(`(?i)[a-z][a-z0-9+.\-]*://([^/\s:@]*[0-9][^/\s:@]*)@`),
	// An HTTP authorization.
	text.LazyRegexp(`(?i)\b(?:basic|bearer)\s+([\w+/=.~\-]{8,})`),
	// A JSON Web Token, an AWS access key, a private key in PEM.
	text.LazyRegexp(`\b(eyJ[\w\-]{8,}\.[\w\-]{8,}(?:\.[\w\-]*)?)`),
	text.LazyRegexp(`\b((?:AKIA|ASIA)[0-9A-Z]{16})\b`),
	text.LazyRegexp(`(?s)-----BEGIN [A-Z ]*PRIVATE KEY-----(.*)`),
}

// revealing reports whether a value that should be none has a secret in it.
func revealing(value string) bool { return len(assigned(value)) > 0 }

// assigned returns the secrets that stand within a value, without references.
func assigned(value string) []string {
	// Most values have nothing that one of the patterns needs.
	if !strings.ContainsAny(value, "=@\"' \t") && !strings.Contains(value, "eyJ") && !strings.Contains(value, "AKIA") && !strings.Contains(value, "ASIA") {
		return nil
	}
	var found []string
	for _, expr := range within {
		for _, m := range expr().FindAllStringSubmatch(value, -1) {
			secret := strings.Join(m[1:], "")
			if rest := reference().ReplaceAllString(secret, ""); rest != "" && rest != Marker {
				found = append(found, secret)
			}
		}
	}
	return found
}

// mask returns the marker in place of a value; references in it stay.
func mask(value string) string {
	masked, from := "", 0
	for _, at := range append(reference().FindAllStringIndex(value, -1), []int{len(value), len(value)}) {
		if at[0] > from {
			masked += Marker
		}
		masked, from = masked+value[at[0]:at[1]], at[1]
	}
	return masked
}

// maskProperties replaces the values of secrets in a properties file, and takes its comments away, which may hold others. Lines keep their
// numbers, and every other byte stays. changed is how many lines had a secret.
func (c *cleaner) maskProperties(data []byte, where string) (masked []byte, changed int, err error) {
	entries, err := java.ScanProperties(data)
	if err != nil {
		return nil, 0, fmt.Errorf("%s: %w", where, err)
	}
	lines := java.Lines(data)
	fragments := config.SecretFragments(data)
	for _, e := range entries {
		if c.hides(settingOf(e.Key)) || revealing(e.Value) {
			count := c.maskEntry(lines, e, where) // also records the value for the search in other files
			if !fragments[e.KeyPos.Line] {
				changed += count
			}
		}
	}
	for i, l := range lines {
		if fragments[i+1] {
			l.Text = maskFragment(l)
			changed++
		}
		if text := bytes.TrimLeft(l.Text, " \t\f"); l.Comment && len(text) > 0 {
			l.Text = text[:1]
		}
		masked = append(append(masked, l.Text...), l.End...)
	}
	return masked, changed, nil
}

// maskFragment returns the replacement for a line whose key may be part of a secret. The
// indentation and the continuation are kept, so that the file has the same entries.
func maskFragment(line java.Line) []byte {
	indent := len(line.Text) - len(bytes.TrimLeft(line.Text, " \t\f"))
	masked := slices.Concat(line.Text[:indent], []byte(Marker))
	if line.Continues {
		masked = append(masked, '\\')
	}
	return masked
}

// maskEntry masks the value of an entry, and returns how many lines it had.
func (c *cleaner) maskEntry(lines []java.Line, e java.Entry, where string) int {
	masked := mask(e.Value)
	if masked == e.Value {
		return 0
	}
	first, last := e.ValuePos.Line-1, e.KeyPos.Line-1
	for lines[last].Continues && last+1 < len(lines) {
		last++
	}
	head := lines[first].Text
	at := column(head, e.ValuePos.Column)
	where = fmt.Sprintf("%s on line %d of %s", e.Key, first+1, where)
	c.note(certain(settingOf(e.Key), e.Value), e.Value, where)
	if raw := string(head[at:]); first == last { // as it is written: with escapes, or in UTF-8, which Java takes for Latin-1
		c.note(certain(settingOf(e.Key), raw), raw, where)
	}
	if strings.ContainsFunc(masked, func(c rune) bool { return c < ' ' || c > '~' || c == '\\' }) {
		masked = java.EscapeValue(masked, java.ToStream) // else it stays as it is, since people search for references
	}
	text := slices.Concat(head[:at], []byte(masked))
	for i := first; i <= last; i++ {
		if i < last {
			text = append(text, '\\')
		}
		lines[i].Text = text
		// A line must not become empty: CR before it and LF behind it would be the end of one line.
		text = []byte{' '}
	}
	return last - first + 1
}

// settingOf returns the configuration that a variable of a container stands for, such as ssl.key.password for KAFKA_SSL_KEY_PASSWORD
// (KIP-975); any other name is itself.
func settingOf(name string) string {
	rest, ok := strings.CutPrefix(name, "KAFKA_")
	if !ok {
		return name
	}
	return strings.NewReplacer("___", "-", "__", "_", "_", ".").Replace(strings.ToLower(rest))
}

// column returns the position in bytes of a column, which counts characters from 1.
func column(text []byte, n int) int {
	at := 0
	for ; n > 1 && at < len(text); n-- {
		_, size := utf8.DecodeRune(text[at:])
		at += size
	}
	return at
}
