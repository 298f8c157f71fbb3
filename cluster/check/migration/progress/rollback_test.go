package progress_test

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/zkmigration"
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
