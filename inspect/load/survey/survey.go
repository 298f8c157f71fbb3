package survey

import (
	"slices"

	"github.com/kraftctl/kraftctl/inspect/load"
	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Options configure [Take].
type Options struct {
	// Release is the Kafka release that would load the directory.
	Release release.Release

	// IsTarget is true if the node will run exactly Release, as after a rollback. Otherwise,
	// the newest known release also stands for a future one that the node has registered.
	IsTarget bool

	// Config is the result of checking the node's configuration against Release, or nil if
	// the configuration is unknown.
	Config *config.Verdict

	// Verified is the result of [verify.Log] for the log. If it is nil, Take computes it.
	Verified *verify.Report

	// VerifyOnlyIfDamaged makes Take compute Verified only if there is a sign of damage.
	VerifyOnlyIfDamaged bool

	// LogFilesOnly omits the obstacles about meta.properties, foreign files and topic configs, for
	// callers that check those themselves. An unsupported version of meta.properties is still reported.
	LogFilesOnly bool
}

// Take predicts whether opts.Release can load the log directory that contains log. It also
// returns the prediction on which the result is based, and reads the log once for both. It
// returns an error only if a file cannot be read; all other problems are obstacles.
func Take(log *metalog.Log, opts Options) (*Result, *load.Prediction, error) {
	c := newSurveyor(log, opts)
	prediction, err := load.Predict(log, load.Options{
		Release:      opts.Release,
		Verified:     opts.Verified,
		AlwaysVerify: !opts.VerifyOnlyIfDamaged,
		Observer:     c.loaded,
	})
	if err != nil {
		return nil, nil, err
	}
	c.prediction = prediction
	if opts.LogFilesOnly && prediction.Verified != nil {
		// The prediction ends at this error, and the caller's own read of the file may succeed.
		for _, file := range prediction.Verified.Files {
			if file.Kind == metalog.MetaProperties && fsx.IsIOError(file.ReadErr) {
				return nil, nil, file.ReadErr
			}
		}
	}

	result, err := c.run(opts)
	if err != nil {
		return nil, nil, err
	}
	if prediction.State != nil {
		result.UnreadRecords = prediction.State.UnreadRecords()
	}
	return result, prediction, nil
}

// A surveyor builds the result for one log directory and one release.
type surveyor struct {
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

	result *Result
}

func newSurveyor(log *metalog.Log, opts Options) *surveyor {
	node := &config.Node{}
	if opts.Config != nil && opts.Config.Refusal == nil {
		node = opts.Config.Node
	}
	dir := log.LogDir().Path

	c := &surveyor{
		rel:    opts.Release,
		node:   node,
		log:    log,
		dir:    dir,
		loaded: newScanner(opts.Release, node),
		result: &Result{Directory: dir, Release: opts.Release},
	}
	if snapshot, ok := sliceutil.Find(log.Snapshots, load.IsBootstrapSnapshot); ok {
		c.bootstrapSnapshot = snapshot
	}
	return c
}

// run collects the obstacles and returns the complete result.
func (c *surveyor) run(opts Options) (*Result, error) {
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
	c.checkShareGroups()
	if opts.LogFilesOnly {
		c.result.Obstacles = slices.DeleteFunc(c.result.Obstacles, Obstacle.IsAboutMetaProperties)
	} else {
		c.checkFileNames()
		c.checkTopics()
	}

	if c.isBrokerOnly() {
		c.applyLevelsAsBroker()
	}
	c.tolerateFutureMetadata(opts.IsTarget)
	c.completeResult()
	return c.result, nil
}

// completeResult derives the verdict and the remaining facts once all obstacles are known.
func (c *surveyor) completeResult() {
	result := c.result
	result.SnapshotConfigs = c.loaded.snapshotConfigs
	result.TopicConfigs = c.loaded.topicConfigs
	result.TopicConfigs.NoteState(c.prediction.State)
	result.Features = c.loadedFeatures()

	slices.SortStableFunc(result.Obstacles, compareStartupOrder)
	result.Verdict = result.verdict()
	result.Upgrade = c.possibleUpgrade() // depends on the verdict

	result.ConfigFile = c.node.File
	result.CorruptionIsFatal = c.prediction.Failure.IsDamage()
	result.IsTopic = c.log.IsTopic
	result.InitializesLog = c.initializesLog()
	result.IsUnused = c.isUnused()
	result.SkipsSnapshotRecords = c.bootstrapSnapshotRecords > 0 && !loadsBootstrapSnapshot.Contains(c.rel)

	isOnlyVoter := c.node.IsController() && !c.hasSeveralVoters() && !c.joinsDynamicQuorum()
	result.HasNoRivalVoter = isOnlyVoter || c.isBrokerOnly()
}

func (c *surveyor) addObstacles(obstacles ...Obstacle) {
	c.result.Obstacles = append(c.result.Obstacles, obstacles...)
}
