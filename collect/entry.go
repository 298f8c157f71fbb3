// This file records how kraftctl has reached a cluster whose brokers do not answer at their
// advertised addresses. Package nodestate decides what follows from that.

package collect

import (
	"context"
	"slices"
)

// Entry describes the connection through which kraftctl has reached a cluster.
type Entry struct {
	// IsController is true if the addresses that were passed or configured lead only to controllers.
	IsController bool `json:"controller,omitempty"`
	// UsesResolve is true if the user has redirected addresses with --resolve.
	UsesResolve bool `json:"resolve,omitempty"`
	// Loopback is the loopback HOST:PORT of a broker that the user has passed. It is set only if that
	// address still answered after the advertised addresses had failed.
	Loopback string `json:"loopback,omitempty"`
}

// addEntry sets [Contact.Entry] for the contacts with the brokers, if none of them has answered.
func (c *collector) addEntry(cluster *clusterInputs, brokers []*Contact) {
	if len(brokers) == 0 || slices.ContainsFunc(brokers, (*Contact).HasAnswered) {
		return
	}

	entry := Entry{IsController: true, UsesResolve: len(c.needs.Opener.Connection.Resolve) > 0}
	for _, r := range cluster.routes {
		if r.Address == "" || r.broker == "" {
			continue
		}
		entry.IsController = false
		if entry.Loopback == "" && !r.IsForwarded && isLoopback(r.broker) && r.brokerStillAnswers(c.connector) {
			entry.Loopback = r.broker
		}
	}
	for _, contact := range brokers {
		contact.Entry = entry
	}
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
