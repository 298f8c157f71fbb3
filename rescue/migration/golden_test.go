package migration_test

import (
	"encoding/json"
	"testing"

	"github.com/kraftctl/kraftctl/internal/testkit/golden"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/rescue/migration"
)

// TestTextForRealDirectories compares the reports on real clusters with golden files. The
// offsets and times in those files match the output of kafka-dump-log.
func TestTextForRealDirectories(t *testing.T) {
	fsys := migrationCorpus(t)
	failed := blockedCorpus(t)
	inputs := map[string]migration.Input{
		"0-formatted": {
			Logs:    openLogs(t, fsys, stage0),
			Configs: readConfigs(t, fsys, configSpec{zkBroker}, configSpec{plainController}),
		},
		"1-waiting": {
			Logs:    openLogs(t, fsys, stage1),
			Configs: readConfigs(t, fsys, configSpec{zkBroker}, configSpec{migratingController}),
		},
		"1-refused": {
			Logs:    openLogs(t, failed, "stage1-ibp38"),
			Configs: readConfigs(t, failed, configSpec{"broker1-ibp38.properties"}),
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
		"3-back": {Logs: openLogs(t, fsys, stage3), Backup: openLogs(t, fsys, stage4)},
		"4-finalised": {
			Logs:    openLogs(t, fsys, stage1, stage4),
			Configs: readConfigs(t, fsys, configSpec{kraftBroker}, configSpec{migratingController}),
		},
		"4-left": {
			Logs:    openLogs(t, failed, "stage4-early"),
			Configs: readConfigs(t, failed, configSpec{"controller3000-without-flag.properties"}),
		},
		"no-log": {
			Configs:     readConfigs(t, fsys, configSpec{zkBroker}),
			Directories: []metaprops.Directory{zkDirectory(1, corpusClusterID)},
		},
		"formatted":   {Logs: openLogs(t, fsys, stage0)},
		"born-in-4.3": {Logs: openLogs(t, loadCorpus(t, "snapshots"), "snapshots/4.3.1")},
		"dynamic-4.1": {
			Logs: openLogs(
				t,
				loadCorpus(t, "dynamic-initial-controllers"),
				"dynamic-initial-controllers/4.1.2",
			),
		},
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
	report := examine(t, migration.Input{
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
	unfinished := atStage(t, migration.PreMigration).unreadyController(3001)
	unfinished.zkBroker(1).zkBroker(2).zkBroker(3)
	unfinished.beginCopy().topic("a", 1).abort("")
	unfinished.beginCopy().topic("b", 1).topic("c", 9)

	several := unfinished.clone().state(stateMigration).end().kraftBroker(2).fencedBroker(3)
	several.add(&metadata.ConfigRecord{
		ResourceType: 4, // broker
		ResourceName: "1",
		Name:         "log.message.format.version",
		Value:        metadata.Str("3.0"),
	})

	onKafka34 := newLog(t).metadataVersion(level34).state(stateMigration).zkBroker(1).topic("a", 1)

	onKafka4 := newLog(t).metadataVersion(level39).state(statePreMigration)
	onKafka4.state(stateMigration).state(statePostMigration).metadataVersion(level41)

	fsys := migrationCorpus(t)
	inputs := map[string]migration.Input{
		"unfinished": {
			Logs: unfinished.logs(),
			Configs: readConfigs(
				t,
				fsys,
				configSpec{migratingController, "controller.quorum.voters=3000@h:1,3001@h:1,3002@h:1"},
			),
		},
		"several": {
			Logs:        several.logs(),
			Directories: []metaprops.Directory{zkDirectory(1, builtClusterID), zkDirectory(4, corpusClusterID)},
			Configs: readConfigs(
				t,
				fsys,
				configSpec{migratingBroker},
				configSpec{kraftBroker, "node.id=2"},
				configSpec{zkBroker, "-broker.id"},
			),
		},
		"kafka-3.4":   {Logs: onKafka34.logs(), Release: release.V3_4},
		"no-migrator": {Configs: readConfigsFor(t, fsys, release.V4_0, configSpec{zkBroker}), Release: release.V4_0},
		"done":        {Logs: onKafka4.logs(), Configs: readConfigs(t, fsys, configSpec{kraftBroker})},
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
