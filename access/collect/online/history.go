// This file decides, without reading much, whether a node's metadata log needs a closer look.

package online

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/recoveryepoch"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// CompareOwnHistory calls [compareHistories] for the only node of c, with the controllers in its
// configuration. That node is about to start, or to become a voter.
func CompareOwnHistory(c *facts.Cluster, connector Connector) {
	n := c.Nodes[0]
	if !n.HasMetadataRecords() || n.Settings().IsOnlyController() {
		return
	}
	log, err := ondisk.OpenMetadataLog(n)
	if err != nil {
		n.LeaderComparison = facts.NotKnown[facts.LeaderComparison](facts.ReasonOf(facts.LocalError, err))
		return
	}
	compareHistories(c, connector, quorum.ControllerOptions(n.Settings()), map[*facts.Node]*metalog.Log{n: log})
}

// compareHistories sets [facts.Node.LeaderComparison] for the nodes whose history the leader may lack, and
// for those that another machine may have replaced. options lead to the leader, and logs has each node's log.
//
// Most starts are routine. They must neither depend on the controllers nor download the leader's log, so
// a brief query decides which nodes need the comparison. If no leader answers, the comparison is unknown.
func compareHistories(
	c *facts.Cluster, connector Connector, options kafka.Options, logs map[*facts.Node]*metalog.Log,
) {
	hasHistory := func(n *facts.Node) bool { return logs[n] != nil && n.HasMetadataRecords() }
	candidates := sliceutil.Filter(c.Nodes, hasHistory)

	var suspects []*facts.Node
	probes := map[*facts.Node]leaderProbe{}
	for _, n := range candidates {
		probe := probeLeader(connector, options, n, logs[n])
		probes[n] = probe.Value
		switch {
		case n.LeaderComparison.WasRequested():
			// [CompareWithLeader] has used the node's own controllers.
		case !probe.Known() && !c.LiveMetadata.Known():
			n.LeaderComparison = facts.NotKnown[facts.LeaderComparison](probe.Reason)
		case needsComparison(n, probe.Value, c.LiveMetadata.Value):
			suspects = append(suspects, n)
		}
	}

	compareSuspects(c, connector, options, suspects, logs)
	for _, n := range candidates {
		if !isOfOtherCluster(n, probes[n].status) {
			addProvenDivergence(n, probes[n].HistoryProbe)
		}
	}
}

// A leaderProbe is the leader's answer to the brief query about a node. Its zero value confirms nothing.
// IsConfirmed is also true if the node only has to truncate records; see [isTruncationHarmless].
type leaderProbe struct {
	kafka.HistoryProbe
	status *quorum.Status // nil if the leader has not described the quorum
}

// probeLeader asks the leader about the history of a node, whose log is files. [promptTimeout] limits only
// the search for the leader, so the fact is known whenever a leader has answered.
func probeLeader(
	connector Connector, options kafka.Options, n *facts.Node, files *metalog.Log,
) facts.Fact[leaderProbe] {
	cluster, err := connector.Connect(options)
	if err != nil {
		return facts.NotKnown[leaderProbe](QueryErrorReason(err))
	}
	defer cluster.Close()

	ctx := context.Background()
	log := n.MetadataLog.Value
	history, err := cluster.ProbeHistory(ctx, log.State.Provenance, log.NewestSnapshot, promptTimeout)
	if err != nil {
		return facts.NotKnown[leaderProbe](QueryErrorReason(err))
	}

	// Only the status shows a node that another machine has replaced. If the node may not describe the
	// quorum, the whole comparison would be denied too.
	probe := leaderProbe{HistoryProbe: history}
	probe.status, err = quorum.Describe(ctx, cluster, cluster.Servers()...)
	if err != nil && !kafka.IsClientError(err) {
		probe.IsConfirmed = false
	}

	// A former leader routinely has records that were never committed.
	if err == nil && history.LastKept != nil && !mayBeOtherMachine(n, probe.status) {
		probe.IsConfirmed = isTruncationHarmless(files, log.NewestSnapshot, *history.LastKept)

		// The records that the node keeps do not vouch for its snapshot.
		if probe.IsConfirmed && log.NewestSnapshot.Offset > 0 {
			state, err := connector.ClusterState(options)
			probe.IsConfirmed = err == nil && !mayHaveForeignSnapshot(n, &facts.Metadata{Image: state})
		}
	}
	return facts.Observe(probe)
}

