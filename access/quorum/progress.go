// This file determines whether a quorum works. A leader in a response does not prove that: a leader
// that has lost its majority answers for a few more seconds, and one whose controller thread hangs
// answers indefinitely.

package quorum

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/text"
)

// An idle active controller commits a no-op record every 500 ms (metadata.max.idle.interval.ms), and
// a running replica fetches as often.
const (
	// StallTime is the time after which an offset that does not grow counts as frozen.
	StallTime = 2 * time.Second

	// maxIdleTime is how long an offset normally stays the same.
	maxIdleTime = 550 * time.Millisecond

	// missedFetchesMillis is the age of a last fetch that shows that a voter has missed several.
	missedFetchesMillis = 1500
)

// NextPause returns the pause before the next read of an offset that has not grown during waited.
func NextPause(waited time.Duration) time.Duration {
	if waited < maxIdleTime {
		return 50 * time.Millisecond
	}
	return 250 * time.Millisecond
}

// ProgressState is the result of watching a quorum. The zero value means that it was not watched.
type ProgressState string

// The states of a quorum that works.
const (
	// Advancing means that the high watermark has grown.
	Advancing ProgressState = "advancing"
	// Idle means that a majority fetches, and that the active controller works but writes no records.
	Idle ProgressState = "idle"
	// Fetching means that a majority fetches, and that the server offers no way to test the controller.
	Fetching ProgressState = "fetching"
)

// The states of a quorum that is not known to work.
const (
	// Loading means that a new leader is replaying the log, which takes a minute with a million
	// partitions. It rejects the requests of brokers and administrators until then.
	Loading ProgressState = "loading"
	// Stalled means that the leader answers, but provably cannot commit records.
	Stalled ProgressState = "stalled"
	// Unproved means that a request has failed before there was evidence for another state.
	Unproved ProgressState = "unproved"
)

// Progress is the evidence for whether a quorum commits records.
type Progress struct {
	State ProgressState `json:"state"`

	// Reason is a clause that describes the observation. It is empty if the quorum works.
	Reason string `json:"reason,omitempty"`

	// SilentVoters are the voters of a stalled quorum that have stopped fetching.
	SilentVoters []int32 `json:"silentVoters,omitempty"`

	// Err is the failed request, if any, that left the state Unproved.
	Err error `json:"-"`
}

// Works reports whether the quorum is known to work.
func (p Progress) Works() bool {
	return p.State == Advancing || p.State == Idle || p.State == Fetching
}

// IsRefuted reports whether the quorum is known not to commit records.
func (p Progress) IsRefuted() bool { return p.State == Loading || p.State == Stalled }

// WatchProgress polls the server from which the recent status first came, until it is clear whether
// the quorum works. For a healthy quorum, that takes at most one no-op interval after first.
func WatchProgress(ctx context.Context, c *kafka.Cluster, first *Status) Progress {
	var controller Progress // the result of testController, once there is one
	last := first

	// Only the pauses count, so that a slow response never looks like a stall.
	for waited := time.Duration(0); ; {
		current, err := queryStatus(ctx, c, first.Answered)
		if err != nil {
			return judgeInterrupted(last, waited, err)
		}
		if current.HighWatermark > first.HighWatermark {
			return Progress{State: Advancing}
		}
		last = current

		// The test is the last resort, because it can leave a line in the leader's server log.
		if controller.State == "" && waited >= maxIdleTime && last.majorityFetchedWithin(waited) {
			if controller = testController(ctx, c, last); controller.Works() || controller.State == Loading {
				return controller
			}
			continue // the leader's silence is evidence only if the server still answers
		}

		switch {
		case controller.State == Stalled, controller.State != "" && waited >= StallTime:
			return controller
		case waited >= StallTime:
			return stalledWithoutMajority(last, waited)
		}

		pause := NextPause(waited)
		select {
		case <-ctx.Done():
			return judgeInterrupted(last, waited, ctx.Err())
		case <-time.After(pause):
			waited += pause
		}
	}
}

// majorityFetchedWithin reports whether a majority of the voters has confirmed the leader's log
// within the given time.
func (s *Status) majorityFetchedWithin(period time.Duration) bool {
	count := 0
	for _, voter := range s.Voters {
		hasFetched := voter.FetchedAgo <= period.Milliseconds()
		if voter.FetchedAgo < 0 {
			hasFetched = voter.Lag == 0 // without a usable time, only the offset is left
		}
		if hasFetched && voter.IsCaughtUp() {
			count++
		}
	}
	return count >= majority.Of(len(s.Voters))
}

// silentVoters returns the voters that have missed several fetches. The high watermark in s has not
// grown during waited.
func (s *Status) silentVoters(waited time.Duration) []int32 {
	var silent []int32
	for _, voter := range s.Voters {
		ignoresRecords := voter.FetchedAgo < 0 && voter.Lag > 0 && waited.Milliseconds() > missedFetchesMillis
		if ignoresRecords || voter.HasStopped() || voter.FetchedAgo > missedFetchesMillis {
			silent = append(silent, voter.ID)
		}
	}
	return silent
}

