package facts

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// Config is a node's configuration file as a Kafka version interprets it. It contains
// secrets.
type Config struct {
	*config.Verdict

	Text      []byte            // the content of the file
	Overrides []config.Property // the settings that take precedence over the file

	ParseOptions config.Options // needed to parse Text again after decoding
}

// ParseConfig interprets the text of a configuration file.
func ParseConfig(text []byte, options config.Options) *Config {
	return &Config{
		Verdict:      config.Check(text, options),
		Text:         text,
		Overrides:    options.Overrides,
		ParseOptions: options,
	}
}

// AsSet returns the set that consists of the node with this configuration, for [collect.Collect].
func (c *Config) AsSet() *source.Set {
	return source.SetOf(source.NewConfigFile(c.Text, c.ParseOptions))
}

// HoldsReplicas reports whether Kafka looks for partitions in one of a node's directories.
func HoldsReplicas(settings *config.Node, dir string) bool {
	return settings.IsBroker() && slices.Contains(settings.LogDirs, dir)
}
