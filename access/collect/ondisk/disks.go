// This file reads the nodes whose configuration files are not available: log directories,
// archives, hosts and the volumes of pods.

package ondisk

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Disks are the disks of a node whose configuration file is not available.
type Disks struct {
	Name string // the argument, or the first directory

	// mergedNames are the arguments of the other backups that were merged into this one.
	mergedNames []string

	// Exactly one of dirs and Backup is set.
	dirs   []source.Dir // not read yet
	Backup *Backup      // read on the node's own machine

	// logOnly is set if dirs are in a backup whose facts cannot be decoded.
	logOnly *LogOnlyError

	copiedConfig *source.ConfigFile // see [source.Node.CopiedConfig]

	// The node's identity. They are "" and [facts.UnknownNodeID] if no meta.properties has them.
	ClusterID string
	NodeID    int32

	// identityErr is the I/O error that has kept the identity from being read, if any.
	identityErr error

	// log is the node's metadata log. Its value is nil if the node has none.
	log facts.Fact[*metalog.Log]

	IsStrimzi bool // the disks are the volumes of a pod that Strimzi manages
}

// BareDisks returns the disks that consist of the given directories of one node. copiedConfig may be nil.
func BareDisks(dirs []source.Dir, copiedConfig *source.ConfigFile) *Disks {
	main, hasLog := sliceutil.Find(dirs, holdsMetadataLog)
	if !hasLog {
		main = dirs[0]
	}

	disks := &Disks{Name: main.Path, dirs: dirs, NodeID: facts.UnknownNodeID, log: facts.Observe(main.Log)}
	disks.copiedConfig = copiedConfig
	if properties, err := main.Log.LogDir().Properties(); err == nil {
		disks.ClusterID = properties.ClusterID
		if !properties.NoNodeID {
			disks.NodeID = properties.NodeID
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

// DecodeDisks returns the disks in a node's backup.
func DecodeDisks(node *source.Node) (*Disks, error) {
	archive := node.Backup
	backup, err := ReadBackup(archive.Root, &archive.Manifest, archive.DisplayPath)
	if logOnly, isLogOnly := AsLogOnly(err); isLogOnly && len(node.Dirs) > 0 {
		disks := BareDisks(node.Dirs, node.CopiedConfig)
		disks.logOnly = logOnly
		return disks, nil
	}
	if err != nil {
		return nil, err
	}

	disks := &Disks{
		Name:         node.Name,
		Backup:       backup,
		copiedConfig: node.CopiedConfig,
		ClusterID:    backup.Node.ClusterID(),
		NodeID:       backup.Node.StoredNodeID(),
		log:          facts.Observe[*metalog.Log](nil),
	}
	if backup.LogError != "" {
		message := fmt.Sprintf("%s: cannot read the metadata log: %s", archive.DisplayPath, backup.LogError)
		disks.log = facts.NotKnown[*metalog.Log](facts.Reason{Cause: facts.LocalError, Message: message})
	} else if len(node.Dirs) > 0 {
		disks.log = facts.Observe(node.Dirs[0].Log)
	}
	return disks, nil
}

// BelongsWith reports whether d and other are backups that together show one state of a
// node: the same argument twice, or different directories that were collected separately.
//
// Any other backup with the same IDs is the node at another time, or a clone on another
// host. Merging it would hide its faults.
func (d *Disks) BelongsWith(other *Disks) bool {
	areBackups := d.Backup != nil && other.Backup != nil
	if !areBackups || d.NodeID < 0 || d.NodeID != other.NodeID ||
		!identity.SameCluster(d.ClusterID, other.ClusterID) {
		return false
	}
	return d.Name == other.Name || d.Backup.Node.Complements(other.Backup.Node)
}

// Merge adds the directories of another backup for which [Disks.BelongsWith] is true.
func (d *Disks) Merge(other *Disks) {
	if !d.Backup.Node.HasMetadataLog() {
		d.log = other.log
	}
	if other.Name != d.Name {
		d.mergedNames = append(d.mergedNames, other.Name)
	}
	d.Backup.Node.Merge(other.Backup.Node)
}

// IsEmptyVolume reports whether d is the volume of a pod that has no data.
func (d *Disks) IsEmptyVolume() bool {
	return source.IsPod(d.Name) && d.Backup != nil && d.Backup.Node.IsUnformatted()
}

// Read returns the facts about the node, and its metadata log. The log is nil if the node has
// none, or if it cannot be read.
func (d *Disks) Read(version release.Release, opts Options) (*facts.Node, *metalog.Log) {
	var node *facts.Node
	if d.Backup != nil {
		node = d.collectedNode(version, opts.Overrides)
	} else {
		node = d.readDirectories(version, opts)
	}
	if d.logOnly != nil {
		node.ForgetReplicas(d.logOnly.Reason())
	}

	if d.copiedConfig != nil {
		settings := d.copiedConfig.Check(version, opts.Overrides...).Node
		node.CopiedControllers = quorum.ControllerOptions(settings).Servers
		node.CopiedVoters = settings.VoterIDs()
		node.Config = facts.NotKnown[*facts.Config](facts.Reason{
			Cause:   facts.NotProvided,
			Subject: "the listeners and certificates of " + node.Settings().Title(),
			Message: "none of the log directories in " + d.copiedConfig.Name + " exists on this machine",
			Hint:    "run the command on the node's host",
		})
	}

	if node.Running && !opts.KeepRunningReplicas {
		// A running node is not about to start, and its replicas were changing while they were read.
		node.RunningDirectories = node.Directories
		node.ForgetReplicas(d.whyRunningReplicasAreUnknown())
	}
	if !opts.Kinds.Has(facts.KindMetadataLog) {
		return node, nil
	}

	log := d.logOf(node)
	if !log.Known() {
		node.MetadataLog = facts.NotKnown[*facts.MetadataLog](log.Reason)
		return node, nil
	}
	if log.Value != nil {
		node.LogPath = log.Value.LogDir().Path
		explainStrayTopics(node, log.Value)
	}
	node.MetadataLog = facts.Gather(func() (*facts.MetadataLog, error) {
		return readMetadataLog(node, log.Value, d.copiedConfig, opts)
	})
	return node, log.Value
}

// logOf returns d.log, unless it is not the metadata log of node.
func (d *Disks) logOf(node *facts.Node) facts.Fact[*metalog.Log] {
	// If a broker's directories have no metadata log, the log was either deleted or is in
	// another directory of the node. The directories alone do not show which.
	brokerDirs := node.BrokerDirectories()
	if !node.MayHaveOtherDirectories || node.HasMetadataLog() || len(brokerDirs) == 0 {
		return d.log
	}
	return facts.NotKnown[*metalog.Log](facts.Reason{
		Cause:   facts.NotProvided,
		Subject: "the metadata log of " + node.Settings().Title(),
		Message: fmt.Sprintf("directory %q was used by a broker but has no metadata log", brokerDirs[0].Path),
		Hint: "also pass the node's metadata.log.dir; to check whether the log was deleted, pass the node's " +
			"configuration with -c on its host",
	})
}

// readDirectories returns the node that consists of d.dirs.
func (d *Disks) readDirectories(version release.Release, opts Options) *facts.Node {
	dirs := make([]*facts.Directory, len(d.dirs))
	ReadInPool(len(dirs), maxDirectoryReaders, func(i int) {
		dirs[i] = readBareDirectory(d.dirs[i], opts.Kinds.Has(facts.KindReplicas))
	})

	node := facts.NodeOfDirectories(dirs, version, opts.Overrides)
	for _, dir := range dirs {
		// Even if this read has succeeded, the node may have been grouped with the wrong cluster.
		if d.identityErr != nil && dir.Meta.Value.State == facts.Formatted {
			dir.Meta = facts.NotKnown[facts.Meta](facts.FileErrorReason(d.identityErr))
		}
	}
	for _, dir := range d.dirs {
		if dir.IsLocal && !node.Running {
			node.Running, _ = source.IsInUse(fsx.OS{}, dir.Path) // a node counts as running only with evidence
		}
	}
	return node
}

// readBareDirectory reads a log directory on this machine or in an archive.
func readBareDirectory(from source.Dir, readReplicas bool) *facts.Directory {
	var disk fsx.FS = fsx.OS{}
	if !from.IsLocal {
		disk = unpackedDisk{root: from.Path, files: from.Files}
	}
	dir := readDirectory(disk, from.Path, readReplicas, withoutSkipping)
	dir.IsInArchive = !from.IsLocal
	if !isFlatCopy(from) {
		return dir
	}

	dir.HasMetadataLog = true
	if dir.Meta.Value.State == facts.Unformatted {
		dir.Meta = facts.NotKnown[facts.Meta](facts.Reason{
			Cause:   facts.NotProvided,
			Subject: "the log directory that contains " + from.Path,
			Message: "only the files of the metadata log were passed",
			Hint:    "pass the node's whole log directory",
		})
	}
	return dir
}

// collectedNode returns the node in d.Backup, with its settings as version interprets them.
func (d *Disks) collectedNode(version release.Release, overrides []config.Property) *facts.Node {
	stored := d.Backup.Node

	var node *facts.Node
	if stored.MayHaveOtherDirectories {
		node = facts.NodeOfDirectories(stored.Directories, version, overrides)
	} else {
		layout := stored.KnownSettings()
		options := layout.ParseOptions
		options.Release = version
		options.Overrides = slices.Concat(options.Overrides, facts.WithoutDirectories(overrides))
		node = &facts.Node{Layout: facts.ParseConfig(layout.Text, options), Directories: stored.Directories}
	}

	node.Running = stored.Running
	node.IsRemote = true
	node.CollectedFrom = slices.Concat([]string{d.Name}, d.mergedNames)
	node.Config = facts.NotKnown[*facts.Config](d.whyConfigWasNotCollected())
	return node
}

// NotReadFromPods returns why facts about the node in a pod are unknown. The configuration is not
// part of its subject, because the linter checks that in the pod's specification.
func NotReadFromPods(isStrimzi bool) facts.Reason {
	reason := facts.Reason{
		Cause:   facts.NotProvided,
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

func (d *Disks) whyConfigWasNotCollected() facts.Reason {
	if source.IsPod(d.Name) {
		return NotReadFromPods(d.IsStrimzi)
	}
	return facts.Reason{
		Cause:   facts.NotProvided,
		Subject: "the configurations, certificates and server logs of the collected nodes",
		Message: "only a node's disks are collected",
		Hint:    "run 'kraftctl doctor' on the node's host",
	}
}

func (d *Disks) whyRunningReplicasAreUnknown() facts.Reason {
	if source.IsPod(d.Name) {
		return NotReadFromPods(d.IsStrimzi)
	}
	return facts.Reason{
		Cause:   facts.NotProvided,
		Subject: fmt.Sprintf("the replicas of broker %d", d.NodeID),
		Message: "the broker was running",
		Hint:    "to compare its replicas with the running cluster, run 'kraftctl doctor' on its host",
	}
}

// DiskOwners returns the value of [facts.ClusterRuntime.DiskOwners].
func DiskOwners(all []*Disks) []facts.DiskOwner {
	var owners []facts.DiskOwner
	for _, disks := range all {
		if disks.ClusterID != "" {
			owners = append(owners, disks.owner())
		}
	}
	return owners
}

func (d *Disks) owner() facts.DiskOwner {
	owner := facts.DiskOwner{Directory: d.Name, ClusterID: d.ClusterID, NodeID: d.NodeID}
	if d.Backup != nil {
		owner.IsBackup = !source.IsHost(d.Name)
	} else {
		owner.IsBackup = !d.dirs[0].IsLocal || slices.ContainsFunc(d.dirs, isFlatCopy)
	}
	if log := d.log.Value; log != nil {
		if properties, err := log.LogDir().Properties(); err == nil {
			owner.DirectoryID = properties.DirectoryID
		}
	}
	return owner
}

// RunsOnHost is like [facts.Node.RunsOnHost].
func (d *Disks) RunsOnHost() bool {
	return d.Backup != nil && d.Backup.Node.Running && source.IsSSH(d.Name)
}
