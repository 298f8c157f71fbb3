package source

import (
	"cmp"
	"context"
	"time"

	"github.com/kraftctl/kraftctl/cluster/remote"
	"github.com/kraftctl/kraftctl/cluster/source/transport"
	"github.com/kraftctl/kraftctl/internal/fault"
)

// This file reads nodes on other machines. It runs "kraftctl backup" on each host or pod, and
// caches the archive that the command prints, which can then be opened like a local one.

// remoteCommandVariable is the environment variable with the default of --remote-command.
const remoteCommandVariable = "KRAFTCTL_REMOTE_COMMAND"

// Hosts holds the settings that control how to run kraftctl on other machines.
type Hosts struct {
	Command string        // --remote-command
	Timeout time.Duration // --remote-timeout
}

// InheritedHostFlags returns the flags to append to a command that kraftctl suggests to the
// user. If KRAFTCTL_REMOTE_COMMAND is in effect, the result passes its value as a flag, because
// the variable may have been set for only the current command.
func (o *Opener) InheritedHostFlags() []string {
	command, _ := o.env.LookupEnv(remoteCommandVariable)
	if o.Hosts.Command != "" || command == "" {
		return nil
	}
	return []string{"--remote-command", command}
}

// AccessFlags returns the flags with which a suggested command reaches the same hosts and servers.
func (o *Opener) AccessFlags() []string {
	flags := o.InheritedHostFlags()
	if o.Hosts.Command != "" {
		flags = append(flags, "--remote-command", o.Hosts.Command)
	}
	if file := o.Connection.ClientFile; file != "" {
		flags = append(flags, commonConfigFlag, PrintableFlagValue(commonConfigFlag, file))
	}
	for _, mapping := range o.Connection.Resolve {
		flags = append(flags, "--resolve", mapping)
	}
	return flags
}

// transportOptions returns the options for running kraftctl over SSH. Flags take precedence
// over the environment.
func (o *Opener) transportOptions() transport.Options {
	fromEnvironment, _ := o.env.LookupEnv(remoteCommandVariable)
	return transport.Options{
		Command:        cmp.Or(o.Hosts.Command, fromEnvironment, transport.DefaultCommand),
		Timeout:        cmp.Or(o.Hosts.Timeout, transport.DefaultTimeout),
		ConnectTimeout: cmp.Or(o.Connection.Timeout, remote.DefaultTimeout),
	}
}

// FetchHosts reads, in parallel, the nodes of those arguments that are on other machines. A
// host that cannot be read is not an error of FetchHosts; [Opener.HostError] reports it.
func (o *Opener) FetchHosts(arguments []string) error {
	return o.fetchHosts(context.Background(), arguments)
}

// fetchHosts is like [Opener.FetchHosts], but also ends when ctx is canceled.
func (o *Opener) fetchHosts(ctx context.Context, arguments []string) error {
	var hosts, pods []string
	seen := map[string]bool{}
	for _, argument := range arguments {
		address, _ := SplitPoint(argument)
		isFetched := o.archives[address] != nil
		if !IsHost(address) || isFetched || seen[address] {
			continue
		}
		seen[address] = true

		if IsKubernetes(address) {
			pods = append(pods, address)
		} else {
			hosts = append(hosts, address)
		}
	}

	if err := o.fetchOverSSH(ctx, hosts); err != nil {
		return err
	}
	return o.fetchPods(ctx, pods)
}

// HostError returns why [Opener.FetchHosts] could not collect an argument. It returns nil for
// a host that was collected, and for a path on this machine.
func (o *Opener) HostError(argument string) error {
	address, _ := SplitPoint(argument)
	if opened := o.archives[address]; opened != nil && IsHost(address) {
		return opened.err
	}
	return nil
}

// requireHosts is like [Opener.FetchHosts], but also fails if any host cannot be read.
func (o *Opener) requireHosts(arguments []string) error {
	if err := o.FetchHosts(arguments); err != nil {
		return err
	}

	var failures []error
	for _, argument := range arguments {
		if err := o.HostError(argument); err != nil {
			failures = append(failures, err)
		}
	}
	return fault.Join(failures)
}
