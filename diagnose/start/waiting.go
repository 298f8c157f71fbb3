// This file handles the brokers that must not start, but whose process has already been started.
// Such a process completes its start as soon as the other nodes provide a quorum.

package start

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/diagnose/start/partitions"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

func isAboutLostRecords(f finding.Finding) bool {
	return check.HasRule(f, replicadiff.LastReplica, partitions.UnflushedRecords)
}

// WaitingBrokersGuard must be the last guard, because its steps must precede all others.
var WaitingBrokersGuard = &check.Check{
	Subject: "the brokers that are waiting for a quorum",
	Cluster: checkWaitingBrokers,
}

// LockedReplicasGuard must be the first guard, because the others depend on its findings.
var LockedReplicasGuard = &check.Check{
	Subject: "the replicas in locked directories",
	Cluster: checkLockedReplicas,
}

// checkLockedReplicas reports the losses of records that only the replicas in locked directories show.
// The other checks ignore such replicas, but without a quorum, their broker may not have loaded them yet.
func checkLockedReplicas(p *check.Pass) {
	isLockedBroker := func(n *check.Node) bool { return n.Facts.RunningDirectories != nil && n.IsBroker() }
	if !slices.ContainsFunc(p.AllNodes, isLockedBroker) || !isQuorumStopped(p) {
		return
	}

	stopped := *p.Cluster
	stopped.Nodes = sliceutil.Map(p.AllNodes, func(n *check.Node) *facts.Node {
		if n.Facts.RunningDirectories == nil {
			return n.Facts
		}
		unlocked := *n.Facts
		unlocked.Running = false
		unlocked.Directories = n.Facts.RunningDirectories
		return &unlocked
	})
	stopped.Partial = !stopped.HasAllControllers()
	losses := sliceutil.Filter(check.Run(&stopped, checksAfterLint()).Findings, isAboutLostRecords)
	if !slices.ContainsFunc(losses, func(f finding.Finding) bool { return f.Prohibits(finding.Start()) }) {
		return
	}

	p.Withdraw(isAboutLostRecords)
	for _, loss := range losses {
		p.Report(loss)
	}
}

// checkWaitingBrokers makes the stop of the brokers that must not start precede every fix that starts
// any node, or that needs one of those brokers to be stopped.
func checkWaitingBrokers(p *check.Pass) {
	nodes := nodesToStop(p)
	if len(nodes) == 0 {
		return
	}

	ids := sliceutil.Map(nodes, func(n *check.Node) int32 { return n.NodeID })
	startsNode := func(step finding.Step) bool {
		return step.Action.Verb == finding.VerbStart || step.Action.Verb == finding.VerbRestart
	}
	p.Require(finding.Precondition{
		Concerns: func(f finding.Finding) bool {
			return f.Prohibits(finding.Start(ids...)) || slices.ContainsFunc(f.Steps(), startsNode)
		},
		Fix: stopWaitingFix(nodes, p.Cluster.Pods),
		Reminder: finding.Fixf("First stop %s, as described above.", text.Nodes("node", ids)).
			Does(finding.Stop(ids...)),
	})
}

// nodesToStop returns the brokers that have a process, although a finding prohibits their start.
// It omits a node that serves clients, or whose process may hold the last copy of the metadata.
func nodesToStop(p *check.Pass) []*check.Node {
	if !slices.ContainsFunc(p.Cluster.Nodes, infer.ShowsProcess) {
		return nil
	}
	findings := p.Findings()
	return sliceutil.Filter(p.AllNodes, func(n *check.Node) bool { return mustStop(p, n, findings) })
}

// mustStop decides [nodesToStop] for one node.
func mustStop(p *check.Pass, n *check.Node, findings []finding.Finding) bool {
	reasons := sliceutil.Filter(findings, func(f finding.Finding) bool { return prohibitsStartOf(f, n.NodeID) })
	if len(reasons) == 0 {
		return false
	}
	for _, f := range findings {
		if f.Prohibits(finding.Stop(n.NodeID)) {
			return false // the process may hold the last copy of the metadata
		}
	}
	if infer.HasCompletedStart(n.Facts) {
		return false // the node serves clients, so the start can no longer be prevented
	}

	if slices.ContainsFunc(reasons, isAboutLostRecords) {
		return mayBeWaiting(p, n)
	}
	if !infer.IsWaiting(n.Facts) {
		return false
	}
	if p.Cluster.LeaderQuery() != nil {
		return false // with a quorum, any other harm has already been done
	}
	return isMetadataSafeOnDisk(n)
}

