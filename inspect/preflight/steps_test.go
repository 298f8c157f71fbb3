package preflight_test

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/inspect/preflight"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// Steps and parts of steps that several cases expect. A step is written as
// "risk command: text", or as "risk text" if it has no command. In these strings, "$RELEASE"
// stands for the release, and a final "…" matches any remaining text.
const (
	featuresTool   = "kafka-features.sh --bootstrap-server HOST:PORT "
	downgradeFirst = ": Downgrade the feature levels while all nodes are still on the current Kafka version."

	waitForSnapshot  = "safe Wait until every node has written a snapshot that "
	waitForDowngrade = waitForSnapshot + "includes the feature level downgrade, " +
		"because Kafka $RELEASE rejects some of the earlier records. By default, …"

	checkAgain = "safe kraftctl preflight . --kafka-version $RELEASE: " +
		"Run preflight again on the log directory of every node before you start Kafka $RELEASE."

	newCluster = "loses kraftctl export topics . --output commands: " +
		"Alternatively, create a new cluster on Kafka $RELEASE, " +
		"recreate the topics, configs, ACLs, quotas and users, and copy the data. " +
		"The following command prints the commands that recreate the topics."

	formatChangeRefusal = ", because that level changed the record format. Kafka responds with " +
		`"Refusing to perform the requested downgrade because it might delete metadata information." ` +
		`With --unsafe, Kafka responds with "Unsafe metadata downgrade is not supported in this version."`

	kraftVersionRefusal = "impossible " + featuresTool + "downgrade --feature kraft.version=0: " +
		"kraft.version cannot be downgraded. Kafka responds with " +
		`"Invalid update version 0 for feature kraft.version. Can't downgrade the version of this feature."`

	formatAgain = "safe kraftctl format --portable --release-version $RELEASE -c server.properties " +
		"-t XcZZOzUqS4yHOjhMQB6JLQ: The node has no data yet, so move the contents of its log directories " +
		"elsewhere, and format the node again for Kafka $RELEASE. …"
)

