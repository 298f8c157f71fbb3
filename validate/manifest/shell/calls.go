package shell

import "slices"

// Call is a command that a script may run.
type Call struct {
	Args []string
	Env  map[string]string
	Line int // the line of the script on which the command starts
	// ReadFile returns a file that the script has written, or [Computed].
	ReadFile func(path string) string
}

// FindCalls returns the commands that matches selects, from all paths through a script.
// The script's arguments are unknown. If FindCalls returns an error, there are no calls.
func FindCalls(script string, env map[string]string, matches func([]string) bool) (calls []Call, work int, err error) {
	container := Container{Env: env, Hostname: Computed, IsTarget: func([]string) bool { return false }}
	in := &interpreter{container: container, state: newState(container)}
	in.params = slices.Repeat([]string{Computed}, 9) // $1 to $9
	in.variables["#"] = variable{value: Computed, set: true}

	in.intercept = func(args []string) bool {
		if !matches(args) {
			return false
		}
		// The body of a loop with unknown values is interpreted twice.
		isSame := func(c Call) bool { return c.Line == in.line && slices.Equal(c.Args, args) }
		if in.spend(len(calls)*len(args)) && !slices.ContainsFunc(calls, isSame) {
			atCall := in.snapshot()
			calls = append(calls, Call{
				Args:     args,
				Env:      atCall.environment(),
				Line:     in.line,
				ReadFile: func(name string) string { return container.readFile(atCall, name) },
			})
		}
		in.print(Computed + "\n")
		return true
	}

	in.script(script)
	if in.err != nil {
		return nil, in.work, in.err
	}
	return calls, in.work, nil
}
