package progress_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/inspect/zkmigration"
)

func TestObstaclesToKafka4(t *testing.T) {
	tests := map[string]struct {
		dir           string
		configs       []configSpec
		wantObstacles []string // rule slugs, sorted
	}{
		"ready":      {dir: stage4, configs: []configSpec{{kraftBroker}, {plainController}}},
		"dual write": {dir: stage3, wantObstacles: []string{"migration-unfinished"}},
		"hybrid": {
			dir:           stage2,
			configs:       []configSpec{{migratingBroker}},
			wantObstacles: []string{"migration-config-on-zookeeper", "migration-unfinished"},
		},
		"migration not started": {
			dir:           stage0,
			configs:       []configSpec{{zkBroker}},
			wantObstacles: []string{"migration-config-on-zookeeper", "migration-not-started"},
		},
		"a setting that Kafka 4.0 rejects": {
			dir:           stage4,
			configs:       []configSpec{{kraftBroker, "log.segment.bytes=1000"}},
			wantObstacles: []string{"kafka-rejects"},
		},
		"pre-migration": {dir: stage1, wantObstacles: []string{"migration-unfinished"}},
	}

	fsys := migrationCorpus(t)
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			report := examine(t, zkmigration.Input{
				Logs:    openLogs(t, fsys, test.dir),
				Configs: readConfigs(t, fsys, test.configs...),
			})
			assertRules(t, report.Kafka4.Obstacles, test.wantObstacles...)
			assertEqual(t, "Kafka4.Ready", report.Kafka4.Ready, len(test.wantObstacles) == 0)
			assertActionable(t, report)
		})
	}
}

func TestOldMetadataVersionIsAnObstacleToKafka4(t *testing.T) {
	const level33IV0 = 4
	report := examineLog(t, newLog(t).metadataVersion(level33IV0))
	assertRules(t, report.Kafka4.Obstacles, "feature-level-unsupported")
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
			assertRules(t, report.Warnings())
			assertContains(t, textOf(t, report),
				"Migration stage: "+test.wantLabel+" (",
				"KAFKA 4 UPGRADE: not needed, because the cluster already runs Kafka 4",
			)
		})
	}
}

// A metadata.version of Kafka 4 is not enough while a node is configured for ZooKeeper.
func TestKafka4IsNotReachedWithZooKeeperBroker(t *testing.T) {
	readiness := examineLog(t, newLog(t).metadataVersion(level41), configSpec{zkBroker}).Kafka4
	assertEqual(t, "readiness.Reached", readiness.Reached, false)
	assertEqual(t, "readiness.Ready", readiness.Ready, false)
	requireFinding(t, readiness.Obstacles, "migration-config-on-zookeeper")
}
