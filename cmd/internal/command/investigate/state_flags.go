package investigate

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cluster/remote"
	"github.com/kraftctl/kraftctl/cluster/source"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// atUsage is the help of the --at flag.
const atUsage = "use the metadata as it was at this `position`: " + cli.PointForms

// StateFlags holds the flags of commands that load the cluster state at some point.
type StateFlags struct {
	At           string // the log position; empty for the end of the log
	kafkaVersion string // empty to detect the version
	showSecrets  bool

	// SkipPartitions is not a flag. A command sets it if it does not need the partitions of
	// topics, to save time and memory.
	SkipPartitions bool

	// LocatesQuietly suppresses the notes and warnings about At, for a command that explains
	// that position itself.
	LocatesQuietly bool

	// acceptsBrokerView is not a flag either. A command sets it if a [facts.BrokerView] has what
	// the command needs.
	acceptsBrokerView bool

	// showsVoters makes the loader compare the voters with the log, which reads the older segments.
	showsVoters bool
}

// register adds all of the flags to cmd.
func (f *StateFlags) register(cmd *cobra.Command) {
	f.RegisterAt(cmd)
	f.registerVersionAndSecrets(cmd)
}

// RegisterAt adds --at to cmd.
func (f *StateFlags) RegisterAt(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.At, "at", "", atUsage)
}

// registerVersionAndSecrets adds --kafka-version and --show-secrets to cmd.
func (f *StateFlags) registerVersionAndSecrets(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.kafkaVersion, "kafka-version", "",
		"Kafka `version` that you run; used only to report feature levels that this version lacks "+
			"(default: auto-detect, or else the latest)")
	cmd.Flags().BoolVar(&f.showSecrets, "show-secrets", false, "print secrets instead of masking them")
}

// open opens path for the Kafka version that is specified or detected.
func (f *StateFlags) open(app *cli.App, path string) (*StateLoader, error) {
	version, err := app.ReleaseOr(f.kafkaVersion, release.Newest())
	if err != nil {
		return nil, err
	}
	return openStateLoader(app, path, version)
}

// WithState loads the state that f selects from path, calls use with it, and closes the log.
// If use succeeds but the log is corrupt, the result is an error with exit code 1.
func WithState(app *cli.App, path string, f *StateFlags, use func(*StateLoader, *image.Image) error) error {
	scope, end := app.Scope()
	defer end()

	loader, err := f.open(scope, path)
	if failure, isBroker := errors.AsType[*remote.BrokerOnlyError](err); isBroker && f.acceptsBrokerView {
		// A broker knows only the present state.
		if _, point := source.SplitPoint(path); point != "" || f.At != "" {
			return err
		}
		if loader, err = openBrokerView(scope, path, failure, f); err != nil {
			return err
		}
		return use(loader, loader.broker.Image)
	}
	if err != nil {
		return err
	}
	if f.SkipPartitions {
		loader.Skip = metadata.IsValidPartitionRecord
	}
	loader.locatesQuietly = f.LocatesQuietly
	img, err := loader.At(f.At)
	if err != nil {
		return err
	}
	if f.showsVoters && f.At == "" && loader.point == "" {
		fault, err := loader.CorrectVoters(img)
		if fault != nil {
			loader.Report("showing the voters in the log, which the node does not use: %s [%s]",
				fault.Evidence, fault.Kind)
		}
		if err != nil {
			return err
		}
	}
	loader.AddStaticVoters(img)

	if err := use(loader, img); err != nil {
		return err
	}
	return loader.verdict()
}
