package setup

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/source/kafkaversion"
)

// This file determines the Kafka version for which a node is formatted.

// detectVersion returns the Kafka version of a node. As a last resort, it infers the version
// from the metadata.version on disk.
func detectVersion(app *cli.App, o *cli.ConfigOptions) (kafkaversion.Result, error) {
	return app.DetectKafkaVersion(kafkaversion.Sources{
		Flag:      o.KafkaVersion,
		Paths:     []string{o.File},
		Directory: func() kafkaversion.Result { return versionFromDisk(app, o) },
	})
}

// versionFromDisk infers the Kafka version from the metadata.version in the node's metadata
// log directory. It returns the zero Result if that directory has none.
func versionFromDisk(app *cli.App, o *cli.ConfigOptions) kafkaversion.Result {
	file, overrides, err := o.Read(app)
	if err != nil {
		return kafkaversion.Result{} // reported when the command reads the configuration
	}
	node := file.Check(release.Newest(), overrides...).Node
	level, err := format.ReadMetadataVersion(node.Disk, node.MetadataLogDir)
	if err != nil || level <= 0 {
		return kafkaversion.Result{}
	}
	return versionForLevel(app, o, level, node.MetadataLogDir)
}

// versionForLevel returns the oldest Kafka version that supports the metadata.version level
// found in dir and accepts the configuration. Every later version can read the files that
// this version writes.
//
// If all such versions reject the configuration, it returns the newest, so that the caller
// reports why. If no version supports level, it returns the zero Result.
func versionForLevel(app *cli.App, o *cli.ConfigOptions, level int16, dir string) kafkaversion.Result {
	file, overrides, err := o.Read(app)
	if err != nil {
		return kafkaversion.Result{} // reported when the command reads the configuration
	}

	var detected kafkaversion.Result
	for _, version := range release.All() {
		if !supportsLevel(version, level) {
			continue
		}
		detected = kafkaversion.Result{Release: version, From: "metadata.version in " + dir}
		if file.Check(version, overrides...).Refusal == nil {
			break
		}
	}
	return detected
}

// supportsLevel reports whether version can run a metadata.version level in production. For
// the newest version, an unstable level also counts, because there is no later candidate.
func supportsLevel(version release.Release, level int16) bool {
	metadataVersion, isKnown := version.MetadataVersionAt(level)
	if !isKnown {
		return false
	}
	return metadataVersion.Stable(version) || version == release.Newest()
}

// requireVersion returns an error if the Kafka version is only a guess, because a node does
// not start on files that were written for a newer version. Otherwise, it prints a note
// unless the user specified the version.
func requireVersion(app *cli.App, cmd *cobra.Command, req format.Request, detected kafkaversion.Result) error {
	switch {
	case detected.From == "" && isPortableToAnyVersion(req):
		app.Logf(
			"kraftctl: note: no Kafka version was detected; checking the configuration against Kafka %s\n",
			detected.Release)
	case detected.Guess != "":
		return cli.UsageError(errors.New(detected.Guess),
			"set KAFKA_HOME, or pass the version that this node runs (see kafka-topics.sh --version): "+
				cli.CommandLine(cmd, nil)+" --kafka-version VERSION")
	case detected.From != kafkaversion.Flag && detected.From != kafkaversion.Variable:
		app.Logf("kraftctl: note: detected Kafka %s (from %s)\n", detected.Release, detected.From)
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
	hasMetadataVersion := req.ReleaseVersion != nil || slices.ContainsFunc(req.Features, setsMetadataVersion)
	return req.Portable && hasMetadataVersion
}
