package impact

import (
	"maps"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/kraft/image"
)

const (
	// RestartPollInterval is the pause between two polls that [RestartProgress] assumes.
	RestartPollInterval = 2 * time.Second

	// sessionPolls is enough polls for the session of a killed broker to expire.
	// broker.session.timeout.ms is 9 seconds by default.
	sessionPolls = 10
)

// RestartProgress selects the next nodes of a rolling restart from repeated polls of a cluster.
type RestartProgress struct {
	Initial  *image.Image // the metadata when the restart began; nil if no progress is tracked
	Skip     []int32      // the nodes that count as restarted
	Parallel bool         // see [Cluster.Next]

	down     map[int32]bool // nodes that were seen down, and count as restarted once they return
	previous []int32        // the nodes that the previous poll selected
	polls    int            // the number of successful polls
}

// SelectNext returns the next step, and records the nodes that are currently down.
func (r *RestartProgress) SelectNext(cluster *Cluster) *Next {
	if r.down == nil {
		r.down = map[int32]bool{}
	}

	// A node counts as restarted if it has registered again, or was down in an earlier poll.
	registered := map[int32]bool{}
	if r.Initial != nil {
		registered = Restarted(r.Initial, cluster.State)
	}
	for _, id := range r.Skip {
		registered[id] = true
	}
	restarted := maps.Clone(registered)
	maps.Copy(restarted, r.down)
	for _, id := range cluster.Silent {
		r.down[id] = true
	}

	group := ByNode
	if r.Parallel {
		group = ByRack
	}
	next := cluster.Next(restarted, group)
	if next.Done {
		// A node may have been unresponsive without restarting, so only new registrations
		// prove that the rolling restart is complete.
		next = cluster.Next(registered, group)
	}
	return next
}

// Confirm records the nodes that a poll has selected, and reports whether that result holds without
// another poll.
func (r *RestartProgress) Confirm(nodes []int32, refusesConnections func(id int32) bool) bool {
	isRepeated := slices.Equal(r.previous, nodes)
	r.previous = nodes
	r.polls++

	// A controller that has just restarted follows the leader before it registers, so a
	// single poll could select it a second time.
	if len(nodes) > 0 && !isRepeated {
		return false
	}

	// A killed broker counts as running until its session expires, but refuses connections.
	return r.polls >= sessionPolls || !slices.ContainsFunc(nodes, refusesConnections)
}
