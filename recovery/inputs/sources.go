package inputs

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/datadir"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/recovery"
	"github.com/kraftctl/kraftctl/recovery/backup"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// recoverySources are the arguments of recover, sorted by what they contribute to the plan.
type recoverySources struct {
	logs       []string               // the arguments that have a metadata log, including backups
	brokerDirs []string               // the brokers' log directories on this machine
	backups    []*ondisk.OpenedBackup // archives and ssh:// hosts

	brokerConfigs   []string      // the configuration files of the brokers on this machine
	emptyDirs       []string      // the configured log directories that are unformatted and have no replicas
	directoryCounts map[int32]int // the length of log.dirs in each broker's configuration file

	foundAt map[int32][]string // the ssh:// arguments, by node ID
	disks   configuredDisks

	// hasFailedHost is true if an ssh:// argument could not be read.
	hasFailedHost bool
}

// configuredDisks has the file system of each directory that a configuration file names, by clean path.
// The file's owner chose the path, so root must read the directory with that user's permissions.
type configuredDisks map[string]fsx.FS

// of returns the file system through which to read the log directory dir.
func (d configuredDisks) of(dir string) fsx.FS {
	if disk, isConfigured := d[filepath.Clean(dir)]; isConfigured {
		return disk
	}
	return fsx.OS{}
}

// SelectSources returns args without those of configFiles that provide only settings, because
// the node's disks are on another machine or the node is a dead controller.
func (r *Request) SelectSources(args, configFiles []string) []string {
	hasDisks := map[string]bool{}
	for id, node := range r.Configs {
		hasDisks[node.File] = r.providesDisks(id, &node)
	}

	sources := sliceutil.Filter(args, func(arg string) bool {
		return hasDisks[arg] || !slices.Contains(configFiles, arg)
	})
	if len(sources) == 0 {
		return args // opening them reports what is missing
	}
	return sources
}

// providesDisks reports whether the plan must read the directories in the configuration of a node.
func (r *Request) providesDisks(id int32, node *config.Node) bool {
	isOwnDisk := func(dir string) bool {
		storedID := ondisk.ReadMeta(node.Disk, dir).Value.NodeID
		return storedID != nil && *storedID == id
	}

	// The disks of a dead broker can still supply topic records.
	isDeadController := slices.Contains(r.Dead, id) && !node.IsBroker()
	if !isDeadController && slices.ContainsFunc(node.Directories(), isOwnDisk) {
		return true
	}

	// The only voter may have lost its meta.properties together with the metadata.
	return r.rebuildsOnlyVoter(node) && hasUnidentifiedReplicas(node)
}

// FindAbsentNodes returns the value of [recovery.Options.AbsentNodes] for the given arguments.
func (r *Request) FindAbsentNodes(args []string) []int32 {
	return sliceutil.Filter(sliceutil.SortedKeys(r.Configs), func(id int32) bool {
		node := r.Configs[id]
		return slices.Contains(args, node.File) && !source.HasLocalDirectory(&node)
	})
}

