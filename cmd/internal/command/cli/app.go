package cli

import (
	"crypto/rand"
	"io"
	"os"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/internal/source"
)

// App is the environment in which a command runs. Commands use it instead of global
// state, so that a test can run a command without affecting the process.
type App struct {
	In        io.Reader
	Out       io.Writer
	Err       io.Writer
	LookupEnv func(key string) (string, bool)
	Now       func() time.Time
	Rand      io.Reader

	// Executable is the path with which the process was started. A drop-in link uses it to
	// find the jars of the Kafka installation that contains the link.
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

	remote   remoteFlags
	hosts    hostFlags
	opened   *[]io.Closer              // closed at the end of the scope
	archives map[string]*openedArchive // by path or address

	replicaSpool *source.Spool // nil unless SpillReplicas was called
	kubernetes   *kubernetesState

	verbose *verboseLog // nil without --verbose
	rawErr  io.Writer   // Err without the wrapping of PrintSafely, which is not safe for concurrent use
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
	scope.opened = new([]io.Closer)
	scope.archives = map[string]*openedArchive{}

	isOutermost := scope.kubernetes == nil
	if isOutermost {
		scope.kubernetes = &kubernetesState{}
	}

	return scope, func() {
		for _, closer := range slices.Backward(*scope.opened) {
			_ = closer.Close() // nothing was written, so no data can be lost
		}
		if isOutermost {
			scope.kubernetes.closeForwards()
		}
	}
}

// closeWithScope arranges for closer to be closed at the end of the current scope.
func (app *App) closeWithScope(closer io.Closer) {
	*app.opened = append(*app.opened, closer)
}
