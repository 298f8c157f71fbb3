package loadrules_test

import (
	"reflect"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/load"
	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// assertStateIsComplete checks that the predicted state of an intact log equals that of image.Load.
func assertStateIsComplete(t *testing.T, log *metalog.Log, prediction *load.Prediction) {
	t.Helper()
	if prediction.Incomplete || len(prediction.Damaged) > 0 {
		return
	}
	// The snapshots of the fixtures need not match their segments.
	if len(prediction.Visible.Snapshots) == 0 && slices.ContainsFunc(log.Snapshots, isRegularSnapshot) {
		return
	}

	want, damage, err := image.LoadSkippingDamage(log, image.End)
	if len(damage) > 0 {
		t.Errorf("the prediction has no damage, but the replay found %v", damage)
	}
	if err != nil {
		t.Fatal(err)
	}
	if changes := tree.Diff(want, prediction.State); len(changes) > 0 {
		t.Errorf("the predicted state differs from that of image.Load: %+v", changes)
	}
	if !reflect.DeepEqual(prediction.State.Provenance, want.Provenance) {
		t.Errorf("Provenance = %+v, want %+v", prediction.State.Provenance, want.Provenance)
	}
}

func isRegularSnapshot(name metalog.Name) bool { return !load.IsBootstrapSnapshot(name) }

func TestInconsistentRecord(t *testing.T) {
	removeTopic := atVersion(&metadata.RemoveTopicRecord{}, 0)
	inSegment := newDirectory(nil, batch(1, metadataVersion(21)), batch(2, removeTopic))

	t.Run("in a segment", func(t *testing.T) {
		report := check(t, inSegment, "4.2")
		assertFindings(t, report, "stops replay-fails @2")
		assertVerdict(t, report, survey.Fails)
		assertTextContains(t, report, "tried to remove the topic", "recover plan --end-offset")
		assertTextOmits(t, report, "Wait until every node has written a snapshot")
	})

	t.Run("on a broker-only node", func(t *testing.T) {
		report := check(t, inSegment, "4.2", withConfig(config.Node{Roles: config.Roles{Broker: true}}))
		assertFindings(t, report, "ignored replay-fails @2")
	})

	t.Run("in the snapshot", func(t *testing.T) {
		snapshot := files{snapshotPath(2): snapshotOf(metadataVersion(21), removeTopic)}
		report := check(t, newDirectory(snapshot, batch(1, metadataVersion(21))), "4.2")
		assertFindings(t, report, "stops replay-fails")
		if got := requireFinding(t, report, "replay-fails").File; got != snapshotPath(2) {
			t.Errorf("file = %s, want %s", got, snapshotPath(2))
		}
	})

	t.Run("before the snapshot", func(t *testing.T) {
		snapshot := files{snapshotPath(3): snapshotOf(metadataVersion(7))}
		fsys := newDirectory(snapshot, batch(1, metadataVersion(7)), batch(2, removeTopic))
		assertFindings(t, check(t, fsys, "3.6"), "")
		assertFindings(t, check(t, fsys, "3.5"), "stops replay-fails @2") // replays from offset 0
	})
}

func TestForeignFile(t *testing.T) {
	fsys := newDirectory(files{metalog.PartitionDir + "/notes.log": "text"}, batch(1, metadataVersion(21)))
	report := check(t, fsys, "4.2")
	assertFindings(t, report, "stops foreign-file")
	assertFatalMessage(t, report, `NumberFormatException: For input string: "notes"`)
}
