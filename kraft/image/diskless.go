package image

import (
	"slices"
	"strings"
)

// DisklessTopics returns the sorted names of the topics whose records are not on the brokers'
// disks. Each of files looks up a key in the static settings of a broker, if those are known.
func (img *Image) DisklessTopics(files ...func(key string) (value string, isSet bool)) []string {
	clusterDefaults := func(key string) (string, bool) {
		value, isSet := img.Configs[Resource{Type: BrokerConfig}][key]
		return value, isSet
	}
	isDefault := isDisklessByDefault(slices.Concat([]func(string) (string, bool){clusterDefaults}, files)...)

	var names []string
	if isDefault {
		for _, topic := range img.Topics.inOrder() {
			if isDiskless(topic.Name, img.Configs[Resource{Type: TopicConfig, Name: topic.Name}], isDefault) {
				names = append(names, topic.Name)
			}
		}
	} else {
		// Only a topic with settings of its own can be diskless, and most topics have none.
		for resource, own := range img.Configs {
			isDisklessTopic := resource.Type == TopicConfig && isDiskless(resource.Name, own, isDefault)
			if isDisklessTopic && img.Topics.ByName(resource.Name) != nil {
				names = append(names, resource.Name)
			}
		}
	}
	slices.Sort(names)
	return names
}

// disklessKeys are the topic settings with which Aiven's Inkless keeps the records of a topic in
// object storage. Its early versions use the second one. The prefix "log." forms the name of the
// brokers' default. Inkless finalizes no feature, and its other topics are those of Apache Kafka.
var disklessKeys = []string{"diskless.enable", "inkless.enable"}

// isDiskless reports whether the brokers need no directory for the replicas of a topic. own has
// the settings of the topic. isDefault is the result of [isDisklessByDefault].
func isDiskless(topic string, own map[string]string, isDefault bool) bool {
	for _, key := range disklessKeys {
		if value, isSet := own[key]; isSet {
			return isTrue(value)
		}
	}
	isInternal := strings.HasPrefix(topic, "__")
	return isDefault && !isInternal
}

// isDisklessByDefault reports whether the settings of a broker make topics diskless. The first
// of the sources that has a value takes precedence.
func isDisklessByDefault(sources ...func(key string) (value string, isSet bool)) bool {
	for _, settings := range sources {
		for _, key := range disklessKeys {
			if value, isSet := settings("log." + key); isSet {
				return isTrue(value)
			}
		}
	}
	return false
}

func isTrue(value string) bool { return strings.EqualFold(strings.TrimSpace(value), "true") }
