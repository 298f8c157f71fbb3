package source

import (
	"bytes"
	"errors"
	"io"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fault"
)

func TestSpoolReturnsWhatWasWritten(t *testing.T) {
	writable := t.TempDir()
	missing := filepath.Join(writable, "missing")
	tests := []struct {
		name     string
		dir      string
		size     int
		wantFile bool
	}{
		{name: "small without a directory", dir: missing, size: 100_000, wantFile: false},
		{name: "large without a directory", dir: missing, size: 2 * softMemoryLimit, wantFile: false},
		{name: "large with a directory", dir: writable, size: 2 * softMemoryLimit, wantFile: true},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			spool := NewSpool(test.dir)
			defer spool.Close()

			// Data that was discarded must not show through the blocks of zeros.
			if _, err := spool.Write(bytes.Repeat([]byte{0xff}, test.size)); err != nil {
				t.Fatal(err)
			}
			if err := spool.Reset(); err != nil {
				t.Fatal(err)
			}

			// The writes are not aligned with pages, and the last write contains only zeros.
			var want bytes.Buffer
			for i := 0; want.Len() < test.size; i++ {
				for _, block := range [][]byte{bytes.Repeat([]byte{byte(i), 1, 2}, 7001), make([]byte, 9001)} {
					if _, err := io.MultiWriter(spool, &want).Write(block); err != nil {
						t.Fatal(err)
					}
				}
			}

			got := bytes.Repeat([]byte{0xff}, want.Len()+1)
			n, err := spool.ReadAt(got, 0)
			if !errors.Is(err, io.EOF) || !bytes.Equal(got[:n], want.Bytes()) {
				t.Errorf("ReadAt returned %d bytes and %v, want the %d bytes written and EOF", n, err, want.Len())
			}
			if usesFile := spool.file != nil; usesFile != test.wantFile {
				t.Errorf("uses a file = %t, want %t", usesFile, test.wantFile)
			}
		})
	}
}

func TestSpoolsShareTheMemoryLimit(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows does not use TMPDIR")
	}
	t.Setenv("TMPDIR", filepath.Join(t.TempDir(), "missing"))
	data := bytes.Repeat([]byte("x"), hardMemoryLimit*2/3)

	first, err := Read(bytes.NewReader(data), "first", Options{})
	if err != nil {
		t.Fatal(err)
	}
	_, err = Read(bytes.NewReader(data), "second", Options{})
	problem, ok := errors.AsType[*fault.Error](err)
	if !ok || problem.Code != fault.Failure || !strings.Contains(err.Error(), "TMPDIR") ||
		!strings.Contains(problem.Hint, "set TMPDIR") {
		t.Errorf("reading beyond the limit returned %v, want a failure that names TMPDIR", err)
	}

	if err := first.Close(); err != nil {
		t.Fatal(err)
	}
	third, err := Read(bytes.NewReader(data), "third", Options{})
	if err != nil {
		t.Fatalf("reading after the first source was closed returned %v, want no error", err)
	}
	if err := third.Close(); err != nil {
		t.Fatal(err)
	}
}