// stepCases lists the complete advice for a directory and a release. The numbers are
// levels of metadata.version: 7 is 3.3-IV3, 21 is 3.9-IV0, 23 is 4.0-IV1, 29 is 4.2-IV1,
// 30 is 4.3-IV0 and 33 is 4.4-IV2. Level 34 is unstable, and no release has level 99.
var stepCases = []struct {
	name    string
	release string
	fsys    fstest.MapFS
	want    []string
}{
	{name: "no findings", release: "4.1", fsys: newDirectory(nil, batch(1, metadataVersion(27)))},
	{
		name:    "a level that can be downgraded",
		release: "4.1",
		fsys:    newDirectory(nil, batch(1, metadataVersion(29))),
		want: []string{
			"safe " + featuresTool + "downgrade --feature metadata.version=27" + downgradeFirst +
				" Kafka allows this downgrade, and no records are lost.",
			waitForDowngrade,
			checkAgain,
		},
	},
	{
		name:    "a level that cannot be downgraded far enough",
		release: "3.9",
		fsys:    newDirectory(nil, batch(1, metadataVersion(29))),
		want: []string{
			"impossible " + featuresTool +
				"downgrade --feature metadata.version=21: metadata.version 29 (4.2-IV1) cannot be " +
				"downgraded below 23 (4.0-IV1)" + formatChangeRefusal,
			"safe Stay on Kafka 4.2 or later.",
			newCluster,
		},
	},
	{
		name:    "a level that cannot be downgraded",
		release: "4.2",
		fsys:    newDirectory(nil, batch(1, metadataVersion(30))),
		want: []string{
			"impossible " + featuresTool +
				"downgrade --feature metadata.version=29: metadata.version 30 (4.3-IV0) cannot be " +
				"downgraded" + formatChangeRefusal,
			"safe Stay on Kafka 4.3 or later.",
			newCluster,
		},
	},
	{
		name:    "an unknown level",
		release: "4.4",
		fsys:    newDirectory(nil, batch(1, metadataVersion(99))),
		want: []string{
			"loses " + featuresTool + "downgrade --feature metadata.version=33" + downgradeFirst +
				" metadata.version level 99 is newer than this kraftctl build, " +
				"so it is unknown whether it can be downgraded and what would be lost.",
			waitForDowngrade,
			checkAgain,
		},
	},
	{
		name:    "an unknown level that cannot be downgraded far enough",
		release: "4.2",
		fsys:    newDirectory(nil, batch(1, metadataVersion(99))),
		want: []string{
			"impossible " + featuresTool +
				"downgrade --feature metadata.version=29: metadata.version 99 cannot be downgraded below " +
				"33 (4.4-IV2)" + formatChangeRefusal,
			"safe Stay on the current Kafka version.",
			newCluster,
		},
	},
	{
		name:    "an unstable level",
		release: "4.4",
		fsys:    newDirectory(nil, batch(1, metadataVersion(34))),
		want: []string{
			"safe " + featuresTool + "downgrade --feature metadata.version=33" + downgradeFirst +
				" Kafka allows this downgrade, and no records are lost.",
			waitForDowngrade,
			checkAgain,
		},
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
		want: []string{
			"loses " + featuresTool + "downgrade --feature group.version=0 --feature transaction.version=0" +
				downgradeFirst + " Kafka allows this downgrade, and no records are lost." +
				" Downgrading group.version means that consumers with group.protocol=consumer (KIP-848) " +
				"can no longer join and must use the classic protocol." +
				" Downgrading transaction.version means that producers no longer use transaction protocol " +
				"version 2 (KIP-890), which fences late writes from an earlier transaction." +
				" Downgrading transaction.version means that transaction state is written in the old " +
				"format.",
			waitForDowngrade,
			checkAgain,
		},
	},
	{
		name:    "a feature that is one level too high",
		release: "4.3",
		fsys:    newDirectory(nil, batch(1, metadataVersion(30), featureLevel("share.version", 2))),
		want: []string{
			"loses " + featuresTool + "downgrade --feature share.version=1" + downgradeFirst +
				" Kafka allows this downgrade, and no records are lost. " +
				"Downgrading share.version means that dead-letter queues for share groups are disabled.",
			waitForDowngrade,
			checkAgain,
		},
	},
	{
		name:    "a feature that no release has",
		release: "4.4",
		fsys:    newDirectory(nil, batch(1, metadataVersion(33), featureLevel("foo.version", 2))),
		want: []string{
			"loses " + featuresTool + "downgrade --feature foo.version=0" + downgradeFirst +
				" foo.version level 2 is newer than this kraftctl build, …",
			waitForDowngrade,
			checkAgain,
		},
	},
	{
		name:    "levels already downgraded",
		release: "4.0",
		fsys:    newDirectory(nil, batch(1, metadataVersion(29)), batch(2, metadataVersion(25)), batch(3, noOp())),
		want:    []string{waitForSnapshot + "ends after offset 1, …", checkAgain},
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
		want: []string{waitForSnapshot + "ends after offset 5, …", checkAgain},
	},
	{
		name:    "an unknown record in a snapshot",
		release: "4.0",
		fsys:    newDirectory(files{snapshotPath(3): snapshotOf(metadataVersion(7), unknownRecord)}),
		want:    []string{waitForSnapshot + "is newer than the current one, …", checkAgain},
	},
	{
		name:    "a release that reads the log from its beginning",
		release: "3.5",
		fsys:    newDirectory(nil, batch(1, metadataVersion(7)), batch(2, unknownRecord)),
		want: []string{
			waitForSnapshot +
				"ends after offset 2, because Kafka 3.5 rejects some of the earlier records. By default, " +
				"Kafka writes a snapshot every hour (metadata.log.max.snapshot.interval.ms) " +
				"or every 20 MiB (metadata.log.max.record.bytes.between.snapshots). " +
				"Then wait until the older segments are deleted (metadata.max.retention.ms, " +
				"7 days by default), " +
				"because Kafka 3.5 replays the log from offset 0 as long as that offset exists.",
			checkAgain,
		},
	},
	{
		name:    "a release that starts from a snapshot",
		release: "3.6",
		fsys:    newDirectory(nil, batch(1, metadataVersion(7)), batch(2, unknownRecord)),
		want: []string{
			waitForSnapshot +
				"ends after offset 2, because Kafka 3.6 rejects some of the earlier records. By default, " +
				"Kafka writes a snapshot every hour (metadata.log.max.snapshot.interval.ms) " +
				"or every 20 MiB (metadata.log.max.record.bytes.between.snapshots).",
			checkAgain,
		},
	},
	{
		name:    "a level that is too low",
		release: "4.0",
		fsys:    newDirectory(nil, batch(1, metadataVersion(3))),
		want: []string{
			"safe " + featuresTool +
				"upgrade --feature metadata.version=7: Upgrade metadata.version while the cluster is " +
				"still on Kafka 3.3 to 3.9. Kafka 4.0 requires metadata.version 7 (3.3-IV3) or later, " +
				"but the cluster is at 3 (3.2-IV0).",
			waitForSnapshot + "includes the metadata.version upgrade, …",
			"safe kraftctl preflight . --kafka-version 4.0: Check the log directory again.",
		},
	},
	{
		name:    "voters in the log",
		release: "3.8",
		fsys:    newDirectory(files{bootstrapSnapshot: bootstrapSnapshotOf(1)}, batch(1, metadataVersion(19))),
		want:    []string{kraftVersionRefusal, "safe Stay on Kafka 3.9 or later.", newCluster},
	},
	{
		name:    "voters in the log, and a level of 4.2",
		release: "3.8",
		fsys:    newDirectory(files{bootstrapSnapshot: bootstrapSnapshotOf(1)}, batch(1, metadataVersion(29))),
		want: []string{
			"impossible " + featuresTool +
				"downgrade --feature metadata.version=20: metadata.version 29 (4.2-IV1) cannot be " +
				"downgraded below 23 (4.0-IV1)" + formatChangeRefusal,
			kraftVersionRefusal,
			"safe Stay on Kafka 4.2 or later.",
			newCluster,
		},
	},
	{
		name:    "voters in the log, and another feature of 4.4",
		release: "3.8",
		fsys: newDirectory(
			files{bootstrapSnapshot: bootstrapSnapshotOf(1)},
			batch(1, metadataVersion(19), featureLevel("share.version", 2)),
		),
		want: []string{kraftVersionRefusal, "safe Stay on Kafka 4.4 or later.", newCluster},
	},
	{
		name:    "a newer level in an obsolete bootstrap.checkpoint",
		release: "3.7",
		fsys: newDirectory(
			files{"bootstrap.checkpoint": snapshotOf(metadataVersion(21))},
			batch(1, metadataVersion(19)),
		),
		want: []string{
			"safe mv -n ./bootstrap.checkpoint ./bootstrap.checkpoint.$(date -u +%Y%m%dT%H%M%SZ).old: " +
				"Rename bootstrap.checkpoint on every node while the node is stopped. " +
				"The metadata log no longer needs the file, but Kafka 3.7 reads it at every start.",
			checkAgain,
		},
	},
	{
		name:    "formatted by a newer release",
		release: "3.7",
		fsys:    newDirectory(files{"bootstrap.checkpoint": snapshotOf(metadataVersion(21))}),
		want:    []string{formatAgain, checkAgain},
	},
	{
		name:    "formatted by 4.4",
		release: "4.3",
		fsys: newDirectory(
			files{bootstrapSnapshot: snapshotOf(metadataVersion(29), featureLevel("group.version", 1))},
		),
		want: []string{formatAgain, checkAgain},
	},
	{
		name:    "formatted with a newer record",
		release: "4.3",
		fsys:    newDirectory(files{"bootstrap.checkpoint": snapshotOf(metadataVersion(7), unknownRecord)}),
		want:    []string{formatAgain, checkAgain},
	},
	{
		name:    "formatted with a record of another layout",
		release: "3.4",
		fsys:    newDirectory(files{"bootstrap.checkpoint": snapshotOf(metadataVersion(7), scramUser("alice"))}),
		want:    []string{formatAgain, checkAgain},
	},
	{
		name:    "a feature that must be disabled",
		release: "4.0",
		fsys:    newDirectory(nil, batch(1, metadataVersion(25), featureLevel("share.version", 1))),
		want: []string{
			"loses " + featuresTool + "downgrade --feature share.version=0" + downgradeFirst +
				" Kafka allows this downgrade, and no records are lost. " +
				"Downgrading share.version means that share groups (KIP-932) are disabled.",
			waitForDowngrade,
			checkAgain,
		},
	},
	{
		name:    "run on 4.2 after it was formatted by 4.4",
		release: "4.3",
		fsys:    newDirectory(files{bootstrapSnapshot: snapshotOf(metadataVersion(29))}, batch(1, noOp())),
		want: []string{
			"safe Run the node on its previous Kafka version until it writes a snapshot, " +
				"which will contain all metadata records.",
			checkAgain,
		},
	},
	{
		name:    "formatted for several nodes",
		release: "4.1",
		fsys:    newDirectory(files{bootstrapSnapshot: bootstrapSnapshotOf(3, metadataVersion(21))}),
		want: []string{
			"safe The node has no data yet, so move the contents of its log directories elsewhere, and format " +
				"the node again with 'kraftctl format --portable'.",
			checkAgain,
		},
	},
	{
		name:    "a migration in progress",
		release: "4.0",
		fsys:    newDirectory(nil, batch(1, metadataVersion(8), migrationState(dualWrite))),
		want: []string{
			"safe Finish the ZooKeeper migration on Kafka 3.9 first. " +
				"Run 'kraftctl migration DIR' to see the remaining steps.",
			checkAgain,
		},
	},
	{
		name:    "no meta.properties",
		release: "4.0",
		fsys:    newDirectory(files{"meta.properties": ""}, batch(1, metadataVersion(7))),
		want: []string{
			"safe If the directory is a copy, copy meta.properties too. Otherwise, " +
				"run 'kraftctl preflight' with the node's configuration file to get the fix.",
			checkAgain,
		},
	},
	{
		name:    "a level from before 3.3",
		release: "4.0",
		fsys:    newDirectory(nil, batch(1, noOp())),
		want: []string{
			"safe The metadata log was created before Kafka 3.3, at metadata.version 1 (3.0-IV1). " +
				"While the cluster runs Kafka 3.3 to 3.9, run '" + featuresTool +
				"upgrade --feature metadata.version=7', then wait for a snapshot.",
			checkAgain,
		},
	},
	{
		name:    "a corrupt batch",
		release: "4.0",
		fsys:    newDirectory(nil, batch(1, metadataVersion(7)), corrupt(batch(2, noOp())), batch(3, noOp())),
		want: []string{
			"safe kraftctl inspect verify .: Find out which records are lost and how Kafka will handle " +
				"each damaged file at startup.",
			checkAgain,
		},
	},
}

