package history_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/history"
	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/internal/testkit/lab"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

const corpusDir = "../../testdata/corpus"

// The resource types of a ConfigRecord.
const (
	topicResource  = 2
	brokerResource = 4
)

// realLog returns the metadata log that a node of a Kafka 4.3.1 cluster wrote.
func realLog(t *testing.T, cluster, node string) *metalog.Log {
	t.Helper()
	return lab.Logs(t, corpusDir, cluster, "4.3.1")[node]
}

// historyOf returns each change to path, both as text and as JSON, with secrets redacted.
func historyOf(t *testing.T, log *metalog.Log, path string) string {
	t.Helper()
	return writeHistory(t, history.Writer{}, log, path)
}

// writeHistory is like historyOf, but uses the options of writer.
func writeHistory(t *testing.T, writer history.Writer, log *metalog.Log, path string) string {
	t.Helper()
	var out bytes.Buffer
	writer.Out = &out
	write := func(change *history.Change) error {
		return errors.Join(writer.Text(change), writer.JSONLine(change))
	}
	ignoreDamage := func(*metalog.Damage) {}

	if _, err := history.Replay(log, tree.ExpandPath(path), metalog.Whole(), ignoreDamage, write); err != nil {
		t.Fatalf("Replay(%q): %v", path, err)
	}
	return out.String()
}

func checkContains(t *testing.T, got string, wants ...string) {
	t.Helper()
	for _, want := range wants {
		if !strings.Contains(got, want) {
			t.Errorf("the history does not contain %q:\n%s", want, got)
		}
	}
}

func TestPartitionHistory(t *testing.T) {
	log := realLog(t, "quorum-3c2b", "controller1")

	byName := historyOf(t, log, "partition/t-rf1-0")
	checkContains(t, byName,
		"offset 94  epoch 3  controller 1  PARTITION_CHANGE_RECORD\n  ~ /topics/byName/t-rf1/0: leader 12 → -1, ",
		`offset 151  epoch 4  controller 2`,
		`recovery "RECOVERED" → "RECOVERING"`,
		`"before":12,"after":-1`,
	)
	const wantChanges = 6
	if got := strings.Count(byName, "epoch 4  controller 2"); got != wantChanges {
		t.Errorf("got %d changes in epoch 4, want %d:\n%s", got, wantChanges, byName)
	}

	const topicID = "D6bSCct0QI-E0leYqk1D1A" // the ID of t-rf1
	byID := historyOf(t, log, "/topics/byId/"+topicID+"/0")
	wantLines := strings.Count(byName, "\n")
	if got := strings.Count(byID, "\n"); got != wantLines {
		t.Errorf("the history by topic ID has %d lines, want %d as by name:\n%s", got, wantLines, byID)
	}
}

func TestHistoryOfEachKindOfObject(t *testing.T) {
	quorum := realLog(t, "quorum-3c2b", "controller1")
	combined := realLog(t, "combined-1node", "node1")
	dynamic := realLog(t, "dynamic-standalone", "controller1")

	tests := []struct {
		log  *metalog.Log
		path string
		want string
	}{
		{log: quorum, path: "broker/12", want: "- /brokers/12: "},
		{
			log:  quorum,
			path: "/image/cluster/brokers/11",
			want: `~ /brokers/11: state "up" → "shutting-down", inControlledShutdown false → true`,
		},
		{log: quorum, path: "quorum", want: "~ /quorum: leader 1 → 2, epoch 3 → 4, since 62 → 127"},
		{
			log:  quorum,
			path: "config/topic/t-unclean",
			want: `+ /configs/topic/t-unclean/unclean.leader.election.enable: "true"`,
		},
		{log: quorum, path: "quota/user(alice)", want: "+ /quotas/user(alice)/producer_byte_rate: "},
		{log: quorum, path: "feature/metadata.version", want: "+ /features/metadata.version: 30"},
		{log: quorum, path: "/image/features/finalizedVersions/group.version", want: "+ /features/group.version: 1"},
		{
			log:  combined,
			path: "user/alice",
			want: "+ /users/alice/SCRAM-SHA-512: iterations 8192, salt (redacted), " +
				"storedKey (redacted), serverKey (redacted)",
		},
		{log: combined, path: "user/bob", want: "- /users/bob/SCRAM-SHA-512"},
		{log: combined, path: "acl", want: "+ /acls/"},
		{log: combined, path: "/", want: "+ /topics/byName/"},
		{log: dynamic, path: "voter/2", want: "+ /voters/2: "},
	}
	for _, test := range tests {
		t.Run(test.path, func(t *testing.T) {
			checkContains(t, historyOf(t, test.log, test.path), test.want)
		})
	}
}

func TestHistoryBeginsWithTheSnapshot(t *testing.T) {
	got := historyOf(t, realLog(t, "snapshots", "node1"), "broker/1")
	checkContains(t, got,
		"offset 1421  epoch 1  snapshot 00000000000000001422-0000000001.checkpoint\n"+
			"  this is the state in the snapshot, not a change\n  + /brokers/1",
		`"initial":true`,
	)
}

