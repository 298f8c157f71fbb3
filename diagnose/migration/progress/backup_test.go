package progress_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/inspect/zkmigration"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// Between dual-write and the end of the real migration, topics were only added.
func TestComparisonWithRealBackup(t *testing.T) {
	fsys := migrationCorpus(t)
	dualWriteLogs := openLogs(t, fsys, stage2)
	finalizedLogs := openLogs(t, fsys, stage4)
	const dualWriteLastOffset = 93 // the last offset in the log of stage2
	added := []string{
		"/topics/byName/final-a/0",
		"/topics/byName/final-a/1",
		"/topics/byName/final-a/id",
		"/topics/byName/kraft-broker-a/0",
		"/topics/byName/kraft-broker-a/1",
		"/topics/byName/kraft-broker-a/id",
	}

	t.Run("older backup", func(t *testing.T) {
		compared := examine(t, zkmigration.Input{Logs: finalizedLogs, Backup: dualWriteLogs}).Compared
		assertEqual(t, "compared.Stage", compared.Stage, zkmigration.DualWrite)
		assertEqual(t, "compared.Younger", compared.Younger, false)
		assertEqual(t, "compared.LastOffset", compared.LastOffset, dualWriteLastOffset)
		assertEqual(t, "len(compared.Lost)", len(compared.Lost), 0)
		if got := changedPaths(compared.New); !slices.Equal(got, added) {
			t.Errorf("new paths = %q, want %q", got, added)
		}
	})

	t.Run("newer backup", func(t *testing.T) {
		report := examine(t, zkmigration.Input{Logs: dualWriteLogs, Backup: finalizedLogs})
		assertEqual(t, "Compared.Younger", report.Compared.Younger, true)
		assertEqual(t, "len(Compared.New)", len(report.Compared.New), 0)
		assertEqual(t, "len(Compared.Lost)", len(report.Compared.Lost), len(added))
		assertEqual(t, "Valid()", report.Valid(), false)
	})
}

func changedPaths(changes []tree.Change) []string {
	var paths []string
	for _, change := range changes {
		paths = append(paths, change.Path)
	}
	return paths
}

const scramSHA256 = 1 // the SCRAM mechanism in metadata records

var (
	topicA    = topicID("a")
	quotaUser = []metadata.QuotaEntity{{EntityType: "user", EntityName: metadata.Str("u")}}
)

// losableEntities lists one entity of each kind that a comparison can report as lost.
// All secrets contain "s3cr3t".
var losableEntities = []struct {
	add        metadata.Record // creates the entity
	lose       metadata.Record // removes or changes the entity
	pathPrefix string          // the start of the path under which the loss is reported
}{
	{
		add: &metadata.ConfigRecord{
			ResourceType: image.TopicConfig,
			ResourceName: "a",
			Name:         "retention.ms",
			Value:        metadata.Str("1"),
		},
		lose:       &metadata.ConfigRecord{ResourceType: image.TopicConfig, ResourceName: "a", Name: "retention.ms"},
		pathPrefix: "/configs/topic/a/retention.ms",
	},
	{
		add: &metadata.ConfigRecord{
			ResourceType: image.BrokerConfig,
			ResourceName: "1",
			Name:         "ssl.key.password",
			Value:        metadata.Str("s3cr3t-1"),
		},
		lose: &metadata.ConfigRecord{
			ResourceType: image.BrokerConfig,
			ResourceName: "1",
			Name:         "ssl.key.password",
			Value:        metadata.Str("s3cr3t-2"),
		},
		pathPrefix: "/configs/broker/1/ssl.key.password",
	},
	{
		add:        &metadata.ClientQuotaRecord{Entity: quotaUser, Key: "producer_byte_rate", Value: 1},
		lose:       &metadata.ClientQuotaRecord{Entity: quotaUser, Key: "producer_byte_rate", Remove: true},
		pathPrefix: "/quotas/user(u)/producer_byte_rate",
	},
	{
		add:        aclRecord(),
		lose:       &metadata.RemoveAccessControlEntryRecord{Id: metadata.UUID{1}},
		pathPrefix: "/acls/",
	},
	{
		add: &metadata.UserScramCredentialRecord{
			Name:       "u",
			Mechanism:  scramSHA256,
			Salt:       []byte("s3cr3t-salt"),
			StoredKey:  []byte("s3cr3t-key"),
			ServerKey:  []byte("x"),
			Iterations: 4096,
		},
		lose:       &metadata.RemoveUserScramCredentialRecord{Name: "u", Mechanism: scramSHA256},
		pathPrefix: "/users/",
	},
	{
		add:        &metadata.FeatureLevelRecord{Name: "group.version", FeatureLevel: 1},
		lose:       &metadata.FeatureLevelRecord{Name: "group.version"},
		pathPrefix: "/features/group.version",
	},
	{
		add:        &metadata.RegisterBrokerRecord{BrokerId: 5, BrokerEpoch: 7},
		lose:       &metadata.UnregisterBrokerRecord{BrokerId: 5, BrokerEpoch: 7},
		pathPrefix: "/brokers/5",
	},
	{
		add: &metadata.PartitionRecord{
			TopicId:     topicA,
			PartitionId: 1,
			Replicas:    []int32{1},
			Isr:         []int32{1},
			Leader:      1,
		},
		lose: &metadata.PartitionChangeRecord{
			TopicId:     topicA,
			PartitionId: 1,
			Replicas:    []int32{2},
			Isr:         []int32{2},
		},
		pathPrefix: "/topics/byName/a/1",
	},
}

