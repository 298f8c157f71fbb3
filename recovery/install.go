package recovery

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// OldLogPath returns the path under which a node's old metadata log is kept after it has
// been replaced or set aside.
func (p Rollout) OldLogPath(machine *Machine) string {
	return filepath.Join(machine.Node.MetadataLogDir, p.swap(machine).Before)
}

// SeedReader opens a file of the seed (the recovered metadata log) by its path in [Plan.Files].
type SeedReader func(path string) (io.ReadCloser, error)

// StagingOrder returns the files of the seed in the order in which [Rollout.Stage] opens them. It opens
// each file at most once, so that the files can arrive in a stream.
func (p Rollout) StagingOrder() []stage.File {
	isInLog := func(file stage.File) bool { return strings.HasPrefix(file.Path, metadataFolder) }
	return slices.Concat(
		p.seedFiles(metaprops.Name, nil), p.seedFiles(metalog.BootstrapName, nil), sliceutil.Filter(p.Files, isInLog))
}

// seedFiles returns the files of the seed whose paths begin with prefix.
func (p Rollout) seedFiles(prefix string, open SeedReader) []stage.File {
	var files []stage.File
	for _, file := range p.Files {
		if strings.HasPrefix(file.Path, prefix) {
			file.Mode = stage.Secret
			file.Open = func() (io.ReadCloser, error) { return open(file.Path) }
			files = append(files, file)
		}
	}
	return files
}

// needsSwap reports whether the seed has yet to become the node's usable metadata log.
func (m *Machine) needsSwap() bool {
	return m.Disk != Recovered || m.IsUnfinished
}

// Stage writes the seed next to a node's metadata log, and replaces nothing. random supplies the
// directory ID of a new disk.
func (p Rollout) Stage(ctx context.Context, machine *Machine, open SeedReader, random io.Reader) error {
	if !machine.needsSwap() {
		return nil
	}
	node := machine.Node
	write := func(files ...stage.File) error {
		return stage.Make(ctx, machine.FS, stage.Work{Dir: node.MetadataLogDir, Files: files})
	}

	// A new disk gets its meta.properties under the hidden name, and before any other file. Neither
	// Kafka nor ensure then uses the disk, so an automatic restart cannot start an empty voter.
	if machine.metadataDirectory().State == metaprops.Empty {
		properties, err := p.newProperties(node.NodeID, random)
		if err != nil {
			return err
		}
		if planned := p.seedFiles(metaprops.Name, open); p.needsPlannedID(node.NodeID) && len(planned) > 0 {
			properties = planned[0]
		}
		properties.Path += metaprops.RecoveringSuffix
		if err := write(properties); err != nil {
			return err
		}
	}

	bootstrap := p.seedFiles(metalog.BootstrapName, open)
	_, err := machine.FS.Lstat(fsx.Join(node.MetadataLogDir, metalog.BootstrapName))
	if errors.Is(err, fs.ErrNotExist) && len(bootstrap) > 0 && node.IsController() {
		if err := write(bootstrap...); err != nil {
			return err
		}
	}
	return p.swapToSeed(machine, open).Prepare(ctx, machine.FS)
}

// needsPlannedID reports whether a node's new disk gets the meta.properties of the seed.
func (p Rollout) needsPlannedID(nodeID int32) bool {
	if nodeID != p.Seed.NodeID {
		return false
	}
	if p.Mode != Static {
		return true // a dynamic quorum identifies its voter by directory ID (KIP-853)
	}
	return p.Seed.NewDirectoryID // any other ID may be that of a lost disk
}

// Commit atomically replaces a node's metadata log with the files that [Rollout.Stage] has written.
// The same step restores [Plan.Strays], and moves [TopicData.Refetches] aside.
func (p Rollout) Commit(ctx context.Context, machine *Machine) error {
	if !machine.needsSwap() {
		return nil
	}
	swap := p.swapToSeed(machine, nil)
	swap.WhileHeld = func() error {
		if err := p.restoreStrays(machine); err != nil {
			return err
		}
		return p.setReplicasAside(machine)
	}
	return swap.Commit(ctx, machine.FS)
}

// FormatDataDirectory formats the replacement of a lost log directory.
func (p Rollout) FormatDataDirectory(
	ctx context.Context,
	disk fsx.FS,
	nodeID int32,
	dir string,
	random io.Reader,
) error {
	properties, err := p.newProperties(nodeID, random)
	if err != nil {
		return err
	}
	return stage.Make(ctx, disk, stage.Work{Dir: dir, Files: []stage.File{properties}})
}

// newProperties returns a meta.properties file for a new log directory of a node.
func (p Rollout) newProperties(nodeID int32, random io.Reader) (stage.File, error) {
	directoryID, err := clusterid.NewDirectory(random)
	if err != nil {
		return stage.File{}, fmt.Errorf("cannot generate a directory ID: %w", err)
	}
	properties := metaprops.Properties{Version: 1, ClusterID: p.ClusterID, NodeID: nodeID, DirectoryID: &directoryID}
	written := time.UnixMilli(max(int64(p.SourceLog().LastTime), 0)).UTC()
	return stage.Bytes(metaprops.Name, stage.Secret, properties.Marshal(release.Newest(), written)), nil
}

// swapToSeed returns the swap that installs the seed. It takes paths within __cluster_metadata-0.
func (p Rollout) swapToSeed(machine *Machine, open SeedReader) *stage.Swap {
	swap := p.swap(machine)
	for _, file := range p.seedFiles(metadataFolder, open) {
		file.Path = strings.TrimPrefix(file.Path, metadataFolder)
		swap.Files = append(swap.Files, file)
	}
	return swap
}

// PrepareToJoin moves [TopicData.Refetches] aside, and renames a node's metadata log, so that the node
// fetches the leader's log.
func (p Rollout) PrepareToJoin(machine *Machine) error {
	if err := p.setReplicasAside(machine); err != nil || machine.Disk == NoLog {
		return err
	}
	return p.swap(machine).MoveOldAside(machine.FS)
}

// oldLogName returns the name under which this plan keeps a metadata log that it has replaced.
func (p Rollout) oldLogName() string {
	return copies.OldLogName(fmt.Sprintf("%.8s", p.Hash), p.metadataVersion())
}

// swap describes the replacement of a node's metadata log. The new log is prepared in a
// -future directory, which Kafka skips as it does the old log; see [copies.OldLogName].
func (p Rollout) swap(machine *Machine) *stage.Swap {
	return &stage.Swap{
		Dir:    machine.Node.MetadataLogDir,
		Name:   metalog.PartitionDir,
		Guard:  metaprops.Name,
		Held:   metaprops.Name + metaprops.RecoveringSuffix,
		Next:   fmt.Sprintf("%s.%.8s-future", metalog.PartitionDir, p.Hash),
		Before: p.oldLogName(),
	}
}
