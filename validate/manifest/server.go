package manifest

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/manifest/shell"
)

// This file handles containers that bypass the start script of their image and run
// "kafka-server-start.sh FILE --override KEY=VALUE" themselves.

// unknownValue replaces an unknown value in [Node.Text].
const unknownValue = "${unknown}"

// isServerStart reports whether a command runs kafka-server-start.
func isServerStart(args []string) bool {
	return strings.TrimSuffix(path.Base(args[0]), ".sh") == "kafka-server-start"
}

// serverArguments are the arguments of kafka-server-start. They may contain placeholders.
type serverArguments struct {
	file      string
	overrides []string // KEY=VALUE
}

// parseServerArguments parses [-daemon] FILE [--override KEY=VALUE]...
func parseServerArguments(args []string) (serverArguments, error) {
	if len(args) > 0 && args[0] == "-daemon" {
		args = args[1:]
	}
	if len(args) == 0 {
		return serverArguments{}, errors.New("kafka-server-start is run without a configuration file")
	}

	parsed := serverArguments{file: args[0]}
	for i := 1; i < len(args); i++ {
		override, ok := strings.CutPrefix(args[i], "--override=")
		if args[i] == "--override" && i+1 < len(args) {
			i++
			override = args[i]
			ok = true
		}
		key, _, _ := strings.Cut(override, "=")
		if !ok || !shell.IsKnown(key) {
			return parsed, errors.New("kafka-server-start has an argument that is unknown or is not an --override")
		}
		parsed.overrides = append(parsed.overrides, override)
	}
	return parsed, nil
}

// addServer adds the node of a container that runs kafka-server-start, or the reason why the
// node cannot be checked. It returns false if the container's configuration must be looked
// for elsewhere.
func (t *tree) addServer(r *Result, c container, cmd *command) bool {
	if len(cmd.starts) != 1 || !isServerStart(cmd.starts[0].Args) {
		return false
	}
	start := cmd.starts[0]
	args, err := parseServerArguments(start.Args[1:])
	content := start.ReadFile(args.file)

	// An unknown file is still worth reporting if no image family can explain the node.
	isContentUnknown := content == shell.Computed
	isUnexplained := isContentUnknown && c.family == nil
	if !cmd.configuresKRaft(content, args.overrides) && !isUnexplained {
		return false
	}

	var unknown settings
	switch {
	case isContentUnknown:
		err = fmt.Errorf("the content of the file %s that is passed to kafka-server-start is unknown",
			showPath(args.file))
	case c.isTooOld:
		err = fmt.Errorf("%s is older than Kafka %s, the first version with production-ready KRaft",
			c.Image, release.Oldest())
	case err == nil:
		unknown, err = t.writeServerConfig(&c, cmd, content, args.overrides)
	}
	mayBeEdited := runsUnknownProgram(start) || len(cmd.initEffects) > 0
	if err == nil && mayBeEdited && !hasNodeID(c.Text) {
		err = errors.New("the file has no node.id, so a program in the container probably completes it")
	}
	if err != nil {
		r.leaveOut(c.Name, "%s", c.whyServerUnchecked(err, slices.Concat(cmd.initEffects, start.Effects)))
		return true
	}

	t.recordConfigSources(r, &c, cmd, unknown)
	c.applyServerStart(r, cmd, start)
	t.finish(r, &c)
	return true
}

// applyServerStart records the variables and the cluster ID of a container that runs
// kafka-server-start, and runs the checks that do not concern the image's start script.
func (c *container) applyServerStart(r *Result, cmd *command, start shell.Start) {
	c.applyEnvironment(cmd, start)
	c.hasCustomScript = true // the requirements of the image's start script do not apply
	c.startsDirectly = !runsUnknownProgram(start)
	c.readClusterIDOfEnsure(r)
	if c.hasKnownImage {
		c.checkKnownImage(nil)
	} else {
		c.checkExplicitHeap()
		c.family = &family{} // no directories or volumes are known for the image
	}
}

// configuresKRaft reports whether the content of the configuration file or the overrides
// set process.roles.
func (cmd *command) configuresKRaft(content string, overrides []string) bool {
	mentionsRoles := func(text string) bool { return strings.Contains(text, "process.roles") }
	if mentionsRoles(content + strings.Join(overrides, " ")) {
		return true
	}
	// The file may be made from a template in a way that cannot be followed.
	return !shell.IsKnown(content) && cmd.mentions(mentionsRoles)
}

// whyServerUnchecked returns the message for a node that cannot be checked because of err.
// The effects are the commands that run before kafka-server-start.
func (c *container) whyServerUnchecked(err error, effects [][]string) string {
	reason := err.Error()
	if c.isTooOld {
		return reason // the generated file could not be checked either
	}
	if program := lastUnknownProgram(effects); program != nil {
		reason += " (" + programOf(program) + " cannot be followed)"
	}
	return reason + "; " + checkGeneratedFile
}

