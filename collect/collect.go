package collect

import (
	"slices"
	"sync"
	"time"

	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Request describes which facts to collect, and about which nodes.
type Request struct {
	Kinds   Kinds
	Time    time.Time
	Version Fact[release.Release]
	Nodes   []NodeRequest

	// LiveMetadata is copied to [Cluster.LiveMetadata], if the caller has already fetched it.
	LiveMetadata Fact[*Metadata]

	// VerifyAllSegments decodes every file of each metadata log. Otherwise, only what Kafka
	// checks or loads at startup is read, unless that turns out to be corrupt.
	VerifyAllSegments bool

	// SkipUnchangedReplicas avoids reading the replicas of a stopped broker that have not
	// changed since a clean shutdown, and that other brokers can replace. Such a [Replica] has
	// only the topic ID and the end offset that the broker recorded, and can be compared only
	// with the broker's own metadata; see [Node.ReadSkippedReplicas].
	SkipUnchangedReplicas bool
}

// NodeRequest identifies a node whose files are on this machine. The files are read
// through the Disk of its configuration, which has the permissions of the node's user.
type NodeRequest struct {
	Config       Fact[*Config]
	UsesJAASFile Fact[bool]

	// ClassPath lists the entries of Kafka's class path, in Java's notation.
	ClassPath Fact[[]string]

	// Ready is copied to [Node.Ready]. The metadata log of a ready node is not read.
	Ready bool
}

// Collect gathers facts from the files on this machine. It does not contact the cluster;
// see [QueryControllers]. The caller sets [Cluster.Partial] and [Cluster.Intent].
func Collect(request Request) *Cluster {
	cluster := &Cluster{Time: request.Time, Version: request.Version, LiveMetadata: request.LiveMetadata}

	logs := map[*Node]*metalog.Log{}
	for _, nodeRequest := range request.Nodes {
		node, log := collectNode(nodeRequest, request)
		cluster.Nodes = append(cluster.Nodes, node)
		if log != nil {
			logs[node] = log
		}
	}

	// Dynamic configs can change a node's key stores and listeners, so these facts are
	// collected after all metadata logs have been read.
	if request.Kinds.Has(KindStores) {
		state := cluster.NewestMetadata()
		for _, node := range cluster.Nodes {
			node.DynamicStores = openDynamicStores(node, state)
		}
	}
	if request.Kinds.Has(KindNetwork) {
		for _, node := range cluster.Nodes {
			listeners := node.ConfigInEffect(cluster.NewestMetadata()).Listeners()
			node.Network = probeNetwork(node.Settings(), listeners)
		}
	}
	if request.Kinds.Has(KindLogComparison) {
		cluster.compareMetadataLogs(logs)
	}
	return cluster
}

// collectNode reads the facts about one node. It also returns the node's metadata log, or
// nil if the log was not opened.
func collectNode(nodeRequest NodeRequest, request Request) (*Node, *metalog.Log) {
	node := &Node{Config: nodeRequest.Config, UsesJAASFile: nodeRequest.UsesJAASFile, Ready: nodeRequest.Ready}

	var log *metalog.Log
	if request.SkipUnchangedReplicas {
		log = collectSkippingUnchanged(node, request)
	} else {
		// The metadata log is read last, so that the metadata of a running node is not
		// older than its replicas.
		node.Directories = collectDirectories(node, request.Kinds, withoutSkipping)
		log = collectMetadataLog(node, request)
	}

	if request.Kinds.Has(KindStores) {
		node.Stores = openStores(nodeRequest.Config)
	}
	if request.Kinds.Has(KindPlugins) {
		node.Plugins = findPlugins(node.Settings(), nodeRequest.ClassPath)
	}
	return node, log
}

// collectSkippingUnchanged sets node.MetadataLog and node.Directories as described for
// [Request.SkipUnchangedReplicas]. It returns the metadata log, or nil if the log was
// not opened.
func collectSkippingUnchanged(node *Node, request Request) *metalog.Log {
	// The first call of loadMetadata sets log and node.MetadataLog. Concurrent calls wait for it.
	var log *metalog.Log
	loadMetadata := sync.OnceValue(func() *brokerMetadata {
		log = collectMetadataLog(node, request)
		return metadataForSkipping(node, request.Time)
	})

	// Replaying the metadata keeps a processor busy, while reading the log directories mostly
	// waits for the disks. Only a directory that was shut down cleanly waits for the metadata.
	//
	// loadMetadata reads node.Directories, so that field is set only after both reads end.
	var dirs []*Directory
	readTogether(
		func() { loadMetadata() },
		func() { dirs = collectDirectories(node, request.Kinds, loadMetadata) },
	)
	node.Directories = dirs
	if log == nil || !node.MetadataLog.Known() {
		return log
	}

	// The list of deleted topics depends on the replicas, which are known only now.
	loaded := node.MetadataLog.Value
	node.MetadataLog = gather(func() (*MetadataLog, error) {
		err := loaded.addDeletedTopics(log, node.Directories)
		return loaded, err
	})
	return log
}

// collectDirectories reads a node's log directories, and returns them in the order of their
// paths. Unchanged replicas are inferred from the result of loadMetadata instead of being read.
func collectDirectories(node *Node, kinds Kinds, loadMetadata metadataLoader) []*Directory {
	if !kinds.Has(KindDirectories) {
		return nil
	}

	settings := node.Settings()
	paths := slices.Sorted(slices.Values(settings.Directories()))
	dirs := make([]*Directory, len(paths))
	readInPool(len(paths), maxDirectoryReaders, func(i int) {
		readReplicas := kinds.Has(KindReplicas) && holdsReplicas(settings, paths[i])
		dirs[i] = readDirectory(settings.Disk, paths[i], readReplicas, loadMetadata)
	})
	return dirs
}

// collectMetadataLog sets node.MetadataLog. It returns the log, or nil if the log was
// not opened.
func collectMetadataLog(node *Node, request Request) *metalog.Log {
	if !request.Kinds.Has(KindMetadataLog) || node.Ready {
		return nil
	}

	var log *metalog.Log
	node.MetadataLog = gather(func() (*MetadataLog, error) {
		opened, err := openMetadataLog(node)
		if err != nil {
			return nil, err
		}
		log = opened
		return readMetadataLog(node, log, request.VerifyAllSegments)
	})
	return log
}
