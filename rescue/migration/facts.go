package migration

import (
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// facts holds everything that the logs, directories and configuration files in an [Input]
// show about the cluster. The rules and the recommended steps are derived from it and do
// not modify it.
type facts struct {
	// logHistory is the replay of the most recent metadata log. It provides that log (log),
	// the state at its end (img) and its metadataVersion. It is empty if there is no log.
	*logHistory
	input Input

	stage       Stage
	origin      Origin
	explanation string // the sentence for Report.Why

	clusterID string  // empty if no meta.properties has one
	voters    []int32 // sorted node IDs of the voters in the metadata quorum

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

	// Without a log, the cluster ID and the voters come from the other files.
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

	// The explanation comes last, because it depends on the stage and the directories.
	f.stage = f.currentStage()
	f.origin, f.explanation = f.explainStage()
	return f, nil
}

// listDirectories returns the log directories that have a readable meta.properties file.
func listDirectories(input Input) []metaprops.Directory {
	var dirs []metaprops.Directory
	for _, log := range input.Logs {
		logDir := log.LogDir()
		properties, err := logDir.Properties()
		if err != nil {
			continue // The log is still examined, but its node and cluster are unknown.
		}
		dirs = append(dirs, metaprops.Directory{Path: logDir.Path, Properties: properties})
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
	if name := release.MetadataVersionName(f.metadataVersion); name != "" {
		return name
	}
	return "unknown"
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

// zooKeeperBrokerConfigs returns the configurations of the brokers in ZooKeeper mode, with
// or without the migration enabled.
func (f *facts) zooKeeperBrokerConfigs() []*Config {
	return f.configsInMode(ZooKeeper, ZooKeeperMigrating)
}

// controllerConfigs returns the configurations with the controller role, in any mode.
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
