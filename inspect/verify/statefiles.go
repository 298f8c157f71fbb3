package verify

import (
	"errors"
	"io/fs"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/datadir"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/metaprops"
)

// stateFileChecks holds the check for each kind of state file: the small files that Kafka
// keeps next to the segments and snapshots. A check returns an error if it cannot parse
// data, and adds any other problem to f.
var stateFileChecks = map[metalog.Kind]func(v *verifier, f *File, data []byte) error{
	metalog.ProducerState:     (*verifier).checkProducerState,
	metalog.EpochCheckpoint:   (*verifier).checkEpochCheckpoint,
	metalog.QuorumState:       (*verifier).checkQuorumState,
	metalog.PartitionMetadata: (*verifier).checkPartitionMetadata,
	metalog.MetaProperties:    (*verifier).checkMetaProperties,
}

// isStateFile reports whether checkStateFile can verify files of the given kind.
func isStateFile(kind metalog.Kind) bool { return stateFileChecks[kind] != nil }

// checkStateFile verifies the state file with the given base name, if it exists.
func (v *verifier) checkStateFile(base string, kind metalog.Kind) {
	data, err := v.log.ReadFile(base)
	if errors.Is(err, fs.ErrNotExist) {
		return
	}

	f := v.addFile(newFile(v.log.Path(base), kind, int64(len(data))))
	f.ReadErr = err
	if err == nil {
		err = stateFileChecks[kind](v, f, data)
	}
	if err != nil {
		f.addProblem(Unreadable, "%v", err)
	}
}

// checkMetaProperties checks the node, directory and cluster IDs in meta.properties.
func (*verifier) checkMetaProperties(f *File, data []byte) error {
	p, err := metaprops.Parse(data)
	if err != nil {
		return err
	}

	if p.EncodingFault != "" {
		f.addNote("%s", p.EncodingFault)
	}
	if p.NoNodeID {
		f.addProblem(BadIdentity, "meta.properties does not contain a node ID")
	}
	if p.DirectoryID != nil && p.DirectoryID.ReservedDirectory() {
		f.addProblem(BadIdentity, "directory.id %s is a reserved value and cannot identify a log directory",
			p.DirectoryID)
	}
	if p.NoClusterID {
		return nil
	}
	if _, err := clusterid.Parse(p.ClusterID); err != nil {
		f.addNote("cluster.id %q is not a UUID; Kafka 3.7 and later accept any string", p.ClusterID)
	}
	return nil
}

// checkProducerState checks a producer snapshot.
func (v *verifier) checkProducerState(f *File, data []byte) error {
	entries, err := datadir.ParseProducerState(data)
	if err != nil {
		return err
	}

	if len(entries) > 0 && !v.log.IsTopic {
		f.addNote("unexpected producer entries (%d); a metadata log has no producers", len(entries))
	}
	return nil
}

// checkEpochCheckpoint checks that leader-epoch-checkpoint is ordered and matches the log.
func (v *verifier) checkEpochCheckpoint(f *File, data []byte) error {
	entries, err := metalog.ParseEpochs(data)
	if err != nil {
		return err
	}

	for i := 1; i < len(entries); i++ {
		previous := entries[i-1]
		e := entries[i]
		if e.Epoch <= previous.Epoch || e.Offset < previous.Offset {
			f.addProblemAt(WrongEpochs, e.Offset, e.Offset,
				"entries are out of order: epoch %d (offset %d) follows epoch %d (offset %d)",
				e.Epoch, e.Offset, previous.Epoch, previous.Offset)
		}
	}

	hasStartOffset := v.startOffset != unknown
	if hasStartOffset && !v.log.IsTopic {
		v.compareEpochs(f, entries)
	}
	return nil
}

// compareEpochs compares the entries of leader-epoch-checkpoint with the epochs in the
// segments. The checkpoint may also list epochs that began before the log starts, and
// an epoch at the log end offset whose leader has not written a record yet.
func (v *verifier) compareEpochs(f *File, entries []metalog.EpochStart) {
	// After a snapshot, Kafka can move the log start offset into the first segment.
	// The checkpoint then starts at that offset too.
	logStart := v.startOffset
	if len(entries) > 0 && v.log.SnapshotCovers(entries[0].Offset) {
		logStart = max(logStart, entries[0].Offset)
	}

	v.checkEpochsAreListed(f, entries, logStart)
	v.checkListedEpochsExist(f, entries, logStart)
}

// checkEpochsAreListed checks that entries has the start offset of every epoch in the log
// from logStart on.
func (v *verifier) checkEpochsAreListed(f *File, entries []metalog.EpochStart, logStart int64) {
	listedOffsets := map[int32]int64{}
	for _, e := range entries {
		listedOffsets[e.Epoch] = e.Offset
	}

	for i, e := range v.epochs {
		endsBeforeLogStart := i+1 < len(v.epochs) && v.epochs[i+1].Offset <= logStart
		if endsBeforeLogStart {
			continue
		}

		// The epoch that contains logStart may be listed with any offset up to logStart.
		offset, isListed := listedOffsets[e.Epoch]
		bothPrecedeLogStart := e.Offset <= logStart && offset <= logStart
		isValid := offset == e.Offset || bothPrecedeLogStart
		switch {
		case !isListed:
			f.addProblemAt(WrongEpochs, e.Offset, e.Offset,
				"the entry for epoch %d is missing; the epoch starts at offset %d in the log", e.Epoch, e.Offset)
		case !isValid:
			f.addProblemAt(WrongEpochs, e.Offset, e.Offset,
				"epoch %d starts at offset %d in the log, but at offset %d in this file", e.Epoch, e.Offset, offset)
		}
	}
}

// checkListedEpochsExist checks that the log contains the epoch of every entry that lies
// between logStart and the end of the log.
func (v *verifier) checkListedEpochsExist(f *File, entries []metalog.EpochStart, logStart int64) {
	isInLog := map[int32]bool{}
	for _, e := range v.epochs {
		isInLog[e.Epoch] = true
	}

	for _, e := range entries {
		startsInsideLog := logStart < e.Offset && e.Offset < v.endOffset
		if startsInsideLog && !isInLog[e.Epoch] {
			f.addProblemAt(WrongEpochs, e.Offset, e.Offset,
				"this file lists epoch %d at offset %d, but the log does not contain that epoch", e.Epoch, e.Offset)
		}
	}
}

// checkQuorumState checks that the epoch in quorum-state is not behind the log.
func (v *verifier) checkQuorumState(f *File, data []byte) error {
	state, err := metalog.ParseQuorum(data)
	if err != nil {
		return err
	}
	if len(v.epochs) == 0 {
		return nil // An empty log has no epoch to compare with.
	}

	logEpoch := v.lastEpoch()
	if state.LeaderEpoch < logEpoch {
		f.addProblem(StaleQuorumEpoch, "quorum-state has epoch %d, but the log contains records from epoch %d",
			state.LeaderEpoch, logEpoch)
	}
	return nil
}

// checkPartitionMetadata checks that partition.metadata has the metadata log's topic ID.
func (v *verifier) checkPartitionMetadata(f *File, data []byte) error {
	id, err := metalog.ParsePartitionMetadata(data)
	if err != nil {
		return err
	}

	if id != metalog.TopicID && !v.log.IsTopic {
		f.addProblem(WrongTopicID, "invalid topic ID %s for the metadata log; expected %s", id, metalog.TopicID)
	}
	return nil
}
