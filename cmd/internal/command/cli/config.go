package cli

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/whichkafka"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/validate"
)

// ConfigOptions are the flags of every command that reads one node's configuration.
type ConfigOptions struct {
	File         string
	KafkaVersion string
	overrides    Overrides

	file *Configuration // see Read
}

// Register adds the flags to a command.
func (o *ConfigOptions) Register(cmd *cobra.Command) {
	cmd.Flags().StringVarP(&o.File, "config", "c", "",
		"node configuration `file`, such as server.properties (can also be passed as an argument)")
	o.overrides.Register(cmd)
	RegisterKafkaVersion(cmd, &o.KafkaVersion)
	_ = cmd.MarkFlagRequired("config") // the flag is there
	cmd.Args = cobra.MaximumNArgs(1)
	cmd.PreRunE = func(cmd *cobra.Command, args []string) error {
		switch {
		case len(args) == 0:
			return nil
		case o.File != "":
			return GivenTwice([]string{o.File, args[0]})
		}
		return cmd.Flags().Set("config", args[0])
	}
}

// IsConfig reports whether an argument that may also be a directory or an archive of a node is a file of text: a configuration. What is
// wrong with a file is reported where it is opened.
func IsConfig(name string) bool {
	info, err := os.Stat(name)
	if err != nil || !info.Mode().IsRegular() {
		return false
	}
	f, err := fsx.OS{}.Open(name)
	if err != nil {
		return false
	}
	defer f.Close()
	head := make([]byte, 512)
	n, err := io.ReadFull(f, head)
	return (err == nil || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)) && !bytes.ContainsFunc(head[:n], func(r rune) bool {
		return r < ' ' && !strings.ContainsRune("\t\n\r\f", r)
	})
}

// SplitConfigs separates the configurations among arguments from the log directories, archives and addresses, of which there must be one.
func SplitConfigs(args []string) (paths, configs []string, err error) {
	for _, arg := range args {
		if IsConfig(arg) {
			configs = append(configs, arg)
		} else {
			paths = append(paths, arg)
		}
	}
	if len(paths) == 0 {
		return nil, nil, UsageError(fmt.Errorf("missing log directory argument (%s is a configuration file)",
			configs[0]), "also specify the node's log directory, such as /var/lib/kafka")
	}
	return paths, configs, nil
}

// OneConfig takes the configuration out of the arguments of a command that has one at most.
func OneConfig(args []string, config *string) ([]string, error) {
	paths, configs, err := SplitConfigs(args)
	if *config != "" {
		configs = append([]string{*config}, configs...)
	}
	switch {
	case err != nil:
		return nil, err
	case len(configs) > 1:
		return nil, GivenTwice(configs)
	case len(configs) == 1:
		*config = configs[0]
	}
	return paths, nil
}

// GivenTwice returns the error for several configurations where one is meant.
func GivenTwice(configs []string) error {
	return UsageError(fmt.Errorf("expected one configuration file, but got %s and %s", configs[0], configs[1]),
		"specify only one configuration file")
}

// Read returns the configuration file and the overrides. The file is read only once,
// because it can be a pipe.
func (o *ConfigOptions) Read(app *App) (*Configuration, []config.Property, error) {
	overrides, err := o.overrides.Properties()
	if err != nil {
		return nil, nil, err
	}
	if o.file == nil {
		if o.file, err = app.ReadConfig(o.File); err != nil {
			return nil, nil, err
		}
	}
	return o.file, overrides, nil
}

// UseStoredNodeID overrides the node ID in the configuration file with the one in
// meta.properties, and prints a note if they differ. Kafka does not start unless they
// match, so a running node must have been given the stored ID in another way, such as
// --override. An ID that the user passed with --set takes precedence.
func (o *ConfigOptions) UseStoredNodeID(app *App, version release.Release) error {
	file, overrides, err := o.Read(app)
	if err != nil {
		return err
	}
	isNodeID := func(p config.Property) bool { return p.Key == "node.id" || p.Key == "broker.id" }
	if slices.ContainsFunc(overrides, isNodeID) {
		return nil
	}

	node := file.Check(version, overrides...).Node
	if node.MetadataLogDir == "" {
		return nil
	}
	stored := collect.ReadMeta(node.Disk, node.MetadataLogDir).Value.NodeID
	if stored == nil || *stored == node.NodeID {
		return nil
	}

	o.overrides.values = append(o.overrides.values, fmt.Sprintf("node.id=%d", *stored))
	if _, hasBrokerID := node.Props.Lookup("broker.id"); hasBrokerID {
		// Kafka rejects a broker.id that differs from node.id.
		o.overrides.values = append(o.overrides.values, fmt.Sprintf("broker.id=%d", *stored))
	}

	configured := "has no valid node.id"
	if node.NodeID >= 0 {
		configured = fmt.Sprintf("has node.id=%d", node.NodeID)
	}
	fmt.Fprintf(app.Err, "kraftctl: note: using node ID %d from %s (%s %s); to use another ID, pass --set node.id=ID\n",
		*stored, metaprops.FileIn(node.MetadataLogDir), o.File, configured)
	return nil
}

