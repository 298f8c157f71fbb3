package clusterstate

import (
	"errors"
	"fmt"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// StateBefore returns the state that the records before the offset end produce, together with what
// only the other files of the log know.
func (l *Loader) StateBefore(end int64) (*image.Image, error) {
	img, err := l.replay(end)
	if _, ok := errors.AsType[*metalog.NoBaseError](err); ok {
		return nil, ExplainMissingBase(err, l.env.Suggest) // a later offset would not help
	}
	if unknown, ok := errors.AsType[*metalog.UnknownError](err); ok {
		return nil, fault.AsUsage(err, fmt.Sprintf("specify offset %d (the last record in the oldest usable "+
			"snapshot) or later, or use an older backup", unknown.Before-1))
	}
	if err != nil {
		return nil, err
	}
	l.reportExtensions(img.Extensions)

	// The next replay can continue from the same image, so only a copy may get facts from other files.
	img = new(*img)
	hasElection := img.Leader.Offset >= 0 // an offset is negative if no such record was replayed
	img.Leader = img.LeaderAtOffset(l.quorumState())
	if hasElection {
		return img, nil
	}

	// What formatting wrote precedes offset 0, and is all that describes a node until the first election.
	hasRecords := img.Provenance.Offset >= 0
	isFormatted := end == image.End && l.Damages == 0 && len(img.Features)+len(img.Voters) > 0
	if !hasRecords && !isFormatted {
		return nil, l.noRecordsError(end)
	}

	// Such a state looks like that of an empty cluster, although the node may have lost its records.
	if l.Log != nil && l.Damages == 0 {
		if logEnd, err := l.Log.End(); err == nil && logEnd.Offset == 0 {
			l.HasNoRecords = true
			l.Report("note: the metadata log in %s has no records; showing what the node was formatted with", l.Path)
		}
	}
	return img, nil
}

// noRecordsError explains why the state is empty: the records before the offset end are corrupt or
// do not exist.
func (l *Loader) noRecordsError(end int64) error {
	if l.Damages > 0 {
		return &fault.Error{
			Code: fault.Findings,
			Err:  fmt.Errorf("the metadata log in %s contains no readable records", l.Path),
			Hint: "make sure that the file is a metadata log segment or snapshot, " +
				"and check it with: " + l.env.Suggest("inspect verify", l.Path).String(),
		}
	}
	if end == image.End {
		return fault.AsUsage(fmt.Errorf("the metadata log in %s contains no records", l.Path),
			"pass the log directory of a node that has joined the cluster")
	}
	return fault.AsUsage(
		fmt.Errorf("the metadata log in %s contains no records before the requested offset or time", l.Path),
		"to see which offsets the log covers, run: "+l.env.Suggest("inspect ls", l.Path).String())
}

// replay applies the records before the offset end.
func (l *Loader) replay(end int64) (*image.Image, error) {
	l.Damaged = func(d *metalog.Damage) {
		if !d.Tail { // an incomplete last batch is normal while the node is writing
			l.Damages++
			l.Report("%s [%s]", d.Describe(), d.Kind)
		}
	}
	if l.Log != nil {
		return l.Before(end)
	}

	f, err := l.Target.OpenFile()
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return image.LoadFile(f, end, l.Options)
}

// correctVoters replaces the voters of img, the state at the end of the log, if the newest snapshot has
// the wrong ones. It then counts and reports the fault. It reads the older segments.
func (l *Loader) correctVoters(img *image.Image) error {
	if l.Log == nil {
		return nil // a single file contradicts nothing
	}
	wrong, err := l.Log.FindSnapshotFault(nil)
	if img.CorrectVoters(wrong) {
		l.Damages++
		l.Report("showing the voters in the log, which the node does not use: %s [%s]", wrong.Evidence, wrong.Kind)
	}
	return err
}

// addStaticVoters adds the voters of a static quorum to img, because no VotersRecord lists them.
func (l *Loader) addStaticVoters(img *image.Image, request Request) (err error) {
	file := l.quorumState()

	// The last election can precede the snapshot. The search reads the older segments, which for a
	// running cluster means downloading them.
	lacksElection := len(img.Voters) == 0 && len(img.ElectionVoters) == 0
	if lacksElection && l.Log != nil {
		hasOtherSource := len(img.VoterIDs(file)) > 0
		needsElection := request.ShowsVoters || !hasOtherSource
		if l.Target.IsLeaderLog() {
			// The election of the current leader lists the same voters that the leader reports.
			isReported := hasOtherSource && file.LeaderEpoch == img.Provenance.Epoch
			needsElection = request.ShowsVoters && !isReported
		}
		if needsElection {
			img.ElectionVoters, err = l.Log.LastElectionVoters(img.Provenance.Offset + 1)
		}
	}
	img.AddStaticVoters(img.VoterIDs(file))
	return err
}

// quorumState returns the node's quorum-state file, or nil if there is no readable file.
func (l *Loader) quorumState() *metalog.Quorum {
	if l.Log != nil {
		if q, err := l.Log.Quorum(); err == nil {
			return &q
		}
	}
	return nil
}
