package migration_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/rescue/migration"
)

// TestRulesOnRealDirectories combines the directories of a real migration with
// configurations that have at most one mistake each. A configSpec names a file of the
// corpus and then lists edits: "-key" removes a key, and "key=value" appends a line.
func TestRulesOnRealDirectories(t *testing.T) {
	tests := map[string]struct {
		dir     string
		configs []configSpec
		dirs    []metaprops.Directory
		release release.Release // defaults to Kafka 3.9

		blockers []string // expected rules, sorted
		warnings []string // expected rules, sorted
		where    string   // expected location of the first blocker; not checked if empty
	}{
		"ready to begin": {dir: stage0, configs: []configSpec{{zkBroker}, {migratingController}}},
		"controller without the flag": {
			dir:      stage0,
			configs:  []configSpec{{zkBroker}, {plainController}},
			blockers: []string{"controller-flag-missing"},
			where:    "controller3000.properties:1",
		},
		"a flag without zookeeper.connect": {
			dir:      stage0,
			configs:  []configSpec{{zkBroker}, {plainController, enableMigration}},
			blockers: []string{"configuration-refused"},
			warnings: []string{"encoder-secret-missing"},
			where:    "controller3000.properties:11",
		},
		"an old protocol": {
			dir: stage0,
			configs: []configSpec{
				{zkBroker, "-inter.broker.protocol.version", "inter.broker.protocol.version=3.3"},
				{migratingController},
			},
			blockers: []string{"ibp-too-low"},
			where:    "broker1.stage1-zk.properties:19",
		},
		"several directories": {
			dir: stage0,
			configs: []configSpec{
				{zkBroker, "log.dirs=/a,/b", "inter.broker.protocol.version=3.6"},
				{migratingController},
			},
			blockers: []string{"jbod"},
			where:    "broker1.stage1-zk.properties:21",
		},
		"several directories in 3.6": {
			dir: stage0,
			configs: []configSpec{
				{zkBroker, "log.dirs=/a,/b", "inter.broker.protocol.version=3.6"},
				{migratingController},
			},
			release:  release.V3_6,
			blockers: []string{"jbod"},
			where:    "broker1.stage1-zk.properties:20",
		},
		"an ID from ZooKeeper": {
			dir:      stage0,
			configs:  []configSpec{{zkBroker, "-broker.id"}, {migratingController}},
			blockers: []string{"broker-id-generated"},
		},
		"a broker with the controller's ID": {
			dir:      stage0,
			configs:  []configSpec{{zkBroker, "-broker.id", "broker.id=3000"}, {migratingController}},
			blockers: []string{"configuration-refused", "node-id-taken"},
			where:    "broker1.stage1-zk.properties:19",
		},
		"another cluster ID": {
			dir:      stage0,
			configs:  []configSpec{{zkBroker}, {migratingController}},
			dirs:     []metaprops.Directory{zkDirectory(1, builtClusterID)},
			blockers: []string{"cluster-id-differs"},
			where:    "broker",
		},
		"another ZooKeeper": {
			dir: stage0,
			configs: []configSpec{
				{zkBroker, "-zookeeper.connect", "zookeeper.connect=127.0.0.1:19800/kafka"},
				{migratingController},
			},
			blockers: []string{"zookeeper-differs"},
			where:    "controller3000.stage1to3-migration.properties:11",
		},
		"4.0 cannot migrate": {
			dir:      stage0,
			configs:  []configSpec{{zkBroker}},
			release:  release.V4_0,
			blockers: []string{"configuration-refused", "release-cannot-migrate"},
		},
		"a ZooKeeper from a config provider": {
			dir: stage0,
			configs: []configSpec{
				{zkBroker, "-zookeeper.connect", "zookeeper.connect=${env:ZK}"},
				{migratingController},
			},
		},
		"an ID from a config provider": {
			dir: stage0,
			configs: []configSpec{
				{
					zkBroker,
					"-broker.id",
					"broker.id=${env:ID}",
					"config.providers=env",
					"config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider",
				},
				{migratingController},
			},
			warnings: []string{"config-unresolved"},
		},
		"an ID that no provider has": {
			dir:      stage0,
			configs:  []configSpec{{zkBroker, "-broker.id", "broker.id=${env:ID}"}, {migratingController}},
			blockers: []string{"configuration-refused"},
			where:    "broker1.stage1-zk.properties:19",
		},
		"a combined controller": {
			dir: stage0,
			configs: []configSpec{
				{zkBroker},
				{
					migratingController,
					"-process.roles",
					"process.roles=broker,controller",
					"-listeners",
					"listeners=CONTROLLER://h:1,PLAINTEXT://h:2",
				},
			},
			blockers: []string{"controller-combined"},
		},
		"a combined controller in pre-migration": {
			dir: stage1,
			configs: []configSpec{
				{
					migratingController,
					"-process.roles",
					"process.roles=broker,controller",
					"-listeners",
					"listeners=CONTROLLER://h:1,PLAINTEXT://h:2",
				},
			},
			blockers: []string{"controller-combined"},
		},
		"no password encoder secret on the controller": {
			dir:      stage0,
			configs:  []configSpec{{zkBroker}, {migratingController, "-password.encoder.secret"}},
			warnings: []string{"encoder-secret-missing"},
		},
		"no authorizer on the controller": {
			dir:      stage0,
			configs:  []configSpec{{zkBroker}, {migratingController, "-authorizer.class.name"}},
			warnings: []string{"controller-authorizer-missing"},
		},
		"a broker without migration settings": {
			dir:      stage1,
			configs:  []configSpec{{zkBroker}, {migratingController}},
			blockers: []string{"broker-not-prepared"},
			where:    "broker1.stage1-zk.properties:1",
		},
		"a broker that has not registered": {
			dir:      stage1,
			configs:  []configSpec{{migratingBroker}, {migratingController}},
			blockers: []string{"broker-not-registered"},
			where:    "broker1.stage2-migrating.properties:22",
		},
		"a directory whose broker has not registered": {
			dir:      stage1,
			dirs:     []metaprops.Directory{zkDirectory(7, corpusClusterID)},
			blockers: []string{"broker-not-registered"},
			where:    "broker",
		},
		"a listener without a protocol": {
			dir: stage1,
			configs: []configSpec{
				{migratingBroker, "listener.security.protocol.map=PLAINTEXT:PLAINTEXT"},
				{migratingController},
			},
			blockers: []string{"broker-not-registered", "listener-unmapped"},
		},
		"no protocol map at all": {
			dir:      stage1,
			configs:  []configSpec{{migratingBroker, "-listener.security.protocol.map"}, {migratingController}},
			blockers: []string{"broker-not-registered", "listener-unmapped"},
		},
		"no voters": {
			dir:      stage1,
			configs:  []configSpec{{migratingBroker, "-controller.quorum.voters"}, {migratingController}},
			blockers: []string{"broker-not-registered", "configuration-refused"},
		},
		"a KRaft broker before the metadata is copied": {
			dir:      stage1,
			configs:  []configSpec{{kraftBroker}, {migratingController}},
			blockers: []string{"broker-too-early"},
			where:    "broker1.stage3-kraft.properties:17",
		},
		"a voter that has not registered": {
			dir: stage1,
			configs: []configSpec{
				{
					migratingController,
					"-controller.quorum.voters",
					"controller.quorum.voters=3000@h0:1,3001@h1:1,3002@h2:1",
				},
			},
			blockers: []string{"controller-not-registered"},
			where:    "controller3000.stage1to3-migration.properties:14",
		},
		"a controller that lost the flag": {
			dir:      stage1,
			configs:  []configSpec{{plainController}},
			blockers: []string{"controller-flag-missing"},
			where:    "controller3000.properties:1",
		},
		"a broker still on ZooKeeper": {
			dir:      stage2,
			configs:  []configSpec{{migratingBroker}, {migratingController}},
			blockers: []string{"broker-on-zookeeper"},
			where:    "offset 29",
		},
		"a broker to restart": {
			dir:      stage2,
			configs:  []configSpec{{kraftBroker}, {migratingController}},
			blockers: []string{"broker-on-zookeeper"},
			where:    "offset 29",
		},
		"a broker without migration settings after the copy": {
			dir: stage2,
			configs: []configSpec{
				{kraftBroker},
				{zkBroker, "-broker.id", "broker.id=2"},
				{migratingController},
			},
			blockers: []string{"broker-not-prepared", "broker-on-zookeeper"},
			where:    "broker1.stage1-zk.properties:19",
		},
		"brokers that are configured but not registered": {
			dir: stage3,
			configs: []configSpec{
				{kraftBroker},
				{migratingBroker, "-broker.id", "broker.id=2"},
				{kraftBroker, "-node.id", "node.id=3"},
				{migratingController},
			},
			blockers: []string{"broker-not-registered"},
		},
		"finalising before the brokers left ZooKeeper": {
			dir:      stage2,
			configs:  []configSpec{{kraftBroker}, {plainController}},
			blockers: []string{"broker-on-zookeeper", "controller-would-finalise"},
		},
		"ready to finalize": {dir: stage3, configs: []configSpec{{kraftBroker}, {migratingController}}},
		"finalising is next": {
			dir:      stage3,
			configs:  []configSpec{{kraftBroker}, {plainController}},
			warnings: []string{"finalising-has-begun"},
		},
		"a restart into ZooKeeper": {
			dir:      stage3,
			configs:  []configSpec{{migratingBroker}, {migratingController}},
			blockers: []string{"config-on-zookeeper"},
			where:    "broker1.stage2-migrating.properties:1",
		},
		"ACLs from ZooKeeper": {
			dir: stage3,
			configs: []configSpec{
				{kraftBroker, "authorizer.class.name=kafka.security.authorizer.AclAuthorizer"},
			},
			blockers: []string{"zookeeper-authorizer"},
			where:    "broker1.stage3-kraft.properties:21",
		},
		"zookeeper.connect left on a broker": {
			dir:      stage3,
			configs:  []configSpec{{kraftBroker, "zookeeper.connect=127.0.0.1:19800"}},
			warnings: []string{"zookeeper-leftover"},
		},
		"finalised": {
			dir:      stage4,
			configs:  []configSpec{{kraftBroker}, {plainController}},
			warnings: []string{"broker-fenced"},
		},
		"left behind on ZooKeeper": {
			dir:      stage4,
			configs:  []configSpec{{migratingBroker}, {plainController}},
			blockers: []string{"config-on-zookeeper"},
			warnings: []string{"broker-fenced"},
		},
		"ZooKeeper settings left on a controller": {
			dir:      stage4,
			configs:  []configSpec{{kraftBroker}, {migratingController}},
			warnings: []string{"broker-fenced", "zookeeper-leftover"},
		},
	}

	fsys := migrationCorpus(t)
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			rel := test.release
			if rel == 0 {
				rel = release.V3_9
			}
			report := examine(t, migration.Input{
				Logs:        openLogs(t, fsys, test.dir),
				Configs:     readConfigsFor(t, fsys, rel, test.configs...),
				Directories: test.dirs,
				Release:     rel,
			})

			assertRules(t, report.Blockers, test.blockers...)
			assertRules(t, report.Warnings, test.warnings...)
			assertActionable(t, report)
			if test.where != "" && len(report.Blockers) > 0 {
				assertEqual(t, "location of the first blocker", report.Blockers[0].Place.String(), test.where)
			}
		})
	}
}

