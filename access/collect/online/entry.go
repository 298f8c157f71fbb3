// This file queries the broker at the address that the user passed, if no broker answers at its
// advertised address. A setting can prove an outage, whatever the route.

package online

import (
	"context"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// addConfigOfEntry sets [facts.Contact.Config] for one of the brokers, if none of them has answered.
func (q *Querier) addConfigOfEntry(cluster *Cluster, brokers []*facts.Contact) {
	if len(brokers) == 0 || slices.ContainsFunc(brokers, (*facts.Contact).HasAnswered) {
		return
	}
	entry, found := sliceutil.Find(cluster.Routes, func(r *Route) bool {
		return r.Address != "" && r.broker != "" && !r.IsViaLocalBroker && !r.IsForwarded
	})
	if found {
		q.queryConfigOfEntry(entry, brokers)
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
	var running map[string]kafka.BrokerConfig
	conn, err := q.Connector.Connect(r.Options)
	if err == nil {
		defer conn.Close()
		ids := sliceutil.Map(brokers, func(contact *facts.Contact) int32 { return contact.NodeID })
		running, err = conn.BrokerConfigs(context.Background(), r.broker, ids, keys...)
	}
	if err != nil {
		brokers[0].Config = facts.NotKnown[map[string]kafka.BrokerConfig](QueryErrorReason(err))
		return
	}

	id := running[idKey].Value
	index := slices.IndexFunc(brokers, func(b *facts.Contact) bool { return id != nil && *id == fmt.Sprint(b.NodeID) })
	brokers[max(index, 0)].Config = facts.Observe(running)
}
