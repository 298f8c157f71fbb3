package cli

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/whichkafka"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/kraft/remote"
	"github.com/kraftctl/kraftctl/metaprops"
)

// Overrides holds the values of the --set flag, which corresponds to --override of
// kafka-server-start.sh.
type Overrides struct {
	values []string
}

// Register adds the flag to a command.
func (o *Overrides) Register(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&o.values, "set", nil,
		"override a setting in the configuration file, as `key=value` (repeatable)")
}

// Properties returns the overrides in the order in which they were passed.
func (o *Overrides) Properties() ([]config.Property, error) {
	var properties []config.Property
	for i, text := range o.values {
		key, value, found := strings.Cut(text, "=")
		if !found || key == "" {
			// The argument is not quoted, because it may be or contain a password.
			err := fmt.Errorf("invalid value for --set (occurrence %d on the command line): must be key=value", i+1)
			return nil, UsageError(err, "for example, --set node.id=2")
		}
		properties = append(properties, config.Property{Key: key, Value: value})
	}
	return properties, nil
}

// LocationKeys are the settings that locate a node's log directories.
var LocationKeys = []string{"log.dirs", "log.dir", "metadata.log.dir"}

// ReadNodeConfigs reads the configuration files of some nodes. It returns an error for a
// file of any other kind.
func (app *App) ReadNodeConfigs(names []string) ([]*Configuration, error) {
	var files []*Configuration
	for _, name := range names {
		file, err := app.ReadConfig(name)
		if err != nil {
			return nil, err
		}
		if filepath.Base(name) == metaprops.Name || !config.OfNode(file.Text) {
			return nil, UsageError(fmt.Errorf("file %s is not a Kafka server configuration file", name),
				"pass the node's server.properties or its log directory")
		}
		files = append(files, file)
	}
	return files, nil
}

// Parse interprets the configuration as a Kafka version does.
func (c *Configuration) Parse(version release.Release, overrides []config.Property) *collect.Config {
	return collect.ParseConfig(c.Text, c.Options(version, overrides...))
}

// VersionFact returns a detected Kafka version as an observed fact. If none was detected, it
// assumes the newest version that accepts all of the files, or else the newest version.
func VersionFact(answer whichkafka.Answer, files []*Configuration, overrides []config.Property) collect.Fact[release.Release] {
	if answer.Guess == "" {
		return collect.Observe(answer.Release)
	}

	assumed := release.Newest()
	for _, version := range slices.Backward(release.All()) {
		isRejected := func(file *Configuration) bool { return file.Check(version, overrides...).Refusal != nil }
		if !slices.ContainsFunc(files, isRejected) {
			assumed = version
			break
		}
	}
	return collect.Assume(assumed, fmt.Sprintf("the node runs Kafka %s; pass --kafka-version if it does not", assumed))
}

// UsesJAASFile reports whether KAFKA_OPTS points Kafka to a JAAS file. If it does not, the
// answer is unknown, because Kafka may be started with another environment.
func (app *App) UsesJAASFile() collect.Fact[bool] {
	if options, _ := app.LookupEnv("KAFKA_OPTS"); strings.Contains(options, "java.security.auth.login.config") {
		return collect.Observe(true)
	}
	return collect.NotKnown[bool](collect.Reason{Cause: collect.NotAvailable, Message: "KAFKA_OPTS does not name a JAAS file"})
}

// ClassPath returns the class path of the Kafka installation that a configuration file
// belongs to, or that the environment points to.
func (app *App) ClassPath(configFile string, version release.Release) collect.Fact[[]string] {
	question := whichkafka.Question{LookupEnv: app.LookupEnv, Paths: []string{configFile}}
	if entries := question.ClassPath(version); entries != nil {
		return collect.Observe(entries)
	}
	return collect.NotKnown[[]string](collect.Reason{
		Cause:   collect.NotAvailable,
		Message: fmt.Sprintf("cannot find the libs directory of Apache Kafka %s", version),
		Hint:    "set KAFKA_HOME to the Kafka installation",
	})
}

// ClusterState implements [collect.Connector].
func (app *App) ClusterState(controllers remote.Options) (*image.Image, error) {
	return StateOf(app, controllers)
}
