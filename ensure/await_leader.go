// This file makes a dedicated broker wait for the quorum leader, whose log alone shows an outdated disk.

package ensure

import (
	"context"
	"fmt"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/online"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/diagnose/start"
)

// awaitLeader waits for up to r.Wait until the quorum has a leader, and deducts that time from r.Wait.
func (r *Request) awaitLeader(ctx context.Context, cluster *facts.Cluster, policy start.Policy) {
	node := cluster.Nodes[0]
	lacksLeader := func() bool { return online.LacksLeader(ctx, r.Env.Connector, node.Settings()) }
	started := r.Env.Now()
	if r.Wait <= 0 || !canAwaitLeader(node) || !lacksLeader() {
		return
	}
	if start.DecideStart(cluster, check.Run(cluster, start.NodeChecks()), policy).Action == start.Refuse {
		return // the operator should see the refusal at once
	}

	title := node.Settings().Title()
	r.Env.Notes.Note(fmt.Sprintf("the quorum has no reachable leader that could show whether the disks of %s are "+
		"current", title),
		fmt.Sprintf("Waiting up to %s for a leader. After that time, %s may start without the check.", r.Wait, title))
	for r.Env.Now().Sub(started) < r.Wait {
		if r.Env.Sleep(ctx, queryInterval) != nil || !lacksLeader() {
			break
		}
	}

	// A leader that is elected late still needs the time to fence the stopped broker.
	remaining := (r.Wait - r.Env.Now().Sub(started)).Truncate(time.Second)
	r.Wait = max(remaining, min(r.Wait, fencingTimeout))
}

// canAwaitLeader reports whether a node has data that could be outdated, and loses nothing by waiting.
func canAwaitLeader(node *facts.Node) bool {
	settings := node.Settings()
	if settings.IsController() {
		return false // the election may need its vote
	}
	if !settings.IsBroker() || settings.IsZooKeeperBroker() {
		return false // in ZooKeeper mode, a broker can serve without a quorum
	}
	if node.MayBeServing() {
		return false // there is no start to prevent
	}
	return infer.WasEverStarted(node)
}
