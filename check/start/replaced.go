// This file recognizes the old machine of a node that another machine has replaced.

package start

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/quorum"
)

// NodeReplaced is the rule for a machine whose node ID now belongs to another machine.
var NodeReplaced = finding.Register(finding.Rule{
	Slug:     "node-replaced",
	Severity: finding.Error,
	What: "Another process uses the node's ID, or has taken it over with other disks or another address after a " +
		"recovery that this node has missed. The finding is a warning if a broker of a recovered cluster has " +
		"none of its registered directories, and nothing else shows a replacement.",
	Why: "Two controllers with one ID can each vote, so a network partition can produce two leaders. The old disks " +
		"also lack everything that the replacement has acknowledged.",
	Fix:       "Keep Kafka stopped on the old machine, and disable its service.",
	HelpTopic: "returned-nodes",
})

// returnFacts are the facts that show whether a node has returned after a recovery, or was replaced.
const returnFacts = collect.KindConfig | collect.KindDirectories | collect.KindLiveMetadata | collect.KindQuorum |
	collect.KindLeader | collect.KindLeaderComparison | collect.KindReadiness

// reportIfReplaced reports a node that must not be repaired or started, and returns whether it did.
func reportIfReplaced(p *check.Pass, n *check.Node) bool {
	evidence := findReplacement(p, n)
	if evidence == "" {
		if !n.Facts.Config.Known() && (hasReturned(p, n) || hasNewerAddress(p, n)) {
			p.Skip("whether another machine runs as "+n.Title(), "the node's configuration file is not on this machine")
		}
		warnOfUnregisteredDisks(p, n)
		return false
	}

	f := NodeReplaced.At(finding.Place{File: n.MetadataLogDir},
		"%s has been replaced, and must not run with these disks", n.Title())
	f = f.WithEvidence(evidence)
	f.NodeID = new(n.NodeID)
	f.Fix = finding.Forbidf(finding.Start(n.NodeID), "Do not start %s with these disks.", n.Title()).
		Thenf("On the old machine of %s, make sure that Kafka is stopped, and disable its service.", n.Title()).
		Thenf("Keep the old disks until you are sure that you need none of their records.").See("returned-nodes")
	p.Hazard(check.Hazard{Finding: f, Affected: []string{n.MetadataLogDir}})
	return true
}

// warnOfUnregisteredDisks reports a stopped broker of a recovered cluster that has none of its registered
// directories. That does not block the start, because a new meta.properties file has the same effect.
func warnOfUnregisteredDisks(p *check.Pass, n *check.Node) {
	isRecovered := timeline.IsRecoveryBetween(0, n.Log.EndEpoch)
	if !isRecovered || isRunning(n) || n.Facts.MayHaveOtherDirectories || !hasUnregisteredDisks(p, n) {
		return
	}

	f := NodeReplaced.At(finding.Place{File: n.MetadataLogDir}, "another machine may have replaced %s", n.Title())
	f = f.WithEvidence(otherDirectoriesEvidence(n))
	f.Severity = finding.Warning
	f.NodeID = new(n.NodeID)
	f.Fix = finding.Forbidf(finding.Start(n.NodeID), "Do not start %s with these disks if it was replaced.", n.Title()).
		Thenf("Find out whether another machine has node.id=%d. If so, use only that machine.", n.NodeID).
		See("returned-nodes")
	p.Report(f)
}

// hasUnregisteredDisks reports whether the newest known registration of a broker has none of its disks.
func hasUnregisteredDisks(p *check.Pass, n *check.Node) bool {
	if live := p.Cluster.LiveMetadata; live.Known() {
		return n.Facts.LacksRegisteredDirectories(live.Value.Image)
	}
	return n.Facts.LacksRegisteredDirectories(n.Log.State.Image)
}

// predatesRecovery reports whether the directory with the node's metadata log was a data directory before the
// recovery. Other directories do not count, because one of them may be back after a start without it.
func predatesRecovery(n *check.Node) bool {
	id := n.MetadataDirectory().Meta.Value.DirectoryID
	holdsData := slices.Contains(n.LogDirs, n.MetadataLogDir)
	return holdsData && id != nil && slices.Contains(n.Log.DirectoriesAtRecovery, *id)
}

func otherDirectoriesEvidence(n *check.Node) string {
	return "the cluster metadata has other directory IDs for " + n.Title()
}

// mayBeReplaced reports whether the live metadata is needed to rule out a replacement.
func mayBeReplaced(p *check.Pass, n *check.Node) bool {
	return hasReturned(p, n) || n.Facts.IsBehindFollower(leaderStatus(p, n))
}

