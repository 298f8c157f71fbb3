// This file carries out a plan for pods that do not run "kraftctl ensure", as under Strimzi.
//
// Such pods start all at once, so no startup order can keep voters with empty disks from electing
// each other. Instead, every voter receives the seed (the recovered metadata log) while all pods
// are stopped. Any voter can then be elected. The seed fences all brokers and has no lost replica
// in an ISR, so the brokers can also start in any order.

package recovery

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// OfflinePods are [Pods] on whose volumes the plan is carried out while all of them are stopped.
// StopCommands returns nothing once they are, and cannot start by themselves.
type OfflinePods interface {
	Pods

	// ClaimCommands returns the commands that create the missing claims of the given nodes.
	ClaimCommands(nodeIDs []int32) []string
}

// isOffline reports whether the plan is for [OfflinePods].
func (o *Options) isOffline() bool {
	_, isOffline := o.Pods.(OfflinePods)
	return isOffline
}

// OfflineNode locates the directories of a stopped node for [Plan.InstallOffline].
type OfflineNode struct {
	ID             int32
	MetadataLogDir string
	MoveAside      []string // the current paths of the directories in the node's [Reset]

	// Rand supplies the directory ID if the node needs a new meta.properties.
	Rand io.Reader
}

// InstallOffline prepares a stopped node of a static quorum for a start at any time. A voter
// receives the seed in seedDir, and another node loses its metadata log. Replaced data is renamed.
func (p *Plan) InstallOffline(ctx context.Context, disk fsx.FS, node OfflineNode, seedDir string) error {
	for _, dir := range node.MoveAside {
		if err := disk.RenameNew(dir, dir+p.resetSuffix()); err != nil {
			return stage.WrapError("rename", err)
		}
		if err := disk.SyncDir(fsx.Parent(dir)); err != nil {
			return stage.WrapError("sync", err)
		}
	}

	machine, err := p.ReadMachine(&config.Node{NodeID: node.ID, MetadataLogDir: node.MetadataLogDir}, disk)
	if err != nil {
		return err
	}
	if !slices.Contains(p.Quorum.Voters, node.ID) {
		if machine.LogEnd.Offset == 0 {
			return nil
		}
		return p.SetAsideLog(machine)
	}

	files, err := p.filesIn(seedDir)
	if err != nil {
		return err
	}

	// The seed's meta.properties identifies a directory of the seed node, which may have been
	// moved aside. The new file is used only if the node has none.
	properties, err := p.newProperties(node.ID, node.Rand)
	if err != nil {
		return err
	}
	files = slices.DeleteFunc(files, func(file stage.File) bool { return file.Path == metaprops.Name })
	return p.installFiles(ctx, machine, append(files, properties))
}

// newProperties returns a meta.properties file for a new log directory of a node.
func (p *Plan) newProperties(nodeID int32, random io.Reader) (stage.File, error) {
	directoryID, err := clusterid.NewDirectory(random)
	if err != nil {
		return stage.File{}, fmt.Errorf("cannot generate a directory ID: %w", err)
	}
	properties := metaprops.Properties{Version: 1, ClusterID: p.ClusterID, NodeID: nodeID, DirectoryID: &directoryID}
	written := time.UnixMilli(max(int64(p.sourceLog().LastTime), 0)).UTC()
	return stage.Bytes(metaprops.Name, stage.Secret, properties.Marshal(release.Newest(), written)), nil
}
