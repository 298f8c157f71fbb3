package rescue

import (
	"errors"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/rescue/collection"
	"github.com/kraftctl/kraftctl/rescue/reconcile"
	"github.com/kraftctl/kraftctl/source"
)

// recoverySources are the arguments of recover, sorted by what they contribute to the plan.
// A collection is the state of one node's disks, as 'kraftctl collect' saves it.
type recoverySources struct {
	logs        []string                    // the arguments that have a metadata log, including collections
	brokerDirs  []string                    // the values of --broker-dir that are not collections
	collections []*collect.OpenedCollection // archives and ssh:// hosts, from the arguments or --broker-dir

	// configs are the configuration files that stand for log directories, and configuredDirs
	// are those directories.
	configs        []string
	configuredDirs []string

	// hasFailedHost is true if an ssh:// argument could not be collected.
	hasFailedHost bool
}

// openSources fetches the hosts among the arguments and the values of --broker-dir. A host
// that cannot be collected is left out with a warning, because lost hosts are the reason
// for a recovery. The planner then treats its disks as unseen.
func openSources(app *cli.App, args, brokerDirs []string, withoutMetadata bool) (*recoverySources, error) {
	// paths[i] is arguments[i] without the node ID that can precede it, as in 3=PATH.
	argPaths, _ := source.SplitNodeIDs(args)
	arguments := slices.Concat(args, brokerDirs)
	paths := slices.Concat(argPaths, brokerDirs)
	if err := app.Opener.FetchHosts(paths); err != nil {
		return nil, err
	}

	sources := &recoverySources{}
	for i, path := range paths {
		// A host or an archive can be both an argument and a --broker-dir, but counts once.
		isRepeated := slices.Contains(paths[:i], path)
		if isRepeated && source.IsHost(path) {
			continue
		}
		if err := app.Collections.HostError(path); err != nil {
			app.Warn(err, fmt.Sprintf("Continuing without the metadata log and the replicas of %s.", path))
			sources.hasFailedHost = true
			continue
		}

		opened, err := app.Collections.Open(path)
		if err != nil {
			return nil, err
		}
		isCollection := opened != nil
		isBrokerDir := i >= len(args)
		switch {
		case isCollection && isRepeated:
			continue
		case isCollection:
			sources.addCollection(app, arguments[i], opened, withoutMetadata)
		case source.ClassifyPath(path) == source.Config:
			if err := sources.addConfigured(app, path, withoutMetadata); err != nil {
				return nil, err
			}
		case isBrokerDir && source.IsTextFile(path):
			return nil, source.MismatchError(path, "a broker's log directory for --broker-dir",
				"pass a directory in the broker's log.dirs, or the broker's server.properties")
		case isBrokerDir:
			sources.brokerDirs = append(sources.brokerDirs, path)
		default:
			sources.logs = append(sources.logs, arguments[i])
		}
	}
	return sources, nil
}

// addConfigured records the metadata log of the node with the given configuration file and, for
// a broker, its log directories.
func (s *recoverySources) addConfigured(app *cli.App, file string, withoutMetadata bool) error {
	if slices.Contains(s.configs, file) {
		return nil // the file is both an argument and a --broker-dir
	}
	node, err := app.Opener.ReadLocations(file)
	if err != nil {
		return err
	}

	// A broker that has lost its metadata log still contributes its replicas.
	if !node.IsBroker() || withoutMetadata || source.HasMetadataLog(node.MetadataLogDir) {
		s.logs = append(s.logs, file)
	}
	s.configs = append(s.configs, file)
	s.configuredDirs = append(s.configuredDirs, node.Directories()...)
	if !node.IsBroker() {
		return nil
	}

	// The replicas are listed with kraftctl's permissions, but the file's owner chose the paths.
	for _, dir := range node.LogDirs {
		if err := source.CheckConfiguredDirectory(node, dir); err != nil {
			return err
		}
	}
	s.brokerDirs = append(s.brokerDirs, node.LogDirs...)
	return nil
}

// selectLocalNodes returns those of the configuration files that stand for their log directories.
// The others provide only settings: their nodes are dead, run on other machines, or are covered by
// --broker-dir.
func (o *recoverOptions) selectLocalNodes(files []string) []string {
	isLocal := map[string]bool{}
	for id, node := range o.Configs {
		storedID := collect.ReadMeta(node.Disk, node.MetadataLogDir).Value.NodeID
		isOwnDisk := storedID != nil && *storedID == id
		isLocal[node.File] = isOwnDisk && !slices.Contains(o.Dead, id) && !containsDir(o.brokers, node.MetadataLogDir)
	}
	local := sliceutil.Filter(files, func(file string) bool { return isLocal[file] })

	switch {
	case len(o.brokers) > 0 && o.rebuild.withoutMetadata:
		return nil // the user has chosen the disks from which to rebuild the metadata
	case len(o.brokers) == 0 && len(local) == 0:
		return files // opening them reports what is missing
	default:
		return local
	}
}