// findReplacement returns the evidence that another machine has the node's ID, or "".
func findReplacement(p *check.Pass, n *check.Node) string {
	status := leaderStatus(p, n)
	if !n.HasMetadataRecords() {
		return ""
	}
	if id := n.Facts.ClusterID(); status != nil && status.ClusterID != "" && id != "" && id != status.ClusterID {
		return ""
	}

	// An old disk that has run again has the current log, including the registration of its replacement.
	// Without the configuration, the directories may be an older copy of only some of the node's disks.
	runsElsewhere := n.Facts.HasConfigFile() && n.Facts.IsBehindFollower(status)
	if hasUnregisteredDisks(p, n) && (predatesRecovery(n) || runsElsewhere) {
		return otherDirectoriesEvidence(n)
	}
	if status == nil {
		return ""
	}

	// The leader also counts a node as caught up for some seconds after it has stopped, so that alone
	// proves nothing.
	isStopped := n.Facts.HasConfigFile() && !isRunning(n) && !n.Facts.Readiness.Value.Listening
	isActive := isStopped && status.Follower(n.NodeID) != nil

	if live := p.Cluster.LiveMetadata; live.Known() {
		if hasReturned(p, n) && hasOtherDirectories(n, live.Value.Image) {
			return otherDirectoriesEvidence(n)
		}

		// If the node's own log has the address, the operator may only have edited the configuration.
		registered := registeredEndpoints(n, live.Value.Image)
		isTakenOver := hasNewerAddress(p, n) && (isActive || hasReturned(p, n)) || isActive && hasReturned(p, n)
		if len(registered) > 0 && isTakenOver && !mayAdvertise(n, registered) {
			return fmt.Sprintf("%s is registered at %s, which is not this node's address",
				n.Title(), registered[0].Address())
		}
	}

	if isActive && timeline.IsRecoveryBetween(n.Log.EndEpoch, status.LeaderEpoch) {
		return fmt.Sprintf("a process with node ID %d has caught up with the quorum leader, but this metadata log "+
			"ends before the recovery", n.NodeID)
	}
	return ""
}

// hasNewerAddress reports whether the node's live registration has other endpoints than that in its own log.
func hasNewerAddress(p *check.Pass, n *check.Node) bool {
	live := p.Cluster.LiveMetadata
	earlier := registeredEndpoints(n, n.Log.State.Image)
	return live.Known() && len(earlier) > 0 && !slices.Equal(registeredEndpoints(n, live.Value.Image), earlier)
}

// leaderStatus returns the leader's view of the quorum, or nil. It prefers the one from before the
// disks were read, because a node that is starting may have caught up since.
func leaderStatus(p *check.Pass, n *check.Node) *quorum.Status {
	if query := p.Cluster.LeaderQuery(); query != nil {
		return query.Status.Value
	}
	if n.Facts.LeaderComparison.Known() {
		return &n.Facts.LeaderComparison.Value.Leader
	}
	return nil
}

// hasOtherDirectories reports whether state has directory IDs for the node, and the node has none of them.
func hasOtherDirectories(n *check.Node, state *image.Image) bool {
	// A node that has lost a disk, or was passed without it, still has the ID in its log. A log without
	// any ID may be that of the replacement, which is still catching up.
	earlier := n.Log.State.DirectoriesOf(n.NodeID)
	isOwn := func(id clusterid.ID) bool { return n.DirectoryWithID(id) != nil || slices.Contains(earlier, id) }
	ids := state.DirectoriesOf(n.NodeID)
	return len(ids) > 0 && len(earlier) > 0 && !slices.ContainsFunc(ids, isOwn)
}

// registeredEndpoints returns the endpoints in the node's registration, or nil if state has none.
func registeredEndpoints(n *check.Node, state *image.Image) []image.Endpoint {
	if controller := state.Controllers[n.NodeID]; controller != nil && n.IsController() {
		return controller.Endpoints
	}
	if broker := state.Brokers[n.NodeID]; broker != nil {
		return broker.Endpoints
	}
	return nil
}

// mayAdvertise reports whether one of the registered endpoints can be the node's own.
func mayAdvertise(n *check.Node, registered []image.Endpoint) bool {
	var own []config.Endpoint
	if n.Facts.HasConfigFile() {
		own = slices.Concat(n.AdvertisedControllerListeners, n.AdvertisedListeners)
	}
	earlier := registeredEndpoints(n, n.Log.State.Image)

	return slices.ContainsFunc(registered, func(endpoint image.Endpoint) bool {
		// Without a configured host, Kafka advertises the name of the machine, which only the log shows.
		mayBeOwnHost := len(earlier) == 0 || slices.Contains(earlier, endpoint)
		if len(own) == 0 {
			return mayBeOwnHost
		}
		return slices.ContainsFunc(own, func(listener config.Endpoint) bool {
			if listener.Host == "" || config.IsWildcard(listener.Host) {
				return mayBeOwnHost
			}
			return strings.EqualFold(listener.Host, endpoint.Host) && listener.Port == int(endpoint.Port)
		})
	})
}

// earlierFinding returns the first finding about the node that has one of the rules.
func earlierFinding(p *check.Pass, n *check.Node, rules ...*finding.Rule) (finding.Finding, bool) {
	return sliceutil.Find(p.Findings, func(f finding.Finding) bool {
		isSuspicion := check.HasRule(f, NodeReplaced) && f.Severity < finding.Error
		return check.HasRule(f, rules...) && !isSuspicion && f.NodeID != nil && *f.NodeID == n.NodeID
	})
}