// recordConfigSources marks the unknown properties of c. It also marks the files that cmd
// has read as used, so that they are not checked again as separate nodes.
func (t *tree) recordConfigSources(r *Result, c *container, cmd *command, unknown settings) {
	for _, property := range unknown {
		c.markUnknown(property, r)
	}
	for _, source := range cmd.sources {
		t.used[source] = true
	}
}

// runsUnknownProgram reports whether anything other than a file write precedes the start.
func runsUnknownProgram(start shell.Start) bool {
	return slices.ContainsFunc(start.Effects, func(effect []string) bool { return effect[0] != shell.WritesFile })
}

// hasNodeID reports whether a properties text sets node.id or broker.id.
func hasNodeID(text []byte) bool {
	props, _ := java.ParseProperties(text) // the linter reports malformed escapes
	return slices.ContainsFunc(props.Entries(), func(e java.Entry) bool {
		return e.Key == "node.id" || e.Key == "broker.id"
	})
}

// writeServerConfig sets the node's text to the configuration file followed by the overrides.
// It returns the settings whose values are unknown.
func (t *tree) writeServerConfig(c *container, cmd *command, content string, overrides []string) (settings, error) {
	reasons := map[int]string{} // why a value is unknown, by line number
	addLine := func(encoded string, at finding.Place) {
		line, unknown := cmd.decode(encoded)
		if unknown != "" {
			line = shell.ReplacePlaceholders(encoded, func(string) string { return unknownValue })
			reasons[len(c.Lines)+1] = unknown
		}
		c.Text = append(c.Text, strings.ReplaceAll(line, "\n", " ")+"\n"...)
		c.Lines = append(c.Lines, at)
	}

	const maxLines = 10 * maxVariables
	if strings.Count(content, "\n")+len(overrides) > maxLines {
		return nil, shell.ErrTooComplex
	}
	sourcePlaces := t.placesByLine(cmd.sources)
	for line := range strings.Lines(content) {
		line = strings.TrimSuffix(line, "\n")
		at, found := sourcePlaces[line]
		if !found {
			key, _, _ := strings.Cut(line, "=")
			at = t.placeOf(key+"=", cmd.sources, c.place)
		}
		addLine(line, at)
	}
	addLine("", c.place) // ends a last line that has a continuation backslash
	for _, override := range overrides {
		key, value, _ := strings.Cut(override, "=")
		addLine(escapeProperty(key)+"="+escapeProperty(value), t.placeOf(key+"=", cmd.sources, c.place))
	}
	return unknownSettings(c.Text, reasons)
}

// escapeProperty escapes the characters that a properties file would interpret.
func escapeProperty(text string) string {
	return strings.NewReplacer(`\`, `\\`, "\n", `\n`, "\r", `\r`).Replace(text)
}

// placesByLine returns where the lines of multi-line values are. For a repeated line, the
// last place wins, as the last value does in a properties file.
func (t *tree) placesByLine(sources []*node) map[string]finding.Place {
	places := map[string]finding.Place{}
	for _, source := range sources {
		lines := strings.Split(source.value, "\n")
		for i, at := range t.textLines(source) {
			places[lines[i]] = at
		}
	}
	return places
}

// unknownSettings returns the effective settings of a configuration whose values are unknown.
// It returns an error if too little is known to check the node. The reasons explain the
// unknown values by line number.
func unknownSettings(text []byte, reasons map[int]string) (settings, error) {
	props, _ := java.ParseProperties(text) // the linter reports malformed escapes
	_, hasProviders := props.Get("config.providers")

	var unknown settings
	for _, entry := range props.EffectiveEntries() {
		reason := cmp.Or(reasons[entry.KeyPos.Line], computedInContainer)
		marker := TemplateMarker(entry.Value)
		isProviderReference := marker == "${" && hasProviders
		switch {
		case strings.Contains(entry.Key, unknownValue):
			return nil, errors.New("the container's command adds unknown lines to the configuration")
		case strings.Contains(entry.Value, unknownValue) && entry.Key == "process.roles":
			return nil, errors.New("process.roles is unknown because " + reason)
		case strings.Contains(entry.Value, unknownValue):
			unknown = append(unknown, setting{name: entry.Key, unknown: reason})
		case marker != "" && !isProviderReference && !release.Sensitive(entry.Key):
			// A deployment tool may fill in the template before it applies the manifest.
			reason = "the value is a template that contains " + marker
			unknown = append(unknown, setting{name: entry.Key, unknown: reason})
		}
	}
	return unknown, nil
}
