package facts

import (
	"github.com/kraftctl/kraftctl/access/source/nodeconfig"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// StorageSettings returns the configuration that consists of [nodeconfig.StorageSettings].
func (c *Config) StorageSettings() *Config {
	return ParseConfig(nodeconfig.StorageSettings(c.Node), config.Options{File: c.Node.File, Release: c.Node.Release})
}
