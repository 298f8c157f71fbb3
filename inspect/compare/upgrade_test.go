package compare_test

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/compare"
	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

// The comparison of two nodes, and that of a snapshot with its own log, must both allow for what
// Kafka 4 leaves out of a snapshot, and for nothing else.
func TestCompareAndReplayAgreeOnSnapshotsOfKafka4(t *testing.T) {
	type records = []metadata.Record
	setting := func(resourceType int8, key, value string) metadata.Record {
		const name = "1" // of the topic and of the broker
		return &metadata.ConfigRecord{
			ResourceType: resourceType, ResourceName: name, Name: key, Value: metadata.Str(value),
		}
	}
	var (
		topic       = &metadata.TopicRecord{Name: "1", TopicId: metadata.UUID{1}}
		notMigrated = &metadata.ZkMigrationStateRecord{}
		migrated    = &metadata.ZkMigrationStateRecord{ZkMigrationState: image.StatePostMigration}
		retention   = setting(image.TopicConfig, "retention.ms", "1000")
		format      = setting(image.TopicConfig, "message.format.version", "3.0")
		conversion  = setting(image.TopicConfig, "message.downconversion.enable", "false")
		difference  = setting(image.TopicConfig, "message.timestamp.difference.max.ms", "1000")
	)

	tests := []struct {
		name     string
		log      records
		snapshot records
		want     []string // the paths that differ
	}{
		{name: "no migration state", log: records{notMigrated}},
		{name: "no state of a finished migration", log: records{migrated}},
		{name: "only removed settings", log: records{notMigrated, format, conversion, difference}},
		{
			name:     "removed settings next to another",
			log:      records{notMigrated, format, retention, conversion},
			snapshot: records{retention},
		},
		{
			name: "level of kraft.version in a static quorum",
			log:  records{&metadata.FeatureLevelRecord{Name: "kraft.version", FeatureLevel: 1}},
		},
		{
			name: "level of another feature",
			log:  records{&metadata.FeatureLevelRecord{Name: "group.version", FeatureLevel: 1}},
			want: []string{"/features/group.version"},
		},
		{
			name: "setting of a topic that does not exist",
			snapshot: records{&metadata.ConfigRecord{
				ResourceType: image.TopicConfig, ResourceName: "gone", Name: "retention.ms", Value: metadata.Str("1"),
			}},
		},
		{
			name:     "setting that the topic never had",
			snapshot: records{retention},
			want:     []string{"/configs/topic/1/retention.ms"},
		},
		{name: "removed setting is kept", log: records{notMigrated, format}, snapshot: records{format}},
		{
			name:     "other migration state",
			log:      records{migrated},
			snapshot: records{notMigrated},
			want:     []string{"/migration"},
		},
		{
			name:     "removed setting has another value",
			log:      records{notMigrated, format},
			snapshot: records{setting(image.TopicConfig, "message.format.version", "2.8")},
			want:     []string{"/configs/topic/1/message.format.version"},
		},
		{
			name:     "snapshot of Kafka 3 lacks a setting that Kafka 3 uses",
			log:      records{notMigrated, format},
			snapshot: records{notMigrated},
			want:     []string{"/configs/topic/1/message.format.version"},
		},
		{
			name: "current setting is lost",
			log:  records{notMigrated, format, retention},
			want: []string{"/configs/topic/1/retention.ms"},
		},
		{
			name: "setting is newer than the node",
			log:  records{setting(image.TopicConfig, "max.decompressed.message.bytes", "1000")},
			want: []string{"/configs/topic/1/max.decompressed.message.bytes"},
		},
		{
			name: "setting is newer than kraftctl",
			log:  records{setting(image.TopicConfig, "future.ms", "1000")},
			want: []string{"/configs/topic/1/future.ms"},
		},
		{
			name: "setting of a broker is lost",
			log:  records{setting(image.BrokerConfig, "message.format.version", "3.0")},
			want: []string{"/configs/broker/1/message.format.version"},
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			const epoch = 1
			logged := append(records{topic}, test.log...)
			snapshotEnd := int64(1 + len(logged)) // after the LeaderChange record and logged
			old := lab.NewNode(1).Elect(epoch, 1, 1, 2).Append(epoch, logged...).Append(epoch, &metadata.NoOpRecord{})
			upgraded := old.Clone(2).SnapshotOf(append(records{topic}, test.snapshot...), snapshotEnd, epoch)

			check := func(command string, changes []tree.Change) {
				t.Helper()
				got := sliceutil.Map(changes, func(c tree.Change) string { return c.Path })
				if !slices.Equal(got, test.want) {
					t.Errorf("%s: got differences %v, want %v", command, got, test.want)
				}
			}

			replayed := verify.NewReport()
			replayed.Replay(upgraded.Log(t))
			snapshot := replayed.Replays[0].Snapshots[0]
			if !snapshot.Compared {
				t.Error("the replay did not compare the snapshot")
			}
			check("verify", snapshot.Changes)

			// The longest log is the reference, and either node can have it.
			for _, reference := range []*lab.Node{old, upgraded} {
				for size := max(old.Size(), upgraded.Size()); reference.Size() <= size; {
					reference.Append(epoch, &metadata.NoOpRecord{})
				}
				report := compareLogs(t, compare.Options{}, old.Log(t), upgraded.Log(t))
				assertAgreement(t, report, len(test.want) == 0)
				if len(test.want) > 0 && len(report.States) == 0 {
					t.Errorf("compare with reference %s: got no differences, want %v", report.Reference, test.want)
				}
				for _, state := range report.States {
					check("compare with reference "+report.Reference, state.Changes)
				}
			}
		})
	}
}
