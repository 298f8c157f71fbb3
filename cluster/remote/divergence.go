package remote

import (
	"context"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A SnapshotProbe is the quorum leader's answer about the snapshot of another node.
type SnapshotProbe struct {
	LeaderID    int32
	LeaderEpoch int32

	// IsLeaderOlder is true if the leader's epoch precedes that of the snapshot. Either the leader
	// has lost its log, or it has been replaced and has not noticed yet.
	IsLeaderOlder bool
	// DivergesAt is the offset from which the leader's log lacks the records of the snapshot. It is
	// nil if the leader has them, if it no longer has that part of its log, or if IsLeaderOlder.
	DivergesAt *int64
}

// MayDiverge reports whether the leader may lack the records of the snapshot.
func (p SnapshotProbe) MayDiverge() bool { return p.IsLeaderOlder || p.DivergesAt != nil }

// ProbeSnapshot asks the quorum leader whether its log has the last record of a snapshot. It
// transfers no records. Unlike [OpenView], it fails at once if there is no leader. For the zero
// snapshot, it only finds the leader.
func (c *Cluster) ProbeSnapshot(ctx context.Context, snapshot metalog.Name) (SnapshotProbe, error) {
	l := leader{cluster: c}
	if _, err := l.discover(ctx); err != nil {
		return SnapshotProbe{}, err
	}
	probe := SnapshotProbe{LeaderID: l.id, LeaderEpoch: l.epoch, IsLeaderOlder: l.epoch < snapshot.Epoch}
	if snapshot.Offset == 0 {
		return probe, nil
	}
	if probe.IsLeaderOlder {
		return probe, nil // The leader would reject the request.
	}

	// The response to a fetch past the end has the latest of the leader's epochs that does not exceed
	// the requested one, and the offset at which that epoch ends (KIP-595).
	from := logPosition{offset: offsetPastEnd, epoch: snapshot.Epoch}
	resp, _, err := c.fetchLog(ctx, l.server, l.epoch, from, smallFetchBytes)
	if err == nil {
		err = l.checkResponse(resp, snapshot.Offset)
	}
	if err != nil {
		return SnapshotProbe{}, err
	}

	common := resp.DivergingEpoch
	isRetained := common.EndOffset >= 0
	if isRetained && (common.Epoch != snapshot.Epoch || common.EndOffset < snapshot.Offset) {
		probe.DivergesAt = new(min(common.EndOffset, snapshot.Offset-1))
	}
	return probe, nil
}
