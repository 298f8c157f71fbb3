package manifest

// This file connects containers to package shell, which predicts how a container's command
// starts Kafka. Package shell works on plain strings, so a value that is not in the files
// is encoded as a placeholder before a command is interpreted, and decoded afterward.

import (
	"cmp"
	"errors"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/manifest/shell"
)

// maxScriptWork limits the [shell.Result.Work] of all containers in a file. A small file
// can define thousands of containers with replicas and YAML aliases.
const maxScriptWork = 24 << 20

// command is the interpreted command of a container.
type command struct {
	starts []shell.Start // one for each way in which the command may start the program
	err    error         // why the command could not be followed

	env      map[string]string  // the variables before the command runs
	unknowns map[string]setting // what the placeholders stand for
	// sources are the values in the manifests that the command consists of or has read.
	sources    []*node
	readsFiles bool // some of the sources are files

	effects     [][]string            // see [shell.Result.Effects]
	initEffects [][]string            // the effects of the init containers that write files
	prepared    map[volumeFile]string // the files of the init containers; nil until one is needed
}

// interpret follows the container's command until it starts the program that isTarget selects.
func (c *container) interpret(r *Result, isTarget func(args []string) bool) *command {
	cmd := &command{unknowns: map[string]setting{}}
	c.run(r, cmd, isTarget)
	return cmd
}

// run interprets the container's command and stores the outcome in cmd. It also returns the
// interpreter's result, which has the files that the command writes.
func (c *container) run(r *Result, cmd *command, isTarget func(args []string) bool) shell.Result {
	cmd.env = map[string]string{}
	words := c.words()
	if len(words) == 0 {
		return shell.Result{}
	}
	if r.scriptWork > maxScriptWork {
		cmd.err = shell.ErrTooComplex
		return shell.Result{}
	}

	for _, v := range c.env {
		cmd.env[v.name] = cmd.encode(v)
	}
	host := setting{name: "HOSTNAME", value: c.hostname}
	if c.hostname == "" {
		host.unknown = "the value is the name of the running container"
	}
	environment := shell.Container{
		Env:        cmd.env,
		HasMoreEnv: c.whyEnvIncomplete != "",
		Hostname:   cmd.encode(host),
		IsTarget:   isTarget,
		ReadFile:   func(name string) (string, bool) { return c.readFile(r, cmd, name) },
	}

	if c.pod != nil {
		for i, word := range words {
			words[i] = cmd.expandReferences(word)
		}
		cmd.sources = slices.Concat(c.spec.list("command"), c.spec.list("args"))
	}

	result, err := shell.Interpret(words, environment)
	r.scriptWork += result.Work
	if errors.Is(err, shell.ErrTooComplex) {
		r.scriptWork += maxScriptWork / 3 // the other replicas would take as long to fail
	}
	cmd.starts = result.Starts
	cmd.effects = result.Effects
	cmd.err = err
	return result
}

// encode returns the value of a variable, or a new placeholder if the value is unknown.
func (cmd *command) encode(v setting) string {
	if v.unknown == "" {
		return v.value
	}
	placeholder := shell.Placeholder(len(cmd.unknowns))
	cmd.unknowns[placeholder] = v
	return placeholder
}

// decode converts a text with placeholders to a value, or to the reason why it is unknown.
func (cmd *command) decode(encoded string) (value, unknown string) {
	var pending substitutions
	marked := shell.ReplacePlaceholders(encoded, func(placeholder string) string {
		if v, found := cmd.unknowns[placeholder]; found && len(pending) < maxVariables {
			return pending.add(v)
		}
		if placeholder == shell.Undefined {
			unknown = cmp.Or(unknown, "the value uses a variable that is not defined in the given files")
		}
		unknown = cmp.Or(unknown, computedInContainer)
		return ""
	})

	value, unknownVariable := pending.apply(marked)
	return value, cmp.Or(unknownVariable, unknown)
}

