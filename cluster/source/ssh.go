package source

import (
	"context"
	"errors"
	"io"
	"strings"
	"sync"

	"github.com/kraftctl/kraftctl/cluster/source/kube"
	"github.com/kraftctl/kraftctl/cluster/source/transport"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/inputfs"
)

// maxParallelHosts limits the number of ssh processes that run at the same time.
const maxParallelHosts = 32

// A HostCall is one run of kraftctl on another host.
type HostCall struct {
	Address string // ssh://HOST/PATH

	// Subcommand and Input are empty for a backup of PATH. Input is called once for each attempt.
	Subcommand string
	Input      func() io.ReadCloser

	Output kube.Output
	Err    error // the result of the last attempt

	endpoint transport.Endpoint
}

// SplitSSH splits an ssh:// address into the part that selects the login, and the path on the host.
func SplitSSH(address string) (login, path string, err error) {
	endpoint, err := transport.Parse(address)
	if err != nil {
		return "", "", err
	}
	return strings.TrimSuffix(address, endpoint.Path()), endpoint.Path(), nil
}

// fetchOverSSH runs "kraftctl backup" on the hosts with the given ssh:// addresses, and stores
// each host's archive or error in o.archives. It fails only if an address is invalid or the
// user interrupts it.
func (o *Opener) fetchOverSSH(ctx context.Context, addresses []string) error {
	calls := make([]*HostCall, len(addresses))
	spools := make([]*inputfs.Spool, len(addresses))
	for i, address := range addresses {
		spools[i] = inputfs.NewSpool("")
		o.CloseWithScope(spools[i])
		calls[i] = &HostCall{Address: address, Output: spools[i]}
	}
	if err := o.RunOnHosts(ctx, calls); err != nil {
		return err
	}

	// Unpacking one archive at a time bounds the memory for decompression.
	for i, call := range calls {
		if call.Err != nil {
			o.archives[call.Address] = &openedArchive{err: call.Err}
			continue
		}
		o.archives[call.Address] = o.unpackCollection(spools[i], call.Address, call.endpoint.Machine())
	}
	return nil
}

// RunOnHosts runs calls over SSH, and sets their results. It fails only if an address is invalid or
// the user interrupts it.
func (o *Opener) RunOnHosts(ctx context.Context, calls []*HostCall) (err error) {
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
	ctx, stop := o.env.Interruptible(ctx)
	defer stop()

	o.callInParallel(ctx, calls)
	if o.env.Console.IsInteractive() {
		o.retryDeniedLogins(ctx, calls)
	}
	if ctx.Err() != nil {
		return fault.New(fault.Failure, "", "interrupted while accessing the hosts")
	}
	return nil
}

// callInParallel attempts all calls. It does not let ssh prompt the user, because the
// prompts of several hosts would compete for the terminal.
func (o *Opener) callInParallel(ctx context.Context, calls []*HostCall) {
	options := o.transportOptions()
	slots := make(chan struct{}, maxParallelHosts)
	var group sync.WaitGroup
	for _, call := range calls {
		group.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			call.Err = o.attemptCall(ctx, call, options)
		})
	}
	group.Wait()
}

// retryDeniedLogins repeats the calls whose login was denied, one at a time, and lets ssh
// prompt the user.
func (o *Opener) retryDeniedLogins(ctx context.Context, calls []*HostCall) {
	options := o.transportOptions()
	options.Interactive = true
	for _, call := range calls {
		failure, ok := errors.AsType[*transport.Error](call.Err)
		if ok && failure.Problem == transport.LoginDenied {
			call.Err = o.attemptCall(ctx, call, options)
		}
	}
}

// attemptCall runs kraftctl on a host, and replaces the contents of call.Output with
// the output.
func (o *Opener) attemptCall(ctx context.Context, call *HostCall, options transport.Options) error {
	options.Subcommand = call.Subcommand
	if call.Input != nil {
		input := call.Input()
		defer input.Close()
		options.Input = input
	}

	o.env.Console.LogCommand(call.endpoint.CommandLine(options))
	if err := call.Output.Reset(); err != nil {
		return err
	}
	endStep := o.env.Console.BeginStep("Accessing the disks of " + call.endpoint.Machine())
	defer endStep()
	if options.Interactive {
		resume := o.env.Console.PauseProgress() // ssh may prompt on the terminal
		defer resume()
	}
	return transport.Fetch(ctx, call.endpoint, options, call.Output)
}
