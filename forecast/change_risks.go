// This file describes the harm that a change to the cluster metadata can do.

package forecast

import (
	"strings"

	"github.com/kraftctl/kraftctl/forecast/impact"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// riskOf returns a clause that describes how a change can stop clients or lose records. It
// returns "" if no such effect is known.
func riskOf(change *recentChange, isFirstACL bool, metadata *image.Image) string {
	edit := change.Edit
	switch change.Kind {
	case timeline.ConfigChanged, timeline.QuotaChanged:
		if change.restoresValue {
			return ""
		}
		return riskOfValue(edit, metadata)
	case timeline.ACLAdded:
		if edit.ACL != nil && edit.ACL.Permission == "DENY" {
			return "a DENY rule overrides every ALLOW rule for the principal"
		}
		if isFirstACL {
			return "with the first ACL on a resource, allow.everyone.if.no.acl.found no longer applies to the resource"
		}
	case timeline.ACLRemoved:
		if edit.ACL != nil && edit.ACL.Permission == "ALLOW" {
			return "the principal loses access unless another ACL allows it"
		}
	case timeline.UserChanged:
		if edit.Before != nil && edit.After == nil {
			return "clients can no longer authenticate as this user with this SCRAM mechanism"
		}
		if edit.Before != nil {
			return "clients that use the previous password can no longer authenticate"
		}
	case timeline.TopicDeleted:
		return "the topic's records are deleted, and its clients fail or create an empty topic"
	case timeline.PartitionsAdded:
		return "producers now map keys to different partitions"
	case timeline.LeaderUnclean:
		return "acknowledged records may have been lost"
	case timeline.BrokerUnregistered:
		if len(change.Nodes) > 0 && len(partitionsByBroker(metadata)[change.Nodes[0]]) > 0 {
			return "the broker's replicas are unavailable until the broker restarts"
		}
	case timeline.BrokerRegistered:
		if hasNewEndpoints(change.Change) && !change.restoresValue && dropsEndpoint(change.Change) {
			return "clients of the listener fail unless they can connect to the address that the broker now advertises"
		}
	case timeline.DirectoryCordoned:
		return "Kafka cannot create topics if too few brokers have an uncordoned log directory"
	case timeline.FeatureChanged:
		before, _ := numberOf(edit.Before)
		if after, _ := numberOf(edit.After); after < before {
			return "clients that rely on the feature can fail"
		}
	}
	return ""
}

// riskOfValue is like riskOf for a change of a configuration or a quota.
func riskOfValue(edit timeline.Edit, metadata *image.Image) string {
	before, hadNumber := numberOf(edit.Before)
	after, hasNumber := numberOf(edit.After)
	if l := limitOf(edit.Key); l != nil {
		isUnlimited := after < 0
		wasLimited := hadNumber && before >= 0
		isNoLower := wasLimited && after >= before
		isRaised := hasNumber && (isUnlimited || isNoLower)
		isLifted := edit.After == nil && !strings.Contains(edit.Key, "retention")
		if isRaised || isLifted {
			return ""
		}
		return l.effect
	}

	value := ""
	if edit.After != nil {
		value = *edit.After
	}
	switch key := strings.TrimPrefix(edit.Key, "log."); {
	case key == impact.MinISR && after > max(before, 1):
		return riskOfMinISR(int(after), metadata.Topics.ByName(edit.Resource.Name))
	case key == impact.Unclean && strings.EqualFold(value, "true"):
		return "a replica that lacks acknowledged records can be elected leader"
	case key == "cleanup.policy" && strings.Contains(value, "compact"):
		return "brokers reject records without a key, and keep only the last record of each key"
	case key == "cleanup.policy" && edit.Before != nil && strings.Contains(*edit.Before, "compact"):
		return "brokers now delete records that compaction kept"
	case key == "max.connections.per.ip.overrides" && value != "":
		return limitOf("max.connections").effect
	case strings.Contains(key, "listener"), strings.Contains(key, "ssl."), strings.Contains(key, "sasl."):
		return "clients and other brokers may no longer be able to connect or authenticate"
	default:
		return ""
	}
}

// riskOfMinISR describes a higher min.insync.replicas. topic is nil for a broker's value.
func riskOfMinISR(required int, topic *image.Topic) string {
	if topic != nil {
		if partition, exists := topic.Partition(0); exists && len(partition.Replicas) <= required {
			return "writes with acks=all fail as soon as one replica is out of sync"
		}
	}
	return "writes with acks=all fail if fewer replicas are in sync"
}
