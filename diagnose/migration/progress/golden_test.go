package progress_test

import (
	"encoding/json"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/zkmigration"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/testkit/golden"
)

// TestTextForRealDirectories compares the reports on real clusters with golden files. The
// offsets and times in those files match the output of kafka-dump-log.
func TestTextForRealDirectories(t *testing.T) {
	fsys := migrationCorpus(t)
	blocked := blockedCorpus(t)
	dynamicQuorum := loadCorpus(t, "dynamic-initial-controllers")

	// The keys name the golden files. A leading digit is the stage of the migration.
	inputs := map[string]zkmigration.Input{
		"0-formatted": {
			Logs:    openLogs(t, fsys, stage0),
			Configs: readConfigs(t, fsys, configSpec{zkBroker}, configSpec{plainController}),
		},
		"1-waiting": {
			Logs:    openLogs(t, fsys, stage1),
			Configs: readConfigs(t, fsys, configSpec{zkBroker}, configSpec{migratingController}),
		},
		// The controllers rejected the broker's inter.broker.protocol.version.
		"1-refused": {
			Logs:    openLogs(t, blocked, "stage1-ibp38"),
			Configs: readConfigs(t, blocked, configSpec{"broker1-ibp38.properties"}),
		},
		"2-hybrid": {
			Logs:    openLogs(t, fsys, stage2, corpusRoot+"broker1-stage2-dual-write"),
			Configs: readConfigs(t, fsys, configSpec{migratingBroker}, configSpec{migratingController}),
		},
		"3-all-kraft": {
			Logs:    openLogs(t, fsys, stage3),
			Configs: readConfigs(t, fsys, configSpec{kraftBroker}, configSpec{migratingController}),
			Backup:  openLogs(t, fsys, stage2),
		},
		// The backup is newer than the log.
		"3-back": {Logs: openLogs(t, fsys, stage3), Backup: openLogs(t, fsys, stage4)},
		"4-finalised": {
			Logs:    openLogs(t, fsys, stage1, stage4),
			Configs: readConfigs(t, fsys, configSpec{kraftBroker}, configSpec{migratingController}),
		},
		// The migration was finalized while a broker still ran in ZooKeeper mode.
		"4-left": {
			Logs:    openLogs(t, blocked, "stage4-early"),
			Configs: readConfigs(t, blocked, configSpec{"controller3000-without-flag.properties"}),
		},
		"no-log": {
			Configs:     readConfigs(t, fsys, configSpec{zkBroker}),
			Directories: []metaprops.Directory{zkDirectory(1, corpusClusterID)},
		},
		// These clusters show no migration.
		"formatted":    {Logs: openLogs(t, fsys, stage0)},
		"born-in-4.3":  {Logs: openLogs(t, loadCorpus(t, "snapshots"), "snapshots/4.3.1")},
		"dynamic-4.1":  {Logs: openLogs(t, dynamicQuorum, "dynamic-initial-controllers/4.1.2")},
		"never-on-3.9": {Logs: openLogs(t, loadCorpus(t, "quorum-3c2b"), "quorum-3c2b/3.9.2/controller1")},
	}

	for name, in := range inputs {
		t.Run(name, func(t *testing.T) {
			golden.Check(t, name+".txt", textOf(t, examine(t, in)))
		})
	}
}

// TestJSON checks the stable JSON form of a report in dual-write mode with a backup.
func TestJSON(t *testing.T) {
	fsys := migrationCorpus(t)
	report := examine(t, zkmigration.Input{
		Logs:    openLogs(t, fsys, stage2, stage1),
		Backup:  openLogs(t, fsys, stage2),
		Configs: readConfigs(t, fsys, configSpec{migratingBroker}, configSpec{migratingController}),
	})

	encoded, err := json.MarshalIndent(report, "", "  ")
	if err != nil {
		t.Fatal(err)
	}
	golden.Check(t, "dual-write.json", string(encoded)+"\n")
}

// TestTextForBuiltLogs covers situations that the corpus lacks, such as brokers in different
// modes, aborted copies and failed registrations.
func TestTextForBuiltLogs(t *testing.T) {
	// The first copy from ZooKeeper was aborted, and the second is still in progress.
	// Topic "c" is on broker 9, which is not registered.
	unfinished := atStage(t, zkmigration.PreMigration).unreadyController(3001)
	unfinished.zkBroker(1).zkBroker(2).zkBroker(3)
	unfinished.beginCopy().topic("a", 1).abort("")
	unfinished.beginCopy().topic("b", 1).topic("c", 9)

	// The copy has finished, and the brokers are in several different states.
	several := unfinished.clone().state(stateMigration).end().kraftBroker(2).fencedBroker(3)
	several.add(&metadata.ConfigRecord{
		ResourceType: image.BrokerConfig,
		ResourceName: "1",
		Name:         "log.message.format.version",
		Value:        metadata.Str("3.0"),
	})

	onKafka34 := newLog(t).metadataVersion(level34).state(stateMigration).zkBroker(1).topic("a", 1)

	onKafka4 := newLog(t).metadataVersion(level39).state(statePreMigration)
	onKafka4.state(stateMigration).state(statePostMigration).metadataVersion(level41)

	fsys := migrationCorpus(t)
	threeVoters := configSpec{migratingController, "controller.quorum.voters=3000@h:1,3001@h:1,3002@h:1"}

	// The keys name the golden files.
	inputs := map[string]zkmigration.Input{
		"unfinished": {
			Logs:    unfinished.logs(),
			Configs: readConfigs(t, fsys, threeVoters),
		},
		"several": {
			Logs:        several.logs(),
			Directories: []metaprops.Directory{zkDirectory(1, builtClusterID), zkDirectory(4, corpusClusterID)},
			Configs: readConfigs(t, fsys,
				configSpec{migratingBroker},
				configSpec{kraftBroker, "node.id=2"},
				configSpec{zkBroker, "-broker.id"},
			),
		},
		"kafka-3.4": {Logs: onKafka34.logs(), Release: release.V3_4},
		// Kafka 4.0 cannot migrate.
		"no-migrator": {Configs: readConfigsFor(t, fsys, release.V4_0, configSpec{zkBroker}), Release: release.V4_0},
		"done":        {Logs: onKafka4.logs(), Configs: readConfigs(t, fsys, configSpec{kraftBroker})},
		// The controllers first started without the migration enabled.
		"born": {
			Logs:    newLog(t).metadataVersion(level39).state(stateNone).logs(),
			Configs: readConfigs(t, fsys, configSpec{migratingController}),
		},
	}

	for name, in := range inputs {
		t.Run(name, func(t *testing.T) {
			golden.Check(t, "made-"+name+".txt", textOf(t, examine(t, in)))
		})
	}
}
