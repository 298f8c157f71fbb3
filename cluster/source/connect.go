package source

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/cluster/remote"
	"github.com/kraftctl/kraftctl/internal/fault"
)

// Connection holds the settings for connections to a running cluster.
type Connection struct {
	ClientFile           string // --command-config
	BrokerClientFile     string // --broker-command-config
	ControllerClientFile string // --controller-command-config

	Resolve []string      // --resolve, each as HOST:PORT=ADDRESS:PORT
	Timeout time.Duration // --timeout
}

// WithSession returns a copy of o whose clients share a [remote.Session] until the scope ends, or o
// itself if it already has one. The result is meant only for requests that read.
func (o *Opener) WithSession() *Opener {
	if o.session != nil {
		return o
	}
	shared := *o
	shared.session = remote.NewSession(cmp.Or(o.Connection.Timeout, remote.DefaultTimeout), o.env.Now)
	o.CloseWithScope(shared.session)
	return &shared
}

// RefreshSession calls [remote.Session.Refresh]. o must be a result of [Opener.WithSession].
func (o *Opener) RefreshSession() { o.session.Refresh() }

// HostResolver returns the resolver for host names.
func (o *Opener) HostResolver() remote.HostResolver { return o.env.Hosts }

// Connect returns a client for the cluster that opts describes. The flags take precedence
// over opts. The client does not use the network until its first request.
func (o *Opener) Connect(opts remote.Options) (*remote.Cluster, error) {
	opts.Timeout = o.Connection.Timeout
	opts.Session = o.session
	opts.Network = o.env.Network
	opts.Hosts = o.env.Hosts
	opts.OnDial = o.env.Console.LogDial
	opts.OnQuery = func(server string) func() { return o.env.Console.BeginStep("Querying " + server) }

	if err := o.applyResolveFlags(&opts); err != nil {
		return nil, err
	}
	if len(opts.Servers) > 0 && !opts.KeepsProperties {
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
