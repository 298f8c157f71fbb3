package operate

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/access/collect"
	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/access/source/kafkaversion"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/command/startup"
)

// clusterFlags holds the flags with which doctor and status select and read a cluster.
type clusterFlags struct {
	configs      []string // the values of --config
	kafkaVersion string
	overrides    cli.Overrides
}

// register adds the flags to cmd.
func (f *clusterFlags) register(app *cli.App, cmd *cobra.Command) {
	cmd.Flags().StringArrayVarP(&f.configs, "config", "c", nil,
		"server.properties `file` of a node on this machine, same as the FILE argument (repeatable)")
	f.overrides.Register(cmd)
	cli.RegisterKafkaVersion(cmd, &f.kafkaVersion)
	app.RegisterOutput(cmd)
	app.RegisterRemote(cmd.Flags())
	app.RegisterHosts(cmd.Flags())

	// Without a target, [source.Open] finds every node of this machine, even a stopped or unreadable one.
	app.Declare(cmd, source.Needs{Default: source.FromEnvironment, OnlyReads: true, Config: source.ConfigIsTarget})
}

// open calls [source.Open] with args and the values of --config and --set.
func (f *clusterFlags) open(ctx context.Context, app *cli.App, args source.Args) (*source.Set, error) {
	overrides, err := f.overrides.Properties(app, f.kafkaVersion, slices.Concat(args.Names, f.configs)...)
	if err != nil {
		return nil, err
	}
	args.Configs = f.configs
	args.Overrides = overrides
	return source.Open(ctx, args, app.Opener)
}

// needs describes what to collect about set, and detects the Kafka version for it.
func (f *clusterFlags) needs(app *cli.App, set *source.Set, kinds facts.Kinds) (collect.Needs, error) {
	overrides, err := f.overrides.Properties(app, f.kafkaVersion, set.InstallationPaths...)
	if err != nil {
		return collect.Needs{}, err
	}

	detected, err := app.DetectKafkaVersion(kafkaversion.Sources{
		Flag: f.kafkaVersion, Paths: set.InstallationPaths, IsLocal: len(set.Configs()) > 0,
	})
	if err != nil {
		return collect.Needs{}, err
	}

	return collect.Needs{
		Kinds:        kinds,
		Version:      cli.DetectedVersion(detected),
		Now:          app.Now,
		Opener:       app.Opener,
		Overrides:    overrides,
		UsesJAASFile: startup.UsesJAASFile(app),
	}, nil
}
