package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/cmd/internal/kube"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/cmd/internal/transport"
	"github.com/kraftctl/kraftctl/cmd/internal/whichkafka"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/remote"
	"github.com/kraftctl/kraftctl/rescue/archive"
	"github.com/kraftctl/kraftctl/rescue/collection"
)

// This file reads nodes on other machines. It runs kraftctl collect on each machine and opens
// the resulting archive, which is called a collection, like a local one.

const (
	// remoteCommandVariable provides the default of --remote-command.
	remoteCommandVariable = "KRAFTCTL_REMOTE_COMMAND"

	// maxParallelHosts keeps a large cluster from exhausting this machine's processes.
	maxParallelHosts = 32

	// maxRemoteFiles bounds the memory for the list of files that a host sends.
	maxRemoteFiles = 100_000
)

// hostFlags holds the flags that control how to run kraftctl on other machines.
type hostFlags struct {
	command string
	timeout time.Duration
}

// openedArchive is an archive that was opened or fetched, or the error of fetching it. It is
// kept until the end of the [App.Scope], so that a command sees one state of each node.
type openedArchive struct {
	src        *source.Source
	collection *collection.Collection // nil for any other kind of archive
	err        error
}

// RegisterHosts adds the flags for reading the disks of other hosts and the volumes of pods.
func (app *App) RegisterHosts(flags *pflag.FlagSet) {
	app.RegisterKubernetes(flags)
	app.registerHelpers(flags)
	flags.StringVar(&app.hosts.command, "remote-command", "",
		"`command` that starts kraftctl on ssh:// hosts, such as 'sudo -u kafka kraftctl' (default: kraftctl)")
	flags.DurationVar(&app.hosts.timeout, "remote-timeout", transport.DefaultTimeout,
		"maximum time to read the disks of one host or pod")
}

// IsHost reports whether an argument is a path on another machine, such as ssh://HOST/PATH, or
// the volumes of a pod.
func IsHost(argument string) bool {
	return transport.IsAddress(argument) || kube.IsPodAddress(argument)
}

// InheritedHostFlags returns the flags that make a printed command independent of the
// environment, in which a variable may have been set for only one command. The result is
// empty or starts with a space.
func (app *App) InheritedHostFlags() string {
	command, _ := app.LookupEnv(remoteCommandVariable)
	if app.hosts.command != "" || command == "" {
		return ""
	}
	return " --remote-command " + text.ShellQuote(command)
}

func (app *App) transportOptions() transport.Options {
	fromEnvironment, _ := app.LookupEnv(remoteCommandVariable)
	return transport.Options{
		Command:        cmp.Or(app.hosts.command, fromEnvironment, transport.DefaultCommand),
		Timeout:        cmp.Or(app.hosts.timeout, transport.DefaultTimeout),
		ConnectTimeout: cmp.Or(app.remote.timeout, remote.DefaultTimeout),
	}
}

// download is the transfer of one host's archive.
type download struct {
	address  string
	machine  string             // for messages, such as "host kafka1"
	endpoint transport.Endpoint // nil for a pod
	spool    *source.Spool
	err      error
}

// FetchHosts collects the arguments that are on other machines, in parallel. It fails only
// if an address is invalid. [App.HostError] reports the result for each host.
func (app *App) FetchHosts(arguments []string) error {
	var hosts, pods []string
	for _, argument := range arguments {
		address, _ := SplitPoint(argument)
		isKnown := app.archives[address] != nil || slices.Contains(hosts, address) || slices.Contains(pods, address)
		if !IsHost(address) || isKnown {
			continue
		}
		if kube.IsAddress(address) {
			pods = append(pods, address)
		} else {
			hosts = append(hosts, address)
		}
	}

	if err := app.fetchOverSSH(hosts); err != nil || len(pods) == 0 {
		return err
	}
	return app.fetchPods(pods)
}

// fetchOverSSH is [App.FetchHosts] for ssh:// addresses.
func (app *App) fetchOverSSH(addresses []string) error {
	var downloads []*download
	for _, address := range addresses {
		endpoint, err := transport.Parse(address)
		if err != nil {
			return err
		}
		downloads = append(downloads, &download{address: address, machine: endpoint.Machine(), endpoint: endpoint})
	}
	if len(downloads) == 0 {
		return nil
	}

	// Without the handler, SIGTERM would leave the ssh processes running.
	ctx, stop := Interruptible()
	defer stop()

	options := app.transportOptions()
	slots := make(chan struct{}, maxParallelHosts)
	var group sync.WaitGroup
	for _, d := range downloads {
		d.spool = source.NewSpool("")
		app.closeWithScope(d.spool)
		group.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			app.download(ctx, d, options)
		})
	}
	group.Wait()

	// Prompts of several hosts would compete for the terminal, so the hosts that need one
	// are tried again one at a time.
	options.Interactive = app.isInteractive()
	for _, d := range downloads {
		failure, isExplained := errors.AsType[*transport.Error](d.err)
		if options.Interactive && isExplained && failure.Problem == transport.LoginDenied {
			app.download(ctx, d, options)
		}
	}
	if ctx.Err() != nil {
		return fault.New(fault.Failure, "", "interrupted while collecting the hosts")
	}

	// Unpacking one archive at a time bounds the memory for decompression.
	for _, d := range downloads {
		app.archives[d.address] = app.unpack(d)
	}
	return nil
}

