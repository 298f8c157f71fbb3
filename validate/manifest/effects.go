package manifest

import (
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/validate/manifest/shell"
)

// This file decides whether the commands that the interpreter could not follow matter for a
// node that is configured through the variables of its image.

// checkGeneratedFile is the next step for a node whose start script cannot be followed.
const checkGeneratedFile = "copy the properties file from the running container and validate that file"

// imageScripts are the directories of the images' start scripts.
var imageScripts = []string{"/etc/confluent/docker/", "/etc/kafka/docker/", "/opt/bitnami/scripts/"}

const (
	confluentConfigure  = "/etc/confluent/docker/configure"
	confluentEnsure     = "/etc/confluent/docker/ensure"
	confluentConfigFile = "/etc/kafka/kafka.properties"
)

func isImageScript(name string) bool {
	return slices.ContainsFunc(imageScripts, func(dir string) bool { return strings.Contains(name, dir) })
}

// affectsConfig reports whether text names the file that Kafka reads or a script that writes it.
func affectsConfig(text string) bool {
	return isImageScript(text) || strings.Contains(text, "server.properties") ||
		strings.Contains(text, "kafka.properties")
}

// changeBy describes how the commands before a start may change the configuration. It returns
// an empty string if they do not.
func changeBy(start shell.Start) string {
	for _, effect := range start.Effects {
		if change := changeByEffect(effect); change != "" {
			return change
		}
	}

	runsConfigure := slices.ContainsFunc(start.Effects, func(e []string) bool { return e[0] == confluentConfigure })
	if runsConfigure && slices.Equal(start.Args[1:], []string{confluentConfigFile}) {
		return "" // this is what the image's own start script does
	}
	if isServerStart(start.Args) || mayReconfigure(start.Args) {
		return "it runs " + programOf(start.Args) + " with its own file or arguments"
	}
	return ""
}

// changeByEffect is like changeBy for a single element of [shell.Start.Effects].
func changeByEffect(effect []string) string {
	switch {
	case effect[0] == shell.SetsUnknownVariables:
		return "it exports variables whose names are unknown"
	case isSource(effect):
		if !isImageScript(effect[1]) {
			return "it sources " + showPath(effect[1]) + ", whose content is unknown"
		}
	case effect[0] == shell.WritesFile:
		isWorkaround := (effect[1] == confluentEnsure || effect[1] == confluentConfigure) && onlyFormats(effect[2])
		if affectsConfig(effect[1]) && !isWorkaround {
			return "it writes to " + showPath(effect[1])
		}
	case isKafkaTool(effect), removesConfluentCheck(effect):
		// These commands may name such a file, but do not change the configuration.
	case slices.ContainsFunc(effect[1:], affectsConfig):
		return "it runs " + programOf(effect) + " on a configuration file or start script"
	}
	return ""
}

// onlyFormats reports whether the lines of a script do nothing except format the storage.
func onlyFormats(script string) bool {
	for line := range strings.Lines(script) {
		words := strings.Fields(line)
		if len(words) > 0 && (!isKafkaTool(words) || strings.ContainsAny(line, ";>")) {
			return false
		}
	}
	return true
}

func isKafkaTool(args []string) bool {
	name := strings.TrimSuffix(path.Base(args[0]), ".sh")
	return slices.Contains([]string{
		"kafka-storage", "kafka-topics", "kafka-configs", "kafka-acls", "kafka-broker-api-versions",
		"kafka-metadata-quorum", "kraftctl",
	}, name)
}

// confluentCheckEdit matches the sed commands that disable a check in Confluent's scripts.
// Images before version 7.4 require ZooKeeper without them.
var confluentCheckEdit = text.LazyRegexp(
	`^(/(dub ensure \w+|KAFKA_ZOOKEEPER_CONNECT|(cub )?zk-ready)/ ?d|s/cub zk-ready/[\w #-]*/g?)$`)

// removesConfluentCheck reports whether a command is a sed call that only disables checks.
func removesConfluentCheck(args []string) bool {
	isExpected := func(arg string) bool {
		return slices.Contains([]string{"-i", "-e", confluentConfigure, confluentEnsure}, arg) ||
			confluentCheckEdit().MatchString(arg)
	}
	return args[0] == "sed" && !slices.ContainsFunc(args[1:], func(arg string) bool { return !isExpected(arg) })
}

// programOf names a command without its arguments, which may contain secrets.
func programOf(args []string) string {
	name, _, _ := strings.Cut(args[0], " ")
	return showPath(path.Base(name))
}

// showPath formats a path from the interpreter for a message.
func showPath(name string) string {
	name = strings.TrimPrefix(name, shell.WorkingDirectory+"/")
	return shell.ReplacePlaceholders(name, func(string) string { return unknownValue })
}

// lastUnknownProgram returns the last of the effects that runs a program other than Kafka's
// tools, or nil.
func lastUnknownProgram(effects [][]string) []string {
	for _, effect := range slices.Backward(effects) {
		if effect[0] != shell.WritesFile && !isKafkaTool(effect) {
			return effect
		}
	}
	return nil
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

func mentionsServerStart(text string) bool { return strings.Contains(text, "kafka-server-start") }