func TestAdvisedSteps(t *testing.T) {
	for _, test := range stepCases {
		t.Run(test.name, func(t *testing.T) {
			report := check(t, test.fsys, test.release)
			if len(report.Steps) != len(test.want) {
				t.Fatalf("got %d steps, want %q:\n%s", len(report.Steps), test.want, textOf(report))
			}

			for i, step := range report.Steps {
				got := formatStep(step)
				want := strings.ReplaceAll(test.want[i], "$RELEASE", test.release)
				if !matchesStep(got, want) {
					t.Errorf("step %d:\n%s\nwant:\n%s", i+1, got, want)
				}
			}
		})
	}
}

// formatStep formats a step like the expected steps in stepCases.
func formatStep(step preflight.Step) string {
	if step.Command == "" {
		return step.Risk + " " + step.Text
	}
	return step.Risk + " " + step.Command + ": " + step.Text
}

// matchesStep reports whether got equals want, or starts with it if want ends in "…".
func matchesStep(got, want string) bool {
	if prefix, ok := strings.CutSuffix(want, "…"); ok {
		return strings.HasPrefix(got, prefix)
	}
	return got == want
}

func TestFormatCommandHasPlaceholderForUnknownClusterID(t *testing.T) {
	fsys := newDirectory(files{"meta.properties": "", "bootstrap.checkpoint": snapshotOf(metadataVersion(21))})
	const want = "kraftctl format --portable --release-version 3.7 -c server.properties -t CLUSTER_ID"
	if got := check(t, fsys, "3.7").Steps[0].Command; got != want {
		t.Errorf("command = %q, want %q", got, want)
	}
}

