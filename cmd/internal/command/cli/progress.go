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

// progress shows on a terminal that a command is working, whenever the command has printed
// nothing there for a second. It needs no help from the command: while files are read through
// openSource it shows a bar, and in any other phase a spinner with the elapsed time. The line is
// erased before the command prints.
//
// A nil progress shows nothing.
type progress struct {
	read, size atomic.Int64 // in bytes; size is that of all files opened so far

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
	isDrawn    bool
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
	if name, _ := app.LookupEnv("TERM"); name == "dumb" || !isFile || !output.IsTerminal(terminal) {
		return
	}

	fd := terminal.Fd()
	app.Progress = startProgress(terminal, func() bool { return isLineMode(fd) })
	for _, stream := range []*io.Writer{&app.Out, &app.Err} {
		if file, ok := (*stream).(*os.File); ok && output.IsTerminal(file) {
			*stream = progressTerminal{file: file, p: app.Progress}
		}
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

	isSilent := time.Since(p.lastOutput) >= progressDelay
	if !isSilent || p.midLine || p.pauses > 0 || !p.ownsTerminal() {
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

// eraseLine erases from the cursor to the end of the line.
const eraseLine = "\x1b[K"

func spinnerLine(elapsed time.Duration) string {
	const frames = `|/-\`
	frame := frames[int(elapsed/refreshInterval)%len(frames)]
	return fmt.Sprintf("%c Working (%s)", frame, elapsed.Truncate(time.Second))
}

func barLine(read, total int64) string {
	const width = 30
	bar := strings.Repeat("=", int(width*read/total))
	return fmt.Sprintf("[%-*s] %.1f of %.1f GiB read", width, bar, gib(read), gib(total))
}

func gib(bytes int64) float64 { return float64(bytes) / (1 << 30) }

// clear erases the line. The caller holds mu.
func (p *progress) clear() {
	if p.isDrawn {
		fmt.Fprint(p.out, "\r"+eraseLine)
	}
	p.isDrawn = false
}

// Pause hides the progress while the user may be typing an answer. The answer ends with a line
// break, so the progress has a line of its own after resume.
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
		p.midLine = false
	}
}

// Stop hides the progress permanently.
func (p *progress) Stop() {
	if p != nil {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.clear()
		p.stopped = true
	}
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
