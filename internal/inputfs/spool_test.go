package inputfs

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

// garbage returns size bytes, none of which is zero.
func garbage(size int) []byte { return bytes.Repeat([]byte{0xff}, size) }

// fillSpool writes at least size bytes to spool and returns them. Blocks of data alternate
// with blocks of zeros, and the last block contains only zeros.
func fillSpool(t *testing.T, spool *Spool, size int) []byte {
	t.Helper()

	// Odd sizes keep the blocks from being aligned with pages.
	const (
		patternRepeats = 7001
		zeroBlockSize  = 9001
	)

	var written []byte
	for i := 0; len(written) < size; i++ {
		pattern := []byte{byte(i), 1, 2} // differs between blocks, and is never all zeros
		dataBlock := bytes.Repeat(pattern, patternRepeats)
		zeroBlock := make([]byte, zeroBlockSize)
		for _, block := range [][]byte{dataBlock, zeroBlock} {
			if n, err := spool.Write(block); err != nil || n != len(block) {
				t.Fatalf("Write = %d, %v; want %d, nil", n, err, len(block))
			}
			written = append(written, block...)
		}
	}
	return written
}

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
			if _, err := spool.Write(garbage(test.size)); err != nil {
				t.Fatal(err)
			}
			if err := spool.Reset(); err != nil {
				t.Fatal(err)
			}

			want := fillSpool(t, spool, test.size)

			// The buffer has no zeros to begin with, and its extra byte provokes io.EOF.
			got := garbage(len(want) + 1)
			n, err := spool.ReadAt(got, 0)
			if !errors.Is(err, io.EOF) {
				t.Errorf("ReadAt: error = %v, want io.EOF", err)
			}
			if !bytes.Equal(got[:n], want) {
				t.Errorf("ReadAt returned %d bytes that differ from the %d bytes written", n, len(want))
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

	// Without a temporary directory, the data must stay in memory, where it fits only once.
	t.Setenv("TMPDIR", filepath.Join(t.TempDir(), "missing"))
	data := bytes.Repeat([]byte("x"), hardMemoryLimit*2/3)

	first, err := Read(bytes.NewReader(data), "first", Options{})
	if err != nil {
		t.Fatal(err)
	}
	_, err = Read(bytes.NewReader(data), "second", Options{})
	checkTempDirError(t, err)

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

// checkTempDirError verifies that err is a failure that advises the user to set TMPDIR.
func checkTempDirError(t *testing.T, err error) {
	t.Helper()
	problem, ok := errors.AsType[*fault.Error](err)
	if !ok {
		t.Fatalf("reading beyond the limit returned %v, want a *fault.Error", err)
	}
	if problem.Code != fault.Failure {
		t.Errorf("Code = %d, want %d", problem.Code, fault.Failure)
	}
	if want := "TMPDIR"; !strings.Contains(err.Error(), want) {
		t.Errorf("error = %q, want it to contain %q", err, want)
	}
	if want := "set TMPDIR"; !strings.Contains(problem.Hint, want) {
		t.Errorf("Hint = %q, want it to contain %q", problem.Hint, want)
	}
}
