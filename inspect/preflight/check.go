package preflight

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Options configure [Check].
type Options struct {
	// Release is the Kafka release that would load the directory.
	Release release.Release
	// Config is the release's verdict on the node's configuration, or nil if it is unknown.
	Config *config.Verdict
	// Verified is the result of [verify.Log] for the log. If it is nil, Check computes it.
	Verified *verify.Report

	// LogFilesOnly omits the findings about meta.properties, topic configs and a configuration
	// that Kafka rejects, for callers that check those themselves.
	LogFilesOnly bool
}

// A checker builds the report for one log directory and one release.
type checker struct {
	*Report
	rel  release.Release
	node *config.Node // empty if the configuration is unknown or rejected
	log  *metalog.Log

	bootstrapSnapshot        metalog.Name // snapshot at offset 0 and epoch 0; zero if there is none
	bootstrapSnapshotRecords int64        // number of metadata records in bootstrapSnapshot

	quorum        *metalog.Quorum // content of quorum-state, or nil
	quorumIsNewer bool            // whether quorum-state has a data_version that kraftctl cannot parse

	loaded  *scanner       // records that the release loads from the snapshot and the log
	builder *image.Builder // also receives the loaded records; nil except in CheckAndLoad
}

// Check predicts whether opts.Release can load the log directory that contains log. It
// returns an error only if a file cannot be read; all other problems are findings.
func Check(log *metalog.Log, opts Options) (*Report, error) {
	return newChecker(log, opts).check(opts)
}

func newChecker(log *metalog.Log, opts Options) *checker {
	c := &checker{
		Report: &Report{
			Version:   1,
			Directory: log.LogDir().Path,
			Release:   opts.Release.String(),
			Observed:  opts.Release.Observed(),
			Features:  []Feature{},
			Findings:  []Finding{},
			Files:     []FileUse{},
			Steps:     []Step{},
			Raises:    []FeatureUpgrade{},
		},
		rel:  opts.Release,
		node: &config.Node{},
		log:  log,
	}
	c.bootstrapSnapshot, _ = sliceutil.Find(log.Snapshots, isBootstrapSnapshot)
	return c
}

// check runs all checks and completes the report.
func (c *checker) check(opts Options) (*Report, error) {
	// The configuration comes first, because it decides which feature levels are supported.
	c.checkConfig(opts.Config)
	c.loaded = c.newScanner()

	if err := c.checkMetaProperties(); err != nil {
		return nil, err
	}
	if err := c.checkMetadataLog(); err != nil {
		return nil, err
	}
	if err := c.checkDamage(opts.Verified); err != nil {
		return nil, err
	}
	if opts.LogFilesOnly {
		c.Findings = slices.DeleteFunc(c.Findings, func(f Finding) bool {
			return f.rule == configRefused || (f.rule == metaProperties && !f.isAboutVersion)
		})
	} else if err := c.checkTopics(); err != nil {
		return nil, err
	}

	c.acceptRegisteredLevel()
	finishFindings(c.Findings)

	c.snapshotConfigs = c.loaded.snapshotConfigs
	c.Features = c.loadedFeatures()
	_, c.Verdict = c.decisiveFinding()
	c.planSteps()
	c.Raises = c.possibleUpgrades()
	return c.Report, nil
}

// finishFindings aligns each finding with its final effect, which can differ from that of
// its rule, and sorts the findings in the order in which Kafka encounters them.
func finishFindings(findings []Finding) {
	for i := range findings {
		f := &findings[i]
		f.Severity = severities[f.Effect]
		if f.Effect == Hides && f.Why == loadingStops {
			f.Why = "The node will start but will ignore these records."
		}
	}

	slices.SortStableFunc(findings, func(a, b Finding) int {
		return cmp.Or(
			cmp.Compare(a.phase, b.phase),
			cmp.Compare(a.batchOffset, b.batchOffset),
			cmp.Compare(a.orderInBatch(), b.orderInBatch()),
		)
	})
}

// checkConfig sets c.node from an accepted configuration, or reports a rejected one.
func (c *checker) checkConfig(verdict *config.Verdict) {
	if verdict == nil {
		return
	}
	if verdict.Refusal == nil {
		c.node = verdict.Node
		return
	}

	f := configRefused.at(verdict.Node.File, "Kafka %s rejects the configuration: %v", c.rel, verdict.Refusal)
	f.Fix = fmt.Sprintf("Fix the errors reported by: kraftctl validate %s --kafka-version %s",
		text.ShellQuote(f.File), c.rel)
	f.Log = []string{verdict.Refusal.Message}
	c.addFindings(f)
}

func (c *checker) addFindings(findings ...Finding) {
	c.Findings = append(c.Findings, findings...)
}

// logIsEmpty reports whether the release would find no metadata record in the log. The
// result is valid once the log has been scanned.
func (c *checker) logIsEmpty() bool { return c.Reads.Records == 0 }

// fetchesInitialRecords reports whether the node is known to get the first records of its
// log from the active controller, instead of writing them itself.
func (c *checker) fetchesInitialRecords() bool {
	isBrokerOnly := c.node.IsBroker() && !c.node.IsController()
	return isBrokerOnly || c.joinsDynamicQuorum()
}

// joinsDynamicQuorum reports whether the node belongs to a dynamic quorum but knows no
// voters, as after formatting with --no-initial-controllers.
func (c *checker) joinsDynamicQuorum() bool {
	_, hasKRaftVersion := c.loaded.levels[release.KRaftVersionFeature]
	usesBootstrapServers := len(c.node.Voters) == 0 && len(c.node.BootstrapServers) > 0
	return (hasKRaftVersion || usesBootstrapServers) && len(c.recordedVoters()) == 0
}

// recordedVoters returns the voters according to the log, or else to quorum-state.
func (c *checker) recordedVoters() []int32 {
	if len(c.loaded.voters) == 0 && c.quorum != nil {
		return c.quorum.Voters
	}
	return c.loaded.voters
}