// The directories come from real migrations that went wrong.
func TestFailedMigrations(t *testing.T) {
	fsys := blockedCorpus(t)

	t.Run("Kafka rejected the registration", func(t *testing.T) {
		report := examine(t, migration.Input{
			Logs:    openLogs(t, fsys, "stage1-ibp38"),
			Configs: readConfigs(t, fsys, configSpec{"broker1-ibp38.properties"}),
		})
		assertRules(t, report.Blockers, "broker-not-registered", "ibp-differs")
	})

	t.Run("Kafka finalized the migration too early", func(t *testing.T) {
		report := examine(t, migration.Input{
			Logs:    openLogs(t, fsys, "stage4-early"),
			Configs: readConfigs(t, fsys, configSpec{"controller3000-without-flag.properties"}),
		})
		assertRules(t, report.Blockers, "broker-left-behind")
		assertEqual(t, "Stage", report.Stage, migration.Finalised)
		assertEqual(t, "Kafka4.Ready", report.Kafka4.Ready, false)
	})
}

// A quorum that has run once with the migration disabled can never migrate.
func TestClusterCreatedInKRaftMode(t *testing.T) {
	l := newLog(t).metadataVersion(level39).state(stateNone)

	report := examineLog(t, l)
	assertEqual(t, "Stage", report.Stage, migration.None)
	assertEqual(t, "Origin", report.Origin, migration.FromKRaft)
	assertEqual(t, "Valid()", report.Valid(), true)
	assertEqual(t, "Next.Possible", report.Next.Possible, false)
	assertEqual(t, "Back.Possible", report.Back.Possible, false)

	report = examineLog(t, l, configSpec{migratingController}, configSpec{zkBroker})
	assertRules(t, report.Blockers, "born-in-kraft")
	assertEqual(t, "len(Blockers)", len(report.Blockers), 2)
}

