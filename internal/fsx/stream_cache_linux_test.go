package fsx

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

func TestStreamCacheReadsRotatedFile(t *testing.T) {
	name := filepath.Join(t.TempDir(), "token")
	read := new(StreamCache).ReferenceReader(Authority{})
	for _, token := range []string{"first", "second"} {
		if err := os.WriteFile(name, []byte(token), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := read(name); err != nil || string(got) != token {
			t.Errorf("read(%s) = %q, %v; want %q", name, got, err, token)
		}
	}
}

func TestStreamCacheHidesPipeFromOtherUsers(t *testing.T) {
	const secret = "secret"
	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	fmt.Fprint(writer, secret)
	_ = writer.Close() // the reads below verify the content
	name := fmt.Sprintf("/dev/fd/%d", reader.Fd())

	var cache StreamCache
	for range 2 {
		if got, err := cache.ReferenceReader(Authority{})(name); err != nil || string(got) != secret {
			t.Errorf("reading %s = %q, %v; want %q", name, got, err, secret)
		}
	}
	if got, err := cache.ReferenceReader(Authority{shared: true, group: nobodyID})(name); err == nil {
		t.Errorf("reading %s for a shared configuration = %q; want an error", name, got)
	}
}
