// This file manages "kubectl port-forward" processes, which behave as follows (observed with
// version 1.34):
//
//   - kubectl prints its local port and accepts connections even if nothing listens in the pod.
//   - If the pod refuses a connection, kubectl logs that, closes the local connection and exits.
//   - After the pod has been deleted, kubectl may keep running until the next connection fails.
//
// So if a connection is closed before the server has sent a byte, the cause must be taken
// from kubectl's standard error.

package kube

import (
	"context"
	"errors"
	"maps"
	"os/exec"
	"regexp"
	"runtime"
	"strconv"
	"sync"
	"time"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/text"
)

const (
	// reportDelay is how long kubectl's report of an error may lag behind the closed connection.
	reportDelay = 500 * time.Millisecond

	// podLookupTimeout bounds the request that distinguishes a stopped pod from a broken tunnel.
	podLookupTimeout = 3 * time.Second

	// maxForwards bounds the kubectl processes that run at once. It leaves room for the controllers and
	// for the requests in progress, in addition to the idle connections of a session.
	maxForwards = kafka.MaxTunneledServers + 16

	// maxForwardOutput is the number of bytes that are kept from the end of kubectl's output.
	maxForwardOutput = 8 << 10
)

// These patterns match the output of kubectl port-forward.
var (
	forwardStarted = text.LazyRegexp(`Forwarding from (127\.0\.0\.1:\d+) `)
	forwardFailed  = text.LazyRegexp(`an error occurred forwarding.*\n`)
	portRefused    = text.LazyRegexp(`an error occurred forwarding.*[Cc]onnection refused`)
	podNotFound    = text.LazyRegexp(`\(NotFound\): pods `)
	podNotRunning  = text.LazyRegexp(`because pod is not running`)
)

// Forwarder keeps one "kubectl port-forward" process for each port that is in use, and
// replaces a process that has ended. At maxForwards, it stops an unused process before it starts
// another. It is safe for concurrent use.
type Forwarder struct {
	client    *Client
	ctx       context.Context // ends all processes
	cancel    context.CancelFunc
	processes sync.WaitGroup

	mu       sync.Mutex // guards the following fields, and those of the forwards that say so
	forwards map[podPort]*forward
	releases int           // counts the calls of release
	released chan struct{} // closed and replaced by each call of release
}

// podPort is the destination of a port-forward.
type podPort struct {
	namespace string
	pod       string
	port      int
}

// forward is one kubectl process.
type forward struct {
	stop context.CancelFunc

	// These fields are guarded by Forwarder.mu.
	users   int // the callers of open that have not called release
	lastUse int // Forwarder.releases after the latest release of this forward

	listening chan struct{} // closed when kubectl accepts connections
	address   string        // the local HOST:PORT; set before listening is closed

	broken chan struct{} // closed as soon as the process is unusable

	ended   chan struct{}      // closed when the process has exited and the cause is known
	failure *kafka.TunnelError // set before ended is closed
}

// isBroken reports, without waiting, whether the process has become unusable.
func (f *forward) isBroken() bool {
	select {
	case <-f.broken:
		return true
	default:
		return false
	}
}

// awaitFailure waits up to reportDelay for the forward to break, and returns the cause.
// It returns fallback if the forward is still usable.
func (f *forward) awaitFailure(fallback error) error {
	select {
	case <-f.broken:
		<-f.ended
		return f.failure
	case <-time.After(reportDelay):
		return fallback
	}
}

// NewForwarder returns a forwarder that has no processes yet. The caller must close it.
func (c *Client) NewForwarder() *Forwarder {
	ctx, cancel := context.WithCancel(context.Background())
	return &Forwarder{
		client: c, ctx: ctx, cancel: cancel, forwards: map[podPort]*forward{}, released: make(chan struct{}),
	}
}

// Close stops all kubectl processes and waits for them to exit.
func (f *Forwarder) Close() error {
	// The lock keeps findOrStart from adding a process after Wait has begun.
	f.mu.Lock()
	f.cancel()
	f.mu.Unlock()

	f.processes.Wait()
	return nil
}

