// This file decides, without reading much, whether a node's snapshot needs a closer look.

package collect

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// SnapshotFault returns [MetadataLog.SnapshotFault], or nil if the node's metadata log is unknown.
func (n *Node) SnapshotFault() *metalog.SnapshotFault {
	if !n.MetadataLog.Known() {
		return nil
	}
	return n.MetadataLog.Value.SnapshotFault
}

// addSnapshotFault records a fault that another node's log has revealed, unless the node's own log
// has revealed one. fault may be nil.
func (l *MetadataLog) addSnapshotFault(fault *metalog.SnapshotFault) {
	if fault == nil || l.SnapshotFault != nil {
		return
	}
	l.SnapshotFault = fault
	if fault.Voters != nil {
		l.State.SetVoters(fault.Voters)
	}
}

// CompareSnapshotWithLeader sets [Node.LeaderComparison] if the leader may not have the snapshot of a
// configured node. It also does so if another machine may have replaced the node. It asks briefly,
// because most starts are routine and must not depend on the controllers. If no leader answers, the
// comparison of a snapshot is unknown.
func (n *Node) CompareSnapshotWithLeader(connector Connector) {
	hasRecords := n.MetadataLog.Known() && n.MetadataLog.Value.EndOffset > 0
	if !hasRecords || quorum.IsOnlyController(n.Settings()) {
		return
	}
	options := quorum.ControllerOptions(n.Settings())
	probe := probeSnapshot(connector, options, n.MetadataLog.Value.snapshot)
	if !probe.Known() {
		if n.MetadataLog.Value.snapshot.Offset > 0 && !n.LeaderComparison.Known() {
			n.LeaderComparison = NotKnown[LeaderComparison](probe.Reason)
		}
		return
	}

	// The fix for a snapshot that the node's own log contradicts can also depend on the leader.
	// A node that has missed a recovery may have been replaced.
	missedRecovery := timeline.IsRecoveryBetween(n.MetadataLog.Value.EndEpoch, probe.Value.LeaderEpoch)
	isSuspect := probe.Value.MayDiverge() || missedRecovery || n.SnapshotFault().Is(metalog.OtherHistory)
	if !isSuspect && !n.probeOtherProcess(connector, options) {
		return
	}
	if !n.LeaderComparison.Known() {
		n.LeaderComparison = compareNodeWithLeader(connector, options, n)
	}
	divergesAt := probe.Value.DivergesAt
	if divergesAt == nil {
		return
	}

	// The leader's answer stands even if its log cannot be fetched, or has no offset in common.
	if !n.LeaderComparison.Known() {
		unproven := LeaderComparison{Leader: quorum.Status{LeaderID: probe.Value.LeaderID}}
		unproven.Coverage = copies.Unproven
		n.LeaderComparison = Observe(unproven)
	}
	comparison := &n.LeaderComparison.Value
	comparison.SnapshotDivergesAt = cmp.Or(comparison.SnapshotDivergesAt, divergesAt)
}

// glanceTimeout limits a query that a start makes without any sign of a fault, and without a snapshot to compare.
const glanceTimeout = 500 * time.Millisecond

// probeSnapshot asks the leader about a snapshot, and waits at most [promptTimeout].
func probeSnapshot(connector Connector, options remote.Options, snapshot metalog.Name) Fact[remote.SnapshotProbe] {
	cluster, err := connector.Connect(options)
	if err != nil {
		return NotKnown[remote.SnapshotProbe](queryErrorReason(err))
	}
	defer cluster.Close()

	timeout := promptTimeout
	if snapshot.Offset == 0 {
		timeout = glanceTimeout
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	probe, err := cluster.ProbeSnapshot(ctx, snapshot)
	if err != nil {
		return NotKnown[remote.SnapshotProbe](queryErrorReason(err))
	}
	return Observe(probe)
}

// hasSuspectSnapshot reports whether the newest snapshot of a running node contradicts its own log, or
// has other voters than the live metadata. It does not replay the log.
func (n *configuredNode) hasSuspectSnapshot(live Fact[*Metadata]) bool {
	return gather(func() (bool, error) {
		log, err := openMetadataLog(&Node{Config: Observe(n.config)})
		if log == nil {
			return false, err
		}
		fault, err := log.FindSnapshotFault(nil)
		newest, _ := log.SnapshotBefore(metalog.End)
		if fault != nil || newest.Offset == 0 || !live.Known() {
			return fault != nil, err
		}

		voters, isReadable, err := log.SnapshotVoters(newest)
		return isReadable && !slices.Equal(metalog.VoterKeys(voters), live.Value.voterKeys()), err
	}).Value
}

// voterKeys returns the voters of a dynamic quorum, sorted by node ID.
func (m *Metadata) voterKeys() []metalog.VoterKey {
	return sliceutil.Map(slices.Sorted(maps.Keys(m.Voters)), func(id int32) metalog.VoterKey {
		return metalog.VoterKey{ID: id, Directory: m.Voters[id].Directory}
	})
}