// UnresolvedError returns the error for a reference whose value a command cannot do without.
func (o *ConfigOptions) UnresolvedError(reference config.Unresolved) error {
	return unusableConfig(o.describeUnresolved(reference), reference.Hint+", or pass the value with --set "+reference.Key+"=VALUE")
}

func (o *ConfigOptions) describeUnresolved(reference config.Unresolved) error {
	return fmt.Errorf("%s: cannot resolve %s in %s: %s",
		Located(o.File, reference.Pos.Line), reference.Reference, reference.Key, reference.Reason)
}

// Node reads the configuration by the rules of a release. The error says which line is to blame. A value that a config provider has to give,
// and cannot give here, is an error only where it shows what the node is and where its directories are.
func (o *ConfigOptions) Node(app *App, r release.Release) (*config.Node, error) {
	file, overrides, err := o.Read(app)
	if err != nil {
		return nil, err
	}
	verdict := file.Check(r, overrides...)
	for _, reference := range verdict.Unresolved {
		if format.Reads(reference.Key) {
			return nil, o.UnresolvedError(reference)
		}
		fmt.Fprintf(app.Err, "kraftctl: warning: %v (this command does not need the value)\n", o.describeUnresolved(reference))
	}
	if verdict.Refusal != nil {
		return nil, refusedConfig(o.File, r, verdict)
	}
	return verdict.Node, nil
}

// ConfigError reports that a node's configuration cannot be read: the file, a value a config provider has to give, or Kafka's rules
// stand in the way.
type ConfigError struct{ error }

func (e *ConfigError) Unwrap() error { return e.error }

func unusableConfig(err error, hint string) error { return UsageError(&ConfigError{err}, hint) }

// refusedConfig words Kafka's refusal of a configuration, with the place Kafka does not say.
func refusedConfig(file string, r release.Release, verdict *config.Verdict) error {
	problem := verdict.Refusal
	var others []string
	for _, other := range verdict.Problems[1:] {
		others = append(others, fmt.Sprintf("another error in %s: %s", Located(file, other.Pos.Line), other.Message))
	}
	return &ExitError{
		Code: ExitUsage, Err: &ConfigError{fmt.Errorf("%s: Kafka %s rejects this configuration: %s",
			Located(file, problem.Pos.Line), r, problem.Message)},
		Details: others, Hint: problem.Hint,
	}
}

// Located returns a place in a file as an editor understands it; line 0 is the file as a whole.
func Located(file string, line int) string { return finding.Place{File: file, Line: line}.String() }

// Configuration is the content of a configuration file, together with the permissions
// and the environment that its references are resolved with.
type Configuration struct {
	Text []byte
	Disk fsx.OS // the file system with the permissions of the node's user

	options   config.Options
	authority fsx.Authority
}

// ReadFile reads a file that a person has named, which may be a pipe, or "-" for standard input.
func (app *App) ReadFile(name string) ([]byte, error) {
	text, _, err := app.read(name)
	return text, err
}

func (app *App) read(name string) ([]byte, fsx.Authority, error) {
	if name == "-" {
		return fsx.ReadConfigInput(app.In, "standard input")
	}
	return fsx.ReadConfigOrStream(name)
}

// ReadConfig reads a configuration that a person has named, as ReadFile does. The node's user is whoever owns it.
func (app *App) ReadConfig(name string) (*Configuration, error) {
	text, authority, err := app.read(name)
	if err != nil {
		return nil, UnreadableConfig(err)
	}
	disk, err := authority.Disk()
	if err != nil {
		return nil, UnreadableConfig(err)
	}

	options := app.ReferenceOptions(authority)
	options.File = name
	options.Disk = disk
	options.FindJVM = app.jvmFinder(authority)
	return &Configuration{Text: text, Disk: disk, options: options, authority: authority}, nil
}

// ReferenceOptions returns the options that resolve the references of a configuration
// within the limits of its authority.
func (app *App) ReferenceOptions(authority fsx.Authority) config.Options {
	options := config.Options{ReadFile: authority.ReadFile, User: authority.User(), Shared: authority.Shared()}
	if !authority.Restricted() {
		options.Env = app.LookupEnv
	}
	return options
}

