package scenario

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Forgetter makes copies of a cluster that lack some kinds of facts.
type Forgetter struct {
	cluster *collect.Cluster

	// bareConfigs caches the results of bareConfig, because parsing is slow.
	bareConfigs map[bareConfigKey]*collect.Config
}

type bareConfigKey struct {
	config      *collect.Config
	keepsVoters bool
}

// NewForgetter returns a Forgetter for cluster, which it never modifies.
func NewForgetter(cluster *collect.Cluster) *Forgetter {
	return &Forgetter{cluster: cluster, bareConfigs: map[bareConfigKey]*collect.Config{}}
}

// omission describes which facts are missing, and why.
type omission struct {
	kinds  collect.Kinds
	reason collect.Reason
}

// Forget returns a copy of the cluster in which the given kinds of facts are unknown for a
// reason. If the cause is [collect.NotCollected], lists become empty. Otherwise they keep their
// items, and each item becomes unknown.
//
// [collect.KindVoters] is forgotten only together with KindConfig, of which it is a part, and
// the queries of the quorum only if both KindQuorum and KindLeader are given.
func (f *Forgetter) Forget(kinds collect.Kinds, reason collect.Reason) *collect.Cluster {
	o := omission{kinds: kinds, reason: reason}
	c := *f.cluster
	c.Nodes = sliceutil.Map(c.Nodes, func(n *collect.Node) *collect.Node { return f.forgetNode(o, *n) })

	forget(o, collect.KindVersion, &c.Version)
	if kinds.Has(collect.KindVersion) {
		c.Version.Value = release.Newest() // as for any version that cannot be detected
	}
	forget(o, collect.KindLogComparison, &c.LogComparison)
	forget(o, collect.KindLiveMetadata, &c.LiveMetadata)
	forget(o, collect.KindLiveMetadata, &c.LeaderSnapshot)
	forget(o, collect.KindIntent, &c.ReportedClusterIDs)
	remove(o, collect.KindIntent, &c.Intent)
	forget(o, collect.KindMigration, &c.Migration)
	forgetSurvey(o, &c.ClusterSurvey)
	return &c
}

func forgetSurvey(o omission, s *collect.ClusterSurvey) {
	forget(o, collect.KindLint, &s.Lint)
	forget(o, collect.KindAdvertised, &s.Advertised)
	forget(o, collect.KindRecentChanges, &s.Recent)
	forget(o, collect.KindQuorum, &s.SplitBrain)
	forgetItems(o, collect.KindQuorum|collect.KindLeader, &s.Quorums, func(q *collect.QuorumQuery) {
		*q = collect.QuorumQuery{Address: q.Address, ConfigFiles: q.ConfigFiles}
		q.Status.Reason = o.reason
	})
	forgetItems(o, collect.KindAdvertisedHosts, &s.AdvertisedHosts, func(h *collect.AdvertisedHost) {
		h.Resolves = collect.NotKnown[bool](o.reason)
	})
	forgetValues(o, collect.KindRemoteConfigs, &s.RemoteConfigs)
	forgetItems(o, collect.KindBrokerProbes, &s.BrokerProbes, func(p *collect.BrokerProbe) {
		*p = collect.BrokerProbe{NodeID: p.NodeID, Failure: &o.reason}
	})
	forgetItems(o, collect.KindServedCertificates, &s.TLSListeners, func(l *collect.TLSListener) {
		forget(o, collect.KindServedCertificates, &l.Certificate)
	})
	forgetItems(o, collect.KindServerLogs, &s.ServerLogs, func(l *collect.ServerLog) {
		forget(o, collect.KindServerLogs, &l.Errors)
		forget(o, collect.KindServerLogs, &l.Recurring)
	})
	remove(o, collect.KindContacts, &s.Contacts)
	remove(o, collect.KindSecondLook, &s.SecondLook)
	remove(o, collect.KindDiskOwners, &s.DiskOwners)
	remove(o, collect.KindPods, &s.Pods)
	remove(o, collect.KindPods, &s.NodePods)
	forget(o, collect.KindStoredMetadata, &s.StoredMetadata)
}

