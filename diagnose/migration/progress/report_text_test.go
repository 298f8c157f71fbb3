package progress_test

import (
	"encoding/json"
	"path"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/zkmigration"
)

// The text shows the first 20 items of a list and counts the others.
func TestLongListsAreTruncated(t *testing.T) {
	const items = 30
	l := atStage(t, zkmigration.PreMigration).state(stateMigration)
	for id := range int32(items) {
		l.zkBroker(id)
	}

	t.Run("losses", func(t *testing.T) {
		// Each topic accounts for two losses, its ID and its partition, so 20 of the 60
		// losses are printed.
		backup := newLog(t).metadataVersion(level39).state(stateMigration)
		for i := range items {
			backup.topic(strings.Repeat("t", i+1), 1)
		}

		report := examine(t, zkmigration.Input{Logs: l.logs(), Backup: backup.logs()})
		assertContains(t, textOf(t, report), "    ... and 40 more")
	})
}

// Scripts iterate over the lists in the JSON report, so an empty list must be [].
func TestJSONListsAreNeverNull(t *testing.T) {
	listKeys := []string{
		"copies", "stages", "aborted", "nodes", "blockers", "findings",
		"actions", "notes", "lostChanges", "newChanges", "obstacles",
	}
	fsys := migrationCorpus(t)
	for _, dir := range []string{stage0, stage1, stage2, stage3, stage4} {
		t.Run(path.Base(dir), func(t *testing.T) {
			report := examine(t, zkmigration.Input{Logs: openLogs(t, fsys, dir), Backup: openLogs(t, fsys, stage2)})
			encoded, err := json.Marshal(report)
			if err != nil {
				t.Fatal(err)
			}
			for _, key := range listKeys {
				assertOmits(t, string(encoded), `"`+key+`":null`)
			}
		})
	}
}
