package zkmigration

import (
	"fmt"
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// Input holds the files that [Read] reads. All of the lists may be empty.
type Input struct {
	Logs        []*metalog.Log        // metadata logs of nodes of one cluster
	Directories []metaprops.Directory // log directories without a metadata log
	Configs     []*Config             // configuration files of the nodes
	Brokers     []*Broker             // running brokers; Configs includes the Config of each
	Release     release.Release       // Kafka version that the nodes run
	Backup      []*metalog.Log        // earlier metadata logs to compare with
}

// Broker is what a running broker reports about itself.
type Broker struct {
	ID        int32
	Address   string // as HOST:PORT
	ClusterID string
	Mode      Mode    // empty if the broker has not answered
	Config    *Config // nil unless the broker's settings stand in for its file
	Err       error   // why Mode or Config is missing
}

// takesPart reports whether the broker has been restarted for a migration.
func (b *Broker) takesPart() bool {
	return b.Mode == ZooKeeperMigrating || b.Mode == KRaft
}

// State holds everything that the logs, directories and configuration files in an [Input]
// show about the cluster. The checks and the recommended steps are derived from it and do
// not modify it.
type State struct {
	// History is the replay of the most recent metadata log. It provides that log (Log),
	// the state at its end (Image) and its MetadataVersion. It is empty if there is no log.
	*History
	Input Input

	Stage       Stage
	Origin      Origin
	Explanation string // one sentence that explains the stage

	ClusterID string  // empty if no meta.properties has one
	Voters    []int32 // sorted node IDs of the voters in the metadata quorum

	// Directories are the log directories that have a meta.properties file. Those with a
	// metadata log come first.
	Directories []metaprops.Directory

	// Each node has its own copy of the metadata log. Copies describes all that were given,
	// and ConflictingCopies those that are corrupt or contradict the most recent copy.
	Copies            []CopyRead
	ConflictingCopies []CopyRead

	// Backup is the replay of the most recent log in Input.Backup, or nil if there is none.
	Backup *History
}

// Read reads the metadata logs and combines them with the rest of the input. The error wraps
// [copies.ErrDifferentClusters] if a log or the backup belongs to another cluster.
func Read(input Input) (*State, error) {
	s := &State{
		History:     newLogHistory(),
		Input:       input,
		Directories: listDirectories(input),
		Copies:      []CopyRead{},
	}

	logs, isInDoubt, err := selectCurrentLogs(input)
	if err != nil {
		return nil, err
	}

	// Without a log, the cluster ID and the voters come from the other files.
	var votersInLogs []int32
	if len(logs) > 0 {
		log, comparison, err := selectLatestLog(logs)
		if err != nil {
			return nil, err
		}
		s.History, err = readHistory(log, input.Release)
		if err != nil {
			return nil, err
		}
		s.ClusterID = comparison.ClusterID
		s.Copies, s.ConflictingCopies = classifyCopies(comparison)
		votersInLogs = comparison.Voters
	}

	if s.ClusterID == "" {
		s.ClusterID = firstClusterID(s.Directories)
	}
	if s.ClusterID == "" && len(input.Brokers) > 0 {
		s.ClusterID = input.Brokers[0].ClusterID
	}
	s.Voters = listVoters(votersInLogs, s.Image, input.Configs)

	// The explanation comes last, because it depends on the stage and the directories.
	s.Stage = s.CurrentStage()
	if s.Log == nil && (isInDoubt || slices.ContainsFunc(input.Brokers, (*Broker).takesPart)) {
		s.Stage = Unknown
	}
	s.Origin, s.Explanation = s.explainStage()

	if len(input.Backup) > 0 {
		s.Backup, err = s.readBackup()
		if err != nil {
			return nil, err
		}
	}
	return s, nil
}

// readBackup replays the most recent log of the backup.
func (s *State) readBackup() (*History, error) {
	log, report, err := selectLatestLog(s.Input.Backup)
	if err != nil {
		return nil, err
	}
	if identity.ClustersDiffer(report.ClusterID, s.ClusterID) {
		return nil, fmt.Errorf("%w: %s and %s (%s)",
			copies.ErrDifferentClusters, s.ClusterID, report.ClusterID, log.LogDir().Path)
	}

	return readHistory(log, s.Input.Release)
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
			voters = append(voters, c.Settings().VoterIDs()...)
		}
	}

	slices.Sort(voters)
	return slices.Compact(voters)
}

// RunsKafka4 reports whether the metadata.version requires Kafka 4.0 or later.
func (s *State) RunsKafka4() bool {
	return requiresKafka4(s.MetadataVersion)
}

func requiresKafka4(metadataVersion int16) bool {
	return metadataVersion > release.V3_9.LatestStableMetadataVersion().Level
}

// IsInProgress reports whether img is from a migration that has begun and can still be finalized. Kafka 4
// ignores the migration state, so it may keep an earlier one.
func IsInProgress(img *image.Image) bool {
	stage := StageOf(img)
	return (stage == PreMigration || stage == DualWrite) && !requiresKafka4(img.Features[image.MetadataVersionFeature])
}

