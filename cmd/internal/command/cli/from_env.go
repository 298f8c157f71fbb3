package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// This file implements --from-env, which takes the place of a configuration file.

const fromEnvFlag = "from-env"

// fromEnvValue is the value of --from-env. It sets --config to the image's env:// address, so
// that a command treats the environment like any other configuration.
type fromEnvValue struct {
	// Cobra keeps every flag with a completion in a global map, so a reference to the command or
	// its flag set would keep the whole tree alive.
	config *pflag.Flag
	image  string
}

func (v *fromEnvValue) String() string { return v.image }
func (v *fromEnvValue) Type() string   { return "string" }

func (v *fromEnvValue) Set(image string) error {
	if !source.SupportsImage(image) {
		return errors.New("must be " + strings.Join(source.EnvironmentImages(), " or ") + ", with an optional tag")
	}
	if v.config.Changed {
		return errors.New("cannot be combined with --config")
	}
	v.image = image
	v.config.Changed = true
	return v.config.Value.Set(source.EnvironmentAddress(image))
}

// RegisterFromEnv adds --from-env to a command that has --config.
func RegisterFromEnv(cmd *cobra.Command) {
	images := source.EnvironmentImages()
	cmd.Flags().Var(&fromEnvValue{config: cmd.Flag("config")}, fromEnvFlag,
		"read the configuration from KAFKA_* variables as this `image[:tag]` does: "+strings.Join(images, " or "))

	// This fails only for an undefined flag.
	_ = cmd.RegisterFlagCompletionFunc(fromEnvFlag, cobra.FixedCompletions(images, cobra.ShellCompDirectiveNoFileComp))
}

// RegisterFromEnv adds --from-env. Call it after [ConfigOptions.Register].
func (o *ConfigOptions) RegisterFromEnv(cmd *cobra.Command) {
	RegisterFromEnv(cmd)
	o.hasFromEnv = true
}

// checkFromEnv returns a usage error if --from-env was passed along with a file.
func (o *ConfigOptions) checkFromEnv(cmd *cobra.Command) error {
	if !cmd.Flags().Changed(fromEnvFlag) {
		return nil
	}
	if address := source.EnvironmentAddress(cmd.Flag(fromEnvFlag).Value.String()); o.File != address {
		return source.MultipleConfigsError([]string{address, o.File})
	}
	return nil
}

// WarnAboutIgnoredVariables prints a warning if the environment describes another node, or
// other directories, than the file or the overrides that the user has passed.
func (app *App) WarnAboutIgnoredVariables(file *source.ConfigFile, overrides []config.Property) {
	variables := app.Opener.IgnoredVariables(file, overrides)
	if len(variables) == 0 {
		return
	}
	if file.IsFromVariables() {
		app.warn(fmt.Sprintf("using --set, which conflicts with %s in the environment; "+
			"Kafka's image does not see --set, so change the variables instead", text.JoinFirstTen(variables)))
		return
	}
	app.Notes().Warn(fmt.Sprintf("using %s, which conflicts with %s in the environment; "+
		"if Kafka's image reads its settings from variables, replace the file with --from-env %s",
		file.Name, text.JoinFirstTen(variables), strings.Join(source.EnvironmentImages(), " or --from-env ")))
}

// NameVariables returns err with the variables for the settings that it mentions, if the
// command has read its configuration from the environment.
func (app *App) NameVariables(err error) error {
	if explained, ok := errors.AsType[*ExitError](err); ok && explained.Err != nil {
		message := strings.Join(slices.Concat([]string{err.Error(), explained.Hint}, explained.Details), "\n")
		if variables := app.Opener.DescribeVariables(message); variables != "" {
			explained.Details = append(explained.Details, variables)
		}
	}
	return err
}
