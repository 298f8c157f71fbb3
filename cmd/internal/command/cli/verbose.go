package cli

import (
	"fmt"
	"io"
	"slices"
	"sync"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/text"
)

// verboseLog prints the lines of --verbose. It receives only paths, addresses and versions,
// never the contents of files or requests, so it cannot leak secrets.
type verboseLog struct {
	stopObserving func() // ends the reports of file reads

	mu  sync.Mutex // guards out
	out io.Writer  // nil after Close
}

// printf prints one line. It does nothing if l is nil, which is the case without --verbose.
func (l *verboseLog) printf(format string, args ...any) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.out != nil {
		fmt.Fprintf(l.out, "kraftctl: verbose: %s\n", text.Escape(fmt.Sprintf(format, args...)))
	}
}

// Close ends the log. Later lines, such as those of abandoned connection attempts, are dropped.
func (l *verboseLog) Close() error {
	l.stopObserving()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.out = nil
	return nil
}

// IsVerbose reports whether the user passed --verbose.
func (app *App) IsVerbose() bool { return app.verbose != nil }

// RegisterVerbose adds --verbose to root and all commands below it. The flag is not
// persistent, because the help lists all inherited flags as flags for connecting to a cluster.
func (app *App) RegisterVerbose(root *cobra.Command) {
	var enabled bool
	for _, cmd := range append(descendants(root), root) {
		cmd.Flags().BoolVar(&enabled, "verbose", false,
			"print the files read, the network connections and the detected Kafka version to stderr")
	}

	root.PersistentPreRun = func(*cobra.Command, []string) {
		if !enabled {
			return
		}
		log := &verboseLog{out: app.rawErr}
		log.stopObserving = fsx.ObserveReads(func(name string) { log.printf("reading %s", name) })
		app.verbose = log
		app.Opener.CloseWithScope(log)
	}
}

// descendants returns all commands below parent.
func descendants(parent *cobra.Command) []*cobra.Command {
	all := slices.Clone(parent.Commands())
	for _, sub := range parent.Commands() {
		all = append(all, descendants(sub)...)
	}
	return all
}
