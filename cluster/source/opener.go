package source

import (
	"context"
	"io"
	"io/fs"
	"slices"
	"sync"
	"time"

	"github.com/kraftctl/kraftctl/cluster/remote"
	"github.com/kraftctl/kraftctl/internal/fsx"
)

// Env is the environment in which arguments are opened. LookupEnv and Now are required.
type Env struct {
	Stdin     io.Reader // read for the argument "-"
	LookupEnv func(key string) (string, bool)
	Environ   func() []string // like [os.Environ]; required only for an env:// address
	Now       func() time.Time
	Rand      io.Reader // for the names of helper containers

	// Network is nil except in tests; see [remote.Options.Network].
	Network remote.DialFunc

	// Hosts is nil except in tests.
	Hosts remote.HostResolver

	// Console may be nil, in which case nothing is reported, and no helper container is allowed.
	Console Console

	// Interruptible returns a context that is also canceled by Ctrl-C or SIGTERM, so that child
	// processes and temporary pods can be cleaned up. CloseOnSignal closes closer before such a
	// signal ends the process. If they are nil, signals are not handled.
	Interruptible func(parent context.Context) (ctx context.Context, stop context.CancelFunc)
	CloseOnSignal func(closer io.Closer) (stop func())
}

// A Console informs and prompts the user while arguments are being opened.
type Console interface {
	// Note prints a note, and WarnAbout an error that does not end the command.
	Note(message string, details ...string)
	WarnAbout(err error, consequence string)

	// LogCommand and LogDial record a child process and a connection attempt. They may be
	// called concurrently.
	LogCommand(words []string)
	LogDial(server, address string, err error)

	// TrackReads returns a view of fsys through which the progress of reading can be shown.
	TrackReads(fsys fs.FS) fs.FS
	// BeginStep shows what the command is doing, such as "Querying kafka1:9093", until end is
	// called. It may be called concurrently.
	BeginStep(description string) (end func())
	// PauseProgress frees the terminal for a prompt, until resume is called.
	PauseProgress() (resume func())

	// IsInteractive reports whether the user can answer prompts.
	IsInteractive() bool
	// ConfirmHelpers reports whether the user allows the listed changes to a Kubernetes cluster.
	// It stops waiting for an answer when interrupted is closed.
	ConfirmHelpers(interrupted <-chan struct{}, changes []string) bool
	// ConfirmIdentity is like ConfirmHelpers for the use of the Strimzi operator's identity, which
	// is read from the named Secrets.
	ConfirmIdentity(interrupted <-chan struct{}, secrets []string) bool
}

// noConsole is the [Console] of an [Env] that has none.
type noConsole struct{}

func (noConsole) Note(string, ...string)                         {}
func (noConsole) WarnAbout(error, string)                        {}
func (noConsole) LogCommand([]string)                            {}
func (noConsole) LogDial(string, string, error)                  {}
func (noConsole) TrackReads(fsys fs.FS) fs.FS                    { return fsys }
func (noConsole) BeginStep(string) func()                        { return func() {} }
func (noConsole) PauseProgress() func()                          { return func() {} }
func (noConsole) IsInteractive() bool                            { return false }
func (noConsole) ConfirmHelpers(<-chan struct{}, []string) bool  { return false }
func (noConsole) ConfirmIdentity(<-chan struct{}, []string) bool { return false }

// withDefaults returns env with a value for each optional field.
func (env Env) withDefaults() Env {
	if env.Console == nil {
		env.Console = noConsole{}
	}
	if env.Interruptible == nil {
		env.Interruptible = context.WithCancel
	}
	if env.CloseOnSignal == nil {
		env.CloseOnSignal = func(io.Closer) func() { return func() {} }
	}
	return env
}

// An Opener opens arguments, and keeps their files, connections and port-forwards open until its
// scope ends. It fetches each host and unpacks each archive only once. The exported fields hold
// the user's flags, and must be set before the first use.
type Opener struct {
	Connection Connection
	Hosts      Hosts
	Kubernetes *Kubernetes

	env     Env
	session *remote.Session // nil except in the result of WithSession

	downloads        *remote.Downloads        // nil until KeepDownloads is called
	missingSnapshots *remote.MissingSnapshots // shared by all scopes

	streams *fsx.StreamCache // shared by all scopes

	localNode *ConfigFile // the file that findLocalNode has found, or nil

	hasReadEnvironment bool // a configuration was read from an env:// address

	// closers and archives belong to the current scope. closers is a pointer so that copies of
	// the Opener within one scope add to the same list.
	closers  *[]io.Closer
	archives map[string]*openedArchive // by path or address

	filesWithBOM *sync.Map // the names of the files whose byte order mark has been reported
}

// NewOpener returns an Opener for one command. The caller must call end, which closes everything
// that was opened and stops all port-forwards.
func NewOpener(env Env) (opener *Opener, end func()) {
	outer := &Opener{
		Kubernetes:       &Kubernetes{},
		missingSnapshots: &remote.MissingSnapshots{},
		streams:          &fsx.StreamCache{},
		filesWithBOM:     &sync.Map{},
	}
	opener, endScope := outer.Scope(env)
	return opener, func() {
		endScope()
		outer.Kubernetes.closeForwards()
	}
}

// Scope returns a copy of o that runs in env, such as for one iteration of a loop. Files and
// connections that are opened through the copy stay open until end is called. Port-forwards are
// shared by nested scopes, and end with the outermost one.
func (o *Opener) Scope(env Env) (scope *Opener, end func()) {
	scope = new(*o)
	scope.env = env.withDefaults()
	scope.closers = new([]io.Closer)
	scope.archives = map[string]*openedArchive{}

	return scope, func() {
		for _, closer := range slices.Backward(*scope.closers) {
			_ = closer.Close() // nothing was written, so no data can be lost
		}
	}
}

// CloseWithScope arranges for closer to be closed at the end of the current scope.
func (o *Opener) CloseWithScope(closer io.Closer) {
	*o.closers = append(*o.closers, closer)
}
