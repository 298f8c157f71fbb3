package source

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// Connection holds the settings for connections to a running cluster.
type Connection struct {
	ClientFile           string // --command-config
	BrokerClientFile     string // --broker-command-config
	ControllerClientFile string // --controller-command-config

	Resolve []string      // --resolve, each as HOST:PORT=ADDRESS:PORT
	Timeout time.Duration // --timeout
}

// StartDeadline sets a deadline of --timeout from now. It applies to all requests of the
// clients that are created afterward.
func (o *Opener) StartDeadline() {
	o.until = o.env.Now().Add(cmp.Or(o.Connection.Timeout, remote.DefaultTimeout))
}

// WithoutDeadline returns a copy of o in which --timeout limits only the individual requests.
func (o *Opener) WithoutDeadline() *Opener {
	unlimited := *o
	unlimited.until = time.Time{}
	return &unlimited
}

// WithHalfTimeout is like [Opener.WithoutDeadline], but gives each request half of --timeout.
func (o *Opener) WithHalfTimeout() *Opener {
	limited := o.WithoutDeadline()
	limited.Connection.Timeout = cmp.Or(o.Connection.Timeout, remote.DefaultTimeout) / 2
	return limited
}

// WithHalfDeadline returns a copy of o whose requests must complete within half of the time
// that remains until the deadline of [Opener.StartDeadline].
func (o *Opener) WithHalfDeadline() *Opener {
	remaining := o.until.Sub(o.env.Now())
	const precision = 100 * time.Millisecond
	half := max(precision, (remaining / 2).Round(precision))

	limited := *o
	limited.until = o.env.Now().Add(min(half, remaining))
	limited.Connection.Timeout = min(half, o.Connection.Timeout)
	return &limited
}

// Connect returns a client for the cluster that opts describes. The flags take precedence
// over opts. The client does not use the network until its first request.
func (o *Opener) Connect(opts remote.Options) (*remote.Cluster, error) {
	opts.Timeout = o.Connection.Timeout
	opts.Until = o.until
	opts.Network = o.env.Network
	opts.OnDial = o.env.Console.LogDial
	opts.OnQuery = func(server string) func() { return o.env.Console.BeginStep("Querying " + server) }

	if err := o.applyResolveFlags(&opts); err != nil {
		return nil, err
	}
	if len(opts.Servers) > 0 {
		if err := o.applyClientFiles(&opts); err != nil {
			return nil, err
		}
	}
	return remote.Connect(opts)
}

// applyResolveFlags adds the values of --resolve to opts.Resolve.
func (o *Opener) applyResolveFlags(opts *remote.Options) error {
	if opts.Resolve == nil {
		opts.Resolve = map[string]string{}
	}
	for _, mapping := range o.Connection.Resolve {
		advertised, reachable, ok := strings.Cut(mapping, "=")
		if !ok {
			err := fmt.Errorf("invalid value %q for --resolve: must be HOST:PORT=ADDRESS:PORT", mapping)
			return fault.AsUsage(err, "for example, --resolve controller1:9093=localhost:19093")
		}
		opts.Resolve[advertised] = reachable
	}
	return nil
}

// ConnectTo is like [Opener.Connect], but takes an address such as kafka://controller1:9093.
func (o *Opener) ConnectTo(address string) (*remote.Cluster, error) {
	options, err := o.ClusterOptions(address)
	if err != nil {
		return nil, err
	}
	return o.Connect(options)
}

// AllUnreachable reports whether every one of the servers is unreachable, as defined by
// [remote.IsUnreachable]. It needs no security settings, so it also works if they are unusable.
func (o *Opener) AllUnreachable(servers []string) bool {
	withoutSecurity := *o
	withoutSecurity.Connection.ClientFile = ""
	withoutSecurity.Connection.BrokerClientFile = ""
	withoutSecurity.Connection.ControllerClientFile = ""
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
