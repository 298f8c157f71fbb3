package formatting

import (
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/access/source/kafkaversion"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file determines the Kafka version for which a node is formatted.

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
	if err != nil {
		return kafkaversion.Result{}
	}
	return kafkaversion.ForLevel(level, check)
}

// chooseLayout returns req with the Kafka version and the layout to format for, and prints a
// note unless the user specified the version.
func chooseLayout(app *cli.App, o *cli.ConfigOptions, req format.Request) (format.Request, error) {
	detected, err := app.DetectKafkaVersion(kafkaversion.ForConfigs(o.KafkaVersion, o.File))
	if err == nil {
		err = source.CheckImageVersion(o.File, detected)
	}
	if err != nil {
		return req, err
	}
	file, overrides, err := o.Read(app)
	if err != nil {
		return req, o.ExplainError(err)
	}

	node := kafkaversion.Node{
		Check:    func(version release.Release) *config.Verdict { return file.Check(version, overrides...) },
		FromDisk: func() kafkaversion.Result { return versionFromDisk(app, o) },
	}
	req, note, err := detected.ChooseLayout(req, node, kafkaversion.FlagHint)
	if note != "" {
		app.Notes().Note(note)
	}
	return req, err
}