// ReadConfigAs reads the configuration that a running node has named, as the node's user could, and with the
// environment of the node.
func ReadConfigAs(user fsx.OS, process *collect.Process, name string) (*Configuration, error) {
	text, err := user.ReadFile(name)
	if err != nil {
		return nil, UnreadableConfig(err)
	}
	lookup := func(key string) (string, bool) { value, ok := process.Env[key]; return value, ok }
	options := config.Options{File: name, Env: lookup, Disk: user, User: user.User()}
	options.FindJVM = func(*config.Node) config.JVM { return process.JVM(user.ReadFile) }
	return &Configuration{Text: text, Disk: user, options: options}, nil
}

// Options returns the surroundings in which a release reads the configuration.
func (c *Configuration) Options(r release.Release, overrides ...config.Property) config.Options {
	options := c.options
	options.Release = r
	options.Overrides = overrides
	return options
}

// Check reads the configuration as a release does.
func (c *Configuration) Check(r release.Release, overrides ...config.Property) *config.Verdict {
	return config.Check(c.Text, c.Options(r, overrides...))
}

// UnreadableConfig returns the error for a configuration that cannot be opened or read.
func UnreadableConfig(err error) error {
	hint := "pass the path of the node's server.properties to --config"
	if errors.Is(err, fs.ErrPermission) {
		hint = fsx.PermissionHintFor(err)
	}
	return unusableConfig(fmt.Errorf("cannot read the configuration file: %w", err), hint)
}

// RegisterKafkaVersion adds the flag that chooses the release to act as.
func RegisterKafkaVersion(cmd *cobra.Command, into *string) {
	cmd.Flags().StringVar(into, "kafka-version", "",
		fmt.Sprintf("Kafka `version` that you run, from %s to %s (default: auto-detect)",
			release.Oldest(), release.Newest()))
}

// Which answers which Kafka release a command acts as, with the environment and the settings of the working directory as sources, too.
func (app *App) Which(q whichkafka.Question) (whichkafka.Answer, error) {
	settings, err := LoadSettings("")
	if err != nil {
		return whichkafka.Answer{}, err
	}
	if q.LookupEnv = app.LookupEnv; settings != nil {
		q.Settings, q.SettingsName = settings.KafkaVersion, validate.SettingsName
	}
	answer, err := app.FindKafkaVersion(q)
	return answer, UsageError(err, "")
}

// OrNewest takes the result of Which for a command that can fall back to the newest version.
func (app *App) OrNewest(answer whichkafka.Answer, err error) (release.Release, error) {
	app.NoteAssumedVersion(answer)
	return answer.Release, err
}

// NoteAssumedVersion tells the user if the Kafka version is only a guess.
func (app *App) NoteAssumedVersion(answer whichkafka.Answer) {
	if answer.Guess != "" {
		fmt.Fprintf(app.Err, "kraftctl: note: %s; assuming Kafka %s. Use --kafka-version to specify the version\n",
			answer.Guess, answer.Release)
	}
}

// KafkaRelease returns the release that a command acts as which can do with the newest; paths are configurations, or programs of a Kafka.
func (app *App) KafkaRelease(flag string, paths ...string) (release.Release, error) {
	return app.OrNewest(app.Which(whichkafka.Question{Flag: flag, Paths: paths}))
}

// ReleaseOr answers for commands whose help names the release that they take when nothing else names one.
func (app *App) ReleaseOr(flag string, otherwise release.Release, configs ...string) (release.Release, error) {
	answer, err := app.Which(whichkafka.Question{Flag: flag, Paths: configs})
	if answer.Guess != "" {
		return otherwise, nil
	}
	return answer.Release, err
}

// LoadSettings reads the settings file: the one named, which must be there, or that of the working directory. Without
// one the result is nil.
func LoadSettings(name string) (*validate.Settings, error) {
	optional := name == ""
	if optional {
		name = validate.SettingsName
	}
	// After sudo -u kafka, the working directory is often one that the user cannot search.
	if _, err := os.Lstat(name); optional && errors.Is(err, fs.ErrPermission) {
		return nil, nil
	}
	text, err := fsx.OS{}.ReadFile(name)
	if optional && errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, UsageError(fmt.Errorf("cannot read the kraftctl settings file: %w", err), "")
	}
	settings, err := validate.ParseSettings(text)
	if err != nil {
		return nil, UsageError(fmt.Errorf("%s: %w", name, err), "")
	}
	return settings, nil
}
