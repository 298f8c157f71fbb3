package loadrules_test

import (
	"fmt"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// For each record type and release, the highest known version is accepted and the next
// version is reported.
func TestHighestVersionOfEveryRecordType(t *testing.T) {
	for _, recordType := range metadata.Types() {
		for _, rel := range release.All() {
			highest, isKnown := recordType.HighestIn(rel)
			hasNewerVersion := isKnown && highest != recordType.Highest()
			if !hasNewerVersion {
				continue
			}

			t.Run(recordType.Name+" on "+rel.String(), func(t *testing.T) {
				known := newDirectory(nil, batch(1, metadataVersion(7), atVersion(recordType.New(), highest)))
				if report := check(t, known, rel.String()); hasFinding(report, "record-version-unsupported") {
					t.Errorf("the supported version %d was reported:\n%s", highest, textOf(report))
				}

				newer := newDirectory(nil, batch(1, metadataVersion(7), atVersion(recordType.New(), highest+1)))
				assertNewerVersionReported(t, check(t, newer, rel.String()), recordType.Name, highest)
			})
		}
	}
}

// assertNewerVersionReported checks the finding about a record at offset 2 whose version is
// one above the highest that the release supports.
func assertNewerVersionReported(t *testing.T, report *judgedLog, typeName string, highest int16) {
	t.Helper()
	// Kafka reads newer versions of these types, but ignores the new fields.
	ignoredFields := map[string]string{
		"PartitionChangeRecord":          "the directories of the replicas",
		"BrokerRegistrationChangeRecord": "the log directories of the broker",
	}
	want := fmt.Sprintf("%s has version %d, but Kafka %s supports at most version %d",
		typeName, highest+1, report.Release, highest)
	fields, isReadable := ignoredFields[typeName]
	want += " (affects offset 2"
	if isReadable {
		want += "; Kafka will read the record but ignore " + fields
	}
	want += ")"

	f := requireFinding(t, report, "record-version-unsupported")
	if got := f.Finding.MessageWithEvidence(); got != want {
		t.Errorf("message = %q, want %q", got, want)
	}
	if f.Type != typeName {
		t.Errorf("Type = %s, want %s", f.Type, typeName)
	}
	if *f.RecordVersion != highest+1 {
		t.Errorf("RecordVersion = %d, want %d", *f.RecordVersion, highest+1)
	}
	if *f.Offset != 2 {
		t.Errorf("Offset = %d, want 2", *f.Offset)
	}

	// Kafka logs an error only for a record that it cannot read.
	wantEffect := survey.Stops
	if isReadable {
		wantEffect = survey.Hides
	}
	if f.Effect != wantEffect {
		t.Errorf("Effect = %s, want %s", f.Effect, wantEffect)
	}
	if isSilent := len(f.Log) == 0; isSilent != isReadable {
		t.Errorf("Log = %q, want empty = %t", f.Log, isReadable)
	}
}

func TestRecordTypeIsReportedOnlyByReleasesThatLackIt(t *testing.T) {
	for _, recordType := range metadata.Types() {
		fsys := newDirectory(nil, batch(1, metadataVersion(7)), batch(2, atVersion(recordType.New(), 0)))
		for _, rel := range release.All() {
			_, isKnown := recordType.HighestIn(rel)
			want := !isKnown
			report := check(t, fsys, rel.String())
			if got := hasFinding(report, "record-type-unsupported"); got != want {
				t.Errorf("%s on Kafka %s: reported = %t, want %t:\n%s",
					recordType.Name, rel, got, want, textOf(report))
			}
		}
	}
}

// The effect of a newer record depends on its fields. The results were observed by
// appending such records to real logs.
func TestEffectOfNewerRecords(t *testing.T) {
	partition := metadata.NewPartitionRecord()
	partition.Directories = []metadata.UUID{{9}} // any ID; the field is new in version 1
	partition.Replicas = []int32{1}
	change := metadata.NewPartitionChangeRecord()
	change.PartitionId = 0

	// The snapshot has the partition and the broker that the records change.
	existing := metadata.NewPartitionRecord()
	existing.PartitionId = 0
	snapshot := files{snapshotPath(2): snapshotOf(
		metadataVersion(7),
		atVersion(metadata.NewTopicRecord(), 0),
		atVersion(existing, 0),
		atVersion(metadata.NewRegisterBrokerRecord(), 0),
	)}

	tests := []struct {
		name        string
		record      versionedRecord
		release     string
		want        survey.Verdict
		wantMessage string // in Kafka's log, if startup fails
	}{
		{
			name:        "partition",
			record:      atVersion(partition, 1),
			release:     "3.6",
			want:        survey.Fails,
			wantMessage: "byte(s) of garbage after 3",
		},
		{name: "partition change", record: atVersion(change, 1), release: "3.6", want: survey.LoadsIgnoring},
		{
			name:    "broker change",
			record:  atVersion(metadata.NewBrokerRegistrationChangeRecord(), 3),
			release: "4.2",
			want:    survey.LoadsIgnoring,
		},
		{
			name:        "broker",
			record:      atVersion(metadata.NewRegisterBrokerRecord(), 4),
			release:     "4.2",
			want:        survey.Fails,
			wantMessage: "Can't read version 4 of BrokerEndpoint",
		},
		{
			name:        "clear ELR",
			record:      atVersion(metadata.NewClearElrRecord(), 0),
			release:     "3.9",
			want:        survey.Fails,
			wantMessage: "Unknown metadata id 28",
		},
		{
			name:        "unregister controller",
			record:      atVersion(metadata.NewUnregisterControllerRecord(), 0),
			release:     "4.3",
			want:        survey.Fails,
			wantMessage: "Unknown metadata id 29",
		},
		{
			name:        "SCRAM credential",
			record:      atVersion(metadata.NewUserScramCredentialRecord(), 0),
			release:     "3.4",
			want:        survey.Fails,
			wantMessage: "Failed to deserialize record with type 11",
		},
		{name: "no-op", record: atVersion(metadata.NewNoOpRecord(), 0), release: "3.3", want: survey.Loads},
		{
			name:    "unknown on 3.3",
			record:  atVersion(metadata.NewEndTransactionRecord(), 0),
			release: "3.3",
			want:    survey.LoadsIgnoring,
		},
		{
			name:        "unknown on 3.4",
			record:      atVersion(metadata.NewEndTransactionRecord(), 0),
			release:     "3.4",
			want:        survey.Fails,
			wantMessage: "Unknown metadata id 24",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			fsys := newDirectory(snapshot, batch(1, metadataVersion(7)), batch(2, test.record))
			report := check(t, fsys, test.release)
			assertVerdict(t, report, test.want)
			assertFatalMessage(t, report, test.wantMessage)
			if fatal := firstWithEffect(report, survey.Stops); fatal != nil && *fatal.Offset != 2 {
				t.Errorf("offset of the fatal finding = %d, want 2", *fatal.Offset)
			}
		})
	}
}

