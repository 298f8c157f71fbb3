// Package transport runs kraftctl on another machine and returns its output.
//
// [Fetch] starts the user's own ssh, which already handles credentials, host keys and jump hosts.
// [Run] limits the output of a local program, and is also used for kubectl.
package transport

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/release"
)

const (
	// DefaultCommand starts kraftctl on the other machine.
	DefaultCommand = "kraftctl"
	// DefaultTimeout leaves time to transfer a metadata log of several GiB.
	DefaultTimeout = 5 * time.Minute

	// MaxOutput bounds what one machine can send, in bytes, before and after decompression.
	MaxOutput = 64 << 30

	// These limit how much of standard error is kept. The end is kept, because a login banner
	// may precede the error.
	maxStderrBytes = 4 << 10
	maxStderrLines = 5

	// pipeDelay is how long to wait for the output to end after the client has exited. A
	// connection that stays open for reuse (ControlPersist) can hold on to the pipes.
	pipeDelay = 5 * time.Second
)

// Options apply to all endpoints.
type Options struct {
	// Command starts kraftctl on the other machine. It is interpreted by the remote shell.
	Command string
	// Subcommand, if not empty, is run instead of the backup of the endpoint's path. It is not quoted.
	Subcommand string
	// Input is the standard input of the command, or nil.
	Input io.Reader

	Timeout        time.Duration // for the whole transfer
	ConnectTimeout time.Duration // for establishing the connection

	// Interactive lets ssh prompt for passwords and confirmations on the terminal.
	Interactive bool
	// Askpass, if not empty, is the program that gets the prompts for a jump host; see [NewAskpass].
	Askpass string
}

// restrictPrompts keeps ssh away from the terminal unless o.Interactive is true. BatchMode is not
// enough, because ssh does not pass its options to the ssh that it starts for a jump host.
func (o Options) restrictPrompts(ssh *exec.Cmd) {
	if o.Interactive {
		return
	}
	detach(ssh) // SSH_ASKPASS_REQUIRE needs OpenSSH 8.4, and other proxy commands ignore it
	if o.Askpass != "" {
		ssh.Env = append(ssh.Environ(), "SSH_ASKPASS_REQUIRE=force", "SSH_ASKPASS="+o.Askpass)
	}
}

// Output receives the output of kraftctl. Reset discards what an earlier attempt has written.
type Output interface {
	io.Writer
	Reset() error
}

// Problem classifies an [Error].
type Problem string

// The problems that can keep an endpoint from being collected.
const (
	Unreachable  Problem = "unreachable"   // no connection could be established, or it broke
	LoginDenied  Problem = "login-denied"  // the credentials or the host key were rejected
	SudoDenied   Problem = "sudo-denied"   // the login worked, but sudo refused the command
	NotInstalled Problem = "not-installed" // kraftctl is missing or too old on the other machine
	TimedOut     Problem = "timed-out"     // the transfer took longer than [Options.Timeout]
	Failed       Problem = "failed"        // anything else
)

// Error describes why an endpoint could not be collected.
type Error struct {
	Problem Problem
	Message string
	Hint    string
	Output  []string // the last lines of standard error

	// WasDropped is true if a server accepted the connection, and closed it before the login.
	WasDropped bool
	// WasDeniedByJumpHost is true if the login that failed was the one at a jump host.
	WasDeniedByJumpHost bool
}

// Error returns the message, followed by the output in parentheses.
func (e *Error) Error() string {
	if len(e.Output) == 0 {
		return e.Message
	}
	return fmt.Sprintf("%s (%s)", e.Message, strings.Join(e.Output, "; "))
}

// As converts the error to a [fault.Error].
func (e *Error) As(target any) bool { return fault.As(target, fault.Failure, e, e.Hint) }

// Fetch writes the archive of an endpoint, or the output of [Options.Subcommand], to out. The error
// is an [*Error] unless writing to out has failed.
func Fetch(ctx context.Context, endpoint *Endpoint, options Options, out io.Writer) error {
	ctx, cancel := context.WithTimeout(ctx, options.Timeout)
	defer cancel()

	command := "kraftctl " + cmp.Or(options.Subcommand, "backup")
	words := endpoint.CommandLine(options)
	received := &watchedWriter{out: out}
	stderr, err := run(ctx, words, options.Input, received, options.restrictPrompts)
	exit, hasExited := errors.AsType[*exec.ExitError](err)
	switch {
	case err == nil:
		return nil // the archive's checksums show whether it is complete
	case errors.Is(err, errOutput):
		return fmt.Errorf("%s: %w", endpoint.Machine(), err)
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return &Error{
			Problem: TimedOut,
			Message: fmt.Sprintf("%s did not finish '%s' within %s", endpoint.Machine(), command, options.Timeout),
			Hint:    "check the machine for a disk that hangs, or increase --remote-timeout",
		}
	case !hasExited:
		return &Error{
			Problem: Failed,
			Message: fmt.Sprintf("cannot run %s on this machine: %v", words[0], err),
			Hint:    "install " + words[0] + ", or run 'kraftctl backup' on the node and pass the archive",
		}
	}

	explained := endpoint.explainClientError(exit.ExitCode(), stderr)
	if explained == nil {
		explained = explainRemoteError(endpoint.Machine(), command, exit.ExitCode(), stderr)
	}

	// A damaged metadata log is archived as it is. The manifest lists the problems.
	const logIsDamaged = 1 // the exit code of kraftctl backup
	if exit.ExitCode() == logIsDamaged && received.hasOutput && explained.Problem == Failed {
		return nil
	}

	explained.Output = LastLines(stderr)
	return explained
}

