// This file turns the arguments of doctor into a [collect.SurveyRequest], which lists the
// files and running clusters to examine.

package doctor

import (
	"github.com/kraftctl/kraftctl/check/health"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/source"
	"github.com/kraftctl/kraftctl/source/kafkaversion"
)

// newRequest returns the request for set, and detects the Kafka version for it.
func (o *options) newRequest(app *cli.App, set *source.Set) (collect.SurveyRequest, error) {
	overrides, err := o.overrides.Properties()
	if err != nil {
		return collect.SurveyRequest{}, err
	}

	const defaultSettingsFile = "" // .kraftctl.yaml, if it exists
	settings, err := cli.LoadSettings(fsx.OS{}, defaultSettingsFile)
	if err != nil {
		return collect.SurveyRequest{}, err
	}
	detected, err := app.DetectKafkaVersion(kafkaversion.Sources{Flag: o.kafkaVersion, Paths: set.InstallationPaths})
	if err != nil {
		return collect.SurveyRequest{}, err
	}

	return collect.SurveyRequest{
		Kinds:        health.Checks().Needs(),
		Version:      cli.VersionFact(detected, set.Configs(), overrides),
		Set:          set,
		Overrides:    overrides,
		UsesJAASFile: app.UsesJAASFile(),
		LintSettings: settings,
		Now:          app.Now,
		Connector:    app.Opener,
		HalfTime:     func() collect.Connector { return app.Opener.WithHalfDeadline() },
		OriginOf:     app.Opener.OriginOf,
	}, nil
}