// download runs kraftctl collect on a host, and stores the output in d.spool and any error
// in d.err. It discards the output of an earlier attempt.
func (app *App) download(ctx context.Context, d *download, options transport.Options) {
	app.logCommand(d.endpoint.CommandLine(options))
	if err := d.spool.Reset(); err != nil {
		d.err = err
		return
	}
	if options.Interactive {
		defer app.Progress.Pause()() // ssh may prompt on the terminal
	}
	d.err = transport.Fetch(ctx, d.endpoint, options, d.spool)
}

// isInteractive reports whether the user can answer prompts on a terminal.
func (app *App) isInteractive() bool {
	in, isFile := app.In.(io.Writer)
	return isFile && output.IsTerminal(in) && output.IsTerminal(app.rawErr)
}

// unpack opens and verifies the archive that d has received.
func (app *App) unpack(d *download) *openedArchive {
	if d.err != nil {
		return &openedArchive{err: d.err}
	}

	limits := source.Options{MaxUnpacked: transport.MaxOutput, MaxEntries: maxRemoteFiles}
	src, err := source.ReadSpool(d.spool, d.address, limits)
	if err != nil {
		return &openedArchive{err: err}
	}
	app.closeWithScope(src)

	opened := app.verifyArchive(src)
	if opened.err == nil && opened.collection == nil {
		opened.err = fault.New(fault.Failure,
			"make sure that the remote user's shell startup files, such as .bashrc, do not print anything",
			"the output of %s is not an archive of 'kraftctl collect'", d.machine)
	}
	return opened
}

// verifyArchive checks a source that has a manifest, and reads its facts if it has any.
func (app *App) verifyArchive(src *source.Source) *openedArchive {
	opened := &openedArchive{src: src}
	if src.Root == nil {
		return opened
	}
	if _, err := fs.Stat(src.Root, archive.ManifestName); err != nil {
		return opened
	}

	manifest, err := archive.Verify(src.Root, src.DisplayPath)
	if err == nil && manifest.Kind == archive.Collection {
		opened.collection, err = collection.Read(src.Root, manifest, src.DisplayPath)
	}
	if err == nil && opened.collection != nil && app.replicaSpool != nil {
		err = opened.collection.Spill(app.replicaSpool)
	}
	opened.err = err
	return opened
}

// HostError returns why [App.FetchHosts] could not collect an argument. It returns nil for
// a host that was collected, and for a path on this machine.
func (app *App) HostError(argument string) error {
	address, _ := SplitPoint(argument)
	if opened := app.archives[address]; opened != nil && IsHost(address) {
		return opened.err
	}
	return nil
}

// requireHosts is [App.FetchHosts] for a command that needs all of its arguments.
func (app *App) requireHosts(arguments []string) error {
	if err := app.FetchHosts(arguments); err != nil {
		return err
	}

	var failures []error
	for _, argument := range arguments {
		if err := app.HostError(argument); err != nil {
			failures = append(failures, err)
		}
	}
	return JoinErrors(failures)
}

// OpenCollection returns the target of an argument if it is an archive of kraftctl collect,
// or a path on another machine. It returns nil for anything else.
func OpenCollection(app *App, argument string) (*Target, error) {
	path, _ := SplitPoint(argument)
	if !IsHost(path) && path != source.Stdin {
		if info, err := os.Stat(path); err != nil || info.IsDir() {
			return nil, nil //nolint:nilerr // the caller reports the error when it opens the path
		}
	}

	target, err := OpenTarget(app, argument, pathHint)
	if err != nil || target.Collection == nil {
		return nil, err
	}
	return &target, nil
}

// CombineCollections returns the facts about the nodes of some collections. Unless a Kafka
// version was detected on this machine, it uses one that was detected on a node.
func CombineCollections(targets []*Target, detected whichkafka.Result, overrides []config.Property) *collect.Cluster {
	version := VersionFact(detected, nil, nil)
	var nodes []collect.TransferredNode
	for _, target := range targets {
		own := target.Collection.Version
		if own.Known() && version.Certainty != collect.Observed {
			version = own
		}

		node := collect.TransferredNode{Node: target.Collection.Node, Log: collect.Observe[*metalog.Log](nil)}
		if message := target.Collection.LogError; message != "" {
			node.Log = collect.NotKnown[*metalog.Log](collect.Reason{
				Cause:   collect.LocalError,
				Message: fmt.Sprintf("%s: cannot read the metadata log: %s", target.Src.DisplayPath, message),
			})
		} else if len(target.Logs) > 0 {
			node.Log.Value = target.Logs[0]
		}
		nodes = append(nodes, node)
	}
	return collect.Combine(nodes, version, overrides)
}
