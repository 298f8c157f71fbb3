package manifest

// This file converts the arguments of one "docker run" command to a container. Where the
// script has a value that is unknown, an argument contains a placeholder of package shell.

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
	workspace *workspace
	call      shell.Call
	dir       string // where relative paths are looked up

	name     string   // the value of --name
	lastLine int      // the last line of the command in the file
	fromFile settings // the variables of --env-file, which --env overrides
}

// locateCommand sets d.place and d.lastLine to the lines of the command in the file.
func (d *dockerRun) locateCommand(script hostScript) {
	lines := d.workspace.lines[script.start.File]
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

// placeOfWord returns the position of a word in the command, or else that of the command.
func (d *dockerRun) placeOfWord(word string) finding.Place {
	const maxLines = 300 // bounds the search, because d.lastLine may be only an estimate
	lastLine := min(d.lastLine, d.place.Line+maxLines)
	if at, found := d.workspace.findWord(word, d.place.File, d.place.Line, lastLine); found {
		return at
	}
	return d.place
}

// booleanOptions are the long options of docker run and podman run that take no value.
var booleanOptions = []string{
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
	d.imagePlace = d.placeOfWord(args[0])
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
		if startsWithUnknownOptions(args) {
			d.whyEnvIncomplete = "some options of docker run come from a variable whose value is unknown"
			args = args[1:]
			continue
		}
		if !strings.HasPrefix(args[0], "-") {
			break
		}
		name, value, remaining := cutOption(args)
		d.applyOption(name, value)
		args = remaining
	}

	// --env overrides --env-file regardless of their order.
	for _, v := range d.fromFile {
		d.env.setDefault(v)
	}
	return args
}

// startsWithUnknownOptions reports whether the first argument is an unknown value that
// stands for options rather than for the image, as in "$OPTIONS apache/kafka". That is
// assumed if the second argument may be an option or an image.
func startsWithUnknownOptions(args []string) bool {
	if len(args) < 2 || !isOpaque(args[0]) {
		return false
	}
	next := args[1]
	looksLikeImage := strings.IndexAny(next, "/:") > 0 // a leading slash starts a path
	return strings.HasPrefix(next, "-") || !shell.IsKnown(next) || looksLikeImage
}

// cutOption splits the first option and its value from args.
func cutOption(args []string) (name, value string, remaining []string) {
	name, value, needsValue := splitOption(args[0])
	remaining = args[1:]

	// An option that is followed by another option is assumed to be boolean, even though
	// booleanOptions does not list it.
	if needsValue && len(remaining) > 0 && !optionStart().MatchString(remaining[0]) {
		return name, remaining[0], remaining[1:]
	}
	return name, value, remaining
}

// splitOption splits --name=value and -xVALUE, and reports whether the value is expected in
// the next argument instead. Short boolean options are dropped, so the name of -dp is -p
// and the name of -itd is empty.
func splitOption(arg string) (name, value string, needsValue bool) {
	if strings.HasPrefix(arg, "--") {
		option, attached, hasValue := strings.Cut(arg, "=")
		isBoolean := option == "--" || slices.Contains(booleanOptions, option)
		return option, attached, !hasValue && !isBoolean
	}

	const shortBooleanOptions = "ditPq"
	letters := strings.TrimLeft(arg[1:], shortBooleanOptions)
	if letters == "" || letters[0] == '-' {
		return "", "", false
	}
	attached := letters[1:]
	return "-" + letters[:1], strings.TrimPrefix(attached, "="), attached == ""
}

// isOpaque reports whether a word consists only of unknown values and the separators of an
// image reference, as in $IMAGE:$TAG.
func isOpaque(word string) bool {
	knownText := shell.ReplacePlaceholders(word, func(string) string { return "" })
	return word != "" && strings.Trim(knownText, ":/") == ""
}

// withReadablePlaceholders replaces the placeholders in a text that is shown to the user.
func withReadablePlaceholders(word string) string {
	return shell.ReplacePlaceholders(word, func(string) string { return "${...}" })
}

// applyOption applies one option of docker run. Options that cannot affect Kafka are
// ignored.
func (d *dockerRun) applyOption(name, value string) {
	switch name {
	case "-e", "--env":
		variable, _, _ := strings.Cut(value, "=")
		d.addVariable(&d.env, value, d.placeOfWord(variable+"="))
	case "--env-file":
		d.addEnvFile(value)
	case "--env-host":
		d.whyEnvIncomplete = "the container inherits the host's environment variables, which are unknown"
	case "-v", "--volume":
		d.addMount(parseVolumeOption(value))
	case "--mount":
		d.addMount(parseMountOption(value))
	case "--entrypoint":
		d.entrypoint = []string{value}
	case "-u", "--user", "--userns":
		d.user = withReadablePlaceholders(value)
	case "-m", "--memory":
		d.memory = &node{Place: d.placeOfWord(name), value: value}
	case "--health-cmd":
		if shell.IsKnown(value) {
			d.setHealthCheck([]string{value}, d.placeOfWord(name))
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
		d.Network.publish(value, d.placeOfWord(value))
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
		sharesNetwork := value == "host" || strings.HasPrefix(value, "container:")
		d.Network.Host = sharesNetwork || isOpaque(value) // an unknown value may be "host"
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
		return setting{name: name, place: at, whyUnknown: unknownUntilJobRuns}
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

	// The script itself may have written the file, which then has no position of its own.
	if written := d.call.ReadFile(name); written != shell.Computed {
		lines = splitLines([]byte(written))
	} else if shell.IsKnown(name) && !filepath.IsAbs(name) {
		file, lines = d.workspace.readFileIn(d.dir, name)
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
		d.whyEnvIncomplete = "the mount path of a volume is known only when the script or CI job runs"
		return
	}
	m := mount{source: source, target: target, place: d.placeOfWord(source + ":" + target)}
	if !shell.IsKnown(source) {
		// Two unknown sources must not count as the same directory.
		owner := cmp.Or(d.name, fmt.Sprint("line ", d.place.Line))
		m.source = "${...} of " + owner
	}
	m.isVolume = isVolumeName(m.source)
	d.setMount(m)
}
