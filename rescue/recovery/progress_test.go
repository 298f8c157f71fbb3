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
		{
			name:  "seed had no effect",
			taken: takenStep{task: PlaceSeed, disk: Before},
			next:  takenStep{task: PlaceSeed, disk: Before},
		},
		{
			name:  "old log is still there",
			taken: takenStep{task: SetAside, disk: Before},
			next:  takenStep{task: SetAside, disk: Before},
		},
		{
			name:  "same task after a change",
			taken: takenStep{task: PlaceSeed, disk: Unfinished},
			next:  takenStep{task: PlaceSeed, disk: Before},
			want:  PlaceSeed,
		},
		{
			name:  "another task",
			taken: takenStep{task: PlaceSeed, disk: Before},
			next:  takenStep{task: SetAside, disk: Before},
			want:  SetAside,
		},
		{
			name:  "new voter is not reported yet",
			taken: takenStep{task: Join, disk: Recovered},
			next:  takenStep{task: Join, disk: Recovered},
			want:  Wait,
		},
	}

	for _, test := range tests {
		taken := TakenSteps{}
		taken.Add(test.taken.task, &Machine{Disk: test.taken.disk})

		var got Task
		turn, err := taken.PreventRepeat(&Turn{Task: test.next.task},
			&Machine{Node: &config.Node{}, Disk: test.next.disk})
		if err == nil {
			got = turn.Task
		}
		if got != test.want {
			t.Errorf("%s: PreventRepeat() = task %q, error %v; want task %q", test.name, got, err, test.want)
		}
	}
}
