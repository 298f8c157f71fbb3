// This file prepares the facts about a node for the transfer to another machine, and
// combines the transferred nodes into a cluster there.

package collect

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/source/nodeconfig"
)

// StorageSettings returns the configuration that consists of [nodeconfig.StorageSettings].
func (c *Config) StorageSettings() *Config {
	return ParseConfig(nodeconfig.StorageSettings(c.Node), config.Options{File: c.Node.File, Release: c.Node.Release})
}

// CheckInventory returns an error unless a decoded node has directories that
// [ReadDirectory] could have returned. Code that reads the directories relies on that.
func (n *Node) CheckInventory() error {
	if len(n.Directories) == 0 {
		return errors.New("the node has no log directories")
	}
	for _, path := range n.Settings().Directories() {
		if n.Directory(path) == nil {
			return fmt.Errorf("log directory %q is configured but not listed", path)
		}
	}

	for _, dir := range n.Directories {
		if meta := dir.Meta.Value; meta.NodeID != nil && meta.State != Formatted {
			return fmt.Errorf("log directory %q has a node ID but is not formatted", dir.Path)
		}
		if !dir.Contents.Known() {
			continue
		}
		if err := checkReplicas(dir.Contents.Value.Replicas); err != nil {
			return fmt.Errorf("log directory %q: %w", dir.Path, err)
		}
		if dir.Contents.Value.lacksTiering() {
			return fmt.Errorf("log directory %q uses tiered storage, but its remote segments are not listed", dir.Path)
		}
	}
	return nil
}

// checkReplicas returns an error unless the replicas are sorted and each is consistent
// with its name.
func checkReplicas(replicas []*Replica) error {
	previous := ""
	for _, replica := range replicas {
		if replica.Name <= previous {
			return fmt.Errorf("replica %q is unnamed, listed twice or out of order", replica.Name)
		}
		previous = replica.Name

		if !hasConsistentName(replica) {
			return fmt.Errorf("replica %q does not match its topic and partition number", replica.Name)
		}

		byEpoch := func(a, b metalog.EpochStart) int { return cmp.Compare(a.Epoch, b.Epoch) }
		if !slices.IsSortedFunc(replica.Epochs, byEpoch) {
			return fmt.Errorf("the leader epochs of replica %q are out of order", replica.Name)
		}
	}
	return nil
}

// hasConsistentName reports whether a replica's name is a plain directory name that stands
// for its topic and partition number.
func hasConsistentName(replica *Replica) bool {
	parsed, ok := parsePartitionDirectory(replica.Name)
	if !ok || !parsed.isActive() || strings.ContainsAny(replica.Name, "/\x00") {
		return false
	}
	return parsed.topic == replica.Topic && parsed.number == replica.Partition
}

// StoredNodeID returns the first node ID in the node's directories, or -1 if none has one.
func (n *Node) StoredNodeID() int32 {
	for _, dir := range n.Directories {
		if id := dir.Meta.Value.NodeID; id != nil {
			return *id
		}
	}
	return unknownNodeID
}

// BrokerDirectories returns the directories in which the node stores partitions. There are
// none if the node is only a controller.
func (n *Node) BrokerDirectories() []*Directory {
	if !n.MayHaveOtherDirectories {
		return sliceutil.Filter(n.Directories, func(dir *Directory) bool {
			return holdsReplicas(n.Settings(), dir.Path)
		})
	}

	// Without a configuration, only the files show the node's roles.
	if !slices.ContainsFunc(n.Directories, func(dir *Directory) bool { return dir.UsedByBroker }) {
		return nil
	}
	return sliceutil.Reject(n.Directories, func(dir *Directory) bool {
		return dir.HasMetadataLog && !dir.UsedByBroker // a separate metadata.log.dir
	})
}

// TransferredNode is a node whose facts were collected on another machine.
type TransferredNode struct {
	Node *Node
	// Log is the node's metadata log. Its value is nil if the node has none.
	Log Fact[*metalog.Log]
}

