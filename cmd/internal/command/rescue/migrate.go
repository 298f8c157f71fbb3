package rescue

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/rescue/migration"
)

type migrateOptions struct {
	kafkaVersion, backup string
	configs              []string
}

// NewMigrate builds the command migrate.
func NewMigrate(app *cli.App) *cobra.Command {
	var o migrateOptions
	cmd := &cobra.Command{
		Use:   "migrate DIR… [CONFIG…]",
		Short: "Show how far a migration from ZooKeeper has come, and what blocks it",
		Long: `Show how far a migration from ZooKeeper to KRaft has come, what blocks the next stage, the next steps, the way back, and whether the cluster is ready
for Kafka 4.

DIR is a log directory of a controller or broker, a directory or archive with several, or a backup. CONFIG is the server.properties of a node, or a
directory with several.

With --compare BACKUP, it also shows what has changed since the backup, and what is missing.

Nothing is written or locked. ZooKeeper itself is not read.

Exit codes: 0 nothing blocks the next stage, or there is nothing to migrate; 1 something blocks it, or something from the backup is missing or different; 2
wrong arguments; 4 reading failed.`,
		Example: `  kraftctl migrate /var/lib/kafka/metadata /etc/kafka/*.properties
  kraftctl migrate controller1/ controller2/ controller3/ configs/
  kraftctl migrate /var/lib/kafka/metadata --compare before.tar.zst
  kraftctl migrate copies.tar.gz configs/ --output json | jq -r '.blockers[] | "\(.rule): \(.message): \(.fix)"'`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			return runMigrate(app, args, &o)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&o.kafkaVersion, "kafka-version", "", "the Kafka `release` that the nodes run, by whose rules the configurations are checked (default: that of the Kafka found here, else 3.9)")
	flags.StringArrayVarP(&o.configs, "config", "c", nil, "a node's server.properties `FILE` (repeatable); also taken as an argument")
	flags.StringVar(&o.backup, "compare", "", "also show what changed since this `BACKUP`: an archive or a directory")
	app.RegisterOutput(cmd)
	app.RegisterRemote(cmd.Flags())
	return cmd
}

func runMigrate(app *cli.App, args []string, o *migrateOptions) error {
	configs := slices.Clone(o.configs)
	for _, arg := range args {
		if cli.IsConfig(arg) {
			configs = append(configs, arg)
		}
	}
	rel, err := app.ReleaseOr(o.kafkaVersion, release.V3_9, configs...)
	if err != nil {
		return err
	}
	m := &migrateInput{app: app, Input: migration.Input{Release: rel}}
	if err := m.open(args, o.configs); err != nil {
		return err
	}
	if o.backup != "" {
		if _, m.Backup, err = cli.Logs(cli.OpenTargets(app, []string{o.backup})); err != nil {
			return err
		}
	}
	report, err := migration.Examine(m.Input)
	var damage *metalog.Damage
	if errors.As(err, &damage) {
		return cli.UsageError(err, "run kraftctl inspect verify on it")
	}
	if err != nil {
		return err
	}
	err = app.Print(report, func(out io.Writer) error { return migration.WriteText(out, report) })
	return cli.Verdict(err, report.Valid())
}

type migrateInput struct {
	migration.Input
	app *cli.App
}

func (m *migrateInput) open(args, configs []string) error {
	paths, more, err := cli.SplitConfigs(args)
	if err != nil {
		return err
	}
	for _, file := range append(configs, more...) {
		if err := m.config(file); err != nil {
			return err
		}
	}
	for _, path := range paths {
		if err := m.directory(path); err != nil {
			return err
		}
	}
	if len(m.Logs)+len(m.Directories) == 0 {
		return cli.UsageError(errors.New("no log directory is among the arguments: configurations alone do not show how far a migration has come"),
			"give the log directory of a controller as well, or that of a broker")
	}
	return m.checkConfigs()
}

func (m *migrateInput) config(file string) error {
	if filepath.Base(file) == metaprops.Name {
		return cli.UsageError(fmt.Errorf("%s is not a configuration", file), "give the log directory it lies in")
	}
	read, err := m.app.ReadConfig(file)
	if err != nil {
		return err
	}
	c, err := migration.ReadConfig(read.Text, read.Options(m.Release))
	if err != nil {
		return cli.UsageError(err, "CONFIG is the server.properties of a broker or controller")
	}
	m.Configs = append(m.Configs, c)
	return nil
}

func (m *migrateInput) checkConfigs() error {
	for i, a := range m.Configs {
		for _, b := range m.Configs[:i] {
			if a.ID == b.ID && a.ID >= 0 && a.Controller == b.Controller {
				return cli.UsageError(fmt.Errorf("%s and %s are both configurations of node %d", b.File, a.File, a.ID), "give the one the node runs with, or is to be started with next")
			}
		}
	}
	return nil
}

// directory opens a directory or archive: logs, log directories without one, or else configurations.
func (m *migrateInput) directory(name string) error {
	const what = "give a node's log directory, an archive of it, or its server.properties"
	at, err := cli.OpenTarget(m.app, name, what)
	if err != nil {
		return err
	}
	if at.File != "" {
		return cli.UsageError(fmt.Errorf("%s is neither a directory nor an archive nor a configuration", at.Src.Shown), what)
	}
	for _, log := range at.Logs {
		if dir := log.LogDir(); dir.HasMetadata() {
			m.Logs = append(m.Logs, log)
		} else if p, err := dir.Properties(); err == nil {
			m.Directories = append(m.Directories, metaprops.Directory{Path: dir.Path, Properties: p})
		} else {
			return cli.UsageError(err, "")
		}
	}
	if len(at.Logs) > 0 {
		return nil
	}
	return m.configsIn(name, at.Src.Shown)
}

// configsIn reads the *.properties of a directory that configure Kafka nodes.
func (m *migrateInput) configsIn(dir, shown string) error {
	files, err := filepath.Glob(filepath.Join(dir, "*.properties"))
	if err != nil {
		return cli.UsageError(err, "")
	}
	before := len(m.Configs)
	for _, file := range files {
		if err := m.config(file); err != nil && !errors.Is(err, migration.ErrNoNode) {
			return err
		}
	}
	if len(m.Configs) == before {
		return cli.UsageError(fmt.Errorf("%s: there is no metadata log, no meta.properties and no configuration of a Kafka node in or below it", shown),
			"give a node's log directory, an archive of it, or a directory of server.properties")
	}
	return nil
}
