package image

import (
	"slices"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// DisklessTopics returns the sorted names of the topics whose records are not on the brokers'
// disks; see [metalog.IsDiskless]. files has the static settings of the brokers, if they are known.
func (img *Image) DisklessTopics(files ...metalog.Settings) []string {
	clusterDefaults := func(key string) (string, bool) {
		value, isSet := img.Configs[Resource{Type: BrokerConfig}][key]
		return value, isSet
	}
	isDefault := metalog.IsDisklessByDefault(append([]metalog.Settings{clusterDefaults}, files...)...)

	var names []string
	if isDefault {
		for _, topic := range img.Topics.inOrder() {
			if metalog.IsDiskless(topic.Name, img.Configs[Resource{Type: TopicConfig, Name: topic.Name}], isDefault) {
				names = append(names, topic.Name)
			}
		}
	} else {
		// Only a topic with settings of its own can be diskless, and most topics have none.
		for resource, own := range img.Configs {
			isDiskless := resource.Type == TopicConfig && metalog.IsDiskless(resource.Name, own, isDefault)
			if isDiskless && img.Topics.ByName(resource.Name) != nil {
				names = append(names, resource.Name)
			}
		}
	}
	slices.Sort(names)
	return names
}
