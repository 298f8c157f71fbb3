// This file implements preflight for configuration files without a log directory. It
// predicts what happens when the configured nodes start.

package rescue

import (
	"errors"
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/check/start"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/source/kafkaversion"
)

// runForecast predicts what happens when the nodes in the configuration files start.
func runForecast(app *cli.App, opts *preflightOptions) error {
	if len(opts.configs) == 0 {
		return cli.UsageError(errors.New("missing configuration file or log directory"),
			"pass the configuration file of each node to start, or a log directory: "+
				"kraftctl preflight -c server.properties")
	}
	if opts.kafkaVersion == allReleases {
		return cli.UsageError(errors.New("--kafka-version all requires a log directory"),
			"pass a single version with --kafka-version, or pass a log directory to check against all versions")
	}
	request, err := forecastRequest(app, opts)
	if err != nil {
		return err
	}

	cluster := collect.Collect(request)
	cluster.Premises.VersionMayChange = true
	cluster.QueryOtherControllers(app.Opener)
	report := check.Run(cluster, start.ClusterChecks())

	live := cluster.LiveMetadata
	queryFailed := !live.Known() && live.Reason.Cause != collect.NotCollected
	if queryFailed {
		skipped := finding.Skipped{What: "the other controllers", Because: live.Reason.Message}
		report.NotChecked = append(report.NotChecked, skipped)
	}

	err = app.Print(report, cli.Text(forecastText(app, report)))
	return cli.Verdict(err, report.OK())
}

// forecastRequest reads the configuration files of the nodes that are about to start.
func forecastRequest(app *cli.App, opts *preflightOptions) (collect.Request, error) {
	detected, err := app.DetectKafkaVersion(kafkaversion.Sources{Flag: opts.kafkaVersion, Paths: opts.configs})
	if err != nil {
		return collect.Request{}, err
	}
	overrides, err := opts.overrides.Properties()
	if err != nil {
		return collect.Request{}, err
	}

	files, err := app.Opener.ReadNodeConfigs(opts.configs)
	if err != nil {
		return collect.Request{}, err
	}

	request := collect.Request{
		Kinds:             start.ClusterChecks().Needs(),
		Time:              app.Now(),
		Version:           cli.VersionFact(detected, files, overrides),
		VerifyAllSegments: true,
	}

	// If the version is a guess, VersionFact may have chosen one that fits the files better.
	detected.Release = request.Version.Value
	app.NoteAssumedVersion(detected)

	// preflight is documented to run in Kafka's environment. If KAFKA_OPTS names no JAAS file
	// here, that is therefore an observation about Kafka and not an assumption.
	usesJAASFile := collect.Observe(app.UsesJAASFile().Value)
	for _, file := range files {
		parsed := collect.ParseConfigFile(file, request.Version.Value, overrides)
		request.Nodes = append(request.Nodes, collect.NodeRequest{
			Config:       collect.Observe(parsed),
			UsesJAASFile: usesJAASFile,
			ClassPath:    app.ClassPath(parsed.Node.File, request.Version.Value),
		})
	}
	return request, nil
}

// outcomeLabels describe the outcomes in the text report.
var outcomeLabels = map[check.Outcome]string{
	check.Starts:         "will start",
	check.Exits:          "will fail to start",
	check.NeverReady:     "will never become ready",
	check.OutcomeUnknown: "unknown (see below)",
}

// forecastText formats the findings, followed by the outcome for each node.
func forecastText(app *cli.App, report *check.Report) string {
	var b strings.Builder
	b.WriteString(app.Renderer().Findings(report.Findings))

	report = text.Escaped(report) // paths and messages can contain control characters
	header := "NODE\tROLES\tON KAFKA " + report.KafkaVersion.String() + "\tFILE"
	text.Table(&b, "", header, report.Nodes, func(n check.NodeOutcome) string {
		return fmt.Sprintf("%d\t%s\t%s\t%s", n.NodeID, strings.Join(n.Roles, ","), outcomeLabels[n.Outcome], n.File)
	})

	for _, n := range report.Nodes {
		if n.KafkaMessage != "" {
			fmt.Fprintf(&b, "Node %d will log: %s\n", n.NodeID, n.KafkaMessage)
		}
	}
	if report.Leader != nil {
		fmt.Fprintf(&b, "Node %d can be elected quorum leader (metadata log end offset: %d).\n",
			report.Leader.NodeID, report.Leader.EndOffset)
	}
	b.WriteString(app.Renderer().NotChecked(report.NotChecked))
	return b.String()
}
