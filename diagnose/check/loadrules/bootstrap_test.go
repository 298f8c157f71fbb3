package loadrules_test

import (
	"io/fs"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// bootstrap.checkpoint remains after the log is initialized, and Kafka 3.x rejects an
// unknown level in it (observed with 3.7.2 on a directory of 3.9.2).
func TestNewerLevelInBootstrapCheckpoint(t *testing.T) {
	const levelOf37, levelOf39 = 19, 21 // the highest stable metadata.version of each release
	batches := [][]byte{batch(1, metadataVersion(levelOf37)), batch(2, noOp())}
	withCheckpoint := newDirectory(files{"bootstrap.checkpoint": snapshotOf(metadataVersion(levelOf39))}, batches...)

	t.Run("fails on 3.7", func(t *testing.T) {
		report := check(t, withCheckpoint, "3.7")
		assertVerdict(t, report, survey.Fails)
		assertFatalMessage(t, report, "No MetadataVersion with metadata version 21")
		assertTextContains(t, report, "mv -n ./bootstrap.checkpoint ./bootstrap.checkpoint.$(date", ").old")
	})

	for _, version := range []string{"3.8", "4.0", "4.4"} {
		t.Run("loads on "+version, func(t *testing.T) {
			assertVerdict(t, check(t, withCheckpoint, version), survey.Loads)
		})
	}

	t.Run("loads on 3.7 without the file", func(t *testing.T) {
		assertVerdict(t, check(t, newDirectory(nil, batches...), "3.7"), survey.Loads)
	})
}

// If the node has never run, the bootstrap records determine the verdict. Kafka 4.2 supports
// metadata.version up to level 29, and Kafka 4.3 up to level 30.
func TestNewlyFormattedDirectory(t *testing.T) {
	formattedBy43 := newDirectory(files{"bootstrap.checkpoint": snapshotOf(metadataVersion(30), scramUser("alice"))})
	formattedBy44 := newDirectory(files{
		bootstrapSnapshot: snapshotOf(
			metadataVersion(29),
			featureLevel("group.version", 1),
			scramUser("alice"),
		),
	})

	tests := []struct {
		name     string
		fsys     fstest.MapFS
		release  string
		want     survey.Verdict
		wantText string
	}{
		{
			name:     "formatted by 4.3",
			fsys:     formattedBy43,
			release:  "4.4",
			want:     survey.Loads,
			wantText: "initial records: bootstrap.checkpoint",
		},
		{
			name:     "formatted by 4.3",
			fsys:     formattedBy43,
			release:  "4.2",
			want:     survey.Fails,
			wantText: "kraftctl format --release-version 4.2",
		},
		{
			name:     "formatted by 4.3",
			fsys:     formattedBy43,
			release:  "3.9",
			want:     survey.Fails,
			wantText: "No MetadataVersion with feature level 30",
		},
		{
			name:     "formatted by 4.3",
			fsys:     formattedBy43,
			release:  "3.4",
			want:     survey.Fails,
			wantText: "Kafka 3.4 and earlier cannot read the current format",
		},
		{
			name:     "formatted by 4.4",
			fsys:     formattedBy44,
			release:  "4.4",
			want:     survey.Loads,
			wantText: "initial records: 00000000000000000000-0000000000.checkpoint",
		},
		{
			name:     "formatted by 4.4",
			fsys:     formattedBy44,
			release:  "4.3",
			want:     survey.LoadsIgnoring,
			wantText: "/users/alice/SCRAM-SHA-256",
		},
		{
			name:     "formatted by 4.4",
			fsys:     formattedBy44,
			release:  "4.2",
			want:     survey.Loads,
			wantText: "never writes them to the metadata log",
		},
		{
			name:     "formatted by 4.4",
			fsys:     formattedBy44,
			release:  "4.1",
			want:     survey.Fails,
			wantText: "4.1 supports levels 7 to 27",
		},
		{
			name:     "formatted by 4.4",
			fsys:     formattedBy44,
			release:  "3.5",
			want:     survey.LoadsIgnoring,
			wantText: "metadata.version 11 (3.5-IV2) and no other feature",
		},
	}

	for _, test := range tests {
		t.Run(test.name+" on "+test.release, func(t *testing.T) {
			report := check(t, test.fsys, test.release)
			assertVerdict(t, report, test.want)
			assertTextContains(t, report, test.wantText)
		})
	}
}

// If Kafka 4.2 runs on a directory that 4.4 formatted, it never writes the bootstrap records
// to the log. Kafka 4.3 and 4.4 then fail to start (observed on both).
func TestBootstrapRecordsMissingFromLog(t *testing.T) {
	records := snapshotOf(metadataVersion(29), featureLevel("group.version", 1))
	fsys := newDirectory(files{bootstrapSnapshot: records}, batch(1, noOp()), batch(2, noOp()))

	for _, version := range []string{"4.3", "4.4"} {
		t.Run("fails on "+version, func(t *testing.T) {
			report := check(t, fsys, version)
			assertVerdict(t, report, survey.Fails)
			assertEffect(t, report, "no-metadata-version", survey.Stops)
			assertFatalMessage(t, report, "Unknown metadata version for FeaturesImage: metadataVersion(Optional.empty)")
			assertTextContains(t, report,
				"/features/group.version = 1",
				"Run the node on its previous Kafka version until it writes a snapshot")
		})
	}

	t.Run("loads on 4.2", func(t *testing.T) {
		report := check(t, fsys, "4.2")
		assertVerdict(t, report, survey.Loads)
		assertEffect(t, report, "bootstrap-records-not-in-log", survey.Note)
	})

	t.Run("other nodes lack the records on 4.2", func(t *testing.T) {
		controllerOnly := withConfig(config.Node{Roles: config.Roles{Controller: true}})
		assertVerdict(t, check(t, fsys, "4.2", controllerOnly), survey.LoadsIgnoring)
	})

	t.Run("a later snapshot resolves the problem", func(t *testing.T) {
		withSnapshot := maps.Clone(fsys)
		withSnapshot[snapshotPath(3)] = &fstest.MapFile{Data: []byte(records)}
		assertVerdict(t, check(t, withSnapshot, "4.4"), survey.Loads)
	})
}

// The finding lists only the records that no other file has, and advises running the
// previous version only if that can preserve them.
func TestIgnoredBootstrapRecords(t *testing.T) {
	const (
		runNode     = "Run the node"
		runPrevious = runNode + " on its previous Kafka version"
	)

	t.Run("empty log", func(t *testing.T) {
		fsys := newDirectory(files{
			"bootstrap.checkpoint": snapshotOf(metadataVersion(29)),
			bootstrapSnapshot:      snapshotOf(metadataVersion(29), scramUser("alice")),
		})
		f := requireFinding(t, check(t, fsys, "4.3"), "bootstrap-records-ignored")

		const wantMessage = "no other file has them " +
			"(affects 2 records; Kafka will initialize the metadata log from bootstrap.checkpoint instead;"
		if got := f.Finding.MessageWithEvidence(); !strings.Contains(got, wantMessage) {
			t.Errorf("message = %q, want it to contain %q", got, wantMessage)
		}
		if want := []string{"/users/alice/SCRAM-SHA-256"}; !slices.Equal(f.Details, want) {
			t.Errorf("details = %q, want %q", f.Details, want)
		}
		if strings.HasPrefix(f.Finding.Fix.Text, runNode) {
			t.Errorf("fix = %q, want no advice to run the node", f.Finding.Fix.Text)
		}
	})

	t.Run("log with the initial records of another controller", func(t *testing.T) {
		fsys := newDirectory(
			files{bootstrapSnapshot: snapshotOf(metadataVersion(33), scramUser("alice"))},
			batch(1, metadataVersion(7)),
		)
		for _, version := range []string{"4.3", "4.4"} {
			assertFindings(t, check(t, fsys, version), "")
		}

		// Kafka 4.2 loads the snapshot in any case.
		fsys = newDirectory(files{bootstrapSnapshot: snapshotOf(metadataVersion(33))}, batch(1, metadataVersion(7)))
		requireFinding(t, check(t, fsys, "4.2"), "feature-level-unsupported")
	})

	t.Run("log with a later upgrade of metadata.version", func(t *testing.T) {
		fsys := newDirectory(
			files{bootstrapSnapshot: snapshotOf(metadataVersion(7), scramUser("alice"))},
			batch(1, noOp(), metadataVersion(8)),
		)
		f := requireFinding(t, check(t, fsys, "4.3"), "bootstrap-records-ignored")
		const want = "(affects 2 records; the node would start without"
		if got := f.Finding.MessageWithEvidence(); !strings.Contains(got, want) {
			t.Errorf("message = %q, want it to contain %q", got, want)
		}
		if !strings.HasPrefix(f.Finding.Fix.Text, runPrevious) {
			t.Errorf("fix = %q, want prefix %q", f.Finding.Fix.Text, runPrevious)
		}
	})

	t.Run("log without metadata.version", func(t *testing.T) {
		fsys := newDirectory(files{bootstrapSnapshot: snapshotOf(metadataVersion(7))}, batch(1, noOp()))
		f := requireFinding(t, check(t, fsys, "3.5"), "bootstrap-records-ignored")
		if strings.HasPrefix(f.Finding.Fix.Text, runNode) {
			t.Errorf("fix = %q, want no advice to run the node", f.Finding.Fix.Text)
		}
	})

	t.Run("no metadata.version in any file", func(t *testing.T) {
		fsys := newDirectory(files{bootstrapSnapshot: snapshotOf(featureLevel("group.version", 1))}, batch(1, noOp()))
		f := requireFinding(t, check(t, fsys, "4.2"), "no-metadata-version")
		if got := f.Finding.MessageWithEvidence(); strings.Contains(got, "bootstrap snapshot") {
			t.Errorf("message = %q, want no mention of the bootstrap snapshot", got)
		}
		if want := "Upgrade metadata.version"; !strings.HasPrefix(f.Finding.Fix.Text, want) {
			t.Errorf("fix = %q, want prefix %q", f.Finding.Fix.Text, want)
		}
	})
}

func TestIgnoredConfigsDoNotRevealSecrets(t *testing.T) {
	brokerConfig := func(name, value string) versionedRecord {
		r := metadata.NewConfigRecord()
		r.ResourceType = image.BrokerConfig
		r.ResourceName = "1"
		r.Name = name
		r.Value = metadata.Str(value)
		return atVersion(r, 0)
	}
	records := snapshotOf(metadataVersion(30),
		brokerConfig("ssl.keystore.password", "hunter2"),
		brokerConfig("log.cleaner.threads", "7"))

	report := check(t, newDirectory(files{bootstrapSnapshot: records}), "4.3")
	assertTextContains(t, report, "ssl.keystore.password", "log.cleaner.threads = 7")
	assertTextOmits(t, report, "hunter2")
}

// An empty log may also have been lost, so any other trace of a run rules out formatting again.
func TestUsedNodeIsNotFormattedAgain(t *testing.T) {
	traces := map[string]string{
		"replication-offset-checkpoint":                "0\n1\norders 0 5\n",
		"__cluster_metadata-0/leader-epoch-checkpoint": "0\n2\n1 0\n2 50\n",
		"__cluster_metadata-0/quorum-state":            `{"leaderId":1,"leaderEpoch":2,"votedId":-1,"data_version":0}`,
	}
	for file, content := range traces {
		t.Run(file, func(t *testing.T) {
			dir := newDirectory(files{"bootstrap.checkpoint": snapshotOf(metadataVersion(30))})
			dir["__cluster_metadata-0"] = &fstest.MapFile{Mode: fs.ModeDir}
			assertTextContains(t, check(t, dir, "4.2"), "kraftctl format --release-version 4.2")

			dir[file] = &fstest.MapFile{Data: []byte(content)}
			report := check(t, dir, "4.2")
			assertTextOmits(t, report, "kraftctl format")
			assertTextContains(t, report, "Keep the log directories as they are")
		})
	}
}

// The voters in the log replace those in the bootstrap snapshot.
func TestVotersAddedBeforeTheFirstSnapshot(t *testing.T) {
	voters := metadata.NewVotersRecord()
	voters.Voters = []metadata.Voter{{VoterId: 1}, {VoterId: 2}}
	fsys := newDirectory(
		files{bootstrapSnapshot: bootstrapSnapshotOf(1, metadataVersion(29))},
		batch(1, metadataVersion(29)),
		controlBatch(2, voters),
	)
	for _, version := range []string{"4.3", "4.4"} {
		report := check(t, fsys, version, withVoters(1))
		if hasFinding(report, "bootstrap-records-ignored") {
			t.Errorf("Kafka %s: findings = %s, want no ignored records", version, summarizeFindings(report))
		}
		if report.HasNoRivalVoter {
			t.Errorf("Kafka %s: HasNoRivalVoter = true, want false for voters 1 and 2", version)
		}
	}
}
