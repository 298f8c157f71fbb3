// This file reads the nodes whose configuration files are not available: log directories,
// archives, hosts and the volumes of pods.

package collect

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/source"
)

// nodeDisks are the disks of a node whose configuration file is not available.
type nodeDisks struct {
	name string // the argument, or the first directory

	// mergedNames are the arguments of the other collections that were merged into this one.
	mergedNames []string

	// Exactly one of dirs and collection is set.
	dirs       []source.Dir // not read yet
	collection *Collection  // read on the node's own machine

	// The node's identity. They are "" and unknownNodeID if no meta.properties has them.
	clusterID string
	nodeID    int32

	// identityErr is the I/O error that has kept the identity from being read, if any.
	identityErr error

	// log is the node's metadata log. Its value is nil if the node has none.
	log Fact[*metalog.Log]

	isStrimzi bool // the disks are the volumes of a pod that Strimzi manages
}

// findDisks returns the nodes in the set that have no configuration file. It records an
// invalid archive as unusable. A directory that one of the configuration files names is not a
// node of its own.
func (c *collector) findDisks() []*nodeDisks {
	var all []*nodeDisks
	for _, node := range c.set.Nodes {
		switch {
		case node.Collection != nil:
			disks, err := decodeDisks(node)
			if err != nil {
				c.unattributed.addUnusable(node.Name, ReasonOf(NotAvailable, err))
			} else if earlier, found := sliceutil.Find(all, disks.belongsWith); found {
				earlier.merge(disks)
			} else {
				disks.isStrimzi = c.isStrimziPod(disks.name)
				all = append(all, disks)
			}
		case node.Config == nil:
			if dirs := c.claimDirectories(node.Dirs); len(dirs) > 0 {
				all = append(all, bareDisks(dirs))
			}
		}
	}
	return all
}

// claimDirectories attributes directories to the configured nodes that name them, and returns
// the others.
func (c *collector) claimDirectories(dirs []source.Dir) (unclaimed []source.Dir) {
	for _, dir := range dirs {
		owners := sliceutil.Filter(c.nodes, func(n *configuredNode) bool { return dir.IsOneOf(n.settings()) })
		for _, owner := range owners {
			owner.isPassedAsDirectory = true
		}
		if len(owners) == 0 {
			unclaimed = append(unclaimed, dir)
		}
	}
	return unclaimed
}

// bareDisks returns the disks that consist of the given directories of one node.
func bareDisks(dirs []source.Dir) *nodeDisks {
	main, hasLog := sliceutil.Find(dirs, holdsMetadataLog)
	if !hasLog {
		main = dirs[0]
	}

	disks := &nodeDisks{name: main.Path, dirs: dirs, nodeID: unknownNodeID, log: Observe(main.Log)}
	if properties, err := main.Log.LogDir().Properties(); err == nil {
		disks.clusterID = properties.ClusterID
		if !properties.NoNodeID {
			disks.nodeID = properties.NodeID
		}
	} else if fsx.IsIOError(err) {
		disks.identityErr = err
	}
	return disks
}

// holdsMetadataLog reports whether dir has __cluster_metadata-0, or is a flat copy of it.
func holdsMetadataLog(dir source.Dir) bool {
	return dir.Log.LogDir().Nested || isFlatCopy(dir)
}

// isFlatCopy reports whether the files of the metadata log are in dir itself.
func isFlatCopy(dir source.Dir) bool {
	return !dir.Log.LogDir().Nested && len(dir.Log.Segments)+len(dir.Log.Snapshots) > 0
}

