package loadrules_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/diagnose/check/loadrules"
	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/fixes"
)

// A controller must support every level that it replays, not only the last one.
func TestDowngradedLevelInLogIsFatal(t *testing.T) {
	batches := [][]byte{batch(1, metadataVersion(29)), batch(2, metadataVersion(25)), batch(3, noOp())}

	report := check(t, newDirectory(nil, batches...), "4.0")
	assertVerdict(t, report, survey.Fails)
	assertFindings(t, report, "stops feature-level-unsupported @1")
	if got := *requireFinding(t, report, "feature-level-unsupported").Level; got != 29 {
		t.Errorf("rejected level = %d, want 29", got)
	}
	assertTextContains(t, report,
		"metadata.version is set to 29 (4.2-IV1), but Kafka 4.0 supports levels 7 to 25",
		"a snapshot that ends after offset 1")

	withSnapshot := newDirectory(files{snapshotPath(3): snapshotOf(metadataVersion(25))}, batches...)
	assertVerdict(t, check(t, withSnapshot, "4.0"), survey.Loads)
}

// A log that was created before Kafka 3.3 does not record its level. Kafka 3.x assumes
// 3.0-IV1, and 4.x fails (observed on 3.3.2, 3.5.2, 4.0.2 and 4.4.0).
func TestLogWithoutMetadataVersion(t *testing.T) {
	fsys := newDirectory(nil, batch(1, noOp()))

	t.Run("loads on 3.5", func(t *testing.T) {
		report := check(t, fsys, "3.5")
		assertVerdict(t, report, survey.Loads)
		assertEffect(t, report, "no-metadata-version", survey.Note)
	})

	t.Run("fails on 4.0", func(t *testing.T) {
		report := check(t, fsys, "4.0")
		assertVerdict(t, report, survey.Fails)
		assertTextContains(t, report,
			"Unknown metadata version for FeaturesImage",
			"upgrade --feature metadata.version=7")
	})
}

// TestFeatureLevelSupport covers levels that are too old, too new or unstable. Kafka 4.x
// requires metadata.version 7 or higher. Level 31 is unstable in Kafka 4.3, level 34 is
// unstable in Kafka 4.4, and no release has level 99.
func TestFeatureLevelSupport(t *testing.T) {
	tests := []struct {
		name          string
		record        versionedRecord
		release       string
		allowUnstable bool
		want          survey.Verdict
		wantText      string
	}{
		{
			name:     "obsolete level",
			record:   metadataVersion(3),
			release:  "4.0",
			want:     survey.Fails,
			wantText: "upgrade --feature metadata.version=7",
		},
		{name: "obsolete level", record: metadataVersion(3), release: "3.9", want: survey.Loads},
		{
			name:     "unstable level",
			record:   metadataVersion(31),
			release:  "4.3",
			want:     survey.Fails,
			wantText: "4.3 supports levels 7 to 30",
		},
		{
			name:          "unstable level that is enabled",
			record:        metadataVersion(31),
			release:       "4.3",
			allowUnstable: true,
			want:          survey.Loads,
		},
		{
			name:     "unstable level",
			record:   metadataVersion(34),
			release:  "4.4",
			want:     survey.Fails,
			wantText: "downgrade --feature metadata.version=33",
		},
		{
			name:     "unknown level",
			record:   metadataVersion(99),
			release:  "4.4",
			want:     survey.Fails,
			wantText: "No MetadataVersion with feature level 99. Valid feature levels are from 7 to 34.",
		},
		{
			name:     "feature level too high",
			record:   featureLevel("share.version", 2),
			release:  "4.3",
			want:     survey.Fails,
			wantText: "downgrade --feature share.version=1",
		},
		{
			name:     "unsupported feature",
			record:   featureLevel("share.version", 1),
			release:  "4.0",
			want:     survey.Fails,
			wantText: "share groups (KIP-932) are disabled",
		},
		{
			name:     "unknown feature",
			record:   featureLevel("foo.version", 1),
			release:  "4.4",
			want:     survey.Fails,
			wantText: "but this controller only supports versions 0",
		},
		{
			name:    "disabled unknown feature",
			record:  featureLevel("foo.version", 0),
			release: "4.4",
			want:    survey.Loads,
		},
	}

	for _, test := range tests {
		t.Run(test.name+" on "+test.release, func(t *testing.T) {
			fsys := newDirectory(nil, batch(1, metadataVersion(21)), batch(2, test.record))
			report := check(t, fsys, test.release, withConfig(config.Node{UnstableFeatureVersions: test.allowUnstable}))
			assertVerdict(t, report, test.want)
			if test.wantText != "" {
				assertTextContains(t, report, test.wantText)
			}
		})
	}
}

