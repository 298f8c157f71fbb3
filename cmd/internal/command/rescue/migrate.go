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
		Use:   "migrate DIR... [CONFIG...]",
		Short: "Show the progress and blockers of a ZooKeeper to KRaft migration",
		Long: `Show the status of a ZooKeeper to KRaft migration. The command only reports. It does not migrate
anything, modify or lock files, or connect to ZooKeeper.

The report shows:
  - the current stage of the migration, and what blocks the next stage
  - the steps to continue, and the steps to roll back
  - whether the cluster is ready for an upgrade to Kafka 4

Arguments:
  DIR     a controller's or broker's log directory, a directory or archive that contains several
          log directories, a backup archive, or a running cluster (kafka://HOST:PORT or
          k8s://NAMESPACE/NAME)
  CONFIG  a node's server.properties, or a directory of such files

To see which metadata has changed or gone missing since you ran 'kraftctl backup', pass that backup
with --compare.

Exit codes:
  0  nothing blocks the next stage, or there is nothing to migrate
  1  the next stage is blocked, or --compare found missing or changed metadata
  2  invalid arguments
  4  the input could not be read`,
		Example: `  kraftctl migrate /var/lib/kafka/metadata /etc/kafka/*.properties
  kraftctl migrate controller1/ controller2/ controller3/ configs/
  kraftctl migrate /var/lib/kafka/metadata --compare before.tar.zst
  kraftctl migrate log-dirs.tar.gz configs/ --output json | jq -r '.blockers[] | "\(.rule): \(.message): \(.fix)"'`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			return runMigrate(app, args, &o)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&o.kafkaVersion, "kafka-version", "",
		"Kafka `version` that the nodes run (default: auto-detect, or else 3.9)")
	flags.StringArrayVarP(&o.configs, "config", "c", nil, "node configuration `FILE` (repeatable; can also be an argument)")
	flags.StringVar(&o.backup, "compare", "", "show changes since this `BACKUP` (an archive or a directory)")
	app.RegisterOutput(cmd)
	app.RegisterRemote(cmd.Flags())
	app.RegisterHosts(cmd.Flags())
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
		return cli.UsageError(err, "run 'kraftctl inspect verify' on the log directory to locate the corruption")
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
		return cli.UsageError(errors.New("cannot determine the migration stage without a log directory"),
			"also pass the log directory of a controller or broker")
	}
	return m.checkConfigs()
}

func (m *migrateInput) config(file string) error {
	if filepath.Base(file) == metaprops.Name {
		return cli.UsageError(fmt.Errorf("file %s is not a configuration file", file),
			"pass the log directory that contains meta.properties")
	}
	read, err := m.app.ReadConfig(file)
	if err != nil {
		return err
	}
	c, err := migration.ReadConfig(read.Text, read.Options(m.Release))
	if err != nil {
		return cli.UsageError(err, "pass the server.properties of a broker or controller")
	}
	m.Configs = append(m.Configs, c)
	return nil
}

func (m *migrateInput) checkConfigs() error {
	for i, a := range m.Configs {
		for _, b := range m.Configs[:i] {
			if a.ID == b.ID && a.ID >= 0 && a.Controller == b.Controller {
				return cli.UsageError(fmt.Errorf("%s and %s are both configurations of node %d", b.File, a.File, a.ID),
					"pass only the file that the node uses now or will use at its next start")
			}
		}
	}
	return nil
}

// directory opens a directory or archive: logs, log directories without one, or else configurations.
func (m *migrateInput) directory(name string) error {
	const what = "pass a node's log directory, an archive of it, or its server.properties"
	at, err := cli.OpenTarget(m.app, name, what)
	if err != nil {
		return err
	}
	if at.File != "" {
		return cli.UsageError(fmt.Errorf("path %s is not a directory, archive or configuration file", at.Src.Shown), what)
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
		return cli.UsageError(fmt.Errorf("found no metadata log, meta.properties or node configuration file in %s",
			shown),
			"pass a node's log directory, an archive of it, or a directory of node configuration files")
	}
	return nil
}