// Kafka 3.3 skips a whole batch that contains an unknown record, including the feature
// levels before and after that record. The highest metadata.version is 7 for Kafka 3.3, and
// 8 for Kafka 3.4.
func TestKafka33SkipsBatchWithUnknownRecord(t *testing.T) {
	tests := []struct {
		name    string
		release string
		batches [][]byte
		want    string // "EFFECT RULE @OFFSET" for each finding
	}{
		{
			name:    "after a bad level",
			release: "3.3",
			batches: [][]byte{batch(1, metadataVersion(7)), batch(2, metadataVersion(8), unknownRecord)},
			want:    "ignored record-type-unsupported @3",
		},
		{
			name:    "before a bad level",
			release: "3.3",
			batches: [][]byte{batch(1, metadataVersion(7)), batch(2, unknownRecord, metadataVersion(8))},
			want:    "ignored record-type-unsupported @2",
		},
		{
			name:    "in another batch",
			release: "3.3",
			batches: [][]byte{
				batch(1, metadataVersion(7)),
				batch(2, unknownRecord),
				batch(3, metadataVersion(8)),
			},
			want: "ignored record-type-unsupported @2, stops feature-level-unsupported @3",
		},
		{
			name:    "the level is also in a valid batch",
			release: "3.3",
			batches: [][]byte{
				batch(1, metadataVersion(7)),
				batch(2, metadataVersion(8)),
				batch(3, metadataVersion(8), unknownRecord),
			},
			want: "stops feature-level-unsupported @2, ignored record-type-unsupported @4",
		},
		{
			name:    "later releases fail",
			release: "3.4",
			batches: [][]byte{batch(1, metadataVersion(7)), batch(2, metadataVersion(9), unknownRecord)},
			want:    "stops record-type-unsupported @3, stops feature-level-unsupported @2",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			report := check(t, newDirectory(nil, test.batches...), test.release)
			assertFindings(t, report, test.want)
			if firstWithEffect(report, survey.Hides) != nil {
				assertTextContains(t, report, "Kafka will log a fault and skip the whole batch")
			}
		})
	}
}

