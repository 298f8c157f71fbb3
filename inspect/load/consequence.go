package load

import (
	"fmt"

	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A stage is the phase of Kafka's startup in which a problem takes effect.
//
// Kafka recovers the whole metadata log at every start, even after a clean shutdown
// (KafkaRaftLog; KafkaMetadataLog before 4.1). It checks the sizes and CRCs in all
// segments (LogSegment.recover), and then reads the newest snapshot and the records after
// it. This was observed on Kafka 4.3.1 with damaged files; see docs/reference/metadata-logs.md.
type stage uint8

const (
	// stageNone means that Kafka ignores or repairs the problem.
	stageNone stage = iota
	// stageOpen means that the node fails to start, regardless of other problems.
	stageOpen
	// stageRecovery means that log recovery truncates the log at the problem.
	stageRecovery
	// stageOverflow means that log recovery fails on an offset that is out of range for its
	// segment, unless an earlier problem makes recovery truncate the log first.
	stageOverflow
	// stageRead means that the node fails to start if it has to read the affected batch.
	stageRead
	// stageReplay means that Kafka does not detect the problem itself, but records are
	// missing or repeated, so the loaded metadata may be inconsistent.
	stageReplay
)

// A consequence describes how Kafka handles a problem. For segments and snapshots, the
// outcome also depends on the problem's location, which [simulate] takes into account.
type consequence struct {
	stage stage
	text  string // completes "At startup, Kafka ..."; if empty, defaultStageText applies
}

// describe returns a phrase that completes "At startup, Kafka ...". It does not take the
// other files of the log into account.
func (c consequence) describe() string {
	if c.text != "" {
		return c.text
	}
	return defaultStageText[c.stage]
}

// consequences maps the kinds of problems to their consequences. It does not cover
// unreadable files or the damage that log recovery detects in segments.
var consequences = map[metalog.DamageKind]consequence{
	metalog.BadCRC:        {stage: stageRead},
	metalog.BadLength:     {stage: stageRead},
	metalog.ZeroTail:      {stage: stageRead},
	metalog.BadMagic:      {stage: stageRead},
	metalog.Undecodable:   {stage: stageRead},
	verify.NoHeader:       {stage: stageRead},
	metalog.Truncated:     {stage: stageReplay},
	metalog.Gap:           {stage: stageReplay},
	metalog.Overlap:       {stage: stageReplay},
	metalog.BadOffset:     {stage: stageReplay},
	verify.NoFooter:       {stage: stageReplay, text: notDetected},
	metalog.EpochBack:     {stage: stageNone, text: notDetected},
	verify.NoLeaderChange: {stage: stageNone, text: notDetected},
	verify.InvalidText: {
		stage: stageNone,
		text:  "will replace the invalid bytes with U+FFFD and continue",
	},
	verify.BadIndexEntry: {stage: stageNone, text: rebuildsIndex},
	verify.WrongEpochs: {
		stage: stageNone,
		text:  "will correct entries beyond the end of the log and use all other entries unchecked",
	},
	verify.StaleQuorumEpoch: {
		stage: stageNone,
		text:  "will log a warning and use the epoch from the log (QuorumState.initialize)",
	},
	verify.WrongSnapshotID: {
		stage: stageNone,
		text: "will discard the log and resume after the snapshot if the snapshot is ahead " +
			"(truncateToLatestSnapshot); otherwise Kafka will not detect the problem",
	},
	metalog.OtherHistory: {
		stage: stageNone,
		text:  "will not detect the problem, and will run with the metadata of another history",
	},
	metalog.WrongVoters: {
		stage: stageNone,
		text:  "will not detect the problem, and will run with the wrong voters",
	},
	verify.MissingStart: {
		stage: stageOpen,
		text:  "will fail to start: there is no snapshot to load the earlier metadata from",
	},
	verify.WrongTopicID: {
		stage: stageOpen,
		text:  "will fail to start with an inconsistent topic ID error from UnifiedLog",
	},
	verify.BadIdentity: {
		stage: stageOpen,
		text:  "will fail to start with an error from MetaPropertiesEnsemble.verify",
	},
}

// unreadableConsequences holds the consequence of an unreadable file, by kind of file. An
// unrecognized file has the zero consequence, because Kafka does not read it.
var unreadableConsequences = [...]consequence{
	metalog.Segment: {
		stage: stageOpen,
		text:  "will fail to start (based on the source code of FileRecords.open)",
	},
	metalog.Snapshot:    {stage: stageRead},
	metalog.Bootstrap:   {stage: stageRead},
	metalog.OffsetIndex: {stage: stageNone, text: rebuildsIndex},
	metalog.TimeIndex:   {stage: stageNone, text: rebuildsIndex},
	metalog.ProducerState: {
		stage: stageNone,
		text:  "will delete the file and continue (ProducerStateManager.loadFromSnapshot)",
	},
	metalog.EpochCheckpoint: {
		stage: stageOpen,
		text:  "will fail to start with an error from CheckpointFile.read",
	},
	metalog.QuorumState: {
		stage: stageOpen,
		text:  "will fail to start with an error from FileQuorumStateStore",
	},
	metalog.PartitionMetadata: {
		stage: stageOpen,
		text:  "will fail to start with an error from PartitionMetadataFile.read",
	},
	metalog.MetaProperties: {
		stage: stageOpen,
		text:  "will fail to start with an error from MetaPropertiesEnsemble",
	},
}

// Texts that several consequences share.
const (
	notDetected   = "will not detect the problem"
	rebuildsIndex = "will rebuild the index"
)

// defaultStageText holds the text for the stages whose consequences may omit their own.
var defaultStageText = map[stage]string{
	stageRecovery: "will truncate the log here and delete all later segments",
	stageRead:     "will fail to start if this data is in the newest snapshot or in the log after that snapshot",
	stageReplay: "will not detect the problem directly, " +
		"and will either fail on an inconsistent record or load incorrect metadata",
}

// consequenceOf returns how Kafka handles a problem in a kind of file.
func consequenceOf(file metalog.Kind, p *verify.Problem) consequence {
	switch {
	case p.FailsBatchCheck:
		return consequence{stage: stageRecovery}
	case p.OutOfRange != nil:
		return consequence{
			stage: stageOverflow,
			text: fmt.Sprintf("will fail to start: offset %d is out of range for this segment (LogSegment.recover)",
				*p.OutOfRange),
		}
	case p.Kind == verify.Unreadable || file == metalog.Other:
		return unreadableConsequences[file]
	case p.Kind == metalog.BadOffset && file != metalog.Segment:
		// Log recovery checks the offsets of batches only in segments.
		return consequence{stage: stageNone, text: notDetected}
	}
	return consequences[p.Kind]
}
