package cli

import (
	"crypto/rand"
	"io"
	"os"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/internal/inputfs"
)

// App is the environment in which a command runs. Commands use it instead of global
// state, so that a test can run a command without affecting the process.
type App struct {
	In        io.Reader // standard input
	Out       io.Writer // standard output
	Err       io.Writer // standard error
	LookupEnv func(key string) (string, bool)
	Now       func() time.Time
	Rand      io.Reader

	// Executable is the path with which the process was started. If it is a link that
	// replaces one of Kafka's scripts, it locates the jars of that Kafka installation.
	Executable string

	// Width is the column at which text is wrapped. If it is 0, text is wrapped at the width
	// of the terminal, if there is one.
	Width int

	// OwnsProcess allows commands to change process-wide settings so that they do not compete
	// with a Kafka node: the scheduling priority and the garbage collector's limits. The
	// priority cannot be restored, so in-process tests leave the field false.
	OwnsProcess bool

	Output   string    // the value of --output
	Progress *progress // nil unless standard error is a terminal

	remote remoteFlags // the flags for connecting to a running cluster
	hosts  hostFlags   // the flags for reading the disks of other machines

	// closers and archives belong to the current scope; see [App.Scope]. closers is a
	// pointer so that copies of the App within one scope add to the same list.
	closers  *[]io.Closer
	archives map[string]*openedArchive // by path or address

	replicaSpool *inputfs.Spool   // nil unless SpillReplicas was called
	kubernetes   *kubernetesState // created by the outermost scope, and shared by nested ones

	verbose *verboseLog // nil without --verbose

	// rawErr is standard error without the writers that [App.PrintSafely] adds. Those
	// writers are not safe for concurrent use, and they hold back incomplete lines.
	rawErr io.Writer
}

// System returns the App for the current process.
func System() *App {
	app := &App{
		In:         os.Stdin,
		Out:        os.Stdout,
		Err:        os.Stderr,
		LookupEnv:  os.LookupEnv,
		Now:        time.Now,
		Rand:       rand.Reader,
		Executable: os.Args[0],
	}
	app.showProgress()
	return app
}

// Scope returns a copy of app for a command, or for one iteration of a loop in a command.
// Files and connections that are opened through the copy stay open until end is called.
// Port-forwards are shared by nested scopes, and end with the outermost one.
func (app *App) Scope() (scope *App, end func()) {
	scope = new(*app)
	scope.closers = new([]io.Closer)
	scope.archives = map[string]*openedArchive{}

	isOutermost := scope.kubernetes == nil
	if isOutermost {
		scope.kubernetes = &kubernetesState{}
	}

	return scope, func() {
		for _, closer := range slices.Backward(*scope.closers) {
			_ = closer.Close() // nothing was written, so no data can be lost
		}
		if isOutermost {
			scope.kubernetes.closeForwards()
		}
	}
}

// closeWithScope arranges for closer to be closed at the end of the current scope.
func (app *App) closeWithScope(closer io.Closer) {
	*app.closers = append(*app.closers, closer)
}
