package apply

import (
	"errors"
	"slices"

	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/access/source/kube"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/recovery"
	"github.com/kraftctl/kraftctl/recovery/backup"
)

// localNode is a node whose disks this process can access.
type localNode struct {
	settings  *config.Node
	arguments []string

	// file is nil for bare directories, and in a pod, where only the storage settings are known.
	file *source.ConfigFile
}

// locate returns the nodes of a request. Archives and other copies are not nodes.
func (a *agent) locate(req request) ([]localNode, error) {
	if req.Volumes != nil {
		return a.locateOnVolumes(req.Volumes)
	}

	var nodes []localNode
	var dirs []argument
	for _, arg := range req.Arguments {
		switch source.ClassifyPath(arg.Path) {
		case source.Config:
			node, err := a.readConfig(arg)
			if err != nil {
				return nil, err
			}
			nodes = append(nodes, node)
		case source.Directory:
			dirs = append(dirs, arg)
		case source.Missing:
			// An interrupted run may have renamed the metadata log that was passed.
			if source.ClassifyPath(source.LogDirectoryOf(arg.Path)) == source.Directory {
				dirs = append(dirs, arg)
			}
		}
	}
	return append(nodes, a.groupDirectories(dirs)...), nil
}

// readConfig reads a configuration file as the oldest Kafka version that accepts both the file and the
// cluster's metadata.
func (a *agent) readConfig(arg argument) (localNode, error) {
	settings, err := a.env.Opener.ReadLocations(arg.Path)
	if err != nil {
		return localNode{}, err
	}
	if settings.NodeID < 0 || len(settings.Roles.Names()) == 0 {
		return localNode{}, fault.New(fault.Usage, "", "%s must set node.id and process.roles", arg.Name)
	}
	file, err := a.env.Opener.ReadConfig(arg.Path)
	if err != nil {
		return localNode{}, err
	}

	versions := append(release.All(), release.Next())
	for _, version := range versions[slices.Index(versions, a.plan.FormatRelease()):] {
		if verdict := file.Check(version); verdict.Refusal == nil {
			settings = verdict.Node
			break
		}
	}
	return localNode{settings: settings, arguments: []string{arg.Name}, file: file}, nil
}

// groupDirectories returns the nodes that can be recovered from their log directories alone.
func (a *agent) groupDirectories(args []argument) []localNode {
	disk := fsx.OS{}
	var dirs []argument
	nodeIDs := map[string]int32{} // by path
	for _, arg := range args {
		arg.Path = source.LogDirectoryOf(arg.Path)
		dir := recovery.LoadDirectories(disk, arg.Path)[0]
		isSame := func(other argument) bool { return fsx.Same(disk, other.Path, arg.Path) }
		if dir.State == metaprops.Formatted && !slices.ContainsFunc(dirs, isSame) {
			nodeIDs[arg.Path] = dir.Properties.NodeID
			dirs = append(dirs, arg)
		}
	}

	var nodes []localNode
	for _, group := range sliceutil.GroupBy(dirs, func(dir argument) int32 { return nodeIDs[dir.Path] }) {
		paths := sliceutil.Map(group, func(dir argument) string { return dir.Path })
		withLog := sliceutil.Filter(paths, func(dir string) bool {
			_, err := disk.Lstat(metaprops.FileIn(dir) + metaprops.RecoveringSuffix)
			return err == nil || source.HasMetadataLog(dir)
		})

		// Otherwise, it is unknown where Kafka looks for the log, or the directory is a read-only copy.
		if len(withLog) != 1 || disk.Writable(withLog[0]) != nil {
			continue
		}
		if settings := a.plan.Rollout().SettingsOfDirectories(nodeIDs[paths[0]], withLog[0], paths); settings != nil {
			names := sliceutil.Map(group, func(dir argument) string { return dir.Name })
			nodes = append(nodes, localNode{settings: settings, arguments: names})
		}
	}
	return nodes
}

// locateOnVolumes returns the node of a pod, with the paths that this container uses.
func (a *agent) locateOnVolumes(volumes *kube.CollectRequest) ([]localNode, error) {
	found, err := backup.RequestForPod(volumes)
	if errors.Is(err, kube.ErrEmptyVolume) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	mounts := fsx.Mounted{Mounts: volumes.Mounts}
	if found.Config == nil {
		nodes := a.groupDirectories(sliceutil.Map(found.Directories, func(dir string) argument {
			return argument{Path: mounts.Actual(dir)}
		}))
		for i := range nodes {
			nodes[i].arguments = nil // the address of the workload stands for the node
		}
		return nodes, nil
	}

	settings := *found.Config.Node
	settings.Disk = fsx.OS{}
	settings.MetadataLogDir = mounts.Actual(settings.MetadataLogDir)
	settings.LogDirs = sliceutil.Map(settings.LogDirs, mounts.Actual)
	return []localNode{{settings: &settings}}, nil
}

// pathForKafka returns the path under which Kafka's container sees a file of this process. A helper mounts
// the volumes elsewhere, and no longer exists when the operator looks for the file. volumes may be nil.
func pathForKafka(volumes *kube.CollectRequest, path string) string {
	if volumes == nil {
		return path
	}
	reverse := func(m fsx.Mount) fsx.Mount { return fsx.Mount{Path: m.Actual, Actual: m.Path} }
	return fsx.Mounted{Mounts: sliceutil.Map(volumes.Mounts, reverse)}.Actual(path)
}
