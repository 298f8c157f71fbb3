package cli

import (
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kraftctl/kraftctl/cmd/internal/output"
)

const (
	// progressDelay is how long a command must print nothing before its progress is shown.
	progressDelay = time.Second

	// refreshInterval is how often the progress is redrawn.
	refreshInterval = 200 * time.Millisecond
)

// progress shows a status line on a terminal whenever the command has printed nothing there
// for [progressDelay]. The line is a bar while files are being read through [progress.count],
// and otherwise a spinner with the elapsed time. It is erased before the command prints.
//
// A nil progress shows nothing.
type progress struct {
	read atomic.Int64 // the number of bytes read so far
	size atomic.Int64 // the total size in bytes of the files opened so far

	out   io.Writer
	start time.Time
	// ownsTerminal reports false while another program, such as a pager, uses the terminal.
	ownsTerminal func() bool

	mu         sync.Mutex // guards the fields below
	stopped    bool
	pauses     int       // calls of Pause that have not resumed yet
	lastOutput time.Time // when the command last printed on the terminal, or started
	midLine    bool      // the command's last line is incomplete, and may be a prompt
	lastRead   int64     // the value of read at the previous tick
	isDrawn    bool      // the progress line is on the screen
}

// startProgress shows progress on out until Stop is called.
func startProgress(out io.Writer, ownsTerminal func() bool) *progress {
	now := time.Now()
	p := &progress{out: out, start: now, lastOutput: now, ownsTerminal: ownsTerminal}
	time.AfterFunc(progressDelay, p.tick)
	return p
}

// showProgress makes the app show progress if standard error is a terminal that can erase a line.
func (app *App) showProgress() {
	terminal, isFile := app.Err.(*os.File)
	term, _ := app.LookupEnv("TERM")
	if term == "dumb" || !isFile || !output.IsTerminal(terminal) {
		return
	}

	fd := terminal.Fd()
	app.Progress = startProgress(terminal, func() bool { return isLineMode(fd) })

	// Output to the terminal must erase the progress line first.
	app.Err = progressTerminal{file: terminal, p: app.Progress}
	if stdout, ok := app.Out.(*os.File); ok && output.IsTerminal(stdout) {
		app.Out = progressTerminal{file: stdout, p: app.Progress}
	}
}

// tick redraws the line, and schedules the next tick.
func (p *progress) tick() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stopped {
		return
	}
	time.AfterFunc(refreshInterval, p.tick)

	read := p.read.Load()
	isReading := read > p.lastRead
	p.lastRead = read

	if !p.mayDraw() {
		return
	}

	line := spinnerLine(time.Since(p.start))
	if isReading {
		line = barLine(read, max(p.size.Load(), read))
	}
	// The cursor returns to the start of the line, so that the output of the next program in a
	// pipeline overwrites the line instead of continuing it.
	fmt.Fprint(p.out, line+eraseLine+"\r")
	p.isDrawn = true
}

// mayDraw reports whether the command has been silent for long enough, and the progress line
// would not overwrite anything. The caller must hold p.mu.
func (p *progress) mayDraw() bool {
	isSilent := time.Since(p.lastOutput) >= progressDelay
	mayBePrompting := p.midLine || p.pauses > 0
	return isSilent && !mayBePrompting && p.ownsTerminal()
}

// eraseLine erases from the cursor to the end of the line.
const eraseLine = "\x1b[K"

// spinnerLine returns a line such as "/ Working (3s)".
func spinnerLine(elapsed time.Duration) string {
	const frames = `|/-\`
	frame := frames[int(elapsed/refreshInterval)%len(frames)]
	return fmt.Sprintf("%c Working (%s)", frame, elapsed.Truncate(time.Second))
}

// barLine returns a progress bar for read out of total bytes. total must be positive.
func barLine(read, total int64) string {
	const width = 30
	bar := strings.Repeat("=", int(width*read/total))
	return fmt.Sprintf("[%-*s] %.1f of %.1f GiB read", width, bar, gib(read), gib(total))
}

// gib converts bytes to gibibytes.
func gib(bytes int64) float64 { return float64(bytes) / (1 << 30) }

// clear erases the line. The caller must hold p.mu.
func (p *progress) clear() {
	if p.isDrawn {
		fmt.Fprint(p.out, "\r"+eraseLine)
	}
	p.isDrawn = false
}

// Pause hides the progress until resume is called, so that the user can answer a prompt.
func (p *progress) Pause() (resume func()) {
	if p == nil {
		return func() {}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.clear()
	p.pauses++

	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.pauses--
		p.midLine = false // the user has ended the prompt's line by pressing Enter
	}
}

// Stop hides the progress permanently.
func (p *progress) Stop() {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.clear()
	p.stopped = true
}

// progressTerminal is an output stream on the terminal that also shows the progress.
type progressTerminal struct {
	file *os.File
	p    *progress
}

// Fd returns the file descriptor of the terminal.
func (s progressTerminal) Fd() uintptr { return s.file.Fd() }

// Write erases the progress line, and then writes text.
func (s progressTerminal) Write(text []byte) (int, error) {
	s.p.mu.Lock()
	defer s.p.mu.Unlock()
	if len(text) == 0 {
		return 0, nil
	}
	s.p.clear()
	s.p.lastOutput = time.Now()
	s.p.midLine = text[len(text)-1] != '\n'
	return s.file.Write(text)
}
