package check

import (
	"iter"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/cluster/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Node combines the facts about a node with what the checks have predicted so far.
// Checks must not use the Disk or ReadFile of the embedded settings.
type Node struct {
	*config.Node
	Facts   *facts.Node
	Version release.Release
	Now     time.Time // when the facts were collected

	// Pod is nil unless the node was read from a Kubernetes pod. File is then the address of the pod.
	Pod *facts.Pod

	// Log is the node's metadata log. It is empty, not nil, if the log is unknown.
	Log *facts.MetadataLog

	// Effective adds the dynamic configs in the newest known metadata to the embedded settings,
	// which are those in the file.
	Effective *config.Effective

	// ReplacedStores are the stores that dynamic configs put into effect, by listener.
	ReplacedStores map[string]facts.Fact[facts.Stores]

	Outcome      Outcome
	kafkaMessage string // the error that the node logs if it exits; may be empty
	exitRule     string // the rule of the fault that makes the node exit

	// IsUnformatted is true if the node exits because a directory is not formatted.
	IsUnformatted bool

	// LostLog is the finding for the only voter if it has replicas but no usable metadata log. That
	// finding stands for all faults of meta.properties, the metadata log and the election.
	LostLog *finding.Finding

	// Offline maps the log directories that Kafka will treat as failed to the cause.
	Offline map[string]finding.Finding

	faulty facts.Kinds    // see MarkFaulty
	exits  map[string]int // the number of calls of [Pass.Exit], by rule

	replicaIndex     *facts.ReplicaIndex // see indexOfReplicas
	runningIndex     *facts.ReplicaIndex // see findRunningReplica
	reportedReplicas map[string]bool     // see MarkReplicasReported
}

// Place returns the node's configuration file, and the position of the value of the first of keys
// that the file sets.
func (n *Node) Place(keys ...string) finding.Place {
	pos := n.Pos(keys...)
	return finding.Place{File: n.File, Line: pos.Line, Column: pos.Column}
}

// StoredReplica is a replica together with its log directory.
type StoredReplica struct {
	facts.Replica
	Dir *facts.Directory
}

// newNode returns a node that is assumed to start until a check predicts otherwise.
func newNode(collected *facts.Node, version release.Release) *Node {
	n := &Node{
		Node:    collected.Settings(),
		Facts:   collected,
		Version: version,
		Log:     collected.MetadataLog.Value,
		Outcome: Starts,
		Offline: map[string]finding.Finding{},
		exits:   map[string]int{},
	}
	if !collected.MetadataLog.Known() {
		const noEpoch = -1
		n.Log = &facts.MetadataLog{EndEpoch: noEpoch, State: &facts.Metadata{Image: image.New()}}
	}
	return n
}

// facts returns n.Facts, or nil if n is nil.
func (n *Node) facts() *facts.Node {
	if n == nil {
		return nil
	}
	return n.Facts
}

// Exits reports whether an earlier check has predicted that the node will exit.
func (n *Node) Exits() bool {
	return n.Outcome == Exits
}

// MarkFaulty records that the fault which makes the node exit distorts some kinds of facts.
// For example, the replicas on another node's disk do not match the metadata. The checks that
// need such facts would only report consequences, so they no longer apply to the node.
func (n *Node) MarkFaulty(kinds facts.Kinds) {
	n.faulty |= kinds
}

// HasRejectedConfig reports whether Kafka is certain to reject the node's configuration.
func (n *Node) HasRejectedConfig() bool {
	return n.Facts.Config.Certainty == facts.Observed && n.Facts.Config.Value.Refusal != nil
}

// IsFaulty reports whether [Node.MarkFaulty] was called with any of the given kinds.
func (n *Node) IsFaulty(kinds facts.Kinds) bool {
	return n.faulty&kinds != 0
}

// StartsOnceFormatted reports whether the node will not exit, or will exit only because a
// directory has yet to be formatted.
func (n *Node) StartsOnceFormatted() bool {
	return !n.Exits() || n.IsUnformatted
}

// HasMetadataRecords reports whether the node's metadata log is known and not empty.
func (n *Node) HasMetadataRecords() bool {
	return n.Log.EndOffset > 0
}

// MetadataDirectory returns the facts about metadata.log.dir. They are all unknown if the
// directory was not examined.
func (n *Node) MetadataDirectory() *facts.Directory {
	if dir := n.Facts.Directory(n.MetadataLogDir); dir != nil {
		return dir
	}
	return &facts.Directory{Path: n.MetadataLogDir}
}

// DataDirectories returns the directories in log.dirs.
func (n *Node) DataDirectories() []*facts.Directory {
	var dirs []*facts.Directory
	for _, dir := range n.Facts.Directories {
		if slices.Contains(n.LogDirs, dir.Path) {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

// WasShutDownUncleanly reports whether a used directory in log.dirs lacks the marker of a clean shutdown.
func (n *Node) WasShutDownUncleanly() bool {
	if n.Facts.BrokerResponds {
		return false // every broker deletes its clean shutdown marker when it starts
	}
	return slices.ContainsFunc(n.DataDirectories(), func(dir *facts.Directory) bool {
		return dir.UsedByBroker && !dir.CleanShutdown
	})
}

// LoadedDirectories returns the directories from which a broker will load replicas.
func (n *Node) LoadedDirectories() []*facts.Directory {
	return slices.DeleteFunc(n.DataDirectories(), func(dir *facts.Directory) bool {
		return !dir.Contents.Known() || n.IsOffline(dir.Path)
	})
}

// IsOffline reports whether Kafka will treat a log directory as failed.
func (n *Node) IsOffline(path string) bool {
	_, offline := n.Offline[path]
	return offline
}

// FindReplica returns the node's replica with a name such as "orders-0", and whether there is one.
// If several log directories have the replica, it returns that of the last one.
func (n *Node) FindReplica(name string) (StoredReplica, bool) {
	var found StoredReplica
	found.Dir = n.indexOfReplicas().Find(name, &found.Replica)
	return found, found.Dir != nil
}

// indexOfReplicas returns the index of the replicas in all of the node's log directories.
func (n *Node) indexOfReplicas() *facts.ReplicaIndex {
	if n.replicaIndex == nil {
		n.replicaIndex = facts.NewReplicaIndex(n.Facts.Directories)
	}
	return n.replicaIndex
}

// MayHaveDuplicateReplicas is false if no partition has two directories on the node.
func (n *Node) MayHaveDuplicateReplicas() bool {
	hasNonstandardName := func(dir *facts.Directory) bool {
		return dir.Contents.Known() && dir.Contents.Value.Summary().HasNonstandardName
	}
	return len(n.indexOfReplicas().Duplicates()) > 0 || slices.ContainsFunc(n.Facts.Directories, hasNonstandardName)
}

// ReplicaCount returns the number of replicas in all of the node's log directories.
func (n *Node) ReplicaCount() int {
	count := 0
	for _, dir := range n.Facts.Directories {
		if dir.Contents.Known() {
			count += dir.Contents.Value.Replicas.Len()
		}
	}
	return count
}

// MarkReplicasReported records that a finding already describes the node's replicas of some
// partitions, so that a later check does not list them as harmless.
func (n *Node) MarkReplicasReported(partitions ...string) {
	if n.reportedReplicas == nil {
		n.reportedReplicas = map[string]bool{}
	}
	for _, partition := range partitions {
		n.reportedReplicas[partition] = true
	}
}

// IsReplicaReported reports whether [Node.MarkReplicasReported] was called for a partition.
func (n *Node) IsReplicaReported(partition string) bool {
	return n.reportedReplicas[partition]
}

// pathOnHost returns the original path of a file in the copy of a remote node's metadata
// directory. It returns any other string unchanged.
func (n *Node) pathOnHost(file string) string {
	if !n.Facts.IsRemote || n.Facts.LogPath == "" {
		return file
	}
	if rest, isInCopy := strings.CutPrefix(file, n.Facts.LogPath+"/"); isInCopy {
		return path.Join(n.MetadataLogDir, rest)
	}
	return file
}

// ForbidStart returns a fix that so far only prohibits the start of the node.
func (n *Node) ForbidStart() finding.Fix { return WithStartForbidden(finding.Fix{}, n.Node) }

// WithStartForbidden returns fix with a prohibition of a node's start, unless it already has one.
func WithStartForbidden(fix finding.Fix, node *config.Node) finding.Fix {
	start := finding.Start()
	if node.NodeID >= 0 {
		start = finding.Start(node.NodeID)
	}
	if fix.Prohibits(start) {
		return fix
	}
	return finding.Forbidf(start, "Do not start %s yet.", node.Title()).Then(fix)
}

// ExitsBecauseOf reports whether a finding of rule makes the node exit.
func (n *Node) ExitsBecauseOf(rule *finding.Rule) bool { return n.exitRule == rule.Slug }

// QuorumPlace returns the place in the configuration file that names the controllers.
func (n *Node) QuorumPlace() finding.Place {
	return n.Place("controller.quorum.voters", "controller.quorum.bootstrap.servers")
}

// ConfigArgument returns the node's configuration file for a printed command. It returns a
// placeholder if only directories were passed, because n.File is then one of those.
func (n *Node) ConfigArgument() string {
	if n.Facts.MayHaveOtherDirectories {
		return ConfigPlaceholder
	}
	return n.File
}

// SettingsLocation names the place where the user edits the node's settings. kraftctl derives the
// configuration of a pod, so that is not a file.
func (n *Node) SettingsLocation() string {
	switch {
	case n.Pod == nil:
		return n.File
	case n.Pod.Strimzi != nil:
		return "the resources of Strimzi cluster " + n.Pod.Strimzi.Name
	default:
		return "the manifests of " + n.Pod.Workload
	}
}

// DoctorCommand returns the command that diagnoses the node together with its configuration.
func (n *Node) DoctorCommand() finding.Command {
	if n.Pod != nil {
		return finding.NewCommand("kraftctl", "doctor", n.Pod.Workload).With(n.Pod.ClusterFlags...)
	}
	return finding.NewCommand("kraftctl", "doctor", n.ConfigArgument())
}

// DisklessTopics returns the sorted names of the topics in metadata for which the node needs no
// directory. The absence or the content of such a directory proves nothing.
func (n *Node) DisklessTopics(metadata *image.Image) []string {
	return metadata.DisklessTopics(n.ExplicitValue)
}

// SkipDisklessTopics lists the topics that a check of the replicas of n leaves out.
func (p *Pass) SkipDisklessTopics(n *Node) {
	if topics := n.DisklessTopics(p.Metadata); len(topics) > 0 {
		p.Skip("the records of diskless topics ("+text.JoinFirstTen(topics)+")",
			"Inkless keeps them in object storage, which kraftctl does not support")
	}
}

// LocalPartitions is like [image.Topics.WithPlacement] for the partitions that metadata assigns to
// the node, and whose records belong on its disks.
func (n *Node) LocalPartitions(metadata *image.Image) iter.Seq2[*image.Topic, image.Partition] {
	diskless := n.DisklessTopics(metadata)
	isOnNode := func(placement *image.Partition) bool { return slices.Contains(placement.Replicas, n.NodeID) }
	return func(yield func(*image.Topic, image.Partition) bool) {
		for topic, partition := range metadata.Topics.WithPlacement(isOnNode) {
			if _, isDiskless := slices.BinarySearch(diskless, topic.Name); !isDiskless && !yield(topic, partition) {
				return
			}
		}
	}
}

// PartitionName returns the name of a partition in the form TOPIC-PARTITION.
func PartitionName(topic *image.Topic, partition *image.Partition) string {
	return metadata.PartitionName(topic.Name, partition.ID)
}

// replacedStores returns the keystores and truststores that dynamic configs make a broker
// use instead of those in its configuration file, by listener.
func replacedStores(cluster *facts.Cluster, broker *facts.Node) map[string]facts.Fact[facts.Stores] {
	if len(broker.DynamicStores) == 0 {
		return nil
	}
	metadata := cluster.NewestMetadata()
	if metadata == nil {
		return nil
	}

	// A running broker applied its configs one change at a time, so all may be in effect.
	if broker.Ready {
		return broker.DynamicStores
	}

	replaced := map[string]facts.Fact[facts.Stores]{}
	for key := range broker.ConfigAtStartup(metadata).Applied {
		listener := config.TLSListenerOf(key)
		if stores, ok := broker.DynamicStores[listener]; ok {
			replaced[listener] = stores
		}
	}
	return replaced
}
