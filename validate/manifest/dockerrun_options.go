package manifest

// This file converts the arguments of one "docker run" command to a container.

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/manifest/shell"
)

// dockerRun builds a container from the options of docker run.
type dockerRun struct {
	container
	tree *tree
	call shell.Call
	dir  string // where relative paths are looked up

	name     string   // the value of --name
	lastLine int      // the last line of the command in the file
	fromFile settings // the variables of --env-file, which --env overrides
}

// locate sets d.place and d.lastLine to the first and last line of the command in the file.
func (d *dockerRun) locate(script hostScript) {
	lines := d.tree.lines[script.start.File]
	first := script.start.Line
	d.lastLine = first + strings.Count(script.text, " ") // YAML may fold at every space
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

// parse applies the arguments of docker run: [OPTION]... IMAGE [COMMAND]...
func (d *dockerRun) parse(args []string) {
	args = d.parseOptions(args)
	if len(args) == 0 {
		return
	}
	d.imagePlace = d.find(args[0])
	if !isOpaque(args[0]) {
		d.Image = withReadablePlaceholders(args[0])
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
			d.whyEnvIncomplete = "some options of docker run come from a variable whose value is unknown"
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
		nextIsValue := len(args) > 0 && !optionStart().MatchString(args[0])
		if !hasValue && !isSwitch && nextIsValue {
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

// isOpaque reports whether a word consists only of unknown values and the separators of an
// image reference, as in $IMAGE:$TAG.
func isOpaque(word string) bool {
	knownText := shell.ReplacePlaceholders(word, func(string) string { return "" })
	return word != "" && strings.Trim(knownText, ":/") == ""
}

// mayPrecedeCommand reports whether a word may be an option or an image.
func mayPrecedeCommand(word string) bool {
	return strings.HasPrefix(word, "-") || !shell.IsKnown(word) || strings.IndexAny(word, "/:") > 0
}

// withReadablePlaceholders replaces the placeholders in a text that is shown to the user.
func withReadablePlaceholders(word string) string {
	return shell.ReplacePlaceholders(word, func(string) string { return "${...}" })
}

// splitOption splits --name=value and -xVALUE. Short switches, as in -itd or -dp, are dropped.
func splitOption(arg string) (name, value string, hasValue bool) {
	if strings.HasPrefix(arg, "--") {
		return strings.Cut(arg, "=")
	}
	const shortSwitches = "ditPq"
	letters := strings.TrimLeft(arg[1:], shortSwitches)
	if letters == "" {
		return "-", "", false
	}
	attached := letters[1:]
	return "-" + letters[:1], strings.TrimPrefix(attached, "="), attached != ""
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
		d.whyEnvIncomplete = "the container inherits the variables of the host"
	case "-v", "--volume":
		d.addMount(parseVolumeOption(value))
	case "--mount":
		d.addMount(parseMountOption(value))
	case "--entrypoint":
		d.entrypoint = []string{value}
	case "-u", "--user", "--userns":
		d.user = withReadablePlaceholders(value)
	case "-m", "--memory":
		d.memory = &node{Place: d.find(name), value: value}
	case "--health-cmd":
		if shell.IsKnown(value) {
			d.setHealthCheck([]string{value}, d.find(name))
		}
	default:
		d.applyNetworkOption(name, value)
	}
}

// applyNetworkOption applies an option that affects how the container is reached, and
// ignores any other option.
func (d *dockerRun) applyNetworkOption(name, value string) {
	switch name {
	case "-p", "--publish":
		d.Network.publish(value, d.find(value))
	case "--name":
		d.name = withReadablePlaceholders(value)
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
		if !shell.IsKnown(value) {
			d.Network.Host = true // any address may be the container's
		}
	case "--add-host":
		d.hasExtraHosts = true
	}
}

// parseVolumeOption parses the value of --volume: TARGET or SOURCE:TARGET[:MODE].
func parseVolumeOption(value string) (source, target string) {
	source, targetAndMode, hasSource := strings.Cut(value, ":")
	if !hasSource {
		return "", value
	}
	target, _, _ = strings.Cut(targetAndMode, ":")
	return source, target
}

// parseMountOption parses the value of --mount, such as type=bind,src=/a,dst=/b.
func parseMountOption(value string) (source, target string) {
	fields := map[string]string{}
	for entry := range strings.SplitSeq(value, ",") {
		key, fieldValue, _ := strings.Cut(entry, "=")
		fields[key] = fieldValue
	}
	source = cmp.Or(fields["source"], fields["src"])
	target = cmp.Or(fields["target"], fields["destination"], fields["dst"])
	return source, target
}

// unknownUntilJobRuns is the reason why a value in a script or a CI job is unknown.
const unknownUntilJobRuns = "the value is known only when the script or CI job runs"

// newSetting returns a variable whose value may contain placeholders.
func newSetting(name, value string, at finding.Place) setting {
	if !shell.IsKnown(value) {
		return setting{name: name, place: at, unknown: unknownUntilJobRuns}
	}
	return setting{name: name, value: value, place: at}
}

// addVariable adds NAME=VALUE, or NAME with the value that it has in the script.
func (d *dockerRun) addVariable(to *settings, assignment string, at finding.Place) {
	name, value, hasValue := strings.Cut(assignment, "=")
	if !shell.IsKnown(name) {
		d.whyEnvIncomplete = "the name of a variable is known only when the script or CI job runs"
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
		// The name is resolved against the directory of any file in d.dir.
		file, lines = d.tree.readReferencedFile(filepath.Join(d.dir, "script"), name)
	}
	if lines == nil {
		d.whyEnvIncomplete = "--env-file " + withReadablePlaceholders(name) + " cannot be read"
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
		d.whyEnvIncomplete = "the target of a volume is known only when the script or CI job runs"
		return
	}
	m := mount{source: source, target: target, place: d.find(source + ":" + target)}
	if !shell.IsKnown(source) {
		// Two unknown sources must not count as the same directory.
		m.source = fmt.Sprintf("${...} of %s", cmp.Or(d.name, fmt.Sprint("line ", d.place.Line)))
	}
	m.isVolume = isVolumeName(m.source)
	d.setMount(m)
}