// openSources fetches the hosts among the arguments, and determines what each argument
// contributes. A host that cannot be collected is left out with a warning, because lost hosts
// are the reason for a recovery. The planner then treats its disks as unseen.
func (r *Request) openSources(env *Env, args []string) (*recoverySources, error) {
	// paths[i] is args[i] without the node ID that can precede it, as in 3=PATH.
	paths, _ := source.SplitNodeIDs(args)
	if err := env.Opener.FetchHosts(context.Background(), paths); err != nil {
		return nil, err
	}

	sources := &recoverySources{
		directoryCounts: map[int32]int{},
		foundAt:         map[int32][]string{},
		disks:           configuredDisks{},
	}
	for i, path := range paths {
		if slices.Contains(paths[:i], path) || containsDir(paths[:i], path) {
			continue // a repeated source counts once
		}
		if err := env.Backups.HostError(path); err != nil {
			env.Warn(err, fmt.Sprintf("Continuing without the metadata log and the replicas of %s.", path))
			sources.hasFailedHost = true
			continue
		}

		opened, err := env.Backups.Open(path)
		if logOnly, isLogOnly := ondisk.AsLogOnly(err); isLogOnly {
			env.Warn(logOnly, "Continuing with the metadata log in the archive. Its replicas are not checked.")
			sources.logs = append(sources.logs, args[i])
			continue
		}
		if err != nil {
			return nil, err
		}
		if opened != nil {
			r.assumeNodeID(opened.Node)
		}
		if opened != nil && source.IsSSH(path) {
			id := opened.Node.StoredNodeID()
			if !opened.Node.MayHaveOtherDirectories {
				id = opened.Node.Settings().NodeID // the disks may be empty
			}
			sources.foundAt[id] = append(sources.foundAt[id], path)
		}

		switch {
		case opened != nil && r.isEmptyReplacement(opened.Node):
			// Only 'recover apply' needs this node.
		case opened != nil:
			sources.addBackup(env, args[i], opened, r.WithoutMetadata)
		case source.ClassifyPath(path) == source.Config:
			if err := r.addConfigured(env, sources, path, paths); err != nil {
				return nil, err
			}
		case r.isBrokerDirectory(path):
			sources.brokerDirs = append(sources.brokerDirs, path)
			if r.usesBrokerLog(env, path, path) {
				sources.logs = append(sources.logs, args[i])
			}
		default:
			sources.logs = append(sources.logs, args[i])
		}
	}
	return sources, nil
}

// isEmptyReplacement reports whether node is configured with an ID in --dead, and has only empty disks.
func (r *Request) isEmptyReplacement(node *facts.Node) bool {
	if node.MayHaveOtherDirectories {
		return false // those could have data
	}
	if !slices.Contains(r.Dead, node.Settings().NodeID) {
		return false
	}
	for _, dir := range node.Directories {
		isUnformatted := dir.Meta.Known() && dir.Meta.Value.State == facts.Unformatted
		if !isUnformatted {
			return false
		}
		if dir.UsedByBroker || dir.HasMetadataLog {
			return false // it has lost only meta.properties
		}
	}
	return true
}

// isBrokerDirectory reports whether path is a log directory that shows which replicas a broker
// has in it, even if there are none.
func (r *Request) isBrokerDirectory(path string) bool {
	// A directory that cannot be listed is reported when it is opened as a metadata log.
	partitions, _ := datadir.Partitions(fsx.Dir(fsx.OS{}, path))
	read := ondisk.ReadDirectoryWithoutReplicas
	if len(partitions) == 0 {
		read = ondisk.ReadDirectory // for the checkpoints
	}
	dir := read(fsx.OS{}, filepath.ToSlash(path))
	id := dir.Meta.Value.NodeID

	switch {
	case id == nil:
		return false
	case len(partitions) > 0:
		return true
	case dir.HasMetadataLog:
		// A copy without the topic data has no replicas either. Unlike an unused disk, it has no
		// checkpoint files, or those files list the partitions that were left out.
		if !dir.UsedByBroker {
			return false
		}
		return dir.Contents.Known() && len(dir.Contents.Value.UnmatchedCheckpoints) == 0
	case dir.UsedByBroker:
		return true
	default:
		// A directory that no broker has used is a new disk, or has lost a controller's log.
		node, isConfigured := r.Configs[*id]
		isOnlyController := isConfigured && !node.IsBroker()
		return !isOnlyController && !slices.Contains(r.Dead, *id)
	}
}

// usesBrokerLog reports whether the plan reads the metadata log in dir, which argument stands
// for. A broker whose metadata log is missing or cannot be read still contributes its replicas.
func (r *Request) usesBrokerLog(env *Env, argument, dir string) bool {
	// A recovery without metadata takes the feature levels from bootstrap.checkpoint, and must
	// not overlook a metadata log that survived.
	if r.WithoutMetadata {
		return true
	}
	if !source.HasMetadataLog(dir) {
		return false
	}

	_, logs, err := env.Opener.OpenLogs([]string{argument}, source.OneLogPerNode)
	if err == nil {
		_, err = copies.Read(logs)
	}
	if err != nil {
		// The error is not wrapped, because its hint assumes that the log is required.
		env.Warn(fmt.Errorf("%s: cannot read the metadata log: %s", dir, err.Error()),
			"Continuing with the replicas of this broker, but without its metadata log.")
	}
	return err == nil
}

