package recovery

import (
	"testing"

	"github.com/kraftctl/kraftctl/kraft/config"
)

func TestPreventRepeat(t *testing.T) {
	tests := []struct {
		name    string
		taken   takenStep
		next    takenStep
		want    Task
		wantErr bool
	}{
		{
			name:    "seed had no effect",
			taken:   takenStep{task: PlaceSeed, disk: PreRecovery},
			next:    takenStep{task: PlaceSeed, disk: PreRecovery},
			wantErr: true,
		},
		{
			name:    "old log is still there",
			taken:   takenStep{task: SetAside, disk: PreRecovery},
			next:    takenStep{task: SetAside, disk: PreRecovery},
			wantErr: true,
		},
		{
			name:  "same task after a change",
			taken: takenStep{task: PlaceSeed, disk: Unfinished},
			next:  takenStep{task: PlaceSeed, disk: PreRecovery},
			want:  PlaceSeed,
		},
		{
			name:  "another task",
			taken: takenStep{task: PlaceSeed, disk: PreRecovery},
			next:  takenStep{task: SetAside, disk: PreRecovery},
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
		t.Run(test.name, func(t *testing.T) {
			taken := TakenSteps{}
			taken.Add(test.taken.task, &Machine{Disk: test.taken.disk})

			machine := &Machine{Node: &config.Node{}, Disk: test.next.disk}
			turn, err := taken.PreventRepeat(&Turn{Task: test.next.task}, machine)
			if test.wantErr {
				if err == nil {
					t.Errorf("PreventRepeat() = task %q, want an error", turn.Task)
				}
				return
			}
			if err != nil {
				t.Fatalf("PreventRepeat() failed: %v", err)
			}
			if turn.Task != test.want {
				t.Errorf("PreventRepeat() = task %q, want %q", turn.Task, test.want)
			}
		})
	}
}
