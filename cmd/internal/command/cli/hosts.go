package cli

import (
	"cmp"
	"time"

	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/remote"
	"github.com/kraftctl/kraftctl/source"
	"github.com/kraftctl/kraftctl/source/transport"
)

// This file reads nodes on other machines. It runs "kraftctl collect" on each host or pod, and
// caches the archive that the command prints, which can then be opened like a local one.

// remoteCommandVariable is the environment variable with the default of --remote-command.
const remoteCommandVariable = "KRAFTCTL_REMOTE_COMMAND"

// hostFlags holds the flags that control how to run kraftctl on other machines.
type hostFlags struct {
	command string        // --remote-command
	timeout time.Duration // --remote-timeout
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

// InheritedHostFlags returns the flags to append to a command that kraftctl suggests to the
// user. If KRAFTCTL_REMOTE_COMMAND is in effect, the result passes its value as a flag, because
// the variable may have been set for only the current command. The result is empty or starts
// with a space.
func (app *App) InheritedHostFlags() string {
	command, _ := app.LookupEnv(remoteCommandVariable)
	if app.hosts.command != "" || command == "" {
		return ""
	}
	return " --remote-command " + text.ShellQuote(command)
}

// transportOptions returns the options for running kraftctl over SSH. Flags take precedence
// over the environment.
func (app *App) transportOptions() transport.Options {
	fromEnvironment, _ := app.LookupEnv(remoteCommandVariable)
	return transport.Options{
		Command:        cmp.Or(app.hosts.command, fromEnvironment, transport.DefaultCommand),
		Timeout:        cmp.Or(app.hosts.timeout, transport.DefaultTimeout),
		ConnectTimeout: cmp.Or(app.remote.timeout, remote.DefaultTimeout),
	}
}

// FetchHosts reads, in parallel, the nodes of those arguments that are on other machines. A
// host that cannot be read is not an error of FetchHosts; [App.HostError] reports it.
func (app *App) FetchHosts(arguments []string) error {
	var hosts, pods []string
	seen := map[string]bool{}
	for _, argument := range arguments {
		address, _ := SplitPoint(argument)
		isFetched := app.archives[address] != nil
		if !source.IsHost(address) || isFetched || seen[address] {
			continue
		}
		seen[address] = true

		if source.IsKubernetes(address) {
			pods = append(pods, address)
		} else {
			hosts = append(hosts, address)
		}
	}

	if err := app.fetchOverSSH(hosts); err != nil {
		return err
	}
	return app.fetchPods(pods)
}

// HostError returns why [App.FetchHosts] could not collect an argument. It returns nil for
// a host that was collected, and for a path on this machine.
func (app *App) HostError(argument string) error {
	address, _ := SplitPoint(argument)
	if opened := app.archives[address]; opened != nil && source.IsHost(address) {
		return opened.err
	}
	return nil
}

// requireHosts is like [App.FetchHosts], but also fails if any host cannot be read.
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