// Kafka 3.7 uses an older name for the key that enables unstable levels.
func TestUnstableLevelKeyOfKafka37(t *testing.T) {
	const properties = `process.roles=controller
node.id=1
listeners=C://:9093
controller.listener.names=C
controller.quorum.voters=1@c1:9093
unstable.metadata.versions.enable=`
	fsys := newDirectory(nil, batch(1, metadataVersion(release.V3_7.LatestMetadataVersion().Level)))

	wantByValue := map[string]survey.Verdict{"true": survey.Loads, "false": survey.Fails}
	for value, want := range wantByValue {
		t.Run(value, func(t *testing.T) {
			report := check(t, fsys, "3.7", func(opts *survey.Options) {
				opts.Config = config.Check([]byte(properties+value), config.Options{Release: opts.Release})
			})
			assertVerdict(t, report, want)
		})
	}
}

// Feature names from the start of a log must stay valid after the reader reuses its buffer.
func TestLogLargerThanReadBuffer(t *testing.T) {
	// The filler records take up about 7 MB.
	const batchCount = 30
	const batchSize = 1_000
	topic := metadata.NewTopicRecord()
	topic.Name = strings.Repeat("x", 200)
	filler := slices.Repeat([]versionedRecord{atVersion(topic, 0)}, batchSize)

	// Kafka 4.3 supports neither of these levels. They are at offsets 1 and 2.
	levels := []versionedRecord{metadataVersion(33), featureLevel("share.version", 2)}
	const firstFillerOffset = 3
	batches := [][]byte{batch(1, levels...)}
	for i := range int64(batchCount) {
		batches = append(batches, batch(firstFillerOffset+i*batchSize, filler...))
	}
	report := check(t, newDirectory(nil, batches...), "4.3")

	fatal := requireFatal(t, report)
	if fatal.Feature != "metadata.version" {
		t.Errorf("feature of the first fatal finding = %q, want metadata.version", fatal.Feature)
	}
	if *fatal.Offset != 1 {
		t.Errorf("offset of the first fatal finding = %d, want 1", *fatal.Offset)
	}
	if want := int64(len(levels) + batchCount*batchSize); report.Reads.Records != want {
		t.Errorf("read %d records, want %d", report.Reads.Records, want)
	}
	assertFeatureNames(t, report, "metadata.version", "share.version")
}

func TestBlockedUpgradeNamesTheController(t *testing.T) {
	upgrade := &survey.Upgrade{From: 27, To: 30, BlockedBy: []int32{3}}
	surveyed := &survey.Result{Release: parseRelease(t, "4.3"), Verdict: survey.Loads, Upgrade: upgrade}
	f := loadrules.DescribeUpgrades([]*survey.Result{surveyed})[0]
	fixes.Check(t, f)

	const want = "the old registration of controller 3 blocks the upgrade of metadata.version to 30 (4.3-IV0)"
	if f.Message != want {
		t.Errorf("the finding for %+v has the message %q, want %q", upgrade, f.Message, want)
	}
}

