package forecast

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/quorum"
)

var emptyDisk = finding.Register(finding.Rule{
	Slug:     "empty-disk",
	Severity: finding.Error,
	What: "A node has an empty disk that may replace a lost one, and no active controller is available to confirm " +
		"that the node can safely start without its data.",
	Why: "A broker with an empty disk can become a partition's leader, and the other replicas then delete their " +
		"records. A controller with an empty disk can help to elect a leader that lacks committed metadata.",
	Fix: "Start the nodes that still have their data, then run 'kraftctl ensure' again.",
})

func init() {
	register(check{
		subject:      "the log directories",
		rules:        []*finding.Rule{emptyDisk},
		stage:        stageReplicas,
		needs:        collect.KindDirectories,
		commands:     Ensure,
		findsHazards: true,
		// Formatting cannot be undone, even if the node then fails to start.
		includeFailed: true,
		eachNode:      checkEmptyDisk,
	})
}

// checkEmptyDisk makes a node that may have lost its data wait for the cluster. Once the
// cluster's metadata is available, checkLastReplicas decides whether the node is needed.
func checkEmptyDisk(p *pass, n *node) {
	intent := p.cluster.Intent
	live := p.cluster.LiveMetadata

	// A sole controller or the future leader has no cluster to wait for.
	// checkEmptyLogElection covers an empty disk on a sole voter.
	isOwnQuorum := quorum.IsOnlyController(n.Node) || p.election.leader == n
	if live.Known() || intent.StartsRecovery || isOwnQuorum {
		return
	}
	if !n.mayHaveLostDisk() {
		return
	}

	// A dedicated controller waits only if the cluster is known to exist already.
	if !n.IsBroker() && !p.cluster.IsDeployed() {
		return
	}

	p.requestLiveMetadata()
	cause := live.Reason.Cause
	if cause == collect.NotCollected {
		return // the caller will query the controllers and run the checks again
	}

	if p.mustWaitForCluster(n, cause) {
		p.hazard(Hazard{Finding: emptyDiskFinding(n, live.Reason), Remedy: WaitOrOverride, Cause: cause})
		return
	}

	// The node may start. List the check as skipped, unless the operator has announced a new
	// cluster and no controller could be reached, which is the expected state.
	subject := "whether " + n.Title() + " is missing topic records"
	switch {
	case cause != collect.Unreachable:
		p.skip(subject, "the controllers could not be queried ("+live.Reason.Message+")")
	case intent.FirstDeploymentUntil.IsZero() || live.Reason.HasUnusableSettings:
		p.skip(subject, "no active controller was found ("+live.Reason.Message+"), which is normal for a new cluster. "+
			"If this is an existing cluster, first start the nodes that still have their data")
	}
}

// mayHaveLostDisk reports whether the node is about to format or use an empty disk that may
// replace a lost one.
func (n *node) mayHaveLostDisk() bool {
	hasFailedDisk := len(n.offline) > 0
	if hasFailedDisk || n.hasAllData() {
		return false
	}
	if n.formatsEmptyDisk() {
		return true
	}
	isStartingBroker := n.IsBroker() && !n.exits()
	return isStartingBroker && !n.hasMetadataRecords() && n.hasNeverRunOnDisks()
}

// formatsEmptyDisk reports whether ensure will format a log directory that has no data.
func (n *node) formatsEmptyDisk() bool {
	return slices.ContainsFunc(n.facts.Directories, func(dir *collect.Directory) bool {
		return dir.WillBeFormatted && !dir.HasData
	})
}

// mustWaitForCluster reports whether a node with an empty disk may belong to a cluster that
// already exists. cause is why the controllers did not provide the metadata.
func (p *pass) mustWaitForCluster(n *node, cause collect.Cause) bool {
	if p.cluster.IsDeployed() {
		return true
	}

	// Formatting cannot be undone, so it is allowed only if no controller could be reached.
	if n.formatsEmptyDisk() && cause != collect.Unreachable {
		return true
	}

	// Until the time in --first-deployment-until, a formatted node must be able to restart
	// in a new cluster.
	isFirstDeployment := !p.cluster.Intent.FirstDeploymentUntil.IsZero()
	controllersExist := cause == collect.NoLeader || cause == collect.NoAnswer
	return controllersExist && !isFirstDeployment
}

