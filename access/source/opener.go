package source

import (
	"cmp"
	"context"
	"io"
	"io/fs"
	"slices"
	"sync"
	"time"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/fsx"
)

// Env is the environment in which arguments are opened. LookupEnv and Now are required.
type Env struct {
	Stdin     io.Reader // read for the argument "-"
	LookupEnv func(key string) (string, bool)
	Environ   func() []string // like [os.Environ]; required only for an env:// address
	Now       func() time.Time
	Rand      io.Reader // for the names of helper containers

	// Network is nil except in tests; see [kafka.Options.Network].
	Network kafka.DialFunc

	// Hosts is nil except in tests.
	Hosts kafka.HostResolver

	// Console may be nil, in which case nothing is reported, and the user is never prompted.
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
	// Confirm prints an explanation, and reports whether the user agrees to continue. It requires an
	// interactive console, and stops waiting for an answer when interrupted is closed.
	Confirm(interrupted <-chan struct{}, explanation string) bool
}

// noConsole is the [Console] of an [Env] that has none.
type noConsole struct{}

func (noConsole) Note(string, ...string)               {}
func (noConsole) WarnAbout(error, string)              {}
func (noConsole) LogCommand([]string)                  {}
func (noConsole) LogDial(string, string, error)        {}
func (noConsole) TrackReads(fsys fs.FS) fs.FS          { return fsys }
func (noConsole) BeginStep(string) func()              { return func() {} }
func (noConsole) PauseProgress() func()                { return func() {} }
func (noConsole) IsInteractive() bool                  { return false }
func (noConsole) Confirm(<-chan struct{}, string) bool { return false }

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

// Timeouts limit how long a command waits for other machines. Zero selects the default.
type Timeouts struct {
	Connect time.Duration // --timeout: a connection over SSH or to Kafka, or Kafka's response
	Remote  time.Duration // --remote-timeout: reading the disks of one host or pod
}

// An Opener opens paths on this machine, and passes each address to the type for its scheme. It
// keeps files and connections open until its scope ends, and fetches each host and unpacks each
// archive only once. The user's flags must be stored in the exported fields before the first use.
type Opener struct {
	Kafka      *Kafka
	SSH        *SSH
	Kubernetes *Kubernetes
	Timeouts   *Timeouts // shared by the three types above, and by all scopes

	*configReader // shared with Kafka, which reads client files

	env Env

	// closers and archives belong to the current scope. closers is a pointer so that copies of
	// the Opener within one scope add to the same list.
	closers  *[]io.Closer
	archives map[string]*openedArchive // by path or address
}

// NewOpener returns an Opener for one command. The caller must call end, which closes everything
// that was opened and stops all port-forwards.
func NewOpener(env Env) (opener *Opener, end func()) {
	timeouts := &Timeouts{}
	outer := &Opener{
		Kafka:      &Kafka{timeouts: timeouts, missingSnapshots: &kafka.MissingSnapshots{}},
		SSH:        &SSH{timeouts: timeouts},
		Kubernetes: &Kubernetes{timeouts: timeouts, kubernetesState: &kubernetesState{}},
		Timeouts:   timeouts,
		configReader: &configReader{
			streams: &fsx.StreamCache{}, warnedFiles: &sync.Map{}, version: &detectedVersion{},
		},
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
	env = env.withDefaults()
	scope = &Opener{
		Kafka:        new(*o.Kafka),
		SSH:          new(*o.SSH),
		Kubernetes:   new(*o.Kubernetes),
		Timeouts:     o.Timeouts,
		configReader: new(*o.configReader),
		env:          env,
		closers:      new([]io.Closer),
		archives:     map[string]*openedArchive{},
	}
	scope.Kafka.env = env
	scope.Kafka.configs = scope.configReader
	scope.SSH.env = env
	scope.SSH.jumpHosts = map[string]*jumpHost{}
	scope.Kubernetes.env = env
	scope.configReader.env = env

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

// WithSession returns a copy of o whose clients share a [kafka.Session] until the scope ends, or o
// itself if it already has one. The result is meant only for requests that read.
func (o *Opener) WithSession() *Opener {
	if o.Kafka.session != nil {
		return o
	}
	shared := *o
	shared.Kafka = new(*o.Kafka)
	shared.Kafka.session = kafka.NewSession(cmp.Or(o.Timeouts.Connect, kafka.DefaultTimeout), o.env.Now)
	o.CloseWithScope(shared.Kafka.session)
	return &shared
}

// KeepDownloads keeps the metadata logs that are fetched from now on until the scope ends. Reading
// the same leader's log again then fetches only the new records. It is not meant for a command
// that polls, because no record is discarded.
func (o *Opener) KeepDownloads() {
	o.Kafka.downloads = &kafka.Downloads{}
	o.CloseWithScope(o.Kafka.downloads)
}