// A request to upgrade kraft.version makes Kafka 3.9 and 4.0 write a metadata record, which
// does not make the quorum dynamic (observed on 3.9.2, 4.0.2, 4.1.2 and 4.4.0).
func TestKRaftVersionAsMetadataRecord(t *testing.T) {
	fsys := newDirectory(nil, batch(1, metadataVersion(21), featureLevel("kraft.version", 1)))
	for _, version := range []string{"3.9", "4.0", "4.4"} {
		report := check(t, fsys, version)
		assertVerdict(t, report, survey.Loads)
		assertEffect(t, report, "kraft-version-upgrade-attempted", survey.Note)
		assertFeatureNames(t, report, "metadata.version")
	}
	assertVerdict(t, check(t, fsys, "3.7"), survey.Fails)
}

// assertFeatureNames checks the names and order of the features in the report.
func assertFeatureNames(t *testing.T, report *judgedLog, want ...string) {
	t.Helper()
	var got []string
	for _, feature := range report.Features {
		got = append(got, feature.Name)
	}
	if !slices.Equal(got, want) {
		t.Errorf("features on Kafka %s = %q, want %q", report.Release, got, want)
	}
}

// A broker does not check the levels that it replays, but must support those that are in effect.
func TestBrokerNeedsOnlyCurrentLevels(t *testing.T) {
	broker := withConfig(config.Node{Roles: config.Roles{Broker: true}})
	enabled := [][]byte{batch(1, metadataVersion(25)), batch(2, featureLevel("share.version", 1))}
	lowered := append(slices.Clone(enabled), batch(3, featureLevel("share.version", 0)))

	assertFatalMessage(t, check(t, newDirectory(nil, enabled...), "4.0", broker), survey.RegistrationRefused)
	assertVerdict(t, check(t, newDirectory(nil, lowered...), "4.0", broker), survey.Loads)
	assertVerdict(t, check(t, newDirectory(nil, lowered...), "4.0"), survey.Fails)

	// Kafka 4.0 has no definition of level 29.
	raised := [][]byte{batch(1, metadataVersion(25)), batch(2, metadataVersion(29))}
	lowered = append(slices.Clone(raised), batch(3, metadataVersion(25)))
	assertFatalMessage(t, check(t, newDirectory(nil, raised...), "4.0", broker), survey.RegistrationRefused)
	assertVerdict(t, check(t, newDirectory(nil, lowered...), "4.0", broker), survey.Loads)
	assertVerdict(t, check(t, newDirectory(nil, lowered...), "4.0"), survey.Fails)
}

func TestRollbackAfterShareGroups(t *testing.T) {
	const rule = "share-groups-prevent-rollback"
	shareState := atVersion(&metadata.TopicRecord{Name: "__share_group_state", TopicId: metadata.UUID{0: 1}}, 0)

	before := newDirectory(nil, batch(1, metadataVersion(25), featureLevel("share.version", 1)), batch(3, shareState))
	assertTextContains(t, check(t, before, "4.0"), "Stay on Kafka 4.1 or later, because Kafka 4.0 would stop")

	after := newDirectory(nil, batch(1, metadataVersion(25)), batch(2, shareState))
	requireFinding(t, check(t, after, "4.0"), rule)
	if hasFinding(check(t, after, "4.1"), rule) {
		t.Errorf("Kafka 4.1 has the finding %s", rule)
	}
}

func TestFencedBrokerBlocksUpgrade(t *testing.T) {
	register := func(id int32, highest int16, isFenced bool) versionedRecord {
		feature := metadata.BrokerFeature{
			Name:                "metadata.version",
			MinSupportedVersion: 7, MaxSupportedVersion: highest,
		}
		return atVersion(&metadata.RegisterBrokerRecord{
			BrokerId: id, Fenced: isFenced, Features: []metadata.BrokerFeature{feature},
		}, 0)
	}
	records := batch(1, metadataVersion(21), register(1, 21, false), register(2, 30, true), register(3, 21, true))

	upgrades := loadrules.DescribeUpgrades([]*survey.Result{check(t, newDirectory(nil, records), "4.3").Result})
	const want = "the old registration of the fenced broker 3 blocks the upgrade of metadata.version"
	if len(upgrades) != 1 || !strings.HasPrefix(upgrades[0].Message, want) {
		t.Errorf("got %v, want the message %q", upgrades, want)
	}
}
