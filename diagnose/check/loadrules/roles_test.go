package loadrules_test

import (
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// emptyCheckpoint is the content of an offset checkpoint file with version 0 and no entries.
const emptyCheckpoint = "0\n0\n"

// A broker-only node does not apply bootstrap.checkpoint, although Kafka 3.x validates it.
func TestBrokerDoesNotApplyBootstrapCheckpoint(t *testing.T) {
	broker := withConfig(config.Node{Roles: config.Roles{Broker: true}})
	const levelOf43 = 30 // too new for both Kafka 3.9 and 4.2
	fsys := newDirectory(files{"bootstrap.checkpoint": snapshotOf(metadataVersion(levelOf43))})

	report := check(t, fsys, "4.2", broker)
	assertVerdict(t, report, survey.Loads)
	assertTextContains(t, report, "initial records: leader")

	assertVerdict(t, check(t, fsys, "3.9", broker), survey.Fails)

	// Without a configuration the role is unknown, so the report mentions the exception.
	assertTextContains(t, check(t, fsys, "4.2"),
		"Broker-only nodes and controllers that join an existing cluster do not use this file")
}

func TestBootstrapCheckpointInDataDirectoryIsIgnored(t *testing.T) {
	fsys := newDirectory(files{
		"bootstrap.checkpoint":             snapshotOf(metadataVersion(30)),
		"recovery-point-offset-checkpoint": emptyCheckpoint,
	})
	report := check(t, fsys, "3.9")
	assertVerdict(t, report, survey.Loads)
	assertTextContains(t, report, "initial records: elsewhere")
}

// A broker's checkpoint files identify a data directory, unless it has a metadata log.
func TestDataDirectoryDetection(t *testing.T) {
	isBrokerFileByName := map[string]bool{
		"recovery-point-offset-checkpoint": true,
		"log-start-offset-checkpoint":      true,
		"replication-offset-checkpoint":    true,
		"cleaner-offset-checkpoint":        true,
		"other":                            false,
	}
	for name, want := range isBrokerFileByName {
		t.Run(name, func(t *testing.T) {
			checkpoint := files{name: emptyCheckpoint}
			report := check(t, newDirectory(checkpoint), "4.4")
			if got := report.Reads.Bootstrap == "elsewhere"; got != want {
				t.Errorf("detected as a data directory = %t, want %t: %+v", got, want, report.Reads)
			}
			if got := len(report.Features) == 0; got != want {
				t.Errorf("features = %v, want empty = %t", report.Features, want)
			}

			withLog := check(t, newDirectory(checkpoint, batch(1, metadataVersion(7))), "4.4")
			if withLog.Reads.Records != 1 {
				t.Errorf("with a metadata log, Reads = %+v, want 1 record", withLog.Reads)
			}
		})
	}
}

func TestReportNamesDataDirectory(t *testing.T) {
	fsys := newDirectory(files{"recovery-point-offset-checkpoint": emptyCheckpoint})
	log, err := metalog.OpenLog(fsys, ".", "data")
	if err != nil {
		t.Fatal(err)
	}
	report, _, err := survey.Take(log, survey.Options{Release: release.V4_4})
	if err != nil {
		t.Fatal(err)
	}
	if report.Directory != "data" {
		t.Errorf("Directory = %q, want %q", report.Directory, "data")
	}
}

// A controller that joins a quorum never initializes the log, so its bootstrap records do
// not matter (observed with leaders on 4.1.2 and 4.3.1). However, Kafka 3.6 to 4.2 load the
// records of a bootstrap snapshot before they fetch from the leader.
func TestJoiningController(t *testing.T) {
	joining := withConfig(config.Node{Roles: config.Roles{Controller: true}, BootstrapServers: []string{"c1:9093"}})

	// The levels are the defaults of Kafka 4.2 (29), 4.4 (33) and 3.9 (21).
	formattedBy42 := newDirectory(
		files{"bootstrap.checkpoint": snapshotOf(metadataVersion(29), featureLevel("share.version", 1))},
	)
	formattedBy44 := newDirectory(files{bootstrapSnapshot: bootstrapSnapshotOf(0, metadataVersion(33))})
	formattedFor39 := newDirectory(files{bootstrapSnapshot: bootstrapSnapshotOf(0, metadataVersion(21))})
	firstVoter := newDirectory(files{
		"bootstrap.checkpoint": snapshotOf(metadataVersion(29)),
		bootstrapSnapshot:      bootstrapSnapshotOf(1),
	})

	tests := []struct {
		name    string
		release string
		fsys    fstest.MapFS
		want    survey.Verdict
	}{
		{name: "formatted by 4.2", release: "4.0", fsys: formattedBy42, want: survey.Loads},
		{name: "formatted by 4.2", release: "4.4", fsys: formattedBy42, want: survey.Loads},
		{name: "formatted by 4.2", release: "3.9", fsys: formattedBy42, want: survey.Fails},
		{name: "formatted by 4.4", release: "4.1", fsys: formattedBy44, want: survey.Fails},
		{name: "formatted by 4.4", release: "4.3", fsys: formattedBy44, want: survey.Loads},
		{name: "formatted by 4.4", release: "4.4", fsys: formattedBy44, want: survey.Loads},
		{name: "formatted by 4.4 for 3.9", release: "4.1", fsys: formattedFor39, want: survey.Loads},
		{name: "first voter, formatted by 4.2", release: "4.0", fsys: firstVoter, want: survey.Fails},
	}

	for _, test := range tests {
		t.Run(test.name+" on "+test.release, func(t *testing.T) {
			assertVerdict(t, check(t, test.fsys, test.release, joining), test.want)
		})
	}

	t.Run("a snapshot without voters implies joining", func(t *testing.T) {
		assertVerdict(t, check(t, formattedBy44, "4.3"), survey.Loads)
		assertTextContains(t, check(t, formattedBy44, "4.4"), "initial records: leader")
	})
}

// Kafka 4.1 does not replicate the records that it loads from a bootstrap snapshot, which
// matters only if there are other voters.
func TestBootstrapSnapshotRecordsDoNotReachOtherVoters(t *testing.T) {
	oneVoter := newDirectory(files{bootstrapSnapshot: bootstrapSnapshotOf(1, metadataVersion(21))})
	assertVerdict(t, check(t, oneVoter, "4.1"), survey.Loads)

	threeVoters := newDirectory(files{bootstrapSnapshot: bootstrapSnapshotOf(3, metadataVersion(21))})
	assertVerdict(t, check(t, threeVoters, "4.1"), survey.LoadsIgnoring)

	staticQuorum := newDirectory(files{bootstrapSnapshot: snapshotOf(metadataVersion(21))})
	assertVerdict(t, check(t, staticQuorum, "4.1", withVoters(1, 2, 3)), survey.LoadsIgnoring)
}
