package reconcile

import (
	"strconv"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/kraft/coordinator"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// adoptedConfigs returns the configuration of a topic that was found on the disks but is
// missing from the metadata.
//
// The real configuration is lost, so an ordinary topic must not delete or compact anything
// until the operator has restored it. The internal topics get the settings with which Kafka
// creates them (the topicConfigs methods of the coordinators).
func adoptedConfigs(topic *Adoption) map[string]string {
	const (
		segmentBytes = "104857600" // 100 MiB
		unlimited    = "-1"
	)

	// min.insync.replicas must not exceed the number of replicas that were found.
	minISR := strconv.Itoa(min(2, topic.ReplicationFactor))

	switch topic.Topic {
	case coordinator.OffsetsTopic:
		return map[string]string{
			"cleanup.policy":   "compact",
			"compression.type": "producer",
			"segment.bytes":    segmentBytes,
		}
	case coordinator.TransactionsTopic:
		return map[string]string{
			"cleanup.policy":                 "compact",
			"compression.type":               "uncompressed",
			"min.insync.replicas":            minISR,
			"segment.bytes":                  segmentBytes,
			"unclean.leader.election.enable": "false",
		}
	case coordinator.ShareStateTopic:
		return map[string]string{
			"cleanup.policy":      "delete",
			"compression.type":    "producer",
			"min.insync.replicas": minISR,
			"retention.ms":        unlimited,
			"segment.bytes":       segmentBytes,
		}
	case coordinator.RemoteLogTopic:
		// These are the settings of Kafka 4.3, and retention.bytes. Kafka would lose track of
		// remote segments if the brokers' log.retention.bytes applied to this topic.
		return map[string]string{
			"cleanup.policy":       "delete",
			"min.insync.replicas":  minISR,
			facts.RemoteStorageKey: "false",
			"retention.bytes":      unlimited,
			"retention.ms":         unlimited,
		}
	default:
		return map[string]string{"cleanup.policy": "delete", "retention.bytes": unlimited, "retention.ms": unlimited}
	}
}

// topicConfigRecord returns the record that sets one key of a topic's configuration.
func topicConfigRecord(topic, key, value string) metadata.Record {
	return &metadata.ConfigRecord{
		ResourceType: image.TopicConfig,
		ResourceName: topic,
		Name:         key,
		Value:        metadata.Str(value),
	}
}
