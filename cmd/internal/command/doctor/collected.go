package doctor

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/source"
	"github.com/kraftctl/kraftctl/source/kafkaversion"
)

// combineCollected returns the nodes from archives, hosts and pods as one cluster, or nil if there
// are none. It adds the collections that cannot be decoded to set.Unusable. If the Kafka version
// on this machine is only a guess, the version that was recorded in a collection takes precedence.
func combineCollected(
	app *cli.App, set *source.Set, detected kafkaversion.Result, overrides []config.Property,
) *collect.Cluster {
	version := cli.VersionFact(detected, nil, nil)
	var nodes []collect.TransferredNode
	for _, node := range set.Nodes {
		if node.Collection == nil {
			continue
		}
		collection, err := app.Collections.Decode(node.Collection)
		if err != nil {
			set.Unusable = append(set.Unusable, source.Unusable{Name: node.Name, Problem: source.Unavailable, Err: err})
			node.Dirs = nil
			continue
		}
		if collection.Version.Known() && version.Certainty != collect.Observed {
			version = collection.Version
		}
		nodes = append(nodes, collect.TransferredNode{Node: collection.Node, Log: collectedLog(node, collection)})
	}
	if len(nodes) == 0 && len(set.Pods) == 0 {
		return nil
	}

	cluster := collect.Combine(nodes, version, overrides)
	for _, description := range set.Pods {
		pod := collect.NewPod(description)
		pod.HasEmptyVolume = app.Collections.IsEmptyPod(pod.Address)
		cluster.Pods = append(cluster.Pods, pod)
	}
	return cluster
}

// collectedLog returns the metadata log in a collection. The value is nil if the node has no
// log, and unknown if the log could not be read on the node.
func collectedLog(node *source.Node, collection *collect.Collection) collect.Fact[*metalog.Log] {
	if message := collection.LogError; message != "" {
		return collect.NotKnown[*metalog.Log](collect.Reason{
			Cause:   collect.LocalError,
			Message: fmt.Sprintf("%s: cannot read the metadata log: %s", node.Collection.DisplayPath, message),
		})
	}
	if len(node.Dirs) == 0 {
		return collect.Observe[*metalog.Log](nil)
	}
	return collect.Observe(node.Dirs[0].Log)
}

// preferLiveMetadata discards the metadata that was read from a pod's volume if the active
// controller of the pod's workload has provided the current metadata. The older metadata
// would only repeat or contradict the findings.
func preferLiveMetadata(set *source.Set, clusters []*collect.Cluster) {
	livePods := podsWithLiveMetadata(set, clusters)
	for _, cluster := range clusters {
		// The path of a directory on a volume starts with the address of its pod.
		directory := cluster.StoredMetadata.Value.Directory
		containsDirectory := func(pod string) bool { return strings.HasPrefix(directory+"/", pod+"/") }
		if slices.ContainsFunc(livePods, containsDirectory) {
			cluster.StoredMetadata = collect.Fact[collect.StoredMetadata]{}
		}
	}
}

// podsWithLiveMetadata returns the addresses of the pods in those workloads whose active
// controller has provided its metadata through a port-forward.
func podsWithLiveMetadata(set *source.Set, clusters []*collect.Cluster) []string {
	var pods []string
	for _, cluster := range clusters {
		query := cluster.LeaderQuery()
		if query == nil || !cluster.LiveMetadata.Known() {
			continue
		}
		for _, running := range set.Clusters {
			if running.Address == query.Address {
				pods = append(pods, running.Pods...)
			}
		}
	}
	return pods
}
