package check

import (
	"fmt"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// node combines the facts about a node with what the checks have predicted so far.
// Checks must not use the Disk or ReadFile of the embedded settings.
type node struct {
	*config.Node
	facts   *collect.Node
	version release.Release
	now     time.Time // when the facts were collected

	// log is the node's metadata log. It is empty, not nil, if the log is unknown.
	log *collect.MetadataLog

	// effective adds the dynamic configs in the newest known metadata to the embedded settings,
	// which are those in the file.
	effective *config.Effective

	// replacedStores are the stores that dynamic configs put into effect, by listener.
	replacedStores map[string]collect.Fact[collect.Stores]

	outcome      Outcome
	kafkaMessage string // the error that the node logs if it exits; may be empty

	// isUnformatted is true if the node exits because a directory is not formatted.
	isUnformatted bool

	// offline maps the log directories that Kafka will treat as failed to the cause.
	offline map[string]finding.Finding

	replicaIndex map[string]replica // see replicas
}

// replica is a replica together with its log directory.
type replica struct {
	*collect.Replica
	dir *collect.Directory
}

// newNode returns a node that is assumed to start until a check predicts otherwise.
func newNode(facts *collect.Node, version release.Release) *node {
	n := &node{
		Node:    facts.Settings(),
		facts:   facts,
		version: version,
		log:     facts.MetadataLog.Value,
		outcome: Starts,
		offline: map[string]finding.Finding{},
	}
	if !facts.MetadataLog.Known() {
		const noEpoch = -1
		n.log = &collect.MetadataLog{EndEpoch: noEpoch, State: &collect.Metadata{Image: image.New()}}
	}
	return n
}

// exits reports whether an earlier check has predicted that the node will exit.
func (n *node) exits() bool {
	return n.outcome == Exits
}

// startsOnceFormatted reports whether the node will not exit, or will exit only because a
// directory has yet to be formatted.
func (n *node) startsOnceFormatted() bool {
	return !n.exits() || n.isUnformatted
}

func (n *node) hasMetadataRecords() bool {
	return n.log.EndOffset > 0
}

// metadataDirectory returns the facts about metadata.log.dir. They are all unknown if the
// directory was not examined.
func (n *node) metadataDirectory() *collect.Directory {
	if dir := n.facts.Directory(n.MetadataLogDir); dir != nil {
		return dir
	}
	return &collect.Directory{Path: n.MetadataLogDir}
}

// dataDirectories returns the directories in log.dirs.
func (n *node) dataDirectories() []*collect.Directory {
	var dirs []*collect.Directory
	for _, dir := range n.facts.Directories {
		if slices.Contains(n.LogDirs, dir.Path) {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

// loadedDirectories returns the directories from which a broker will load replicas.
func (n *node) loadedDirectories() []*collect.Directory {
	return slices.DeleteFunc(n.dataDirectories(), func(dir *collect.Directory) bool {
		return !dir.Contents.Known() || n.isOffline(dir.Path)
	})
}

func (n *node) isOffline(path string) bool {
	_, offline := n.offline[path]
	return offline
}

// directoryWithID returns the node's directory that has the given ID, or nil.
func (n *node) directoryWithID(id clusterid.ID) *collect.Directory {
	for _, dir := range n.facts.Directories {
		if own := dir.Meta.Value.DirectoryID; own != nil && *own == id {
			return dir
		}
	}
	return nil
}

// replicas returns the replicas in all of the node's log directories, keyed by
// TOPIC-PARTITION.
func (n *node) replicas() map[string]replica {
	if n.replicaIndex == nil {
		n.replicaIndex = map[string]replica{}
		for _, dir := range n.facts.Directories {
			if !dir.Contents.Known() {
				continue
			}
			for _, r := range dir.Contents.Value.Replicas {
				n.replicaIndex[r.Name] = replica{Replica: r, dir: dir}
			}
		}
	}
	return n.replicaIndex
}

// quorumPlace returns the place in the configuration file that names the controllers.
func (n *node) quorumPlace() finding.Place {
	return n.Place("controller.quorum.voters", "controller.quorum.bootstrap.servers")
}

// ensureCommand returns a command that formats the node's unformatted directories.
func (n *node) ensureCommand() string {
	command := fmt.Sprintf("kraftctl ensure %s -t auto --kafka-version %s", text.ShellQuote(n.File), n.version)
	if n.IsController() && len(n.Voters) == 0 {
		command += " --no-initial-controllers"
	}
	return command
}

func partitionName(topic *image.Topic, partition *image.Partition) string {
	return fmt.Sprintf("%s-%d", topic.Name, partition.ID)
}

// replacedStores returns the keystores and truststores that dynamic configs make a broker
// use instead of those in its configuration file, by listener.
func replacedStores(cluster *collect.Cluster, broker *collect.Node) map[string]collect.Fact[collect.Stores] {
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

	replaced := map[string]collect.Fact[collect.Stores]{}
	for key := range broker.ConfigAtStartup(metadata).Applied {
		listener := config.TLSListenerOf(key)
		if stores, ok := broker.DynamicStores[listener]; ok {
			replaced[listener] = stores
		}
	}
	return replaced
}
