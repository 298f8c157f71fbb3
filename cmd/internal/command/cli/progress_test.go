package cli

import (
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"
)

// screen is a fake terminal that records what the progress draws.
type screen struct {
	mu   sync.Mutex
	text string
}

func (s *screen) Write(text []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.text += string(text)
	return len(text), nil
}

// after advances the fake clock, and returns what was drawn since the previous call.
func (s *screen) after(d time.Duration) string {
	time.Sleep(d)
	synctest.Wait()

	s.mu.Lock()
	defer s.mu.Unlock()
	text := s.text
	s.text = ""
	return text
}

// TestProgress follows one progress line through the phases of a command, on a fake clock.
func TestProgress(t *testing.T) { synctest.Test(t, testProgress) }

// testProgress is the body of [TestProgress]. The phases cannot be separate tests, because the
// spinner's frame and the elapsed time in each phase depend on the phases before it.
func testProgress(t *testing.T) {
	const erased = "\r\x1b[K" // what is drawn to remove the progress line

	var terminal screen
	var hasPager atomic.Bool
	p := startProgress(&terminal, func() bool { return !hasPager.Load() })
	defer p.Stop()

	out, err := os.Create(filepath.Join(t.TempDir(), "out"))
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	stdout := progressTerminal{file: out, p: p}

	// write prints text as the command would.
	write := func(text string) {
		t.Helper()
		if _, err := io.WriteString(stdout, text); err != nil {
			t.Fatal(err)
		}
	}
	// expect waits, and checks what has been drawn since the previous check.
	expect := func(situation string, wait time.Duration, want string) {
		t.Helper()
		if got := terminal.after(wait); got != want {
			t.Errorf("%s: drew %q, want %q", situation, got, want)
		}
	}

	// The spinner appears only after progressDelay.
	expect("short command", progressDelay-refreshInterval, "")
	expect("computing", refreshInterval, "/ Working (1s)\x1b[K\r")

	// A bar replaces the spinner while files are read. 64 MiB is shown as 0.1 GiB.
	fsys := p.count(fstest.MapFS{"a.log": {Data: make([]byte, 64<<20)}})
	readLog(t, fsys)
	expect("reading", refreshInterval, "[==============================] 0.1 of 0.1 GiB read\x1b[K\r")
	expect("computing after reading", refreshInterval, "\\ Working (1s)\x1b[K\r")

	// Output erases the line and restarts the delay.
	write("a line\n")
	expect("just printed", progressDelay-refreshInterval, erased)
	expect("silent again", refreshInterval, "| Working (2s)\x1b[K\r")

	// An incomplete line may be a prompt, so nothing is drawn over it.
	write("half a line")
	readLog(t, fsys)
	expect("incomplete line", 2*progressDelay, erased)

	// Nothing is drawn during a pause, even after a complete line.
	resume := p.Pause()
	write("\n")
	expect("paused", 2*progressDelay, "")
	write("Continue? ")
	resume()

	// After the pause, the spinner returns as soon as no pager is using the terminal.
	hasPager.Store(true)
	expect("pager", 2*progressDelay, "")
	hasPager.Store(false)
	expect("prompt answered", refreshInterval, "\\ Working (8s)\x1b[K\r")

	p.Stop()
	expect("stopped", 2*progressDelay, erased)
}

// readLog reads a.log through Open, because ReadFile does not count as progress.
func readLog(t *testing.T, fsys fs.FS) {
	t.Helper()
	f, err := fsys.Open("a.log")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()

	if _, err := io.Copy(io.Discard, f); err != nil {
		t.Fatal(err)
	}
}
