package bundle

import (
	"bufio"
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// minScan is the length, in bytes, from which on a secret is searched for. Shorter ones occur by chance.
const minScan = 6

// secrets are all secrets that were found, each with the place where it was found first.
type secrets struct{ places map[string]string }

func (s *secrets) add(secret, where string) {
	if s.places == nil {
		s.places = map[string]string{}
	}
	if _, ok := s.places[secret]; !ok && secret != "" && secret != Marker {
		s.places[secret] = where
	}
}

// note adds a value that was replaced, and what it assigns, if it is certain that it is a secret.
func (s *secrets) note(certain bool, value, where string) {
	if certain {
		s.add(value, where)
		for _, secret := range assigned(value) {
			s.add(secret, where)
		}
	}
}

// patterns are the forms of all secrets that can be searched for.
type patterns struct {
	// byHead has the patterns by their first minScan bytes; heads shows quickly that no pattern begins so.
	byHead         map[uint64][]needle
	heads          [1 << headBits]bool
	count, longest int
	// short and common are the places of secrets that are not searched for: shorter than minScan, or a part of the names that
	// Kafka and this package use themselves.
	short, common []string
}

type needle struct {
	text  []byte
	where string
}

func (s *secrets) compile() *patterns {
	p := &patterns{byHead: map[uint64][]needle{}}
	words := vocabulary()
	for _, secret := range slices.Sorted(maps.Keys(s.places)) {
		where := s.places[secret]
		switch {
		case len(secret) < minScan:
			p.short = append(p.short, where)
		case strings.Contains(words, strings.ToLower(secret)):
			p.common = append(p.common, where)
		default:
			for _, form := range forms([]byte(secret)) {
				p.add(needle{text: form, where: where})
			}
		}
	}
	slices.Sort(p.short)
	slices.Sort(p.common)
	return p
}

func (p *patterns) add(one needle) {
	if len(one.text) < minScan {
		return
	}
	head := headOf(one.text)
	p.byHead[head], p.heads[head>>(64-headBits)] = append(p.byHead[head], one), true
	p.count++
	p.longest = max(p.longest, len(one.text))
}

const headBits = 20

// headOf returns the first minScan bytes as a number, spread so that its upper bits differ.
func headOf(b []byte) uint64 {
	head := uint64(binary.LittleEndian.Uint32(b)) | uint64(binary.LittleEndian.Uint16(b[4:]))<<32
	return head * 0x9e3779b97f4a7c15
}

// forms returns the ways in which a secret may be written: as it is, in hexadecimal, in base64 wherever it begins within a longer
// text, and escaped as Go, JSON, Kafka and properties files do.
func forms(secret []byte) [][]byte {
	all := [][]byte{secret}
	lower := hex.EncodeToString(secret)
	all = append(all, []byte(lower), []byte(strings.ToUpper(lower)))
	for _, encoding := range []*base64.Encoding{base64.RawStdEncoding, base64.RawURLEncoding} {
		for shift := range 3 {
			all = append(all, inBase64(encoding, secret, shift))
		}
	}
	text := string(secret)
	inJSON, _ := json.Marshal(text) // every text can be encoded
	for _, quoted := range []string{strconv.Quote(text), string(metadata.AppendJSONString(nil, text)), string(inJSON)} {
		all = append(all, []byte(quoted[1:len(quoted)-1]))
	}
	for _, escaping := range []java.Escaping{java.ToWriter, java.ToStream} {
		all = append(all, []byte(java.EscapeValue(text, escaping)))
	}
	slices.SortFunc(all, bytes.Compare)
	return slices.CompactFunc(all, bytes.Equal)
}

// inBase64 returns what of a secret can be seen in base64 when so many bytes of a group of three are before it: the characters that
// are of its bytes alone.
func inBase64(encoding *base64.Encoding, secret []byte, shift int) []byte {
	text := encoding.EncodeToString(append(make([]byte, shift), secret...))
	skip := (shift*8 + 5) / 6
	whole := (shift + len(secret)) * 8 / 6
	return []byte(text[skip:whole])
}

// vocabulary is, in lower case, what is public: the names of configurations, types and fields. A password that is a part of it
// stands everywhere.
func vocabulary() string {
	var b strings.Builder
	for _, r := range release.All() {
		for _, k := range release.ConfigKeys(r) {
			b.WriteString(strings.ToLower(k.Name) + "\n")
		}
	}
	for _, t := range metadata.Types() {
		b.WriteString(strings.ToLower(t.Name+"\n"+t.DumpName) + "\n")
		b.Write(bytes.ToLower(t.New().AppendJSON(nil, t.Highest())))
	}
	for _, t := range metadata.ControlTypes() {
		b.WriteString(strings.ToLower(t.Name+"\n"+t.DumpName) + "\n")
		b.Write(bytes.ToLower(t.New().AppendJSON(nil, metadata.ControlVersion)))
	}
	b.WriteString(strings.ToLower(Marker+"\n"+manual) + "\n")
	return b.String()
}

// Hit is a secret that was found in what was to be written.
type Hit struct {
	File     string `json:"file"`
	Position int64  `json:"position"`
	Secret   string `json:"secret"` // says where the secret was found first; its value is nowhere
}

// Error reports that a secret was found, and where.
func (h *Hit) Error() string {
	return fmt.Sprintf("the text in %s at byte %d matches a secret (%s)", h.File, h.Position, h.Secret)
}

// find returns the first pattern that occurs in data at or after from, and where; -1 when there is none.
func (p *patterns) find(data []byte, from int) (at int, found *needle) {
	for i := from; i+minScan <= len(data); i++ {
		head := headOf(data[i:])
		if !p.heads[head>>(64-headBits)] {
			continue
		}
		for _, n := range p.byHead[head] {
			if bytes.HasPrefix(data[i:], n.text) {
				return i, &n
			}
		}
	}
	return -1, nil
}

// scanWindow is how much is searched at once, in bytes.
const scanWindow = 1 << 20

// search calls found for each pattern that occurs in a stream, and returns the size of that.
func (p *patterns) search(r io.Reader, found func(position int64, where string)) (size int64, err error) {
	window := max(scanWindow, 4*p.longest)
	in := bufio.NewReaderSize(r, window+p.longest) // what begins in a window may end behind it
	for {
		data, err := in.Peek(in.Size())
		if err != nil && !errors.Is(err, io.EOF) {
			return size, err
		}
		for at, n := p.find(data, 0); n != nil && at < window; at, n = p.find(data, at+1) {
			found(size+int64(at), n.where)
		}
		searched, _ := in.Discard(min(window, len(data))) // they are in the buffer
		if size += int64(searched); searched < window {
			return size, nil
		}
	}
}
