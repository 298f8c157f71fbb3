package command_test

import (
	"os"
	"strings"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

// imitateDistribution implements "distribution FEATURE [late]". It writes the log directory node1,
// whose log has the feature, a record of an unknown type, and a record that Apache Kafka cannot
// decode. With "late", all records are valid, and the feature follows 2 MiB of other records.
func imitateDistribution(ts *testscript.TestScript, _ bool, args []string) {
	isLate := len(args) == 2 && args[1] == "late"
	if len(args) != 1 && !isLate {
		ts.Fatalf("usage: distribution FEATURE [late]")
	}

	const epoch = 1
	feature := &metadata.FeatureLevelRecord{Name: args[0], FeatureLevel: 2}
	node := lab.NewNode(1).Elect(epoch, 1, 1).SetQuorumState(epoch, 1, 1).
		Append(epoch, &metadata.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: 21})
	if isLate {
		value := strings.Repeat("a", 20_000)
		filler := &metadata.ConfigRecord{ResourceType: 4, Name: "filler", Value: metadata.Str(value)}
		for node.Size() < 2<<20 {
			node.Append(epoch, filler)
		}
		node.Append(epoch, feature)
	} else {
		node.Append(epoch, &metadata.Unknown{Key: (&metadata.TopicRecord{}).APIKey(), Raw: []byte{0x7f}}).
			Append(epoch, feature).
			Append(epoch, &metadata.Unknown{Key: 501, Raw: []byte{0}})
	}
	ts.Check(os.CopyFS(ts.MkAbs("."), node.Files()))
}

// imitateExtension implements "extension field|type|diskless". It writes the log directory node1,
// whose log ends with that extension, and which lacks the only replica of the topic clicks.
func imitateExtension(ts *testscript.TestScript, _ bool, args []string) {
	setTrue := func(key string, tags ...metadata.Tag) metadata.Record {
		return &metadata.ConfigRecord{
			ResourceType: image.TopicConfig, ResourceName: "clicks", Name: key, Value: metadata.Str("true"),
			UnknownTags: tags,
		}
	}
	extensions := map[string]metadata.Record{
		"field":    setTrue("preallocate", metadata.Tag{Number: 100, Data: []byte{1}}),
		"type":     &metadata.Unknown{Key: 501, Raw: []byte{0}},
		"diskless": setTrue("diskless.enable"),
	}
	if len(args) != 1 || extensions[args[0]] == nil {
		ts.Fatalf("usage: extension field|type|diskless")
	}

	const epoch = 1
	topicID := metadata.UUID{1}
	node := lab.NewNode(1).Elect(epoch, 1, 1).SetQuorumState(epoch, 1, 1).Append(epoch,
		&metadata.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: 14},
		&metadata.RegisterBrokerRecord{BrokerId: 1, BrokerEpoch: 2, Fenced: true},
		&metadata.UnfenceBrokerRecord{Id: 1, Epoch: 2},
		&metadata.TopicRecord{Name: "clicks", TopicId: topicID},
		&metadata.PartitionRecord{TopicId: topicID, Replicas: []int32{1}, Isr: []int32{1}, Leader: 1},
		extensions[args[0]])
	ts.Check(os.CopyFS(ts.MkAbs("."), node.Files()))
}

// imitateFutureKafka implements "future registered|unregistered|record". It writes the log directory
// node1, whose log has feature levels that no known release supports, and which lacks the last
// in-sync replica of the topic clicks. With "record", the log also has a record of an unknown type.
func imitateFutureKafka(ts *testscript.TestScript, _ bool, args []string) {
	if len(args) != 1 {
		ts.Fatalf("usage: future registered|unregistered|record")
	}

	registration := &metadata.RegisterBrokerRecord{BrokerId: 1, BrokerEpoch: 3, Fenced: true}
	if args[0] != "unregistered" {
		registration.Features = []metadata.BrokerFeature{
			{Name: "metadata.version", MinSupportedVersion: 7, MaxSupportedVersion: 99},
			{Name: "future.version", MaxSupportedVersion: 1},
		}
	}

	const epoch = 1
	topicID := metadata.UUID{1}
	node := lab.NewNode(1).Elect(epoch, 1, 1).SetQuorumState(epoch, 1, 1).Append(epoch,
		&metadata.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: 99},
		&metadata.FeatureLevelRecord{Name: "future.version", FeatureLevel: 1},
		registration,
		&metadata.UnfenceBrokerRecord{Id: 1, Epoch: 3},
		&metadata.TopicRecord{Name: "clicks", TopicId: topicID},
		&metadata.PartitionRecord{TopicId: topicID, Replicas: []int32{1, 2}, Isr: []int32{1}, Leader: 1})
	if args[0] == "record" {
		node.Append(epoch, &metadata.Unknown{Key: 501, Raw: []byte{0}})
	}
	ts.Check(os.CopyFS(ts.MkAbs("."), node.Files()))
}
