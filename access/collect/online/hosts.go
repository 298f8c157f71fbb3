// This file queries the quorum of the running nodes that were passed as ssh:// addresses. Their
// disks look the same whether or not the quorum has a leader.

package online

import (
	"context"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// ContactRecordedControllers adds a route to the controllers that the cluster's disks name. If
// they do not report on that cluster's quorum, it adds nothing and returns the reason.
func (q *Querier) ContactRecordedControllers(ctx context.Context, cluster *Cluster) *facts.Reason {
	servers := recordedControllers(cluster.Disks)
	if len(servers) == 0 {
		return &facts.Reason{
			Cause:   facts.NotProvided,
			Message: "the disks do not have the addresses of the controllers",
		}
	}

	query := &facts.QuorumQuery{Address: kafka.Scheme + strings.Join(servers, ",")}
	r := &Route{QuorumQuery: query, Options: kafka.Options{Servers: servers, Role: kafka.Controller}}
	contacted := &Cluster{Routes: []*Route{r}}
	q.contact(ctx, contacted)

	reason := r.Status.Reason
	switch {
	// An address such as localhost:9093 leads to another server on this machine than on the hosts.
	case r.Status.Known() && contacted.ClusterID() != "" &&
		!identity.SameCluster(contacted.ClusterID(), cluster.ClusterID()):
		return &facts.Reason{
			Cause:   facts.NoAnswer,
			Message: r.Status.Value.Answered + " belongs to a different cluster",
		}

	// SSH is often the only way through a firewall, so silence does not show a missing leader.
	case !r.Status.Known() && (reason.Cause != facts.NoLeader || r.isOutOfReach):
		message := reason.Message
		if len(reason.Details) > 0 {
			message = reason.Details[0]
		}
		return &facts.Reason{
			Cause:   facts.Unreachable,
			Message: "cannot query the controllers from here (" + message + ")",
		}
	}

	cluster.Routes = contacted.Routes
	cluster.Metadata = contacted.Metadata
	return nil
}

// recordedControllers returns the addresses of the controllers in the newest metadata log.
func recordedControllers(disks []*ondisk.Disks) []string {
	stored := ondisk.LoadNewestState(disks)
	if !stored.Known() {
		return nil
	}

	// One listener of each controller is enough.
	var servers []string
	add := func(endpoints []image.Endpoint) {
		if len(endpoints) > 0 && endpoints[0].Host != "" && !slices.Contains(servers, endpoints[0].Address()) {
			servers = append(servers, endpoints[0].Address())
		}
	}

	state := stored.Value.State
	for _, id := range sliceutil.SortedKeys(state.Voters) {
		add(state.Voters[id].Endpoints)
	}
	if len(state.Voters) == 0 { // no record lists the voters of a static quorum
		for _, id := range sliceutil.SortedKeys(state.Controllers) {
			add(state.Controllers[id].Endpoints)
		}
	}
	return servers
}
