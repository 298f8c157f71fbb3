// This file handles the brokers that must not start, but whose process has already been started.
// Such a process completes its start as soon as the other nodes provide a quorum.

package start

import (
	"path"
	"slices"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/check/disks"
	"github.com/kraftctl/kraftctl/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/quorum"
)

// HasProcess reports whether anything shows that a node's process is running.
func HasProcess(n *facts.Node) bool {
	responds := n.Ready || n.BrokerResponds || n.Readiness.Value.ControllerResponds
	return responds || n.Running || n.HasProcess || n.IsLocked
}

// hasStarted reports whether a broker is known to have completed its start. Kafka answers on a broker
// listener only after the first unfencing, and keeps answering if it later loses the quorum.
func hasStarted(n *facts.Node) bool { return n.Ready || n.BrokerResponds }

// IsWaiting reports whether a broker has a process that is known not to have completed its start.
func IsWaiting(n *facts.Node) bool {
	readiness := n.Readiness.Value
	isClosed := func(c quorum.Check) bool {
		// A process that hangs after its start accepts connections, and answers on no listener.
		mayHang := c.IsSilent && !readiness.ControllerResponds
		return c.Role == "broker" && c.State == quorum.NotReady && !mayHang
	}
	return HasProcess(n) && !hasStarted(n) && slices.ContainsFunc(readiness.UnreadyRoles, isClosed)
}

// MayLackDisk reports whether a broker that does not serve clients may have lost a disk with replicas.
// The broker of a new cluster looks the same.
func MayLackDisk(n *check.Node) bool {
	isRead := n.Facts.MetadataLog.Known() && !n.Facts.MayHaveOtherDirectories
	return n.IsBroker() && !hasStarted(n.Facts) && isRead && !hasAllData(n)
}

// HasUnseenNodes reports whether the cluster may have a controller or a broker that was not passed.
func HasUnseenNodes(p *check.Pass) bool {
	state := p.Cluster.NewestMetadata()
	if state == nil || !p.Cluster.HasAllControllers() {
		return true
	}
	return slices.ContainsFunc(sliceutil.SortedKeys(state.Brokers), func(id int32) bool { return !isPassed(p, id) })
}

// isQuorumStopped reports whether too many voters are known to be stopped for a leader to exist.
func isQuorumStopped(p *check.Pass) bool {
	newest := mostUpToDate(p.AllNodes, func(n *check.Node) bool { return n.IsController() && n.HasMetadataRecords() })
	if newest == nil || p.Cluster.LiveMetadata.Known() {
		return false
	}
	voters := newest.EffectiveVoterIDs()
	mayRun := sliceutil.Filter(voters, func(id int32) bool {
		n, isPassed := sliceutil.Find(p.AllNodes, func(n *check.Node) bool { return n.NodeID == id })
		return !isPassed || HasProcess(n.Facts)
	})
	return len(voters) > 0 && !majority.Reached(len(mayRun), len(voters))
}

func isAboutLostRecords(f finding.Finding) bool {
	return check.HasRule(f, disks.LastReplica, unflushedRecords)
}

// CompareLockedReplicas adds the losses of records that only the replicas in locked directories show.
// The checks ignore such replicas, but without a quorum, their broker may not have loaded them yet.
func CompareLockedReplicas(cluster *facts.Cluster, checks check.Suite, report *check.Report) {
	isLockedBroker := func(n *facts.Node) bool { return n.RunningDirectories != nil && n.Settings().IsBroker() }
	if !slices.ContainsFunc(cluster.Nodes, isLockedBroker) || !isQuorumStopped(check.NewPass(cluster)) {
		return
	}

	stopped := *cluster
	stopped.Nodes = sliceutil.Map(cluster.Nodes, func(n *facts.Node) *facts.Node {
		if n.RunningDirectories == nil {
			return n
		}
		unlocked := *n
		unlocked.Running = false
		unlocked.Directories = n.RunningDirectories
		return &unlocked
	})
	stopped.Partial = !stopped.HasAllControllers()
	simulated := check.Run(&stopped, check.Suite{Start: checks.Start})
	losses := sliceutil.Filter(simulated.Findings, isAboutLostRecords)
	if slices.ContainsFunc(losses, func(f finding.Finding) bool { return f.Prohibits(finding.Start()) }) {
		report.Findings = slices.Concat(losses, sliceutil.Reject(report.Findings, isAboutLostRecords))
	}
}

