package inspection

import (
	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cluster/replay"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// atUsage is the help of the --at flag.
const atUsage = "use the metadata as it was at this `position`: " + cli.PointForms

// BrokerViewHelp is the paragraph in the help of the commands that accept a broker's view.
const BrokerViewHelp = `If you pass a broker and kraftctl cannot read the metadata log from the controllers, the
command uses the broker's metadata. It warns if that metadata may be stale or may lack topics.`

// StateFlags holds the flags of commands that load the cluster state at some point.
type StateFlags struct {
	replay.Request // only At is a flag

	kafkaVersion string // empty to detect the version
	showSecrets  bool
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
func (f *StateFlags) open(app *cli.App, path string) (*replay.Loader, error) {
	version, err := app.ReleaseOr(f.kafkaVersion, release.Newest())
	if err != nil {
		return nil, err
	}
	return replay.Open(replayEnv(app), path, version)
}

// WithState loads the state that f selects from path, calls use with it, and closes the log.
// If use succeeds but the log is corrupt, the result is an error with exit code 1.
func WithState(app *cli.App, path string, f *StateFlags, use func(*replay.Loader, *image.Image) error) error {
	scope, end := app.Scope()
	defer end()

	version, err := scope.ReleaseOr(f.kafkaVersion, release.Newest())
	if err != nil {
		return err
	}
	loader, img, err := replay.Load(replayEnv(scope), path, version, f.Request)
	if err != nil {
		return err
	}
	err = use(loader, img)
	return cli.Verdict(err, loader.Damages == 0)
}

// replayEnv returns the environment for package replay.
func replayEnv(app *cli.App) replay.Env {
	const versionFlag = "" // --kafka-version concerns only the feature levels
	return replay.Env{
		Opener:  app.Opener,
		Now:     app.Now,
		Suggest: app.Suggest,
		Report:  func(format string, args ...any) { app.Logf("kraftctl: "+format+"\n", args...) },
		VersionOf: func(file string) (release.Release, error) {
			return app.ReleaseOr(versionFlag, release.Newest(), file)
		},
	}
}