// A cluster that runs Kafka 4 has nothing left to migrate, so its configurations are not
// checked against Kafka 3.9.
func TestClusterOnKafka4IsDone(t *testing.T) {
	rejectedBy39 := configSpec{
		kraftBroker,
		"group.coordinator.rebalance.protocols=classic,consumer,streams",
		"log.segment.bytes=1",
	}
	tests := []struct {
		log       *logBuilder
		wantStage string // the JSON value
		wantLabel string // in the text
	}{
		{log: newLog(t).metadataVersion(level41), wantStage: "none", wantLabel: "none"},
		{
			log: newLog(t).metadataVersion(level39).state(statePreMigration).
				state(stateMigration).state(statePostMigration).metadataVersion(level41),
			wantStage: "finalised",
			wantLabel: "finalized",
		},
	}

	for _, test := range tests {
		t.Run(test.wantStage, func(t *testing.T) {
			report := examineLog(t, test.log, rejectedBy39)
			assertEqual(t, "string(Stage)", string(report.Stage), test.wantStage)
			assertEqual(t, "Done", report.Done, true)
			assertEqual(t, "Valid()", report.Valid(), true)
			assertEqual(t, "Next.Possible", report.Next.Possible, false)
			assertEqual(t, "Kafka4.Ready", report.Kafka4.Ready, true)
			assertEqual(t, "Kafka4.Reached", report.Kafka4.Reached, true)
			assertRules(t, report.Warnings)
			assertContains(
				t,
				textOf(t, report),
				"Migration stage: "+test.wantLabel+" (",
				"KAFKA 4 UPGRADE: not needed, because the cluster already runs Kafka 4",
			)
		})
	}
}

