package kafka_test

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/kafka"
)

func TestKindOf(t *testing.T) {
	ofZooKeeperMode := []kmsg.Key{kmsg.Metadata, kmsg.LeaderAndISR, kmsg.UpdateMetadata}
	tests := []struct {
		name    string
		keys    []kmsg.Key
		feature string
		want    kafka.ServerKind
	}{
		{"broker", []kmsg.Key{kmsg.Metadata, kmsg.DescribeQuorum}, "", kafka.KRaftNode},
		{"controller", []kmsg.Key{kmsg.Fetch, kmsg.ControlledShutdown}, "", kafka.KRaftNode},
		{"broker behind a proxy", []kmsg.Key{kmsg.Metadata}, "metadata.version", kafka.KRaftNode},
		{"proxy that lists all requests", append(ofZooKeeperMode, kmsg.DescribeQuorum), "", kafka.KRaftNode},
		{"ZooKeeper mode", ofZooKeeperMode, "metadata.version", kafka.ZooKeeperBroker},
		{"other server", []kmsg.Key{kmsg.Metadata, kmsg.Fetch}, "vendor.version", kafka.OtherServer},
	}
	for _, test := range tests {
		versions := &kmsg.ApiVersionsResponse{
			SupportedFeatures: []kmsg.ApiVersionsResponseSupportedFeature{{Name: test.feature}},
		}
		for _, key := range test.keys {
			versions.ApiKeys = append(versions.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: int16(key)})
		}
		if got := kafka.KindOf(versions); got != test.want {
			t.Errorf("%s: KindOf = %d, want %d", test.name, got, test.want)
		}
	}
}
