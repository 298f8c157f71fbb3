// This file determines whether a cluster was created in ZooKeeper or KRaft mode, and words
// the sentence that explains its migration stage.

package zkmigration

// Origin is the mode in which a cluster was created.
type Origin string

// The origins of a cluster.
const (
	FromKRaft     Origin = "kraft"
	FromZooKeeper Origin = "zookeeper"
	FromUnknown   Origin = "unknown" // the input does not show how the cluster was created
)

// explainStage returns the origin of the cluster and a sentence that explains s.Stage.
func (s *State) explainStage() (Origin, string) {
	switch {
	case s.Stage == PreMigration && s.Transfer.IsOpenTransaction():
		return FromZooKeeper, "copying the metadata from ZooKeeper has started but has not finished"
	case s.Stage == PreMigration:
		return FromZooKeeper,
			"the controllers are waiting for the brokers to register; nothing has been copied from ZooKeeper yet"
	case s.Stage == DualWrite:
		return FromZooKeeper,
			"the metadata was copied from ZooKeeper, and every change is written to both KRaft and ZooKeeper"
	case s.Stage == Finalised:
		return FromZooKeeper, "the metadata was copied from ZooKeeper, and changes are no longer written to ZooKeeper"
	case s.Stage == Unknown && len(s.Input.Logs) > 0 && len(s.Input.Brokers) == 0:
		return FromZooKeeper, "a migration was started, but the metadata log of a ZooKeeper broker " +
			"does not show whether it was rolled back"
	case s.Stage == Unknown:
		return FromZooKeeper, "the migration has started, but brokers do not report whether the metadata was copied"
	default:
		return s.explainUnmigrated()
	}
}

// explainUnmigrated returns the origin and the explanation for a cluster whose log shows no
// migration. Evidence from the log takes precedence over the configuration files.
func (s *State) explainUnmigrated() (Origin, string) {
	const awaitsLeader = "the metadata log has no metadata records from an active controller yet"

	hasStateRecord := s.Image.Migration != nil
	isLogDamaged := len(s.Problems) > 0
	hasStarted := s.Log != nil && len(s.Log.Segments) > 0
	usesZooKeeper := len(s.ConfigsUsingZooKeeper()) > 0 || len(s.Input.Brokers) > 0
	for _, dir := range s.Directories {
		usesZooKeeper = usesZooKeeper || dir.Properties.IsFromZooKeeper()
	}

	switch {
	case hasStateRecord:
		// The log explicitly records that there was no migration.
		return FromKRaft, "the cluster was created in KRaft mode, not migrated from ZooKeeper"
	case isLogDamaged && !s.RunsKafka4():
		// The migration state may be in the unreadable part.
		return FromUnknown, "part of the metadata log is unreadable, and the rest shows no migration"
	case s.isLogTrimmed() && s.RunsKafka4():
		// Kafka 4 omits the migration state from snapshots.
		return FromUnknown, "the cluster runs in KRaft mode; the metadata log no longer shows whether it was migrated"
	case s.HasBootstrapped():
		return FromKRaft, "the metadata log shows no migration, so the cluster was created in KRaft mode"
	case usesZooKeeper && hasStarted:
		return FromZooKeeper, "the brokers run in ZooKeeper mode; " + awaitsLeader
	case usesZooKeeper && s.Log != nil:
		return FromZooKeeper, "the brokers run in ZooKeeper mode; the controllers are formatted but have never started"
	case usesZooKeeper && len(s.Input.Logs) > 0:
		return FromZooKeeper,
			"the brokers run in ZooKeeper mode, and do not use the metadata log of an earlier migration"
	case usesZooKeeper:
		return FromZooKeeper, "the brokers run in ZooKeeper mode, and no metadata log was specified"
	case hasStarted:
		return FromUnknown, awaitsLeader
	case s.Log != nil:
		return FromUnknown, "the node is formatted but has never started"
	default:
		return FromKRaft, "no node is configured for ZooKeeper"
	}
}