// emptyDiskFinding explains why a node with an empty disk must wait. reason is why the
// cluster metadata is unavailable.
func emptyDiskFinding(n *node, reason collect.Reason) finding.Finding {
	f := emptyDisk.At(finding.Place{File: n.File},
		"%s has an empty disk and must wait until the cluster is running", n.Title())
	f = f.WithEvidence(reason.Message).WithEvidence(reason.Details...)
	f.Why = "A broker with an empty disk can become a partition's leader, " +
		"and the other replicas then delete their records."
	if !n.IsBroker() {
		f.Why = "A controller with an empty disk can help to elect a leader that lacks committed metadata."
	}
	f.Fix = "Start the nodes that still have their data, then run this command again."

	switch reason.Cause {
	case collect.Unreachable:
		f.Fix += " If this is a new cluster, set --first-deployment-until to a time in the near future."
		if reason.HasUnusableSettings {
			f.Fix += " To connect with other client settings, pass --command-config FILE."
		}
	case collect.ClientSettings:
		f.Message = "cannot check whether it is safe to start " + n.Title() + " with an empty disk"
		f.Evidence = slices.Insert(f.Evidence, 0, "kraftctl itself cannot connect to the controllers")
		f.Fix = clientSettingsFix(reason.Hint)
	case collect.LocalError, collect.InternalError:
		f.Message = "cannot check whether it is safe to start " + n.Title() + " with an empty disk"
		f.Fix = cmp.Or(reason.Hint, "Fix the error on this machine, then run this command again.")
	}
	return f
}

// hasAllData reports whether the node has its metadata log and, according to that log,
// every log directory that it used before. Any other directory is then an additional disk.
func (n *node) hasAllData() bool {
	if !n.hasMetadataRecords() {
		return false
	}
	if !n.IsBroker() {
		return true
	}
	if registration := n.log.State.Brokers[n.NodeID]; registration != nil && len(registration.Directories) > 0 {
		return n.hasDirectories(registration.Directories)
	}
	// Before metadata.version 3.7-IV2, brokers do not register their directories.
	return n.hasAssignedReplicas(n.log.State.Image)
}

// hasAssignedReplicas reports whether the node has every replica that metadata assigns to
// it.
func (n *node) hasAssignedReplicas(metadata *image.Image) bool {
	for topic, partition := range metadata.Topics.All() {
		if !slices.Contains(partition.Replicas, n.NodeID) {
			continue
		}
		if _, ok := n.replicas()[partitionName(topic, &partition)]; !ok {
			return false
		}
	}
	return true
}

// hasNeverRunOnDisks reports whether a broker has never run with its current disks. If the
// metadata log is in one of log.dirs, only that directory counts. Otherwise, all of
// log.dirs must be unused.
func (n *node) hasNeverRunOnDisks() bool {
	if slices.Contains(n.LogDirs, n.MetadataLogDir) {
		return !n.metadataDirectory().UsedByBroker
	}
	return !slices.ContainsFunc(n.dataDirectories(), func(dir *collect.Directory) bool { return dir.UsedByBroker })
}

// clientSettingsFix returns the advice for security settings with which kraftctl cannot
// connect. hint is the advice of the connection error, and may be empty.
func clientSettingsFix(hint string) string {
	const otherSettings = "To connect with other client settings, pass --command-config FILE."
	if hint == "" {
		return "Correct the security settings that kraftctl uses to connect. " + otherSettings
	}

	fix := sentenceOf(hint)
	if !strings.Contains(hint, "--command-config") {
		fix += " " + otherSettings
	}
	return fix
}