func TestFindingsWithSameFixShareStep(t *testing.T) {
	// Both the bootstrap snapshot and the log show that the quorum is dynamic.
	fsys := newDirectory(
		files{bootstrapSnapshot: bootstrapSnapshotOf(1)},
		controlBatch(1, metadata.NewVotersRecord()),
	)
	report := check(t, fsys, "3.7")
	requireFindingCount(t, report, 2)
	assertOnlyFix(t, report, report.Findings[1].Fix.Text)
}

func TestNoteHasNoStep(t *testing.T) {
	// The rejected configuration is fatal, and the records in the snapshot cause a note.
	rejectedConfig := func(opts *preflight.Options) {
		opts.Config = &config.Verdict{
			Node:    &config.Node{File: "server.properties"},
			Refusal: &config.Problem{Message: "it names another directory"},
		}
	}
	fsys := newDirectory(files{bootstrapSnapshot: bootstrapSnapshotOf(1, metadataVersion(21))})

	report := check(t, fsys, "4.1", rejectedConfig)
	assertVerdict(t, report, preflight.Fails)
	requireFindingCount(t, report, 2)
	assertOnlyFix(t, report, requireFinding(t, report, "kafka-rejects").Fix.Text)

	// No upgrades are suggested for a node that fails, and JSON must encode that as [].
	if report.Upgrades == nil || len(report.Upgrades) > 0 {
		t.Errorf("Upgrades = %#v, want an empty, non-nil slice", report.Upgrades)
	}
}

