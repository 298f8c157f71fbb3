package quorum

import (
	"context"
	"math"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/kraft/remote"
)

const (
	// maxIdleTime is how long it can take until the high watermark of an active controller
	// advances. It writes a record every 500 ms (metadata.max.idle.interval.ms).
	maxIdleTime = 700 * time.Millisecond

	// pollInterval is the time between two reads of the high watermark.
	pollInterval = 50 * time.Millisecond
)

// LeaderIsServing reports whether the leader in the recent status s serves requests. A new
// leader first replays the whole log, which takes a minute with a million partitions, and
// rejects the requests of brokers and administrators until then.
//
// If s came through a broker, the leader cannot be tested and counts as serving. If the
// leader is idle and the client may not send it a heartbeat, it counts as not serving.
func LeaderIsServing(ctx context.Context, c *remote.Cluster, s *Status) (bool, error) {
	// Only controllers accept heartbeats.
	isController, err := c.Supports(ctx, s.Answered, kmsg.BrokerHeartbeat)
	if err != nil || !isController {
		return true, err
	}

	advances, err := highWatermarkAdvances(ctx, c, s)
	if err != nil {
		return false, err
	}
	if advances {
		return true, nil
	}

	// A heartbeat is the last resort, because it leaves a line in the leader's server log.
	return handlesHeartbeat(ctx, c, s.Answered)
}

// highWatermarkAdvances reports whether the leader's high watermark moves on from that in s
// within maxIdleTime.
func highWatermarkAdvances(ctx context.Context, c *remote.Cluster, s *Status) (bool, error) {
	const polls = int(maxIdleTime / pollInterval)
	for range polls {
		time.Sleep(pollInterval)
		current, err := queryStatus(ctx, c, s.Answered)
		if err != nil {
			return false, err
		}
		if current.HighWatermark != s.HighWatermark {
			return true, nil
		}
	}
	return false, nil
}

// handlesHeartbeat reports whether the controller at server processes a heartbeat. The
// heartbeat is for a broker that does not exist, so an active controller rejects it too, but
// with another error than NOT_CONTROLLER.
func handlesHeartbeat(ctx context.Context, c *remote.Cluster, server string) (bool, error) {
	const (
		nonexistentBroker = math.MaxInt32
		noBrokerEpoch     = -1
	)
	req := kmsg.NewPtrBrokerHeartbeatRequest()
	req.BrokerID = nonexistentBroker
	req.BrokerEpoch = noBrokerEpoch
	resp, err := req.RequestWith(ctx, c.At(server))
	if err != nil {
		return false, err
	}

	isLoading := resp.ErrorCode == kerr.NotController.Code
	isDenied := resp.ErrorCode == kerr.ClusterAuthorizationFailed.Code
	return !isLoading && !isDenied, nil
}
