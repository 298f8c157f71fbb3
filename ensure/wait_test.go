package ensure

import (
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/start"
	"github.com/kraftctl/kraftctl/kraft/config"
)

type recordedNotes struct {
	Notes
	messages []string
}

func (n *recordedNotes) Note(message string, _ ...string) { n.messages = append(n.messages, message) }

// TestTimeouts also verifies that no note announces a wait of "up to 0s".
func TestTimeouts(t *testing.T) {
	blocked := start.Decision{Action: start.Wait, Blockers: []start.Blocker{{}}}
	awaitsReplica := start.Decision{Action: start.Start, AwaitedBrokers: []int32{6}}
	tests := []struct {
		name      string
		request   Request
		decision  start.Decision
		want      time.Duration
		wantNotes int
	}{
		{"fencing without --wait", Request{}, blocked, fencingTimeout, 0},
		{"replica without --wait", Request{}, awaitsReplica, replicaTimeout, 1},
		{"replica with a short --wait", Request{Wait: time.Second}, awaitsReplica, replicaTimeout, 1},
		{"replica with a long --wait", Request{Wait: time.Hour}, awaitsReplica, replicaTimeout, 1},
		{"replica without a start", Request{onlyFormats: true}, awaitsReplica, 0, 0},
		{"routine start", Request{Wait: time.Hour}, start.Decision{Action: start.Start}, 0, 0},
	}
	for _, test := range tests {
		var slept time.Duration
		notes := &recordedNotes{}
		test.request.Env = Env{
			Now: func() time.Time { return time.Time{}.Add(slept) },
			After: func(duration time.Duration) <-chan time.Time {
				slept += duration
				return time.After(0)
			},
			Notes: notes,
		}
		node := &facts.Node{Layout: &facts.Config{Verdict: &config.Verdict{Node: &config.Node{NodeID: 5}}}}
		cluster := &facts.Cluster{Nodes: []*facts.Node{node}, LiveMetadata: facts.Observe(&facts.Metadata{})}

		got := test.request.repeatWhileWaiting(t.Context(), cluster, func() start.Decision { return test.decision })
		if slept != test.want || len(notes.messages) != test.wantNotes || got.Action != test.decision.Action {
			t.Errorf("%s: chose %s after %s with the notes %q, want %s after %s and %d notes",
				test.name, got.Action, slept, notes.messages, test.decision.Action, test.want, test.wantNotes)
		}
	}
}
