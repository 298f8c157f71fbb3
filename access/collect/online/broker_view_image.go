// This file assembles the cluster metadata of a [facts.BrokerView].

package online

import (
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// maxFullyDescribedTopics limits the topics of which all configs are requested. Kafka also sends
// the defaults, which take about 1.5 kB for each topic.
const maxFullyDescribedTopics = 2000

// readImage fills s.Image with the answers of s.Server, except for the topic configs. It records the
// requests that have failed.
func (s *BrokerState) readImage(ctx context.Context, conn *kafka.Cluster, detail viewDetail) error {
	versions, err := conn.Versions(ctx, s.Server)
	if err != nil {
		return err
	}
	for _, feature := range versions.FinalizedFeatures {
		s.Image.Features[feature.Name] = feature.MaxVersionLevel
	}

	registered, hasFenced, err := conn.RegisteredBrokers(ctx, s.Server)
	if err != nil {
		return err
	}
	s.listsFenced = hasFenced

	var listed *kmsg.MetadataResponse
	var moves map[metadata.TopicPartition]kafka.Reassignment
	queryTogether(
		func() { listed, err = conn.Metadata(ctx, s.Server) },
		func() { moves, s.ReassignmentsFailure = s.queryReassignments(ctx, conn) },
	)
	if err != nil {
		return err
	}
	if listed.ClusterID != nil {
		s.ClusterID = *listed.ClusterID
	}

	// Only the Metadata response decides which brokers are fenced, so that they match its partitions.
	for _, b := range registered {
		s.Image.Brokers[b.NodeID] = newViewBroker(b.NodeID, b.Host, b.Port, b.Rack, conn.Protocol())
		s.Image.Brokers[b.NodeID].Fenced = true
	}
	for _, b := range listed.Brokers {
		s.Image.Brokers[b.NodeID] = newViewBroker(b.NodeID, b.Host, b.Port, b.Rack, conn.Protocol())
	}

	if s.Quorum.Known() {
		s.addQuorum()
	}

	s.shrunkTopics = topicsWithShrunkISR(listed.Topics)
	var eligible map[metadata.TopicPartition]kafka.EligibleLeaders
	if detail >= withELR && s.Image.Features[release.ELRFeature] > 0 {
		eligible, err = conn.EligibleLeaders(ctx, s.Server, s.shrunkTopics)
		s.ELRFailure = failureOf(err)
	}

	s.addTopics(listed.Topics, moves, eligible)
	return nil
}

// queryReassignments returns the reassignments in progress. Like DescribeQuorum, the request needs an
// active controller and Describe on the cluster.
func (s *BrokerState) queryReassignments(
	ctx context.Context, conn *kafka.Cluster,
) (map[metadata.TopicPartition]kafka.Reassignment, *facts.Reason) {
	if !s.Quorum.Known() {
		return nil, &facts.Reason{Cause: s.Quorum.Reason.Cause, Message: facts.NoControllerQueried}
	}
	moves, err := conn.Reassignments(ctx, s.Server)
	return moves, failureOf(err)
}

// failureOf returns the reason for a failed request, or nil if err is nil.
func failureOf(err error) *facts.Reason {
	if err == nil {
		return nil
	}
	return &facts.Reason{Cause: classifyQueryError(err), Message: err.Error()}
}

func newViewBroker(id int32, host string, port int32, rack *string, protocol int16) *image.Broker {
	endpoint := image.Endpoint{Name: facts.UnnamedListener, Host: host, Protocol: protocol}
	endpoint.Port = uint16(port) //nolint:gosec // Kafka stores ports in 16 bits
	broker := &image.Broker{ID: id, Endpoints: []image.Endpoint{endpoint}}
	if rack != nil {
		broker.Rack.String = *rack
		broker.Rack.Valid = true
	}
	return broker
}

// addIfUnlisted adds a broker that no response lists, and that clients therefore cannot use.
func (s *BrokerState) addIfUnlisted(id int32) {
	if s.Image.Brokers[id] == nil {
		s.Image.Brokers[id] = &image.Broker{ID: id, Fenced: true}
	}
}

// addQuorum adds the leader and the voters.
func (s *BrokerState) addQuorum() {
	status := s.Quorum.Value
	s.Image.Leader.ID = status.LeaderID
	s.Image.Leader.Epoch = status.LeaderEpoch
	s.Image.Provenance.Epoch = status.LeaderEpoch
	for _, id := range status.VoterIDs() {
		s.Image.Voters[id] = &image.Voter{ID: id}
	}

	// A stopped observer may be the only trace of a broker that has no visible replica.
	for _, observer := range status.Observers {
		isStopped := observer.HasStopped() && status.Follower(observer.ID) == nil
		if !s.listsFenced && isStopped && status.Voter(observer.ID) == nil {
			s.addIfUnlisted(observer.ID)
		}
	}
}

// topicsWithShrunkISR returns the topics that can have eligible leader replicas.
func topicsWithShrunkISR(topics []kmsg.MetadataResponseTopic) []string {
	isShrunk := func(p kmsg.MetadataResponseTopicPartition) bool { return len(p.ISR) < len(p.Replicas) }
	var names []string
	for _, topic := range topics {
		if topic.Topic != nil && slices.ContainsFunc(topic.Partitions, isShrunk) {
			names = append(names, *topic.Topic)
		}
	}
	return names
}

// addTopics adds the topics of a Metadata response, and the brokers that only their replicas name.
func (s *BrokerState) addTopics(
	topics []kmsg.MetadataResponseTopic,
	moves map[metadata.TopicPartition]kafka.Reassignment, eligible map[metadata.TopicPartition]kafka.EligibleLeaders,
) {
	added := &s.Image.Topics
	var partitions []image.Partition
	for _, topic := range topics {
		isNew := topic.Topic != nil && added.ByName(*topic.Topic) == nil && added.ByID(topic.TopicID) == nil
		if topic.ErrorCode != 0 || !isNew {
			s.Filtered = &facts.Reason{
				Cause:   facts.NoAnswer,
				Message: s.Server + " did not describe all topics that it listed",
			}
			continue
		}

		partitions = partitions[:0]
		for _, p := range topic.Partitions {
			name := metadata.TopicPartition{Topic: *topic.Topic, Partition: p.Partition}
			partitions = append(partitions, image.Partition{
				ID:           p.Partition,
				Leader:       p.Leader,
				LeaderEpoch:  p.LeaderEpoch,
				Replicas:     p.Replicas,
				ISR:          p.ISR,
				Adding:       moves[name].Adding,
				Removing:     moves[name].Removing,
				ELR:          eligible[name].ELR,
				LastKnownELR: eligible[name].LastKnownELR,
			})
			for _, id := range p.Replicas {
				s.addIfUnlisted(id)
			}
		}
		added.Put(topic.TopicID, *topic.Topic, partitions)
	}
}

// readTopicConfigs adds the configurations of the topics in s.Image.
func (s *BrokerState) readTopicConfigs(ctx context.Context, conn *kafka.Cluster, detail viewDetail) {
	if detail != withMinISR && detail != withConfigs {
		return
	}

	topics := s.Image.Topics.Names()
	keys := []string{facts.MinISR, facts.Unclean} // these decide whether clients can write
	switch {
	case detail == withMinISR:
		topics = s.shrunkTopics
		keys = []string{facts.MinISR}
	case len(topics) > maxFullyDescribedTopics:
		s.TopicConfigsFailure = &facts.Reason{
			Cause: facts.NotAvailable,
			Message: fmt.Sprintf("with more than %d topics, kraftctl requests only %s",
				maxFullyDescribedTopics, text.And(keys)),
		}
	default:
		keys = nil
	}

	configs, err := conn.TopicConfigs(ctx, s.Server, topics, keys)
	for name, values := range configs.Own {
		s.Image.Configs[image.Resource{Type: image.TopicConfig, Name: name}] = values
	}
	if err != nil {
		s.TopicConfigsFailure = failureOf(err)
		return // the defaults may not apply to a topic that could not be described
	}
	s.TopicDefaults = configs.Inherited
}
