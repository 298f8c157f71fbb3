package progress_test

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/diagnose/migration/progress"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/inspect/zkmigration"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Each node has its own copy of the metadata log. The report is based on the most recent
// copy, except that a ZooKeeper broker's copy never overrules a controller's.
func TestMostRecentCopyIsUsed(t *testing.T) {
	fsys := migrationCorpus(t)

	t.Run("logs of different stages", func(t *testing.T) {
		report := examine(t, zkmigration.Input{Logs: openLogs(t, fsys, stage1, stage4, stage2)})
		assertSuffix(t, report.Log.Name, "4-finalised")
		assertEqual(t, "Stage", report.Stage, zkmigration.Finalised)
		assertEqual(t, "len(Copies)", len(report.Copies), 3)
	})

	t.Run("ZooKeeper broker ahead of the controller", func(t *testing.T) {
		report := examine(t, zkmigration.Input{Logs: openLogs(t, fsys, stage2, corpusRoot+"broker1-stage2-dual-write")})
		assertSuffix(t, report.Log.Name, "controller3000-stage2-dual-write")
		const controllerLastOffset = 93 // The broker's log ends one record later.
		assertEqual(t, "Log.LastOffset", report.Log.LastOffset, controllerLastOffset)
	})
}

func TestLogsOfDifferentClustersAreRejected(t *testing.T) {
	own := openLogs(t, migrationCorpus(t), stage1)
	foreign := openLogs(t, blockedCorpus(t), "stage1-ibp38")
	inputs := map[string]zkmigration.Input{
		"foreign copy":   {Logs: slices.Concat(own, foreign), Release: release.V3_9},
		"foreign backup": {Logs: own, Backup: foreign, Release: release.V3_9},
	}
	for name, in := range inputs {
		t.Run(name, func(t *testing.T) {
			if _, err := tryExamine(in); !errors.Is(err, copies.ErrDifferentClusters) {
				t.Errorf("Examine() error = %v, want %v", err, copies.ErrDifferentClusters)
			}
		})
	}
}

func TestObserverAheadOfVoters(t *testing.T) {
	// Each copy is opened at a different point while the same log grows.
	l := atStage(t, zkmigration.DualWrite)
	late := l.openAt("late")

	l.topic("b", 1)
	voter := l.openAt("voter")
	same := l.openAt("same")

	// Nodes 1 and 2 are observers, and each has more records than the logs above.
	observer := l.topic("c", 1).openAs("observer", 1)
	furthest := l.kraftBroker(1).openAs("furthest", 2)

	report := examine(t, zkmigration.Input{Logs: slices.Concat(late, voter, same, observer, furthest)})
	assertEqual(t, "Log.Name", report.Log.Name, "furthest")
	assertEqual(t, "Hybrid", report.Hybrid, false)
	assertRules(t, report.Blockers())
	assertRelations(t, report, map[string]string{
		"late":     "behind",
		"voter":    "behind",
		"same":     "behind",
		"observer": "behind",
		"furthest": "reference",
	})
}

func TestIntactCopyIsPreferredToDamagedCopy(t *testing.T) {
	good := atStage(t, zkmigration.DualWrite)
	position := good.topic("b", 1).lastBatchByte()
	good.topic("c", 1).topic("d", 1)
	bad := good.clone()
	bad.corruptAt(position)

	report := examine(t, zkmigration.Input{Logs: slices.Concat(bad.openAt("bad"), good.openAt("good"))})
	blocker := requireFinding(t, report.Blockers(), "metadata-file-corrupt")
	assertEqual(t, "Log.Name", report.Log.Name, "good")
	assertEqual(t, "blocker.File", blocker.File, "bad")
	assertEqual(t, "Message", blocker.Message, "this metadata log is corrupt")
	assertRelations(t, report, map[string]string{"bad": "damaged", "good": "reference"})
}

