// This file derives [Node.Layout] for a node whose configuration file is not available.

package facts

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// NodeOfDirectories returns the node that has the given log directories, and possibly others.
// Its configuration is unknown. dirs must not be empty.
//
// Until the metadata logs have been read, the node is taken to be only a broker.
func NodeOfDirectories(dirs []*Directory, version release.Release, overrides []config.Property) *Node {
	node := &Node{
		Directories:             slices.SortedFunc(slices.Values(dirs), compareByPath),
		MayHaveOtherDirectories: true,
	}
	node.setLayout(config.Roles{Broker: true}, nil, version, overrides)

	title := node.Settings().Title()
	if node.StoredNodeID() < 0 {
		title = "the node in " + node.Directories[0].Path
	}
	node.Config = NotKnown[*Config](Reason{
		Cause:   NotProvided,
		Subject: "the settings, listeners and certificates of " + title,
		Message: "the node's configuration file was not passed",
	})
	return node
}

func compareByPath(a, b *Directory) int {
	return strings.Compare(a.Path, b.Path)
}

// setLayout sets Layout to the smallest configuration that gives the node its directories,
// its roles and its static voters. The addresses in it are placeholders.
func (n *Node) setLayout(roles config.Roles, voters []int32, version release.Release, overrides []config.Property) {
	// The settings are overrides, because there is no line of a file that a finding could point to.
	settings := []config.Property{
		{Key: "process.roles", Value: strings.Join(roles.Names(), ",")},
		{Key: "controller.listener.names", Value: "CONTROLLER"},
	}
	if id := n.StoredNodeID(); id >= 0 {
		settings = append(settings, config.Property{Key: "node.id", Value: strconv.Itoa(int(id))})
	}
	if len(voters) > 0 {
		entries := sliceutil.Map(voters, func(id int32) string { return fmt.Sprintf("%d@localhost:9093", id) })
		settings = append(settings, config.Property{Key: "controller.quorum.voters", Value: strings.Join(entries, ",")})
	}

	n.Layout = ParseConfig(nil, config.Options{
		File:      n.Directories[0].Path, // the place of findings about the node as a whole
		Release:   version,
		Overrides: slices.Concat(settings, WithoutDirectories(overrides)),
	})
	n.useDirectories()
}

// useDirectories makes the node's directories those of a layout from setLayout. The paths are
// set directly, because log.dirs cannot express a path with a comma.
func (n *Node) useDirectories() {
	settings := n.Settings()

	dataDirs := n.BrokerDirectories()
	if len(dataDirs) == 0 {
		dataDirs = n.Directories
	}
	settings.LogDirs = sliceutil.Map(dataDirs, func(dir *Directory) string { return dir.Path })

	// As in Kafka, the metadata log defaults to the first log directory.
	settings.MetadataLogDir = n.Directories[0].Path
	if dir, found := sliceutil.Find(n.Directories, func(dir *Directory) bool { return dir.HasMetadataLog }); found {
		settings.MetadataLogDir = dir.Path
	}
}

// InferRoles completes the layouts of the nodes of which only directories are known. The
// metadata logs of all nodes must have been read.
func (c *Cluster) InferRoles(overrides []config.Property) {
	newest := c.NodeWithNewestLog()
	for _, node := range c.Nodes {
		if !node.MayHaveOtherDirectories {
			continue
		}

		// A node that has never run knows no voters, but the other nodes do.
		voters, isStatic := node.lastVoters()
		if len(voters) == 0 && newest != nil {
			voters, isStatic = newest.lastVoters()
		}
		roles := config.Roles{Controller: slices.Contains(voters, node.StoredNodeID())}
		if !isStatic {
			voters = nil
		} else if len(node.CopiedVoters) > 0 {
			voters = node.CopiedVoters
		}

		metadata := c.NewestMetadata()
		isRegistered := metadata != nil && metadata.Brokers[node.StoredNodeID()] != nil
		roles.Broker = isRegistered || len(node.BrokerDirectories()) > 0
		node.setLayout(roles, voters, c.Version.Value, overrides)

		// A metadata log without a single partition next to it is a backup, a copy without the
		// topic data, or a separate metadata.log.dir. Unlike an empty disk, it does not show that
		// any replica is lost.
		hasOnlyMetadata := roles.Broker && node.HasMetadataLog() && node.lacksPartitions()
		if hasOnlyMetadata && metadata != nil && metadata.Topics.HasReplicaOn(node.StoredNodeID()) {
			node.ForgetReplicas(Reason{
				Cause:   NotProvided,
				Subject: fmt.Sprintf("the replicas of broker %d", node.StoredNodeID()),
				Message: "the directories have a metadata log but no partitions, as in a backup",
				Hint:    "if they are the broker's real disks, pass only its configuration file, on its host",
			})
		}
	}
}

// lacksPartitions reports whether the node's directories are known to have no partition.
func (n *Node) lacksPartitions() bool {
	return !slices.ContainsFunc(n.Directories, func(dir *Directory) bool {
		return !dir.Contents.Known() || dir.Contents.Value.Replicas.Len()+len(dir.Contents.Value.Inactive) > 0
	})
}

// lastVoters returns the voters with which the node last ran, in ascending order. isStatic is
// false if they are those of a dynamic quorum.
func (n *Node) lastVoters() (voters []int32, isStatic bool) {
	if n.MetadataLog.Known() && len(n.MetadataLog.Value.State.Voters) > 0 {
		return slices.Sorted(maps.Keys(n.MetadataLog.Value.State.Voters)), false
	}
	return n.RecordedVoters(), true
}

// ForgetReplicas makes the contents of all directories unknown. It replaces the directories,
// because they may be shared with a backup.
func (n *Node) ForgetReplicas(reason Reason) {
	n.Directories = sliceutil.Map(n.Directories, func(dir *Directory) *Directory {
		withoutContents := *dir
		withoutContents.Contents = NotKnown[*Contents](reason)
		return &withoutContents
	})
}

// WithoutDirectories returns the overrides that do not move a node's directories, which have
// been determined already.
func WithoutDirectories(overrides []config.Property) []config.Property {
	return sliceutil.Reject(overrides, func(override config.Property) bool {
		return slices.Contains([]string{"log.dirs", "log.dir", "metadata.log.dir"}, override.Key)
	})
}
