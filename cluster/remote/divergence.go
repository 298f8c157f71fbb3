package remote

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// A HistoryProbe is the quorum leader's answer about the metadata log of another node.
type HistoryProbe struct {
	LeaderID    int32
	LeaderEpoch int32

	// IsConfirmed is true if the leader has the node's last record, and nothing contradicts the
	// node's snapshot. Otherwise, only the leader's whole log can tell whether the histories differ.
	IsConfirmed bool
	// HasOtherRecord is true if the leader has another record than the node at the same offset and
	// epoch. That is impossible within one history (KIP-595).
	HasOtherRecord bool
	// DivergesAt is the offset from which the leader's log lacks the epoch of the snapshot. It is nil
	// if the leader has that epoch, has not reached it, or no longer has that part of its log.
	DivergesAt *int64
}

// ProbeHistory asks the quorum leader about the last record of a node's log, and about the epoch of the
// node's newest snapshot, whose offset is 0 if there is none. The leader sends only a few batches from
// that record onward.
//
// ProbeHistory fails only if it finds no leader: at once if the controllers have none, and after limit if
// they do not respond. The limit does not apply to a leader that has answered. If a request to that leader
// fails, the probe confirms nothing.
func (c *Cluster) ProbeHistory(
	ctx context.Context, last image.Provenance, snapshot metalog.Name, limit time.Duration,
) (HistoryProbe, error) {
	l := leader{cluster: c}
	if err := l.discoverPromptly(ctx, limit); err != nil {
		return HistoryProbe{}, err
	}
	probe := HistoryProbe{LeaderID: l.id, LeaderEpoch: l.epoch}

	// Either the leader has lost its log, or it has been replaced and has not noticed yet. It would
	// reject a request with the epoch of the snapshot.
	if l.epoch < snapshot.Epoch {
		return probe, nil
	}

	match, err := l.matchRecord(ctx, last)

	// Kafka keeps a snapshot when it truncates the log, so the two can be from different histories.
	if err == nil && snapshot.Offset > 0 {
		probe.DivergesAt, err = l.findDivergence(ctx, snapshot)
	}

	probe.HasOtherRecord = match == recordDiffers
	probe.IsConfirmed = err == nil && match == recordMatches && probe.DivergesAt == nil
	return probe, nil
}

// A recordMatch is how the leader's log relates to a record of another node.
type recordMatch int

const (
	recordAbsent  recordMatch = iota // the leader has no valid record with that offset and epoch
	recordDiffers                    // the leader's record with that offset and epoch has another timestamp
	recordMatches
)

// matchRecord compares a record of another node with the leader's. A quorum that has started again from
// empty disks reuses epochs and offsets, so only the timestamp tells the two histories apart.
func (l *leader) matchRecord(ctx context.Context, want image.Provenance) (recordMatch, error) {
	if want.Offset < 0 || want.Timestamp < 0 {
		return recordAbsent, nil
	}
	resp, err := l.fetchOnce(ctx, logPosition{offset: want.Offset, epoch: l.epoch})
	if err != nil {
		return recordAbsent, err
	}

	// The response has no records if the leader's log ends before the offset, or starts after it.
	validSize, _, _ := validateBatches(resp.RecordBatches, want.Offset)
	if validSize == 0 {
		return recordAbsent, nil
	}
	batch, err := record.ParseHeader(resp.RecordBatches[:validSize])
	if err != nil {
		return recordAbsent, err
	}

	switch {
	case batch.LeaderEpoch != want.Epoch:
		return recordAbsent, nil
	case batch.MaxTimestamp != want.Timestamp:
		return recordDiffers, nil
	default:
		return recordMatches, nil
	}
}

// findDivergence returns [HistoryProbe.DivergesAt] for a snapshot.
func (l *leader) findDivergence(ctx context.Context, snapshot metalog.Name) (*int64, error) {
	// The response to a fetch past the end has the latest of the leader's epochs that does not exceed
	// the requested one, and the offset at which that epoch ends (KIP-595).
	resp, err := l.fetchOnce(ctx, logPosition{offset: offsetPastEnd, epoch: snapshot.Epoch})
	if err != nil {
		return nil, err
	}

	common := resp.DivergingEpoch
	isRetained := common.EndOffset >= 0
	if isRetained && (common.Epoch != snapshot.Epoch || common.EndOffset < snapshot.Offset) {
		return new(min(common.EndOffset, snapshot.Offset-1)), nil
	}
	return nil, nil //nolint:nilnil // nil means that the logs do not diverge
}

// fetchOnce requests a few unvalidated batches from the current leader, and does not retry.
func (l *leader) fetchOnce(ctx context.Context, from logPosition) (*kmsg.FetchResponseTopicPartition, error) {
	resp, _, err := l.cluster.fetchLog(ctx, l.server, l.epoch, from, smallFetchBytes)
	if err != nil {
		return nil, err
	}
	return resp, l.checkResponse(resp, from.offset)
}