// Combine returns the facts about a cluster whose nodes were collected one by one. It loads
// and compares their metadata logs, and interprets their settings as version does.
//
// The nodes are not modified. Directories of one node that were collected separately are
// merged, and a directory that was collected twice counts once.
func Combine(transferred []TransferredNode, version Fact[release.Release], overrides []config.Property) *Cluster {
	nodes, sources := mergeTransferred(transferred)
	cluster := &Cluster{Version: version, Combined: true, Nodes: nodes}

	logs := map[*Node]*metalog.Log{}
	for _, node := range cluster.Nodes {
		node.reinterpret(version.Value, overrides)
		source := sources[node]
		if !source.Known() {
			node.MetadataLog = NotKnown[*MetadataLog](source.Reason)
			continue
		}
		logs[node] = source.Value
		node.MetadataLog = gather(func() (*MetadataLog, error) {
			return readMetadataLog(node, source.Value, verifyOnlyIfCorrupt)
		})
	}

	cluster.compareMetadataLogs(logs)
	cluster.Partial = !cluster.HasAllControllers()
	return cluster
}

// mergeTransferred returns a copy of each distinct node, and the metadata log of each copy.
func mergeTransferred(transferred []TransferredNode) ([]*Node, map[*Node]Fact[*metalog.Log]) {
	var nodes []*Node
	logs := map[*Node]Fact[*metalog.Log]{}
	for _, received := range transferred {
		node, isDuplicate := sliceutil.Find(nodes, received.Node.isSameNode)
		if !isDuplicate {
			clone := new(*received.Node)
			nodes = append(nodes, clone)
			logs[clone] = received.Log
			continue
		}

		// The first collection that includes the metadata log provides it.
		hadLog := slices.ContainsFunc(node.Directories, func(dir *Directory) bool { return dir.HasMetadataLog })
		if !hadLog {
			logs[node] = received.Log
		}
		node.merge(received.Node)
	}
	return nodes, logs
}

// isSameNode reports whether two nodes are formatted with the same node ID and cluster ID.
func (n *Node) isSameNode(other *Node) bool {
	id := n.StoredNodeID()
	hasID := id >= 0
	return hasID && id == other.StoredNodeID() && n.ClusterID() == other.ClusterID()
}

// merge adds what another collection of the same node has found.
func (n *Node) merge(other *Node) {
	running := n.Running || other.Running
	switch {
	case !n.MayHaveOtherDirectories:
		// n was collected with its configuration, so it already has all directories.
	case !other.MayHaveOtherDirectories:
		*n = *other // other was collected with its configuration, so it replaces n
	default:
		dirs := slices.Clone(n.Directories)
		for _, dir := range other.Directories {
			if n.Directory(dir.Path) == nil {
				dirs = append(dirs, dir)
			}
		}
		slices.SortFunc(dirs, compareByPath)
		n.Directories = dirs
	}
	n.Running = running
}

// reinterpret parses the node's configuration again, for another version and more overrides.
func (n *Node) reinterpret(version release.Release, overrides []config.Property) {
	// The directories have already been read, so an override cannot move them.
	applicable := sliceutil.Reject(overrides, func(override config.Property) bool {
		return slices.Contains([]string{"log.dirs", "log.dir", "metadata.log.dir"}, override.Key)
	})

	options := n.Config.Value.options
	options.Release = version
	options.Overrides = slices.Concat(options.Overrides, applicable)
	n.Config.Value = ParseConfig(n.Config.Value.Text, options)

	if !n.MayHaveOtherDirectories {
		return
	}
	n.Config.Value.useDirectories(n.Directories)
	if len(n.BrokerDirectories()) == 0 {
		// The default configuration is that of a broker, but this node only contributes its
		// metadata log.
		n.Settings().Roles = config.Roles{}
	}
}