func TestDeletingATopicRemovesItsConfigsAndPartitions(t *testing.T) {
	const epoch = 1
	topicID := metadata.UUID{1}
	node := lab.NewNode(1).Elect(epoch, 1, 1).
		Append(epoch,
			&metadata.TopicRecord{Name: "a", TopicId: topicID},
			&metadata.PartitionRecord{TopicId: topicID, Replicas: []int32{1}, Isr: []int32{1}, Leader: 1},
			&metadata.ConfigRecord{
				ResourceType: topicResource,
				ResourceName: "a",
				Name:         "retention.ms",
				Value:        metadata.Str("7"),
			},
		).
		Append(epoch, &metadata.RemoveTopicRecord{TopicId: topicID})

	checkContains(t, historyOf(t, node.Log(t), "config/topic/a"),
		"offset 4  epoch 1  controller 1  REMOVE_TOPIC_RECORD\n  - /configs/topic/a/retention.ms: \"7\"\n")
	checkContains(t, historyOf(t, node.Log(t), "topic/a"),
		"- /topics/byName/a/0: leader 1", "- /topics/byName/a/id")
}

func TestSecretsAreRedactedByDefault(t *testing.T) {
	const epoch = 1
	setPassword := func(password string) metadata.Record {
		return &metadata.ConfigRecord{
			ResourceType: brokerResource,
			Name:         "ssl.key.password",
			Value:        metadata.Str(password),
		}
	}
	node := lab.NewNode(1).Elect(epoch, 1, 1).
		Append(epoch, setPassword("hunter1")).
		Append(epoch, setPassword("hunter2"))

	redacted := historyOf(t, node.Log(t), "config/broker")
	checkContains(t, redacted, "(redacted) → (redacted)")
	if strings.Contains(redacted, "hunter") {
		t.Errorf("the history contains a password:\n%s", redacted)
	}

	revealed := writeHistory(t, history.Writer{ShowSecrets: true}, node.Log(t), "config/broker")
	checkContains(t, revealed, `"hunter1" → "hunter2"`)
}

func TestHistoryIncludesConfiguration(t *testing.T) {
	const (
		epoch      = 1
		controller = 1
	)
	set := func(resourceType int8, name, key, value string) *metadata.ConfigRecord {
		record := &metadata.ConfigRecord{ResourceType: resourceType, ResourceName: name, Name: key}
		record.Value.String = value
		record.Value.Valid = true
		return record
	}
	firstID := metadata.UUID{15: 7}
	log := lab.NewNode(controller).Elect(epoch, controller, controller).Append(epoch,
		&metadata.TopicRecord{Name: "orders", TopicId: firstID},
		set(image.TopicConfig, "orders", "retention.ms", "1111"),
		&metadata.PartitionRecord{TopicId: firstID, Replicas: []int32{1}, Isr: []int32{1}, Leader: 1},
		&metadata.TopicRecord{Name: "orders2", TopicId: metadata.UUID{15: 8}},
		set(image.TopicConfig, "orders2", "segment.ms", "2222"),
		&metadata.RemoveTopicRecord{TopicId: firstID},
		&metadata.TopicRecord{Name: "orders", TopicId: metadata.UUID{15: 9}},
		set(image.TopicConfig, "orders", "flush.ms", "3333"),
		&metadata.RegisterBrokerRecord{BrokerId: 1},
		set(image.BrokerConfig, "1", "num.io.threads", "4"),
		set(image.BrokerConfig, "1", "ssl.key.password", "hunter2"),
		set(image.BrokerConfig, "11", "num.network.threads", "5"),
	).Log(t)

	tests := []struct {
		path           string
		want, unwanted []string
	}{
		{
			path:     "orders",
			want:     []string{`retention.ms: "1111"`, "- /configs/topic/orders/retention.ms", "flush.ms"},
			unwanted: []string{"segment.ms"},
		},
		{
			path:     "/topics/byId/" + firstID.String(),
			want:     []string{"+ /configs/topic/orders/retention.ms"},
			unwanted: []string{"segment.ms", "flush.ms"},
		},
		{path: "orders/0", want: []string{"+ /topics/byName/orders/0"}, unwanted: []string{"/configs"}},
		{
			path:     "broker/1",
			want:     []string{"+ /brokers/1", "num.io.threads", "ssl.key.password: (redacted)"},
			unwanted: []string{"num.network.threads", "hunter2"},
		},
	}
	for _, test := range tests {
		t.Run(test.path, func(t *testing.T) {
			got := historyOf(t, log, test.path)
			checkContains(t, got, test.want...)
			for _, unwanted := range test.unwanted {
				if strings.Contains(got, unwanted) {
					t.Errorf("the history contains %q:\n%s", unwanted, got)
				}
			}
		})
	}
}
