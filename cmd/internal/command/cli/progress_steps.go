package cli

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/text"
)

// This file determines the text of the progress line.

// readingPeriod is how long the bytes read stay on the line after the last read. It keeps the
// line from flickering if a command alternates between reading and computing.
const readingPeriod = time.Second

// A step is something that the command is doing.
type step struct {
	describe func() string // called only when the line is drawn
}

// Begin shows description, such as "Planning the recovery", until end is called. Steps may be
// nested or concurrent; the line shows the one that began last. Names in description need no
// escaping, but belong at its end, which is cut off on a narrow terminal.
func (p *progress) Begin(description string) (end func()) {
	return p.begin(func() string { return description })
}

// begin is like [progress.Begin] for a description that changes.
func (p *progress) begin(describe func() string) (end func()) {
	if p == nil {
		return func() {}
	}
	begun := &step{describe: describe}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.steps = append(p.steps, begun)

	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.steps = slices.DeleteFunc(p.steps, func(s *step) bool { return s == begun })
	}
}

// BeginReadingFiles is like [progress.Begin], and adds the number of files that have been opened
// since the call.
func (app *App) BeginReadingFiles(description string) (end func()) {
	// There is only one observer of reads, and --trace uses it to print each file's name.
	if app.Progress == nil || app.trace != nil {
		return app.Progress.Begin(description)
	}

	var files atomic.Int64
	var seen sync.Map // a file can be opened more than once
	stopObserving := fsx.ObserveReads(func(name string) {
		if _, isRepeated := seen.LoadOrStore(name, true); !isRepeated {
			files.Add(1)
		}
	})
	endStep := app.Progress.begin(func() string {
		return fmt.Sprintf("%s: %s read", description, text.Count(files.Load(), "file"))
	})
	return func() {
		stopObserving()
		endStep()
	}
}

// activity describes what the command is doing. The caller must hold p.mu.
func (p *progress) activity() string {
	description := ""
	if len(p.steps) > 0 {
		description = p.steps[len(p.steps)-1].describe()
	}
	if time.Since(p.lastReading) >= readingPeriod {
		return cmp.Or(description, "Working")
	}

	// The total is unknown, because files are opened as needed and can be read more than once.
	file := p.lastFile.Load()
	return fmt.Sprintf("%s: %s read, %d%% of %s",
		cmp.Or(description, "Reading metadata"), text.ByteSize(p.lastRead), file.percentRead(), file.name)
}

// statusLine returns a line such as "/ 3s Querying kafka1:9093". It leaves the last column
// free, because some terminals wrap as soon as that column is written.
func statusLine(elapsed time.Duration, activity string, columns int) string {
	const frames = `|/-\`
	frame := frames[int(elapsed/refreshInterval)%len(frames)]
	line := fmt.Sprintf("%c %s %s", frame, elapsed.Truncate(time.Second), text.Escape(activity))

	// Characters from this one on may take two columns.
	const firstWideRune = '\u1100'
	used := 0
	for i, r := range line {
		used++
		if r >= firstWideRune {
			used++
		}
		if used >= columns {
			return line[:i]
		}
	}
	return line
}
