package loadrules_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/diagnose/check/loadrules"
	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/testkit/golden"
)

// stepCases lists directories whose fixes are in testdata/fixes.txt. The numbers are
// levels of metadata.version: 7 is 3.3-IV3, 21 is 3.9-IV0, 23 is 4.0-IV1, 29 is 4.2-IV1,
// 30 is 4.3-IV0 and 33 is 4.4-IV2. Level 34 is unstable, and no release has level 99.
var stepCases = []struct {
	name    string
	release string
	fsys    fstest.MapFS
}{
	{name: "no findings", release: "4.1", fsys: newDirectory(nil, batch(1, metadataVersion(27)))},
	{
		name:    "a level that can be downgraded",
		release: "4.1",
		fsys:    newDirectory(nil, batch(1, metadataVersion(29))),
	},
	{
		name:    "a level that cannot be downgraded far enough",
		release: "3.9",
		fsys:    newDirectory(nil, batch(1, metadataVersion(29))),
	},
	{
		name:    "a level that cannot be downgraded",
		release: "4.2",
		fsys:    newDirectory(nil, batch(1, metadataVersion(30))),
	},
	{
		name:    "an unknown level",
		release: "4.4",
		fsys:    newDirectory(nil, batch(1, metadataVersion(99))),
	},
	{
		name:    "an unknown level that cannot be downgraded far enough",
		release: "4.2",
		fsys:    newDirectory(nil, batch(1, metadataVersion(99))),
	},
	{
		name:    "an unstable level",
		release: "4.4",
		fsys:    newDirectory(nil, batch(1, metadataVersion(34))),
	},
	{
		name:    "two features that are too high",
		release: "3.9",
		fsys: newDirectory(
			nil,
			batch(
				1,
				metadataVersion(21),
				featureLevel("transaction.version", 2),
				featureLevel("group.version", 1),
			),
		),
	},
	{
		name:    "a feature that is one level too high",
		release: "4.3",
		fsys:    newDirectory(nil, batch(1, metadataVersion(30), featureLevel("share.version", 2))),
	},
	{
		name:    "a feature that no release has",
		release: "4.4",
		fsys:    newDirectory(nil, batch(1, metadataVersion(33), featureLevel("foo.version", 2))),
	},
	{
		name:    "levels already downgraded",
		release: "4.0",
		fsys:    newDirectory(nil, batch(1, metadataVersion(29)), batch(2, metadataVersion(25)), batch(3, noOp())),
	},
	{
		name:    "the snapshot must cover the last of several rejected records",
		release: "4.0",
		fsys: newDirectory(
			nil,
			batch(1, metadataVersion(7)),
			batch(2, unknownRecord),
			batch(3, metadataVersion(29)),
			batch(4, metadataVersion(25)),
			batch(5, unknownRecord),
		),
	},
	{
		name:    "an unknown record in a snapshot",
		release: "4.0",
		fsys:    newDirectory(files{snapshotPath(3): snapshotOf(metadataVersion(7), unknownRecord)}),
	},
	{
		name:    "a release that reads the log from its beginning",
		release: "3.5",
		fsys:    newDirectory(nil, batch(1, metadataVersion(7)), batch(2, unknownRecord)),
	},
	{
		name:    "a release that starts from a snapshot",
		release: "3.6",
		fsys:    newDirectory(nil, batch(1, metadataVersion(7)), batch(2, unknownRecord)),
	},
	{
		name:    "a level that is too low",
		release: "4.0",
		fsys:    newDirectory(nil, batch(1, metadataVersion(3))),
	},
	{
		name:    "voters in the log",
		release: "3.8",
		fsys:    newDirectory(files{bootstrapSnapshot: bootstrapSnapshotOf(1)}, batch(1, metadataVersion(19))),
	},
	{
		name:    "voters in the log, and a level of 4.2",
		release: "3.8",
		fsys:    newDirectory(files{bootstrapSnapshot: bootstrapSnapshotOf(1)}, batch(1, metadataVersion(29))),
	},
	{
		name:    "voters in the log, and another feature of 4.4",
		release: "3.8",
		fsys: newDirectory(
			files{bootstrapSnapshot: bootstrapSnapshotOf(1)},
			batch(1, metadataVersion(19), featureLevel("share.version", 2)),
		),
	},
	{
		name:    "a newer level in an obsolete bootstrap.checkpoint",
		release: "3.7",
		fsys: newDirectory(
			files{"bootstrap.checkpoint": snapshotOf(metadataVersion(21))},
			batch(1, metadataVersion(19)),
		),
	},
	{
		name:    "formatted by a newer release",
		release: "3.7",
		fsys:    newDirectory(files{"bootstrap.checkpoint": snapshotOf(metadataVersion(21))}),
	},
	{
		name:    "formatted by 4.4",
		release: "4.3",
		fsys: newDirectory(
			files{bootstrapSnapshot: snapshotOf(metadataVersion(29), featureLevel("group.version", 1))},
		),
	},
	{
		name:    "formatted with a newer record",
		release: "4.3",
		fsys:    newDirectory(files{"bootstrap.checkpoint": snapshotOf(metadataVersion(7), unknownRecord)}),
	},
	{
		name:    "formatted with a record of another layout",
		release: "3.4",
		fsys:    newDirectory(files{"bootstrap.checkpoint": snapshotOf(metadataVersion(7), scramUser("alice"))}),
	},
	{
		name:    "a feature that must be disabled",
		release: "4.0",
		fsys:    newDirectory(nil, batch(1, metadataVersion(25), featureLevel("share.version", 1))),
	},
	{
		name:    "run on 4.2 after it was formatted by 4.4",
		release: "4.3",
		fsys:    newDirectory(files{bootstrapSnapshot: snapshotOf(metadataVersion(29))}, batch(1, noOp())),
	},
	{
		name:    "formatted for several nodes",
		release: "4.1",
		fsys:    newDirectory(files{bootstrapSnapshot: bootstrapSnapshotOf(3, metadataVersion(21))}),
	},
	{
		name:    "a migration in progress",
		release: "4.0",
		fsys:    newDirectory(nil, batch(1, metadataVersion(8), migrationState(dualWrite))),
	},
	{
		name:    "no meta.properties",
		release: "4.0",
		fsys:    newDirectory(files{"meta.properties": ""}, batch(1, metadataVersion(7))),
	},
	{
		name:    "a level from before 3.3",
		release: "4.0",
		fsys:    newDirectory(nil, batch(1, noOp())),
	},
	{
		name:    "a corrupt batch",
		release: "4.0",
		fsys:    newDirectory(nil, batch(1, metadataVersion(7)), corrupt(batch(2, noOp())), batch(3, noOp())),
	},
}

