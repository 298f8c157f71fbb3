package export_test

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/export"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/golden"
)

func TestCommandsMatchGoldenFiles(t *testing.T) {
	// The newline in Origin must not end the comment that shows it.
	script, result := exportScript(t, richState(), export.Options{Origin: "dir\nrm -rf /", Tool: "kraftctl 1.0"})
	golden.Check(t, "rich.sh", script)
	losses := sliceutil.Map(result.Losses, export.Loss.String)
	golden.Check(t, "rich.losses", strings.Join(losses, "\n")+"\n")
}

func TestCommandsWithOptionsMatchGoldenFile(t *testing.T) {
	script, _ := exportScript(t, richState(), export.Options{
		Kinds:           []export.Kind{export.KindTopic, export.KindConfig},
		ShowSecrets:     true,
		Bootstrap:       "a:1,b:2",
		CommandConfig:   "my client.properties",
		IncludeInternal: true,
		FactorOnly:      true,
	})
	golden.Check(t, "rich-options.sh", script)
}

// checkLineLength checks that no line of script is longer than maxBytes.
func checkLineLength(t *testing.T, script string, maxBytes int) {
	t.Helper()
	for line := range strings.Lines(script) {
		if len(line) > maxBytes {
			t.Errorf("a line has %d bytes, want at most %d", len(line), maxBytes)
		}
	}
}

func TestCommandsOmitWhatReleaseDoesNotSupport(t *testing.T) {
	s := newState()
	s.addTopic("t", [][]int32{{1}},
		"message.format.version", "3.0",
		"compression.zstd.level", "3",
		"retention.ms", "1",
		"no.such.config", "x",
	)
	s.setConfigs(image.GroupConfig, "g", "consumer.session.timeout.ms", "50000", "streams.num.standby.replicas", "1")
	s.setConfigs(image.ClientMetricsConfig, "m", "interval.ms", "1000")
	s.setConfigs(image.BrokerConfig, "1",
		"log.message.format.version", "3.0",
		"num.io.threads", "9",
		"node.id", "1",
		"plugin.x", "y",
	)
	s.addACL(groupResource, literal, "g", "User:a", "*", opDescribeConfigs, allow)
	s.addACL(transactionalIDResource, literal, "tx", "User:a", "*", opTwoPhaseCommit, allow)

	tests := []struct {
		version    string
		want       []string
		wantAbsent []string
	}{
		{
			version: "3.3",
			want: []string{
				"--config message.format.version=3.0",
				`"compression.zstd.level", because Kafka 3.3 does not support this key`,
				`group "g", because kafka-configs.sh in Kafka 3.3 does not support the resource type`,
			},
			wantAbsent: []string{"DescribeConfigs"},
		},
		{
			version: "3.9",
			want: []string{
				"--config compression.zstd.level=3 --config message.format.version=3.0",
				"--entity-type client-metrics",
				"num.io.threads=9,plugin.x=y",
				`"node.id", because in Kafka 3.9 this key can only be set in server.properties`,
				`"no.such.config", because Kafka 3.9 does not support this key`,
				`ALLOW DESCRIBE_CONFIGS on LITERAL GROUP "g" to "User:a" from "*", ` +
					`because kafka-acls.sh in Kafka 3.9 does not support this operation`,
			},
			wantAbsent: []string{"--entity-type groups"},
		},
		{
			version: "4.0",
			want: []string{
				`"message.format.version", because Kafka 4.0 does not support this key`,
				"--add-config consumer.session.timeout.ms=50000",
				`"streams.num.standby.replicas", because Kafka 4.0`,
				"--operation DescribeConfigs",
				`"log.message.format.version", because Kafka 4.0 does not support this key`,
			},
			wantAbsent: []string{"TwoPhaseCommit"},
		},
		{
			version: "4.4",
			want: []string{
				"consumer.session.timeout.ms=50000,streams.num.standby.replicas=1",
				"--operation TwoPhaseCommit --transactional-id tx",
			},
		},
	}
	for _, test := range tests {
		t.Run(test.version, func(t *testing.T) {
			rel, err := release.Parse(test.version)
			if err != nil {
				t.Fatal(err)
			}
			script, _ := exportScriptFor(t, s, rel)
			checkContains(t, script, test.want...)
			checkOmits(t, script, test.wantAbsent...)
		})
	}
}

