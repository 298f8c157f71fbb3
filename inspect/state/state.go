// Package state loads the cluster state that the files of a node show: the result of replaying the
// records, together with what only the other files of the log know.
//
// It reads as much of a corrupt log as it can. Package load predicts what Kafka would load instead.
package state

import (
	"errors"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A Loader loads the state at any offset of a metadata log, or of its first segment or a snapshot.
type Loader struct {
	image.States // Log is nil for a single file

	OpenFile func() (*metalog.File, error) // opens the single file
	OnDamage func(*metalog.Damage)         // is called for each corrupt part, after it was counted

	Damages int // the number of corrupt parts found so far
}

// ErrNoMetadataLog is returned for a broker's log directory that does not hold its metadata log.
var ErrNoMetadataLog = errors.New("a broker's log directory without a metadata log")

// Choose sets l.Log to the most recent of the logs of one or more nodes, by the same rules as inspect
// compare and recover. If there are several, it returns their assessment, even with [ErrNoMetadataLog].
func (l *Loader) Choose(logs []*metalog.Log) (assessment *copies.Assessment, err error) {
	l.Log = logs[0]
	if len(logs) > 1 {
		if assessment, err = copies.AssessLogs(logs); err != nil {
			return nil, err
		}
		l.Log = assessment.Best().Log
	}

	// Every log directory has the bootstrap snapshot, which would look like the state of an empty cluster.
	if l.Log.IsEmpty() && l.Log.LogDir().WasUsedByBroker() {
		return assessment, ErrNoMetadataLog
	}
	return assessment, nil
}

// A Result is the state before some offset.
type Result struct {
	*image.Image

	// IsEmpty is true if the records before the offset are corrupt or do not exist.
	IsEmpty bool
	// IsLogEmpty is true if the state is only what the node was formatted with. It looks like that of
	// an empty cluster, although the node may have lost its records.
	IsLogEmpty bool
}

// Load returns the state that the records before the offset end produce. See [image.States.Before]
// for the errors.
func (l *Loader) Load(end int64) (Result, error) {
	img, err := l.replay(end)
	if err != nil {
		return Result{}, err
	}
	result := Result{Image: img}

	// An offset in the image is negative if no such record was replayed.
	if hasElection := img.Leader.Offset >= 0; hasElection {
		return result, nil
	}

	// What formatting wrote precedes offset 0, and is all that describes a node until the first election.
	hasRecords := img.Provenance.Offset >= 0
	isFormatted := end == image.End && l.Damages == 0 && len(img.Features)+len(img.Voters) > 0
	result.IsEmpty = !hasRecords && !isFormatted
	if result.IsEmpty || l.Log == nil {
		return result, nil
	}
	if l.Damages == 0 {
		logEnd, err := l.Log.End()
		result.IsLogEmpty = err == nil && logEnd.Offset == 0
	}

	// The quorum-state file describes only the present, so it is not used for earlier offsets.
	if end == image.End {
		l.addStoredLeader(img)
	}
	return result, nil
}

// replay applies the records before the offset end.
func (l *Loader) replay(end int64) (*image.Image, error) {
	l.Damaged = func(d *metalog.Damage) {
		if !d.Tail { // an incomplete last batch is normal while the node is writing
			l.Damages++
			l.OnDamage(d)
		}
	}
	if l.Log != nil {
		return l.Before(end)
	}

	f, err := l.OpenFile()
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return image.LoadFile(f, end, l.Options)
}

// addStoredLeader sets the leader of img from the quorum-state file, unless the file names no
// leader or is from an earlier epoch than img.
func (l *Loader) addStoredLeader(img *image.Image) {
	if quorum := l.QuorumState(); quorum.LeaderID >= 0 && quorum.LeaderEpoch >= img.Provenance.Epoch {
		const unknownOffset = -1
		img.Leader = image.Leader{ID: quorum.LeaderID, Epoch: quorum.LeaderEpoch, Offset: unknownOffset}
	}
}

// CorrectVoters replaces the voters of img, the state at the end of the log, if the newest snapshot has
// the wrong ones. It then counts and returns the fault. It reads the older segments.
func (l *Loader) CorrectVoters(img *image.Image) (*metalog.SnapshotFault, error) {
	if l.Log == nil {
		return nil, nil //nolint:nilnil // a single file contradicts nothing
	}
	fault, err := l.Log.FindSnapshotFault(nil)
	if !img.CorrectVoters(fault) {
		return nil, err
	}
	l.Damages++
	return fault, err
}

// AddStaticVoters adds the voters of a static quorum to img, because no record lists them. The IDs
// come from the quorum-state file, and the endpoints from the controllers' registrations.
func (l *Loader) AddStaticVoters(img *image.Image) {
	if len(img.Voters) > 0 {
		return
	}
	for _, id := range l.QuorumState().Voters {
		img.Voters[id] = &image.Voter{ID: id}
		if c := img.Controllers[id]; c != nil {
			img.Voters[id].Endpoints = c.Endpoints
		}
	}
}

// QuorumState returns the node's quorum-state file. If there is no readable file, the result
// has no leader and no voters.
func (l *Loader) QuorumState() metalog.Quorum {
	if l.Log != nil {
		if q, err := l.Log.Quorum(); err == nil {
			return q
		}
	}
	const noLeader = -1
	return metalog.Quorum{LeaderID: noLeader}
}