// A controller claims the /controller znode before it copies the metadata. Once brokers
// know about the controllers, a rollback must therefore delete that znode.
func TestRollbackBeforeCopy(t *testing.T) {
	fsys := migrationCorpus(t)
	logs := openLogs(t, fsys, stage1)

	withoutBrokers := map[string]migration.Input{
		"no configurations": {Logs: logs},
		"unprepared broker": {
			Logs:    logs,
			Configs: readConfigs(t, fsys, configSpec{zkBroker}, configSpec{migratingController}),
		},
	}
	for name, in := range withoutBrokers {
		t.Run(name, func(t *testing.T) {
			if steps := examine(t, in).Back.Steps; len(steps) != 1 {
				t.Errorf("rollback = %q, want a single step", steps)
			}
		})
	}

	withBrokers := map[string]migration.Input{
		"registered broker": {Logs: newLog(t).metadataVersion(level39).state(statePreMigration).zkBroker(1).logs()},
		"configured broker": {Logs: logs, Configs: readConfigs(t, fsys, configSpec{migratingBroker})},
	}
	for name, in := range withBrokers {
		t.Run(name, func(t *testing.T) {
			steps := strings.Join(examine(t, in).Back.Steps, "\n")
			assertContains(t, steps, "deleteall /controller", "delete /migration")
		})
	}
}

func TestObstaclesToKafka4(t *testing.T) {
	tests := map[string]struct {
		dir       string
		configs   []configSpec
		obstacles []string // expected rules, sorted
	}{
		"ready":      {dir: stage4, configs: []configSpec{{kraftBroker}, {plainController}}},
		"dual write": {dir: stage3, obstacles: []string{"migration-unfinished"}},
		"hybrid": {
			dir:       stage2,
			configs:   []configSpec{{migratingBroker}},
			obstacles: []string{"config-on-zookeeper", "migration-unfinished"},
		},
		"not begun": {
			dir:       stage0,
			configs:   []configSpec{{zkBroker}},
			obstacles: []string{"config-on-zookeeper", "not-migrated"},
		},
		"refused by 4.0": {
			dir:       stage4,
			configs:   []configSpec{{kraftBroker, "log.segment.bytes=1000"}},
			obstacles: []string{"configuration-refused"},
		},
		"waiting for 3.9.x": {dir: stage1, obstacles: []string{"migration-unfinished"}},
	}

	fsys := migrationCorpus(t)
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			report := examine(t, migration.Input{
				Logs:    openLogs(t, fsys, test.dir),
				Configs: readConfigs(t, fsys, test.configs...),
			})
			assertRules(t, report.Kafka4.Obstacles, test.obstacles...)
			assertEqual(t, "Kafka4.Ready", report.Kafka4.Ready, len(test.obstacles) == 0)
			assertActionable(t, report)
		})
	}

	t.Run("metadata.version 3.3-IV0", func(t *testing.T) {
		const level33IV0 = 4
		report := examineLog(t, newLog(t).metadataVersion(level33IV0))
		assertRules(t, report.Kafka4.Obstacles, "feature-level")
	})
}
