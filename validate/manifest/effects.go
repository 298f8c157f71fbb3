package manifest

import (
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/validate/manifest/shell"
)

// This file decides whether the effects of a container's command matter for a node that is
// configured through the variables of its image. An effect is a command that the
// interpreter could not follow, given as its name and arguments; see [shell.Start.Effects].

// checkGeneratedFile is the next step for a node whose start script cannot be followed.
const checkGeneratedFile = "copy the properties file from the running container and validate that file"

// imageScripts are the directories of the images' start scripts.
var imageScripts = []string{"/etc/confluent/docker/", "/etc/kafka/docker/", "/opt/bitnami/scripts/"}

// The scripts that run before Kafka in Confluent's images, and the file that they write.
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
	name := effect[0]
	args := effect[1:]
	switch name {
	case shell.SetsUnknownVariables:
		return "it exports variables whose names are unknown"
	case shell.SourcesFile:
		if script := args[0]; !isImageScript(script) {
			return "it sources " + showPath(script) + ", whose content is unknown"
		}
		return ""
	case shell.WritesFile:
		// Adding a format command to Confluent's scripts leaves the configuration as it is.
		file := args[0]
		isConfluentScript := file == confluentEnsure || file == confluentConfigure
		addsFormatCommand := isConfluentScript && onlyFormats(args[1])
		if affectsConfig(file) && !addsFormatCommand {
			return "it writes to " + showPath(file)
		}
		return ""
	}

	// These commands may name a configuration file or start script without changing it.
	isHarmless := isKafkaTool(effect) || removesConfluentCheck(effect)
	if !isHarmless && slices.ContainsFunc(args, affectsConfig) {
		return "it runs " + programOf(effect) + " on a configuration file or start script"
	}
	return ""
}

// onlyFormats reports whether the lines of a script do nothing except format the storage.
func onlyFormats(script string) bool {
	for line := range strings.Lines(script) {
		words := strings.Fields(line)
		if len(words) == 0 {
			continue
		}
		if !isKafkaTool(words) || strings.ContainsAny(line, ";>") {
			return false
		}
	}
	return true
}

// kafkaToolNames are the programs that are known not to edit a node's configuration file.
var kafkaToolNames = []string{
	"kafka-storage", "kafka-topics", "kafka-configs", "kafka-acls", "kafka-broker-api-versions",
	"kafka-metadata-quorum", "kraftctl",
}

// isKafkaTool reports whether a command runs one of kafkaToolNames.
func isKafkaTool(args []string) bool {
	name := strings.TrimSuffix(path.Base(args[0]), ".sh")
	return slices.Contains(kafkaToolNames, name)
}

// confluentCheckEdit matches the sed commands that disable a check in Confluent's scripts,
// such as /KAFKA_ZOOKEEPER_CONNECT/d or s/cub zk-ready/true/. Images before version 7.4
// require ZooKeeper without these edits.
var confluentCheckEdit = text.LazyRegexp(
	`^(/(dub ensure \w+|KAFKA_ZOOKEEPER_CONNECT|(cub )?zk-ready)/ ?d|s/cub zk-ready/[\w #-]*/g?)$`)

// removesConfluentCheck reports whether a command is a sed call that only disables checks.
func removesConfluentCheck(args []string) bool {
	if args[0] != "sed" {
		return false
	}
	optionsAndFiles := []string{"-i", "-e", confluentConfigure, confluentEnsure}
	for _, arg := range args[1:] {
		if !slices.Contains(optionsAndFiles, arg) && !confluentCheckEdit().MatchString(arg) {
			return false
		}
	}
	return true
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

func mentionsServerStart(text string) bool { return strings.Contains(text, "kafka-server-start") }

// isSource reports whether an effect loads an unknown script, whose functions can edit any file.
func isSource(effect []string) bool { return effect[0] == shell.SourcesFile }