// stalledWithoutMajority returns the progress of a quorum whose leader lacks a majority in last.
func stalledWithoutMajority(last *Status, waited time.Duration) Progress {
	return Progress{
		State: Stalled,
		Reason: fmt.Sprintf("the quorum leader (node %d) cannot commit records without a majority of the voters",
			last.LeaderID),
		SilentVoters: last.silentVoters(waited),
	}
}

// judgeInterrupted returns the progress of a quorum whose watch err has ended after the answer last.
func judgeInterrupted(last *Status, waited time.Duration, err error) Progress {
	// A leader without a majority resigns. A new leader has simply not heard from the voters yet.
	remaining := len(last.Voters) - len(last.silentVoters(waited))
	if last.HighWatermark >= 0 && remaining < majority.Of(len(last.Voters)) {
		return stalledWithoutMajority(last, waited)
	}

	if _, hasResigned := errors.AsType[*notLeaderError](err); hasResigned {
		return Progress{
			State:  Unproved,
			Reason: fmt.Sprintf("the quorum leader (node %d) has just resigned", last.LeaderID),
		}
	}
	return Progress{State: Unproved, Reason: err.Error(), Err: err}
}

// testController finds out why a leader whose voters fetch writes no records. Either no-op records are
// turned off, or the controller thread is loading or hangs. The requests must pass that thread.
func testController(ctx context.Context, c *kafka.Cluster, s *Status) Progress {
	versions, err := c.Versions(ctx, s.Answered)
	if err != nil {
		return Progress{State: Unproved, Reason: err.Error(), Err: err}
	}

	// Only controllers accept heartbeats. A broker forwards the other request.
	progress := Progress{State: Fetching}
	if isController, _ := c.Supports(ctx, s.Answered, kmsg.BrokerHeartbeat); isController {
		progress, err = sendHeartbeat(ctx, c, s)
	} else if canList, _ := c.Supports(ctx, s.Answered, kmsg.ListPartitionReassignments); canList &&
		hasLoadedMetadata(versions) {
		progress, err = listReassignments(ctx, c, s)
	}

	switch {
	case err == nil:
		return progress
	case kafka.IsLate(err) || kafka.IsClientError(err) || kafka.IsClosedByServer(err) || kafka.IsUnreachable(err):
		return Progress{State: Unproved, Reason: err.Error(), Err: err}
	default:
		return Progress{
			State:  Stalled,
			Reason: fmt.Sprintf("the quorum leader (node %d) neither commits records nor handles requests", s.LeaderID),
		}
	}
}

// sendHeartbeat tests the leader with a heartbeat for a broker that does not exist. An active
// controller rejects it too, but with another error than NOT_CONTROLLER.
func sendHeartbeat(ctx context.Context, c *kafka.Cluster, s *Status) (Progress, error) {
	const (
		nonexistentBroker = math.MaxInt32
		noBrokerEpoch     = -1
		idleIntervalKey   = "metadata.max.idle.interval.ms"
	)
	req := kmsg.NewPtrBrokerHeartbeatRequest()
	req.BrokerID = nonexistentBroker
	req.BrokerEpoch = noBrokerEpoch
	resp, err := req.RequestWith(ctx, c.At(s.Answered))
	if err != nil {
		return Progress{}, err
	}

	switch resp.ErrorCode {
	case kerr.NotController.Code:
		reason := fmt.Sprintf("the quorum leader (node %d) is still loading metadata, so brokers cannot register yet",
			s.LeaderID)
		return Progress{State: Loading, Reason: reason}, nil
	case kerr.ClusterAuthorizationFailed.Code:
		configs, _ := c.BrokerConfigs(ctx, s.Answered, []int32{s.LeaderID}, idleIntervalKey) // nil after an error
		if interval := configs[idleIntervalKey].Value; interval != nil && *interval == "0" {
			return Progress{State: Idle}, nil
		}
		reason := fmt.Sprintf("the quorum leader (node %d) has not committed a record for %s, and may still be "+
			"loading metadata", s.LeaderID, StallTime)
		return Progress{State: Unproved, Reason: reason}, nil
	default:
		return Progress{State: Idle}, nil
	}
}

// listReassignments tests the leader through a broker. Like DescribeQuorum, the request needs the
// Describe permission on the cluster.
func listReassignments(ctx context.Context, c *kafka.Cluster, s *Status) (Progress, error) {
	resp, err := kmsg.NewPtrListPartitionReassignmentsRequest().RequestWith(ctx, c.At(s.Answered))
	switch {
	case err != nil:
		return Progress{}, err
	case resp.ErrorCode == kerr.RequestTimedOut.Code:
		return Progress{}, kerr.RequestTimedOut
	case resp.ErrorCode != 0:
		return Progress{State: Fetching}, nil
	default:
		return Progress{State: Idle}, nil
	}
}

// stalledFinding describes a quorum whose progress is [Stalled].
func stalledFinding(s *Status, progress Progress, place finding.Place) finding.Finding {
	f := ruleStalled.At(place, "%s", progress.Reason).
		WithEvidence(fmt.Sprintf("the high watermark did not advance from offset %d", s.HighWatermark))
	if silent := progress.SilentVoters; len(silent) > 0 {
		f = f.WithEvidence("the quorum leader no longer hears from " + text.Nodes("voter", silent))
	}
	return f
}
