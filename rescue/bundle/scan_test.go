package bundle

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"pgregory.net/rapid"
)

func compiled(texts ...string) *scanner {
	s := &secretSet{}
	for i, text := range texts {
		s.add(text, fmt.Sprintf("place %d", i))
	}
	return s.newScanner()
}

func TestFormsAreFound(t *testing.T) {
	const secret = "Zq9~\"<é>\\ 7x!"
	p := compiled(secret)
	b := []byte(secret)
	for name, text := range map[string]string{
		"raw":            secret,
		"hex":            fmt.Sprintf("%x", b),
		"HEX":            fmt.Sprintf("%X", b),
		"json":           `{"v":"Zq9~\"\u003cé\u003e\\ 7x!"}`,
		"json, plain":    `{"v":"Zq9~\"<é>\\ 7x!"}`,
		"properties":     `k=Zq9~"<\u00E9>\\ 7x\!`,
		"base64":         base64.StdEncoding.EncodeToString(b),
		"base64url":      base64.URLEncoding.EncodeToString(b),
		"in base64":      base64.StdEncoding.EncodeToString([]byte("a" + secret + "bc")),
		"in base64 at 2": base64.URLEncoding.EncodeToString([]byte("ab" + secret + "bc")),
		"in base64 at 3": base64.StdEncoding.EncodeToString([]byte("abc" + secret)),
	} {
		if at, found := p.find([]byte("… "+text+" …"), 0); found == nil || found.origin != "place 0" {
			t.Errorf("%s: %q is not found (%d)", name, text, at)
		}
	}
	if at, found := p.find([]byte("Zq9~\"<é>\\ 7x"), 0); found != nil {
		t.Errorf("less than the secret is found at %d: %q", at, found.text)
	}
}

func TestWhatCannotBeSearchedForIsReported(t *testing.T) {
	p := compiled("short", "password", "KeyStore", "longer#1", Marker, "")
	if fmt.Sprint(p.tooShort) != "[place 0]" || fmt.Sprint(p.tooCommon) != "[place 1 place 2]" {
		t.Errorf("too short %v, too common %v", p.tooShort, p.tooCommon)
	}
	if _, found := p.find([]byte("a password, short, in a KeyStore: (redacted)"), 0); found != nil {
		t.Errorf("%q is found", found.text)
	}
}

func TestSecretsKeepTheFirstPlace(t *testing.T) {
	s := &secretSet{}
	s.add("secret#1", "first")
	s.add("secret#1", "second")
	s.add(Marker, "third")
	if s.origins["secret#1"] != "first" || len(s.origins) != 1 {
		t.Errorf("%v", s.origins)
	}
}

// searched returns the positions of the hits in a stream with a size.
func searched(t rapid.TB, p *scanner, r io.Reader, size int) (hits []int64) {
	t.Helper()
	if n, err := p.search(r, func(position int64, _ string) { hits = append(hits, position) }); err != nil || n != int64(size) {
		t.Fatalf("%d of %d bytes were searched: %v", n, size, err)
	}
	return hits
}

// However the stream is cut, the scanner finds exactly what is there.
func TestScannerFindsWhatIsThere(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		texts := rapid.SliceOfNDistinct(rapid.StringMatching(`[xyz]{6,9}#`), 1, 5, rapid.ID[string]).Draw(t, "secrets")
		data := []byte(rapid.StringMatching(`[xyz#]{0,300}`).Draw(t, "data"))
		p := compiled(texts...)
		hits := searched(t, p, iotest.OneByteReader(bytes.NewReader(data)), len(data))
		var want []int64
		for i := range data {
			if slices.ContainsFunc(texts, func(s string) bool { return bytes.HasPrefix(data[i:], []byte(s)) }) {
				want = append(want, int64(i))
			}
		}
		if !slices.Equal(hits, want) {
			t.Fatalf("found at %v, are at %v", hits, want)
		}
	})
}

// Over the borders of its windows, too, and with little memory.
func TestScannerOverWindows(t *testing.T) {
	secret := strings.Repeat("S", 3000) + "!"
	p := compiled(secret)
	data := bytes.Repeat([]byte{'.'}, 6*scanWindow)
	want := []int64{100, scanWindow - 3001, 2*scanWindow - 3000, 3*scanWindow - 1, 4 * scanWindow, 5*scanWindow + 1, 6*scanWindow - 3001}
	for _, at := range want {
		copy(data[at:], secret)
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	hits := searched(t, p, iotest.HalfReader(bytes.NewReader(data)), len(data))
	runtime.ReadMemStats(&after)
	if !slices.Equal(hits, want) {
		t.Errorf("found at %v, are at %v", hits, want)
	}
	if used := after.TotalAlloc - before.TotalAlloc; used > 4<<20 {
		t.Errorf("%d bytes of memory", used)
	}
}

func TestHitNeverShowsTheSecret(t *testing.T) {
	h := &Hit{File: "node-1/x.log", Position: 12, Secret: "node-1/x.log offset 3: the SCRAM salt of a user"}
	want := "the text in node-1/x.log at byte 12 matches a secret (node-1/x.log offset 3: the SCRAM salt of a user)"
	if h.Error() != want {
		t.Error(h.Error())
	}
}
