// This file records how kraftctl has reached a cluster whose brokers do not answer at their
// advertised addresses. Package nodestate decides what follows from that.

package online

import (
	"context"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/cluster/collect/facts"
	"github.com/kraftctl/kraftctl/cluster/remote"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// addEntry sets [facts.Contact.Entry] for the contacts with the brokers, if none of them has answered.
func (q *Querier) addEntry(cluster *Cluster, brokers []*facts.Contact) {
	if len(brokers) == 0 || slices.ContainsFunc(brokers, (*facts.Contact).HasAnswered) {
		return
	}

	passed := sliceutil.Filter(cluster.Routes, func(r *Route) bool { return r.Address != "" && !r.IsViaLocalBroker })
	entry := facts.Entry{UsesResolve: len(q.Opener.Kafka.Resolve) > 0}
	entry.IsConfigFile = len(passed) == 0
	entry.IsController = len(passed) > 0
	for _, r := range passed {
		if r.broker == "" {
			continue
		}
		entry.IsController = false
		if entry.Loopback != "" || r.IsForwarded || !r.brokerStillAnswers(q.Connector) {
			continue
		}
		if facts.IsLoopback(r.broker) {
			entry.Loopback = r.broker
		}
		q.queryConfigOfEntry(r, brokers) // a setting can prove an outage, whatever the route
	}
	for _, contact := range brokers {
		contact.Entry = entry
	}
}

// queryConfigOfEntry sets the config of the one among brokers that answers at r.broker.
func (q *Querier) queryConfigOfEntry(r *Route, brokers []*facts.Contact) {
	const idKey = "node.id"
	keys := q.BrokerKeys
	switch {
	case len(keys) > 0:
		keys = append(slices.Clip(keys), idKey)
	case !q.NeedsAllConfigs:
		return
	}

	// The address does not show which broker it leads to. That broker answers only for its own ID.
	var running map[string]remote.BrokerConfig
	conn, err := q.Connector.Connect(r.Options)
	if err == nil {
		defer conn.Close()
		ids := sliceutil.Map(brokers, func(contact *facts.Contact) int32 { return contact.NodeID })
		running, err = conn.BrokerConfigs(context.Background(), r.broker, ids, keys...)
	}
	if err != nil {
		brokers[0].Config = facts.NotKnown[map[string]remote.BrokerConfig](QueryErrorReason(err))
		return
	}

	id := running[idKey].Value
	index := slices.IndexFunc(brokers, func(b *facts.Contact) bool { return id != nil && *id == fmt.Sprint(b.NodeID) })
	brokers[max(index, 0)].Config = facts.Observe(running)
}

// brokerStillAnswers queries r.broker again. ApiVersions would not suffice, because a broker whose
// request threads hang can still answer it.
func (r *Route) brokerStillAnswers(connector Connector) bool {
	options := r.Options
	options.Fresh = true
	conn, err := connector.Connect(options)
	if err != nil {
		return false
	}
	defer conn.Close()

	_, err = conn.DescribeCluster(context.Background(), r.broker)
	return err == nil
}
