package shell

import "slices"

// unknownParamCount is the number of unknown arguments that FindCalls gives a script: $1 to $9.
const unknownParamCount = 9

// Call is a command that a script may run.
type Call struct {
	Args []string          // the program and its arguments
	Env  map[string]string // the exported variables
	Line int               // the line of the script on which the command starts
	// ReadFile returns a file that the script has written, or [Computed].
	ReadFile func(path string) string
}

// FindCalls returns the commands that matches selects, from all paths through a script.
// The script's arguments are unknown. The result work is like [Result.Work]. If FindCalls
// returns an error, there are no calls.
func FindCalls(script string, env map[string]string, matches func([]string) bool) (calls []Call, work int, err error) {
	// Without a target program, the interpreter continues to the end of the script.
	container := Container{Env: env, Hostname: Computed, IsTarget: func([]string) bool { return false }}
	in := &interpreter{container: container, state: newState(container), shouldRecord: matches}
	in.params = slices.Repeat([]string{Computed}, unknownParamCount)
	in.variables["#"] = variable{value: Computed, set: true} // $#, the number of arguments

	in.script(script)
	if in.err != nil {
		return nil, in.work, in.err
	}
	return in.recorded, in.work, nil
}

// recordCall adds the current command to in.recorded, unless it is already there. That
// happens because the body of a loop with unknown values is interpreted twice.
func (in *interpreter) recordCall(args []string) {
	if !in.spend(len(in.recorded) * len(args)) {
		return
	}
	isSame := func(c Call) bool { return c.Line == in.line && slices.Equal(c.Args, args) }
	if slices.ContainsFunc(in.recorded, isSame) {
		return
	}

	atCall := in.snapshot()
	container := in.container
	in.recorded = append(in.recorded, Call{
		Args:     args,
		Env:      atCall.environment(),
		Line:     in.line,
		ReadFile: func(name string) string { return container.readFile(atCall, name) },
	})
}
