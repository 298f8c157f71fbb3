package kafka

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
	// node's snapshot.
	IsConfirmed bool
	// HasOtherRecord is true if the leader has another record than the node at the same offset and
	// epoch. That is impossible within one history (KIP-595).
	HasOtherRecord bool
	// DivergesAt is the offset from which the leader's log lacks the epoch of the snapshot. It is nil
	// if the leader has that epoch, has not reached it, or no longer has that part of its log.
	DivergesAt *int64

	// LastKept is the leader's record after which the node would have to truncate its log. It is nil unless the
	// node's last records are from before the leader's epoch, the leader lacks them, and nothing contradicts
	// the node's snapshot. It proves nothing unless the node has the same record.
	LastKept *image.Provenance
}

// ProbeHistory asks the quorum leader about the last record of a node's log, and about the epoch of the
// node's newest snapshot, whose offset is 0 if there is none. The leader sends only a few batches from
// that record onward, or from [HistoryProbe.LastKept].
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
	if err != nil || probe.DivergesAt != nil {
		return probe, nil //nolint:nilerr // the probe confirms nothing
	}
	probe.IsConfirmed = match == recordMatches

	// A leader cannot lack records of its own epoch, unless it has reused that epoch.
	if match == recordAbsent && last.Epoch < l.epoch {
		probe.LastKept = l.findLastKept(ctx, last)
	}
	return probe, nil
}

// findLastKept returns [HistoryProbe.LastKept] for a log that ends with last, or nil if a request fails.
func (l *leader) findLastKept(ctx context.Context, last image.Provenance) *image.Provenance {
	if last.Offset < 0 {
		return nil
	}
	common, err := l.findEpochEnd(ctx, last.Epoch)
	if err != nil || common.EndOffset <= 0 || common.EndOffset > last.Offset {
		return nil
	}
	batch, found, err := l.fetchBatchAt(ctx, common.EndOffset-1)
	if err != nil || !found {
		return nil
	}
	return &image.Provenance{Offset: common.EndOffset - 1, Epoch: batch.LeaderEpoch, Timestamp: batch.MaxTimestamp}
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
	batch, found, err := l.fetchBatchAt(ctx, want.Offset)

	switch {
	case !found || batch.LeaderEpoch != want.Epoch:
		return recordAbsent, err
	case batch.MaxTimestamp != want.Timestamp:
		return recordDiffers, nil
	default:
		return recordMatches, nil
	}
}

// fetchBatchAt returns the header of the batch that contains offset. found is false if the leader's log ends
// before the offset or starts after it, if the batch is corrupt, and after an error.
func (l *leader) fetchBatchAt(ctx context.Context, offset int64) (batch record.Batch, found bool, err error) {
	resp, err := l.fetchOnce(ctx, logPosition{offset: offset, epoch: l.epoch})
	if err != nil {
		return record.Batch{}, false, err
	}
	validSize, _, _ := validateBatches(resp.RecordBatches, offset)
	if validSize == 0 {
		return record.Batch{}, false, nil
	}
	batch, err = record.ParseHeader(resp.RecordBatches[:validSize])
	return batch, err == nil, err
}

// epochEnd is an epoch and the offset at which it ends. That offset is negative if it is unknown.
type epochEnd = kmsg.FetchResponseTopicPartitionDivergingEpoch

// findEpochEnd returns the latest of the leader's epochs that does not exceed limit. The response to a
// fetch past the end has it, unless the leader no longer has that part of its log (KIP-595).
func (l *leader) findEpochEnd(ctx context.Context, limit int32) (epochEnd, error) {
	resp, err := l.fetchOnce(ctx, logPosition{offset: offsetPastEnd, epoch: limit})
	if err != nil {
		return epochEnd{}, err
	}
	return resp.DivergingEpoch, nil
}

// findDivergence returns [HistoryProbe.DivergesAt] for a snapshot.
func (l *leader) findDivergence(ctx context.Context, snapshot metalog.Name) (*int64, error) {
	common, err := l.findEpochEnd(ctx, snapshot.Epoch)
	if err != nil {
		return nil, err
	}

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
