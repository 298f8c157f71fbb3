package source

import (
	"context"
	"fmt"
	"maps"
	"strings"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/fault"
)

// Kafka connects to running clusters. It holds the flags for kafka:// addresses, which also apply
// behind the port-forwards of a k8s:// address.
type Kafka struct {
	ClientFile           string   // --command-config
	BrokerClientFile     string   // --broker-command-config
	ControllerClientFile string   // --controller-command-config
	Resolve              []string // --resolve, each as HOST:PORT=ADDRESS:PORT

	env      Env
	timeouts *Timeouts
	configs  *configReader // reads the client files

	session          *kafka.Session          // nil except in the result of [Opener.WithSession]
	downloads        *kafka.Downloads        // nil until [Opener.KeepDownloads] is called
	missingSnapshots *kafka.MissingSnapshots // shared by all scopes
}

// RefreshSession calls [kafka.Session.Refresh]. k must belong to a result of [Opener.WithSession].
func (k *Kafka) RefreshSession() { k.session.Refresh() }

// HostResolver returns the resolver for host names.
func (k *Kafka) HostResolver() kafka.HostResolver { return k.env.Hosts }

// Connect returns a client for the cluster that opts describes. The flags take precedence
// over opts. The client does not use the network until its first request.
func (k *Kafka) Connect(opts kafka.Options) (*kafka.Cluster, error) {
	opts.Timeout = k.timeouts.Connect
	opts.Session = k.session
	opts.Network = k.env.Network
	opts.Hosts = k.env.Hosts
	opts.OnDial = k.env.Console.LogDial
	opts.OnQuery = func(server string) func() { return k.env.Console.BeginStep("Querying " + server) }

	if err := k.applyResolveFlags(&opts); err != nil {
		return nil, err
	}
	if len(opts.Servers) > 0 && !opts.KeepsProperties {
		if err := k.applyClientFiles(&opts); err != nil {
			return nil, err
		}
	}
	return kafka.Connect(opts)
}

// applyResolveFlags adds the values of --resolve to a copy of opts.Resolve, because concurrent
// connections share that map.
func (k *Kafka) applyResolveFlags(opts *kafka.Options) error {
	opts.Resolve = maps.Clone(opts.Resolve)
	if opts.Resolve == nil {
		opts.Resolve = map[string]string{}
	}
	for _, mapping := range k.Resolve {
		advertised, reachable, ok := strings.Cut(mapping, "=")
		if !ok {
			err := fmt.Errorf("invalid value %q for --resolve: must be HOST:PORT=ADDRESS:PORT", mapping)
			return fault.AsUsage(err, "for example, --resolve controller1:9093=localhost:19093")
		}
		opts.Resolve[advertised] = reachable
	}
	return nil
}

// AllUnreachable reports whether every one of the servers is unreachable, as defined by
// [kafka.IsUnreachable]. It needs no security settings, so it also works if they are unusable.
func (k *Kafka) AllUnreachable(servers []string) bool {
	withoutSecurity := *k
	withoutSecurity.ClientFile = ""
	withoutSecurity.BrokerClientFile = ""
	withoutSecurity.ControllerClientFile = ""
	cluster, err := withoutSecurity.Connect(kafka.Options{Servers: servers})
	if err != nil {
		return false
	}
	defer cluster.Close()

	probe := func(ctx context.Context, server string) (struct{}, error) {
		return struct{}{}, cluster.Probe(ctx, server)
	}

	// First returns either one successful answer, or the failures of all servers.
	answers := kafka.First(context.Background(), servers, probe)
	for _, answer := range answers {
		if !kafka.IsUnreachable(answer.Err) {
			return false
		}
	}
	return true
}