// open returns a forward that is listening, which the caller must release. Unless ctx was canceled,
// the error is a [*kafka.TunnelError].
func (f *Forwarder) open(ctx context.Context, target podPort) (*forward, error) {
	current, released, err := f.findOrStart(target)
	for current == nil {
		if err != nil {
			return nil, err
		}
		select {
		case <-released:
			current, released, err = f.findOrStart(target)
		case <-ctx.Done():
			return nil, lateForwardError(ctx, target)
		}
	}

	select {
	case <-current.listening:
		return current, nil
	case <-current.ended:
		err = current.failure
	case <-ctx.Done():
		err = lateForwardError(ctx, target)
	}
	f.release(current)
	return nil, err
}

// lateForwardError returns the error for a forward that was not listening when ctx ended.
func lateForwardError(ctx context.Context, target podPort) error {
	if errors.Is(context.Cause(ctx), context.Canceled) {
		return context.Canceled
	}
	late := fault.New(fault.Failure, "check the connection to Kubernetes, or "+kafka.TimeoutHint,
		"'kubectl port-forward' to pod %s did not start in time", target.pod)
	return &kafka.TunnelError{Reason: late.Recommending(kafka.TimeoutFlag)}
}

// release undoes open. The process keeps running until another forward needs its place.
func (f *Forwarder) release(current *forward) {
	f.mu.Lock()
	defer f.mu.Unlock()

	current.users--
	f.releases++
	current.lastUse = f.releases
	close(f.released)
	f.released = make(chan struct{})
}

// findOrStart returns the usable forward to target, and starts kubectl if there is none. The
// forward may not be listening yet. If all of maxForwards are in use, findOrStart instead returns a
// channel that is closed when another attempt is worthwhile.
func (f *Forwarder) findOrStart(target podPort) (current *forward, released <-chan struct{}, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()

	maps.DeleteFunc(f.forwards, func(_ podPort, existing *forward) bool { return existing.isBroken() })

	if f.ctx.Err() != nil {
		return nil, nil, tunnelFailure("", "the port-forward to pod %s was interrupted", target.pod)
	}
	if existing := f.forwards[target]; existing != nil {
		existing.users++
		return existing, nil, nil
	}
	if len(f.forwards) >= maxForwards && !f.stopUnused() {
		return nil, f.released, nil
	}

	ctx, stop := context.WithCancel(f.ctx)
	started := &forward{
		stop:      stop,
		users:     1,
		listening: make(chan struct{}),
		broken:    make(chan struct{}),
		ended:     make(chan struct{}),
	}
	f.forwards[target] = started
	f.processes.Go(func() { f.run(ctx, started, target) })
	return started, nil, nil
}

// stopUnused stops the forward that has been unused for the longest time, and reports whether there
// was one. It requires f.mu.
func (f *Forwarder) stopUnused() bool {
	var oldest *forward
	var oldestTarget podPort
	for target, candidate := range f.forwards {
		if candidate.users == 0 && (oldest == nil || candidate.lastUse < oldest.lastUse) {
			oldest = candidate
			oldestTarget = target
		}
	}
	if oldest == nil {
		return false
	}
	oldest.stop()
	delete(f.forwards, oldestTarget)
	return true
}

// run runs kubectl until it fails or ctx ends. It reports the progress through the channels of current.
func (f *Forwarder) run(ctx context.Context, current *forward, target podPort) {
	// On Linux, endWithParent ties the process to the thread that started it, so that
	// thread must stay alive while kubectl runs.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	defer current.stop()
	processCtx, kill := context.WithCancel(ctx)
	defer kill()
	markBroken := sync.OnceFunc(func() { close(current.broken) })

	stdout := &outputWatcher{
		pattern: forwardStarted(),
		onMatch: func(match []string) {
			current.address = match[1]
			close(current.listening)
		},
	}
	stderr := &outputWatcher{
		pattern: forwardFailed(),
		onMatch: func([]string) {
			markBroken()
			kill() // not every version of kubectl exits by itself
		},
	}

	process := f.client.portForwardCommand(processCtx, target)
	process.Stdout = stdout
	process.Stderr = stderr
	err := process.Run()
	markBroken()

	switch {
	case ctx.Err() != nil:
		current.failure = tunnelFailure("", "the port-forward to pod %s was interrupted", target.pod)
	case process.ProcessState == nil:
		current.failure = tunnelFailure("", "cannot run kubectl: %w", err)
	default:
		current.failure = f.explainExit(target, stderr.tail, stdout.hasMatched)
	}
	close(current.ended)
}

