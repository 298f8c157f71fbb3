package ondisk

import (
	"slices"
	"sync"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// ParseConfigFile interprets a configuration file as the given Kafka version does.
func ParseConfigFile(file *source.ConfigFile, version release.Release, overrides []config.Property) *facts.Config {
	return facts.ParseConfig(file.Text, file.Options(version, overrides...))
}

// Options selects what is read from the disks of a node. [collect.Needs] describes the fields.
type Options struct {
	Kinds           facts.Kinds
	IsVersionTarget bool
	Now             func() time.Time

	Overrides []config.Property
	ClassPath func(configFile string, version release.Release) facts.Fact[[]string]

	VerifyAllSegments     bool
	KeepRunningReplicas   bool
	SkipUnchangedReplicas bool
}

// ReadConfigured adds the facts from the files that a node's configuration names, which are read with the
// permissions of the node's user. It returns the node's metadata log, or nil if the log was not opened.
func ReadConfigured(node *facts.Node, opts Options) *metalog.Log {
	var log *metalog.Log
	if opts.SkipUnchangedReplicas {
		log = collectSkippingUnchanged(node, opts)
	} else {
		// The metadata log is read last, so that the metadata of a running node is not
		// older than its replicas.
		node.Directories = collectDirectories(node, opts.Kinds, withoutSkipping)
		log = collectMetadataLog(node, opts)

		// The log of a ready node may not be open. An error leaves the strays unexplained.
		if len(strayTopicIDs(node.Directories)) > 0 {
			ownLog, _ := OpenMetadataLog(node)
			explainStrayTopics(node, ownLog)
		}
	}

	if opts.Kinds.Has(facts.KindStores) {
		node.Stores = openStores(node.Config)
	}
	if opts.Kinds.Has(facts.KindPlugins) {
		var classPath facts.Fact[[]string]
		if opts.ClassPath != nil {
			classPath = opts.ClassPath(node.Settings().File, node.Settings().Release)
		}
		node.Plugins = findPlugins(node.Settings(), classPath)
	}
	return log
}

// collectSkippingUnchanged sets node.MetadataLog and node.Directories as described for
// [collect.Needs.SkipUnchangedReplicas]. It returns the metadata log, or nil if the log was
// not opened.
func collectSkippingUnchanged(node *facts.Node, opts Options) *metalog.Log {
	// The first call of loadMetadata sets log and node.MetadataLog. Concurrent calls wait for it.
	var log *metalog.Log
	loadMetadata := sync.OnceValue(func() *brokerMetadata {
		log = collectMetadataLog(node, opts)
		return metadataForSkipping(node, opts.Now())
	})

	// Replaying the metadata keeps a processor busy, while reading the log directories mostly
	// waits for the disks. Only a directory that was shut down cleanly waits for the metadata.
	//
	// loadMetadata reads node.Directories, so that field is set only after both reads end.
	var dirs []*facts.Directory
	readTogether(
		func() { loadMetadata() },
		func() { dirs = collectDirectories(node, opts.Kinds, loadMetadata) },
	)
	node.Directories = dirs
	if log == nil || !node.MetadataLog.Known() {
		return log
	}

	// Some facts depend on the directories, which are known only now.
	loaded := node.MetadataLog.Value
	node.MetadataLog = facts.Gather(func() (*facts.MetadataLog, error) {
		return loaded, addHistoryOfDirectories(loaded, log, node)
	})
	return log
}

// collectDirectories reads a node's log directories, and returns them in the order of their
// paths. Unchanged replicas are inferred from the result of loadMetadata instead of being read.
func collectDirectories(node *facts.Node, kinds facts.Kinds, loadMetadata metadataLoader) []*facts.Directory {
	if !kinds.Has(facts.KindDirectories) {
		return nil
	}

	settings := node.Settings()
	paths := slices.Sorted(slices.Values(settings.Directories()))
	dirs := make([]*facts.Directory, len(paths))
	ReadInPool(len(paths), maxDirectoryReaders, func(i int) {
		readReplicas := kinds.Has(facts.KindReplicas) && facts.HoldsReplicas(settings, paths[i])
		dirs[i] = readDirectory(settings.Disk, paths[i], readReplicas, loadMetadata)
	})
	return dirs
}

// collectMetadataLog sets node.MetadataLog. It returns the log, or nil if the log was
// not opened.
func collectMetadataLog(node *facts.Node, opts Options) *metalog.Log {
	if !opts.Kinds.Has(facts.KindMetadataLog) {
		return nil
	}

	var log *metalog.Log
	node.MetadataLog = facts.Gather(func() (*facts.MetadataLog, error) {
		opened, err := OpenMetadataLog(node)
		if err != nil {
			return nil, err
		}
		log = opened
		return readMetadataLog(node, log, nil, opts)
	})
	return log
}
