// This file decides whether a node has lost its metadata log. [HasEmptyLog] describes the files,
// [HasIncompleteLog] also covers a log that has lost only some records, and
// [EvidenceOfEmptiedVoter] needs proof that a voter once had a log.

package infer

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
)

// HasEmptyLog reports whether a node is known to have no metadata records, and no fault of its log
// directories explains that.
func HasEmptyLog(n *check.Node) bool {
	mayBeElsewhere := n.Facts.HasMisplacedLog() || n.IsFaulty(facts.KindDirectories|facts.KindMetadataLog) ||
		n.Facts.MayHaveOtherDirectories && !n.MetadataDirectory().HasMetadataLog
	return n.Facts.HasNoMetadataRecords() && n.Log.Loss == nil && !mayBeElsewhere
}

// HasIncompleteLog reports whether the node's metadata log is empty or has lost all of its segments, or
// Kafka will discard valid records.
func HasIncompleteLog(n *check.Node) bool {
	return !n.HasMetadataRecords() || n.Log.HasOnlySnapshots || (n.Log.IsCutShort && !n.Log.HasTornTail)
}

// EvidenceOfEmptiedVoter returns a clause that shows that a controller has lost its metadata log
// since an earlier run. It returns "" if the controller has its log, if this may be its first
// start after formatting, or if it cannot take part in an election with other voters.
func EvidenceOfEmptiedVoter(n *check.Node) string {
	hasEmptyLog := n.Facts.HasNoMetadataRecords()
	if !n.IsController() || !hasEmptyLog || n.Exits() || len(n.EffectiveVoterIDs()) == 1 {
		return ""
	}
	return EvidenceOfHavingJoined(n)
}

// LosesOnlyCopy reports whether a node will start without records that it cannot fetch from
// another voter. The lost records of a dynamic quorum may have added or removed voters, so it is
// enough that the node is the only voter with those records or without them.
func LosesOnlyCopy(n *check.Node) bool {
	if n.Log.Loss == nil || !n.IsController() {
		return false
	}
	self := []int32{n.NodeID}

	// Whatever the configuration lists now, a voter that has never run with the node has no records.
	hasRunAlone := len(n.Log.State.Voters) == 0 && slices.Equal(n.Facts.RecordedVoters(), self)
	return ElectsItself(n) || slices.Equal(n.Log.Loss.Voters, self) || hasRunAlone
}

// MayHaveLogElsewhere reports whether a fault with a simpler fix than a recovery can explain that
// the node's metadata log is not in its place.
func MayHaveLogElsewhere(n *check.Node) bool {
	metadataDir := n.MetadataDirectory()
	isInSubdirectory := len(OwnNestedLogDirs(n, metadataDir)) > 0
	if !metadataDir.HasMetadataLog && (n.Facts.MayHaveOtherDirectories || isInSubdirectory) {
		return true
	}
	return n.Facts.HasMisplacedLog() || slices.ContainsFunc(n.Facts.Directories, func(dir *facts.Directory) bool {
		return dir.Meta.Value.State == facts.Recovering || dir.Meta.Value.ReadFailed
	})
}