// requireFindingCount ends the test unless the report has the given number of findings.
func requireFindingCount(t *testing.T, report *preflight.Report, want int) {
	t.Helper()
	if got := len(report.Findings); got != want {
		t.Fatalf("got %d findings, want %d:\n%s", got, want, textOf(report))
	}
}

// assertOnlyFix checks that the report has only two steps: the fix want, and the final step
// to run preflight again.
func assertOnlyFix(t *testing.T, report *preflight.Report, want string) {
	t.Helper()
	if len(report.Steps) != 2 {
		t.Fatalf("got %d steps, want 2:\n%s", len(report.Steps), textOf(report))
	}
	if got := report.Steps[0].Text; got != want {
		t.Errorf("first step = %q, want %q", got, want)
	}
}

// A rejected configuration has the same rule as in the reports of validate and ensure.
func TestRejectedConfigHasTheRuleOfItsProblem(t *testing.T) {
	withoutRoles := func(opts *preflight.Options) {
		opts.Config = &config.Verdict{
			Node:    &config.Node{File: "server.properties"},
			Refusal: &config.Problem{Message: "process.roles is missing", Code: config.RolesMissing},
		}
	}
	fsys := newDirectory(files{bootstrapSnapshot: bootstrapSnapshotOf(1, metadataVersion(21))})
	requireFinding(t, check(t, fsys, "4.1", withoutRoles), "process-roles-missing")
}