// addConfigured records the metadata log of the node with the given configuration file and, for
// a broker, its log directories. It omits the directories that are among the arguments.
func (r *Request) addConfigured(env *Env, sources *recoverySources, file string, args []string) error {
	node, err := env.Opener.ReadLocations(file)
	if err != nil {
		return err
	}
	if err := r.requireOwnAddress(file, node); err != nil {
		return err
	}
	for _, dir := range node.Directories() {
		sources.disks[filepath.Clean(dir)] = node.Disk
	}

	switch {
	case containsDir(args, node.MetadataLogDir):
		// That argument supplies the metadata log.
	case r.rebuildsOnlyVoter(node) && hasUnidentifiedReplicas(node):
		// Without meta.properties, there may be nothing to open, and nothing names the node.
		if target, err := env.Opener.OpenTarget(file, ""); err != nil || len(target.Logs) > 0 {
			sources.logs = append(sources.logs, fmt.Sprintf("%d=%s", node.NodeID, file))
		}
	case !node.IsBroker() || r.usesBrokerLog(env, file, node.MetadataLogDir):
		sources.logs = append(sources.logs, file)
	}
	if !node.IsBroker() {
		return nil
	}

	isOnThisMachine := slices.ContainsFunc(node.Directories(), func(dir string) bool {
		return ondisk.ReadMeta(node.Disk, dir).Value.NodeID != nil
	})

	for _, dir := range node.LogDirs {
		err := source.CheckConfiguredDirectory(node, dir)
		if errors.Is(err, fs.ErrNotExist) && isOnThisMachine {
			// A directory below the mount point of an empty disk does not exist yet.
			sources.emptyDirs = append(sources.emptyDirs, dir)
			continue
		}
		if err != nil {
			return err
		}

		// An empty disk is either new or not mounted, so it says nothing about the replicas. Unless
		// its predecessor is in --dead, the plan asks for the missing directory.
		meta := ondisk.ReadMeta(node.Disk, dir)
		isUnformatted := meta.Known() && meta.Value.State == facts.Unformatted
		if isUnformatted && !ondisk.ReadDirectoryWithoutReplicas(node.Disk, dir).UsedByBroker {
			sources.emptyDirs = append(sources.emptyDirs, dir)
			continue
		}
		sources.brokerDirs = append(sources.brokerDirs, dir)
	}
	sources.brokerConfigs = append(sources.brokerConfigs, file)
	sources.directoryCounts[node.NodeID] = len(node.LogDirs)
	return nil
}

// addBackup records a backup, and also lists its argument in s.logs if it
// contributes a metadata log.
func (s *recoverySources) addBackup(
	env *Env, argument string, opened *ondisk.OpenedBackup, withoutMetadata bool,
) {
	s.backups = append(s.backups, opened)

	// A recovery without metadata takes the feature levels from bootstrap.checkpoint. An
	// argument of the form PATH@POINT (opened.Target.Earlier) is listed so that it is rejected later.
	mayHaveBootstrap := withoutMetadata && len(opened.Target.Logs) > 0
	if opened.HasMetadataLog() || opened.Target.Earlier || mayHaveBootstrap {
		s.logs = append(s.logs, argument)
	}
	if opened.LogError != "" {
		env.Warn(fmt.Errorf("%s: cannot read the metadata log: %s", opened.Target.Src.DisplayPath, opened.LogError),
			"Continuing without this metadata log.")
	}
}

// errNoLogs is returned if the only metadata logs may be on hosts that could not be read.
var errNoLogs = fault.AsUsage(errors.New("none of the nodes that could be read has a metadata log"),
	"pass the log directory, the archive or the ssh:// address of a surviving controller")

