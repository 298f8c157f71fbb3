// Package kafkatool builds the command lines of Kafka's own tools, such as kafka-configs.sh, that
// kraftctl prints for the user to run. It never runs them.
//
// A caller decides what to change and which server to use. This package knows how each tool spells
// that: the tools disagree about the flag for a client properties file, about where the connection
// flags go, and about how a value is escaped. Quoting for the shell is left to [finding.Command].
package kafkatool

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
)

// The scripts in Kafka's bin directory that several commands use.
const (
	aclsTool     = "kafka-acls.sh"
	configsTool  = "kafka-configs.sh"
	reassignTool = "kafka-reassign-partitions.sh"
	topicsTool   = "kafka-topics.sh"
)

// ClientFile stands for the user's client properties file, which a secured listener requires.
const ClientFile = "client.properties"

// commandConfigFlag is the flag for a client properties file in most tools. Where a tool has
// accepted it only recently, the command uses the older flag.
const commandConfigFlag = "--command-config"

// maxArgumentLength limits the names and values from the metadata log in a printed command.
const maxArgumentLength = 500

// A Connection describes how a tool reaches a cluster.
type Connection struct {
	Address      string // HOST:PORT, a comma-separated list of them, or a placeholder
	IsController bool   // Address is a controller listener (KIP-919)
	ConfigFile   string // the client properties file; empty if the listener needs none
}

// AnyBroker is the connection to a cluster whose addresses are unknown.
var AnyBroker = Connection{Address: "HOST:PORT"}

func (c Connection) addressFlag() string {
	if c.IsController {
		return "--bootstrap-controller"
	}
	return "--bootstrap-server"
}

// flags returns the connection flags for a tool that expects ConfigFile after configFlag.
func (c Connection) flags(configFlag string) []string {
	if c.ConfigFile == "" {
		return []string{c.addressFlag(), c.Address}
	}
	return []string{c.addressFlag(), c.Address, configFlag, c.ConfigFile}
}

// command returns the usual form of a command, in which the connection flags precede args.
func (c Connection) command(tool string, args ...string) finding.Command {
	return finding.NewCommand(tool, c.flags(commandConfigFlag)...).With(args...)
}

// ifPrintable returns no command if an argument would not survive being printed and pasted.
func ifPrintable(command finding.Command) finding.Command {
	isUnprintable := func(arg string) bool { return len(arg) > maxArgumentLength || text.Escape(arg) != arg }
	if slices.ContainsFunc(command.Args, isUnprintable) {
		return finding.Command{}
	}
	return command
}

// A Call is a command without a connection, for use in a script. Unlike a command that is printed
// for pasting, it can have arguments of any length and with control characters.
type Call struct {
	tool  string
	input string // piped to the tool unless it is empty
	Args  []string
}

// AppendScriptLine appends call to a line of a POSIX shell script. If c has no address, the
// call uses $BOOTSTRAP_SERVER. A script can have a million lines, so no [finding.Command] is built.
func (c Connection) AppendScriptLine(line []byte, call Call) []byte {
	if call.input != "" {
		line = append(line, `printf '%s\n'`...)
		line = append(appendWords(line, call.input), " | "...)
	}

	line = appendWords(append(line, call.tool...), c.addressFlag())
	if c.Address == "" {
		line = append(line, ` "$BOOTSTRAP_SERVER"`...)
	} else {
		line = appendWords(line, c.Address)
	}
	if c.ConfigFile != "" {
		line = appendWords(line, commandConfigFlag, c.ConfigFile)
	}
	return appendWords(line, call.Args...)
}

// appendWords appends each word, preceded by a space and quoted for the shell.
func appendWords(line []byte, words ...string) []byte {
	for _, word := range words {
		line = append(line, ' ')
		line = append(line, text.ScriptQuote(word)...)
	}
	return line
}

// StartServer returns the command that starts a node in the background.
func StartServer(configFile string) finding.Command {
	return finding.NewCommand("kafka-server-start.sh", "-daemon", configFile)
}

// UnregisterBroker returns the command that removes the registration of a broker.
func (c Connection) UnregisterBroker(id int32) finding.Command {
	return finding.NewCommand("kafka-cluster.sh", "unregister").With(c.flags("--config")...).
		With("--id", fmt.Sprint(id))
}

// UnregisterController returns the command that removes the registration of a controller.
func (c Connection) UnregisterController(id int32) finding.Command {
	return finding.NewCommand("kafka-cluster.sh", "unregister-controller").With(c.flags(commandConfigFlag)...).
		With("--id", fmt.Sprint(id))
}

// UpgradeFeature returns the command that upgrades a feature to a level.
func (c Connection) UpgradeFeature(name string, level int16) finding.Command {
	return c.command("kafka-features.sh", "upgrade", "--feature", fmt.Sprintf("%s=%d", name, level))
}

// DowngradeFeatures returns the command that downgrades the features that flags select.
func (c Connection) DowngradeFeatures(flags ...string) finding.Command {
	return c.command("kafka-features.sh", "downgrade").With(flags...)
}
