package source

import (
	"cmp"
	"errors"
	"io/fs"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

const (
	commonConfigFlag     = kafka.ClientFileFlag
	brokerConfigFlag     = "--broker-command-config"
	controllerConfigFlag = "--controller-command-config"
)

// clientFilePlaceholders has a separate placeholder for each flag, because the files differ.
var clientFilePlaceholders = map[string]string{
	commonConfigFlag:     "CLIENT_FILE",
	brokerConfigFlag:     "BROKER_CLIENT_FILE",
	controllerConfigFlag: "CONTROLLER_CLIENT_FILE",
}

// HasRoleConfig reports whether brokers and controllers have separate client settings.
func (k *Kafka) HasRoleConfig() bool {
	return k.BrokerClientFile != "" || k.ControllerClientFile != ""
}

// flags returns the flags with which a suggested command connects in the same way.
func (k *Kafka) flags() []string {
	var words []string
	common, broker, controller := k.clientFiles()
	for _, file := range []clientFile{common, broker, controller} {
		if file.name != "" {
			words = append(words, file.flag, PrintableFlagValue(file.flag, file.name))
		}
	}
	for _, mapping := range k.Resolve {
		words = append(words, "--resolve", mapping)
	}
	return words
}

// FlagsForController returns the flags of [Opener.AccessFlags] for a command that has the kafka://
// address of a controller. Such an address gets the file of --command-config, so the controllers' file
// moves to that flag, and the brokers' file to --broker-command-config.
func FlagsForController(flags []string) []string {
	controller := slices.Index(flags, controllerConfigFlag)
	if controller < 0 {
		return flags
	}

	common := slices.Index(flags, commonConfigFlag)
	hasBrokerFile := slices.Contains(flags, brokerConfigFlag)
	if common < 0 && !hasBrokerFile {
		return flags // the only file applies to any address
	}

	flags = slices.Clone(flags)
	flags[controller] = commonConfigFlag
	switch {
	case common < 0:
	case hasBrokerFile:
		flags = slices.Delete(flags, common, common+2) // neither role uses that file
	default:
		flags[common] = brokerConfigFlag
	}
	return flags
}

// clientFile is a client properties file and the flag that names it.
type clientFile struct {
	flag string
	name string // empty if the flag was not passed
}

// PrintableFlagValue returns the value with which a suggested command repeats a flag, such as
// "--command-config". If the flag names a client file that the current command has used up, such as
// /dev/fd/63, or has the content of a file, the result is a placeholder. Any other value is returned unchanged.
func PrintableFlagValue(flag, value string) string {
	placeholder, namesClientFile := clientFilePlaceholders[flag]
	if namesClientFile && (value == inputfs.Stdin || fsx.IsSingleUse(value) || isFileContent(value)) {
		return placeholder
	}
	return value
}

// isFileContent reports whether the value of a flag consists of settings rather than a path, as after
// $(command) instead of <(command). It can then have passwords, and must not be printed.
func isFileContent(value string) bool {
	if !strings.ContainsAny(value, "=\n") {
		return false
	}
	_, err := fsx.OS{}.Lstat(value)
	return err != nil && !errors.Is(err, fs.ErrPermission)
}

// clientFiles returns the value of each flag that names a client file.
func (k *Kafka) clientFiles() (common, broker, controller clientFile) {
	return clientFile{flag: commonConfigFlag, name: k.ClientFile},
		clientFile{flag: brokerConfigFlag, name: k.BrokerClientFile},
		clientFile{flag: controllerConfigFlag, name: k.ControllerClientFile}
}

// clientFileFor returns the file for a kind of listener, or the zero value if there is none.
// The flag for a specific role takes precedence over --command-config. If the role is not
// known, any of the files is used, starting with that of --command-config.
func (k *Kafka) clientFileFor(role kafka.Role) clientFile {
	common, broker, controller := k.clientFiles()

	var candidates []clientFile
	switch role {
	case kafka.Broker:
		candidates = []clientFile{broker, common}
	case kafka.Controller:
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

// requireClientFileFor returns a usage error if the flags do not tell which client file applies to a
// kafka:// address. A server shows whether it is a broker or a controller only after authentication.
func (k *Kafka) requireClientFileFor(address string) error {
	common, broker, controller := k.clientFiles()
	if common.name != "" || broker.name == "" || controller.name == "" || broker.name == controller.name {
		return nil
	}
	hint := "for a broker's address, replace " + broker.flag + " with " + common.flag +
		"; for a controller's address, replace " + controller.flag + " with " + common.flag
	return fault.New(fault.Usage, hint, "cannot tell whether %s or %s applies to %s",
		broker.flag, controller.flag, address)
}

// applyClientFiles replaces the security settings in opts with those that the flags select.
func (k *Kafka) applyClientFiles(opts *kafka.Options) error {
	roleFile := k.clientFileFor(opts.Role)
	if roleFile.name != "" {
		settings, err := k.readClientFile(roleFile)
		if err != nil {
			return err
		}
		opts.Settings = settings
	}

	// A client that starts at a broker may go on to connect to the controllers, whose
	// listener can require different settings.
	controllerFile := k.clientFileFor(kafka.Controller)
	if controllerFile.name != "" && controllerFile != roleFile {
		settings, err := k.readClientFile(controllerFile)
		if err != nil {
			return err
		}
		opts.ControllerSettings = &settings
	}
	return nil
}

// ClientSettings reads the file of --command-config.
func (k *Kafka) ClientSettings(file string) (kafka.Settings, error) {
	return k.readClientFile(clientFile{flag: commonConfigFlag, name: file})
}

// addressInClientFile returns the address in bootstrap.servers or bootstrap.controllers of a client
// properties file. It returns "" if there is none, or if file is "".
func (k *Kafka) addressInClientFile(file string) (string, error) {
	if file == "" {
		return "", nil
	}
	settings, err := k.ClientSettings(file)
	if err != nil {
		return "", err
	}

	list := cmp.Or(settings.Properties["bootstrap.servers"], settings.Properties["bootstrap.controllers"])
	if strings.TrimSpace(list) == "" {
		return "", nil
	}
	if _, err := kafka.ParseServers(list); err != nil {
		// The error would quote the value, which may come from a config provider.
		return "", fault.New(fault.Usage, "correct the file, or pass kafka://HOST:PORT",
			"%s: the bootstrap servers must be a list of HOST:PORT", file)
	}
	return ClusterAddress(list), nil
}

// readClientFile reads the settings of a Kafka client. The files that they name, including
// the JAAS file, are read with the permissions of the user who owns the settings.
func (k *Kafka) readClientFile(file clientFile) (kafka.Settings, error) {
	if isFileContent(file.name) {
		return kafka.Settings{}, fault.New(fault.Usage, "to pass the output of a command, use <(COMMAND)",
			"invalid value for %s: must be the path of an existing file, not its content", file.flag)
	}

	content, err := k.configs.readProperties(file.name)
	if err != nil {
		hint := "pass the path of a client properties file to " + file.flag
		if errors.Is(err, fs.ErrPermission) {
			hint = fsx.PermissionHintFor(err)
		}
		return kafka.Settings{}, fault.AsUsage(fault.FlagFileError("read", file.flag, file.name, err), hint)
	}

	// A client of Kafka runs with whatever it reads, and its errors are about TLS or the login.
	if faults := java.FindEncodingFaults(content.Text); len(faults) > 0 && k.configs.isFirstWarningAbout(file.name) {
		err := fault.New(fault.Usage, faults[0].Artifact.Hint(), "%s: %w", file.name, faults[0])
		k.env.Console.WarnAbout(err, "Kafka's clients misread such a line, and so does kraftctl.")
	}

	// Only a client's settings may name pipes. What is written to a pipe in a node's configuration
	// is meant for Kafka.
	options := content.Options(release.Newest())
	options.ReadFile = k.configs.streams.ReferenceReader(content.authority)
	properties, resolved, err := config.ParseClientProperties(content.Text, options)
	if err != nil {
		return kafka.Settings{}, explainClientFile(err, options)
	}

	// A JAAS error does not fail the read. It is passed on as the reason why the settings
	// cannot be used.
	jvm := k.configs.jvmFromEnvironment(content.authority)
	jvm.ReadFile = options.ReadFile
	loginErr := kafka.AddClientLogin(jvm, properties)
	return kafka.Settings{
		Properties: properties,
		Resolved:   resolved,
		ReadFile:   options.ReadFile,
		JVM:        &jvm,
		Unusable:   loginErr,
	}, nil
}

// explainClientFile returns an error of [config.ParseClientProperties] as a usage error with a hint.
func explainClientFile(err error, options config.Options) error {
	if problem, ok := errors.AsType[*config.Problem](err); ok {
		return fault.AsUsage(err, problem.Hint)
	}

	unresolved, ok := errors.AsType[*config.UnresolvedError](err)
	switch {
	case !ok:
		return fault.AsUsage(err, "")
	case options.Shared:
		return fault.New(fault.Usage, fsx.SharedConfigHint, "%s: %s: cannot resolve %s: %w",
			unresolved.File, unresolved.Key, unresolved.Reference, fsx.ErrSharedConfig)
	default:
		return fault.New(fault.Usage, "correct the reference, or add its provider to config.providers",
			"%s: %s: no value found for %s", unresolved.File, unresolved.Key, unresolved.Reference)
	}
}