// addInventories returns the inventories of the directories on this machine together with
// those of the backups. An inventory lists the replicas on one broker. It also returns the
// backup files that have contributed to an inventory, and those that are too stale to do so.
//
// A directory can occur twice: when recover apply asks for a new plan, the command that it
// prints adds a node's directories to the original arguments. Only the most recent state of
// such a directory is used.
func (s *recoverySources) addInventories(
	env *Env, inventories []reconcile.Inventory,
) (updated []reconcile.Inventory, backups []recovery.BrokerBackup, err error) {
	for i := range inventories {
		inventories[i].ExpectedDirectoryCount = s.directoryCounts[inventories[i].BrokerID]
	}
	for _, opened := range slices.SortedStableFunc(slices.Values(s.backups), mostRecentFirst) {
		if opened.IsLive() || len(opened.Node.BrokerDirectories()) == 0 || opened.Node.StoredNodeID() < 0 {
			if inventories, _, err = addBackupInventory(env, inventories, opened); err != nil {
				return nil, nil, err
			}
			continue
		}

		saved := recovery.BrokerBackup{
			BrokerID:  opened.Node.StoredNodeID(),
			File:      opened.Target.Src.DisplayPath,
			Created:   opened.Time,
			Staleness: opened.Staleness(env.Now()),
		}
		if saved.Staleness == ondisk.NotStale && isSeenRunning(saved.BrokerID, inventories, backups) {
			saved.Staleness = ondisk.RanLater
		}

		isUsed := false
		if saved.Staleness == ondisk.NotStale {
			if inventories, isUsed, err = addBackupInventory(env, inventories, opened); err != nil {
				return nil, nil, err
			}
		}
		if isUsed || saved.Staleness != ondisk.NotStale {
			backups = append(backups, saved)
		}
	}
	slices.SortFunc(inventories, compareBrokerIDs)
	return inventories, backups, nil
}

// isSeenRunning reports whether a broker was running according to an inventory or a backup.
func isSeenRunning(brokerID int32, inventories []reconcile.Inventory, backups []recovery.BrokerBackup) bool {
	isRunning := slices.ContainsFunc(inventories, func(inventory reconcile.Inventory) bool {
		return inventory.BrokerID == brokerID && inventory.Running
	})
	return isRunning || slices.ContainsFunc(backups, func(saved recovery.BrokerBackup) bool {
		return saved.BrokerID == brokerID && saved.Staleness == ondisk.WasRunning
	})
}

// markBackupsOfDeadNodes marks the logs that come from the backup file of a dead node as incomplete,
// however recent the file is. The node may have run again before it was lost, and no later step
// can detect that.
func (s *recoverySources) markBackupsOfDeadNodes(logs []*copies.Copy, dead []int32) {
	for _, opened := range s.backups {
		for _, log := range logs {
			isFromFile := !opened.IsLive() && path.Clean(log.Name) == path.Clean(opened.Target.Src.DisplayPath)
			if isFromFile && slices.Contains(dead, log.NodeID) {
				log.Backup = true
			}
		}
	}
}

// addBackupInventory adds the log directories of one backup to inventories. It skips,
// with a warning, the directories that are unusable or that inventories already has. isUsed
// reports whether it has added any directory. It returns the error of [checkNoDifferingCopy].
func addBackupInventory(
	env *Env, inventories []reconcile.Inventory, opened *ondisk.OpenedBackup,
) (updated []reconcile.Inventory, isUsed bool, err error) {
	listed := backup.InventoryOf(opened.Backup)
	for _, unusable := range listed.Unusable {
		// The error is not wrapped, because its hint assumes that the user passed the
		// directory as an argument.
		env.Warn(fmt.Errorf("%s: %s", opened.Target.Src.DisplayPath, unusable.Error()),
			"Continuing without this directory. If its disk is only unmounted, mount it and back up the node again.")
	}

	for _, dir := range listed.Directories {
		if err := checkNoDifferingCopy(inventories, dir, isSameCollectedPath); err != nil {
			return nil, false, fmt.Errorf("%s: %w", opened.Target.Src.DisplayPath, err)
		}
		if isInventoried(inventories, dir) {
			duplicate := fmt.Errorf("the arguments contain two copies of log directory %q of broker %d",
				dir.Path, *dir.Meta.Value.NodeID)
			env.Warn(duplicate, "Ignoring the copy in "+opened.Target.Src.DisplayPath+
				", because another argument has a more recent copy.")
			continue
		}
		inventories = reconcile.AddDirectory(inventories, dir, opened.Node.Running)
		isUsed = true
	}

	// The count includes the directories that are unusable or belong to another broker.
	listedCount := len(opened.Node.BrokerDirectories())
	isOwn := func(inventory reconcile.Inventory) bool { return inventory.BrokerID == opened.Node.StoredNodeID() }
	if i := slices.IndexFunc(inventories, isOwn); i >= 0 {
		inventories[i].ExpectedDirectoryCount = max(inventories[i].ExpectedDirectoryCount, listedCount)
	}
	return inventories, isUsed, nil
}

