//go:build linux

package peakmemory_test

import (
	"bytes"
	"os/exec"
	"runtime"
	"testing"

	"github.com/kraftctl/kraftctl/testkit/peakmemory"
)

func TestWrapMeasuresOnlyTheCommand(t *testing.T) {
	const (
		testProcessKiB = 128 << 10
		commandKiB     = 32 << 10
	)
	ballast := bytes.Repeat([]byte{1}, testProcessKiB<<10)
	defer runtime.KeepAlive(ballast)

	// dd fills a buffer of the block size.
	wrapped, peakKiB := peakmemory.Wrap(t, []string{"dd", "if=/dev/zero", "of=/dev/null", "bs=32M", "count=1"})
	if out, err := exec.Command(wrapped[0], wrapped[1:]...).CombinedOutput(); err != nil {
		t.Fatalf("dd failed: %v\n%s", err, out)
	}
	if got := peakKiB(); got < commandKiB || got >= testProcessKiB {
		t.Errorf("peak memory = %d KiB, want at least %d and less than %d", got, commandKiB, testProcessKiB)
	}
}
