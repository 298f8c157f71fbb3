package replicas_test

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/health"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// TestTieredTopicOnBrokerWithoutTiering checks that doctor reports a broker that has tiered
// storage disabled while a topic uses it. The resulting data loss is reproduced by
// conformance/upstream/kafka-broker-without-tiering-deletes-tiered-records.sh.
func TestTieredTopicOnBrokerWithoutTiering(t *testing.T) {
	const broker = `process.roles=broker
node.id=11
listeners=PLAINTEXT://:9092
controller.listener.names=CONTROLLER
controller.quorum.voters=1@c1:9093
`
	tests := []struct {
		name         string
		brokerConfig string
		topicValue   string // of remote.storage.enable
		wantFindings int
	}{
		{name: "enabled for the topic only", brokerConfig: broker, topicValue: "true", wantFindings: 1},
		{name: "disabled for both", brokerConfig: broker, topicValue: "false", wantFindings: 0},
		{
			name:         "enabled for both",
			brokerConfig: broker + "remote.log.storage.system.enable=true\n",
			topicValue:   "true",
			wantFindings: 0,
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			builder := image.NewBuilder(image.Options{})
			builder.Apply(&metalog.Record{Record: &metadata.ConfigRecord{
				ResourceType: image.TopicConfig,
				ResourceName: "orders",
				Name:         "remote.storage.enable",
				Value:        metadata.Str(test.topicValue),
			}})

			options := config.Options{File: "broker.properties", Release: release.Newest()}
			parsed := facts.ParseConfig([]byte(test.brokerConfig), options)
			cluster := &facts.Cluster{
				Version:      facts.Observe(release.Newest()),
				Nodes:        []*facts.Node{{Config: facts.Observe(parsed), Ready: true}},
				LiveMetadata: facts.Observe(&facts.Metadata{Image: builder.Image()}),
			}

			if got := check.Run(cluster, health.Checks()).Findings; len(got) != test.wantFindings {
				t.Errorf("got %d findings, want %d: %+v", len(got), test.wantFindings, got)
			}
		})
	}
}

// TestRemoteMetadataPartitions compares a broker's setting with a topic of 3 partitions.
func TestRemoteMetadataPartitions(t *testing.T) {
	const broker = `process.roles=broker
node.id=11
listeners=PLAINTEXT://:9092
controller.listener.names=CONTROLLER
controller.quorum.voters=1@c1:9093
remote.log.storage.system.enable=true
`
	builder := image.NewBuilder(image.Options{})
	topicID := metadata.UUID{1}
	builder.Apply(&metalog.Record{Record: &metadata.TopicRecord{Name: "__remote_log_metadata", TopicId: topicID}})
	for partition := range int32(3) {
		builder.Apply(&metalog.Record{Record: &metadata.PartitionRecord{TopicId: topicID, PartitionId: partition}})
	}

	tests := map[string]bool{
		"": true,
		"rlmm.config.remote.log.metadata.topic.num.partitions=4": true,
		"rlmm.config.remote.log.metadata.topic.num.partitions=3": false,
		"remote.log.metadata.manager.class.name=com.example.Own": false,
	}
	for setting, want := range tests {
		options := config.Options{File: "broker.properties", Release: release.Newest()}
		parsed := facts.ParseConfig([]byte(broker+setting), options)
		cluster := &facts.Cluster{
			Version:      facts.Observe(release.Newest()),
			Nodes:        []*facts.Node{{Config: facts.Observe(parsed), Ready: true}},
			LiveMetadata: facts.Observe(&facts.Metadata{Image: builder.Image()}),
		}

		findings := check.Run(cluster, health.Checks()).Findings
		got := slices.ContainsFunc(findings, func(f finding.Finding) bool {
			return f.Rule == "tiered-metadata-partitions-differ"
		})
		if got != want {
			t.Errorf("with %q, reported = %t, want %t: %+v", setting, got, want, findings)
		}
	}
}
