package migration_test

import (
	"errors"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/rescue/migration"
)

const (
	root = "zk-migration/3.9.2/"
	ctl  = root + "controller3000-stage"
)

// real are the directories and configurations of a migration that went well.
func real(t testing.TB) fstest.MapFS {
	t.Helper()
	return corpus.Load(t, "../../testdata/corpus", "zk-migration")
}

// blocked are those of testdata/blocked.tar.gz.
func blocked(t testing.TB) fstest.MapFS {
	t.Helper()
	return corpus.Load(t, "testdata", "blocked")
}

// openLogs opens the metadata logs in directories.
func openLogs(t testing.TB, fsys fs.FS, dirs ...string) []*metalog.Log {
	t.Helper()
	var logs []*metalog.Log
	for _, dir := range dirs {
		found, err := metalog.Find(fsys, dir, dir)
		if err != nil || len(found) == 0 {
			t.Fatalf("%s: %v, %v", dir, found, err)
		}
		for _, at := range found {
			logs = append(logs, at.Log)
		}
	}
	return logs
}

// readConfig reads a configuration; edits are lines to append, or "-key" to remove one.
func readConfig(t testing.TB, fsys fs.FS, name string, rel release.Release, edits ...string) *migration.Config {
	t.Helper()
	text, err := fs.ReadFile(fsys, name)
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(string(text), "\n")
	for _, e := range edits {
		if key, ok := strings.CutPrefix(e, "-"); ok {
			lines = slices.DeleteFunc(lines, func(l string) bool { return strings.HasPrefix(l, key+"=") })
		} else {
			lines = append(lines, e)
		}
	}
	c, err := migration.ReadConfig([]byte(strings.Join(lines, "\n")), config.Options{File: path.Base(name), Release: rel})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func examine(t testing.TB, in migration.Input) *migration.Report {
	t.Helper()
	if in.Release == 0 {
		in.Release = release.V3_9
	}
	r, err := migration.Examine(in)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// rulesOf are the rules of findings, sorted.
func rulesOf(list []finding.Finding) []string {
	set := map[string]bool{}
	for _, f := range list {
		set[f.Rule] = true
	}
	return slices.Sorted(maps.Keys(set))
}

// TestStages holds the stages of a real migration against what is known of it: the offsets are those kafka-dump-log shows.
func TestStages(t *testing.T) {
	fsys := real(t)
	for _, test := range []struct {
		dir      string
		stage    migration.Stage
		hybrid   bool
		since    []int64
		copied   int
		node1    migration.Mode
		valid    bool
		kafka4   bool
		backTo   bool
		finality bool
	}{
		{ctl + "0-formatted", migration.None, false, nil, 0, "", true, true, false, false},
		{ctl + "1-pre-migration", migration.PreMigration, false, []int64{3}, 0, "", true, false, true, false},
		{ctl + "2-dual-write", migration.DualWrite, true, []int64{3, 67}, 34, migration.ZooKeeperMigrating, false, false, true, true},
		{root + "broker1-stage2-dual-write", migration.DualWrite, true, []int64{3, 67}, 34, migration.ZooKeeperMigrating, false, false, true, true},
		{ctl + "3-kraft-broker", migration.DualWrite, false, []int64{3, 67}, 34, migration.KRaft, true, false, true, true},
		{ctl + "4-finalised", migration.Finalised, false, []int64{3, 67, 157}, 34, migration.KRaft, true, true, false, false},
		{root + "broker1-stage4-finalised", migration.Finalised, false, []int64{3, 67, 157}, 34, migration.KRaft, true, true, false, false},
	} {
		t.Run(path.Base(test.dir), func(t *testing.T) {
			r := examine(t, migration.Input{Logs: openLogs(t, fsys, test.dir)})
			var since []int64
			for _, s := range r.Stages {
				since = append(since, s.Offset)
			}
			if r.Stage != test.stage || r.Hybrid != test.hybrid || !slices.Equal(since, test.since) {
				t.Errorf("%s, hybrid %v, since %v", r.Stage, r.Hybrid, since)
			}
			copied := 0
			if r.Transfer != nil {
				copied = r.Transfer.Records
			}
			if copied != test.copied || r.Valid() != test.valid || r.Kafka4.Ready != test.kafka4 {
				t.Errorf("copied %d, valid %v, ready for Kafka 4 %v", copied, r.Valid(), r.Kafka4.Ready)
			}
			mode := migration.Mode("")
			if i := slices.IndexFunc(r.Nodes, func(n migration.Node) bool { return n.ID == 1 }); i >= 0 {
				mode = r.Nodes[i].Runs
			}
			if mode != test.node1 || r.Back.Possible != test.backTo || r.Next.Final != test.finality {
				t.Errorf("broker 1 runs %q, way back %v, next is final %v", mode, r.Back.Possible, r.Next.Final)
			}
			if r.Next.Final && !strings.Contains(strings.Join(r.Next.Notes, " "), "cannot be undone") {
				t.Error("the point of no return is not said before it is passed")
			}
		})
	}
}

// TestTransfer holds the counts of the copy against the records that are in it.
func TestTransfer(t *testing.T) {
	r := examine(t, migration.Input{Logs: openLogs(t, real(t), ctl+"2-dual-write")})
	want := map[string]int{
		"TOPIC_RECORD": 4, "PARTITION_RECORD": 11, "CONFIG_RECORD": 10, "ACCESS_CONTROL_ENTRY_RECORD": 3, "CLIENT_QUOTA_RECORD": 4,
		"USER_SCRAM_CREDENTIAL_RECORD": 1, "PRODUCER_IDS_RECORD": 1,
	}
	if !maps.Equal(r.Transfer.Types, want) {
		t.Errorf("%v, want %v", r.Transfer.Types, want)
	}
	if !r.Transfer.Transaction || r.Transfer.Begin.Offset != 31 || r.Transfer.End.Offset != 68 || r.Transfer.End.Time != "2026-11-21T06:41:51.161Z" {
		t.Errorf("%+v", r.Transfer)
	}
}

// TestFurthestCopy: of several copies the one that goes furthest counts, an observer's too; strangers are refused.
func TestFurthestCopy(t *testing.T) {
	fsys := real(t)
	r := examine(t, migration.Input{Logs: openLogs(t, fsys, ctl+"1-pre-migration", ctl+"4-finalised", ctl+"2-dual-write")})
	if r.Stage != migration.Finalised || !strings.HasSuffix(r.Log.Name, "4-finalised") || len(r.Copies) != 3 {
		t.Errorf("%s from %s", r.Stage, r.Log.Name)
	}
	r = examine(t, migration.Input{Logs: openLogs(t, fsys, ctl+"2-dual-write", root+"broker1-stage2-dual-write")})
	if !strings.HasSuffix(r.Log.Name, "broker1-stage2-dual-write") || r.Log.LastOffset != 94 {
		t.Errorf("read from %s up to %d", r.Log.Name, r.Log.LastOffset)
	}
	logs := append(openLogs(t, fsys, ctl+"1-pre-migration"), openLogs(t, blocked(t), "stage1-ibp38")...)
	if _, err := migration.Examine(migration.Input{Logs: logs, Release: release.V3_9}); !errors.Is(err, copies.ErrForeign) {
		t.Errorf("copies of two clusters: %v", err)
	}
	_, err := migration.Examine(migration.Input{
		Logs: openLogs(t, fsys, ctl+"1-pre-migration"), Backup: openLogs(t, blocked(t), "stage1-ibp38"), Release: release.V3_9,
	})
	if !errors.Is(err, copies.ErrForeign) {
		t.Errorf("a backup of another cluster: %v", err)
	}
}

// directory is a log directory of a broker on ZooKeeper.
func directory(id int32, cluster string) metaprops.Directory {
	return metaprops.Directory{Path: "broker", Properties: metaprops.Properties{ClusterID: cluster, NodeID: id}}
}

// clusters are the directories of clusters that never migrated.
func clusters(t testing.TB, scenarios ...string) fstest.MapFS {
	t.Helper()
	return corpus.Load(t, "../../testdata/corpus", scenarios...)
}
