package kafka

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// Versions returns the latest ApiVersions response of server, which is usually that of the
// handshake. It lists the supported requests and features.
func (c *Cluster) Versions(ctx context.Context, server string) (*kmsg.ApiVersionsResponse, error) {
	if c.options.Fresh {
		return c.serverConn(server).freshVersions(ctx)
	}
	return c.serverConn(server).versions(ctx)
}

// Supports reports whether server supports a type of request.
func (c *Cluster) Supports(ctx context.Context, server string, key kmsg.Key) (bool, error) {
	versions, err := c.serverConn(server).versions(ctx) // the requests of a server do not change
	if err != nil {
		return false, err
	}
	return listsRequest(versions, key), nil
}

// listsRequest reports whether an ApiVersions response lists a type of request.
func listsRequest(versions *kmsg.ApiVersionsResponse, key kmsg.Key) bool {
	return slices.ContainsFunc(versions.ApiKeys, func(api kmsg.ApiVersionsResponseApiKey) bool {
		return api.ApiKey == int16(key)
	})
}

// IsBroker reports whether server is a broker listener. Controller listeners do not support
// Metadata requests.
func (c *Cluster) IsBroker(ctx context.Context, server string) (bool, error) {
	return c.Supports(ctx, server, kmsg.Metadata)
}

// DescribeCluster lists the unfenced brokers if server is a broker, and the controllers if it
// is a controller. Listing the controllers requires the Alter permission on the cluster.
func (c *Cluster) DescribeCluster(ctx context.Context, server string) (*kmsg.DescribeClusterResponse, error) {
	const controllerEndpoints = 2

	isBroker, err := c.IsBroker(ctx, server)
	if err != nil {
		return nil, err
	}
	req := kmsg.NewPtrDescribeClusterRequest()
	req.IncludeFencedBrokers = isBroker // so that a session sends one request for RegisteredBrokers too
	operation := "Describe"
	if !isBroker {
		req.EndpointType = controllerEndpoints
		operation = "Alter"
	}

	resp, err := req.RequestWith(ctx, c.At(server))
	if err != nil {
		return nil, err
	}
	unfenced := *resp
	unfenced.Brokers = sliceutil.Reject(resp.Brokers, func(b kmsg.DescribeClusterResponseBroker) bool {
		return b.IsFenced
	})
	return &unfenced, c.ResponseError(server, operation, resp.ErrorCode, resp.ErrorMessage)
}

// DescribeQuorum requests the state of the metadata quorum from the leader, or from a broker,
// which forwards the request. The response has exactly one partition, whose error code the
// caller must check.
func (c *Cluster) DescribeQuorum(ctx context.Context, server string) (*kmsg.DescribeQuorumResponse, error) {
	topic := kmsg.NewDescribeQuorumRequestTopic()
	topic.Topic = metadataTopic
	topic.Partitions = append(topic.Partitions, kmsg.NewDescribeQuorumRequestTopicPartition())
	req := kmsg.NewPtrDescribeQuorumRequest()
	req.Topics = append(req.Topics, topic)

	// A broker is silent both if the quorum has no leader and if the broker itself hangs. A request
	// that it answers on its own tells these cases apart, and must not wait for a second timeout.
	if c.session.isShared {
		test := time.AfterFunc(c.session.patience(handshakeRoundTrips), func() {
			if c.RoleOf(server) == Broker {
				_, _ = c.DescribeCluster(context.Background(), server) // the session keeps the result
			}
		})
		defer test.Stop()
	}

	resp, err := req.RequestWith(ctx, c.At(server))
	if err != nil {
		return nil, err
	}

	if err := c.ResponseError(server, "Describe", resp.ErrorCode, resp.ErrorMessage); err != nil {
		return nil, err
	}
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return nil, fault.New(fault.Failure, "", "%s returned no information about the quorum", server)
	}
	c.noteControllers(resp)
	return resp, nil
}
