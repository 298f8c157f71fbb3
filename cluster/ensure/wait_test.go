package ensure

import (
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/cluster/check/start"
	"github.com/kraftctl/kraftctl/cluster/collect/facts"
	"github.com/kraftctl/kraftctl/kraft/config"
)

type recordedNotes struct {
	Notes
	messages []string
}

func (n *recordedNotes) Note(message string, _ ...string) { n.messages = append(n.messages, message) }

// TestWaitsForFencingWithoutFlag also verifies that no note announces a wait of "up to 0s".
func TestWaitsForFencingWithoutFlag(t *testing.T) {
	var slept time.Duration
	notes := &recordedNotes{}
	request := Request{Env: Env{
		Now: func() time.Time { return time.Time{}.Add(slept) },
		After: func(duration time.Duration) <-chan time.Time {
			slept += duration
			return time.After(0)
		},
		Notes: notes,
	}}
	node := &facts.Node{Layout: &facts.Config{Verdict: &config.Verdict{Node: &config.Node{NodeID: 5}}}}
	cluster := &facts.Cluster{Nodes: []*facts.Node{node}, LiveMetadata: facts.Observe(&facts.Metadata{})}

	request.repeatWhileWaiting(t.Context(), cluster, func() start.Decision {
		return start.Decision{Action: start.Wait, Blockers: []start.Blocker{{}}}
	})
	if slept != fencingTimeout || len(notes.messages) > 0 {
		t.Errorf("waited for %s with the notes %q, want %s and no note", slept, notes.messages, fencingTimeout)
	}
}
