package cli

import (
	"io"
	"io/fs"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"
)

// screen records what is drawn.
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

func TestProgress(t *testing.T) { synctest.Test(t, testProgress) }

func testProgress(t *testing.T) {
	var terminal screen
	var hasPager atomic.Bool
	p := startProgress(&terminal, func() bool { return !hasPager.Load() })
	defer p.Stop()

	expect := func(situation string, wait time.Duration, want string) {
		t.Helper()
		if got := terminal.after(wait); got != want {
			t.Errorf("%s: drew %q, want %q", situation, got, want)
		}
	}
	out, err := os.Create(t.TempDir() + "/out")
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	write := func(text string) {
		t.Helper()
		if _, err := (besideBar{out, p}).Write([]byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	const erased = "\r\x1b[K"

	expect("short command", longWork-refresh, "")
	expect("computing", refresh, "/ Working (1s)\x1b[K\r")

	fsys := p.count(fstest.MapFS{"a.log": {Data: make([]byte, 64<<20)}})
	read(t, fsys)
	expect("reading", refresh, "[==============================] 0.1 of 0.1 GiB read\x1b[K\r")
	expect("computing after reading", refresh, "\\ Working (1s)\x1b[K\r")

	write("a line\n")
	expect("just printed", longWork-refresh, erased)
	expect("silent again", refresh, "| Working (2s)\x1b[K\r")

	write("half a line")
	read(t, fsys)
	expect("incomplete line", 2*longWork, erased)

	resume := p.Pause()
	write("\n")
	expect("paused", 2*longWork, "")
	write("Continue? ")
	resume()

	hasPager.Store(true)
	expect("pager", 2*longWork, "")
	hasPager.Store(false)
	expect("prompt answered", refresh, "\\ Working (8s)\x1b[K\r")

	p.Stop()
	expect("stopped", 2*longWork, erased)
}

// read reads a log as it is read: in pieces.
func read(t *testing.T, fsys fs.FS) {
	t.Helper()
	f, err := fsys.Open("a.log")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := io.Copy(io.Discard, f); err != nil {
		t.Fatal(err)
	}
}
