// Package migration shows where a migration from ZooKeeper to KRaft (KIP-866) stands, as the metadata log and the configurations
// of the nodes have it: the stage, what was copied from ZooKeeper, which node runs in which mode, what keeps the cluster from the
// next stage, how to go back, and what is left to do before Kafka 4.0.
//
//	logs ────► compare.Copies ──► the copy that goes furthest ──► chronicle: states, transactions, registrations + image
//	configs ─► config.Check ──► Config                                              │
//	                                    └──────────────► facts ◄──────────────────────┘
//	                                                       └──► rules ──► Report ──► text, JSON
//
// # Stages
//
//	log and configurations                                     stage          the way back
//	no ZkMigrationStateRecord, or NONE (0)                     none           nothing to undo
//	PRE_MIGRATION (2): controllers wait for the brokers        pre-migration  take the controllers away
//	MIGRATION (1): copied; every change is written to both     dual-write     restart the brokers, remove a node of ZooKeeper
//	POST_MIGRATION (3): ZooKeeper is no longer written to      finalised      none
//
// Kafka 3.4 wrote 1 where later releases write 2, and never wrote that the copy was done
// (org.apache.kafka.metadata.migration.ZkMigrationState).
//
// ZooKeeper itself is not asked: which brokers it knows, and what it holds, only a running cluster knows.
package migration

