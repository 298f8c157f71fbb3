package loadrules_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// An outcome is the expected result for consecutive releases. It applies from the release
// after the previous outcome.
type outcome struct {
	until   string // the last release with this outcome
	verdict survey.Verdict
	rule    string // the finding that determines the verdict, if any
	message string // the first Kafka log message of that finding, if any
	// ranges is set if message is followed by a range of supported feature levels, which
	// varies by release. It lists the possible ranges.
	ranges []string
}

// unknownTypeMessage is what Kafka logs for unknownRecord.
const unknownTypeMessage = "Unknown metadata id 77"

// newest is the newest known release, at which the last outcome of each case ends.
var newest = release.Newest().String()

// releaseCases has a directory for each difference in startup behavior between releases.
// The outcomes were observed on real servers; see conformance/preflight_test.go and
// testdata/starts.jsonl. All releases support metadata.version 7, and none has level 35.
var releaseCases = []struct {
	name     string
	fsys     fstest.MapFS
	option   option
	outcomes []outcome
}{
	{
		name:     "a valid log",
		fsys:     newDirectory(nil, batch(1, metadataVersion(7))),
		outcomes: []outcome{{until: newest, verdict: survey.Loads}},
	},
	{
		name: "an unknown record that a snapshot covers",
		fsys: newDirectory(
			files{snapshotPath(3): snapshotOf(metadataVersion(7))},
			batch(1, metadataVersion(7)),
			batch(2, unknownRecord),
			batch(3, noOp()),
		),
		outcomes: []outcome{
			{
				until:   "3.3",
				verdict: survey.LoadsIgnoring,
				rule:    "record-type-unsupported",
				message: unknownTypeMessage,
			},
			{until: "3.5", verdict: survey.Fails, rule: "record-type-unsupported", message: unknownTypeMessage},
			{until: newest, verdict: survey.Loads},
		},
	},
	{
		name: "the log no longer begins at offset 0",
		fsys: newDirectory(files{
			snapshotPath(3): snapshotOf(metadataVersion(7)),
			segmentPath(2):  string(batch(2, unknownRecord)),
		}),
		outcomes: []outcome{{until: newest, verdict: survey.Loads}},
	},
	{
		name: "an unknown record",
		fsys: newDirectory(nil, batch(1, metadataVersion(7)), batch(2, unknownRecord)),
		outcomes: []outcome{
			{
				until:   "3.3",
				verdict: survey.LoadsIgnoring,
				rule:    "record-type-unsupported",
				message: unknownTypeMessage,
			},
			{until: newest, verdict: survey.Fails, rule: "record-type-unsupported", message: unknownTypeMessage},
		},
	},
	{
		name: "an unknown feature followed by an unknown record",
		fsys: newDirectory(
			nil,
			batch(1, metadataVersion(7), featureLevel("foo.version", 3)),
			batch(3, unknownRecord),
		),
		outcomes: []outcome{
			{
				until:   "3.7",
				verdict: survey.Fails,
				rule:    "feature-level-unsupported",
				message: unsupportedLevel("foo.version", 3),
				ranges:  []string{"0"},
			},
			{until: newest, verdict: survey.Fails, rule: "record-type-unsupported", message: unknownTypeMessage},
		},
	},
	{
		name: "unknown metadata.version in bootstrap.checkpoint",
		fsys: newDirectory(
			files{"bootstrap.checkpoint": snapshotOf(metadataVersion(35))},
			batch(1, metadataVersion(7)),
		),
		outcomes: []outcome{
			{
				until:   "3.7",
				verdict: survey.Fails,
				rule:    "feature-level-unsupported",
				message: "No MetadataVersion with metadata version 35",
			},
			{
				until:   "3.9",
				verdict: survey.Fails,
				rule:    "feature-level-unsupported",
				message: "No MetadataVersion with feature level 35",
			},
			{until: newest, verdict: survey.Loads},
		},
	},
	{
		name: "unknown feature in bootstrap.checkpoint",
		fsys: newDirectory(
			files{"bootstrap.checkpoint": snapshotOf(metadataVersion(7), featureLevel("foo.version", 3))},
			batch(1, metadataVersion(7)),
		),
		outcomes: []outcome{{until: newest, verdict: survey.Loads}},
	},
	{
		name: "unknown record in bootstrap.checkpoint",
		fsys: newDirectory(
			files{"bootstrap.checkpoint": snapshotOf(metadataVersion(7), unknownRecord)},
			batch(1, metadataVersion(7)),
		),
		outcomes: []outcome{
			{until: newest, verdict: survey.Fails, rule: "record-type-unsupported", message: unknownTypeMessage},
		},
	},
	{
		name: "unknown record in bootstrap.checkpoint, and records in the bootstrap snapshot",
		fsys: newDirectory(
			files{
				"bootstrap.checkpoint": snapshotOf(metadataVersion(7), unknownRecord),
				bootstrapSnapshot:      snapshotOf(metadataVersion(7)),
			},
			batch(1, metadataVersion(7)),
		),
		outcomes: []outcome{
			{until: "4.3", verdict: survey.Fails, rule: "record-type-unsupported", message: unknownTypeMessage},
			{until: newest, verdict: survey.Loads},
		},
	},
	{
		name: "records only in a bootstrap snapshot, with a log",
		fsys: newDirectory(files{bootstrapSnapshot: snapshotOf(metadataVersion(7))}, batch(1, noOp())),
		outcomes: []outcome{
			{until: "3.5", verdict: survey.LoadsIgnoring, rule: "bootstrap-records-ignored"},
			{until: "4.2", verdict: survey.Loads},
			{
				until:   newest,
				verdict: survey.Fails,
				rule:    "no-metadata-version",
				message: "Unknown metadata version for FeaturesImage: metadataVersion(Optional.empty)",
			},
		},
	},
	{
		name: "records only in a bootstrap snapshot, without a log",
		fsys: newDirectory(
			files{bootstrapSnapshot: snapshotOf(metadataVersion(7), featureLevel("foo.version", 0))},
		),
		outcomes: []outcome{
			{until: "3.3", verdict: survey.Loads},
			{until: "3.5", verdict: survey.LoadsIgnoring, rule: "bootstrap-records-ignored"},
			{until: "4.2", verdict: survey.Loads},
			{until: "4.3", verdict: survey.LoadsIgnoring, rule: "bootstrap-records-ignored"},
			{until: newest, verdict: survey.Loads},
		},
	},
	{
		name: "quorum-state with data_version 1",
		fsys: newDirectory(files{quorumState: dynamicState}, batch(1, metadataVersion(7))),
		outcomes: []outcome{
			{
				until:   "3.6",
				verdict: survey.Fails,
				rule:    "quorum-state-unsupported",
				message: "QuorumStateData: unable to locate field 'clusterId', which is mandatory in version 1",
			},
			{
				until:   "3.7",
				verdict: survey.Fails,
				rule:    "quorum-state-unsupported",
				message: "Unknown data version of 1",
			},
			{until: newest, verdict: survey.Loads},
		},
	},
	{
		name:   "a configured voter is not in quorum-state",
		fsys:   newDirectory(files{quorumState: staticState}, batch(1, metadataVersion(7))),
		option: withVoters(1, 2),
		outcomes: []outcome{
			{
				until:   "3.7",
				verdict: survey.Fails,
				rule:    "voters-changed",
				message: "is different from the voter set read from the state file",
			},
			{until: newest, verdict: survey.Loads},
		},
	},
	{
		name: "the voters are in a bootstrap snapshot",
		fsys: newDirectory(files{bootstrapSnapshot: bootstrapSnapshotOf(1)}, batch(1, metadataVersion(7))),
		outcomes: []outcome{
			{
				until:   "3.7",
				verdict: survey.Fails,
				rule:    "dynamic-quorum-unsupported",
				message: "controller.quorum.voters must contain a parseable set of voters",
			},
			{
				until:   "3.8",
				verdict: survey.Fails,
				rule:    "dynamic-quorum-unsupported",
				message: "Next offset -1 must be greater than or equal to 0",
			},
			{until: newest, verdict: survey.Loads},
		},
	},
	{
		name: "a metadata.version older than 3.3-IV3",
		fsys: newDirectory(nil, batch(1, metadataVersion(6))),
		outcomes: []outcome{
			{until: "3.9", verdict: survey.Loads},
			{
				until:   newest,
				verdict: survey.Fails,
				rule:    "feature-level-unsupported",
				message: unsupportedLevel("metadata.version", 6),
				ranges:  []string{"7-25", "7-27", "7-29", "7-30", "7-33"},
			},
		},
	},
	{
		name: "a migration in progress",
		fsys: newDirectory(nil, batch(1, metadataVersion(7), migrationState(dualWrite))),
		outcomes: []outcome{
			{
				until:   "3.3",
				verdict: survey.LoadsIgnoring,
				rule:    "record-type-unsupported",
				message: "Unknown metadata id 21",
			},
			{until: "3.9", verdict: survey.Loads},
			{until: newest, verdict: survey.LoadsIgnoring, rule: "migration-unfinished"},
		},
	},
	{
		name: "a finished migration, whose level Kafka 3.3 skips with the batch",
		fsys: newDirectory(
			nil,
			batch(1, metadataVersion(8), migrationState(preMigration)),
			batch(3, migrationState(postMigration)),
		),
		outcomes: []outcome{
			{
				until:   "3.3",
				verdict: survey.LoadsIgnoring,
				rule:    "record-type-unsupported",
				message: "Unknown metadata id 21",
			},
			{until: newest, verdict: survey.Loads},
		},
	},
	{
		name: "a log without a metadata.version",
		fsys: newDirectory(nil, batch(1, noOp())),
		outcomes: []outcome{
			{until: "3.9", verdict: survey.Loads},
			{
				until:   newest,
				verdict: survey.Fails,
				rule:    "no-metadata-version",
				message: "Unknown metadata version for FeaturesImage: metadataVersion(Optional.empty)",
			},
		},
	},
	{
		name: "no meta.properties",
		fsys: newDirectory(files{"meta.properties": ""}, batch(1, metadataVersion(7))),
		outcomes: []outcome{
			{
				until:   "3.6",
				verdict: survey.Fails,
				rule:    "directory-not-formatted",
				message: "No `meta.properties` found in",
			},
			{
				until:   newest,
				verdict: survey.Fails,
				rule:    "directory-not-formatted",
				message: "No readable meta.properties files found.",
			},
		},
	},
	{
		name: "a meta.properties of ZooKeeper mode",
		fsys: newDirectory(
			files{"meta.properties": "version=0\nbroker.id=1\ncluster.id=x\n"},
			batch(1, metadataVersion(7)),
		),
		outcomes: []outcome{
			{
				until:   "3.3",
				verdict: survey.Fails,
				rule:    "meta-properties-invalid",
				message: "Expected version 1, but got version 0",
			},
			{until: newest, verdict: survey.Loads},
		},
	},
	{
		name: "a SCRAM user",
		fsys: newDirectory(
			nil,
			batch(1, metadataVersion(7)),
			batch(2, atVersion(metadata.NewUserScramCredentialRecord(), 0)),
		),
		outcomes: []outcome{
			{
				until:   "3.3",
				verdict: survey.LoadsIgnoring,
				rule:    "record-layout-unsupported",
				message: "Failed to deserialize record with type 11",
			},
			{
				until:   "3.4",
				verdict: survey.Fails,
				rule:    "record-layout-unsupported",
				message: "Failed to deserialize record with type 11",
			},
			{until: newest, verdict: survey.Loads},
		},
	},
}

