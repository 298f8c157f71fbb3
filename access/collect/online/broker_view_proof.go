// This file determines whether a [facts.BrokerView] is current and has all topics. A stale or filtered
// answer has no error code, and usually looks healthy.

package online

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// chooseBroker returns the broker at server, unless its metadata is frozen while that of another
// broker advances. In that case, it returns the most advanced broker, and the brokers that the frozen
// one lists. status is nil if the quorum is unknown.
func chooseBroker(
	ctx context.Context, conn *kafka.Cluster, server string, status *quorum.Status,
) (chosen offsetWatch, listedEarlier []kmsg.DescribeClusterResponseBroker, err error) {
	// A record that was committed after the leader's answer proves as much as a second poll.
	fresh := int64(unknownCommit)
	if status != nil && status.HighWatermark > 0 {
		fresh = status.HighWatermark + 1
	}

	first, err := watchOffset(ctx, conn, server, fresh)
	if err != nil || !first.isFrozen() {
		return first, nil, err
	}
	cluster, err := conn.DescribeCluster(ctx, server)
	if err != nil {
		return first, nil, err
	}

	// The other brokers are optional, so those that do not answer get little time.
	ctx, cancel := context.WithTimeout(ctx, quorum.StallTime+time.Second)
	defer cancel()

	chosen = first
	var mutex sync.Mutex
	ForEachQuery(cluster.Brokers, func(broker kmsg.DescribeClusterResponseBroker) {
		address := kafka.Server(broker.Host, broker.Port)
		if address == server {
			return
		}

		// An address such as localhost:9092 may belong to another cluster on this machine.
		other, err := conn.DescribeCluster(ctx, address)
		if err != nil || !identity.SameCluster(other.ClusterID, cluster.ClusterID) {
			return
		}
		watch, err := watchOffset(ctx, conn, address, fresh)

		mutex.Lock()
		defer mutex.Unlock()
		if err == nil && watch.advances && watch.offset > chosen.offset {
			chosen = watch
		}
	})
	return chosen, cluster.Brokers, nil
}

// unfencedServers returns the HOST:PORT of each unfenced broker in a view, by node ID.
func unfencedServers(state *image.Image) map[int32]string {
	servers := map[int32]string{}
	for id, broker := range state.Brokers {
		if !broker.Fenced {
			servers[id] = broker.Endpoints[0].Address()
		}
	}
	return servers
}

// whyStale returns why the metadata of a broker may be stale, or nil if it is current. servers is
// the result of [unfencedServers], and status is nil if the quorum is unknown. isIdle is true if the
// quorum is known to work without writing records.
func whyStale(watch offsetWatch, servers map[int32]string, status *quorum.Status, isIdle bool) *facts.Reason {
	stale := func(evidence, hint string) *facts.Reason {
		message := "the metadata of the broker at " + watch.server + " may be stale, because " + evidence
		return &facts.Reason{Cause: facts.NotAvailable, Message: message, Hint: hint}
	}

	// Behind a load balancer or an alias, any of the brokers may have answered.
	ids := sliceutil.SortedKeys(servers)
	if exact := sliceutil.Filter(ids, func(id int32) bool { return servers[id] == watch.server }); len(exact) > 0 {
		ids = exact
	}
	isBehind := func(id int32) bool { return status.Follower(id) == nil }

	switch {
	case isIdle && watch.offset >= status.HighWatermark-1:
		return nil
	case watch.isFrozen():
		return stale(fmt.Sprintf("it did not advance from offset %d within %s", watch.offset, quorum.StallTime),
			"check that the brokers can reach an active controller, and that metadata.max.idle.interval.ms "+
				"has its default value")
	case status == nil && watch.advances:
		return nil
	case status == nil:
		return stale("the broker reports no metadata offset and the quorum could not be queried", "")
	case watch.advances && watch.offset >= status.HighWatermark-1:
		return nil
	case len(ids) == 0 || slices.ContainsFunc(ids, isBehind):
		return stale("the quorum leader does not report that the broker has caught up",
			"pass the address of another broker")
	default:
		return nil
	}
}

// findHiddenTopics returns why s.Image may lack topics, or nil if it has all of them.
func (s *BrokerState) findHiddenTopics(ctx context.Context, conn *kafka.Cluster) *facts.Reason {
	state := s.Image
	isVisible := func(topic string) bool { return state.Topics.ByName(topic) != nil }
	access, err := conn.TopicAccess(ctx, s.Server, isVisible)
	if kafka.IsUnanswered(err) {
		return new(QueryErrorReason(err))
	}
	if access == kafka.AccessComplete {
		return nil
	}

	// The brokers list all of their replicas, but that takes more bytes than the metadata itself.
	var mutex sync.Mutex
	hidden := map[string]bool{}
	errs := map[int32]error{}
	servers := unfencedServers(state)
	ids := sliceutil.SortedKeys(state.Brokers)
	if access == kafka.AccessUnknown {
		// No name was refused, so a stopped broker alone is no reason to suspect hidden topics.
		ids = sliceutil.SortedKeys(servers)
	}
	ForEachQuery(ids, func(id int32) {
		var topics []string
		err := fmt.Errorf("broker %d is fenced", id)
		if address := servers[id]; address != "" {
			topics, err = conn.StoredTopics(ctx, address)
		}

		mutex.Lock()
		defer mutex.Unlock()
		errs[id] = err
		for _, topic := range sliceutil.Reject(topics, isVisible) {
			hidden[topic] = true
		}
	})

	reason := &facts.Reason{
		Cause:   facts.NotAvailable,
		Message: text.CountWithVerb("topic", state.Topics.Len()) + " visible, and ACLs ",
		Hint:    finding.FirstACLWarning + "; then ask an administrator for the Describe permission on all topics",
	}
	switch err := kafka.WorstError(sliceutil.Map(ids, func(id int32) error { return errs[id] })...); {
	case len(hidden) > 0:
		reason.Message += fmt.Sprintf("hide %s (%s)",
			text.Count(len(hidden), "other topic"), text.JoinFirstTen(sliceutil.SortedKeys(hidden)))
	case err != nil:
		reason.Message += fmt.Sprintf("may hide others (%v)", err)
		if kafka.IsUnanswered(err) {
			reason.Cause = classifyQueryError(err)
			reason.Hint = "" // no permission would help
		}
	case len(ids) == 0:
		reason.Message += "may hide others"
	case access == kafka.AccessRestricted && !s.listsFenced:
		// A hidden topic whose brokers are all dead is offline, and leaves no trace in any response.
		reason.Message += "may hide others on fenced brokers, which Kafka does not list before version 4.0"
	default:
		return nil
	}
	return reason
}
