package cli

import (
	"errors"
	"io/fs"

	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

const (
	commonConfigFlag     = "--command-config"
	brokerConfigFlag     = "--broker-command-config"
	controllerConfigFlag = "--controller-command-config"
)

// RegisterRoleConfigs adds the flags of a command that connects to both brokers and controllers.
func (app *App) RegisterRoleConfigs(flags *pflag.FlagSet) {
	flags.StringVar(&app.remote.brokerConfig, "broker-command-config", "",
		"client properties `file` for broker listeners only (overrides --command-config)")
	flags.StringVar(&app.remote.controllerConfig, "controller-command-config", "",
		"client properties `file` for controller listeners only (overrides --command-config)")
}

// HasRoleConfig reports whether brokers and controllers have separate client settings.
func (app *App) HasRoleConfig() bool {
	return app.remote.brokerConfig != "" || app.remote.controllerConfig != ""
}

// clientFile is a client properties file and the flag that names it.
type clientFile struct {
	flag string
	name string // empty if the flag was not passed
}

// clientFileFor returns the file for a kind of listener, or the zero value if there is none.
// The flag for a specific role takes precedence over --command-config. If the role is not
// known, any of the files is used, starting with that of --command-config.
func (f *remoteFlags) clientFileFor(role remote.Role) clientFile {
	common := clientFile{flag: commonConfigFlag, name: f.config}
	broker := clientFile{flag: brokerConfigFlag, name: f.brokerConfig}
	controller := clientFile{flag: controllerConfigFlag, name: f.controllerConfig}

	var candidates []clientFile
	switch role {
	case remote.Broker:
		candidates = []clientFile{broker, common}
	case remote.Controller:
		candidates = []clientFile{controller, common}
	default:
		candidates = []clientFile{common, broker, controller}
	}

	for _, file := range candidates {
		if file.name != "" {
			return file
		}
	}
	return clientFile{}
}

// applyClientFiles replaces the security settings in opts with those that the flags select.
func (app *App) applyClientFiles(opts *remote.Options) error {
	roleFile := app.remote.clientFileFor(opts.Role)
	if roleFile.name != "" {
		settings, err := app.readClientFile(roleFile)
		if err != nil {
			return err
		}
		opts.Use(settings)
	}

	// A client that starts at a broker may go on to connect to the controllers, whose
	// listener can require different settings.
	controllerFile := app.remote.clientFileFor(remote.Controller)
	if controllerFile.name != "" && controllerFile != roleFile {
		settings, err := app.readClientFile(controllerFile)
		if err != nil {
			return err
		}
		opts.ControllerSettings = &settings
	}
	return nil
}

// ClientSettings reads the file of --command-config.
func (app *App) ClientSettings(file string) (remote.Settings, error) {
	return app.readClientFile(clientFile{flag: commonConfigFlag, name: file})
}

// readClientFile reads the settings of a Kafka client. The files that they name, including
// the JAAS file, are read with the permissions of the user who owns the settings.
func (app *App) readClientFile(file clientFile) (remote.Settings, error) {
	content, err := app.ReadConfig(file.name)
	if err != nil {
		hint := "pass the path of a client properties file to " + file.flag
		if errors.Is(err, fs.ErrPermission) {
			hint = fsx.PermissionHintFor(err)
		}
		return remote.Settings{}, UsageError(FlagFileError("read", file.flag, file.name, err), hint)
	}

	options := content.Options(release.Newest())
	properties, resolved, err := config.ParseClientProperties(content.Text, options)
	if err != nil {
		return remote.Settings{}, err
	}

	// A JAAS error does not fail the read. It is passed on as the reason why the settings
	// cannot be used.
	loginErr := app.jvmFromEnvironment(content.authority).AddClientLogin(properties)
	return remote.Settings{
		Properties: properties,
		Resolved:   resolved,
		ReadFile:   options.ReadFile,
		Unusable:   loginErr,
	}, nil
}
