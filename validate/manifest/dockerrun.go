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
	"github.com/kraftctl/kraftctl/kraft/release"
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
	runCommand   = text.LazyRegexp(`(?i)(docker|podman|nerdctl|\$\{?\w+\}?"?)\s+(container\s+)?(run|create)\s`)
	optionStart  = text.LazyRegexp(`^--?[a-zA-Z]`)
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
	var calls []shell.Call
	err := shell.ErrTooComplex
	if r.scriptWork <= maxScriptWork {
		var work int
		calls, work, err = shell.FindCalls(script.text, script.env, func(args []string) bool {
			return runArguments(args) != nil
		})
		r.scriptWork += work
	}

	before := len(r.Nodes) + len(r.LeftOut)
	for _, call := range calls[:min(len(calls), maxNodes)] {
		run := &dockerRun{tree: t, call: call, dir: script.dir}
		run.locate(script)
		run.parse(runArguments(call.Args))

		if slices.Contains(call.Args[:3], "create") && strings.Contains(script.text, " cp ") {
			run.missing = "the script may copy a configuration into the container before it starts"
		}

		run.Name = "container " + cmp.Or(run.name, fmt.Sprintf("at line %d", run.place.Line))
		run.Group = groupOf(r, script.job, &run.container)
		run.MayHavePeers = true
		t.add(r, run.container)
	}

	if len(r.Nodes)+len(r.LeftOut) == before && roleVariable().MatchString(script.text) {
		reason := "the arguments of docker run cannot be determined without running the script"
		if err != nil {
			reason = err.Error()
		}
		what := "the script"
		if script.start.Line > 1 {
			what += fmt.Sprintf(" that starts on line %d", script.start.Line)
		}
		r.leaveOut(what, "%s", reason)
	}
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
		return fmt.Sprint(job, "\n", len(r.Nodes))
	}
	return group
}

