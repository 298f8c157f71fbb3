package recovery

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// disableUncleanElections returns the records that turn off unclean leader election wherever
// it is enabled, and the entities that they change as flags of kafka-configs.sh. Otherwise, a
// replica on an empty disk would become leader if its broker returned first. That replica need
// not be in the ISR, so every seed has these records, even one that changes no ISR.
func disableUncleanElections(
	state *image.Image, adoptions []reconcile.Adoption,
) (records [][]byte, entities []string) {
	resources := slices.SortedFunc(maps.Keys(state.Configs), func(a, b image.Resource) int {
		return cmp.Or(cmp.Compare(a.Type, b.Type), cmp.Compare(a.Name, b.Name))
	})
	for _, resource := range resources {
		isEnabled := strings.EqualFold(strings.TrimSpace(state.Configs[resource][facts.Unclean]), "true")
		if !isEnabled || isReplacedTopic(resource, adoptions) {
			continue
		}

		change := &metadata.ConfigRecord{
			ResourceType: resource.Type,
			ResourceName: resource.Name,
			Name:         facts.Unclean,
			Value:        metadata.Str("false"),
		}
		records = append(records, metadata.AppendFramed(nil, change, 0))
		entities = append(entities, EntityFlag(resource))
	}
	return records, entities
}

// EntityFlag returns the flag of kafka-configs.sh that selects resource.
func EntityFlag(resource image.Resource) string {
	switch {
	case resource.Name == "":
		return "--broker-defaults"
	case resource.Type == image.BrokerConfig:
		return "--broker " + text.ShellQuote(resource.Name)
	default:
		return "--topic " + text.ShellQuote(resource.Name)
	}
}

// isReplacedTopic reports whether resource is a topic that the recovery replaces with a topic
// of the same name from the brokers' disks.
func isReplacedTopic(resource image.Resource, adoptions []reconcile.Adoption) bool {
	if resource.Type != image.TopicConfig {
		return false
	}
	return slices.ContainsFunc(adoptions, func(adoption reconcile.Adoption) bool {
		return adoption.ReplacesID != "" && adoption.Topic == resource.Name
	})
}

// EnableUncleanCommand returns one command line that enables unclean leader election again. entities
// are results of [EntityFlag].
func EnableUncleanCommand(connection kafkatool.Connection, entities []string) finding.Command {
	var commands []finding.Command
	var topics []string
	for _, entity := range entities {
		if topic, isTopic := strings.CutPrefix(entity, "--topic "); isTopic {
			topics = append(topics, topic)
		} else {
			commands = append(commands, connection.EnableConfig(strings.SplitN(entity, " ", 2), facts.Unclean))
		}
	}

	// The loop comes last, because it would repeat any command that followed it.
	if len(topics) > 0 {
		commands = append(commands, kafkatool.ForEachTopic(topics, func(topic string) finding.Command {
			return connection.EnableConfig(kafkatool.Topic(topic), facts.Unclean)
		}))
	}
	return finding.Sequence(commands...)
}
