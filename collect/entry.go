// This file records how kraftctl has reached a cluster whose brokers do not answer at their
// advertised addresses. Package nodestate decides what follows from that.

package collect

import (
	"context"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// Entry describes the connection through which kraftctl has reached a cluster.
type Entry struct {
	// IsController is true if addresses were passed, and lead only to controllers.
	IsController bool `json:"controller,omitempty"`
	// IsConfigFile is true if no address was passed, so that all come from the files of nodes.
	IsConfigFile bool `json:"configFile,omitempty"`
	// UsesResolve is true if the user has redirected addresses with --resolve.
	UsesResolve bool `json:"resolve,omitempty"`
	// Loopback is the loopback HOST:PORT of a broker that the user has passed. It is set only if that
	// address still answered after the advertised addresses had failed.
	Loopback string `json:"loopback,omitempty"`
}

// addEntry sets [Contact.Entry] for the contacts with the brokers, if none of them has answered.
func (q *querier) addEntry(cluster *clusterInputs, brokers []*Contact) {
	if len(brokers) == 0 || slices.ContainsFunc(brokers, (*Contact).HasAnswered) {
		return
	}

	passed := sliceutil.Filter(cluster.routes, func(r *route) bool { return r.Address != "" && !r.IsViaLocalBroker })
	entry := Entry{UsesResolve: len(q.opener.Connection.Resolve) > 0}
	entry.IsConfigFile = len(passed) == 0
	entry.IsController = len(passed) > 0
	for _, r := range passed {
		if r.broker == "" {
			continue
		}
		entry.IsController = false
		if entry.Loopback == "" && !r.IsForwarded && isLoopback(r.broker) && r.brokerStillAnswers(q.connector) {
			entry.Loopback = r.broker
			q.queryConfigBehindTunnel(r, brokers)
		}
	}
	for _, contact := range brokers {
		contact.Entry = entry
	}
}

// queryConfigBehindTunnel sets the config of the one among brokers that answers at r.broker.
func (q *querier) queryConfigBehindTunnel(r *route, brokers []*Contact) {
	const idKey = "node.id"
	keys := q.brokerKeys
	switch {
	case len(keys) > 0:
		keys = append(slices.Clip(keys), idKey)
	case !q.needsAllConfigs:
		return
	}

	// The address does not show which broker it leads to. That broker answers only for its own ID.
	var running map[string]remote.BrokerConfig
	conn, err := q.connector.Connect(r.options)
	if err == nil {
		defer conn.Close()
		ids := sliceutil.Map(brokers, func(contact *Contact) int32 { return contact.NodeID })
		running, err = conn.BrokerConfigs(context.Background(), r.broker, ids, keys...)
	}
	if err != nil {
		brokers[0].config = NotKnown[map[string]remote.BrokerConfig](queryErrorReason(err))
		return
	}

	id := running[idKey].Value
	index := slices.IndexFunc(brokers, func(b *Contact) bool { return id != nil && *id == fmt.Sprint(b.NodeID) })
	brokers[max(index, 0)].config = Observe(running)
}

// brokerStillAnswers queries r.broker again. ApiVersions would not suffice, because a broker whose
// request threads hang can still answer it.
func (r *route) brokerStillAnswers(connector Connector) bool {
	options := r.options
	options.Fresh = true
	conn, err := connector.Connect(options)
	if err != nil {
		return false
	}
	defer conn.Close()

	_, err = conn.DescribeCluster(context.Background(), r.broker)
	return err == nil
}