// A fate is what happens to an entity after the backup.
type fate string

const (
	neverExisted fate = "never existed"
	unchanged    fate = "unchanged"
	lost         fate = "lost"
	writtenAgain fate = "written again"
)

// drawFates returns a random fate for each of losableEntities.
func drawFates(t *rapid.T) []fate {
	anyFate := rapid.SampledFrom([]fate{neverExisted, unchanged, lost, writtenAgain})
	count := len(losableEntities)
	return rapid.SliceOfN(anyFate, count, count).Draw(t, "fates")
}

// logAtBackup returns a log with those of losableEntities that existed at the backup.
func logAtBackup(t *testing.T, fates []fate) *logBuilder {
	l := newLog(t).metadataVersion(level40).state(statePostMigration).topic("a", 1)
	for i, entity := range losableEntities {
		if fates[i] != neverExisted {
			l.add(entity.add)
		}
	}
	return l
}

// For any combination of entities, exactly the lost ones are listed, with secrets masked.
func TestComparisonListsExactlyTheLosses(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		fates := drawFates(rt)
		backup := logAtBackup(t, fates)

		current := backup.clone()
		var wantPrefixes []string
		for i, entity := range losableEntities {
			switch fates[i] {
			case lost:
				current.add(entity.lose)
				wantPrefixes = append(wantPrefixes, entity.pathPrefix)
			case writtenAgain:
				current.add(entity.add)
			case neverExisted, unchanged:
				// No record is written after the backup.
			}
		}

		compared := examine(t, zkmigration.Input{Logs: current.logs(), Backup: backup.logs()}).Compared
		got := changedPaths(compared.Lost)
		slices.Sort(got)
		slices.Sort(wantPrefixes)
		if !slices.EqualFunc(got, wantPrefixes, strings.HasPrefix) {
			rt.Fatalf("lost paths = %q, want paths that start with %q", got, wantPrefixes)
		}
		if len(compared.New) != 0 {
			rt.Fatalf("new paths = %q, want none", changedPaths(compared.New))
		}
		if dump := fmt.Sprintf("%+v", compared); strings.Contains(dump, "s3cr3t") {
			rt.Fatalf("the comparison reveals a secret: %s", dump)
		}
	})
}

func TestComparisonOfLogWithItself(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		logs := logAtBackup(t, drawFates(rt)).logs()
		compared := examine(t, zkmigration.Input{Logs: logs, Backup: logs}).Compared
		if differences := len(compared.Lost) + len(compared.New) + compared.Usual; differences != 0 {
			rt.Fatalf("comparison = %+v, want no differences", compared)
		}
	})
}

func TestRecreatedTopicIsALoss(t *testing.T) {
	l := newLog(t).metadataVersion(level39).state(statePostMigration).topic("a", 1)
	backup := l.logs()
	newID := metadata.UUID{9}
	l.add(
		&metadata.RemoveTopicRecord{TopicId: topicA},
		&metadata.TopicRecord{Name: "a", TopicId: newID},
		partitionRecord(newID, 1),
	)

	compared := examine(t, zkmigration.Input{Logs: l.logs(), Backup: backup}).Compared
	want := []string{"/topics/byName/a/0", "/topics/byName/a/id"}
	if got := changedPaths(compared.Lost); !slices.Equal(got, want) {
		t.Errorf("lost paths = %q, want %q", got, want)
	}
}
