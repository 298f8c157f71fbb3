package cli

import (
	"fmt"
	"io"
	"sync"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/whichkafka"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/text"
)

// verboseLog prints the lines of --verbose. It receives only paths, addresses and versions, never the
// contents of files or requests, so it cannot print their secrets.
type verboseLog struct {
	stopObserving func()

	mu  sync.Mutex
	out io.Writer // nil after Close
}

// printf prints one line. It does nothing without --verbose, when the log is nil.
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

// Close ends the log. Connection attempts that were abandoned may still finish afterwards.
func (l *verboseLog) Close() error {
	l.stopObserving()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.out = nil
	return nil
}

// RegisterVerbose adds --verbose to root and all commands below it. It is not a persistent flag,
// because the help lists inherited flags as those for connecting to a cluster.
func (app *App) RegisterVerbose(root *cobra.Command) {
	var enabled bool
	var register func(cmd *cobra.Command)
	register = func(cmd *cobra.Command) {
		cmd.Flags().BoolVar(&enabled, "verbose", false,
			"log the files read, the connections made and the detected Kafka version to stderr")
		for _, sub := range cmd.Commands() {
			register(sub)
		}
	}
	register(root)

	root.PersistentPreRun = func(*cobra.Command, []string) {
		if !enabled {
			return
		}
		log := &verboseLog{out: app.rawErr}
		log.stopObserving = fsx.ObserveReads(func(name string) { log.printf("reading %s", name) })
		app.verbose = log
		app.closeWithScope(log)
	}
}

// logDial logs an attempt to connect to a server at an address.
func (app *App) logDial(server, address string, err error) {
	if address != server {
		server += " at " + address
	}
	if err != nil {
		app.verbose.printf("could not connect to %s (%v)", server, err)
		return
	}
	app.verbose.printf("connected to %s", server)
}

// FindKafkaVersion answers a question about the Kafka version, and logs the source of the answer.
func (app *App) FindKafkaVersion(q whichkafka.Sources) (whichkafka.Result, error) {
	answer, err := q.Find()
	switch {
	case err != nil: // the command reports the error
	case answer.Guess != "":
		app.verbose.printf("the Kafka version was not detected (%s)", answer.Guess)
	default:
		app.verbose.printf("using Kafka version %s from %s", answer.Release, answer.From)
	}
	return answer, err
}