// NodesToStop returns the brokers that have a process, although one of the findings prohibits their start.
// It omits a node that serves clients, or whose process may hold the last copy of the metadata.
func NodesToStop(cluster *facts.Cluster, findings []finding.Finding) []*check.Node {
	if !slices.ContainsFunc(cluster.Nodes, HasProcess) {
		return nil
	}
	p := check.NewPass(cluster)
	return sliceutil.Filter(p.AllNodes, func(n *check.Node) bool {
		reasons := sliceutil.Filter(findings, func(f finding.Finding) bool { return prohibitsStartOf(f, n.NodeID) })
		mustRun := slices.ContainsFunc(findings, func(f finding.Finding) bool {
			return f.Prohibits(finding.Stop(n.NodeID))
		})
		switch {
		case len(reasons) == 0 || mustRun || hasStarted(n.Facts):
			return false
		case slices.ContainsFunc(reasons, isAboutLostRecords):
			return IsWaiting(n.Facts) || HasProcess(n.Facts) && !n.Facts.Readiness.Known() && isQuorumStopped(p)
		default:
			// With a quorum, any other harm has already been done.
			isNewDisk := n.MetadataDirectory().Meta.Value.DirectoryID != nil && n.ReplicaCount() == 0
			hasNothingToLose := (n.HasMetadataRecords() || isNewDisk) && !n.Log.Survey.FailsToLoad()
			return IsWaiting(n.Facts) && cluster.LeaderQuery() == nil && hasNothingToLose
		}
	})
}

// prohibitsStartOf ignores a prohibition of all starts, which asks to leave the cluster as it is.
func prohibitsStartOf(f finding.Finding, nodeID int32) bool {
	return slices.ContainsFunc(f.Forbids, func(p finding.Prohibition) bool {
		return p.Action.Verb == finding.VerbStart && slices.Contains(p.Action.NodeIDs, nodeID)
	})
}

// StopFirst makes the stop of nodes precede every fix that starts any node, or that needs one of them
// to be stopped. The first such fix has the commands. Call it after [finding.ApplyProhibitions].
func StopFirst(findings []finding.Finding, nodes []*check.Node, pods []*facts.Pod) {
	if len(nodes) == 0 {
		return
	}
	ids := sliceutil.Map(nodes, func(n *check.Node) int32 { return n.NodeID })
	names := text.Nodes("node", ids)
	startsNode := func(step finding.Step) bool {
		return step.Action.Verb == finding.VerbStart || step.Action.Verb == finding.VerbRestart
	}

	isFirst := true
	for i, f := range findings {
		if !f.Prohibits(finding.Start(ids...)) && !slices.ContainsFunc(f.Steps(), startsNode) {
			continue
		}
		switch {
		case !isFirst:
			stop := finding.Fixf("First stop %s, as described above.", names).Does(finding.Stop(ids...))
			findings[i].Fix = stop.Then(f.Fix)
		case len(pods) > 0 && pods[0].Strimzi == nil:
			findings[i].Fix = stopPodsFirst(f.Fix, findings, nodes, pods)
		default:
			findings[i].Fix = killFix(nodes, pods).Then(f.Fix)
		}
		isFirst = false
	}
}

// KillFix returns the steps that kill a node, and no other node on its host. reason is a clause that
// follows "Kill node 1 on its host". A node takes its lock only some seconds after the JVM has started.
func KillFix(nodeID int32, metadataLogDir, reason string) finding.Fix {
	kill := finding.NewCommand("fuser", "-k", "-KILL", path.Join(metadataLogDir, facts.LockName))
	return finding.Fixf("Kill node %d on its host, %s. If the node is still starting and the command finds no "+
		"process, repeat the command.", nodeID, reason).Run(kill).Does(finding.Stop(nodeID))
}

// killFix avoids a graceful shutdown, which waits for a quorum and can mark an incomplete log as clean.
func killFix(nodes []*check.Node, pods []*facts.Pod) finding.Fix {
	if len(pods) > 0 && pods[0].Strimzi != nil {
		return pods[0].Strimzi.StopAdvice()
	}

	var fix finding.Fix
	for _, n := range nodes {
		fix = fix.Then(KillFix(n.NodeID, n.MetadataLogDir, "because it will rejoin as soon as it can")).
			Thenf("Stop any service that would restart %s, as with 'systemctl stop --no-block SERVICE'. "+
				"If the process has returned, kill it again.", n.Title())
	}
	return fix
}