// IsDone reports whether nothing is left to migrate: no node is configured for ZooKeeper,
// and the cluster runs Kafka 4 or was created in KRaft mode.
func (s *State) IsDone() bool {
	if len(s.ConfigsUsingZooKeeper()) > 0 {
		return false
	}
	createdInKRaft := s.Stage == None && s.Origin == FromKRaft
	return createdInKRaft || s.RunsKafka4()
}

// IsNotStarted reports whether the cluster uses ZooKeeper and has not begun to migrate.
func (s *State) IsNotStarted() bool {
	return s.Stage == None && s.Origin == FromZooKeeper
}

// IsHybrid reports whether brokers still run in ZooKeeper mode during dual-write.
func (s *State) IsHybrid() bool {
	return len(BrokersBlockingFinalization(s.Image)) > 0
}

// BrokersBlockingFinalization returns the sorted IDs of the brokers that are registered in ZooKeeper
// mode during dual-write. They would stop receiving metadata if the migration were finalized.
func BrokersBlockingFinalization(img *image.Image) []int32 {
	if !IsInProgress(img) || StageOf(img) != DualWrite {
		return nil
	}
	return (&History{Image: img}).ZooKeeperBrokers()
}

// BrokersFormattedForKRaft returns the sorted IDs of the brokers whose meta.properties has version 1.
// If none of a broker's directories was given, the broker counts as formatted if a complete log
// shows that it has never run in ZooKeeper mode, and is otherwise listed in unchecked.
func (s *State) BrokersFormattedForKRaft() (formatted, unchecked []int32) {
	nodes := s.nodesWithID()
	for _, id := range sliceutil.SortedKeys(nodes) {
		if !nodes[id].Broker || nodes[id].Controller {
			continue
		}

		dirs := sliceutil.Filter(s.Directories, func(dir metaprops.Directory) bool { return NodeIDOf(dir) == id })
		joinedInKRaftMode := s.IsRegistered(id) && !s.ranOnZooKeeper[id] && !s.isLogTrimmed()
		switch {
		case slices.ContainsFunc(dirs, isFormattedForKRaft), len(dirs) == 0 && joinedInKRaftMode:
			formatted = append(formatted, id)
		case len(dirs) == 0:
			unchecked = append(unchecked, id)
		}
	}
	return formatted, unchecked
}

func isFormattedForKRaft(dir metaprops.Directory) bool {
	return !dir.Properties.IsFromZooKeeper()
}

// MetadataVersionName returns a name such as "3.9-IV0", or "unknown".
func (s *State) MetadataVersionName() string {
	if name := release.MetadataVersionName(s.MetadataVersion); name != "" {
		return name
	}
	return "unknown"
}

// ConfigsInMode returns the configurations that are in any of the given modes.
func (s *State) ConfigsInMode(modes ...Mode) []*Config {
	return sliceutil.Filter(s.Input.Configs, func(c *Config) bool { return slices.Contains(modes, c.Mode) })
}

// ConfigsUsingZooKeeper returns the configurations of the brokers and controllers that
// connect to ZooKeeper.
func (s *State) ConfigsUsingZooKeeper() []*Config {
	return s.ConfigsInMode(ZooKeeper, ZooKeeperMigrating, KRaftMigrating)
}

// ZooKeeperBrokerConfigs returns the configurations of the brokers in ZooKeeper mode, with
// or without the migration enabled.
func (s *State) ZooKeeperBrokerConfigs() []*Config {
	return s.ConfigsInMode(ZooKeeper, ZooKeeperMigrating)
}

// ControllerConfigs returns the configurations with the controller role, in any mode.
func (s *State) ControllerConfigs() []*Config {
	return sliceutil.Filter(s.Input.Configs, func(c *Config) bool { return c.Controller })
}

// BrokerConfig returns the configuration of a broker, or nil if it was not given.
func (s *State) BrokerConfig(id int32) *Config {
	found, _ := sliceutil.Find(s.Input.Configs, func(c *Config) bool { return c.Broker && c.ID == id })
	return found
}

// ControllerConfig returns the configuration of a controller, or nil if it was not given.
func (s *State) ControllerConfig(id int32) *Config {
	found, _ := sliceutil.Find(s.Input.Configs, func(c *Config) bool { return c.Controller && c.ID == id })
	return found
}

// LogPlace returns the path of the metadata log, or the zero Place if no log was given.
func (s *State) LogPlace() finding.Place {
	if s.Log == nil {
		return finding.Place{}
	}
	return finding.Place{File: s.Log.Path("")}
}

// ClusterPlace returns the best available place for a finding about the whole cluster.
func (s *State) ClusterPlace() finding.Place {
	brokers := s.ZooKeeperBrokerConfigs()
	switch {
	case s.Log != nil:
		return s.LogPlace()
	case len(brokers) > 0:
		return brokers[0].PlaceOf(ConnectKey)
	case len(s.Input.Configs) > 0:
		return s.Input.Configs[0].PlaceOf(MigrationKey)
	case len(s.Directories) > 0:
		return finding.Place{File: s.Directories[0].Path}
	case len(s.Input.Brokers) > 0:
		return finding.Place{File: s.Input.Brokers[0].Address}
	default:
		return finding.Place{}
	}
}
