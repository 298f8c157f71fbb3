// This file describes the harm that a change to the cluster metadata can do.

package health

import (
	"strings"

	"github.com/kraftctl/kraftctl/check/impact"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// riskOf returns a clause that describes how a change can stop clients or lose records. It
// returns "" if no such effect is known.
func riskOf(change *recentChange, metadata *image.Image) string {
	edit := change.Edit
	switch change.Kind {
	case timeline.ConfigChanged, timeline.QuotaChanged:
		if change.restoresValue {
			return ""
		}
		return riskOfValue(edit, metadata)
	case timeline.ACLAdded, timeline.ACLRemoved:
		return riskOfACLChange(change)
	case timeline.UserChanged:
		return riskOfCredentialChange(edit)
	case timeline.TopicDeleted:
		return "the topic's records are deleted; its clients either fail or automatically recreate it as an empty topic"
	case timeline.PartitionsAdded:
		return "producers now map keys to different partitions"
	case timeline.LeaderUnclean:
		return "acknowledged records may have been lost"
	case timeline.BrokerUnregistered:
		if leavesReplicasUnavailable(change.Change, metadata) {
			return "the broker's replicas are unavailable until the broker restarts"
		}
	case timeline.BrokerRegistered:
		losesAddress := hasNewEndpoints(change.Change) && dropsEndpoint(change.Change)
		if losesAddress && !change.restoresValue {
			return "clients fail if they cannot connect to the addresses that the broker now advertises"
		}
	case timeline.DirectoryCordoned:
		return "Kafka cannot create topics if too few brokers have an uncordoned log directory"
	case timeline.FeatureChanged:
		// A feature without a level counts as level 0.
		before, _ := numberOf(edit.Before)
		after, _ := numberOf(edit.After)
		if after < before {
			return "clients that rely on the feature can fail"
		}
	}
	return ""
}

// leavesReplicasUnavailable reports whether the broker that a change unregistered has
// replicas, and is still fenced or unregistered.
func leavesReplicasUnavailable(change timeline.Change, metadata *image.Image) bool {
	if len(change.Nodes) == 0 {
		return false
	}
	broker := change.Nodes[0]
	return len(partitionsOnUnavailableBrokers(metadata)[broker]) > 0
}

// riskOfACLChange is like riskOf for an ACL that was added or removed.
func riskOfACLChange(change *recentChange) string {
	acl := change.Edit.ACL
	if acl == nil {
		return ""
	}

	isAdded := change.Kind == timeline.ACLAdded
	switch {
	case isAdded && acl.Permission == "DENY":
		return "a DENY rule overrides every ALLOW rule for the principal"
	case change.isFirstACL:
		return "the resource now has its first ACL, so allow.everyone.if.no.acl.found no longer grants access to it"
	case !isAdded && acl.Permission == "ALLOW":
		return "the principal loses access unless another ACL allows it"
	default:
		return ""
	}
}

// riskOfCredentialChange is like riskOf for a change of a SCRAM credential.
func riskOfCredentialChange(edit timeline.Edit) string {
	switch {
	case edit.Before == nil:
		return "" // a new credential
	case edit.After == nil:
		return "clients can no longer authenticate as this user with this SCRAM mechanism"
	default:
		return "clients that use the previous password can no longer authenticate"
	}
}

// riskOfValue is like riskOf for a change of a configuration or a quota.
func riskOfValue(edit timeline.Edit, metadata *image.Image) string {
	if limit := limitOf(edit.Key); limit != nil {
		if relaxesLimit(edit) {
			return ""
		}
		return limit.effect
	}

	var value string
	if edit.After != nil {
		value = *edit.After
	}

	// The broker's default for a topic config has the same name with the prefix "log.".
	key := strings.TrimPrefix(edit.Key, "log.")
	switch {
	case key == impact.MinISR:
		return riskOfMinISR(edit, metadata)
	case key == impact.Unclean && strings.EqualFold(value, "true"):
		return "a replica that lacks acknowledged records can be elected leader"
	case key == "cleanup.policy" && isCompacted(edit.After):
		return "brokers reject records without a key, and keep only the last record of each key"
	case key == "cleanup.policy" && isCompacted(edit.Before):
		return "brokers now delete old records by retention, even the last record of a key"
	case key == "max.connections.per.ip.overrides" && value != "":
		return limitOf("max.connections").effect
	case isConnectionSetting(key):
		return "clients and other brokers may no longer be able to connect or authenticate"
	default:
		return ""
	}
}

// relaxesLimit reports whether an edit removes a limit, raises it or leaves it unchanged.
func relaxesLimit(edit timeline.Edit) bool {
	if edit.After == nil {
		// The retention that applies instead may be shorter than the deleted one.
		return !strings.Contains(edit.Key, "retention")
	}

	after, isNumber := numberOf(edit.After)
	if !isNumber {
		return false
	}
	if after < 0 {
		return true // unlimited
	}

	before, hadNumber := numberOf(edit.Before)
	wasLimited := hadNumber && before >= 0
	return wasLimited && after >= before
}

// isCompacted reports whether a cleanup.policy, which is nil if not set, includes compaction.
func isCompacted(policy *string) bool {
	return policy != nil && strings.Contains(*policy, "compact")
}

// isConnectionSetting reports whether a key configures a listener, TLS or SASL.
func isConnectionSetting(key string) bool {
	return strings.Contains(key, "listener") || strings.Contains(key, "ssl.") || strings.Contains(key, "sasl.")
}

// riskOfMinISR is like riskOf for a change of min.insync.replicas.
func riskOfMinISR(edit timeline.Edit, metadata *image.Image) string {
	const defaultMinISR = 1

	// A value that is not set counts as 0.
	before, _ := numberOf(edit.Before)
	after, _ := numberOf(edit.After)
	isRaised := after > max(before, defaultMinISR)
	if !isRaised {
		return ""
	}

	// If the resource is a topic, its first partition shows the replication factor.
	if topic := metadata.Topics.ByName(edit.Resource.Name); topic != nil {
		partition, exists := topic.Partition(0)
		if exists && len(partition.Replicas) <= int(after) {
			return "writes with acks=all fail as soon as one replica is out of sync"
		}
	}
	return "writes with acks=all fail if a partition has fewer in-sync replicas than the new value"
}
