package loadrules_test

import (
	"slices"
	"testing"
	"testing/fstest"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// The range of metadata.version levels that the tests draw from.
const (
	lowestCommonLevel  = 7  // the lowest level that all releases support
	highestStableLevel = 33 // of Kafka 4.4
	unstableLevel      = 34 // no release supports it by default
)

// A log that only sets metadata.version loads if the release supports every level in it,
// in any order. Otherwise the first unsupported level is reported first.
func TestEveryLoadedLevelMustBeSupported(t *testing.T) {
	const maxLevelCount = 6
	rapid.Check(t, func(rt *rapid.T) {
		rel := rapid.SampledFrom(release.All()).Draw(rt, "release")
		anyLevel := rapid.Int16Range(lowestCommonLevel, unstableLevel)
		levels := rapid.SliceOfN(anyLevel, 1, maxLevelCount).Draw(rt, "levels")
		covered := rapid.IntRange(0, len(levels)-1).Draw(rt, "levels covered by a snapshot")

		// Since 3.6, Kafka starts from the snapshot, which has the last level that it covers.
		loaded := levels
		if covered > 0 && rel >= release.V3_6 {
			loaded = levels[covered-1:]
		}
		highest := rel.LatestStableMetadataVersion().Level
		firstUnsupported, hasUnsupported := sliceutil.Find(loaded, func(level int16) bool { return level > highest })

		report := checkPartition(t, directoryWithLevels(levels, covered), rel)

		wantLoads := !hasUnsupported
		if loads := report.Verdict == survey.Loads; loads != wantLoads {
			rt.Fatalf("Kafka %s loads levels %v = %t, want %t:\n%s", rel, loaded, loads, wantLoads, textOf(report))
		}
		if hasUnsupported {
			if got := *firstWithEffect(report, survey.Stops).Level; got != firstUnsupported {
				rt.Fatalf("first rejected level of %v on Kafka %s = %d, want %d", loaded, rel, got, firstUnsupported)
			}
		}
		want := loaded[len(loaded)-1]
		if got := report.Features[0].Level; got != want {
			rt.Fatalf("final level of %v = %d, want %d", loaded, got, want)
		}
	})
}

// directoryWithLevels returns a directory whose log sets metadata.version to each of the
// levels, starting at offset 1. Unless covered is 0, a snapshot covers that many of them.
func directoryWithLevels(levels []int16, covered int) fstest.MapFS {
	var batches [][]byte
	for i, level := range levels {
		batches = append(batches, batch(int64(i+1), metadataVersion(level)))
	}

	snapshots := files{}
	if covered > 0 {
		snapshots[snapshotPath(int64(covered+1))] = snapshotOf(metadataVersion(levels[covered-1]))
	}
	return newDirectory(snapshots, batches...)
}

// Following the advice, which is to downgrade the level and wait for a snapshot, must
// produce a directory that the release loads.
func TestAdvisedDowngradeMakesLogLoad(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		rel := rapid.SampledFrom(release.All()).Draw(rt, "release")
		level := rapid.Int16Range(lowestCommonLevel, highestStableLevel).Draw(rt, "level")
		before := checkPartition(t, newDirectory(nil, batch(1, metadataVersion(level))), rel)
		if before.Verdict == survey.Loads || len(requireFatal(t, before).Finding.Forbids) > 0 {
			return // no downgrade is advised
		}

		downgrade := metadataVersion(rel.LatestStableMetadataVersion().Level)
		downgraded := newDirectory(files{snapshotPath(3): snapshotOf(downgrade)},
			batch(1, metadataVersion(level)), batch(2, downgrade), batch(3, noOp()))
		// Older releases use the snapshot only after the first segment has been deleted.
		if rel < release.V3_6 {
			downgraded[segmentPath(3)] = &fstest.MapFile{Data: batch(3, noOp())}
			delete(downgraded, segment)
		}

		if after := checkPartition(t, downgraded, rel); after.Verdict == survey.Fails {
			rt.Fatalf("Kafka %s still fails after the downgrade from level %d:\n%s", rel, level, textOf(after))
		}
	})
}

// FuzzCheck verifies that a survey does not panic, and that the verdict matches the findings.
func FuzzCheck(f *testing.F) {
	// The arguments are the contents of the segment, of both checkpoint files and of both
	// text files, and an index into release.All.
	indexOf := func(rel release.Release) uint8 { return uint8(slices.Index(release.All(), rel)) }
	f.Add(
		batch(1, metadataVersion(33), noOp()),
		[]byte(snapshotOf(metadataVersion(7))),
		[]byte(metaProperties),
		indexOf(release.V3_6),
	)
	f.Add([]byte{}, []byte(bootstrapSnapshotOf(1)), []byte("version=0"), indexOf(release.V4_4))
	f.Add(batch(0, featureLevel("share.version", 2)), []byte{}, []byte{}, indexOf(release.V3_3))

	f.Fuzz(func(t *testing.T, log, checkpoint, textFile []byte, releaseIndex uint8) {
		fsys := fstest.MapFS{
			segment:                {Data: log},
			bootstrapSnapshot:      {Data: checkpoint},
			"bootstrap.checkpoint": {Data: checkpoint},
			"meta.properties":      {Data: textFile},
			quorumState:            {Data: textFile},
		}
		releases := release.All()
		report := checkPartition(t, fsys, releases[int(releaseIndex)%len(releases)])

		wantLoads := firstWithEffect(report, survey.Stops) == nil &&
			firstWithEffect(report, survey.Hides) == nil &&
			firstWithEffect(report, survey.Breaks) == nil
		if loads := report.Verdict == survey.Loads; loads != wantLoads {
			t.Errorf("verdict %s contradicts the findings:\n%s", report.Verdict, textOf(report))
		}
	})
}

// checkPartition opens the metadata partition of fsys directly and checks it against rel.
func checkPartition(t *testing.T, fsys fstest.MapFS, rel release.Release) *judgedLog {
	t.Helper()
	log, err := metalog.OpenLog(fsys, metalog.PartitionDir, metalog.PartitionDir)
	if err != nil {
		t.Fatal(err)
	}
	report, _, err := survey.Take(log, survey.Options{Release: rel})
	if err != nil {
		t.Fatal(err)
	}
	return judge(t, report)
}
