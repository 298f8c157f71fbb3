// This file collects [facts.Node.NewerBroker].

package online

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/recoveryepoch"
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

	// A list of all topics is large, so only the listeners of brokers that are ahead are asked, one at a time.
	ahead := findListenersAhead(connector, n)
	if len(ahead) > 0 {
		Sleep(context.Background(), idleQuorumPause)
	}
	for _, listener := range ahead {
		listed, isStalled := listStalledTopics(connector, listener, n.ClusterID())
		if isStalled && len(listed) > 0 {
			n.NewerBroker = compareWithBroker(n.MetadataLog.Value.State.Image, listener.broker, listed)
			return
		}
	}
}

// A brokerListener is one way to reach a broker.
type brokerListener struct {
	broker  int32
	options kafka.Options // with a single server
	offset  int64         // the last metadata record that the broker had applied, or -1
}

// findListenersAhead returns the listeners of the brokers that have applied a record after the end of the
// controller's log, with the most up-to-date broker first. The controller flushes each record before it
// commits it, so an intact log has no such broker.
func findListenersAhead(connector Connector, controller *facts.Node) []brokerListener {
	own := controller.MetadataLog.Value
	var listeners []brokerListener
	for _, broker := range brokersToCompare(own, controller.Settings().NodeID) {
		for _, options := range optionsForBroker(controller.Settings(), broker) {
			listeners = append(listeners, brokerListener{broker: broker.ID, options: options, offset: -1})
		}
	}

	ctx, cancel := context.WithTimeout(context.Background(), promptTimeout)
	defer cancel()
	sliceutil.ForEachConcurrently(listeners, maxConcurrentQueries, func(i int, listener brokerListener) {
		conn, err := connector.Connect(listener.options)
		if err != nil {
			return
		}
		defer conn.Close()

		// A broker in ZooKeeper mode, as after the rollback of a migration, reports no offset.
		if offset, err := conn.MetadataOffset(ctx, listener.options.Servers[0]); err == nil {
			listeners[i].offset = offset
		}
	})

	ahead := sliceutil.Filter(listeners, func(l brokerListener) bool { return l.offset >= own.EndOffset })
	slices.SortStableFunc(ahead, func(a, b brokerListener) int { return cmp.Compare(b.offset, a.offset) })
	return ahead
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
	isRecovered := recoveryepoch.IsBetween(0, own.EndEpoch)
	if recoveryepoch.IsSeed(own.EndEpoch) {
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

	// The credentials go only to the inter-broker listener if the file names one.
	isInterBroker := func(e image.Endpoint) bool {
		return strings.EqualFold(e.Name, controller.InterBrokerListenerName)
	}
	knowsInterBroker := slices.ContainsFunc(broker.Endpoints, isInterBroker)

	var all []kafka.Options
	for _, endpoint := range broker.Endpoints {
		add := func(options kafka.Options) {
			options.Servers = []string{endpoint.Address()}
			all = append(all, options)
		}
		protocol := image.ProtocolName(endpoint.Protocol)
		if protocol == "PLAINTEXT" {
			add(kafka.Options{Role: kafka.Broker, KeepsProperties: true})
			continue
		}
		if isInterBroker(endpoint) {
			add(asPeer)
		}
		if protocol == controllerProtocol && (isInterBroker(endpoint) || !knowsInterBroker) {
			add(asController)
		}
	}
	return all
}

// idleQuorumPause is longer than an active controller goes without writing a record, by default.
const idleQuorumPause = 1500 * time.Millisecond

// listStalledTopics returns the topics of a broker of the cluster. isStalled is false if the broker does not
// answer, or still receives metadata. Another controller is then running, and the disk is only a copy of it.
func listStalledTopics(
	connector Connector, listener brokerListener, clusterID string,
) (topics []kmsg.MetadataResponseTopic, isStalled bool) {
	conn, err := connector.Connect(listener.options)
	if err != nil {
		return nil, false
	}
	defer conn.Close()

	ctx := context.Background()
	server := listener.options.Servers[0]
	if offset, err := conn.MetadataOffset(ctx, server); err != nil || offset != listener.offset {
		return nil, false
	}
	listed, err := conn.Metadata(ctx, server)
	if err != nil || listed.ClusterID == nil {
		return nil, false
	}
	return listed.Topics, identity.SameCluster(*listed.ClusterID, clusterID)
}

// compareWithBroker returns what own has never had, or nil if there is nothing. The broker must be ahead of
// own, so that it cannot list a topic that own has deleted.
func compareWithBroker(own *image.Image, broker int32, listed []kmsg.MetadataResponseTopic) *facts.NewerBroker {
	newer := facts.NewerBroker{ID: broker}
	for _, reported := range listed {
		if reported.ErrorCode != 0 || reported.Topic == nil {
			continue
		}
		topic := own.Topics.ByID(reported.TopicID)
		if topic == nil {
			newer.Topics = append(newer.Topics, *reported.Topic)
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
