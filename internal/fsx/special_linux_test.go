package fsx_test

import (
	"os"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

func TestReadFileRejectsSpecialFiles(t *testing.T) {
	pipe := t.TempDir() + "/pipe"
	must(t, syscall.Mkfifo(pipe, 0o666))

	const wantErr = "not a regular file"
	for _, name := range []string{pipe, "/dev/zero"} {
		if _, err := (fsx.OS{}).ReadFile(name); err == nil || !strings.Contains(err.Error(), wantErr) {
			t.Errorf("ReadFile(%s) = %v; want an error containing %q", name, err, wantErr)
		}
	}
}

func TestReadFileRejectsHugeFiles(t *testing.T) {
	const tebibyte = 1 << 40
	name := t.TempDir() + "/sparse"
	must(t, os.WriteFile(name, nil, 0o600))
	must(t, os.Truncate(name, tebibyte))

	const wantErr = "16 MiB"
	if _, err := (fsx.OS{}).ReadFile(name); err == nil || !strings.Contains(err.Error(), wantErr) {
		t.Errorf("ReadFile(%s) = %v; want an error containing %q", name, err, wantErr)
	}
}

// The shell passes <(command) as a link in /proc whose target is not a path.
func TestOpenStreamReadsProcessSubstitution(t *testing.T) {
	in, out, err := os.Pipe()
	must(t, err)
	defer in.Close()
	go func() {
		// A failed write is detected by the reader.
		_, _ = out.WriteString("text")
		_ = out.Close()
	}()

	file, err := fsx.OpenStream("/dev/fd/" + strconv.Itoa(int(in.Fd())))
	must(t, err)
	defer file.Close()
	if data, err := fsx.ReadAll(file, "pipe"); err != nil || string(data) != "text" {
		t.Errorf("ReadAll = %q, %v; want %q", data, err, "text")
	}
}
