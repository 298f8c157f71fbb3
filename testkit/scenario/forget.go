package scenario

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Forgetter makes copies of a cluster that lack some kinds of facts.
type Forgetter struct {
	cluster *facts.Cluster

	// bareConfigs caches the results of bareConfig, because parsing is slow.
	bareConfigs map[bareConfigKey]*facts.Config
}

type bareConfigKey struct {
	config      *facts.Config
	keepsVoters bool
}

// NewForgetter returns a Forgetter for cluster, which it never modifies.
func NewForgetter(cluster *facts.Cluster) *Forgetter {
	return &Forgetter{cluster: cluster, bareConfigs: map[bareConfigKey]*facts.Config{}}
}

// omission describes which facts are missing, and why.
type omission struct {
	kinds  facts.Kinds
	reason facts.Reason
}

// Forget returns a copy of the cluster in which the given kinds of facts are unknown for a
// reason. If the cause is [facts.NotCollected], lists become empty. Otherwise they keep their
// items, and each item becomes unknown.
//
// [facts.KindVoters] is forgotten only together with KindConfig, of which it is a part, and
// the queries of the quorum only if both KindQuorum and KindLeader are given.
func (f *Forgetter) Forget(kinds facts.Kinds, reason facts.Reason) *facts.Cluster {
	o := omission{kinds: kinds, reason: reason}
	c := *f.cluster
	c.Nodes = sliceutil.Map(c.Nodes, func(n *facts.Node) *facts.Node { return f.forgetNode(o, *n) })

	forget(o, facts.KindVersion, &c.Version)
	if kinds.Has(facts.KindVersion) {
		c.Version.Value = release.Newest() // as for any version that cannot be detected
	}
	forget(o, facts.KindLogComparison, &c.LogComparison)
	forget(o, facts.KindLiveMetadata, &c.LiveMetadata)
	forget(o, facts.KindLiveMetadata, &c.LeaderSnapshot)
	forget(o, facts.KindLiveMetadata, &c.LeaderDeletions)
	forget(o, facts.KindLiveMetadata, &c.LeaderElectsUncleanly)
	forget(o, facts.KindIntent, &c.ReportedClusterIDs)
	remove(o, facts.KindIntent, &c.Intent)
	forget(o, facts.KindMigration, &c.Migration)
	forgetRuntime(o, &c.ClusterRuntime)
	return &c
}

func forgetRuntime(o omission, s *facts.ClusterRuntime) {
	forget(o, facts.KindLint, &s.Lint)
	forget(o, facts.KindAdvertised, &s.Advertised)
	forget(o, facts.KindRecentChanges, &s.Recent)
	forget(o, facts.KindQuorum, &s.SplitBrain)
	forgetItems(o, facts.KindQuorum|facts.KindLeader, &s.Quorums, func(q *facts.QuorumQuery) {
		*q = facts.QuorumQuery{Address: q.Address, ConfigFiles: q.ConfigFiles}
		q.Status.Reason = o.reason
	})
	forgetItems(o, facts.KindAdvertisedHosts, &s.AdvertisedHosts, func(h *facts.AdvertisedHost) {
		h.Resolves = facts.NotKnown[bool](o.reason)
	})
	forgetValues(o, facts.KindRemoteConfigs, &s.RemoteConfigs)
	forgetItems(o, facts.KindBrokerProbes, &s.BrokerProbes, func(p *facts.BrokerProbe) {
		*p = facts.BrokerProbe{NodeID: p.NodeID, Failure: &o.reason}
	})
	forgetItems(o, facts.KindServedCertificates, &s.TLSListeners, func(l *facts.TLSListener) {
		forget(o, facts.KindServedCertificates, &l.Certificate)
	})
	forgetItems(o, facts.KindServerLogs, &s.ServerLogs, func(l *facts.ServerLog) {
		forget(o, facts.KindServerLogs, &l.Errors)
		forget(o, facts.KindServerLogs, &l.Recurring)
	})
	remove(o, facts.KindContacts, &s.Contacts)
	remove(o, facts.KindSecondLook, &s.SecondLook)
	remove(o, facts.KindDiskOwners, &s.DiskOwners)
	remove(o, facts.KindPods, &s.Pods)
	forget(o, facts.KindStoredMetadata, &s.StoredMetadata)
}

