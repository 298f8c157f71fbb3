package cli

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/kraft/remote"
)

// remoteFlags holds the settings for connections to a running cluster.
type remoteFlags struct {
	config           string // --command-config
	brokerConfig     string // --broker-command-config
	controllerConfig string // --controller-command-config

	resolve []string      // --resolve, each as HOST:PORT=ADDRESS:PORT
	timeout time.Duration // --timeout
	until   time.Time     // the deadline for all requests; zero until StartDeadline is called
}

// RegisterRemote adds the flags that [App.Connect] uses to reach a running cluster.
func (app *App) RegisterRemote(flags *pflag.FlagSet) {
	f := &app.remote
	flags.StringVar(&f.config, "command-config", "",
		"client properties `file` with the TLS and SASL settings, as in Kafka's tools")
	flags.StringArrayVar(&f.resolve, "resolve", nil,
		"map an advertised HOST:PORT to a reachable ADDRESS:PORT, written as `HOST:PORT=ADDRESS:PORT` (repeatable)")
	flags.DurationVar(&f.timeout, "timeout", remote.DefaultTimeout,
		"maximum time to wait for a connection or a response")
}

// CommandConfig returns the value of --command-config.
func (app *App) CommandConfig() string { return app.remote.config }

// StartDeadline sets a deadline of --timeout from now. It applies to all requests of the
// clients that are created afterward.
func (app *App) StartDeadline() {
	app.remote.until = app.Now().Add(cmp.Or(app.remote.timeout, remote.DefaultTimeout))
}

// WithHalfDeadline returns a copy of app whose requests must complete within half of the time
// that remains until the deadline of [App.StartDeadline].
func (app *App) WithHalfDeadline() *App {
	remaining := app.remote.until.Sub(app.Now())
	const precision = 100 * time.Millisecond
	half := (remaining / 2).Round(precision)

	limited := *app
	limited.remote.until = app.Now().Add(half)
	limited.remote.timeout = min(half, app.remote.timeout)
	return &limited
}

// Connect returns a client for the cluster that opts describes. The flags take precedence
// over opts. The client does not use the network until its first request.
func (app *App) Connect(opts remote.Options) (*remote.Cluster, error) {
	opts.Timeout = app.remote.timeout
	opts.Until = app.remote.until
	opts.OnDial = app.logDial

	if err := app.applyResolveFlags(&opts); err != nil {
		return nil, err
	}
	if len(opts.Servers) > 0 {
		if err := app.applyClientFiles(&opts); err != nil {
			return nil, err
		}
	}
	return remote.Connect(opts)
}

// applyResolveFlags adds the values of --resolve to opts.Resolve.
func (app *App) applyResolveFlags(opts *remote.Options) error {
	if opts.Resolve == nil {
		opts.Resolve = map[string]string{}
	}
	for _, mapping := range app.remote.resolve {
		advertised, reachable, ok := strings.Cut(mapping, "=")
		if !ok {
			err := fmt.Errorf("invalid value %q for --resolve: must be HOST:PORT=ADDRESS:PORT", mapping)
			return UsageError(err, "for example, --resolve controller1:9093=localhost:19093")
		}
		opts.Resolve[advertised] = reachable
	}
	return nil
}

// ConnectTo is like [App.Connect], but takes an address such as kafka://controller1:9093.
func (app *App) ConnectTo(address string) (*remote.Cluster, error) {
	options, err := app.ClusterOptions(address)
	if err != nil {
		return nil, err
	}
	return app.Connect(options)
}

// AllUnreachable reports whether every one of the servers is unreachable, as defined by
// [remote.IsUnreachable]. It needs no security settings, so it also works if they are unusable.
func (app *App) AllUnreachable(servers []string) bool {
	withoutSecurity := *app
	withoutSecurity.remote.config = ""
	withoutSecurity.remote.brokerConfig = ""
	withoutSecurity.remote.controllerConfig = ""
	cluster, err := withoutSecurity.Connect(remote.Options{Servers: servers})
	if err != nil {
		return false
	}
	defer cluster.Close()

	probe := func(ctx context.Context, server string) (struct{}, error) {
		return struct{}{}, cluster.Probe(ctx, server)
	}

	// First returns either one successful answer, or the failures of all servers.
	answers := remote.First(context.Background(), servers, probe)
	for _, answer := range answers {
		if !remote.IsUnreachable(answer.Err) {
			return false
		}
	}
	return true
}
