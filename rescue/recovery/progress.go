package recovery

import (
	"fmt"

	"github.com/kraftctl/kraftctl/internal/fault"
)

// TakenSteps is the set of steps that one run has completed on a node. It prevents an endless
// loop: [Plan.Turn] decides from the current state alone, so it would keep returning a step
// that has no effect.
type TakenSteps map[takenStep]bool

// takenStep is a task and the state of the disk before the task ran.
type takenStep struct {
	task Task
	disk Disk
}

// Add records that task was completed. before is the state of the machine before the task ran.
func (s TakenSteps) Add(task Task, before *Machine) {
	s[takenStep{task: task, disk: before.Disk}] = true
}

// PreventRepeat returns turn unless its task has already been completed from the same state.
// In that case it returns a turn that waits if the effect can still appear, or else an error.
func (s TakenSteps) PreventRepeat(turn *Turn, machine *Machine) (*Turn, error) {
	if !s[takenStep{task: turn.Task, disk: machine.Disk}] {
		return turn, nil
	}

	// A voter counts only once the leader reports that it follows, which can take a moment.
	if turn.Task == Join {
		waiting := *turn
		waiting.Task = Wait
		waiting.Reason = VoterNotReported
		waiting.Continue = false
		waiting.Next = []string{fmt.Sprintf(
			"Node %d was added as a voter, but the leader does not report it as an active voter yet.", turn.NodeID)}
		return &waiting, nil
	}

	return nil, fault.New(fault.Failure,
		"do not start Kafka on this node; create a new plan with 'kraftctl recover'",
		"the recovery step %q completed, but the metadata log in %s still does not match the plan",
		turn.Task, machine.Node.MetadataLogDir)
}