// Up to 3.7, Kafka encounters faults batch by batch. Later releases first encounter all
// records that they cannot decode.
func TestFindingsAreInStartupOrder(t *testing.T) {
	batches := [][]byte{
		batch(1, metadataVersion(7)),
		batch(2, featureLevel("foo.version", 1), noOp()),
		batch(4, featureLevel("bar.version", 1), unknownRecord),
		batch(6, featureLevel("foo.version", 1)),
	}

	// The first two findings are in bootstrap.checkpoint and quorum-state.
	const (
		beforeLog    = "stops record-type-unsupported @1, stops quorum-state-unsupported, "
		batchByBatch = beforeLog + "stops feature-level-unsupported @2, stops record-type-unsupported @5, " +
			"stops feature-level-unsupported @4"
		decodingFirst = beforeLog + "stops record-type-unsupported @5, stops feature-level-unsupported @2, " +
			"stops feature-level-unsupported @4"
	)
	tests := []struct {
		name           string
		release        string
		metaProperties string
		want           string // "EFFECT RULE @OFFSET" for each finding
	}{
		{name: "batch by batch", release: "3.7", metaProperties: metaProperties, want: batchByBatch},
		{name: "decoding first", release: "3.8", metaProperties: metaProperties, want: decodingFirst},
		{name: "decoding first", release: "4.4", metaProperties: metaProperties, want: decodingFirst},
		{
			name:           "invalid meta.properties first",
			release:        "4.4",
			metaProperties: "version=1\n",
			want:           "stops meta-properties-invalid, " + decodingFirst,
		},
	}

	for _, test := range tests {
		t.Run(test.name+" on "+test.release, func(t *testing.T) {
			contents := files{
				"meta.properties":      test.metaProperties,
				"bootstrap.checkpoint": snapshotOf(unknownRecord),
				quorumState:            futureState,
			}
			assertFindings(t, check(t, newDirectory(contents, batches...), test.release), test.want)
		})
	}
}

// Only control records that set kraft.version to 1 or list voters make a quorum dynamic.
func TestControlRecordsDetermineQuorumKind(t *testing.T) {
	version0 := metadata.NewKRaftVersionRecord()
	version1 := metadata.NewKRaftVersionRecord()
	version1.KRaftVersion = 1
	voters := metadata.NewVotersRecord()
	voters.Voters = []metadata.Voter{{VoterId: 1}, {VoterId: 2}}
	levelBatch := batch(1, metadataVersion(19))

	t.Run("static quorum", func(t *testing.T) {
		leaderChange := metadata.NewLeaderChangeMessage()
		fsys := newDirectory(nil, levelBatch, controlBatch(2, version0), controlBatch(3, leaderChange))
		assertVerdict(t, check(t, fsys, "3.8"), survey.Loads)
	})

	dynamic := newDirectory(nil, levelBatch, controlBatch(2, version1, voters))
	t.Run("dynamic quorum on 3.8", func(t *testing.T) {
		report := check(t, dynamic, "3.8")
		assertFindings(t, report, "stops dynamic-quorum-unsupported @2")
		if got := *requireFinding(t, report, "dynamic-quorum-unsupported").LastOffset; got != 3 {
			t.Errorf("LastOffset = %d, want 3", got)
		}
	})

	t.Run("dynamic quorum on 3.9", func(t *testing.T) {
		report := check(t, dynamic, "3.9")
		assertVerdict(t, report, survey.Loads)
		feature := report.Features[0]
		if feature.Name != "kraft.version" {
			t.Errorf("first feature = %s, want kraft.version", feature.Name)
		}
		if feature.Level != 1 {
			t.Errorf("level of %s = %d, want 1", feature.Name, feature.Level)
		}
	})

	t.Run("kraft.version reset to 0", func(t *testing.T) {
		fsys := newDirectory(nil, levelBatch, controlBatch(2, version1), controlBatch(3, version0))
		if got := check(t, fsys, "3.9").Features; len(got) != 1 {
			t.Errorf("features = %v, want only metadata.version", got)
		}
	})
}
