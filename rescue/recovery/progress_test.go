package recovery

import (
	"testing"

	"github.com/kraftctl/kraftctl/kraft/config"
)

func TestPreventRepeat(t *testing.T) {
	tests := []struct {
		name  string
		taken takenStep
		next  takenStep
		want  Task // empty for an error
	}{
		{"seed had no effect", takenStep{PlaceSeed, Before}, takenStep{PlaceSeed, Before}, ""},
		{"old log is still there", takenStep{SetAside, Before}, takenStep{SetAside, Before}, ""},
		{"same task after a change", takenStep{PlaceSeed, Unfinished}, takenStep{PlaceSeed, Before}, PlaceSeed},
		{"another task", takenStep{PlaceSeed, Before}, takenStep{SetAside, Before}, SetAside},
		{"new voter is not reported yet", takenStep{Join, Recovered}, takenStep{Join, Recovered}, Wait},
	}
	for _, test := range tests {
		taken := TakenSteps{}
		taken.Add(test.taken.task, &Machine{Disk: test.taken.disk})

		var got Task
		turn, err := taken.PreventRepeat(&Turn{Task: test.next.task}, &Machine{Node: &config.Node{}, Disk: test.next.disk})
		if err == nil {
			got = turn.Task
		}
		if got != test.want {
			t.Errorf("%s: PreventRepeat() = task %q, error %v; want task %q", test.name, got, err, test.want)
		}
	}
}
