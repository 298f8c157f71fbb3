// This file checks the records of a migration from ZooKeeper to KRaft.

package survey

import (
	"slices"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// checkMigrationState reports an unfinished ZooKeeper migration, which Kafka 4.0 and later
// ignores. Only the last state matters, so it first removes the obstacle for any earlier state.
func (s *scanner) checkMigrationState(r *metalog.Record, state int8) {
	s.obstacles = slices.DeleteFunc(s.obstacles, func(o Obstacle) bool { return o.Kind == MigrationUnfinished })

	isUnfinished := state == image.StateMigration || state == image.StatePreMigration
	if !isUnfinished || release.Migrating.Contains(s.rel) {
		return
	}

	o := MigrationUnfinished.in("")
	o.Cause = image.EnumName(image.MigrationStates, state)
	s.addObstacle(r, "ZkMigrationStateRecord", o)
}

// checkZkBroker reports the registration of a broker in ZooKeeper mode, if the release does
// not support migration.
func (s *scanner) checkZkBroker(r *metalog.Record, record *metadata.RegisterBrokerRecord) {
	if !record.IsMigratingZkBroker || release.Migrating.Contains(s.rel) {
		return
	}

	s.addObstacle(r, "RegisterBrokerRecord", ZooKeeperBroker.in(""))
}
