package source

import (
	"cmp"
	"context"
	"errors"
	"io"
	"strings"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/source/transport"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// maxParallelHosts limits the number of ssh processes that run at the same time. All of them may
// log in to one jump host, and by default sshd starts to drop connections while 10 others are
// logging in (MaxStartups in sshd_config).
const maxParallelHosts = 8

// remoteCommandVariable is the environment variable with the default of --remote-command.
const remoteCommandVariable = "KRAFTCTL_REMOTE_COMMAND"

// SSH runs kraftctl on the hosts of ssh:// addresses.
type SSH struct {
	Command string // --remote-command

	env      Env
	timeouts *Timeouts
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

	s.callInParallel(ctx, calls)
	s.retryDroppedLogins(ctx, calls)
	if s.env.Console.IsInteractive() {
		s.retryDeniedLogins(ctx, calls)
	}
	if ctx.Err() != nil {
		return fault.New(fault.Failure, "", "interrupted while accessing the hosts")
	}
	return nil
}

// callInParallel attempts all calls. It does not let ssh prompt the user, because the
// prompts of several hosts would compete for the terminal.
func (s *SSH) callInParallel(ctx context.Context, calls []*HostCall) {
	options := s.transportOptions()
	sliceutil.ForEachConcurrently(calls, maxParallelHosts, func(_ int, call *HostCall) {
		call.Err = s.attemptCall(ctx, call, options)
	})
}

// retryDroppedLogins repeats the calls that sshd has dropped before the login, one at a time. A
// jump host may have a lower limit than the default, or share it with other users. Nothing has run
// on the host, so even a call that writes can be repeated.
func (s *SSH) retryDroppedLogins(ctx context.Context, calls []*HostCall) {
	options := s.transportOptions()
	for _, call := range calls {
		failure, ok := errors.AsType[*transport.Error](call.Err)
		if ok && failure.WasDropped {
			call.Err = s.attemptCall(ctx, call, options)
		}
	}
}

// retryDeniedLogins repeats the calls whose login was denied, one at a time, and lets ssh
// prompt the user.
func (s *SSH) retryDeniedLogins(ctx context.Context, calls []*HostCall) {
	options := s.transportOptions()
	options.Interactive = true
	for _, call := range calls {
		failure, ok := errors.AsType[*transport.Error](call.Err)
		if ok && failure.Problem == transport.LoginDenied {
			call.Err = s.attemptCall(ctx, call, options)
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
