package formatting

import (
	"github.com/kraftctl/kraftctl/cluster/source"
	"github.com/kraftctl/kraftctl/cluster/source/kafkaversion"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file determines the Kafka version for which a node is formatted.

// detectVersion returns the Kafka version of a node. As a last resort, it infers the version
// from the metadata.version on disk.
func detectVersion(app *cli.App, o *cli.ConfigOptions) (kafkaversion.Result, error) {
	detected, err := app.DetectKafkaVersion(kafkaversion.Sources{
		Flag:      o.KafkaVersion,
		Paths:     []string{o.File},
		Directory: func() kafkaversion.Result { return versionFromDisk(app, o) },
	})
	if err != nil {
		return detected, err
	}
	return detected, source.CheckImageVersion(o.File, detected)
}

// versionFromDisk infers the Kafka version from the metadata.version in the node's metadata
// log directory. It returns the zero Result if that directory has none.
func versionFromDisk(app *cli.App, o *cli.ConfigOptions) kafkaversion.Result {
	file, overrides, err := o.Read(app)
	if err != nil {
		return kafkaversion.Result{} // reported when the command reads the configuration
	}
	check := func(version release.Release) *config.Verdict { return file.Check(version, overrides...) }
	node := check(release.Newest()).Node
	level, err := format.ReadMetadataVersion(node.Disk, node.MetadataLogDir)
	if err != nil || level <= 0 {
		return kafkaversion.Result{}
	}
	return kafkaversion.ForLevel(level, node.MetadataLogDir, check)
}

// chooseLayout returns req with the Kafka version and the layout to format for, and prints a
// note unless the user specified the version.
func chooseLayout(app *cli.App, o *cli.ConfigOptions, req format.Request) (format.Request, error) {
	detected, err := detectVersion(app, o)
	if err != nil {
		return req, err
	}
	file, overrides, err := o.Read(app)
	if err != nil {
		return req, o.ExplainError(err)
	}

	check := func(version release.Release) *config.Verdict { return file.Check(version, overrides...) }
	req, note, err := detected.ChooseLayout(req, check, kafkaversion.FlagHint)
	if note != "" {
		app.Notes().Note(note)
	}
	return req, err
}
