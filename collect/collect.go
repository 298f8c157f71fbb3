package collect

import (
	"slices"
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

	// VerifyAllSegments reads every file of each metadata log. Otherwise, only the part
	// that Kafka loads at startup is read, unless that part turns out to be corrupt.
	VerifyAllSegments bool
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
		node := collectNode(nodeRequest, request.Kinds)
		cluster.Nodes = append(cluster.Nodes, node)

		if request.Kinds.Has(KindMetadataLog) && !node.Ready {
			node.MetadataLog = gather(func() (*MetadataLog, error) {
				log, err := openMetadataLog(node)
				if err != nil {
					return nil, err
				}
				logs[node] = log
				return readMetadataLog(node, log, request.VerifyAllSegments)
			})
		}
	}

	if request.Kinds.Has(KindStores) {
		state := cluster.NewestMetadata()
		for _, node := range cluster.Nodes {
			node.DynamicStores = openDynamicStores(node, state)
		}
	}
	if request.Kinds.Has(KindNetwork) {
		for _, node := range cluster.Nodes {
			node.Network = probeNetwork(node.Settings(), node.ConfigInEffect(cluster.NewestMetadata()).Listeners())
		}
	}
	if request.Kinds.Has(KindLogComparison) {
		cluster.LogComparison = compareNodeLogs(cluster.Nodes, logs)
	}
	return cluster
}

func collectNode(request NodeRequest, kinds Kinds) *Node {
	node := &Node{Config: request.Config, UsesJAASFile: request.UsesJAASFile, Ready: request.Ready}
	settings := node.Settings()

	if kinds.Has(KindDirectories) {
		for _, path := range slices.Sorted(slices.Values(settings.Directories())) {
			withReplicas := kinds.Has(KindReplicas) && holdsReplicas(settings, path)
			node.Directories = append(node.Directories, ReadDirectory(settings.Disk, path, withReplicas))
		}
	}
	if kinds.Has(KindStores) {
		node.Stores = openStores(request.Config)
	}
	if kinds.Has(KindPlugins) {
		node.Plugins = findPlugins(settings, request.ClassPath)
	}
	return node
}
