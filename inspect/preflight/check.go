package preflight

import (
	"slices"

	"github.com/kraftctl/kraftctl/inspect/load"
	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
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

	// VerifyOnlyIfDamaged makes Check compute Verified only if there is a sign of damage.
	VerifyOnlyIfDamaged bool

	// IsCopy is true if the log is in an archive or was fetched from another machine. Commands
	// that change its files then have a placeholder for the log directory.
	IsCopy bool

	// LogFilesOnly omits the findings about the node's configuration, meta.properties, foreign
	// files and topic configs, for callers that check those themselves. An unsupported version
	// of meta.properties is still reported.
	LogFilesOnly bool

	// NewBuilder is passed to [load.Predict]. It may be nil.
	NewBuilder load.BuilderFactory
}

// Check predicts whether opts.Release can load the log directory that contains log. It also
// returns the prediction on which the report is based, and reads the log once for both. It
// returns an error only if a file cannot be read; all other problems are findings.
func Check(log *metalog.Log, opts Options) (*Report, *load.Prediction, error) {
	verified := opts.Verified
	if verified == nil && !opts.VerifyOnlyIfDamaged {
		verified = verify.Log(log)
	}

	c := newChecker(log, opts)
	prediction, err := load.Predict(log, load.Options{
		Release:    opts.Release,
		Verified:   verified,
		Observer:   c.loaded,
		NewBuilder: opts.NewBuilder,
	})
	if err != nil {
		return nil, nil, err
	}
	c.prediction = prediction

	report, err := c.run(opts)
	if err != nil {
		return nil, nil, err
	}
	return report, prediction, nil
}

// A checker builds the report for one log directory and one release.
type checker struct {
	rel  release.Release
	node *config.Node // empty if the configuration is unknown or rejected
	log  *metalog.Log
	dir  string // path of the log directory, for messages

	// bootstrapSnapshot is the snapshot at offset 0 and epoch 0, or zero if there is none.
	bootstrapSnapshot metalog.Name

	prediction *load.Prediction
	loaded     *scanner // summary of the records that the release loads

	// checkMetadataLog stores what it reads in these fields.
	bootstrapSnapshotRecords int64           // number of metadata records in bootstrapSnapshot
	quorum                   *metalog.Quorum // content of quorum-state, or nil
	quorumIsTooNewToParse    bool            // even kraftctl does not support its data_version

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
	if snapshot, ok := sliceutil.Find(log.Snapshots, load.IsBootstrapSnapshot); ok {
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
	c.checkDamage()
	c.checkReplay()
	if opts.LogFilesOnly {
		c.report.Findings = slices.DeleteFunc(c.report.Findings, isCheckedByCaller)
	} else {
		c.checkFileNames()
		c.checkTopics()
	}

	c.acceptRegisteredLevel()
	c.completeReport()
	if opts.IsCopy {
		c.adviseOnOriginal()
	}
	return c.report, nil
}

// isCheckedByCaller reports whether [Options.LogFilesOnly] omits f.
func isCheckedByCaller(f Finding) bool {
	if f.IsAboutMetaProperties() {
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
		report.Findings[i].complete()
	}
	slices.SortStableFunc(report.Findings, compareStartupOrder)
	_, report.Verdict = report.decisiveFinding()

	// The advice depends on the features and the verdict.
	report.Steps = c.planSteps()
	report.Upgrades = c.possibleUpgrades()
}

// adviseOnOriginal makes the commands in the report refer to the node's own log directory.
func (c *checker) adviseOnOriginal() {
	for i, f := range c.report.Findings {
		c.report.Findings[i].Fix = f.Fix.ForOriginalOf(c.dir)
	}
	for i, step := range c.report.Steps {
		c.report.Steps[i] = step.forOriginalOf(c.dir)
	}
}

func (c *checker) addFindings(findings ...Finding) {
	c.report.Findings = append(c.report.Findings, findings...)
}