import (
	"cmp"
	"fmt"

	"github.com/kraftctl/kraftctl/inspect/preflight"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Stage is how far a migration has come.
type Stage string

const (
	None         Stage = "none"          // the cluster was born in KRaft, or still runs on ZooKeeper alone
	PreMigration Stage = "pre-migration" // controllers run with the migration enabled and wait for the brokers; nothing has been copied
	DualWrite    Stage = "dual-write"    // the metadata is in KRaft, and every change is written to ZooKeeper as well
	Finalised    Stage = "finalised"     // ZooKeeper is no longer written to
)

// Origin is what a cluster began as.
type Origin string

const (
	FromKRaft     Origin = "kraft"
	FromZooKeeper Origin = "zookeeper"
	FromUnknown   Origin = "unknown"
)

// The states of org.apache.kafka.metadata.migration.ZkMigrationState as records carry them.
const (
	stateMigration int8 = 1
	statePre       int8 = 2
	statePost      int8 = 3
)

// levelControllers is 3.7-IV0, the first metadata.version with RegisterControllerRecord (isControllerRegistrationSupported).
const levelControllers int16 = 15

// copied are the types of the records that a migration copies from ZooKeeper.
var copied = []string{
	"TOPIC_RECORD", "PARTITION_RECORD", "CONFIG_RECORD", "ACCESS_CONTROL_ENTRY_RECORD", "CLIENT_QUOTA_RECORD", "USER_SCRAM_CREDENTIAL_RECORD",
	"DELEGATION_TOKEN_RECORD", "PRODUCER_IDS_RECORD",
}

func (f *facts) next() Step {
	cluster := ""
	if f.cluster != "" {
		cluster = " (" + f.cluster + ")"
	}
	switch {
	case f.stage == None && f.origin == FromZooKeeper:
		return Step{To: string(PreMigration), Possible: true, Steps: []string{
			"upgrade all brokers to Kafka 3.9 with inter.broker.protocol.version=3.9, and start all of them",
			"format the controllers with the cluster ID of the brokers" + cluster + " and with node IDs that no broker uses",
			"set " + flagKey + "=true and zookeeper.connect on the controllers before you start them for the first time",
		}, Notes: []string{"do not change inter.broker.protocol.version or metadata.version until the " +
			"migration is finalized"}}
	case f.stage == PreMigration:
		return Step{To: string(DualWrite), Possible: true, Steps: []string{
			"on each broker, set " + flagKey + "=true, " + votersKey + " and " + namesKey +
				", and add the controllers' listener to " + mapKey + "; then restart the brokers one at a time",
			"wait until the active controller logs \"Completed migration of metadata from ZooKeeper to KRaft\"; " +
				"the metadata is copied after every broker has registered",
			"take a backup with 'kraftctl backup', so that 'kraftctl migrate --compare' can later show whether any " +
				"metadata is missing",
		}, Notes: []string{"if a broker has a failed log directory, repair it first; " +
			"a broker shuts down if a log directory fails during the migration"}}
	case f.stage == DualWrite && len(f.remaining()) > 0:
		return Step{To: string(Finalised), Possible: true, Final: true, Steps: []string{
			"restart " + oneAtATime(f.remaining()) + " in KRaft mode, with the configuration changes listed under " +
				"BLOCKERS",
			"keep " + flagKey + "=true on the controllers until all brokers run in KRaft mode",
		}, Notes: []string{
			"DO NOT remove " + flagKey + " from the controllers yet. Removing it finalizes the migration, which " +
				"cannot be undone, and the brokers still in ZooKeeper mode would stop receiving metadata",
			"you can roll back to ZooKeeper until the migration is finalized (see ROLLBACK)",
		}}
	case f.stage == DualWrite:
		return Step{To: string(Finalised), Possible: true, Final: true, Steps: []string{
			"take a backup with 'kraftctl backup'; to check that no metadata is missing, run 'kraftctl migrate " +
				"--compare' with the backup from the start of dual-write",
			"remove " + flagKey + " and zookeeper.connect from the controllers, and restart them one at a time",
		}, Notes: []string{
			"POINT OF NO RETURN: step 2 finalizes the migration and cannot be undone. " +
				"The migration is finalized as soon as a controller without " + flagKey + "=true becomes active, " +
				"even if other controllers still have the setting. " +
				"Until then, you can roll back to ZooKeeper (see ROLLBACK)",
			"keep ZooKeeper running until the migration is finalized; many teams wait a week or two at this stage",
		}}
	case f.done():
		return Step{Steps: []string{}, Notes: []string{}}
	case f.stage == Finalised:
		return Step{To: "kafka 4", Possible: true, Steps: []string{
			"shut down ZooKeeper, unless something else uses it",
			"fix any problems listed under KAFKA 4 UPGRADE, and upgrade to Kafka 4",
		}, Notes: []string{}}
	case f.origin == FromUnknown && f.empty() && len(f.problems) == 0:
		return Step{Steps: []string{}, Notes: []string{"also pass the brokers' configuration files to check " +
			"whether they use ZooKeeper. A controller that first starts without " + flagKey + "=true can never migrate"}}
	case f.origin == FromKRaft && len(f.problems) == 0:
		return Step{Steps: []string{}, Notes: []string{"this cluster was created in KRaft mode, so there is " +
			"nothing to migrate"}}
	}
	return Step{Steps: []string{}, Notes: []string{"run this command again with the log directory of a node whose " +
		"metadata log is not corrupt"}}
}

func oneAtATime(brokers []int32) string {
	names := text.Nodes("broker", brokers)
	if len(brokers) > 1 {
		names += " (one at a time)"
	}
	return names
}

// The steps of the ways back that several stages share.
const (
	stepControllers = "stop the KRaft controllers, and delete their log directories"
	stepZNode       = "immediately run 'deleteall /controller' in zookeeper-shell.sh; until you do, no broker can " +
		"become the controller"
	stepZNodeState = "run 'get /migration' in zookeeper-shell.sh, save the output, and run 'delete /migration', so " +
		"that you can retry the migration later"
	stepBrokerKeys = "remove " + flagKey + ", " + namesKey + " and " + votersKey + " (or " + bootstrapKey + ") from the brokers, and restart them one at a time"
)

const noteZooKeeper = "a rollback loses no metadata, because ZooKeeper has all changes"

func (f *facts) back() Step {
	back := Step{To: "zookeeper", Possible: true, Notes: []string{}}
	switch {
	case f.stage == None && f.origin == FromZooKeeper:
		back.Steps = []string{"nothing to undo: the migration has not started"}
	case f.stage == None:
		return Step{Steps: []string{}, Notes: []string{}}
	case f.stage == PreMigration && len(f.img.Brokers) == 0 && len(f.configured(Migrating)) == 0:
		back.Steps = []string{stepControllers}
	case f.stage == PreMigration:
		back.Steps = []string{stepControllers, stepZNode, stepZNodeState, stepBrokerKeys}
		back.Notes = append(back.Notes, "no metadata was copied to KRaft, and the brokers still use ZooKeeper")
	case f.stage == DualWrite && len(f.registeredBrokers(false)) == 0:
		back.Steps = []string{stepControllers, stepZNode, stepZNodeState, stepBrokerKeys}
		back.Notes = append(back.Notes, noteZooKeeper)
	case f.stage == DualWrite:
		back.Steps = []string{
			fmt.Sprintf("on %s: remove process.roles, rename node.id to broker.id, restore zookeeper.connect and the other zookeeper.* settings, keep %s=true, and restart",
				oneAtATime(f.registeredBrokers(false)), flagKey),
			stepControllers, stepZNode, stepZNodeState, stepBrokerKeys,
		}
		back.Notes = append(back.Notes,
			"in step 1, each broker deletes its own __cluster_metadata-0 directory when it restarts; this is expected",
			"if you use ACLs, also set authorizer.class.name back to "+zookeeperAuthorizer+" in step 1",
			noteZooKeeper)
	default:
		return Step{To: "zookeeper", Possible: false, Steps: []string{}, Notes: []string{"you cannot roll back, because " +
			"the migration is finalized and ZooKeeper does not have the later changes"}}
	}
	return back
}

// Readiness is whether the cluster can be upgraded to Kafka 4.0 or later.
type Readiness struct {
	Ready   bool `json:"ready"`   // nothing seen here stands in the way
	Reached bool `json:"reached"` // the cluster runs it: its metadata.version is one of 4.0 or later
	// Obstacles have to be removed before, and so do the blockers of the migration.
	Obstacles []finding.Finding `json:"obstacles"`
}

// kafka4 shows what stands between the cluster and Kafka 4.0: the blockers of the migration, what package preflight finds in the log, and
// what 4.0 refuses of the configurations.
func (f *facts) kafka4(blockers int) (Readiness, error) {
	r := Readiness{Reached: f.past4() && f.done(), Obstacles: []finding.Finding{}}
	add := func(at newFinding, node int32, where finding.Place, what, do string) {
		r.Obstacles = append(r.Obstacles, found(at, finding.Error, node, where, what, do))
	}
	switch {
	case r.Reached:
	case f.stage == None && f.origin == FromZooKeeper:
		add(notMigratedRule.At, -1, f.clusterPlace(),
			"the cluster runs in ZooKeeper mode, which Kafka 4 does not support",
			"migrate to KRaft on Kafka 3.9 first")
	case f.log != nil && !f.empty():
		report, err := preflight.Check(f.log, preflight.Options{Release: release.V4_0})
		if err != nil {
			return r, err
		}
		for _, one := range report.Findings {
			if one.Effect != preflight.Note && one.Rule != preflight.MetaProperties.Slug {
				obstacle := one.Finding
				obstacle.Severity = finding.Error
				obstacle.Place = finding.Place{File: cmp.Or(one.File, f.logPlace().File), Offset: one.Offset}
				obstacle.Fix = cmp.Or(one.Fix, "run 'kraftctl preflight --kafka-version 4.0' for details")
				r.Obstacles = append(r.Obstacles, obstacle)
			}
		}
	}
	for _, c := range f.in.Configs {
		switch p := c.later.Refusal; {
		case r.Reached:
		case c.onZooKeeper():
			add(configOnZooKeeperRule.At, c.ID, c.at(rolesKey), "the broker is configured for ZooKeeper, which Kafka 4 "+
				"does not support",
				"migrate the broker to KRaft on Kafka 3.9")
		case p != nil:
			add(preflight.ConfigRefused.At, c.ID, finding.Place{File: c.File, Line: p.Pos.Line},
				"Kafka 4.0 rejects the configuration: "+p.Message, p.Hint)
		}
	}
	r.Ready = len(r.Obstacles)+blockers == 0
	return r, nil
}
