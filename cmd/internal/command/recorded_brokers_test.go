package command_test

import (
	"math"
	"net"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// serveRecordedBroker answers on listener for any broker in a recorded metadata log. The log has the
// addresses of the real brokers, so a command reaches the listener only with --resolve.
func serveRecordedBroker(listener net.Listener, clusterID string) {
	server := simulate.Server{
		int16(kmsg.Metadata): kmsg.Request.ResponseKind,
		int16(kmsg.DescribeCluster): func(kmsg.Request) kmsg.Response {
			return &kmsg.DescribeClusterResponse{ClusterID: clusterID}
		},
		int16(kmsg.DescribeConfigs): (&fakeBrokers{
			conditions: []string{"offsets.topic.replication.factor=1"},
		}).describeConfigs,
	}
	server[int16(kmsg.ApiVersions)] = func(kmsg.Request) kmsg.Response {
		resp := new(fakeBrokers).apiVersions(server).(*kmsg.ApiVersionsResponse)
		resp.FinalizedFeaturesEpoch = math.MaxInt32 // the broker has applied every record
		return resp
	}
	server.Serve(listener)
}