// portForwardCommand returns the command that forwards a free local port to target, and
// reports the command to c.OnRun.
func (c *Client) portForwardCommand(ctx context.Context, target podPort) *exec.Cmd {
	words := c.commandLine(target.namespace,
		"port-forward", "--address=127.0.0.1", "pod/"+target.pod, ":"+strconv.Itoa(target.port))
	if c.OnRun != nil {
		c.OnRun(words)
	}

	process := exec.CommandContext(ctx, words[0], words[1:]...)
	process.SysProcAttr = endWithParent()
	process.WaitDelay = reportDelay
	return process
}

// explainExit returns why kubectl has exited. The result's ServerIsDown is true if the cause
// is the pod, and false if it is the tunnel. wasListening is true if kubectl had opened its
// local port.
func (f *Forwarder) explainExit(target podPort, stderr string, wasListening bool) *kafka.TunnelError {
	serverDown := func(format string, args ...any) *kafka.TunnelError {
		hint := "check the pods with '" + f.client.ShellCommand(target.namespace, "get", "pods").String() + "'"
		return &kafka.TunnelError{Reason: fault.New(fault.Failure, hint, format, args...), ServerIsDown: true}
	}
	reported := &commandError{client: f.client, verb: "port-forward", namespace: target.namespace, stderr: stderr}

	switch {
	case portRefused().MatchString(stderr):
		return serverDown("pod %s refused the connection on port %d", target.pod, target.port)
	case podNotFound().MatchString(stderr):
		return serverDown("pod %s does not exist", target.pod)
	case podNotRunning().MatchString(stderr):
		return serverDown("pod %s is not running", target.pod)
	case !isDenied(reported) && f.isStopped(target):
		// Each container runtime has its own messages for a pod that is going away.
		return serverDown("pod %s is not running", target.pod)
	case wasListening:
		failure := tunnelFailure(
			"check the connection to Kubernetes; if the listener requires TLS, pass --command-config",
			"the port-forward to pod %s was closed", target.pod)
		failure.IsStale = true
		return failure
	default:
		message, hint, kind := reported.explainFully()
		if hint == "" {
			hint = "test the port-forward without kraftctl: " + f.client.ShellCommand(target.namespace,
				"port-forward", "pod/"+target.pod, ":"+strconv.Itoa(target.port)).String()
		}
		reason := fault.New(kind, hint, "cannot open a port-forward to pod %s: %s", target.pod, message)
		return &kafka.TunnelError{Reason: reason}
	}
}

// isStopped reports whether the API server confirms that a pod is not running Kafka. It
// returns false if the state of the pod cannot be read.
func (f *Forwarder) isStopped(target podPort) bool {
	ctx, cancel := context.WithTimeout(f.ctx, podLookupTimeout)
	defer cancel()

	p, err := getOne[pod](ctx, f.client, target.namespace, "pods", target.pod)
	if err != nil {
		return false
	}
	if p == nil {
		return true
	}

	member, err := newMember(p)
	if err != nil {
		return false
	}
	return !member.IsKafkaRunning() || member.IsTerminating()
}

// tunnelFailure returns an error of the port-forward itself, which does not imply that the
// server is down. hint may be empty.
func tunnelFailure(hint, format string, args ...any) *kafka.TunnelError {
	return &kafka.TunnelError{Reason: fault.New(fault.Failure, hint, format, args...)}
}

// outputWatcher keeps the end of a process's output, and calls onMatch with the submatches
// of the first match of pattern.
type outputWatcher struct {
	pattern *regexp.Regexp
	onMatch func(match []string)

	tail       string // the last maxForwardOutput bytes
	hasMatched bool
}

func (w *outputWatcher) Write(data []byte) (int, error) {
	w.tail += string(data)
	if !w.hasMatched {
		if match := w.pattern.FindStringSubmatch(w.tail); match != nil {
			w.hasMatched = true
			w.onMatch(match)
		}
	}
	if excess := len(w.tail) - maxForwardOutput; excess > 0 {
		w.tail = w.tail[excess:]
	}
	return len(data), nil
}