// computedInContainer is the default reason why a value is unknown.
const computedInContainer = "the value is computed by a command in the container"

// upperCaseName matches a conventional name of a variable, such as POD_NAME.
var upperCaseName = text.LazyRegexp(`^[A-Z][A-Z0-9_]*$`)

// expandReferences replaces $(NAME) in a word of a command, as Kubernetes does.
func (cmd *command) expandReferences(word string) string {
	length := len(word) // an upper bound for the length of the result
	return reference().ReplaceAllStringFunc(word, func(match string) string {
		if match == "$$" {
			return "$"
		}
		name := match[len("$(") : len(match)-len(")")]
		value, defined := cmd.env[name]
		length += len(value)
		switch {
		case length > maxSize:
			return shell.Computed
		case defined:
			return value
		case upperCaseName().MatchString(name):
			return shell.Undefined // a Service, a Secret or Kustomize may define it
		default:
			return match // a command substitution such as $(hostname)
		}
	})
}

// configMapFile returns the ConfigMap value that is mounted at a path, or nil.
func (c *container) configMapFile(name string) *node {
	m := c.mountOf(name)
	if m.name == "" {
		return nil
	}
	inVolume := strings.TrimPrefix(m.pathInVolume(name), "/")

	for _, volume := range c.pod.spec.list("volumes") {
		if volume.text("name") != m.name {
			continue
		}
		for _, source := range volumeSources(volume) {
			if file := c.pod.projectedFile(source.get("configMap"), inVolume); file != nil {
				return file
			}
		}
	}
	return nil
}

// projectedFile returns the value that a configMap volume source provides at a relative path.
func (p pod) projectedFile(source *node, name string) *node {
	if source == nil {
		return nil
	}
	configMap, _ := p.findResource("ConfigMap", source.text("name"))
	items := source.list("items")
	if len(items) == 0 {
		return configMap.get("data", name)
	}
	for _, item := range items {
		if path.Clean(item.text("path")) == name {
			return configMap.get("data", item.text("key"))
		}
	}
	return nil
}

// placeOf returns the position of the first occurrence of word in sources, or fallback if
// no source contains word.
func (t *tree) placeOf(word string, sources []*node, fallback finding.Place) finding.Place {
	for _, source := range sources {
		if indexOfWord(source.value, word) < 0 {
			continue
		}

		// A folded or quoted value has more lines in the file than it has line breaks, but
		// not more than it has words and line breaks.
		lines := t.lines[source.File]
		last := source.Line + strings.Count(source.value, " ") + 2*strings.Count(source.value, "\n") + 1
		for number := max(source.Line, 1); number <= min(last, len(lines)); number++ {
			if column := indexOfWord(lines[number-1], word); column >= 0 {
				at := newPlace(source.File, lines, number, column+1)
				at.Excerpt = release.HideSecrets(at.Excerpt)
				return at
			}
		}
		if source.Line > 0 {
			return source.Place
		}
	}
	return fallback
}

// indexOfWord returns the index of the first occurrence of word that starts the line or
// follows a separator, or -1. For example, "listeners=" is not found in
// "advertised.listeners=".
func indexOfWord(line, word string) int {
	for offset := 0; offset < len(line); offset++ {
		i := strings.Index(line[offset:], word)
		if i < 0 {
			break
		}
		offset += i
		if offset == 0 || strings.ContainsRune(" \t\n\"'=,[", rune(line[offset-1])) {
			return offset
		}
	}
	return -1
}

// startsKafka reports whether a command is kafka-server-start or a start script of the image.
func (c *container) startsKafka(args []string) bool {
	if isServerStart(args) {
		return true
	}
	if c.family == nil {
		return false
	}

	// Manifests also start Bitnami's image through these short names of its scripts.
	isBitnami := c.hasKnownImage && c.family == bitnamiFamily
	usesShortName := args[0] == "/run.sh" || slices.Equal(args, []string{"/entrypoint.sh", "/run.sh"})
	if isBitnami && usesShortName {
		return true
	}
	return c.family.startedBy(args[0])
}