func (f *Forgetter) forgetNode(o omission, n collect.Node) *collect.Node {
	if o.kinds.Has(collect.KindConfig) {
		keepsVoters := !o.kinds.Has(collect.KindVoters)
		n.Config.Value = f.bareConfig(n.Config.Value, keepsVoters)
		if !keepsVoters {
			n.Config.Certainty = collect.Unknown
			n.Config.Reason = o.reason
		}
	}
	forget(o, collect.KindConfig, &n.UsesJAASFile)
	forget(o, collect.KindMetadataLog, &n.MetadataLog)
	forget(o, collect.KindLeaderComparison, &n.LeaderComparison)
	forget(o, collect.KindNetwork, &n.Network)
	forgetValues(o, collect.KindStores, &n.Stores)
	forgetValues(o, collect.KindStores, &n.DynamicStores)
	if o.kinds.Has(collect.KindPlugins) {
		n.Plugins = sliceutil.Map(n.Plugins, func(p collect.Plugin) collect.Plugin {
			p.IsInstalled = collect.NotKnown[bool](o.reason)
			return p
		})
	}

	forget(o, collect.KindReadiness, &n.Readiness)
	remove(o, collect.KindReadiness, &n.HasProcess)
	remove(o, collect.KindReadiness, &n.IsLocked)
	remove(o, collect.KindQuorum, &n.IsObserver)
	forget(o, collect.KindRunningConfig, &n.RunningConfig)
	if o.kinds.Has(collect.KindServerLogs) {
		n.ServerLog = forgetServerLog(o, &n)
	}

	n.Directories = sliceutil.Map(n.Directories, func(dir *collect.Directory) *collect.Directory {
		return forgetDirectory(o, *dir)
	})
	return &n
}

// forgetServerLog returns the server log of a node without its facts. The log of a ready node is
// optional, so it becomes unreadable instead of missing.
func forgetServerLog(o omission, n *collect.Node) *collect.ServerLog {
	if !n.Ready || n.ServerLog == nil {
		return nil
	}
	return &collect.ServerLog{Path: n.ServerLog.Path, Recurring: collect.NotKnown[[]collect.LogError](o.reason)}
}

func forgetDirectory(o omission, dir collect.Directory) *collect.Directory {
	forget(o, collect.KindReplicas, &dir.Contents)
	forget(o, collect.KindDirectories, &dir.Meta)
	for _, flag := range []*bool{
		&dir.Absent, &dir.HasData, &dir.HasMetadataLog, &dir.UsedByBroker, &dir.LockedSinceFormatting,
		&dir.CleanShutdown, &dir.WillBeFormatted,
	} {
		remove(o, collect.KindDirectories, flag)
	}
	remove(o, collect.KindDirectories, &dir.ShutdownEpoch)

	remove(o, collect.KindDisks, &dir.ReadOnly)
	remove(o, collect.KindDisks, &dir.FreeBytes)
	remove(o, collect.KindDisks, &dir.TotalBytes)
	remove(o, collect.KindDisks, &dir.InaccessibleFile)
	return &dir
}

// bareConfig returns a configuration with only the node ID, the roles and the directories of
// original. Unless keepsVoters is true, it names a voter that does not exist.
func (f *Forgetter) bareConfig(original *collect.Config, keepsVoters bool) *collect.Config {
	key := bareConfigKey{config: original, keepsVoters: keepsVoters}
	if bare := f.bareConfigs[key]; bare != nil {
		return bare
	}

	settings := original.Node
	text := fmt.Sprintf("node.id=%d\nprocess.roles=%s\n", settings.NodeID, strings.Join(settings.Roles.Names(), ","))
	bare := collect.ParseConfig([]byte(text), config.Options{File: settings.File, Release: f.cluster.Version.Value})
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
func forget[T any](o omission, kind collect.Kinds, fact *collect.Fact[T]) {
	wasCollected := fact.Known() || fact.Reason.Cause != collect.NotCollected
	if o.kinds.Has(kind) && wasCollected {
		*fact = collect.NotKnown[T](o.reason)
	}
}

// remove resets a value that cannot be unknown, if its kind is omitted and not collected.
func remove[T any](o omission, kind collect.Kinds, value *T) {
	if o.kinds.Has(kind) && o.reason.Cause == collect.NotCollected {
		var zero T
		*value = zero
	}
}

// forgetItems applies makeUnknown to a copy of each item in a list, if its kind is omitted.
func forgetItems[T any](o omission, kind collect.Kinds, list *[]*T, makeUnknown func(*T)) {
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
func forgetValues[M ~map[K]collect.Fact[T], K comparable, T any](o omission, kind collect.Kinds, facts *M) {
	remove(o, kind, facts)
	if o.kinds.Has(kind) {
		unknown := M{}
		for key := range *facts {
			unknown[key] = collect.NotKnown[T](o.reason)
		}
		*facts = unknown
	}
}