// mayBeOtherMachine reports whether the leader's status suggests that the node is not the member with its ID.
// The checks see that status only if the logs are compared.
func mayBeOtherMachine(n *facts.Node, status *quorum.Status) bool {
	isRecovered := recoveryepoch.IsBetween(0, status.LeaderEpoch)
	isActive := status.Follower(n.Settings().NodeID) != nil
	return isOfOtherCluster(n, status) || isActive || isRecovered && n.LacksReportedVoterDisk(status)
}

// isTruncationHarmless reports whether log has the leader's record lastKept, and the records after it neither
// create a topic nor are in the log's newest snapshot. It is false if those records cannot be read.
func isTruncationHarmless(log *metalog.Log, newestSnapshot metalog.Name, lastKept image.Provenance) bool {
	if newestSnapshot.Offset > lastKept.Offset+1 {
		return false
	}

	hasLastKept := false
	span := metalog.Span{From: lastKept.Offset, To: metalog.End, Known: true}
	for r, err := range log.Records(span, metalog.SkipNoOps()) {
		if damage, ok := errors.AsType[*metalog.Damage](err); ok && damage.Tail {
			continue // Kafka truncates an unfinished write.
		}
		_, createsTopic := r.Record.(*metadata.TopicRecord)
		if err != nil || createsTopic && r.Offset > lastKept.Offset {
			return false
		}
		if r.Offset == lastKept.Offset {
			hasLastKept = r.Epoch == lastKept.Epoch && r.Timestamp == lastKept.Timestamp
		}
	}
	return hasLastKept
}

// needsComparison reports whether the node's log must be compared with the leader's whole log. live is the
// leader's metadata, or nil if it has not been fetched.
func needsComparison(n *facts.Node, probe leaderProbe, live *facts.Metadata) bool {
	log := n.MetadataLog.Value
	mayBeReplaced := recoveryepoch.IsBetween(log.EndEpoch, probe.LeaderEpoch) || n.IsBehindFollower(probe.status)
	needsRepair := log.SnapshotFault.Is(metalog.OtherHistory) || log.NeedsOtherCopy()
	if !probe.IsConfirmed || mayBeReplaced || needsRepair {
		return true
	}
	return live != nil && mayHaveForeignSnapshot(n, live)
}

// mayHaveForeignSnapshot reports whether the node's log starts from a snapshot, and has other voters than the
// leader, or topics that the leader lacks and is not known to have deleted. A snapshot can have the right epoch,
// and the contents of another history.
func mayHaveForeignSnapshot(n *facts.Node, live *facts.Metadata) bool {
	log := n.MetadataLog.Value
	hasOtherVoters := !slices.Equal(log.State.VoterKeys(), live.VoterKeys())

	// A topic whose deletion is in the leader's log belongs to the leader's history. The deletions are known
	// only if the comparison is repeated after [ReadLaterRecords], as ensure does.
	isUnexplained := func(id metadata.UUID) bool { return !n.LaterRecords.Value.DeletedTopics[id] }
	hasOtherTopics := slices.ContainsFunc(log.State.TopicsMissingFrom(live), isUnexplained)
	return log.NewestSnapshot.Offset > 0 && (hasOtherVoters || hasOtherTopics)
}

// addProvenDivergence adds what the probe has proved to the node's comparison. The leader's answer stands
// even if its log cannot be fetched, or has no offset in common with the node's.
func addProvenDivergence(n *facts.Node, probe kafka.HistoryProbe) {
	divergesAt := probe.DivergesAt
	if probe.HasOtherRecord && !n.LeaderComparison.Known() {
		divergesAt = new(int64(0)) // the offset is unknown
	}
	if divergesAt == nil {
		return
	}

	if !n.LeaderComparison.Known() {
		unproven := facts.LeaderComparison{Leader: quorum.Status{LeaderID: probe.LeaderID}}
		unproven.Coverage = copies.Unproven
		n.LeaderComparison = facts.Observe(unproven)
	}
	comparison := &n.LeaderComparison.Value
	comparison.SnapshotDivergesAt = cmp.Or(comparison.SnapshotDivergesAt, divergesAt)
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
