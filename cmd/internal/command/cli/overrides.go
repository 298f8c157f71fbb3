package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/kraft/config"
)

// Overrides holds the values of the --set flag, which corresponds to --override of
// kafka-server-start.sh.
type Overrides struct {
	values []string // each as key=value
}

// Register adds the flag to a command.
func (o *Overrides) Register(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&o.values, "set", nil,
		"override a setting in the configuration file, as `key=value` (repeatable)")
}

// Properties returns the overrides in the order in which they were passed.
func (o *Overrides) Properties() ([]config.Property, error) {
	var properties []config.Property
	for i, setting := range o.values {
		key, value, found := strings.Cut(setting, "=")
		if !found || key == "" {
			// The message omits the argument, because it may be or contain a password.
			err := fmt.Errorf("invalid value for --set (occurrence %d on the command line): must be key=value", i+1)
			return nil, UsageError(err, "for example, --set node.id=2")
		}
		properties = append(properties, config.Property{Key: key, Value: value})
	}
	return properties, nil
}
