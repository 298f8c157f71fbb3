// This file queries the quorum of the running nodes that were passed as ssh:// addresses. Their
// disks look the same whether or not the quorum has a leader.

package collect

import (
	"context"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/remote"
	"github.com/kraftctl/kraftctl/source"
)

// RunsOnHost reports whether the node was running while it was read over SSH.
func (n *Node) RunsOnHost() bool {
	return n.Running && slices.ContainsFunc(n.collectedFrom, source.IsSSH)
}

// runsOnHost is like [Node.RunsOnHost].
func (d *nodeDisks) runsOnHost() bool {
	return d.collection != nil && d.collection.Node.Running && source.IsSSH(d.name)
}

// contactHosts queries the quorum of each cluster that runs on hosts, and has no other route.
func (c *collector) contactHosts(ctx context.Context) {
	for _, cluster := range c.clusters {
		if len(cluster.routes) > 0 || !slices.ContainsFunc(cluster.disks, (*nodeDisks).runsOnHost) {
			continue
		}
		if failure := c.contactRecordedControllers(ctx, cluster); failure != nil {
			failure.Hint = "also pass a broker or a controller as kafka://HOST:PORT, or run 'kraftctl doctor' on " +
				"a node's host"
			c.unattributed.addUnusable("the controller quorum of the running nodes", *failure)
		}
	}
}

// contactRecordedControllers adds a route to the controllers that the cluster's disks name. If
// they do not report on that cluster's quorum, it adds nothing and returns the reason.
func (q *querier) contactRecordedControllers(ctx context.Context, cluster *clusterInputs) *Reason {
	servers := recordedControllers(cluster.disks)
	if len(servers) == 0 {
		return &Reason{Cause: NotProvided, Message: "the disks do not have the addresses of the controllers"}
	}

	query := &QuorumQuery{Address: remote.Scheme + strings.Join(servers, ",")}
	r := &route{QuorumQuery: query, options: remote.Options{Servers: servers, Role: remote.Controller}}
	contacted := &clusterInputs{routes: []*route{r}}
	q.contact(ctx, contacted)

	reason := r.Status.Reason
	switch {
	// An address such as localhost:9093 leads to another server on this machine than on the hosts.
	case r.Status.Known() && contacted.clusterID() != "" && contacted.clusterID() != cluster.clusterID():
		return &Reason{Cause: NoAnswer, Message: r.Status.Value.Answered + " belongs to a different cluster"}

	// SSH is often the only way through a firewall, so silence does not show a missing leader.
	case !r.Status.Known() && (reason.Cause != NoLeader || r.isOutOfReach):
		message := reason.Message
		if len(reason.Details) > 0 {
			message = reason.Details[0]
		}
		return &Reason{Cause: Unreachable, Message: "cannot query the controllers from here (" + message + ")"}
	}

	cluster.routes = contacted.routes
	cluster.metadata = contacted.metadata
	return nil
}

// recordedControllers returns the addresses of the controllers in the newest metadata log.
func recordedControllers(disks []*nodeDisks) []string {
	stored := loadNewestState(disks)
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