// decodeDisks returns the disks in a node's collection.
func decodeDisks(node *source.Node) (*nodeDisks, error) {
	archive := node.Collection
	collection, err := ReadCollection(archive.Root, &archive.Manifest, archive.DisplayPath)
	if err != nil {
		return nil, err
	}

	disks := &nodeDisks{
		name:       node.Name,
		collection: collection,
		clusterID:  collection.Node.ClusterID(),
		nodeID:     collection.Node.StoredNodeID(),
		log:        Observe[*metalog.Log](nil),
	}
	if collection.LogError != "" {
		message := fmt.Sprintf("%s: cannot read the metadata log: %s", archive.DisplayPath, collection.LogError)
		disks.log = NotKnown[*metalog.Log](Reason{Cause: LocalError, Message: message})
	} else if len(node.Dirs) > 0 {
		disks.log = Observe(node.Dirs[0].Log)
	}
	return disks, nil
}

// belongsWith reports whether d and other are collections that together show one state of a
// node: the same argument twice, or different directories that were collected separately.
//
// Any other collection with the same IDs is the node at another time, or a clone on another
// host. Merging it would hide its faults.
func (d *nodeDisks) belongsWith(other *nodeDisks) bool {
	areCollections := d.collection != nil && other.collection != nil
	if !areCollections || d.nodeID < 0 || d.nodeID != other.nodeID || d.clusterID != other.clusterID {
		return false
	}
	return d.name == other.name || d.collection.Node.complements(other.collection.Node)
}

// merge adds the directories of another collection for which [nodeDisks.belongsWith] is true.
func (d *nodeDisks) merge(other *nodeDisks) {
	if !d.collection.Node.hasMetadataLog() {
		d.log = other.log
	}
	if other.name != d.name {
		d.mergedNames = append(d.mergedNames, other.name)
	}
	d.collection.Node.merge(other.collection.Node)
}

// isEmptyVolume reports whether d is the volume of a pod that has no data.
func (d *nodeDisks) isEmptyVolume() bool {
	return source.IsPod(d.name) && d.collection != nil && d.collection.Node.IsUnformatted()
}

// read returns the facts about the node, and its metadata log. The log is nil if the node has
// none, or if it cannot be read.
func (d *nodeDisks) read(version release.Release, opts readOptions) (*Node, *metalog.Log) {
	var node *Node
	if d.collection != nil {
		node = d.collectedNode(version, opts.Overrides)
	} else {
		node = d.readDirectories(version, opts)
	}

	if node.Running && !opts.KeepRunningReplicas {
		// A running node is not about to start, and its replicas were changing while they were read.
		node.RunningDirectories = node.Directories
		node.forgetReplicas(d.whyRunningReplicasAreUnknown())
	}
	if !opts.Kinds.Has(KindMetadataLog) {
		return node, nil
	}

	log := d.logOf(node)
	if !log.Known() {
		node.MetadataLog = NotKnown[*MetadataLog](log.Reason)
		return node, nil
	}
	if log.Value != nil {
		node.LogPath = log.Value.LogDir().Path
		node.UnrecordedTopics = findUnrecordedTopics(log.Value, node.Directories)
	}
	node.MetadataLog = gather(func() (*MetadataLog, error) {
		return readMetadataLog(node, log.Value, &opts)
	})
	return node, log.Value
}

// logOf returns d.log, unless it is not the metadata log of node.
func (d *nodeDisks) logOf(node *Node) Fact[*metalog.Log] {
	// If a broker's directories have no metadata log, the log was either deleted or is in
	// another directory of the node. The directories alone do not show which.
	brokerDirs := node.BrokerDirectories()
	if !node.MayHaveOtherDirectories || node.hasMetadataLog() || len(brokerDirs) == 0 {
		return d.log
	}
	return NotKnown[*metalog.Log](Reason{
		Cause:   NotProvided,
		Subject: "the metadata log of " + node.Settings().Title(),
		Message: fmt.Sprintf("directory %q was used by a broker but has no metadata log", brokerDirs[0].Path),
		Hint:    "to check whether the log was deleted, pass the node's configuration with -c",
	})
}