func (f *Forgetter) forgetNode(o omission, n facts.Node) *facts.Node {
	if o.kinds.Has(facts.KindConfig) && n.HasConfigFile() {
		keepsVoters := !o.kinds.Has(facts.KindVoters)
		n.Config.Value = f.bareConfig(n.Config.Value, keepsVoters)
		if !keepsVoters {
			n.Config.Certainty = facts.Unknown
			n.Config.Reason = o.reason
		}
	}
	forget(o, facts.KindConfig, &n.UsesJAASFile)
	forget(o, facts.KindMetadataLog, &n.MetadataLog)
	forget(o, facts.KindLeaderComparison, &n.LeaderComparison)
	forget(o, facts.KindLiveMetadata, &n.LaterRecords)
	remove(o, facts.KindLiveMetadata, &n.StalledReplicas)
	remove(o, facts.KindLiveMetadata, &n.AreStalledReplicasDenied)
	remove(o, facts.KindLiveMetadata, &n.NewerBroker)
	forget(o, facts.KindLiveMetadata, &n.EpochEnds)
	forget(o, facts.KindLiveMetadata, &n.KeptTopicConfigs)
	forget(o, facts.KindNetwork, &n.Network)
	forgetValues(o, facts.KindStores, &n.Stores)
	forgetValues(o, facts.KindStores, &n.DynamicStores)
	if o.kinds.Has(facts.KindPlugins) {
		n.Plugins = sliceutil.Map(n.Plugins, func(p facts.Plugin) facts.Plugin {
			p.IsInstalled = facts.NotKnown[bool](o.reason)
			return p
		})
	}

	forget(o, facts.KindReadiness, &n.Readiness)
	remove(o, facts.KindReadiness, &n.HasProcess)
	remove(o, facts.KindReadiness, &n.IsLocked)
	remove(o, facts.KindQuorum, &n.IsObserver)
	forget(o, facts.KindRunningConfig, &n.RunningConfig)
	if o.kinds.Has(facts.KindServerLogs) {
		n.ServerLog = forgetServerLog(o, &n)
	}

	n.Directories = sliceutil.Map(n.Directories, func(dir *facts.Directory) *facts.Directory {
		return forgetDirectory(o, *dir)
	})
	return &n
}

// forgetServerLog returns the server log of a node without its facts. The log of a ready node is
// optional, so it becomes unreadable instead of missing.
func forgetServerLog(o omission, n *facts.Node) *facts.ServerLog {
	if !n.Ready || n.ServerLog == nil {
		return nil
	}
	return &facts.ServerLog{Path: n.ServerLog.Path, Recurring: facts.NotKnown[[]facts.LogError](o.reason)}
}

func forgetDirectory(o omission, dir facts.Directory) *facts.Directory {
	forget(o, facts.KindReplicas, &dir.Contents)
	forget(o, facts.KindDirectories, &dir.Meta)
	for _, flag := range []*bool{
		&dir.Absent, &dir.HasData, &dir.HasMetadataLog, &dir.UsedByBroker, &dir.LockedSinceFormatting,
		&dir.CleanShutdown, &dir.WillBeFormatted,
	} {
		remove(o, facts.KindDirectories, flag)
	}
	remove(o, facts.KindDirectories, &dir.ShutdownEpoch)

	remove(o, facts.KindDisks, &dir.ReadOnly)
	remove(o, facts.KindDisks, &dir.FreeBytes)
	remove(o, facts.KindDisks, &dir.TotalBytes)
	remove(o, facts.KindDisks, &dir.InaccessibleFile)
	return &dir
}

// bareConfig returns a configuration with only the node ID, the roles and the directories of
// original. Unless keepsVoters is true, it names a voter that does not exist.
func (f *Forgetter) bareConfig(original *facts.Config, keepsVoters bool) *facts.Config {
	key := bareConfigKey{config: original, keepsVoters: keepsVoters}
	if bare := f.bareConfigs[key]; bare != nil {
		return bare
	}

	settings := original.Node
	text := fmt.Sprintf("node.id=%d\nprocess.roles=%s\n", settings.NodeID, strings.Join(settings.Roles.Names(), ","))
	bare := facts.ParseConfig([]byte(text), config.Options{File: settings.File, Release: f.cluster.Version.Value})
	bare.Refusal = nil
	bare.Node.NodeID = settings.NodeID
	bare.Node.Roles = settings.Roles
	bare.Node.LogDirs = settings.LogDirs
	bare.Node.MetadataLogDir = settings.MetadataLogDir
	bare.Node.Voters = []config.Voter{{ID: 999}}
	if keepsVoters {
		bare.Node.Voters = settings.Voters
		bare.Node.BootstrapServers = settings.BootstrapServers
	}
	f.bareConfigs[key] = bare
	return bare
}

// forget makes a fact unknown if its kind is omitted. A fact that was never collected stays so.
func forget[T any](o omission, kind facts.Kinds, fact *facts.Fact[T]) {
	wasCollected := fact.WasRequested()
	if o.kinds.Has(kind) && wasCollected {
		*fact = facts.NotKnown[T](o.reason)
	}
}

// remove resets a value that cannot be unknown, if its kind is omitted and not collected.
func remove[T any](o omission, kind facts.Kinds, value *T) {
	if o.kinds.Has(kind) && o.reason.Cause == facts.NotCollected {
		var zero T
		*value = zero
	}
}

// forgetItems applies makeUnknown to a copy of each item in a list, if its kind is omitted.
func forgetItems[T any](o omission, kind facts.Kinds, list *[]*T, makeUnknown func(*T)) {
	remove(o, kind, list)
	if o.kinds.Has(kind) {
		*list = sliceutil.Map(*list, func(original *T) *T {
			item := *original
			makeUnknown(&item)
			return &item
		})
	}
}

// forgetValues is like forgetItems, for a map of facts.
func forgetValues[M ~map[K]facts.Fact[T], K comparable, T any](o omission, kind facts.Kinds, collected *M) {
	remove(o, kind, collected)
	if o.kinds.Has(kind) {
		unknown := M{}
		for key := range *collected {
			unknown[key] = facts.NotKnown[T](o.reason)
		}
		*collected = unknown
	}
}