// unsupportedLevel returns the message with which a controller rejects a feature level,
// up to the range of supported levels at its end.
func unsupportedLevel(feature string, level int) string {
	const format = "Tried to apply FeatureLevelRecord FeatureLevelRecord(name='%s', featureLevel=%d), " +
		"but this controller only supports versions "
	return fmt.Sprintf(format, feature, level)
}

func TestOutcomeOnEveryRelease(t *testing.T) {
	for _, test := range releaseCases {
		t.Run(test.name, func(t *testing.T) {
			for _, rel := range release.All() {
				t.Run(rel.String(), func(t *testing.T) {
					report := check(t, test.fsys, rel.String(), test.option)
					assertOutcome(t, report, outcomeFor(t, test.outcomes, rel))
				})
			}
		})
	}
}

// outcomeFor returns the outcome that applies to rel. It ends the test if there is none, or if
// the outcomes are not in ascending order of known releases.
func outcomeFor(t *testing.T, outcomes []outcome, rel release.Release) outcome {
	t.Helper()
	for i := 1; i < len(outcomes); i++ {
		if parseRelease(t, outcomes[i].until) <= parseRelease(t, outcomes[i-1].until) {
			t.Fatalf("outcomes %v are not in ascending order", outcomes)
		}
	}

	i := slices.IndexFunc(outcomes, func(o outcome) bool { return rel <= parseRelease(t, o.until) })
	if i < 0 {
		t.Fatalf("outcomes %v end before Kafka %s", outcomes, rel)
	}
	return outcomes[i]
}

// assertOutcome checks the verdict, and the rule and message of the finding that decides it.
func assertOutcome(t *testing.T, report *judgedLog, want outcome) {
	t.Helper()
	assertVerdict(t, report, want.verdict)

	decisive := firstWithEffect(report, survey.Stops)
	if decisive == nil {
		decisive = firstWithEffect(report, survey.Hides)
	}
	var rule, message string
	if decisive != nil {
		rule = decisive.Rule
		if len(decisive.Log) > 0 {
			message = decisive.Log[0]
		}
	}

	if rule != want.rule {
		t.Errorf("Kafka %s: rule = %q, want %q:\n%s", report.Release, rule, want.rule, textOf(report))
	}
	if !want.matchesMessage(message) {
		t.Errorf("Kafka %s: message = %q, want %q followed by any of the ranges %q",
			report.Release, message, want.message, want.ranges)
	}
}

// matchesMessage reports whether message is the Kafka log message that o expects.
func (o outcome) matchesMessage(message string) bool {
	if len(o.ranges) == 0 {
		return message == o.message
	}
	supported, ok := strings.CutPrefix(message, o.message)
	return ok && slices.Contains(o.ranges, supported)
}
