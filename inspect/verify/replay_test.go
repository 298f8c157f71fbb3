package verify_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/corpus"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

// A broker that loads the deletion of a topic together with its settings keeps the settings. If
// the topic is created again, its snapshots give them to the new topic.
func TestRevivedSettingOfRecreatedTopicIsOnlyNoted(t *testing.T) {
	const epoch = 1
	deleted := &metadata.TopicRecord{Name: "orders", TopicId: metadata.UUID{1}}
	recreated := &metadata.TopicRecord{Name: "orders", TopicId: metadata.UUID{2}}
	retention := &metadata.ConfigRecord{
		ResourceType: image.TopicConfig, ResourceName: "orders", Name: "retention.ms", Value: metadata.Str("1000"),
	}
	logged := []metadata.Record{deleted, retention, &metadata.RemoveTopicRecord{TopicId: deleted.TopicId}, recreated}
	snapshotEnd := int64(1 + len(logged)) // after the LeaderChange record and logged
	node := lab.NewNode(1).Elect(epoch, 1, 1).Append(epoch, logged...).
		SnapshotOf([]metadata.Record{recreated, retention}, snapshotEnd, epoch)

	report := verify.NewReport()
	report.Replay(node.Log(t))

	text := report.Text(true)
	if !report.Valid || !strings.Contains(text, "deleted-config-returns") {
		t.Errorf("got valid=%t, want a valid log with a note that names the rule:\n%s", report.Valid, text)
	}
	want := []string{"/configs/topic/orders/retention.ms"}
	if got := report.Replays[0].Snapshots[0].Revived; !slices.Equal(got, want) {
		t.Errorf("got revived configs %v, want %v", got, want)
	}

	// The defect does not explain a value that the deleted topic never had.
	other := *retention
	other.Value = metadata.Str("2000")
	node = lab.NewNode(1).Elect(epoch, 1, 1).Append(epoch, logged...).
		SnapshotOf([]metadata.Record{recreated, &other}, snapshotEnd, epoch)
	report = verify.NewReport()
	report.Replay(node.Log(t))
	if report.Valid {
		t.Errorf("got a valid log for another value, want a difference:\n%s", report.Text(false))
	}
}

func TestDamagedSnapshotIsNotCompared(t *testing.T) {
	files := corpus.Load(t, corpusDir, "snapshots")
	truncateBy(newestSnapshot, len(files[newestSnapshot].Data)/2)(files)
	log, err := metalog.OpenLog(files, logDir, logDir)
	if err != nil {
		t.Fatal(err)
	}

	report := verify.NewReport()
	report.Replay(log)
	if problems := report.Replays[0].Problems; len(problems) > 0 {
		t.Errorf("got %d problems such as %v, want none for the entries that the damage hides",
			len(problems), &problems[0])
	}
}
