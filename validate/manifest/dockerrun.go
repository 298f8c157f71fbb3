package manifest

// This file finds the Kafka containers that shell scripts start with "docker run".

import (
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/validate/manifest/shell"
)

// hostScript is a shell script that runs outside of containers and may start some.
type hostScript struct {
	text string
	env  map[string]string
	dir  string // where relative paths are looked up
	job  string // the CI job that runs the script, if any

	// start is the position of the script's first line.
	start finding.Place
	// isVerbatim is true if each line of the script is a line of the file. That is not the
	// case in a folded YAML value, for example.
	isVerbatim bool
}

var (
	// runCommand matches a command that may start a container, such as "docker run",
	// "podman container create" or "$DOCKER run".
	runCommand = text.LazyRegexp(`(?i)(docker|podman|nerdctl|\$\{?\w+\}?"?)\s+(container\s+)?(run|create)\s`)
	// optionStart matches the start of a short or a long option.
	optionStart = text.LazyRegexp(`^--?[a-zA-Z]`)
	// roleVariable matches the variables that set process.roles.
	roleVariable = text.LazyRegexp(`KAFKA_(CFG_)?PROCESS_ROLES`)
)

// readShellScript reads the containers that a script file starts.
func (w *workspace) readShellScript(r *Result) {
	if !runCommand().Match(r.Data) {
		return
	}
	w.lines[r.File] = splitLines(r.Data)
	w.readDockerRuns(r, hostScript{
		text:       strings.Join(w.lines[r.File], "\n"),
		dir:        filepath.Dir(r.File),
		start:      newPlace(r.File, w.lines[r.File], 1, 1),
		isVerbatim: true,
	})
}

// readDockerRuns adds the Kafka nodes that a script starts with docker run.
func (w *workspace) readDockerRuns(r *Result, script hostScript) {
	if !runCommand().MatchString(script.text) {
		return
	}
	calls, err := findDockerRuns(r, script)

	countBefore := len(r.Nodes) + len(r.LeftOut)
	for _, call := range calls[:min(len(calls), maxNodes)] {
		c := w.containerOfCall(script, call)
		c.Group = groupOf(r, script.job, &c)
		w.addContainer(r, c)
	}

	foundNothing := len(r.Nodes)+len(r.LeftOut) == countBefore
	if foundNothing && roleVariable().MatchString(script.text) {
		r.leaveOutScript(script, err)
	}
}

// findDockerRuns returns the calls of docker run in a script, and charges the work to r.
func findDockerRuns(r *Result, script hostScript) ([]shell.Call, error) {
	if r.scriptWork > maxScriptWork {
		return nil, shell.ErrTooComplex
	}
	isDockerRun := func(args []string) bool { return runArguments(args) != nil }
	calls, work, err := shell.FindCalls(script.text, script.env, isDockerRun)
	r.scriptWork += work
	return calls, err
}

// containerOfCall returns the container that a call of docker run or docker create defines.
func (w *workspace) containerOfCall(script hostScript, call shell.Call) container {
	run := &dockerRun{workspace: w, call: call, dir: script.dir}
	run.locateCommand(script)
	run.parse(runArguments(call.Args))

	// Between "docker create" and "docker start", a script can add files with "docker cp".
	const commandWords = 3 // as in "docker container create" or "sudo docker create"
	isCreate := slices.Contains(call.Args[:commandWords], "create")
	if isCreate && strings.Contains(script.text, " cp ") {
		run.whyEnvIncomplete = "the script may copy a configuration into the container before it starts"
	}

	run.Name = "container " + run.name
	if run.name == "" {
		run.Name = fmt.Sprintf("container at line %d", run.place.Line)
	}
	run.MayHavePeers = true
	return run.container
}

// leaveOutScript records that no node was found in a script that configures one. The error
// is the interpreter's, and may be nil.
func (r *Result) leaveOutScript(script hostScript, err error) {
	reason := "the arguments of docker run cannot be determined without running the script"
	if err != nil {
		reason = err.Error()
	}
	subject := "the script"
	if script.start.Line > 1 {
		subject += fmt.Sprintf(" that starts on line %d", script.start.Line)
	}
	r.leaveOut(subject, "%s", reason)
}

// groupOf returns the [Node.Group] of a container that the named job starts. A script may
// start several clusters, at once or as alternatives, so containers share a group only if
// they use the same controllers.
func groupOf(r *Result, job string, c *container) string {
	quorum := quorumAddresses(c.env)
	sharedGroup := job + "\n" + quorum

	// A loopback address means something different in each container, and a second container
	// of the same name replaces the first one instead of joining it.
	isLoopback := strings.Contains(quorum, "localhost") || strings.Contains(quorum, "127.0.0.1")
	isReplacement := slices.ContainsFunc(r.Nodes, func(n Node) bool {
		return n.Group == sharedGroup && n.Name == c.Name
	})
	if quorum == "" || isLoopback || isReplacement {
		// The index of the new node is unique, so no other node gets this group.
		return job + "\n" + strconv.Itoa(len(r.Nodes))
	}
	return sharedGroup
}

// quorumAddresses concatenates the values of the variables that list the controllers.
func quorumAddresses(env settings) string {
	var addresses strings.Builder
	for _, v := range env {
		if strings.Contains(v.name, "_CONTROLLER_QUORUM_VOTERS") || strings.Contains(v.name, "_QUORUM_BOOTSTRAP_") {
			addresses.WriteString(v.value)
		}
	}
	return addresses.String()
}

// runArguments returns the arguments after "docker [container] run" or "docker [container]
// create", or nil for any other command.
func runArguments(args []string) []string {
	wrappers := []string{"sudo", "-E", "command", "time"} // -E is an option of sudo
	for len(args) > 0 && slices.Contains(wrappers, args[0]) {
		args = args[1:]
	}
	const minWords = 3 // docker run IMAGE
	if len(args) < minWords {
		return nil
	}

	// A program whose name is unknown, such as $DOCKER, may be any of the engines.
	engines := []string{"docker", "podman", "nerdctl"}
	if shell.IsKnown(args[0]) && !slices.Contains(engines, path.Base(args[0])) {
		return nil
	}

	engineArgs := args[1:]
	if engineArgs[0] == "container" {
		engineArgs = engineArgs[1:]
	}
	if subcommand := engineArgs[0]; subcommand != "run" && subcommand != "create" {
		return nil
	}
	return engineArgs[1:]
}
