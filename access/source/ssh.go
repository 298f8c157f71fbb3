package source

import (
	"cmp"
	"context"
	"io"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/source/transport"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// maxParallelHosts limits the number of ssh processes that run at the same time. All of them may
// log in to one jump host, and by default sshd starts to drop connections while 10 others are
// logging in (MaxStartups in sshd_config).
const maxParallelHosts = 8

// timeToAnswer extends the timeouts of a login that may prompt, because ConnectTimeout includes the
// whole login at a jump host. By default, sshd waits as long (LoginGraceTime in sshd_config).
const timeToAnswer = 2 * time.Minute

// remoteCommandVariable is the environment variable with the default of --remote-command.
const remoteCommandVariable = "KRAFTCTL_REMOTE_COMMAND"

// SSH runs kraftctl on the hosts of ssh:// addresses.
type SSH struct {
	Command string // --remote-command

	env       Env
	timeouts  *Timeouts
	jumpHosts map[string]*jumpHost // by the result of [transport.Endpoint.FindProxy]
}

// InheritedFlags returns the flags to append to a command that kraftctl suggests to the
// user. If KRAFTCTL_REMOTE_COMMAND is in effect, the result passes its value as a flag, because
// the variable may have been set for only the current command.
func (s *SSH) InheritedFlags() []string {
	command, _ := s.env.LookupEnv(remoteCommandVariable)
	if s.Command != "" || command == "" {
		return nil
	}
	return []string{"--remote-command", command}
}

// transportOptions returns the options for running kraftctl over SSH. Flags take precedence
// over the environment.
func (s *SSH) transportOptions() transport.Options {
	fromEnvironment, _ := s.env.LookupEnv(remoteCommandVariable)
	return transport.Options{
		Command:        cmp.Or(s.Command, fromEnvironment, transport.DefaultCommand),
		Timeout:        cmp.Or(s.timeouts.Remote, transport.DefaultTimeout),
		ConnectTimeout: cmp.Or(s.timeouts.Connect, kafka.DefaultTimeout),
	}
}

// A HostCall is one run of kraftctl on another host.
type HostCall struct {
	Address string // ssh://HOST/PATH

	// Subcommand and Input are empty for a backup of PATH. Input is called once for each attempt.
	Subcommand string
	Input      func() io.ReadCloser

	Output transport.Output
	Err    error // the result of the last attempt

	endpoint *transport.Endpoint
	jumpHost *jumpHost // nil for a direct connection
}

// SplitSSH splits an ssh:// address into the part that selects the login, and the path on the host.
func SplitSSH(address string) (login, path string, err error) {
	endpoint, err := transport.Parse(address)
	if err != nil {
		return "", "", err
	}
	return strings.TrimSuffix(address, endpoint.Path()), endpoint.Path(), nil
}

// fetch runs "kraftctl backup" on the hosts of downloads, and sets their results. It fails only if
// an address is invalid or the user interrupts it.
func (s *SSH) fetch(ctx context.Context, downloads []*download) error {
	calls := make([]*HostCall, len(downloads))
	for i, d := range downloads {
		calls[i] = &HostCall{Address: d.address, Output: d.spool}
	}
	if err := s.RunOnHosts(ctx, calls); err != nil {
		return err
	}

	for i, d := range downloads {
		d.machine = calls[i].endpoint.Machine()
		d.err = calls[i].Err
	}
	return nil
}

// RunOnHosts runs calls over SSH, and sets their results. It fails only if an address is invalid or
// the user interrupts it.
func (s *SSH) RunOnHosts(ctx context.Context, calls []*HostCall) (err error) {
	if len(calls) == 0 {
		return nil
	}
	for _, call := range calls {
		call.endpoint, err = transport.Parse(call.Address)
		if err != nil {
			return err
		}
	}

	// Without a signal handler, SIGTERM would leave the ssh processes running.
	ctx, stop := s.env.Interruptible(ctx)
	defer stop()

	// Without a terminal, the user's own program can answer the prompts of a jump host.
	options := s.transportOptions()
	if ownAskpass, _ := s.env.LookupEnv("SSH_ASKPASS"); ownAskpass == "" || s.env.Console.IsInteractive() {
		askpass, remove := transport.NewAskpass()
		defer remove()
		options.Askpass = askpass
	}

	s.findJumpHosts(ctx, calls, options)
	s.callInParallel(ctx, calls, options)
	s.retryDroppedLogins(ctx, calls, options)
	if s.env.Console.IsInteractive() {
		s.retryDeniedLogins(ctx, calls)
	}
	if ctx.Err() != nil {
		return fault.New(fault.Failure, "", "interrupted while accessing the hosts")
	}
	return nil
}

// findJumpHosts sets the jump host of each call. If ssh cannot print its configuration, all calls are
// assumed to share one.
func (s *SSH) findJumpHosts(ctx context.Context, calls []*HostCall, options transport.Options) {
	const unknownProxy = "unknown"

	var err error
	for _, call := range calls {
		var proxy string
		if err == nil {
			proxy, err = call.endpoint.FindProxy(ctx, options)
		}
		if err != nil {
			proxy = unknownProxy
		}

		if proxy != "" && s.jumpHosts[proxy] == nil {
			s.jumpHosts[proxy] = &jumpHost{}
		}
		call.jumpHost = s.jumpHosts[proxy]
	}
}

// callInParallel attempts all calls whose jump host has not denied a login. It does not let ssh
// prompt the user, because the prompts of several hosts would compete for the terminal.
func (s *SSH) callInParallel(ctx context.Context, calls []*HostCall, options transport.Options) {
	canPrompt := s.env.Console.IsInteractive()
	sliceutil.ForEachConcurrently(calls, maxParallelHosts, func(_ int, call *HostCall) {
		call.Err = call.endpoint.SkippedError()
		call.jumpHost.loginWithoutPrompt(options.ConnectTimeout, canPrompt, func() error {
			call.Err = s.attemptCall(ctx, call, options)
			return call.Err
		})
	})
}

// retryDroppedLogins repeats the calls that sshd has dropped before the login, one at a time. A
// jump host may have a lower limit than the default, or share it with other users. Nothing has run
// on the host, so even a call that writes can be repeated.
func (s *SSH) retryDroppedLogins(ctx context.Context, calls []*HostCall, options transport.Options) {
	for _, call := range calls {
		if wasDropped(call.Err) && !call.jumpHost.isClosed() {
			call.Err = s.attemptCall(ctx, call, options)
		}
	}
}

// retryDeniedLogins repeats the calls whose login was denied or skipped, one at a time, and lets ssh
// prompt the user.
func (s *SSH) retryDeniedLogins(ctx context.Context, calls []*HostCall) {
	options := s.transportOptions()
	options.Interactive = true
	options.ConnectTimeout += timeToAnswer
	options.Timeout += timeToAnswer

	for _, call := range calls {
		mayNeedPrompt := wasDenied(call.Err) || wasDropped(call.Err) && call.jumpHost.isClosed()
		if mayNeedPrompt && ctx.Err() == nil {
			call.jumpHost.loginWithPrompt(func() error {
				call.Err = s.attemptCall(ctx, call, options)
				return call.Err
			})
		}
	}
}

// attemptCall runs kraftctl on a host, and replaces the contents of call.Output with
// the output.
func (s *SSH) attemptCall(ctx context.Context, call *HostCall, options transport.Options) error {
	options.Subcommand = call.Subcommand
	if call.Input != nil {
		input := call.Input()
		defer input.Close()
		options.Input = input
	}

	s.env.Console.LogCommand(call.endpoint.CommandLine(options))
	if err := call.Output.Reset(); err != nil {
		return err
	}
	endStep := s.env.Console.BeginStep("Accessing the disks of " + call.endpoint.Machine())
	defer endStep()
	if options.Interactive {
		resume := s.env.Console.PauseProgress() // ssh may prompt on the terminal
		defer resume()
	}
	return transport.Fetch(ctx, call.endpoint, options, call.Output)
}

// SSHLogin returns the ssh command, without a remote command, for the host of an ssh:// address. It
// returns nil for any other address.
func SSHLogin(address string) []string {
	endpoint, err := transport.Parse(address)
	if err != nil {
		return nil
	}
	return endpoint.Login()
}
