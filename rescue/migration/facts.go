package migration

import (
	"cmp"
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/compare"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// facts holds everything that is known about the cluster. The rules and the recommended
// steps are derived from it and do not modify it.
type facts struct {
	*logHistory // the replay of the most recent metadata log; empty if there is no log
	input       Input

	stage       Stage
	origin      Origin
	explanation string // the sentence for Report.Why

	clusterID string  // empty if no meta.properties has one
	voters    []int32 // sorted node IDs

	// directories are the log directories that have a meta.properties file. Those with a
	// metadata log come first.
	directories []metaprops.Directory

	// Each node has its own copy of the metadata log. copies describes all that were given,
	// and conflictingCopies those that are corrupt or contradict the most recent copy.
	copies            []CopyRead
	conflictingCopies []CopyRead
}

// gatherFacts reads the metadata logs and combines them with the rest of the input.
func gatherFacts(input Input) (*facts, error) {
	f := &facts{
		logHistory:  newLogHistory(),
		input:       input,
		directories: listDirectories(input),
		copies:      []CopyRead{},
	}

	var votersInLogs []int32
	if len(input.Logs) > 0 {
		log, comparison, err := selectLatestLog(input.Logs)
		if err != nil {
			return nil, err
		}
		f.logHistory, err = readHistory(log, input.Release)
		if err != nil {
			return nil, err
		}
		f.clusterID = comparison.ClusterID
		f.copies, f.conflictingCopies = classifyCopies(comparison)
		votersInLogs = comparison.Voters
	}

	if f.clusterID == "" {
		f.clusterID = firstClusterID(f.directories)
	}
	f.voters = listVoters(votersInLogs, f.img, input.Configs)

	f.stage = f.currentStage()
	f.origin, f.explanation = f.explainStage()
	return f, nil
}

// selectLatestLog compares logs, and returns the most recent one and the comparison.
func selectLatestLog(logs []*metalog.Log) (*metalog.Log, *compare.Report, error) {
	all, err := copies.Read(logs)
	if err != nil {
		return nil, nil, err
	}
	report, err := compare.Copies(all, compare.Options{NoStates: true})
	if err != nil {
		return nil, nil, err
	}

	// The reference is the most recent log, and report.Copies has the same order as all.
	latest := slices.IndexFunc(report.Copies, func(c compare.CopyReport) bool { return c.Name == report.Reference })
	return all[latest].Log, report, nil
}

// compatibleRelations do not indicate a conflict with the most recent log. Damaged is
// listed because checkLogDamage reports corruption of the most recent log, and
// classifyCopies detects corruption of the other logs separately.
var compatibleRelations = []compare.Relation{
	compare.Reference, compare.Same, compare.Behind, compare.Empty, compare.NoOverlap, compare.Damaged,
}

// classifyCopies returns all compared logs, and those that conflict with the most recent.
func classifyCopies(comparison *compare.Report) (all, conflicting []CopyRead) {
	all = []CopyRead{}
	for _, c := range comparison.Copies {
		entry := CopyRead{Name: c.Name, EndOffset: c.EndOffset, LastEpoch: c.LastEpoch, Relation: c.Relation}
		isCorrupt := c.Name != comparison.Reference && c.Damages > 0
		if isCorrupt {
			entry.Relation = compare.Damaged
		}

		all = append(all, entry)
		if isCorrupt || !slices.Contains(compatibleRelations, c.Relation) {
			conflicting = append(conflicting, entry)
		}
	}
	return all, conflicting
}

// listDirectories returns the log directories that have a readable meta.properties file.
func listDirectories(input Input) []metaprops.Directory {
	var dirs []metaprops.Directory
	for _, log := range input.Logs {
		if properties, err := log.LogDir().Properties(); err == nil {
			dirs = append(dirs, metaprops.Directory{Path: log.LogDir().Path, Properties: properties})
		}
	}
	return append(dirs, input.Directories...)
}

// firstClusterID returns the first cluster ID in dirs, or "" if none of them has one.
func firstClusterID(dirs []metaprops.Directory) string {
	for _, dir := range dirs {
		if id := dir.Properties.ClusterID; id != "" {
			return id
		}
	}
	return ""
}

// listVoters returns the sorted IDs of the voters in all sources, without duplicates.
func listVoters(votersInLogs []int32, img *image.Image, configs []*Config) []int32 {
	voters := slices.AppendSeq(slices.Clone(votersInLogs), maps.Keys(img.Voters))

	// With kraft.version 0 the log has no voter set, and Kafka uses the configuration.
	if len(img.Voters) == 0 {
		for _, c := range configs {
			voters = append(voters, c.node().VoterIDs()...)
		}
	}

	slices.Sort(voters)
	return slices.Compact(voters)
}

// explainStage returns the origin of the cluster and a sentence that explains f.stage.
func (f *facts) explainStage() (Origin, string) {
	switch {
	case f.stage == PreMigration && f.transfer.isOpenTransaction():
		return FromZooKeeper, "copying the metadata from ZooKeeper has started but has not finished"
	case f.stage == PreMigration:
		return FromZooKeeper,
			"the controllers are waiting for the brokers to register; nothing has been copied from ZooKeeper yet"
	case f.stage == DualWrite:
		return FromZooKeeper,
			"the metadata was copied from ZooKeeper, and every change is written to both KRaft and ZooKeeper"
	case f.stage == Finalised:
		return FromZooKeeper, "the metadata was copied from ZooKeeper, and changes are no longer written to ZooKeeper"
	default:
		return f.explainUnmigrated()
	}
}

// explainUnmigrated returns the origin and the explanation for a cluster whose log shows no
// migration. Evidence from the log takes precedence over the configuration files.
func (f *facts) explainUnmigrated() (Origin, string) {
	hasStateRecord := f.img.Migration != nil
	isLogDamaged := len(f.problems) > 0
	usesZooKeeper := len(f.configsUsingZooKeeper()) > 0 || slices.ContainsFunc(f.directories, isZooKeeperDirectory)

	switch {
	case isLogDamaged && !hasStateRecord && !f.runsKafka4():
		return FromUnknown, "part of the metadata log is unreadable, and the rest shows no migration"
	case hasStateRecord:
		return FromKRaft, "the cluster was created in KRaft mode, not migrated from ZooKeeper"
	case f.isLogTrimmed() && f.runsKafka4():
		// Kafka 4 omits the migration state from snapshots.
		return FromUnknown, "the cluster runs in KRaft mode; the metadata log no longer shows whether it was migrated"
	case f.hasRecords():
		return FromKRaft, "the metadata log shows no migration, so the cluster was created in KRaft mode"
	case usesZooKeeper && f.log != nil:
		return FromZooKeeper, "the brokers run in ZooKeeper mode; the controllers are formatted but have never started"
	case usesZooKeeper:
		return FromZooKeeper, "the brokers run in ZooKeeper mode, and no metadata log was specified"
	case f.log != nil:
		return FromUnknown, "the node is formatted but has never started"
	default:
		return FromKRaft, "no node is configured for ZooKeeper"
	}
}

// runsKafka4 reports whether the metadata.version requires Kafka 4.0 or later.
func (f *facts) runsKafka4() bool {
	return f.metadataVersion > release.V3_9.LatestStableMetadataVersion().Level
}

// isDone reports whether nothing is left to migrate: no node is configured for ZooKeeper,
// and the cluster runs Kafka 4 or was created in KRaft mode.
func (f *facts) isDone() bool {
	if len(f.configsUsingZooKeeper()) > 0 {
		return false
	}
	createdInKRaft := f.stage == None && f.origin == FromKRaft
	return createdInKRaft || f.runsKafka4()
}

// isNotStarted reports whether the cluster uses ZooKeeper and has not begun to migrate.
func (f *facts) isNotStarted() bool {
	return f.stage == None && f.origin == FromZooKeeper
}

// isHybrid reports whether brokers still run in ZooKeeper mode during dual-write.
func (f *facts) isHybrid() bool {
	return f.stage == DualWrite && len(f.zooKeeperBrokers()) > 0
}

// metadataVersionName returns a name such as "3.9-IV0", or "unknown".
func (f *facts) metadataVersionName() string {
	return cmp.Or(release.MetadataVersionName(f.metadataVersion), "unknown")
}

// configsInMode returns the configurations that are in any of the given modes.
func (f *facts) configsInMode(modes ...Mode) []*Config {
	return sliceutil.Filter(f.input.Configs, func(c *Config) bool { return slices.Contains(modes, c.Mode) })
}

// configsUsingZooKeeper returns the configurations of the brokers and controllers that
// connect to ZooKeeper.
func (f *facts) configsUsingZooKeeper() []*Config {
	return f.configsInMode(ZooKeeper, ZooKeeperMigrating, KRaftMigrating)
}

func (f *facts) zooKeeperBrokerConfigs() []*Config {
	return f.configsInMode(ZooKeeper, ZooKeeperMigrating)
}

func (f *facts) controllerConfigs() []*Config {
	return sliceutil.Filter(f.input.Configs, func(c *Config) bool { return c.Controller })
}

// brokerConfig returns the configuration of a broker, or nil if it was not given.
func (f *facts) brokerConfig(id int32) *Config {
	found, _ := sliceutil.Find(f.input.Configs, func(c *Config) bool { return c.Broker && c.ID == id })
	return found
}

// controllerConfig returns the configuration of a controller, or nil if it was not given.
func (f *facts) controllerConfig(id int32) *Config {
	found, _ := sliceutil.Find(f.input.Configs, func(c *Config) bool { return c.Controller && c.ID == id })
	return found
}

// logPlace returns the path of the metadata log, or the zero Place if no log was given.
func (f *facts) logPlace() finding.Place {
	if f.log == nil {
		return finding.Place{}
	}
	return finding.Place{File: f.log.Path("")}
}

// clusterPlace returns the best available place for a finding about the whole cluster.
func (f *facts) clusterPlace() finding.Place {
	brokers := f.zooKeeperBrokerConfigs()
	switch {
	case f.log != nil:
		return f.logPlace()
	case len(brokers) > 0:
		return brokers[0].placeOf(connectKey)
	case len(f.input.Configs) > 0:
		return f.input.Configs[0].placeOf(migrationKey)
	case len(f.directories) > 0:
		return finding.Place{File: f.directories[0].Path}
	default:
		return finding.Place{}
	}
}