func TestTopicsWithInvalidPartitionsAreLost(t *testing.T) {
	s := newState()
	s.addTopicWithPartitions("hole", 0, 2)
	s.addTopicWithPartitions("empty")
	s.addTopic("none", [][]int32{nil})

	script, result := exportScript(t, s, export.Options{})
	checkContains(t, script,
		`topic "hole", because the partition numbers have gaps`,
		`topic "empty", because the partition numbers`,
		`topic "none", because a partition has no replicas`,
	)
	checkCommandCount(t, result, 0)
	if len(result.Losses) < 2 {
		t.Fatalf("losses = %v, want at least 2", result.Losses)
	}
	if got := result.Losses[0]; got.Count != 2 {
		t.Errorf("first loss = %v, want 2 topics with gaps", got)
	}
	if got := result.Losses[1]; got.Count != 1 {
		t.Errorf("second loss = %v, want 1 topic without replicas", got)
	}
}

func TestTopicTooLargeForOneRequestIsReassigned(t *testing.T) {
	// The 10,500 partitions alternate between two brokers.
	s := newState()
	s.addTopic("wide", slices.Repeat([][]int32{{1}, {2}}, 10_500/2))

	script, result := exportScript(t, s, export.Options{})
	checkContains(t, script,
		"--topic wide --partitions 10000 --replication-factor 1\n",
		"--alter --if-exists --topic wide --partitions 10500\n",
		`{"topic":"wide","partition":10499,"replicas":[2]}]}' | kafka-reassign-partitions.sh `+
			`--bootstrap-server "$BOOTSTRAP_SERVER" --reassignment-json-file /dev/stdin --execute `+
			`--additional`,
	)
	const (
		creations     = 2  // of up to 10,000 partitions each
		reassignments = 11 // of up to 1,000 partitions each
	)
	checkCommandCount(t, result, creations+reassignments)
}

func TestTopicWithMixedFactorsIsReassigned(t *testing.T) {
	s := newState()
	s.addTopic("mixed", [][]int32{{1, 2}, {3}, {4, 5, 6}})

	script, result := exportScript(t, s, export.Options{})
	checkContains(t, script,
		"--topic mixed --partitions 3 --replication-factor 1\n",
		`{"version":1,"partitions":[{"topic":"mixed","partition":0,"replicas":[1,2]},`,
	)
	checkCommandCount(t, result, 2) // one creation and one reassignment
}

// An assignment that is too long for one argument is applied by a reassignment.
func TestLongAssignmentBecomesReassignment(t *testing.T) {
	s := newState()
	// With long broker IDs, the assignment is too long although one request could create
	// all partitions.
	s.addTopic("t", slices.Repeat([][]int32{{100_001, 100_002}}, 9_000))

	script, _ := exportScript(t, s, export.Options{})
	checkContains(t, script,
		"--partitions 9000 --replication-factor 2\n",
		`"partition":8999,"replicas":[100001,100002]}]}`,
	)
	checkOmits(t, script, "--replica-assignment")
	const maxArgumentBytes = 128 << 10 // the limit of Linux
	checkLineLength(t, script, maxArgumentBytes)
}

func TestUnsupportedConfigsBecomeComments(t *testing.T) {
	const unknownConfigResource = 64
	s := newState()
	s.setConfigs(image.TopicConfig, "gone", "retention.ms", "1")
	s.setConfigs(image.GroupConfig, "", "consumer.session.timeout.ms", "1")
	s.setConfigs(image.GroupConfig, "a\x00b", "consumer.session.timeout.ms", "1")
	s.setConfigs(image.BrokerConfig, "1", "bad name", "1")
	s.setConfigs(unknownConfigResource, "x", "k", "v")
	s.setConfigs(image.BrokerConfig, "3", "background.threads", "9")

	// This value is too long for an argument, but can still be recreated.
	s.setConfigs(image.BrokerConfig, "2", "long.plugin.value", strings.Repeat("x", 120_000))

	script, result := exportScript(t, s, export.Options{ShowSecrets: true})
	checkContains(t, script,
		`topic "gone", because the topic does not exist`,
		"group default, because kafka-configs.sh has no default for groups",
		`group "a\x00b", because the name cannot be passed on a command line`,
		`configuration "bad name", because kafka-configs.sh accepts only letters`,
		`64 "x", because kafka-configs.sh in Kafka `+release.Newest().String()+
			" does not support the resource type",
		`broker "3", because the broker is not registered`,
		"| kafka-configs.sh --bootstrap-server \"$BOOTSTRAP_SERVER\" --alter --entity-type brokers "+
			"--entity-name 2 --add-config-file /dev/stdin",
	)
	checkOmits(t, script, "\x00", "\r")
	checkCommandCount(t, result, 1)
}