// mayBeWaiting reports whether a broker has a process that will complete its start when a quorum returns.
func mayBeWaiting(p *check.Pass, n *check.Node) bool {
	if infer.IsWaiting(n.Facts) {
		return true
	}
	if !infer.ShowsProcess(n.Facts) {
		return false
	}
	if n.Facts.Readiness.Known() {
		return false // the listeners were probed, and do not show a waiting process
	}

	// Without a quorum, the process may still be waiting to complete its start.
	return isQuorumStopped(p)
}

// isMetadataSafeOnDisk reports whether the process of a node cannot have metadata that its disk lacks.
func isMetadataSafeOnDisk(n *check.Node) bool {
	if n.Log.Survey.FailsToLoad() {
		return false // the process may have loaded the log before the damage
	}
	if n.HasMetadataRecords() {
		return true
	}

	// An empty log is expected only on a new disk. Otherwise, it may have been deleted under the process.
	isFormatted := n.MetadataDirectory().Meta.Value.DirectoryID != nil
	return isFormatted && n.ReplicaCount() == 0
}

// prohibitsStartOf ignores a prohibition of all starts, which asks to leave the cluster as it is.
func prohibitsStartOf(f finding.Finding, nodeID int32) bool {
	return slices.ContainsFunc(f.Forbids, func(p finding.Prohibition) bool {
		return p.Action.Verb == finding.VerbStart && slices.Contains(p.Action.NodeIDs, nodeID)
	})
}

// stopWaitingFix avoids a graceful shutdown, which waits for a quorum and can mark an incomplete log as clean.
func stopWaitingFix(nodes []*check.Node, pods []*facts.Pod) finding.Fix {
	if len(pods) > 0 && pods[0].Strimzi != nil {
		return pods[0].Strimzi.StopAdvice()
	}

	// preflight reads the volumes of pods, but does not collect the pods.
	isInPod := func(n *check.Node) bool { return facts.IsPodAddress(n.File) }
	if len(pods) > 0 || slices.ContainsFunc(nodes, isInPod) {
		ids := sliceutil.Map(nodes, func(n *check.Node) int32 { return n.NodeID })
		return finding.Fixf("Stop %s now, because Kafka is already running and will rejoin as soon as it can. "+
			"A deleted pod returns at once, so follow \"Hold back one pod\" in the runbook.", text.Nodes("node", ids)).
			Run(finding.NewCommand("kraftctl", "help", "cluster-crash")).Does(finding.Stop(ids...))
	}

	var fix finding.Fix
	for _, n := range nodes {
		fix = fix.Then(advice.KillFix(n.NodeID, n.MetadataLogDir, "because it will rejoin as soon as it can")).
			Thenf("Stop any service that would restart %s, as with 'systemctl stop --no-block SERVICE'. "+
				"If the process has returned, kill it again.", n.Title())
	}
	return fix
}

// isQuorumStopped reports whether too many voters are known to be stopped for a leader to exist.
func isQuorumStopped(p *check.Pass) bool {
	isControllerWithLog := func(n *check.Node) bool { return n.IsController() && n.HasMetadataRecords() }
	newest := infer.MostUpToDate(p.AllNodes, isControllerWithLog)
	if newest == nil {
		return false // the voters are unknown
	}
	if p.Cluster.LiveMetadata.Known() {
		return false // a leader has answered
	}

	voters := newest.EffectiveVoterIDs()
	mayRun := sliceutil.Filter(voters, func(id int32) bool {
		n := p.PassedNode(id)
		return n == nil || infer.ShowsProcess(n.Facts)
	})
	return len(voters) > 0 && !majority.Reached(len(mayRun), len(voters))
}