// runArguments returns the arguments after "docker run", or nil for any other command.
func runArguments(args []string) []string {
	wrappers := []string{"sudo", "-E", "command", "time"} // -E is an option of sudo
	for len(args) > 0 && slices.Contains(wrappers, args[0]) {
		args = args[1:]
	}
	if len(args) < 3 {
		return nil
	}
	if shell.IsKnown(args[0]) && !slices.Contains([]string{"docker", "podman", "nerdctl"}, path.Base(args[0])) {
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

// dockerRun builds a container from the options of docker run.
type dockerRun struct {
	container
	tree *tree
	call shell.Call
	dir  string

	name     string
	lastLine int      // the last line of the command in the file
	fromFile settings // the variables of --env-file, which --env overrides
}

// locate finds the lines of the command in the file.
func (d *dockerRun) locate(script hostScript) {
	lines := d.tree.lines[script.start.File]
	first := script.start.Line
	d.lastLine = first + strings.Count(script.text, " ")
	if script.isVerbatim {
		first += d.call.Line - 1
		d.lastLine = first
		for d.lastLine < len(lines) && strings.HasSuffix(lines[d.lastLine-1], `\`) {
			d.lastLine++
		}
	}
	d.place = newPlace(script.start.File, lines, first, 1)
	d.place.Excerpt = release.HideSecrets(d.place.Excerpt)
}

// find returns the place of a word in the command, or else the place of the command.
func (d *dockerRun) find(word string) finding.Place {
	const maxLines = 300
	lines := d.tree.lines[d.place.File]
	for number := d.place.Line; number <= min(d.lastLine, len(lines), d.place.Line+maxLines); number++ {
		if column := indexOfWord(lines[number-1], word); column >= 0 {
			at := newPlace(d.place.File, lines, number, column+1)
			at.Excerpt = release.HideSecrets(at.Excerpt)
			return at
		}
	}
	return d.place
}

// switches are the long options of docker run and podman run that take no separate value.
var switches = []string{
	"--detach", "--disable-content-trust", "--env-host", "--http-proxy", "--init", "--interactive", "--no-healthcheck",
	"--no-hosts", "--oom-kill-disable", "--privileged", "--publish-all", "--quiet", "--read-only", "--replace", "--rm",
	"--rmi", "--sig-proxy", "--tls-verify", "--tty", "--use-api-socket",
}

// parse reads OPTIONS IMAGE COMMAND.
func (d *dockerRun) parse(args []string) {
	args = d.parseOptions(args)
	if len(args) == 0 {
		return
	}
	d.imagePlace = d.find(args[0])
	if !isOpaque(args[0]) {
		d.Image = readable(args[0])
	}
	if len(args) > 1 {
		d.command = args[1:]
	}
}

// parseOptions applies the leading options, and returns the remaining arguments.
func (d *dockerRun) parseOptions(args []string) []string {
	for len(args) > 0 {
		arg := args[0]
		if isOpaque(arg) && len(args) > 1 && mayPrecedeCommand(args[1]) {
			d.missing = "some options of docker run come from a variable whose value is unknown"
			args = args[1:]
			continue
		}
		if !strings.HasPrefix(arg, "-") {
			break
		}
		args = args[1:]

		name, value, hasValue := splitOption(arg)
		isSwitch := name == "--" || name == "-" || slices.Contains(switches, name)

		// An option that is followed by another option is a switch that is missing from the list.
		if !hasValue && !isSwitch && len(args) > 0 && !optionStart().MatchString(args[0]) {
			value = args[0]
			args = args[1:]
		}
		d.applyOption(name, value)
	}
	for _, v := range d.fromFile {
		d.env.setDefault(v)
	}
	return args
}

// isOpaque reports whether nothing at all is known about a word.
func isOpaque(word string) bool {
	return word != "" && strings.Trim(shell.ReplacePlaceholders(word, func(string) string { return "" }), ":/") == ""
}

// mayPrecedeCommand reports whether a word may be an option or an image.
func mayPrecedeCommand(word string) bool {
	return strings.HasPrefix(word, "-") || !shell.IsKnown(word) || strings.IndexAny(word, "/:") > 0
}

// readable replaces the placeholders in a text that is shown to the user.
func readable(word string) string {
	return shell.ReplacePlaceholders(word, func(string) string { return "${...}" })
}

// splitOption splits --name=value and -xVALUE. Short switches, as in -itd or -dp, are dropped.
func splitOption(arg string) (name, value string, hasValue bool) {
	if strings.HasPrefix(arg, "--") {
		return strings.Cut(arg, "=")
	}
	letters := strings.TrimLeft(arg[1:], "ditPq")
	if letters == "" {
		return "-", "", false
	}
	return "-" + letters[:1], strings.TrimPrefix(letters[1:], "="), len(letters) > 1
}

// applyOption applies one option of docker run. Options that cannot affect Kafka are
// ignored.
func (d *dockerRun) applyOption(name, value string) {
	switch name {
	case "-e", "--env":
		variable, _, _ := strings.Cut(value, "=")
		d.addVariable(&d.env, value, d.find(variable+"="))
	case "--env-file":
		d.addEnvFile(value)
	case "--env-host":
		d.missing = "the container inherits the variables of the host"
	case "-p", "--publish":
		d.Network.publish(value, d.find(value))
	case "--name":
		d.name = readable(value)
		d.Network.Names = append(d.Network.Names, value)
	case "-h", "--hostname":
		if shell.IsKnown(value) {
			d.hostname = value
		}
		d.Network.Names = append(d.Network.Names, value)
	case "--network-alias", "--net-alias":
		d.Network.Names = append(d.Network.Names, value)
	case "--network", "--net":
		d.Network.Host = value == "host" || strings.HasPrefix(value, "container:") || isOpaque(value)
	case "--pod":
		d.Network.Host = true
	case "--ip", "--ip6":
		d.Network.Addresses = append(d.Network.Addresses, value)
		d.Network.Host = d.Network.Host || !shell.IsKnown(value) // any address may be the container's
	case "--add-host":
		d.hasExtraHosts = true
	case "-v", "--volume":
		source, rest, hasSource := strings.Cut(value, ":")
		target, _, _ := strings.Cut(rest, ":")
		if !hasSource {
			target = source
			source = ""
		}
		d.addMount(source, target)
	case "--mount":
		fields := map[string]string{}
		for field := range strings.SplitSeq(value, ",") {
			key, text, _ := strings.Cut(field, "=")
			fields[key] = text
		}
		target := cmp.Or(fields["target"], fields["destination"], fields["dst"])
		d.addMount(cmp.Or(fields["source"], fields["src"]), target)
	case "--entrypoint":
		d.entrypoint = []string{value}
	case "-u", "--user", "--userns":
		d.user = readable(value)
	case "-m", "--memory":
		d.memory = &node{Place: d.find(name), value: value}
	case "--health-cmd":
		if shell.IsKnown(value) {
			d.setHealthCheck([]string{value}, d.find(name))
		}
	}
}

const unknownOutside = "the value is known only when the script or CI job runs"

// newSetting returns a variable whose value may contain placeholders.
func newSetting(name, value string, at finding.Place) setting {
	if !shell.IsKnown(value) {
		return setting{name: name, place: at, unknown: unknownOutside}
	}
	return setting{name: name, value: value, place: at}
}

// addVariable adds NAME=VALUE, or NAME with the value that it has in the script.
func (d *dockerRun) addVariable(to *settings, assignment string, at finding.Place) {
	name, value, hasValue := strings.Cut(assignment, "=")
	if !shell.IsKnown(name) {
		d.missing = "the name of a variable is known only when the script or CI job runs"
		return
	}
	if !hasValue {
		var exported bool
		value, exported = d.call.Env[name]
		if !exported {
			value = shell.Undefined
		}
	}
	to.set(newSetting(name, value, at))
}

// addEnvFile reads --env-file. Unlike Compose, Docker keeps quotes and does not interpolate.
func (d *dockerRun) addEnvFile(name string) {
	var file string
	var lines []string
	if written := d.call.ReadFile(name); written != shell.Computed {
		lines = splitLines([]byte(written))
	} else if shell.IsKnown(name) && !filepath.IsAbs(name) {
		file, lines = d.tree.readReferencedFile(filepath.Join(d.dir, "script"), name)
	}
	if lines == nil {
		d.missing = "--env-file " + readable(name) + " cannot be read"
	}

	for i, line := range lines {
		line = strings.TrimLeft(line, " \t\uFEFF")
		if line == "" || line[0] == '#' {
			continue
		}
		at := d.place
		if file != "" {
			at = newPlace(file, lines, i+1, 1)
		}
		d.addVariable(&d.fromFile, line, at)
	}
}

// addMount records a volume or bind mount. The source is empty for an anonymous volume.
func (d *dockerRun) addMount(source, target string) {
	if !shell.IsKnown(target) {
		d.missing = "the target of a volume is known only when the script or CI job runs"
		return
	}
	m := mount{source: source, target: target, place: d.find(source + ":" + target)}
	if !shell.IsKnown(source) {
		// Two unknown sources must not count as the same directory.
		m.source = fmt.Sprintf("${...} of %s", cmp.Or(d.name, fmt.Sprint("line ", d.place.Line)))
	}
	m.volume = source != "" && !strings.ContainsAny(m.source[:1], "./~$")
	d.setMount(m)
}
