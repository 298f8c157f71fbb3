package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/access/source/kafkaversion"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Overrides holds the values of the --set flag, which corresponds to --override of
// kafka-server-start.sh.
type Overrides struct {
	values []string // each as key=value

	// deferKeyError, if set, receives the error for a misspelled key in place of the caller.
	deferKeyError func(error)
	// areKeysAccepted keeps a later call of Properties from reporting the same keys again.
	areKeysAccepted bool
}

// Register adds the flag to a command.
func (o *Overrides) Register(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&o.values, "set", nil,
		"override a setting in the configuration file, as `key=value` (repeatable)")
}

// IsPassed reports whether the command line has the flag.
func (o *Overrides) IsPassed() bool { return len(o.values) > 0 }

// Properties returns the overrides in the order in which they were passed. A misspelled key is
// an error. versionFlag and paths determine the Kafka version, as for [App.KafkaRelease].
func (o *Overrides) Properties(app *App, versionFlag string, paths ...string) ([]config.Property, error) {
	var properties []config.Property
	for i, setting := range o.values {
		key, value, isValid := splitSetting(setting)
		if !isValid {
			// The message omits the argument, because it may be or contain a password.
			err := fmt.Errorf("invalid value for --set (occurrence %d on the command line): must be key=value", i+1)
			return nil, UsageError(err, "for example, --set node.id=2")
		}
		if strings.Contains(value, release.Redacted) { // pasted from a printed command
			err := fmt.Errorf("invalid value for --set %s: %s is only a placeholder", key, release.Redacted)
			return nil, UsageError(err, "replace "+release.Redacted+" with the value that you passed before")
		}
		// Helm's --set takes several settings, as in "log.dirs=/data,ssl.key.password=SECRET".
		if _, isJoined := release.CutJoinedSecret(key, value); isJoined && !release.Sensitive(key) {
			err := fmt.Errorf("invalid value for --set %s: the value includes another setting, which is a secret", key)
			return nil, UsageError(err, "pass each setting in its own --set")
		}
		properties = append(properties, config.Property{Key: key, Value: value})
	}

	if o.areKeysAccepted {
		return properties, nil
	}
	if err := checkKeys(app, properties, kafkaversion.ForConfigs(versionFlag, paths...)); err != nil {
		if o.deferKeyError == nil {
			return nil, err
		}
		o.deferKeyError(err)
	}
	o.areKeysAccepted = true
	return properties, nil
}

// splitSetting splits a value of --set. In "ssl.key.password:c2VjcmV0=", the "=" is a part of the
// password, so the text before it is not a valid key.
func splitSetting(setting string) (key, value string, isValid bool) {
	key, value, found := strings.Cut(setting, "=")
	includesSecret := strings.ContainsAny(strings.TrimSpace(key), " :") && release.LooksSecret(key)
	return key, value, found && key != "" && !includesSecret
}

// checkKeys returns an error for the first key that no Kafka version reads, but that resembles a
// key of the node's version. Any other unknown key may belong to a plugin or to a distribution.
func checkKeys(app *App, overrides []config.Property, sources kafkaversion.Sources) error {
	for _, override := range overrides {
		if !release.IsUnknownConfigKey(override.Key) {
			continue
		}

		detected, _ := app.DetectKafkaVersion(sources) // the command reports an invalid version
		version := detected.Release
		similar, isSimilar := release.SimilarConfigKey(version, override.Key)
		if !isSimilar {
			continue
		}

		if version.IsFuture() {
			app.Notes().Advise(fmt.Sprintf("--set has the key %q, which resembles %s; assuming that the key "+
				"is new in Kafka %s", override.Key, similar, version))
			continue
		}
		err := fmt.Errorf("--set has the unknown key %q, which resembles %s", override.Key, similar)
		return UsageError(err, "rename the key to "+similar+"; if the key belongs to a plugin, omit it, "+
			"because kraftctl does not need the value")
	}
	return nil
}
