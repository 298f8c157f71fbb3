// This file collects [facts.Node.NewerBroker].

package online

import (
	"context"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// QueryBrokersOfOnlyController sets [facts.Node.NewerBroker]. The only controller has no leader that could
// show its disk to be outdated, but brokers keep serving their last metadata while it is down.
//
// A cluster must be able to restart in any order, so a broker that does not answer promptly is ignored.
func QueryBrokersOfOnlyController(c *facts.Cluster, connector Connector) {
	n, found := sliceutil.Find(c.Nodes, func(n *facts.Node) bool { return isStoppedOnlyController(c, n) })
	if !found {
		return
	}
	own := n.MetadataLog.Value
	brokers := brokersToCompare(own, n.Settings().NodeID)

	ctx, cancel := context.WithTimeout(context.Background(), promptTimeout)
	defer cancel()
	newer := make([]*facts.NewerBroker, len(brokers))
	sliceutil.ForEachConcurrently(brokers, maxConcurrentQueries, func(i int, broker *image.Broker) {
		for _, options := range optionsForBroker(n.Settings(), broker) {
			if listed, ok := listTopics(ctx, connector, options, n.ClusterID()); ok {
				newer[i] = compareWithBroker(own, broker.ID, listed)
				return
			}
		}
	})
	n.NewerBroker, _ = sliceutil.Find(newer, func(broker *facts.NewerBroker) bool { return broker != nil })
}

// isStoppedOnlyController reports whether n will elect itself, and its log has the addresses of its brokers.
func isStoppedOnlyController(c *facts.Cluster, n *facts.Node) bool {
	if !n.Config.Known() || n.Config.Value.Refusal != nil {
		return false // its settings for the brokers may be incomplete
	}
	if !n.Settings().IsOnlyController() || !n.HasMetadataRecords() {
		return false
	}
	if n.MayBeServing() || c.LiveMetadata.Known() {
		return false // the brokers may have received records since the log was read
	}
	if id := c.Intent.ClusterID; id != "" && !identity.SameCluster(id, n.ClusterID()) {
		return false // the brokers of another cluster must not get the node's credentials
	}
	return !hasControllerMoved(n) // the disk may be a clone, whose log has the brokers of the original cluster
}

// hasControllerMoved is [hasMoved] for a controller. Controllers register since metadata.version 3.7.
func hasControllerMoved(n *facts.Node) bool {
	settings := n.Settings()
	registered := n.MetadataLog.Value.State.Controllers[settings.NodeID]
	if registered == nil {
		return false
	}
	for _, listener := range settings.AdvertisedControllerListeners {
		hasSameAddress := func(e image.Endpoint) bool { return e.Host == listener.Host && int(e.Port) == listener.Port }
		if listener.Host == "" || slices.ContainsFunc(registered.Endpoints, hasSameAddress) {
			return false // without a host, Kafka chooses the name
		}
	}
	return len(settings.AdvertisedControllerListeners) > 0
}

// brokersToCompare returns the registered brokers whose metadata can come only from the controller's log.
func brokersToCompare(own *facts.MetadataLog, controller int32) []*image.Broker {
	isRecovered := timeline.IsRecoveryBetween(0, own.EndEpoch)
	if timeline.IsRecoveryBetween(own.EndEpoch-1, own.EndEpoch) {
		return nil // the log ends with a recovery, whose plan has decided what to give up
	}

	var brokers []*image.Broker
	for _, id := range sliceutil.SortedKeys(own.State.Brokers) {
		broker := own.State.Brokers[id]
		if id == controller || broker.MigratingZK {
			continue
		}
		if isRecovered && broker.Fenced {
			continue // it may have been declared dead, and still have the metadata of the old quorum
		}
		brokers = append(brokers, broker)
	}
	return brokers
}

// optionsForBroker returns the ways in which a controller may be able to log in to a broker. Its file need
// not have settings for any of the broker's listeners.
func optionsForBroker(controller *config.Node, broker *image.Broker) []kafka.Options {
	var asPeer kafka.Options
	asPeer.UseListener(controller, controller.InterBrokerListenerName)
	asController := quorum.ControllerOptions(controller)
	asController.Role = kafka.Broker
	controllerProtocol := controller.ProtocolMap[controller.ControllerListenerName()]

	var all []kafka.Options
	for _, endpoint := range broker.Endpoints {
		var options kafka.Options
		switch protocol := image.ProtocolName(endpoint.Protocol); {
		case protocol == "PLAINTEXT":
			options = kafka.Options{Role: kafka.Broker, KeepsProperties: true}
		case strings.EqualFold(endpoint.Name, controller.InterBrokerListenerName):
			options = asPeer
		case protocol == controllerProtocol:
			options = asController
		default:
			continue
		}
		options.Servers = []string{endpoint.Address()}
		all = append(all, options)
	}
	return all
}

// A topicList is what a broker has reported of its metadata.
type topicList struct {
	topics []kmsg.MetadataResponseTopic
	offset int64 // the broker had applied at least this record
}

// listTopics returns false unless the server in options is a KRaft broker of the cluster, and answers
// before ctx ends. A broker that has answered may then take longer for a large list.
func listTopics(ctx context.Context, connector Connector, options kafka.Options, clusterID string) (topicList, bool) {
	conn, err := connector.Connect(options)
	if err != nil {
		return topicList{}, false
	}
	defer conn.Close()

	server := options.Servers[0]
	offset, err := conn.MetadataOffset(ctx, server)
	if err != nil || offset < 0 {
		return topicList{}, false // after the rollback of a migration, the broker has its metadata from ZooKeeper
	}
	listed, err := conn.Metadata(context.WithoutCancel(ctx), server)
	if err != nil || listed.ClusterID == nil || !identity.SameCluster(*listed.ClusterID, clusterID) {
		return topicList{}, false
	}
	return topicList{topics: listed.Topics, offset: offset}, true
}

// compareWithBroker returns what own proves never to have had, or nil if there is nothing.
func compareWithBroker(own *facts.MetadataLog, broker int32, listed topicList) *facts.NewerBroker {
	newer := facts.NewerBroker{ID: broker}
	for _, reported := range listed.topics {
		if reported.ErrorCode != 0 || reported.Topic == nil {
			continue
		}
		topic := own.State.Topics.ByID(reported.TopicID)
		if topic == nil {
			// A broker that is behind the log can still list a topic that the log has deleted.
			if listed.offset >= own.EndOffset {
				newer.Topics = append(newer.Topics, *reported.Topic)
			}
			continue
		}

		// Neither the number of partitions nor a leader epoch ever decreases.
		for _, p := range reported.Partitions {
			if known, exists := topic.Partition(p.Partition); !exists || p.LeaderEpoch > known.LeaderEpoch {
				newer.Partitions = append(newer.Partitions, metadata.PartitionName(topic.Name, p.Partition))
			}
		}
	}

	if len(newer.Topics)+len(newer.Partitions) == 0 {
		return nil
	}
	slices.Sort(newer.Topics)
	slices.Sort(newer.Partitions)
	return &newer
}
