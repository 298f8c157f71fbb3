package quorum

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/fault"
)

// UnregisterController deletes the registration of a controller that is no longer a voter.
// It requires Kafka 4.4. A controller that is still running registers again immediately.
//
// Removing the leader from the voters causes an election, so UnregisterController retries
// until another controller is active or ctx is done.
func UnregisterController(ctx context.Context, c *kafka.Cluster, id int32) error {
	gaveUp, err := retryUntilDone(ctx, func() (bool, error) { return tryUnregister(ctx, c, id) })
	if gaveUp {
		return fmt.Errorf("timed out waiting for an active controller: %w", err)
	}
	return err
}

// tryUnregister sends one request to the current leader. retry reports whether the request
// failed only because the leadership is changing.
func tryUnregister(ctx context.Context, c *kafka.Cluster, id int32) (retry bool, err error) {
	status, err := Describe(ctx, c, c.Servers()...)
	if err != nil {
		// No leader responds during an election, but waiting cannot fix a usage error.
		return fault.KindOf(err) != fault.Usage, err
	}

	// Kafka refuses to unregister the active controller. A removed leader resigns shortly.
	if status.LeaderID == id {
		return true, fmt.Errorf("controller %d is still the leader", id)
	}

	req := kmsg.NewPtrUnregisterControllerRequest()
	req.ControllerID = id
	supported, err := c.Supports(ctx, status.Answered, kmsg.Key(req.Key()))
	if err != nil {
		return true, err
	}
	if !supported {
		return false, fmt.Errorf(
			"%s does not support unregistering controllers; upgrade the cluster to Kafka 4.4 or later",
			status.Answered)
	}

	resp, err := req.RequestWith(ctx, c.At(status.Answered))
	if err != nil {
		return false, err
	}
	err = c.ResponseError(status.Answered, "Alter", resp.ErrorCode, resp.ErrorMessage)
	leaderIsChanging := errors.Is(err, kerr.NotController) || errors.Is(err, kerr.RequestTimedOut)
	return leaderIsChanging, err
}