// Records after the damage do not make a copy more recent.
func TestDamagedCopyEndsAtItsDamage(t *testing.T) {
	bad := atStage(t, zkmigration.DualWrite)
	position := bad.topic("b", 1).lastBatchByte()
	short := bad.clone()
	bad.topic("c", 1).kraftBroker(1)
	bad.corruptAt(position)

	report := examine(t, zkmigration.Input{Logs: slices.Concat(bad.openAt("bad"), short.openAt("short"))})
	assertEqual(t, "Log.Name", report.Log.Name, "short")
	requireFinding(t, report.Blockers(), "metadata-file-corrupt")
}

func TestDivergedCopyIsReported(t *testing.T) {
	l := atStage(t, zkmigration.DualWrite).topic("b", 1).topic("c", 1).topic("d", 1)
	common := l.logs() // opened first, because divergedCopies appends to l
	report := examine(t, zkmigration.Input{Logs: slices.Concat(common, divergedCopies(l))})
	assertPrefix(t, requireFinding(t, report.Blockers(), "migration-logs-disagree").Message,
		"this metadata log differs from the log that this report is based on (")
}

// assertRelations checks how each copy, by name, relates to the copy that the report uses.
func assertRelations(t *testing.T, report *progress.Report, want map[string]string) {
	t.Helper()
	got := map[string]string{}
	for _, c := range report.Copies {
		got[c.Name] = string(c.Relation)
	}
	if !maps.Equal(got, want) {
		t.Errorf("relations = %v, want %v", got, want)
	}
}

// Kafka leaves the metadata log on a broker's disk after a rollback.
func TestLogOfZooKeeperBrokerMayBeLeftOver(t *testing.T) {
	const broker = corpusRoot + "broker1-stage2-dual-write"
	tests := map[string]struct {
		dirs    []string
		configs []configSpec
		want    zkmigration.Stage
	}{
		"rolled back":           {[]string{broker}, []configSpec{{zkBroker}}, zkmigration.None},
		"mode unknown":          {[]string{broker}, nil, zkmigration.Unknown},
		"migrating":             {[]string{broker}, []configSpec{{migratingBroker}}, zkmigration.Unknown},
		"formatted again":       {[]string{broker, stage0}, nil, zkmigration.None},
		"second attempt":        {[]string{broker, stage1}, []configSpec{{migratingBroker}}, zkmigration.PreMigration},
		"controller dual-write": {[]string{broker, stage2}, []configSpec{{zkBroker}}, zkmigration.DualWrite},
		"finalized": {
			[]string{corpusRoot + "broker1-stage4-finalised"}, []configSpec{{zkBroker}}, zkmigration.Finalised,
		},
	}

	fsys := migrationCorpus(t)
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			report := examine(t, zkmigration.Input{
				Logs:    openLogs(t, fsys, test.dirs...),
				Configs: readConfigs(t, fsys, test.configs...),
			})
			assertEqual(t, "Stage", report.Stage, test.want)
		})
	}
}

// The last rolling restart of a rollback has reached broker 2, but not broker 1.
func TestStageIsUnknownWhileBrokersLeaveTheMigration(t *testing.T) {
	const broker1, broker2 = corpusRoot + "broker1-stage2-dual-write", "broker2"
	fsys := maps.Clone(migrationCorpus(t))
	for name, file := range maps.Clone(fsys) {
		if rest, ok := strings.CutPrefix(name, broker1+"/"); ok {
			fsys[broker2+"/"+rest] = file
		}
	}
	meta := *fsys[broker1+"/meta.properties"]
	meta.Data = []byte(strings.Replace(string(meta.Data), "broker.id=1", "broker.id=2", 1))
	fsys[broker2+"/meta.properties"] = &meta

	report := examine(t, zkmigration.Input{
		Logs:    openLogs(t, fsys, broker1, broker2),
		Configs: readConfigs(t, fsys, configSpec{migratingBroker}, configSpec{zkBroker, "-broker.id", "broker.id=2"}),
	})
	assertEqual(t, "Stage", report.Stage, zkmigration.Unknown)
}
