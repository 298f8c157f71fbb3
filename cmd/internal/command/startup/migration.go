package startup

import (
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/access/collect"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/access/source/kafkaversion"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/diagnose/migration/progress"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// migrationOptions holds the flags of the migration command.
type migrationOptions struct {
	kafkaVersion string
	backup       string // the value of --compare
	configs      []string
}

// NewMigration returns the migration command.
func NewMigration(app *cli.App) *cobra.Command {
	var o migrationOptions
	cmd := &cobra.Command{
		Use:   "migration DIR... [CONFIG...]",
		Short: "Show the progress and blockers of a ZooKeeper migration",
		Long: `Show the status of a ZooKeeper to KRaft migration. The command only reports. It does not migrate
anything, modify or lock files, or connect to ZooKeeper.

The report shows:
  - the current stage of the migration, and what blocks the next stage
  - the steps to continue, and the steps to roll back

To check whether the cluster is ready for an upgrade to Kafka 4, run 'kraftctl preflight'.

Arguments:
  DIR     a controller's or broker's log directory, a directory or archive that contains several
          log directories, a backup archive, or a running cluster (kafka://HOST:PORT or
          k8s://NAMESPACE/NAME)
  CONFIG  a node's server.properties, or a directory of such files. If every argument is a
          configuration file, the log directories that the files name are read, so each node's
          metadata log directory must exist here and contain meta.properties. Otherwise, and with a
          directory of files, also pass a DIR.

If you pass a broker in ZooKeeper mode, the command queries all running brokers, and checks their
settings in place of their files. That requires the DescribeConfigs permission on the cluster. Once a
broker has the migration enabled, also pass a controller, because only its log shows the stage.

To see which metadata has changed or gone missing since you ran 'kraftctl backup', pass that backup
with --compare.

Exit codes:
  0  nothing blocks the next stage, or there is nothing to migrate
  1  the next stage is blocked, or --compare found missing or changed metadata
  2  invalid arguments, or the stage or the settings of a broker could not be determined
  4  the input could not be read`,
		Example: `  kraftctl migration /var/lib/kafka/metadata /etc/kafka/*.properties
  kraftctl migration kafka://broker1:9092
  kraftctl migration controller1/ controller2/ controller3/ configs/
  kraftctl migration /var/lib/kafka/metadata --compare before.tar.zst
  kraftctl migration log-dirs.tar.gz configs/ --output json | jq -r '.blockers[] | "\(.rule): \(.message): \(.fix)"'`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			return runMigration(app, args, &o)
		},
	}

	flags := cmd.Flags()
	flags.StringVar(&o.kafkaVersion, "kafka-version", "",
		"Kafka `version` that the nodes run (default: auto-detect, or else 3.9)")
	flags.StringArrayVarP(&o.configs, "config", "c", nil,
		"node configuration `FILE` (repeatable; can also be an argument)")
	flags.StringVar(&o.backup, "compare", "", "show changes since this `BACKUP` (an archive or a directory)")
	app.RegisterOutput(cmd)
	app.RegisterRemote(cmd.Flags())
	app.RegisterHosts(cmd.Flags())
	app.Declare(cmd, source.Needs{Default: source.FromLocalNode, OnlyReads: true})
	return cmd
}

// runMigration examines the log directories and configuration files in args, and prints the
// status of the migration.
func runMigration(app *cli.App, args []string, o *migrationOptions) error {
	paths, configArgs := source.SplitConfigs(args)
	configs := slices.Concat(o.configs, configArgs)

	detected, err := app.DetectKafkaVersion(kafkaversion.ForConfigs(o.kafkaVersion, configs...))
	if err != nil {
		return err
	}
	if detected.Guess != "" {
		detected.Release = release.Migrating.Until
	}
	app.NoteAssumedVersion(detected)
	version := detected.Release

	report, err := examineMigration(app.Opener, app.Opener.OpenMigration(configs, paths, o.backup), version)
	if _, isCorrupt := errors.AsType[*metalog.Damage](err); isCorrupt {
		return cli.UsageError(err, "run 'kraftctl inspect verify' on the log directory to locate the corruption")
	}
	if err != nil {
		return err
	}

	renderer := app.VerboseRenderer()
	renderer.MaxListed = progress.MaxListItems
	err = app.Print(report, cli.Text(renderer.Sections(report.Sections(app.TableWidth()))))
	if err == nil && report.Valid() && len(report.NotChecked) > 0 {
		return &cli.ExitError{Code: cli.ExitUsage}
	}
	return cli.Verdict(err, report.Valid())
}

// examineMigration collects the facts about set, whose nodes run the given version, and checks them.
func examineMigration(opener *source.Opener, set *source.Set, version release.Release) (*progress.Report, error) {
	cluster, err := collect.Migration(opener.Kafka, set, version)
	if err != nil {
		return nil, err
	}
	return progress.Examine(cluster)
}
