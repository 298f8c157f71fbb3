package collect

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// FromDirectories returns the facts about brokers whose configuration files are not
// available. dirs must have been read from this machine with their replicas, and each of
// them must have a node ID. Directories with the same node ID belong to one broker.
//
// The brokers are assumed to have Kafka's default settings, apart from overrides.
func FromDirectories(dirs []*Directory, version Fact[release.Release], overrides []config.Property) *Cluster {
	var nodeIDs []int32
	dirsByNode := map[int32][]*Directory{}
	for _, dir := range dirs {
		id := *dir.Meta.Value.NodeID
		if dirsByNode[id] == nil {
			nodeIDs = append(nodeIDs, id)
		}
		dirsByNode[id] = append(dirsByNode[id], dir)
	}

	cluster := &Cluster{Version: version, Partial: true}
	for _, id := range nodeIDs {
		own := dirsByNode[id]
		settings := defaultConfig(id, own, version.Value, overrides)
		node := &Node{
			Config:                  Assume(settings, "the broker has the default settings"),
			Directories:             slices.SortedFunc(slices.Values(own), compareByPath),
			MayHaveOtherDirectories: true,
		}
		node.MetadataLog = gather(func() (*MetadataLog, error) {
			log, err := openMetadataLog(node)
			if err != nil {
				return nil, err
			}
			return readMetadataLog(node, log, false)
		})
		cluster.Nodes = append(cluster.Nodes, node)
	}
	return cluster
}

func compareByPath(a, b *Directory) int {
	return strings.Compare(a.Path, b.Path)
}

// defaultConfig returns the smallest configuration that Kafka accepts for a broker.
func defaultConfig(nodeID int32, dirs []*Directory, version release.Release, overrides []config.Property) *Config {
	metadataDir := dirs[max(0, slices.IndexFunc(dirs, func(dir *Directory) bool { return dir.HasMetadataLog }))]
	paths := make([]string, len(dirs))
	for i, dir := range dirs {
		paths[i] = dir.Path
	}

	// A broker must name a voter other than itself. That voter is never contacted.
	text := fmt.Sprintf("process.roles=broker\nnode.id=%d\ncontroller.listener.names=CONTROLLER\n"+
		"controller.quorum.voters=%d@localhost:9093\n", nodeID, nodeID^1)

	// Findings about the node as a whole are located at its first directory.
	options := config.Options{File: paths[0], Release: version, Disk: fsx.OS{}, Overrides: overrides}
	parsed := ParseConfig([]byte(text), options)

	// The paths are set directly, because log.dirs cannot express a path with a comma.
	parsed.Node.LogDirs = paths
	parsed.Node.MetadataLogDir = metadataDir.Path
	return parsed
}