// readDirectories returns the node that consists of d.dirs.
func (d *nodeDisks) readDirectories(version release.Release, opts readOptions) *Node {
	dirs := make([]*Directory, len(d.dirs))
	readInPool(len(dirs), maxDirectoryReaders, func(i int) {
		dirs[i] = readBareDirectory(d.dirs[i], opts.Kinds.Has(KindReplicas))
	})

	node := NodeOfDirectories(dirs, version, opts.Overrides)
	for _, dir := range dirs {
		// Even if this read has succeeded, the node may have been grouped with the wrong cluster.
		if d.identityErr != nil && dir.Meta.Value.State == Formatted {
			dir.Meta = NotKnown[Meta](fileErrorReason(d.identityErr))
		}
	}
	node.Running = slices.ContainsFunc(d.dirs, func(dir source.Dir) bool {
		if !dir.IsLocal {
			return false
		}
		isInUse, _ := source.IsInUse(fsx.OS{}, dir.Path) // a node counts as running only with evidence
		return isInUse
	})
	return node
}

// readBareDirectory reads a log directory on this machine or in an archive.
func readBareDirectory(from source.Dir, readReplicas bool) *Directory {
	var disk fsx.FS = fsx.OS{}
	if !from.IsLocal {
		disk = unpackedDisk{root: from.Path, files: from.Files}
	}
	dir := ReadDirectory(disk, from.Path, readReplicas)
	dir.IsInArchive = !from.IsLocal
	if !isFlatCopy(from) {
		return dir
	}

	dir.HasMetadataLog = true
	if dir.Meta.Value.State == Unformatted {
		dir.Meta = NotKnown[Meta](Reason{
			Cause:   NotProvided,
			Subject: "the log directory that contains " + from.Path,
			Message: "only the files of the metadata log were passed",
			Hint:    "pass the node's whole log directory",
		})
	}
	return dir
}

// collectedNode returns the node in d.collection, with its settings as version interprets them.
func (d *nodeDisks) collectedNode(version release.Release, overrides []config.Property) *Node {
	stored := d.collection.Node

	var node *Node
	if stored.MayHaveOtherDirectories {
		node = NodeOfDirectories(stored.Directories, version, overrides)
	} else {
		layout := stored.knownSettings()
		options := layout.options
		options.Release = version
		options.Overrides = slices.Concat(options.Overrides, withoutDirectories(overrides))
		node = &Node{Layout: ParseConfig(layout.Text, options), Directories: stored.Directories}
	}

	node.Running = stored.Running
	node.IsRemote = true
	node.collectedFrom = slices.Concat([]string{d.name}, d.mergedNames)
	node.Config = NotKnown[*Config](d.whyConfigWasNotCollected())
	return node
}

// notReadFromPods returns why facts about the node in a pod are unknown. The configuration is not
// part of its subject, because the linter checks that in the pod's specification.
func notReadFromPods(isStrimzi bool) Reason {
	reason := Reason{
		Cause:   NotProvided,
		Subject: "the certificates of the pods, and the partition replicas of running brokers",
		Message: "these checks work only inside a pod",
	}
	if isStrimzi {
		reason.Message += ", and Strimzi's image does not include kraftctl"
	} else {
		reason.Hint = "run 'kraftctl doctor' in each pod's Kafka container"
	}
	return reason
}

func (d *nodeDisks) whyConfigWasNotCollected() Reason {
	if source.IsPod(d.name) {
		return notReadFromPods(d.isStrimzi)
	}
	return Reason{
		Cause:   NotProvided,
		Subject: "the configurations, certificates and server logs of the collected nodes",
		Message: "'kraftctl backup' reads only a node's disks",
		Hint:    "run 'kraftctl doctor' on the node's host",
	}
}

func (d *nodeDisks) whyRunningReplicasAreUnknown() Reason {
	if source.IsPod(d.name) {
		return notReadFromPods(d.isStrimzi)
	}
	return Reason{
		Cause:   NotProvided,
		Subject: fmt.Sprintf("the replicas of broker %d", d.nodeID),
		Message: "the broker was running",
		Hint:    "to compare its replicas with the running cluster, run 'kraftctl doctor' on its host",
	}
}