func TestUnsupportedQuotasBecomeComments(t *testing.T) {
	s := newState()
	s.setQuota("producer_byte_rate", 1, "ip", "10.0.0.1", "user", "u")
	s.setQuota("producer_byte_rate", 1, "ip", "10.0.0.1")
	s.setQuota("tea_rate", 1, "user", "u")
	s.setQuota("request_percentage", 1, "planet", "earth")

	script, result := exportScript(t, s, export.Options{})
	checkContains(t, script,
		"an IP address cannot be combined with another entity",
		"does not support this quota for the entity type",
		`"tea_rate" of`,
		"does not support the entity type",
	)
	checkOmits(t, script, "\x00", "\r")
	checkCommandCount(t, result, 0)
}

func TestUnsupportedACLsBecomeComments(t *testing.T) {
	const (
		unknownPattern     = 5
		unknownACLResource = 9
	)
	s := newState()
	s.addACL(topicResource, unknownPattern, "t", "User:a", "*", opRead, allow)
	s.addACL(unknownACLResource, literal, "t", "User:a", "*", opRead, allow)
	s.addACL(topicResource, literal, "t", "nobody", "*", opRead, allow)
	s.addACL(topicResource, literal, " t", "User:a", "*", opRead, allow)
	s.addACL(topicResource, literal, "t", "User:a", "", opRead, allow)
	s.addACL(topicResource, literal, "t", "User:a", "*", opRead, filterAny)
	s.addACL(clusterResource, prefixed, "kafka-", "User:a", "*", opRead, allow)
	s.addACL(topicResource, literal, "t", "User:a", "*", opClusterAction, allow)

	// This ACL can be recreated, because kafka-acls.sh does not trim transactional IDs.
	s.addACL(transactionalIDResource, literal, " tx ", "User:a", "*", opWrite, allow)

	script, result := exportScript(t, s, export.Options{})
	checkContains(t, script,
		"kafka-acls.sh cannot add ACLs with this pattern type",
		"does not support the resource type",
		"a principal in the form type:name",
		"leading and trailing spaces",
		"neither ALLOW nor DENY",
		"the literal name kafka-cluster for",
		"does not support this operation for resource type TOPIC",
		"--operation Write --transactional-id ' tx '",
	)
	checkOmits(t, script, "\x00", "\r")
	checkCommandCount(t, result, 1)
}

func TestManyACLsAreCombinedIntoFewCommands(t *testing.T) {
	s := newState()
	for i := range 3000 {
		s.addACL(topicResource, literal, "topic-"+strconv.Itoa(i), "User:a", "*", opRead, allow)
	}

	script, result := exportScript(t, s, export.Options{})
	const (
		maxCommands  = 8
		maxLineBytes = 32 << 10
	)
	if result.Commands > maxCommands {
		t.Errorf("got %d commands, want at most %d", result.Commands, maxCommands)
	}
	checkLineLength(t, script, maxLineBytes)
}

// millionPartitionState returns a cluster with 10,000 topics of 100 partitions each.
func millionPartitionState() *state {
	s := newState()
	replicas := make([][]int32, 100)
	for i := range replicas {
		leader := int32(i % 50)
		replicas[i] = []int32{leader, leader + 1, leader + 2}
	}
	for i := range 10_000 {
		s.addTopic("topic-"+strconv.Itoa(i), replicas, "retention.ms", "1000")
	}
	return s
}

func BenchmarkMillionPartitions(b *testing.B) {
	s := millionPartitionState()
	opts := export.Options{Kinds: allKinds, Release: release.Newest()}
	for name, write := range writers {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				var out byteCounter
				if err := write(&out, s.Image, opts); err != nil {
					b.Fatal(err)
				}
				b.SetBytes(int64(out))
			}
		})
	}
}

// A byteCounter is a writer that counts and discards bytes.
type byteCounter int64

func (c *byteCounter) Write(p []byte) (int, error) {
	*c += byteCounter(len(p))
	return len(p), nil
}
