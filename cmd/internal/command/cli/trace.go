package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/text"
)

// traceLog prints the lines of --trace. It receives only paths, addresses and versions,
// never the contents of files or requests, so it cannot leak secrets.
type traceLog struct {
	stopObserving func() // ends the reports of file reads

	mu  sync.Mutex // guards out
	out io.Writer  // nil after Close
}

// printf prints one line. It does nothing if l is nil, which is the case without --trace.
func (l *traceLog) printf(format string, args ...any) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.out != nil {
		fmt.Fprintf(l.out, "kraftctl: trace: %s\n", text.Escape(fmt.Sprintf(format, args...)))
	}
}

// printRead prints the name of a file that is being read. The search for Kafka reads the command
// line of every process on the machine, and those reads would bury the other lines.
func (l *traceLog) printRead(name string) {
	isCommandLine := strings.HasPrefix(name, source.ProcDir+"/") && strings.HasSuffix(name, "/cmdline")
	if !isCommandLine {
		l.printf("reading %s", name)
	}
}

// Close ends the log. Later lines, such as those of abandoned connection attempts, are dropped.
func (l *traceLog) Close() error {
	l.stopObserving()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.out = nil
	return nil
}

// IsVerbose reports whether the user passed --verbose, which asks for more of the report.
func (app *App) IsVerbose() bool { return app.verbose }

// RegisterVerbosity adds --verbose and --trace to root and all commands below it. The flags are
// not persistent, because the help lists all inherited flags as flags for connecting to a cluster.
func (app *App) RegisterVerbosity(root *cobra.Command) {
	var isTraced bool
	for _, cmd := range append(descendants(root), root) {
		cmd.Flags().BoolVar(&app.verbose, "verbose", false, "show the details that the report omits by default")
		cmd.Flags().BoolVar(&isTraced, "trace", false,
			"print the files read, the network connections and the detected Kafka version to stderr")
	}

	root.PersistentPreRun = func(*cobra.Command, []string) {
		if !isTraced {
			return
		}
		log := &traceLog{out: app.rawErr}
		log.stopObserving = fsx.ObserveReads(log.printRead)
		app.trace = log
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
