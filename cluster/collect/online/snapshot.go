// This file decides, without reading much, whether a node's metadata log needs a closer look.

package online

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/cluster/collect/facts"
	"github.com/kraftctl/kraftctl/cluster/collect/ondisk"
	"github.com/kraftctl/kraftctl/cluster/quorum"
	"github.com/kraftctl/kraftctl/cluster/remote"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// CompareSnapshotWithLeader sets [facts.Node.LeaderComparison] if the leader may not have the snapshot of a
// configured node. It also does so if another machine may have replaced the node. It asks briefly,
// because most starts are routine and must not depend on the controllers. If no leader answers, the
// comparison of a snapshot is unknown.
func CompareSnapshotWithLeader(n *facts.Node, connector Connector) {
	if !n.HasMetadataRecords() || quorum.IsOnlyController(n.Settings()) {
		return
	}
	options := quorum.ControllerOptions(n.Settings())
	probe := probeSnapshot(connector, options, n.MetadataLog.Value.NewestSnapshot)
	if !probe.Known() {
		if n.MetadataLog.Value.NewestSnapshot.Offset > 0 && !n.LeaderComparison.Known() {
			n.LeaderComparison = facts.NotKnown[facts.LeaderComparison](probe.Reason)
		}
		return
	}

	// The fix for a snapshot that the node's own log contradicts can also depend on the leader.
	// A node that has missed a recovery may have been replaced.
	missedRecovery := timeline.IsRecoveryBetween(n.MetadataLog.Value.EndEpoch, probe.Value.LeaderEpoch)
	isSuspect := probe.Value.MayDiverge() || missedRecovery || n.SnapshotFault().Is(metalog.OtherHistory)
	if !isSuspect && !probeOtherProcess(n, connector, options) {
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
		unproven := facts.LeaderComparison{Leader: quorum.Status{LeaderID: probe.Value.LeaderID}}
		unproven.Coverage = copies.Unproven
		n.LeaderComparison = facts.Observe(unproven)
	}
	comparison := &n.LeaderComparison.Value
	comparison.SnapshotDivergesAt = cmp.Or(comparison.SnapshotDivergesAt, divergesAt)
}

// glanceTimeout limits a query that a start makes without any sign of a fault, and without a snapshot to compare.
const glanceTimeout = 500 * time.Millisecond

// probeSnapshot asks the leader about a snapshot, and waits at most [promptTimeout].
func probeSnapshot(
	connector Connector,
	options remote.Options,
	snapshot metalog.Name,
) facts.Fact[remote.SnapshotProbe] {
	cluster, err := connector.Connect(options)
	if err != nil {
		return facts.NotKnown[remote.SnapshotProbe](QueryErrorReason(err))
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
		return facts.NotKnown[remote.SnapshotProbe](QueryErrorReason(err))
	}
	return facts.Observe(probe)
}

// probeOtherProcess queries the leader for [facts.Node.IsBehindFollower], and waits at most [promptTimeout].
func probeOtherProcess(n *facts.Node, connector Connector, options remote.Options) bool {
	cluster, err := connector.Connect(options)
	if err != nil {
		return false
	}
	defer cluster.Close()

	ctx, cancel := context.WithTimeout(context.Background(), promptTimeout)
	defer cancel()
	status, err := quorum.Describe(ctx, cluster, cluster.Servers()...)
	return err == nil && n.IsBehindFollower(status)
}

// hasSuspectSnapshot reports whether the newest snapshot of a running node contradicts its own log, or
// has other voters than the live metadata. It does not replay the log. A log that cannot be read is
// suspect too, so that the replay reports the error.
func (n *Node) hasSuspectSnapshot(live facts.Fact[*facts.Metadata]) bool {
	isSuspect := facts.Gather(func() (bool, error) {
		log, err := ondisk.OpenMetadataLog(&facts.Node{Config: facts.Observe(n.Config)})
		if log == nil {
			return false, err
		}
		fault, err := log.FindSnapshotFault(nil)
		newest, _ := log.SnapshotBefore(metalog.End)
		if fault != nil || newest.Offset == 0 || !live.Known() {
			return fault != nil, err
		}

		voters, isReadable, err := log.SnapshotVoters(newest)
		return isReadable && !slices.Equal(metalog.VoterKeys(voters), live.Value.VoterKeys()), err
	})
	return !isSuspect.Known() || isSuspect.Value
}
