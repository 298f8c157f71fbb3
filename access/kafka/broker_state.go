// This file has the requests with which a broker's client listener describes the cluster. A broker
// answers most of them from its own copy of the metadata, without an error if that copy is stale.

package kafka

import (
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// MetadataOffset returns the offset of the last metadata record that server has applied, which
// Kafka reports as the epoch of the finalized features. It is negative if server reports none.
func (c *Cluster) MetadataOffset(ctx context.Context, server string) (int64, error) {
	return metadataOffsetOf(c.serverConn(server).freshVersions(ctx))
}

// LastMetadataOffset is like [Cluster.MetadataOffset], but uses an earlier response if there is one.
func (c *Cluster) LastMetadataOffset(ctx context.Context, server string) (int64, error) {
	return metadataOffsetOf(c.Versions(ctx, server))
}

func metadataOffsetOf(versions *kmsg.ApiVersionsResponse, err error) (int64, error) {
	switch {
	case err != nil:
		return 0, err
	case KindOf(versions) != KRaftNode:
		return -1, nil // in ZooKeeper mode, the epoch is the version of a znode
	default:
		return versions.FinalizedFeaturesEpoch, nil
	}
}

// RegisteredBrokers lists the brokers that have the listener at server. Before Kafka 4.0, the list
// omits the fenced brokers, and hasFenced is false.
func (c *Cluster) RegisteredBrokers(
	ctx context.Context, server string,
) (brokers []kmsg.DescribeClusterResponseBroker, hasFenced bool, err error) {
	const versionWithFenced = 2 // KIP-1073

	req := kmsg.NewPtrDescribeClusterRequest()
	req.IncludeFencedBrokers = true
	resp, err := req.RequestWith(ctx, c.At(server))
	if err != nil {
		return nil, false, err
	}
	err = c.ResponseError(server, "Describe", resp.ErrorCode, resp.ErrorMessage)
	return resp.Brokers, resp.Version >= versionWithFenced, err
}

// Metadata returns the unfenced brokers, and all topics that the client may describe.
func (c *Cluster) Metadata(ctx context.Context, server string) (*kmsg.MetadataResponse, error) {
	const versionWithTopicIDs = 10

	resp, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, c.At(server))
	if err != nil {
		return nil, err
	}
	if resp.Version < versionWithTopicIDs {
		return nil, fmt.Errorf("%s does not report topic IDs, so it is not a KRaft broker", server)
	}
	return resp, c.ResponseError(server, "Describe", resp.ErrorCode, nil)
}

// Reassignment has the replicas that are being added to and removed from a partition.
type Reassignment struct{ Adding, Removing []int32 }

// Reassignments returns the reassignments in progress. A broker forwards the request, and does not
// answer while it cannot reach an active controller.
func (c *Cluster) Reassignments(ctx context.Context, server string) (map[metadata.TopicPartition]Reassignment, error) {
	resp, err := kmsg.NewPtrListPartitionReassignmentsRequest().RequestWith(ctx, c.At(server))
	if err != nil {
		return nil, err
	}

	moves := map[metadata.TopicPartition]Reassignment{}
	for _, topic := range resp.Topics {
		for _, p := range topic.Partitions {
			name := metadata.TopicPartition{Topic: topic.Topic, Partition: p.Partition}
			moves[name] = Reassignment{Adding: p.AddingReplicas, Removing: p.RemovingReplicas}
		}
	}
	return moves, c.ResponseError(server, "Describe", resp.ErrorCode, resp.ErrorMessage)
}

// EligibleLeaders has the replicas outside the ISR that Kafka can elect cleanly (KIP-966).
type EligibleLeaders struct{ ELR, LastKnownELR []int32 }

// topicsPerRequest keeps a response with the details of topics below maxResponseBytes.
const topicsPerRequest = 200

// EligibleLeaders returns the eligible leader replicas of the partitions of some topics.
func (c *Cluster) EligibleLeaders(
	ctx context.Context, server string, topics []string,
) (map[metadata.TopicPartition]EligibleLeaders, error) {
	const maxPages = 1000 // each has up to 2000 partitions

	eligible := map[metadata.TopicPartition]EligibleLeaders{}
	for batch := range slices.Chunk(topics, topicsPerRequest) {
		req := kmsg.NewPtrDescribeTopicPartitionsRequest()
		for _, name := range batch {
			req.Topics = append(req.Topics, kmsg.DescribeTopicPartitionsRequestTopic{Topic: name})
		}

		for page := 0; page == 0 || req.Cursor != nil; page++ {
			if page == maxPages {
				return nil, fmt.Errorf("%s sent more than %d pages of partitions", server, maxPages)
			}
			resp, err := req.RequestWith(ctx, c.At(server))
			if err != nil {
				return nil, err
			}
			for _, topic := range resp.Topics {
				for _, p := range topic.Partitions {
					if len(p.EligibleLeaderReplicas)+len(p.LastKnownELR) > 0 {
						name := metadata.TopicPartition{Topic: truncateMessage(topic.Topic), Partition: p.Partition}
						eligible[name] = EligibleLeaders{ELR: p.EligibleLeaderReplicas, LastKnownELR: p.LastKnownELR}
					}
				}
			}
			req.Cursor = (*kmsg.DescribeTopicPartitionsRequestCursor)(resp.NextCursor)
		}
	}
	return eligible, nil
}

// TopicConfigs holds the configurations of some topics, without secrets.
type TopicConfigs struct {
	Own       map[string]map[string]string // the values that are set on a topic, by topic and key
	Inherited map[string]string            // what the queried broker uses if a topic has no value
}

// TopicConfigs returns the given keys of some topics, or all keys if none is given. After an error,
// the result has the topics that could be described.
func (c *Cluster) TopicConfigs(ctx context.Context, server string, topics, keys []string) (TopicConfigs, error) {
	configs := TopicConfigs{Own: map[string]map[string]string{}, Inherited: map[string]string{}}
	var requests []*kmsg.DescribeConfigsRequest
	for batch := range slices.Chunk(topics, topicsPerRequest) {
		req := kmsg.NewPtrDescribeConfigsRequest()
		for _, name := range batch {
			req.Resources = append(req.Resources, kmsg.DescribeConfigsRequestResource{
				ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name, ConfigNames: keys,
			})
		}
		requests = append(requests, req)
	}

	var lastErr error
	for resp, err := range pipeline(ctx, c.At(server), requests) {
		if err != nil {
			return configs, err
		}

		for _, topic := range resp.(*kmsg.DescribeConfigsResponse).Resources {
			switch topic.ErrorCode {
			case 0:
				configs.add(topic.ResourceName, topic.Configs)
			case kerr.UnknownTopicOrPartition.Code: // the topic has just been deleted
			case kerr.TopicAuthorizationFailed.Code:
				lastErr = fault.New(fault.Usage, "", "%s lacks the DescribeConfigs permission on topic %s",
					c.securityFor(server).principal, truncate(topic.ResourceName))
			default:
				lastErr = c.ResponseError(server, "DescribeConfigs", topic.ErrorCode, topic.ErrorMessage)
			}
		}
	}
	return configs, lastErr
}

func (t TopicConfigs) add(topic string, entries []kmsg.DescribeConfigsResponseResourceConfig) {
	for _, entry := range entries {
		switch {
		case entry.Value == nil:
		case entry.Source != kmsg.ConfigSourceDynamicTopicConfig:
			t.Inherited[entry.Name] = *entry.Value
		case t.Own[topic] == nil:
			t.Own[topic] = map[string]string{entry.Name: *entry.Value}
		default:
			t.Own[topic][entry.Name] = *entry.Value
		}
	}
}
