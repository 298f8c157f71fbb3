package setup

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/whichkafka"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file determines the Kafka version for which a node is formatted.

// detectVersion returns the Kafka version of a node. As a last resort, it infers the version
// from the metadata.version on disk.
func detectVersion(app *cli.App, o *cli.ConfigOptions) (whichkafka.Result, error) {
	fromDisk := func() whichkafka.Result {
		file, overrides, err := o.Read(app)
		if err != nil {
			return whichkafka.Result{} // reported when the command reads the configuration
		}
		node := file.Check(release.Newest(), overrides...).Node
		level, err := format.ReadMetadataVersion(node.Disk, node.MetadataLogDir)
		if err != nil || level <= 0 {
			return whichkafka.Result{}
		}
		return versionForLevel(app, o, level, node.MetadataLogDir)
	}
	return app.DetectKafkaVersion(
		whichkafka.Sources{Flag: o.KafkaVersion, Paths: []string{o.File}, Directory: fromDisk},
	)
}

// versionForLevel returns the oldest Kafka version that accepts the configuration and supports
// a metadata.version in production. Every later version can read the files that it writes.
// If all versions reject the configuration, it returns the newest, so that the caller reports why.
func versionForLevel(app *cli.App, o *cli.ConfigOptions, level int16, dir string) whichkafka.Result {
	file, overrides, err := o.Read(app)
	if err != nil {
		return whichkafka.Result{}
	}

	var answer whichkafka.Result
	for _, version := range release.All() {
		metadataVersion, isKnown := version.MetadataVersionAt(level)
		isSupported := isKnown && (metadataVersion.Stable(version) || version == release.Newest())
		if !isSupported {
			continue
		}
		answer = whichkafka.Result{Release: version, From: "metadata.version in " + dir}
		if file.Check(version, overrides...).Refusal == nil {
			break
		}
	}
	return answer
}

// requireVersion returns an error if the Kafka version is only a guess, because a node does
// not start on files that were written for a newer version.
func requireVersion(app *cli.App, cmd *cobra.Command, req format.Request, answer whichkafka.Result) error {
	switch {
	case answer.From == "" && isPortableToAnyVersion(req):
		fmt.Fprintf(app.Err,
			"kraftctl: note: no Kafka version was detected; checking the configuration against Kafka %s\n",
			answer.Release)
	case answer.Guess != "":
		return cli.UsageError(errors.New(answer.Guess),
			"set KAFKA_HOME, or pass the version that this node runs (see kafka-topics.sh --version): "+
				cli.CommandLine(cmd, nil)+" --kafka-version VERSION")
	case answer.From != whichkafka.Flag && answer.From != whichkafka.Variable:
		fmt.Fprintf(app.Err, "kraftctl: note: detected Kafka %s (from %s)\n", answer.Release, answer.From)
	}
	return nil
}

// isPortableToAnyVersion reports whether a request can be carried out without knowing the
// Kafka version. The version decides the file layout and the default metadata.version, so
// the request must determine both.
func isPortableToAnyVersion(req format.Request) bool {
	setsMetadataVersion := func(feature string) bool {
		name, _, _ := strings.Cut(feature, "=")
		return strings.TrimSpace(name) == release.MetadataVersionFeature
	}
	return req.Portable && (req.ReleaseVersion != nil || slices.ContainsFunc(req.Features, setsMetadataVersion))
}
