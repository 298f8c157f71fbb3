package dropin

import (
	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// A tool describes how one of Kafka's tools behaves in a particular Kafka version.
type tool struct {
	newCommand func(*invocation) *cobra.Command
	mainClass  string // the Java class that the tool's script runs

	parser          argParser
	expandsArgFiles bool // an argument @FILE stands for the lines of FILE

	printsHelpToStderr bool // otherwise, the help goes to standard output
	helpExitCode       int  // most tools report a request for help as a failure
}

// tools maps the name of a script, without its extension, to a function that describes the
// tool in a given Kafka version.
var tools = map[string]func(version release.Release) tool{
	"kafka-storage":         kafkaStorage,
	"kafka-dump-log":        kafkaDumpLog,
	"kafka-metadata-shell":  kafkaMetadataShell,
	"kafka-metadata-quorum": kafkaMetadataQuorum,
}

func kafkaStorage(version release.Release) tool {
	helpExitCode := exitFailure
	if version >= release.V3_9 {
		helpExitCode = cli.ExitOK
	}
	return tool{
		newCommand:      (*invocation).storageCommand,
		mainClass:       "kafka.tools.StorageTool",
		parser:          argparse4j,
		expandsArgFiles: version >= release.V3_5,
		helpExitCode:    helpExitCode,
	}
}

func kafkaDumpLog(version release.Release) tool {
	mainClass := "kafka.tools.DumpLogSegments"
	if version >= release.V4_3 {
		mainClass = "org.apache.kafka.tools.DumpLogSegments"
	}
	return tool{
		newCommand:         (*invocation).dumpLogCommand,
		mainClass:          mainClass,
		parser:             joptSimple,
		printsHelpToStderr: true,
		helpExitCode:       exitFailure,
	}
}

func kafkaMetadataShell(release.Release) tool {
	return tool{
		newCommand:   (*invocation).shellCommand,
		mainClass:    "org.apache.kafka.shell.MetadataShell",
		parser:       argparse4j,
		helpExitCode: exitFailure,
	}
}

func kafkaMetadataQuorum(release.Release) tool {
	return tool{
		newCommand:   (*invocation).quorumCommand,
		mainClass:    "org.apache.kafka.tools.MetadataQuorumCommand",
		parser:       argparse4j,
		helpExitCode: cli.ExitOK,
	}
}
