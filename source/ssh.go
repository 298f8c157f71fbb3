package source

import (
	"context"
	"errors"
	"sync"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/source/transport"
)

// maxParallelHosts limits the number of ssh processes that run at the same time.
const maxParallelHosts = 32

// A download is the transfer of the archive that "kraftctl backup" prints on one host.
type download struct {
	address  string // ssh://HOST/PATH
	endpoint transport.Endpoint
	spool    *inputfs.Spool // receives the archive
	err      error          // the result of the last attempt
}

// fetchOverSSH runs "kraftctl backup" on the hosts with the given ssh:// addresses, and stores
// each host's archive or error in o.archives. It fails only if an address is invalid or the
// user interrupts it.
func (o *Opener) fetchOverSSH(ctx context.Context, addresses []string) error {
	if len(addresses) == 0 {
		return nil
	}

	var downloads []*download
	for _, address := range addresses {
		endpoint, err := transport.Parse(address)
		if err != nil {
			return err
		}
		spool := inputfs.NewSpool("")
		o.CloseWithScope(spool)
		downloads = append(downloads, &download{address: address, endpoint: endpoint, spool: spool})
	}

	// Without a signal handler, SIGTERM would leave the ssh processes running.
	ctx, stop := o.env.Interruptible(ctx)
	defer stop()

	o.downloadInParallel(ctx, downloads)
	if o.env.Console.IsInteractive() {
		o.retryDeniedLogins(ctx, downloads)
	}
	if ctx.Err() != nil {
		return fault.New(fault.Failure, "", "interrupted while collecting the hosts")
	}

	// Unpacking one archive at a time bounds the memory for decompression.
	for _, d := range downloads {
		if d.err != nil {
			o.archives[d.address] = &openedArchive{err: d.err}
			continue
		}
		o.archives[d.address] = o.unpackCollection(d.spool, d.address, d.endpoint.Machine())
	}
	return nil
}

// downloadInParallel attempts all downloads. It does not let ssh prompt the user, because the
// prompts of several hosts would compete for the terminal.
func (o *Opener) downloadInParallel(ctx context.Context, downloads []*download) {
	options := o.transportOptions()
	slots := make(chan struct{}, maxParallelHosts)
	var group sync.WaitGroup
	for _, d := range downloads {
		group.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			d.err = o.attemptDownload(ctx, d, options)
		})
	}
	group.Wait()
}

// retryDeniedLogins repeats the downloads whose login was denied, one at a time, and lets ssh
// prompt the user.
func (o *Opener) retryDeniedLogins(ctx context.Context, downloads []*download) {
	options := o.transportOptions()
	options.Interactive = true
	for _, d := range downloads {
		failure, ok := errors.AsType[*transport.Error](d.err)
		if ok && failure.Problem == transport.LoginDenied {
			d.err = o.attemptDownload(ctx, d, options)
		}
	}
}

// attemptDownload runs "kraftctl backup" on a host, and replaces the contents of d.spool with
// the output.
func (o *Opener) attemptDownload(ctx context.Context, d *download, options transport.Options) error {
	o.env.Console.LogCommand(d.endpoint.CommandLine(options))
	if err := d.spool.Reset(); err != nil {
		return err
	}
	endStep := o.env.Console.BeginStep("Reading the disks of " + d.endpoint.Machine())
	defer endStep()
	if options.Interactive {
		resume := o.env.Console.PauseProgress() // ssh may prompt on the terminal
		defer resume()
	}
	return transport.Fetch(ctx, d.endpoint, options, d.spool)
}
