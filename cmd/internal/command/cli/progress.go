package cli

import (
	"cmp"
	"fmt"
	"io"
	"io/fs"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kraftctl/kraftctl/cmd/internal/output"
)

const (
	// progressDelay is how long a command runs before its progress is first shown.
	progressDelay = 2 * time.Second

	// quietPeriod is how long the progress stays hidden after the command has printed something.
	quietPeriod = time.Second

	// refreshInterval is how often the progress is redrawn.
	refreshInterval = 200 * time.Millisecond

	// fallbackColumns is the assumed width of a terminal that does not report its size.
	fallbackColumns = 80

	// eraseLine erases from the cursor to the end of the line.
	eraseLine = "\x1b[K"
)

// progress shows a status line on a terminal once the command has run for [progressDelay]. The
// line has the elapsed time, the current step (see [progress.Begin]), and the bytes that have
// been read through [progress.count]. It is erased before the command prints.
//
// A nil progress shows nothing.
type progress struct {
	read     atomic.Int64                // the number of bytes read so far
	lastFile atomic.Pointer[countedFile] // the file that was read last

	terminal progressScreen
	start    time.Time

	mu          sync.Mutex // guards the fields below
	stopped     bool
	steps       []*step   // the steps that have not ended, oldest first
	pauses      int       // calls of Pause that have not resumed yet
	writes      int       // the command's writes that have not returned yet
	lastOutput  time.Time // when the command last printed
	midLine     bool      // the command's last line is incomplete, and may be a prompt
	lastRead    int64     // the value of read at the previous tick
	lastReading time.Time // the last tick at which read had grown
	isDrawn     bool      // the progress line is on the screen
}

// A progressScreen is the terminal on which the progress is drawn.
type progressScreen interface {
	io.Writer

	// columns returns the current width.
	columns() int
	// acquire prepares for drawing. It returns false while another program, such as a pager,
	// uses the terminal. From then on, Ctrl-C calls stop.
	acquire(stop func()) bool
}

// startProgress shows progress on terminal until Stop is called.
func startProgress(terminal progressScreen) *progress {
	p := &progress{terminal: terminal, start: time.Now()}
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

	app.Progress = startProgress(&systemScreen{File: terminal})

	// Output to the terminal must erase the progress line first.
	app.Err = progressTerminal{file: terminal, p: app.Progress}
	if stdout, ok := app.Out.(*os.File); ok && mayReachTerminal(stdout) {
		app.Out = progressTerminal{file: stdout, p: app.Progress}
	}
}

// RemoveProgress stops the progress and restores the original output streams, which a child
// process can then inherit. It must be called before [App.PrintSafely].
func (app *App) RemoveProgress() {
	app.Progress.Stop()
	if stdout, ok := app.Out.(progressTerminal); ok {
		app.Out = stdout.file
	}
	if stderr, ok := app.Err.(progressTerminal); ok {
		app.Err = stderr.file
	}
}

// mayReachTerminal reports whether out is a terminal, or a pipe to a program such as grep or jq,
// which may print on the terminal.
func mayReachTerminal(out *os.File) bool {
	info, err := out.Stat()
	isPipe := err == nil && info.Mode()&(fs.ModeNamedPipe|fs.ModeSocket) != 0
	return isPipe || output.IsTerminal(out)
}

// systemScreen is the [progressScreen] of the process.
type systemScreen struct {
	*os.File

	// watchSignals installs the signal handler on first use, so that short commands do not pay for it.
	watchSignals sync.Once
}

func (s *systemScreen) columns() int {
	// COLUMNS is ignored, because a line that is wider than the terminal cannot be erased.
	noVariables := func(string) (string, bool) { return "", false }
	return cmp.Or(output.Width(s.File, noVariables), fallbackColumns)
}

func (s *systemScreen) acquire(stop func()) bool {
	s.watchSignals.Do(func() { runBeforeSignal(stop) })
	return isLineMode(s.Fd())
}

// tick redraws the line, and schedules the next tick.
func (p *progress) tick() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stopped {
		return
	}
	time.AfterFunc(refreshInterval, p.tick)

	if read := p.read.Load(); read > p.lastRead {
		p.lastRead = read
		p.lastReading = time.Now()
	}
	if !p.mayDraw() {
		return
	}

	// The cursor returns to the start of the line, so that the output of another program
	// overwrites the line instead of continuing it.
	line := statusLine(time.Since(p.start), p.activity(), p.terminal.columns())
	fmt.Fprint(p.terminal, line+eraseLine+"\r")
	p.isDrawn = true
}

// mayDraw reports whether the command has been silent for long enough, and the progress line
// would not overwrite anything. The caller must hold p.mu.
func (p *progress) mayDraw() bool {
	isSilent := p.writes == 0 && time.Since(p.lastOutput) >= quietPeriod
	mayBePrompting := p.midLine || p.pauses > 0
	return isSilent && !mayBePrompting && p.terminal.acquire(p.Stop)
}

// clear erases the line. The caller must hold p.mu.
func (p *progress) clear() {
	if p.isDrawn {
		fmt.Fprint(p.terminal, "\r"+eraseLine)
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

// progressTerminal is an output stream that leads to the terminal with the progress line.
type progressTerminal struct {
	file *os.File
	p    *progress
}

// Fd returns the file descriptor of the stream.
func (s progressTerminal) Fd() uintptr { return s.file.Fd() }

// Write erases the progress line, and then writes text.
func (s progressTerminal) Write(text []byte) (int, error) {
	if len(text) == 0 {
		return 0, nil
	}

	// The lock is not held during the write, which a full pipe can block indefinitely.
	s.p.beginOutput()
	defer s.p.endOutput(text[len(text)-1] != '\n')
	return s.file.Write(text)
}

// beginOutput hides the progress until endOutput is called.
func (p *progress) beginOutput() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.clear()
	p.writes++
}

// endOutput starts the [quietPeriod]. midLine is true if the output did not end with a line break.
func (p *progress) endOutput(midLine bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.writes--
	p.lastOutput = time.Now()
	p.midLine = midLine
}
