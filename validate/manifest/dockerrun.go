package manifest

// This file finds the Kafka containers that shell scripts start with "docker run".

import (
	"cmp"
	"fmt"
	"path"
	"path/filepath"
	"slices"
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

	// start is the place of the first line. If the script's lines are not those of the
	// file, as in a folded YAML value, isVerbatim is false.
	start      finding.Place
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
func (t *tree) readShellScript(r *Result) {
	if !runCommand().Match(r.Data) {
		return
	}
	t.lines[r.File] = splitLines(r.Data)
	t.readDockerRuns(r, hostScript{
		text:       strings.Join(t.lines[r.File], "\n"),
		dir:        filepath.Dir(r.File),
		start:      newPlace(r.File, t.lines[r.File], 1, 1),
		isVerbatim: true,
	})
}

// readDockerRuns adds the Kafka nodes that a script starts with docker run.
func (t *tree) readDockerRuns(r *Result, script hostScript) {
	if !runCommand().MatchString(script.text) {
		return
	}
	calls, err := findDockerRuns(r, script)

	countBefore := len(r.Nodes) + len(r.LeftOut)
	for _, call := range calls[:min(len(calls), maxNodes)] {
		c := t.containerOfCall(script, call)
		c.Group = groupOf(r, script.job, &c)
		t.add(r, c)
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
func (t *tree) containerOfCall(script hostScript, call shell.Call) container {
	run := &dockerRun{tree: t, call: call, dir: script.dir}
	run.locate(script)
	run.parse(runArguments(call.Args))

	const commandWords = 3 // as in "docker container create" or "sudo docker create"
	isCreate := slices.Contains(call.Args[:commandWords], "create")
	if isCreate && strings.Contains(script.text, " cp ") {
		run.whyEnvIncomplete = "the script may copy a configuration into the container before it starts"
	}

	run.Name = "container " + cmp.Or(run.name, fmt.Sprintf("at line %d", run.place.Line))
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

// groupOf returns the cluster of a container. A script may start several clusters, at once
// or as alternatives, so containers belong together only if they use the same controllers.
func groupOf(r *Result, job string, c *container) string {
	var quorum string
	for _, v := range c.env {
		if strings.Contains(v.name, "_CONTROLLER_QUORUM_VOTERS") || strings.Contains(v.name, "_QUORUM_BOOTSTRAP_") {
			quorum += v.value
		}
	}
	isLocal := strings.Contains(quorum, "localhost") || strings.Contains(quorum, "127.0.0.1")
	group := job + "\n" + quorum
	isReplacement := slices.ContainsFunc(r.Nodes, func(n Node) bool { return n.Group == group && n.Name == c.Name })
	if quorum == "" || isLocal || isReplacement {
		return fmt.Sprint(job, "\n", len(r.Nodes)) // a group of its own
	}
	return group
}

// runArguments returns the arguments after "docker run", or nil for any other command.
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
	if args[1] == "container" {
		args = args[1:]
	}
	if args[1] != "run" && args[1] != "create" {
		return nil
	}
	return args[2:]
}
