package preflight

import (
	"slices"

	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Options configure [Check].
type Options struct {
	// Release is the Kafka release that would load the directory.
	Release release.Release

	// Config is the result of checking the node's configuration against Release, or nil if
	// the configuration is unknown.
	Config *config.Verdict

	// Verified is the result of [verify.Log] for the log. If it is nil, Check computes it.
	Verified *verify.Report

	// LogFilesOnly omits the findings about the node's configuration, meta.properties and
	// topic configs, for callers that check those themselves. An unsupported version of
	// meta.properties is still reported.
	LogFilesOnly bool
}

// Check predicts whether opts.Release can load the log directory that contains log. It
// returns an error only if a file cannot be read; all other problems are findings.
func Check(log *metalog.Log, opts Options) (*Report, error) {
	return newChecker(log, opts).run(opts)
}

// A checker builds the report for one log directory and one release.
type checker struct {
	rel  release.Release
	node *config.Node // empty if the configuration is unknown or rejected
	log  *metalog.Log
	dir  string // path of the log directory, for messages

	// bootstrapSnapshot is the snapshot at offset 0 and epoch 0, or zero if there is none.
	bootstrapSnapshot metalog.Name

	// checkMetadataLog stores what it reads in these fields.
	loaded                   *scanner        // summary of the records that the release loads
	bootstrapSnapshotRecords int64           // number of metadata records in bootstrapSnapshot
	quorum                   *metalog.Quorum // content of quorum-state, or nil
	quorumIsTooNewToParse    bool            // even kraftctl does not support its data_version

	// builder receives the records that the release loads. Only [CheckAndLoad] sets it.
	builder *image.Builder

	report *Report
}

func newChecker(log *metalog.Log, opts Options) *checker {
	node := &config.Node{}
	if opts.Config != nil && opts.Config.Refusal == nil {
		node = opts.Config.Node
	}
	dir := log.LogDir().Path

	c := &checker{
		rel:    opts.Release,
		node:   node,
		log:    log,
		dir:    dir,
		loaded: newScanner(opts.Release, node),
		report: newReport(dir, opts.Release),
	}
	if snapshot, ok := sliceutil.Find(log.Snapshots, isBootstrapSnapshot); ok {
		c.bootstrapSnapshot = snapshot
	}
	return c
}

// run collects the findings and returns the complete report.
func (c *checker) run(opts Options) (*Report, error) {
	c.checkConfig(opts.Config)
	if err := c.checkMetaProperties(); err != nil {
		return nil, err
	}
	if err := c.checkMetadataLog(); err != nil {
		return nil, err
	}

	// The remaining checks depend on what checkMetadataLog has read.
	if err := c.checkDamage(opts.Verified); err != nil {
		return nil, err
	}
	if opts.LogFilesOnly {
		c.report.Findings = slices.DeleteFunc(c.report.Findings, isCheckedByCaller)
	} else if err := c.checkTopics(); err != nil {
		return nil, err
	}

	c.acceptRegisteredLevel()
	c.completeReport()
	return c.report, nil
}

// isCheckedByCaller reports whether [Options.LogFilesOnly] omits f.
func isCheckedByCaller(f Finding) bool {
	if f.rule == metaProperties {
		return !f.isAboutVersion
	}
	return f.rule == configRefused
}

// completeReport derives the verdict and the advice once all findings are known.
func (c *checker) completeReport() {
	report := c.report
	report.snapshotConfigs = c.loaded.snapshotConfigs
	report.Features = c.loadedFeatures()

	for i := range report.Findings {
		report.Findings[i].alignWithEffect()
	}
	slices.SortStableFunc(report.Findings, compareStartupOrder)
	_, report.Verdict = report.decisiveFinding()

	// The advice depends on the features and the verdict.
	report.Steps = c.planSteps()
	report.Upgrades = c.possibleUpgrades()
}

func (c *checker) addFindings(findings ...Finding) {
	c.report.Findings = append(c.report.Findings, findings...)
}
