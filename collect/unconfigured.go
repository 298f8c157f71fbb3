package collect

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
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
		node := NodeOfDirectories(dirsByNode[id], version.Value, overrides)
		node.MetadataLog = gather(func() (*MetadataLog, error) {
			log, err := openMetadataLog(node)
			if err != nil {
				return nil, err
			}
			return readMetadataLog(node, log, verifyOnlyIfCorrupt)
		})
		cluster.Nodes = append(cluster.Nodes, node)
	}
	return cluster
}

// NodeOfDirectories returns a node of [FromDirectories] without reading its metadata log.
// dirs must not be empty, and must all have the same node ID.
func NodeOfDirectories(dirs []*Directory, version release.Release, overrides []config.Property) *Node {
	settings := defaultConfig(*dirs[0].Meta.Value.NodeID, dirs, version, overrides)
	return &Node{
		Config:                  Assume(settings, "the broker has the default settings"),
		Directories:             slices.SortedFunc(slices.Values(dirs), compareByPath),
		MayHaveOtherDirectories: true,
	}
}

func compareByPath(a, b *Directory) int {
	return strings.Compare(a.Path, b.Path)
}

// defaultConfig returns the smallest configuration that Kafka accepts for a broker.
func defaultConfig(nodeID int32, dirs []*Directory, version release.Release, overrides []config.Property) *Config {
	// A broker must name a voter other than itself. That voter is never contacted.
	otherID := nodeID ^ 1 // flipping the lowest bit yields a different ID without overflow
	text := fmt.Sprintf("process.roles=broker\nnode.id=%d\ncontroller.listener.names=CONTROLLER\n"+
		"controller.quorum.voters=%d@localhost:9093\n", nodeID, otherID)

	// Findings about the node as a whole are located at its first directory.
	options := config.Options{File: dirs[0].Path, Release: version, Disk: fsx.OS{}, Overrides: overrides}
	parsed := ParseConfig([]byte(text), options)
	parsed.useDirectories(dirs)
	return parsed
}

// useDirectories makes dirs the log directories of a default configuration. The paths are
// set directly, because log.dirs cannot express a path with a comma.
func (c *Config) useDirectories(dirs []*Directory) {
	c.Node.LogDirs = make([]string, len(dirs))
	for i, dir := range dirs {
		c.Node.LogDirs[i] = dir.Path
	}

	// As in Kafka, the metadata log defaults to the first log directory.
	c.Node.MetadataLogDir = dirs[0].Path
	if dir, found := sliceutil.Find(dirs, func(dir *Directory) bool { return dir.HasMetadataLog }); found {
		c.Node.MetadataLogDir = dir.Path
	}
}
