package command_test

import (
	"os"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/kraftctl/kraftctl/internal/testkit/lab"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// imitateDistribution implements "distribution FEATURE". It writes the log directory node1, whose
// log has the feature, a record of an unknown type, and a record that Apache Kafka cannot decode.
func imitateDistribution(ts *testscript.TestScript, _ bool, args []string) {
	if len(args) != 1 {
		ts.Fatalf("usage: distribution FEATURE")
	}
	const epoch = 1
	node := lab.NewNode(1).Elect(epoch, 1, 1).SetQuorumState(epoch, 1, 1).
		Append(epoch, &metadata.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: 21}).
		Append(epoch, &metadata.Unknown{Key: (&metadata.TopicRecord{}).APIKey(), Raw: []byte{0x7f}}).
		Append(epoch, &metadata.FeatureLevelRecord{Name: args[0], FeatureLevel: 2}).
		Append(epoch, &metadata.Unknown{Key: 501, Raw: []byte{0}})
	ts.Check(os.CopyFS(ts.MkAbs("."), node.Files()))
}
