// This file looks up the settings that running brokers report.

package infer

import (
	"maps"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
)

// RunningConfigs returns the configurations that the local and the remote brokers report.
func RunningConfigs(p *check.Pass) facts.BrokerConfigs {
	configs := facts.BrokerConfigs{}
	maps.Copy(configs, p.Cluster.RemoteConfigs)
	for _, n := range check.Configured(p.AllNodes) {
		if n.Facts.RunningConfig.Known() {
			configs[n.NodeID] = n.Facts.RunningConfig
		}
	}
	return configs
}

// RunningValues returns the values of a key on the brokers that have reported one, in no particular order.
func RunningValues(p *check.Pass, key string) []string {
	var values []string
	for _, configs := range RunningConfigs(p) {
		if value := configs.Value[key].Value; value != nil {
			values = append(values, *value)
		}
	}
	return values
}

// ParseNumber parses an optional configuration value, and reports whether it is a number.
func ParseNumber(value *string) (float64, bool) {
	if value == nil {
		return 0, false
	}
	number, err := strconv.ParseFloat(strings.TrimSpace(*value), 64)
	return number, err == nil
}