func TestAdvisedSteps(t *testing.T) {
	var b strings.Builder
	for _, test := range stepCases {
		fmt.Fprintf(&b, "# %s, on Kafka %s\n", test.name, test.release)
		for _, f := range loadrules.Findings(check(t, test.fsys, test.release).Result) {
			fmt.Fprintf(&b, "%s: %s\n", f.Rule, f.Fix)
		}
	}
	golden.Check(t, "fixes.txt", b.String())
}

func TestFormatCommandHasPlaceholderForUnknownClusterID(t *testing.T) {
	fsys := newDirectory(files{"meta.properties": "", "bootstrap.checkpoint": snapshotOf(metadataVersion(21))})
	const want = "kraftctl format --release-version 3.7 -c server.properties -t CLUSTER_ID"
	assertTextContains(t, check(t, fsys, "3.7"), want)
}

func TestObstaclesWithSameFixAreOneFinding(t *testing.T) {
	// Both the bootstrap snapshot and the log show that the quorum is dynamic.
	fsys := newDirectory(
		files{bootstrapSnapshot: bootstrapSnapshotOf(1)},
		controlBatch(1, metadata.NewVotersRecord()),
		batch(2, metadataVersion(19)),
	)
	report := check(t, fsys, "3.7")
	requireFindingCount(t, report, 2)
	if got := findingsText(report); strings.Count(got, "fix:") != 1 || !strings.Contains(got, "also, in ") {
		t.Errorf("want one finding that names both files, got:\n%s", got)
	}
}

func TestRejectedConfigIsFatal(t *testing.T) {
	// The rejected configuration is fatal, and the records in the snapshot cause a note.
	rejectedConfig := func(opts *survey.Options) {
		opts.Config = &config.Verdict{
			Node:    &config.Node{File: "server.properties"},
			Refusal: &config.Problem{Message: "it names another directory"},
		}
	}
	fsys := newDirectory(files{bootstrapSnapshot: bootstrapSnapshotOf(1, metadataVersion(21))})

	report := check(t, fsys, "4.1", rejectedConfig)
	assertVerdict(t, report, survey.Fails)
	requireFindingCount(t, report, 2)

	if report.Upgrade != nil {
		t.Errorf("Upgrade = %+v, want none for a node that fails", report.Upgrade)
	}
}

// requireFindingCount ends the test unless the report has the given number of findings.
func requireFindingCount(t *testing.T, report *judgedLog, want int) {
	t.Helper()
	if got := len(report.Findings); got != want {
		t.Fatalf("got %d findings, want %d:\n%s", got, want, textOf(report))
	}
}

// A rejected configuration has the same rule as in the reports of validate and ensure.
func TestRejectedConfigHasTheRuleOfItsProblem(t *testing.T) {
	withoutRoles := func(opts *survey.Options) {
		opts.Config = &config.Verdict{
			Node:    &config.Node{File: "server.properties"},
			Refusal: &config.Problem{Message: "process.roles is missing", Code: config.RolesMissing},
		}
	}
	fsys := newDirectory(files{bootstrapSnapshot: bootstrapSnapshotOf(1, metadataVersion(21))})
	requireFinding(t, check(t, fsys, "4.1", withoutRoles), "process-roles-missing")
}
