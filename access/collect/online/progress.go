package online

import (
	"context"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/internal/once"
)

// watchProgress starts to watch the quorum of a route whose Status is known, unless it already has.
// The watch runs alongside the other queries: a leader without a majority answers only for a few
// seconds, and a healthy quorum should not cost an additional wait.
func (r *Route) watchProgress(connector Connector) {
	if !r.Status.Known() || r.awaitProgress != nil {
		return
	}

	options := r.Options
	status := r.Status.Value
	r.awaitProgress = once.Value(func() (progress quorum.Progress) {
		defer func() {
			if problem := recover(); problem != nil {
				progress = quorum.Progress{State: quorum.Unproved, Reason: facts.PanicReason(problem).Message}
			}
		}()

		conn, err := connector.Connect(options)
		if err != nil {
			return quorum.Progress{State: quorum.Unproved, Reason: err.Error()}
		}
		defer conn.Close()

		// A leader to which a follower has referred needs the security settings for controllers.
		if !slices.Contains(options.Servers, status.Answered) {
			conn.NoteController(status.Answered)
		}
		return quorum.WatchProgress(context.Background(), conn, status)
	})
	go r.awaitProgress()
}

// addProgress sets [facts.QuorumQuery.Progress] for each route on which the leader has answered.
func (c *Cluster) addProgress(connector Connector) {
	for _, r := range c.Routes {
		r.watchProgress(connector)
		if r.awaitProgress != nil {
			r.Progress = r.awaitProgress()
		}
	}
}