// mostRecentFirst orders backups by age. All hosts count as equally recent, so that the
// plan does not depend on which of them answered first.
func mostRecentFirst(a, b *ondisk.OpenedBackup) int {
	if a.IsLive() || b.IsLive() {
		return sliceutil.CompareTrueFirst(a.IsLive(), b.IsLive())
	}
	return b.Time.Compare(a.Time)
}

// isInventoried reports whether the inventory of dir's broker already has a directory with
// the same path or directory ID.
func isInventoried(inventories []reconcile.Inventory, dir *facts.Directory) bool {
	isSame := func(other *facts.Directory) bool { return other.Path == dir.Path || dir.HasSameID(other) }
	return slices.ContainsFunc(inventories, func(inventory reconcile.Inventory) bool {
		return inventory.BrokerID == *dir.Meta.Value.NodeID && slices.ContainsFunc(inventory.Directories, isSame)
	})
}

// readMetadataDisks returns the meta.properties in the metadata.log.dir of each host and of each configured
// node, followed by those in the backups without metadata records. Such a backup is assumed to be from
// after the loss of the log, whereas any other may show a disk that has since been replaced. If the
// assumption is wrong, 'recover apply' refuses a disk that has another directory ID.
func (s *recoverySources) readMetadataDisks(configs map[int32]config.Node) []facts.Meta {
	mayHaveRecords := func(log *metalog.Log) bool {
		end, err := log.End()
		return err != nil || end.Offset > 0
	}

	var disks, savedDisks []facts.Meta
	for _, opened := range slices.SortedStableFunc(slices.Values(s.backups), mostRecentFirst) {
		dir := opened.Node.Directory(opened.Node.Settings().MetadataLogDir)
		switch {
		case dir == nil || opened.Node.MayHaveOtherDirectories:
			// The node's metadata.log.dir is unknown.
		case opened.IsLive():
			disks = append(disks, dir.Meta.Value)
		case !slices.ContainsFunc(opened.Target.Logs, mayHaveRecords):
			savedDisks = append(savedDisks, dir.Meta.Value)
		}
	}
	for _, id := range sliceutil.SortedKeys(configs) {
		node := configs[id]
		disks = append(disks, ondisk.ReadMeta(node.Disk, node.MetadataLogDir).Value)
	}
	return append(disks, savedDisks...)
}

// addConfigs adds the settings in the backups of the nodes whose configuration the user did not
// pass. The plan takes the roles and the paths in its commands from them. It returns the IDs of
// those nodes.
func (s *recoverySources) addConfigs(configs map[int32]config.Node) []int32 {
	var added []int32
	for _, opened := range slices.SortedStableFunc(slices.Values(s.backups), mostRecentFirst) {
		node := opened.Node
		id := node.StoredNodeID()
		if id < 0 || node.MayHaveOtherDirectories {
			continue // the backup's settings are incomplete
		}
		if _, isPassed := configs[id]; !isPassed {
			configs[id] = *node.Settings()
			added = append(added, id)
		}
	}
	return added
}

// hostDirs returns the value of [recovery.Options.HostDirs].
func (s *recoverySources) hostDirs() map[int32]string {
	dirs := map[int32]string{}
	for _, opened := range s.backups {
		if opened.IsLive() {
			dirs[opened.Node.StoredNodeID()] = opened.Node.Settings().MetadataLogDir
		}
	}
	return dirs
}

// containsDir reports whether any of dirs refers to the same local directory as dir.
func containsDir(dirs []string, dir string) bool {
	return slices.ContainsFunc(dirs, func(other string) bool { return isSameLocalPath(other, dir) })
}
