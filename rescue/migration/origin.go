// This file determines whether a cluster was created in ZooKeeper or KRaft mode, and words
// the sentence that explains its migration stage.

package migration

import "slices"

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
	case hasStateRecord:
		// The log explicitly records that there was no migration.
		return FromKRaft, "the cluster was created in KRaft mode, not migrated from ZooKeeper"
	case isLogDamaged && !f.runsKafka4():
		// The migration state may be in the unreadable part.
		return FromUnknown, "part of the metadata log is unreadable, and the rest shows no migration"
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
