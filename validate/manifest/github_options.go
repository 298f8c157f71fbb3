package manifest

// This file applies the "options" of a GitHub Actions container, which are those of "docker
// create". Where the workflow has an expression, an argument contains a placeholder of package shell.

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/validate/manifest/shell"
)

// dockerOptions builds a container from the options of docker create.
type dockerOptions struct {
	container
	workspace *workspace
	lastLine  int // the last line of the options in the file
}

// placeOfWord returns the position of a word in the options, or else that of the options.
func (d *dockerOptions) placeOfWord(word string) finding.Place {
	const maxLines = 300 // bounds the search, because d.lastLine may be only an estimate
	lastLine := min(d.lastLine, d.place.Line+maxLines)
	if at, found := d.workspace.findWord(word, d.place.File, d.place.Line, lastLine); found {
		return at
	}
	return d.place
}

// booleanOptions are the long options of docker create that take no value.
var booleanOptions = []string{
	"--disable-content-trust", "--init", "--interactive", "--no-healthcheck", "--oom-kill-disable", "--privileged",
	"--publish-all", "--quiet", "--read-only", "--rm", "--tty", "--use-api-socket",
}

// optionStart matches the start of a short or a long option.
var optionStart = text.LazyRegexp(`^--?[a-zA-Z]`)

// parseOptions applies the leading options, and returns the remaining arguments.
func (d *dockerOptions) parseOptions(args []string) []string {
	for len(args) > 0 && strings.HasPrefix(args[0], "-") {
		name, value, remaining := cutOption(args)
		d.applyOption(name, value)
		args = remaining
	}
	return args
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

// applyOption applies one option of docker create. Options that cannot affect Kafka are
// ignored.
func (d *dockerOptions) applyOption(name, value string) {
	switch name {
	case "-e", "--env":
		d.addVariable(value)
	case "--env-file":
		d.whyEnvIncomplete = "the container gets variables from --env-file"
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
func (d *dockerOptions) applyNetworkOption(name, value string) {
	switch name {
	case "-p", "--publish":
		d.Network.publish(value, d.placeOfWord(value))
	case "--name":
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

// unknownUntilJobRuns is the reason why a value in a CI job is unknown.
const unknownUntilJobRuns = "the value is known only when the CI job runs"

// newSetting returns a variable whose value may contain placeholders.
func newSetting(name, value string, at finding.Place) setting {
	if !shell.IsKnown(value) {
		return setting{name: name, place: at, whyUnknown: unknownUntilJobRuns}
	}
	return setting{name: name, value: value, place: at}
}

// addVariable adds NAME=VALUE, or NAME with the unknown value that it has on the runner.
func (d *dockerOptions) addVariable(assignment string) {
	name, value, hasValue := strings.Cut(assignment, "=")
	if !shell.IsKnown(name) {
		d.whyEnvIncomplete = "the name of a variable is known only when the CI job runs"
		return
	}
	if !hasValue {
		value = shell.Undefined
	}
	d.env.set(newSetting(name, value, d.placeOfWord(name+"=")))
}

// addMount records a volume or bind mount. The source is empty for an anonymous volume.
func (d *dockerOptions) addMount(source, target string) {
	if !shell.IsKnown(target) {
		d.whyEnvIncomplete = "the mount path of a volume is known only when the CI job runs"
		return
	}
	m := mount{source: source, target: target, place: d.placeOfWord(source + ":" + target)}
	if !shell.IsKnown(source) {
		// Two unknown sources must not count as the same directory.
		m.source = fmt.Sprint("${...} of line ", d.place.Line)
	}
	m.isVolume = isVolumeName(m.source)
	d.setMount(m)
}
