package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// BrokerConfig describes one configuration key of a running node. Kafka does not reveal the
// values of secrets.
type BrokerConfig struct {
	Value *string // the effective value; nil for a secret or a key without a value
	File  *string // the value in the file at startup; nil for a secret or if InFile is false

	InFile  bool // whether the configuration file had the key at startup
	Dynamic bool // whether the key has a dynamic value, which overrides the file

	// First is the value from the source with the highest precedence. It differs from Value
	// if the broker has rejected a change. It is nil for a secret, and if that source sets
	// the value under a different key.
	First *Synonym
}

// Synonym is Kafka's term for the value that one source has for a key. Source is
// [config.FromFile] for both the configuration file and Kafka's built-in default.
type Synonym struct {
	Value  string
	Source config.Source
}

// ErrOtherBroker is the error of [Cluster.BrokerConfigs] if the server has none of the given IDs.
var ErrOtherBroker = errors.New("leads to another broker")

// LeaderConfigs is like [Cluster.BrokerConfigs] for the active controller. It requires Kafka 3.7 (KIP-919).
func (c *Cluster) LeaderConfigs(ctx context.Context, keys ...string) (map[string]BrokerConfig, error) {
	l := leader{cluster: c}
	if _, err := l.discover(ctx); err != nil {
		return nil, err
	}
	return c.BrokerConfigs(ctx, l.server, []int32{l.id}, keys...)
}

// BrokerConfigs returns the given keys of the node at server, including defaults, or all keys
// if none is given. A node describes only itself. If the caller does not know which node
// is at server, ids can list several candidates.
func (c *Cluster) BrokerConfigs(
	ctx context.Context, server string, ids []int32, keys ...string,
) (map[string]BrokerConfig, error) {
	req := kmsg.NewPtrDescribeConfigsRequest()
	req.IncludeSynonyms = true
	for _, id := range ids {
		resource := kmsg.NewDescribeConfigsRequestResource()
		resource.ResourceType = kmsg.ConfigResourceTypeBroker
		resource.ResourceName = strconv.Itoa(int(id))
		resource.ConfigNames = keys
		req.Resources = append(req.Resources, resource)
	}
	resp, err := req.RequestWith(ctx, c.At(server))
	if err != nil {
		return nil, err
	}

	// Use the first ID for which the node did not return an error.
	lastErr := fmt.Errorf("%s is not a broker of this cluster", server)
	for _, resource := range resp.Resources {
		if resource.ErrorCode == kerr.InvalidRequest.Code {
			lastErr = fault.New(fault.Failure, "check advertised.listeners and any port mapping",
				"%s %w", server, ErrOtherBroker)
			continue
		}
		if err := c.ResponseError(server, "DescribeConfigs", resource.ErrorCode, resource.ErrorMessage); err != nil {
			lastErr = err
			continue
		}
		values := map[string]BrokerConfig{}
		for _, entry := range resource.Configs {
			values[entry.Name] = newBrokerConfig(&entry)
		}
		return values, nil
	}
	return nil, lastErr
}

// newBrokerConfig converts one entry of a DescribeConfigs response. The entry's synonyms are
// the values from all sources, in order of precedence.
func newBrokerConfig(entry *kmsg.DescribeConfigsResponseResourceConfig) BrokerConfig {
	result := BrokerConfig{Value: entry.Value}
	for i, synonym := range entry.ConfigSynonyms {
		if synonym.Name != entry.Name {
			continue // This source sets the value under a different key.
		}
		takesPrecedence := i == 0
		if takesPrecedence && synonym.Value != nil {
			result.First = &Synonym{Value: *synonym.Value, Source: sourceOf(synonym.Source)}
		}
		switch synonym.Source {
		case kmsg.ConfigSourceStaticBrokerConfig:
			result.File = synonym.Value
			result.InFile = true
		case kmsg.ConfigSourceDynamicBrokerConfig, kmsg.ConfigSourceDynamicDefaultBrokerConfig:
			result.Dynamic = true
		}
	}
	return result
}

// sourceOf converts the source of a value from the Kafka protocol's representation.
// config.FromDefault is the dynamic default for all brokers, not Kafka's built-in default.
func sourceOf(source kmsg.ConfigSource) config.Source {
	switch source {
	case kmsg.ConfigSourceDynamicBrokerConfig:
		return config.FromBroker
	case kmsg.ConfigSourceDynamicDefaultBrokerConfig:
		return config.FromDefault
	default:
		return config.FromFile
	}
}

// secretPlaceholder has the form of a config provider reference, which no check mistakes for a value.
const secretPlaceholder = "${secret}"

// AsProperties returns a properties file with the keys that are set on a running node, and with the
// given keys even if they have their default values. Kafka hides the values of secrets and of the keys
// that it does not define. Those have a placeholder, and are listed in unknown; see [config.Options].
func AsProperties(running map[string]BrokerConfig, defaults ...string) (file []byte, unknown []string) {
	for _, key := range slices.Sorted(maps.Keys(running)) {
		entry := running[key]
		isSet := entry.InFile || entry.Dynamic || slices.Contains(defaults, key)
		if !isSet || strings.HasPrefix(key, "config.providers") { // the node has resolved all references
			continue
		}

		value := secretPlaceholder
		if entry.Value != nil {
			value = *entry.Value
		} else {
			unknown = append(unknown, key)
		}
		file = fmt.Appendf(file, "%s=%s\n", java.EscapeKey(key, java.ToStream), java.EscapeValue(value, java.ToStream))
	}
	return file, unknown
}

// Difference is a key whose value in a running node differs from that in its file. A value is
// empty if it is not set, and secrets are redacted.
type Difference struct {
	Key  string
	Runs string // the value in the running node
	File string // the value in the file
}

// String describes the difference for the user.
func (d Difference) String() string {
	const unset = "no value"
	return fmt.Sprintf("%s (running with %s, file has %s)", d.Key, cmp.Or(d.Runs, unset), cmp.Or(d.File, unset))
}

// OverriddenConfigs returns the keys in a node's configuration file that have a different dynamic
// value in running, which is the result of [Cluster.BrokerConfigs]. Secrets cannot be compared.
func OverriddenConfigs(node *config.Node, running map[string]BrokerConfig) []Difference {
	var overridden []Difference
	for _, entry := range node.Props.EffectiveEntries() {
		live := running[entry.Key]
		fileValue, isComparable := node.Text(entry.Key)
		if !isComparable || !live.Dynamic || live.Value == nil || *live.Value == fileValue {
			continue
		}

		// A value that the node has loaded from a config provider is not shown.
		if written, isResolved := node.AsWritten(entry.Key); isResolved {
			fileValue = written
		}
		overridden = append(overridden, Difference{
			Key:  entry.Key,
			Runs: release.HideValue(entry.Key, *live.Value),
			File: release.HideValue(entry.Key, fileValue),
		})
	}
	return overridden
}