// startedBy reports whether command contains one of the family's start scripts.
func (f *family) startedBy(command string) bool {
	return slices.ContainsFunc(f.scripts, func(script string) bool { return strings.Contains(command, script) })
}

// mayStartKafka reports whether the container may be a Kafka node, as opposed to a tool
// that runs in Kafka's image.
func (c *container) mayStartKafka(cmd *command) bool {
	line := strings.Join(c.words(), " ")
	usesDefaultCommand := line == ""
	if len(cmd.starts) > 0 || usesDefaultCommand {
		return true
	}
	namesStartScript := func(text string) bool { return mentionsServerStart(text) || c.family.startedBy(text) }
	return namesStartScript(line) || cmd.mentions(namesStartScript)
}

// applyCommand applies what the command does to the variables before it runs the image's
// start script, such as export KAFKA_NODE_ID=${HOSTNAME##*-}. If the command may also change
// the configuration in a way that cannot be followed, it returns how.
func (c *container) applyCommand(cmd *command) (change string) {
	if len(cmd.starts) == 1 {
		start := cmd.starts[0]
		c.applyEnvironment(cmd, start)
		c.hasCustomScript = c.hasCustomScript || len(start.Effects) > 0
		return changeBy(start)
	}

	c.hasCustomScript = len(c.words()) > 0
	switch {
	case len(cmd.starts) > 1:
		return "it starts Kafka in several ways, depending on a condition"
	case !cmd.readsFiles && !mayReconfigure(c.words()):
		return ""
	case cmd.err != nil:
		return cmd.err.Error()
	}
	if program := lastUnknownProgram(cmd.effects); program != nil {
		return "it runs " + programOf(program) + ", which cannot be followed"
	}
	return "it cannot be followed to the start of Kafka"
}

// applyEnvironment replaces the container's variables with those that Kafka is started with.
func (c *container) applyEnvironment(cmd *command, start shell.Start) {
	// Copies of the container share these slices.
	c.env = slices.Clone(c.env)
	c.serviceLinks = slices.Clone(c.serviceLinks)
	for _, name := range start.Unset {
		c.env.remove(name)
		c.serviceLinks.remove(name)
	}

	for _, name := range slices.Sorted(maps.Keys(start.Env)) {
		encoded := start.Env[name]
		if before, existed := cmd.env[name]; existed && before == encoded {
			continue
		}
		v := setting{name: name, place: c.place}
		v.value, v.unknown = cmd.decode(encoded)
		c.env.set(v)

		// After an unknown condition, the variable may not be set at all.
		c.hasCustomScript = c.hasCustomScript || encoded == shell.Computed
	}
}

// reconfiguringWords occur in commands that may change the configuration that the variables define.
var reconfiguringWords = []string{
	"KAFKA_", "CLUSTER_ID", "--override", ".properties", "/etc/confluent/docker/configure",
}

// mayReconfigure reports whether a command contains one of reconfiguringWords.
func mayReconfigure(args []string) bool {
	line := strings.Join(args, " ")
	return slices.ContainsFunc(reconfiguringWords, func(word string) bool { return strings.Contains(line, word) })
}

// unknownStartScript returns the name of the script with which a command ends, if its content
// is unknown.
func (cmd *command) unknownStartScript() string {
	if len(cmd.effects) == 0 {
		return ""
	}
	last := cmd.effects[len(cmd.effects)-1]
	if path.Ext(last[0]) != ".sh" || strings.HasPrefix(path.Base(last[0]), "kafka-") {
		return ""
	}
	return programOf(last)
}

// mentions reports whether the command or a file that it has read satisfies match.
func (cmd *command) mentions(match func(text string) bool) bool {
	return slices.ContainsFunc(cmd.sources, func(source *node) bool { return match(source.value) })
}
