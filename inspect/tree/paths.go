package tree

import (
	"fmt"
	"strconv"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// DefaultName stands for the default entity or resource, which has no name, in paths and lists.
const DefaultName = "<default>"

// AffectedPaths returns the paths that a metadata record or control record affects. The image
// must be the state before the record, because it supplies the topic names. Transaction
// markers and records that do not change the state have no paths.
func AffectedPaths(img *image.Image, rec any) []string {
	switch r := rec.(type) {
	case *metadata.TopicRecord:
		return topicPaths(r.Name, r.TopicId, "")
	case *metadata.RemoveTopicRecord:
		if t := img.Topics.ByID(r.TopicId); t != nil {
			// Deleting a topic also deletes its configuration.
			return append(topicPaths(t.Name, t.ID, ""), "/configs/topic/"+t.Name)
		}
		return nil
	case *metadata.PartitionRecord:
		return topicPathsByID(img, r.TopicId, "/"+strconv.Itoa(int(r.PartitionId)))
	case *metadata.PartitionChangeRecord:
		return topicPathsByID(img, r.TopicId, "/"+strconv.Itoa(int(r.PartitionId)))
	case *metadata.ClearElrRecord:
		if t := img.Topics.ByName(r.TopicName); t != nil {
			return topicPaths(t.Name, t.ID, "")
		}
		// A record without a topic name applies to all topics.
		return []string{"/topics/byName", "/topics/byId"}
	case *metadata.RegisterBrokerRecord:
		return []string{brokerPath(r.BrokerId)}
	case *metadata.UnregisterBrokerRecord:
		return []string{brokerPath(r.BrokerId)}
	case *metadata.FenceBrokerRecord:
		return []string{brokerPath(r.Id)}
	case *metadata.UnfenceBrokerRecord:
		return []string{brokerPath(r.Id)}
	case *metadata.BrokerRegistrationChangeRecord:
		return []string{brokerPath(r.BrokerId)}
	case *metadata.RegisterControllerRecord:
		return []string{controllerPath(r.ControllerId)}
	case *metadata.UnregisterControllerRecord:
		return []string{controllerPath(r.ControllerId)}
	}
	return fixedPaths(rec)
}

// fixedPaths implements [AffectedPaths] for records that concern neither topics nor node
// registrations. Their paths do not depend on the image.
func fixedPaths(rec any) []string {
	switch r := rec.(type) {
	case *metadata.ConfigRecord:
		resource := resourceNameInPath(r.ResourceName)
		return []string{"/configs/" + NameOrNumber(ConfigTypes, r.ResourceType) + "/" + resource + "/" + r.Name}
	case *metadata.ClientQuotaRecord:
		return []string{"/quotas/" + image.QuotaEntityName(r) + "/" + r.Key}
	case *metadata.FeatureLevelRecord:
		return []string{"/features/" + r.Name}
	case *metadata.ProducerIdsRecord:
		return []string{"/producerIds"}
	case *metadata.AccessControlEntryRecord:
		return []string{"/acls/" + r.Id.String()}
	case *metadata.RemoveAccessControlEntryRecord:
		return []string{"/acls/" + r.Id.String()}
	case *metadata.UserScramCredentialRecord:
		return []string{"/users/" + r.Name + "/" + NameOrNumber(image.Mechanisms, r.Mechanism)}
	case *metadata.RemoveUserScramCredentialRecord:
		return []string{"/users/" + r.Name + "/" + NameOrNumber(image.Mechanisms, r.Mechanism)}
	case *metadata.DelegationTokenRecord:
		return []string{"/tokens/" + r.TokenId}
	case *metadata.RemoveDelegationTokenRecord:
		return []string{"/tokens/" + r.TokenId}
	case *metadata.ZkMigrationStateRecord:
		return []string{"/migration"}
	case *metadata.LeaderChangeMessage, *metadata.KRaftVersionRecord:
		return []string{"/quorum"}
	case *metadata.VotersRecord:
		return []string{"/voters"}
	}
	return nil
}

// resourceNameInPath returns the path element for the name of an [image.Resource].
func resourceNameInPath(name string) string {
	if name == "" {
		return DefaultName
	}
	return name
}

// topicPathsByID is like topicPaths, but looks up the name. An unknown topic has only the
// path by ID.
func topicPathsByID(img *image.Image, id metadata.UUID, suffix string) []string {
	if t := img.Topics.ByID(id); t != nil {
		return topicPaths(t.Name, id, suffix)
	}
	return []string{"/topics/byId/" + id.String() + suffix}
}

// topicPaths returns the two paths of a topic, by name and by ID, followed by suffix.
func topicPaths(name string, id metadata.UUID, suffix string) []string {
	return []string{"/topics/byName/" + name + suffix, "/topics/byId/" + id.String() + suffix}
}

func controllerPath(id int32) string { return fmt.Sprintf("/controllers/%d", id) }

func brokerPath(id int32) string { return fmt.Sprintf("/brokers/%d", id) }
