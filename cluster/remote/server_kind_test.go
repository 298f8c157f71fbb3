package remote_test

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/cluster/remote"
)

func TestKindOf(t *testing.T) {
	ofZooKeeperMode := []kmsg.Key{kmsg.Metadata, kmsg.LeaderAndISR, kmsg.UpdateMetadata}
	tests := []struct {
		name    string
		keys    []kmsg.Key
		feature string
		want    remote.ServerKind
	}{
		{"broker", []kmsg.Key{kmsg.Metadata, kmsg.DescribeQuorum}, "", remote.KRaftNode},
		{"controller", []kmsg.Key{kmsg.Fetch, kmsg.ControlledShutdown}, "", remote.KRaftNode},
		{"broker behind a proxy", []kmsg.Key{kmsg.Metadata}, "metadata.version", remote.KRaftNode},
		{"proxy that lists all requests", append(ofZooKeeperMode, kmsg.DescribeQuorum), "", remote.KRaftNode},
		{"ZooKeeper mode", ofZooKeeperMode, "metadata.version", remote.ZooKeeperBroker},
		{"other server", []kmsg.Key{kmsg.Metadata, kmsg.Fetch}, "vendor.version", remote.OtherServer},
	}
	for _, test := range tests {
		versions := &kmsg.ApiVersionsResponse{
			SupportedFeatures: []kmsg.ApiVersionsResponseSupportedFeature{{Name: test.feature}},
		}
		for _, key := range test.keys {
			versions.ApiKeys = append(versions.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: int16(key)})
		}
		if got := remote.KindOf(versions); got != test.want {
			t.Errorf("%s: KindOf = %d, want %d", test.name, got, test.want)
		}
	}
}
