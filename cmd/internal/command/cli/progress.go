package cli

import (
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kraftctl/kraftctl/cmd/internal/output"
)

// A bar appears when a command has taken longWork, and is brought up to date every refresh.
const (
	longWork = time.Second
	refresh  = 200 * time.Millisecond
)

// progress shows on a terminal how far a command has come that reads for more than a second. It counts the bytes of all files that
// commands read through openSource, and gives way to what they print. A nil progress shows nothing.
type progress struct {
	read, size atomic.Int64 // in bytes; size is that of all files opened so far

	mu      sync.Mutex // guards what follows
	stopped bool
	shown   int64 // how much was read when the bar was last drawn; 0 when there is no bar
	midLine bool  // what was printed last is not a whole line
	out     io.Writer
}

// showProgress makes the app show progress if standard error is a terminal.
func (app *App) showProgress() {
	if !output.Terminal(app.Err) {
		return
	}
	app.Progress = &progress{out: app.Err}
	time.AfterFunc(longWork, app.Progress.tick)
	for _, stream := range []*io.Writer{&app.Out, &app.Err} {
		if file, ok := (*stream).(*os.File); ok && output.Terminal(file) {
			*stream = besideBar{file, app.Progress}
		}
	}
}

func (p *progress) count(fsys fs.FS) fs.FS {
	if p == nil {
		return fsys
	}
	return countedFS{fsys, p}
}

// tick draws the bar if there was something to read since the last time.
func (p *progress) tick() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stopped {
		return
	}
	if read := p.read.Load(); read > p.shown && !p.midLine {
		total := max(p.size.Load(), read)
		fmt.Fprintf(p.out, "\r[%-30s] %.1f of %.1f GiB read", strings.Repeat("=", int(30*read/total)), gib(read), gib(total))
		p.shown = read
	}
	time.AfterFunc(refresh, p.tick)
}

func gib(bytes int64) float64 { return float64(bytes) / (1 << 30) }

// clear removes the bar; the caller holds mu.
func (p *progress) clear() {
	if p.shown > 0 {
		fmt.Fprint(p.out, "\r\x1b[K")
	}
	p.shown = 0
}

// Stop ends it for good.
func (p *progress) Stop() {
	if p != nil {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.clear()
		p.stopped = true
	}
}

// besideBar is a terminal that the bar is on, too.
type besideBar struct {
	file *os.File
	p    *progress
}

// Fd returns the file descriptor of the terminal.
func (s besideBar) Fd() uintptr { return s.file.Fd() }

// Write writes in the place of the bar.
func (s besideBar) Write(text []byte) (int, error) {
	s.p.mu.Lock()
	defer s.p.mu.Unlock()
	s.p.clear()
	s.p.midLine = len(text) > 0 && text[len(text)-1] != '\n'
	return s.file.Write(text)
}

type countedFS struct {
	fs.FS
	p *progress
}

// Open opens a file.
func (c countedFS) Open(name string) (fs.File, error) {
	f, err := c.FS.Open(name)
	if err != nil {
		return nil, err
	}
	at, ok := f.(io.ReaderAt)
	info, err := f.Stat()
	if err != nil || !ok || !info.Mode().IsRegular() {
		return f, nil //nolint:nilerr // whoever reads it will see
	}
	c.p.size.Add(info.Size())
	return countedFile{f, at, c.p}, nil
}

// Stat needs no permission to open the file.
func (c countedFS) Stat(name string) (fs.FileInfo, error) { return fs.Stat(c.FS, name) }

// ReadFile reads a small file, which does not count.
func (c countedFS) ReadFile(name string) ([]byte, error) { return fs.ReadFile(c.FS, name) }

// ReadDir lists a directory.
func (c countedFS) ReadDir(name string) ([]fs.DirEntry, error) { return fs.ReadDir(c.FS, name) }

type countedFile struct {
	fs.File
	at io.ReaderAt
	p  *progress
}

func (f countedFile) Read(b []byte) (int, error) {
	n, err := f.File.Read(b)
	f.p.read.Add(int64(n))
	return n, err
}

// ReadAt reads at a position.
func (f countedFile) ReadAt(b []byte, pos int64) (int, error) {
	n, err := f.at.ReadAt(b, pos)
	f.p.read.Add(int64(n))
	return n, err
}