// addCollection records a collection, and also lists its argument in s.logs if it
// contributes a metadata log.
func (s *recoverySources) addCollection(
	app *cli.App, argument string, opened *collect.OpenedCollection, withoutMetadata bool,
) {
	s.collections = append(s.collections, opened)

	// A recovery without metadata takes the feature levels from bootstrap.checkpoint. An
	// argument of the form PATH@POINT (opened.Target.Earlier) is listed so that it is rejected later.
	mayHaveBootstrap := withoutMetadata && len(opened.Target.Logs) > 0
	if opened.HasMetadataLog() || opened.Target.Earlier || mayHaveBootstrap {
		s.logs = append(s.logs, argument)
	}
	if opened.LogError != "" {
		app.Warn(fmt.Errorf("%s: cannot read the metadata log: %s", opened.Target.Src.DisplayPath, opened.LogError),
			"Continuing without this metadata log.")
	}
}

// errNoLogs is returned if the only metadata logs may be on hosts that could not be collected.
var errNoLogs = cli.UsageError(errors.New("none of the nodes that could be read has a metadata log"),
	"pass the log directory, the archive or the ssh:// address of a surviving controller")

// addInventories returns the inventories of the directories on this machine together with
// those of the collections. An inventory lists the replicas on one broker.
//
// A directory can occur twice: when --continue asks for a new plan, the command that it
// prints adds a node's directories to the original arguments. Only the most recent state of
// such a directory is used.
func (s *recoverySources) addInventories(app *cli.App, inventories []reconcile.Inventory) []reconcile.Inventory {
	for _, opened := range slices.SortedStableFunc(slices.Values(s.collections), mostRecentFirst) {
		inventories = addCollectedInventory(app, inventories, opened)
	}
	slices.SortFunc(inventories, compareBrokerIDs)
	return inventories
}

// addCollectedInventory adds the log directories of one collection to inventories. It skips,
// with a warning, the directories that are unusable or that inventories already has.
func addCollectedInventory(
	app *cli.App, inventories []reconcile.Inventory, opened *collect.OpenedCollection,
) []reconcile.Inventory {
	node := opened.Node
	collected := collection.InventoryOf(opened.Collection)
	for _, unusable := range collected.Unusable {
		// The error is not wrapped, because its hint assumes that the user passed the
		// directory as an argument.
		app.Warn(fmt.Errorf("%s: %s", opened.Target.Src.DisplayPath, unusable.Error()),
			"Continuing without this directory. If its disk is only unmounted, mount it and collect the node again.")
	}

	for _, dir := range collected.Directories {
		if isInventoried(inventories, dir) {
			duplicate := fmt.Errorf("the arguments contain two copies of log directory %q of broker %d",
				dir.Path, *dir.Meta.Value.NodeID)
			app.Warn(duplicate, "Ignoring the copy in "+opened.Target.Src.DisplayPath+
				", because another argument has a more recent copy.")
			continue
		}
		inventories = reconcile.AddDirectory(inventories, dir, node.Running)
	}

	// A complete collection shows that the broker has no further log directories.
	if collected.IsComplete && node.Settings().IsBroker() {
		isOwn := func(inventory reconcile.Inventory) bool { return inventory.BrokerID == node.StoredNodeID() }
		if i := slices.IndexFunc(inventories, isOwn); i >= 0 {
			inventories[i].HasAllDirectories = true
		}
	}
	return inventories
}

// mostRecentFirst orders collections by age. All hosts count as equally recent, so that the
// plan does not depend on which of them answered first.
func mostRecentFirst(a, b *collect.OpenedCollection) int {
	aIsHost := source.IsHost(a.Target.Src.DisplayPath)
	bIsHost := source.IsHost(b.Target.Src.DisplayPath)

	switch {
	case aIsHost && bIsHost:
		return 0
	case aIsHost:
		return -1
	case bIsHost:
		return 1
	default:
		return b.Time.Compare(a.Time)
	}
}

// isInventoried reports whether the inventory of dir's broker already has a directory with
// the same path or directory ID.
func isInventoried(inventories []reconcile.Inventory, dir *collect.Directory) bool {
	meta := dir.Meta.Value
	isSame := func(other *collect.Directory) bool {
		otherID := other.Meta.Value.DirectoryID
		hasSameID := meta.DirectoryID != nil && otherID != nil && *meta.DirectoryID == *otherID
		return hasSameID || other.Path == dir.Path
	}
	return slices.ContainsFunc(inventories, func(inventory reconcile.Inventory) bool {
		return inventory.BrokerID == *meta.NodeID && slices.ContainsFunc(inventory.Directories, isSame)
	})
}

// addConfigs adds the collected settings of the nodes whose configuration the user did not
// pass. The plan takes the roles and the paths in its commands from them.
func (s *recoverySources) addConfigs(configs map[int32]config.Node) {
	for _, opened := range s.collections {
		node := opened.Node
		id := node.StoredNodeID()
		if id < 0 || node.MayHaveOtherDirectories {
			continue // the collected settings are incomplete
		}
		if _, isPassed := configs[id]; !isPassed {
			configs[id] = *node.Settings()
		}
	}
}
