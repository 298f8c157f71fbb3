package progress_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/zkmigration"
	"github.com/kraftctl/kraftctl/metaprops"
)

// If no broker has been set up for the migration, removing the controllers is enough.
func TestRollbackBeforeBrokersArePrepared(t *testing.T) {
	tests := []struct {
		name    string
		configs []configSpec
	}{
		{name: "no configurations"},
		{name: "unprepared broker", configs: []configSpec{{zkBroker}, {migratingController}}},
	}

	fsys := migrationCorpus(t)
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			in := zkmigration.Input{Logs: openLogs(t, fsys, stage1), Configs: readConfigs(t, fsys, test.configs...)}
			if steps := examine(t, in).Back.Steps; len(steps) != 1 {
				t.Errorf("rollback = %q, want a single step", steps)
			}
		})
	}
}

// A controller claims the /controller znode before it copies the metadata. Once brokers
// know about the controllers, a rollback must therefore delete that znode.
func TestRollbackAfterBrokersArePrepared(t *testing.T) {
	fsys := migrationCorpus(t)
	inputs := map[string]zkmigration.Input{
		"registered broker": {Logs: newLog(t).metadataVersion(level39).state(statePreMigration).zkBroker(1).logs()},
		"configured broker": {
			Logs:    openLogs(t, fsys, stage1),
			Configs: readConfigs(t, fsys, configSpec{migratingBroker}),
		},
	}

	for name, in := range inputs {
		t.Run(name, func(t *testing.T) {
			steps := strings.Join(examine(t, in).Back.Steps, "\n")
			assertContains(t, steps, "deleteall /controller", "delete /migration")
		})
	}
}

// The epoch must be raised after the last KRaft controller has stopped, and before a broker becomes
// the controller.
func TestRollbackRaisesControllerEpoch(t *testing.T) {
	logs := map[string]*logBuilder{
		"pre-migration":     newLog(t).metadataVersion(level39).state(statePreMigration).zkBroker(1),
		"ZooKeeper brokers": atStage(t, zkmigration.DualWrite),
		"KRaft brokers":     atStage(t, zkmigration.DualWrite).kraftBroker(1),
	}
	for name, log := range logs {
		t.Run(name, func(t *testing.T) {
			steps := examineLog(t, log).Back.Steps
			i := slices.IndexFunc(steps, func(s string) bool { return strings.Contains(s, "set /controller_epoch") })
			if i < 1 || i == len(steps)-1 {
				t.Fatalf("rollback = %q, want 'set /controller_epoch' between two other steps", steps)
			}
			assertContains(t, steps[i-1], "stop the KRaft controllers")
			assertContains(t, steps[i+1], "deleteall /controller")
		})
	}
}

// A broker that was formatted for KRaft exits in ZooKeeper mode (KAFKA-20762).
func TestRollbackNamesFormattedBrokers(t *testing.T) {
	fromZooKeeper := func(id int32) metaprops.Directory { return zkDirectory(id, builtClusterID) }
	formatted := func(id int32) metaprops.Directory {
		dir := fromZooKeeper(id)
		dir.Properties.Version = metaprops.VersionKRaft
		return dir
	}
	converted := func() *logBuilder { return atStage(t, zkmigration.DualWrite).kraftBroker(1) }

	tests := []struct {
		name                string
		log                 *logBuilder
		dirs                []metaprops.Directory
		wantEdit, wantDoubt string
	}{
		{name: "disk from ZooKeeper mode", log: converted(), dirs: []metaprops.Directory{fromZooKeeper(1)}},
		{name: "disk not given", log: converted(), wantDoubt: "broker 1"},
		{name: "replaced disk", log: converted(), dirs: []metaprops.Directory{formatted(1)}, wantEdit: "broker 1"},
		{
			name: "added disk", log: converted(), dirs: []metaprops.Directory{formatted(1), fromZooKeeper(1)},
			wantEdit: "broker 1",
		},
		{
			name: "added broker", log: converted().kraftBroker(2), dirs: []metaprops.Directory{fromZooKeeper(1)},
			wantEdit: "broker 2",
		},
		{
			name: "added broker after the edit", log: converted().kraftBroker(2),
			dirs: []metaprops.Directory{fromZooKeeper(1), fromZooKeeper(2)},
		},
		{
			name: "already in ZooKeeper mode", log: atStage(t, zkmigration.DualWrite),
			dirs: []metaprops.Directory{formatted(1)}, wantEdit: "broker 1",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			back := examine(t, zkmigration.Input{Logs: test.log.logs(), Directories: test.dirs}).Back
			find := func(pattern, text string) string {
				if match := regexp.MustCompile(pattern).FindStringSubmatch(text); match != nil {
					return match[1]
				}
				return ""
			}
			assertEqual(t, "brokers to edit", find(`^on (.*): in the meta.properties`, back.Steps[0]), test.wantEdit)
			assertEqual(t, "brokers in doubt", find(`log directories of (.*), which`, back.Notes[0]), test.wantDoubt)
		})
	}
}
