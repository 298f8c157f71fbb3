// This file checks the records of a migration from ZooKeeper to KRaft.

package preflight

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// The states of an unfinished migration from ZooKeeper
// (org.apache.kafka.metadata.migration.ZkMigrationState).
const (
	stateMigration    int8 = 1
	statePreMigration int8 = 2
)

// checkMigrationState reports an unfinished ZooKeeper migration, which Kafka 4.0 and later
// ignores. Only the last state matters, so it first removes the finding for any earlier state.
func (s *scanner) checkMigrationState(r *metalog.Record, state int8) {
	s.findings = slices.DeleteFunc(s.findings, func(f Finding) bool { return f.rule == zkMigration })

	isUnfinished := state == stateMigration || state == statePreMigration
	if !isUnfinished || release.Migrating.Contains(s.rel) {
		return
	}

	f := zkMigration.at("", "the ZooKeeper migration is not finished (state %s)",
		image.EnumName(image.MigrationStates, state))
	f.Evidence = []string{
		fmt.Sprintf("Kafka %s will ignore the migration and continue in KRaft mode", s.rel),
		"the cluster will lose the brokers that are still in ZooKeeper mode, and you cannot roll back to ZooKeeper",
	}
	f.Fix = finding.Advice("Finish the ZooKeeper migration on Kafka 3.9 first. " +
		"Run 'kraftctl migration DIR' to see the remaining steps.")
	s.addFinding(r, "ZkMigrationStateRecord", f)
}

// checkZkBroker reports the registration of a broker in ZooKeeper mode, if the release does
// not support migration.
func (s *scanner) checkZkBroker(r *metalog.Record, record *metadata.RegisterBrokerRecord) {
	if !record.IsMigratingZkBroker || release.Migrating.Contains(s.rel) {
		return
	}

	f := zkBroker.at("",
		"a broker registered in ZooKeeper mode during a migration; Kafka %s supports only KRaft mode", s.rel)
	f.Evidence = []string{"the record is harmless; no action is needed if the broker now runs in KRaft mode"}
	s.addFinding(r, "RegisterBrokerRecord", f)
}
