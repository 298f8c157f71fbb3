package ensure

import (
	"context"
	"io"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/online"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// Env is what [Run] needs from the process that calls it. All fields are required.
type Env struct {
	Now   func() time.Time
	After func(time.Duration) <-chan time.Time // like [time.After]
	Rand  io.Reader                            // the source of cluster IDs, directory IDs and SCRAM salts

	Connector online.Connector
	Notes     Notes

	// Interruptible derives the context for work that has to be rolled back if the process is
	// asked to end. At all other times, the process may end at once.
	Interruptible func(context.Context) (context.Context, context.CancelFunc)

	// OverlapDiskReads prepares the process for thousands of concurrent reads, until stop is called.
	OverlapDiskReads func() (stop func())
}

// Notes receives what the user should learn while the work is still in progress. The strings
// can contain control characters.
type Notes interface {
	// Note reports a choice or an event. Each of the details is a further line.
	Note(message string, details ...string)
	// Warn reports a problem that does not keep the node from starting.
	Warn(message string)
	// Advise is like Warn for a message that a correct setup can cause too, such as a flag that
	// is passed at every start but matters only at the first. [Request.Strict] ignores it.
	Advise(message string)
	// WarningCount returns how many warnings the process has reported, not counting those of Advise.
	WarningCount() int
	// Diagnose reports the outcome of the checks, before anything is written.
	Diagnose(report finding.Report)
}

// Sleep waits until the duration has elapsed. It returns an error if ctx ends first.
func (e *Env) Sleep(ctx context.Context, duration time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-e.After(duration):
		return nil
	}
}

// warn reports each of the warnings.
func (e *Env) warn(warnings []string) {
	for _, warning := range warnings {
		e.Notes.Warn(warning)
	}
}
