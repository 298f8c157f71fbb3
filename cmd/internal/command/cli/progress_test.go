package cli

import (
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"github.com/kraftctl/kraftctl/internal/fsx"
)

// screen is a fake terminal that records what the progress draws.
type screen struct {
	mu   sync.Mutex
	text string

	hasPager atomic.Bool
}

func (s *screen) columns() int        { return 80 }
func (s *screen) acquire(func()) bool { return !s.hasPager.Load() }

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
	p := startProgress(&terminal)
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

	// The line appears only after two seconds.
	expect("short command", 2*time.Second-refreshInterval, "")
	expect("computing", refreshInterval, "- 2s Working\x1b[K\r")

	// The bytes read are shown until readingPeriod after the last read.
	fsys := p.count(fstest.MapFS{"a.log": {Data: make([]byte, 4<<20)}})
	readLog(t, fsys)
	expect("reading", refreshInterval, "\\ 2s Reading metadata: 1.0 MiB read, 25% of a.log\x1b[K\r")
	terminal.after(readingPeriod - refreshInterval)
	expect("computing after reading", refreshInterval, "| 3s Working\x1b[K\r")

	// Output erases the line and starts the quiet period.
	write("a line\n")
	expect("just printed", quietPeriod-refreshInterval, erased)
	expect("silent again", refreshInterval, "/ 4s Working\x1b[K\r")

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
	terminal.hasPager.Store(true)
	expect("pager", 2*progressDelay, "")
	terminal.hasPager.Store(false)
	expect("prompt answered", refreshInterval, "- 16s Working\x1b[K\r")

	p.Stop()
	expect("stopped", 2*progressDelay, erased)
}

// readLog reads 1 MiB of a.log through Open, because ReadFile does not count as progress.
func readLog(t *testing.T, fsys fs.FS) {
	t.Helper()
	f, err := fsys.Open("a.log")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()

	if _, err := io.CopyN(io.Discard, f, 1<<20); err != nil {
		t.Fatal(err)
	}
}

// TestProgressShowsLatestStep ends the steps in another order than they began, as concurrent
// queries do.
func TestProgressShowsLatestStep(t *testing.T) {
	file := filepath.Join(t.TempDir(), "server.properties")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}

	synctest.Test(t, func(t *testing.T) {
		var terminal screen
		app := &App{Progress: startProgress(&terminal)}
		defer app.Progress.Stop()
		expect := func(want string) {
			t.Helper()
			if got := terminal.after(refreshInterval); !strings.HasSuffix(got, "s "+want+"\x1b[K\r") {
				t.Errorf("drew %q, want the activity %q", got, want)
			}
		}
		terminal.after(progressDelay)

		endSearch := app.BeginReadingFiles("Searching")
		defer endSearch()
		endFirst := app.Progress.Begin("Querying a")
		endSecond := app.Progress.Begin("Querying b")
		expect("Querying b")
		endFirst()
		expect("Querying b")
		endSecond()

		for range 2 {
			if _, err := (fsx.OS{}).ReadFile(file); err != nil {
				t.Fatal(err)
			}
		}
		expect("Searching: 1 file read")
	})
}

func TestStatusLineFitsAndEscapes(t *testing.T) {
	tests := []struct {
		activity string
		columns  int
		want     string
	}{
		{activity: "Opening a", columns: 15, want: "| 4s Opening a"},
		{activity: "Opening ab", columns: 15, want: "| 4s Opening a"},
		{activity: "Opening 日本語", columns: 17, want: "| 4s Opening 日"},
		{activity: "Opening a", columns: 1, want: ""},
		{activity: "Opening \x1b[2J\n", columns: 80, want: `| 4s Opening \u001b[2J\n`},
	}
	for _, tt := range tests {
		if got := statusLine(4*time.Second, tt.activity, tt.columns); got != tt.want {
			t.Errorf("statusLine(%q, %d) = %q, want %q", tt.activity, tt.columns, got, tt.want)
		}
	}
}

func TestRemoveProgressRestoresStreams(t *testing.T) {
	p := startProgress(&screen{})
	app := &App{
		Progress: p,
		Out:      progressTerminal{file: os.Stdout, p: p},
		Err:      progressTerminal{file: os.Stderr, p: p},
	}
	app.RemoveProgress()
	if app.Out != os.Stdout || app.Err != os.Stderr || !p.stopped {
		t.Errorf("got the streams %T and %T and stopped = %t, want files and true", app.Out, app.Err, p.stopped)
	}
}

func TestPipesMayReachTerminal(t *testing.T) {
	reader, pipe, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	defer pipe.Close()
	file, err := os.Create(filepath.Join(t.TempDir(), "out"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()

	if !mayReachTerminal(pipe) {
		t.Error("output to a pipe would not erase the progress line")
	}
	if mayReachTerminal(file) {
		t.Error("output to a file would hide the progress line")
	}
}
