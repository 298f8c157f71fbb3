package command_test

import (
	"os"
	"strings"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/kraftctl/kraftctl/internal/testkit/lab"
	"github.com/kraftctl/kraftctl/kraft/metadata"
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