// errOutput marks a failure to write the program's output, as opposed to a failure of the
// program.
var errOutput = errors.New("cannot store the output")

// Run runs a local program until it exits or ctx ends, and returns the end of its standard
// error. words has the program and its arguments, and stdin may be nil. The program is stopped
// if it writes more than [MaxOutput], or if writing to out fails.
func Run(ctx context.Context, words []string, stdin io.Reader, out io.Writer) (stderr string, err error) {
	return run(ctx, words, stdin, out, func(*exec.Cmd) {})
}

// run is like [Run], and calls prepare before it starts the program.
func run(
	ctx context.Context, words []string, stdin io.Reader, out io.Writer, prepare func(*exec.Cmd),
) (stderr string, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	stdout := &limitedWriter{out: out, remaining: MaxOutput, stop: cancel}
	errorOutput := &tailWriter{}
	client := exec.CommandContext(ctx, words[0], words[1:]...)
	client.Stdin = stdin
	client.Stdout = stdout
	client.Stderr = errorOutput
	client.WaitDelay = pipeDelay
	prepare(client)

	err = client.Run()
	switch {
	case stdout.err != nil:
		err = fmt.Errorf("%w: %w", errOutput, stdout.err)
	case errors.Is(err, exec.ErrWaitDelay):
		err = nil // the program succeeded, but another process kept its pipes open
	}
	return errorOutput.completeLines(), err
}

// explainRemoteError interprets a failure of the remote shell, sudo or kraftctl.
func explainRemoteError(machine, command string, exitCode int, stderr string) *Error {
	const commandNotFound = 127 // POSIX

	isMissing := exitCode == commandNotFound || containsAny(stderr, "command not found", "Command not found")
	isTooOld := containsAny(stderr, `unknown command "backup"`, "cannot write a backup to standard output")
	sudoRefused := containsAny(stderr,
		"a password is required", "a terminal is required", "must have a tty", "no tty present",
		"not in the sudoers file", "is not allowed to execute", "may not run sudo")

	switch {
	case isMissing:
		return &Error{
			Problem: NotInstalled,
			Message: "kraftctl was not found on " + machine,
			Hint:    "install kraftctl there, or pass its location, as in --remote-command /opt/bin/kraftctl",
		}
	case isTooOld:
		return &Error{
			Problem: NotInstalled,
			Message: fmt.Sprintf("kraftctl on %s is too old to send a backup over SSH", machine),
			Hint:    "install the same kraftctl version there as on this machine",
		}
	case sudoRefused:
		return &Error{
			Problem: SudoDenied,
			Message: fmt.Sprintf("sudo on %s refused to run kraftctl", machine),
			Hint:    "allow the command in sudoers with NOPASSWD, or connect as the user that runs Kafka",
		}
	}

	failure := &Error{
		Problem: Failed,
		Message: fmt.Sprintf("'%s' failed on %s with exit code %d", command, machine, exitCode),
	}
	if strings.Contains(stderr, "permission denied") {
		failure.Hint = "to read the files as the user that runs Kafka, pass --remote-command 'sudo -u kafka kraftctl'"
	}
	return failure
}

func containsAny(text string, phrases ...string) bool {
	for _, phrase := range phrases {
		if strings.Contains(text, phrase) {
			return true
		}
	}
	return false
}

// LastLines returns the last few non-blank lines of a remote command's standard error, without
// the prefix "kraftctl: ". It omits the hints of the remote kraftctl, which assume that the
// user ran that command directly. Secrets are hidden.
func LastLines(stderr string) []string {
	var lines []string
	for line := range strings.Lines(release.HideSecrets(stderr)) {
		line = strings.TrimSpace(line)
		if line != "" && !strings.HasPrefix(line, "hint: ") {
			lines = append(lines, strings.TrimPrefix(line, "kraftctl: "))
		}
	}
	return lines[max(0, len(lines)-maxStderrLines):]
}

// limitedWriter passes a limited number of bytes on to out. It calls stop when out fails or
// the limit is exceeded.
type limitedWriter struct {
	out       io.Writer
	remaining int64 // bytes that may still be written
	stop      func()
	err       error // why stop was called
}

func (w *limitedWriter) Write(data []byte) (int, error) {
	w.remaining -= int64(len(data))
	if w.remaining < 0 {
		w.err = fmt.Errorf("the output exceeds %d GiB", MaxOutput>>30)
	} else {
		_, w.err = w.out.Write(data)
	}

	if w.err != nil {
		w.stop()
		return 0, w.err
	}
	return len(data), nil
}

// watchedWriter records whether anything was written to out.
type watchedWriter struct {
	out       io.Writer
	hasOutput bool
}

func (w *watchedWriter) Write(data []byte) (int, error) {
	w.hasOutput = w.hasOutput || len(data) > 0
	return w.out.Write(data)
}

// tailWriter keeps the last maxStderrBytes that were written to it.
type tailWriter struct {
	tail []byte
}

// completeLines returns the tail without a first line that may have been cut, because a secret
// cannot be recognized without the name that precedes it.
func (w *tailWriter) completeLines() string {
	if len(w.tail) < maxStderrBytes {
		return string(w.tail)
	}
	_, lines, _ := strings.Cut(string(w.tail), "\n")
	return lines
}

func (w *tailWriter) Write(data []byte) (int, error) {
	w.tail = append(w.tail, data...)
	if excess := len(w.tail) - maxStderrBytes; excess > 0 {
		w.tail = bytes.Clone(w.tail[excess:])
	}
	return len(data), nil
}
