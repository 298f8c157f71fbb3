package recovery

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/metaprops"
)

const (
	roleBroker     = "broker"
	roleController = "controller"
)

// Machine is the state of a node's machine.
type Machine struct {
	Node *config.Node
	FS   fsx.FS // the file system, with the permissions of the node's user

	Disk Disk
	// LogEnd is the end of the metadata log. Its offset is 0 if there is no log.
	LogEnd metalog.OffsetAndEpoch
	// DirectoryID identifies the directory of the metadata log. It may be empty.
	DirectoryID string

	// LogDirs are a broker's log directories with their replicas. They are not read once the
	// metadata log shows that the broker has rejoined.
	LogDirs []*collect.Directory

	// IsSuperseded is true if the plan's seed was installed, and another plan has replaced it.
	IsSuperseded bool

	Running bool // a process has locked one of the directories
	Bare    bool // all directories are empty
}

// Disk is the state of the directory that holds a node's metadata log.
type Disk string

const (
	Blank       Disk = "blank"       // no metadata log and no meta.properties
	Unformatted Disk = "unformatted" // a metadata log, but no readable meta.properties
	Unfinished  Disk = "unfinished"  // the log is being replaced, so the node cannot start
	Empty       Disk = "empty"       // meta.properties, but no metadata log
	Before      Disk = "before"      // the log is from before the recovery
	Recovered   Disk = "recovered"   // the log continues the seed, or is being fetched from one that does
)

// ReadMachine examines the directories of a node. It refuses those of another node or cluster.
func (p *Plan) ReadMachine(node *config.Node, fsys fsx.FS) (*Machine, error) {
	isRunning, err := isAnyLocked(fsys, node.Directories())
	if err != nil {
		return nil, stage.WrapError("look at", err)
	}
	machine := &Machine{Node: node, FS: fsys, Running: isRunning}

	if _, err := fsys.Lstat(metaprops.FileIn(node.MetadataLogDir) + metaprops.RecoveringSuffix); err == nil {
		machine.Disk = Unfinished
		return machine, nil
	}
	if err := p.readMetadataDirectory(machine); err != nil {
		return nil, err
	}

	if node.IsBroker() && machine.LogEnd.Epoch <= p.Seed.Epoch {
		machine.LogDirs, err = p.readLogDirs(machine)
		if err != nil {
			return nil, err
		}
	}
	return machine, nil
}

// isAnyLocked reports whether another process holds the lock of any of the log
// directories.
func isAnyLocked(fsys fsx.FS, dirs []string) (bool, error) {
	for _, dir := range dirs {
		lock, err := fsys.LockNode(dir)
		_, isHeld := errors.AsType[*fsx.HeldError](err)
		switch {
		case isHeld:
			return true, nil
		case err == nil:
			_ = lock.Close() // the lock was only a probe
		case !errors.Is(err, fs.ErrNotExist):
			return false, err
		}
	}
	return false, nil
}

// readMetadataDirectory sets the fields of machine that describe its metadata log.
func (p *Plan) readMetadataDirectory(machine *Machine) error {
	node := machine.Node
	dirs := node.Directories()

	ensemble := metaprops.Load(machine.FS, dirs)
	for dir, conflict := range ensemble.Conflicts(p.ClusterID, node.NodeID) {
		hint := "mount the disks that belong to " + node.File + ", or pass the correct configuration file with -c"
		return conflictError(hint, "log directory %s %s", dir, conflict)
	}
	for _, dir := range dirs {
		if _, err := machine.FS.Lstat(fsx.Join(dir, metalog.PartitionDir)); err == nil && dir != node.MetadataLogDir {
			return conflictError("set metadata.log.dir="+dir,
				"the metadata log of node %d is in directory %q, but %s expects it in directory %q",
				node.NodeID, dir, node.File, node.MetadataLogDir)
		}
	}

	own := ensemble[slices.Index(dirs, node.MetadataLogDir)]
	machine.DirectoryID = own.Properties.Directory()
	isFormatted := own.State == metaprops.Formatted

	name := path.Join(filepath.ToSlash(node.MetadataLogDir), metalog.PartitionDir)
	log, err := metalog.OpenLog(fsx.Dir(machine.FS, node.MetadataLogDir), metalog.PartitionDir, name)
	switch hasNoLog := errors.Is(err, fs.ErrNotExist); {
	case hasNoLog && isFormatted:
		machine.Disk = Empty
		return nil
	case hasNoLog:
		machine.Disk = Blank
		machine.Bare = !slices.ContainsFunc(dirs, machine.hasEntries)
		return nil
	case err != nil:
		return err
	}

	machine.LogEnd, err = log.End()
	if err != nil {
		return err
	}
	if !isFormatted {
		machine.Disk = Unformatted
		return nil
	}
	machine.Disk, err = p.classifyLog(machine, log)
	if err != nil {
		return err
	}

	hasOtherSeed := node.NodeID == p.Seed.NodeID && machine.Disk == Before && machine.LogEnd.Epoch == p.Seed.Epoch
	machine.IsSuperseded = hasOtherSeed && p.wasInstalled(machine)
	return nil
}

// wasInstalled reports whether this plan has replaced the node's metadata log before.
func (p *Plan) wasInstalled(machine *Machine) bool {
	_, err := machine.FS.Lstat(p.Kept(machine))
	return err == nil
}

func refuseSupersededPlan(node *config.Node) error {
	return conflictError("run 'kraftctl recover --continue' with the --out directory of the most recent plan",
		"this recovery plan was superseded: another plan has replaced its metadata log in log directory %s",
		node.MetadataLogDir)
}

// classifyLog returns Empty, Before or Recovered.
func (p *Plan) classifyLog(machine *Machine, log *metalog.Log) (Disk, error) {
	node := machine.Node
	end := machine.LogEnd
	if end.Offset == 0 {
		return Empty, nil
	}

	if node.NodeID != p.Seed.NodeID {
		// A node that has begun to follow the leader fetches the old records first.
		epoch := end.Epoch
		if state, err := log.Quorum(); err == nil {
			epoch = max(epoch, state.LeaderEpoch)
		}

		// Hearing of the leader does not remove the records of an abandoned recovery.
		if epoch < p.Seed.Epoch || p.isAbandoned(end.Epoch) {
			return Before, nil
		}
		return Recovered, nil
	}

	if end.Epoch < p.Seed.Epoch {
		return Before, nil
	}
	switch isOwnSeed, err := p.continuesSeed(log); {
	case err != nil:
		return "", err
	case isOwnSeed:
		return Recovered, nil
	case end.Epoch == p.Seed.Epoch:
		// The seed of another plan has not been started, so it can still be replaced.
		return Before, nil
	case p.wasInstalled(machine):
		return "", refuseSupersededPlan(node)
	default:
		return "", conflictError(
			"create a new recovery plan, and include this node's log directory in the arguments of 'kraftctl recover'",
			"node %d was already the leader after a different recovery, and %s contains that recovery's log",
			node.NodeID, node.MetadataLogDir)
	}
}

// continuesSeed reports whether a log has the batches that the seed appends to the source
// log, or starts after them. The epoch is not enough, because two seeds of the same logs
// have the same epoch.
func (p *Plan) continuesSeed(log *metalog.Log) (bool, error) {
	sum := uint32(0)
	for batch, err := range log.Batches(p.Loss.Kept) {
		if err != nil {
			return false, err
		}
		if sum == 0 && batch.BaseOffset > p.Loss.Kept {
			return true, nil
		}

		sum = addCRC(sum, &batch.Batch)
		if batch.NextOffset() >= p.Seed.EndOffset {
			break
		}
	}
	return sum == p.Seed.CRC || sum == 0, nil
}

// addCRC folds the CRC of batch into the order-sensitive checksum sum.
func addCRC(sum uint32, batch *record.Batch) uint32 {
	return 31*sum + batch.CRC
}

// readLogDirs lists the replicas of a broker.
func (p *Plan) readLogDirs(machine *Machine) ([]*collect.Directory, error) {
	// The plan ignores the records after an invalid batch, so they must not make a replica
	// count as longer. Validating only those replicas keeps a normal start fast.
	seemsLonger := func(replica *collect.Replica) bool {
		return !machine.Running && p.wouldTruncate(machine.Node.NodeID, replica, false)
	}

	var dirs []*collect.Directory
	for _, name := range machine.Node.LogDirs {
		dir := collect.ReadDirectory(machine.FS, name, true)
		dir.ValidateUnflushedFunc(machine.FS, seemsLonger)
		switch {
		case dir.Contents.Known():
			dirs = append(dirs, dir)
		case !machine.Running: // the replicas of a running broker are not compared with the plan
			return nil, fault.New(fault.Failure, "run this command as the user that runs Kafka, or as root",
				"cannot compare log directory %s with the recovery plan: %s", name, dir.Contents.Reason.Message)
		}
	}
	return dirs, nil
}

// hasEntries reports whether a directory contains more than a mount point's lost+found.
func (m *Machine) hasEntries(dir string) bool {
	entries, err := m.FS.ReadDir(dir)
	return err == nil && slices.ContainsFunc(entries, func(entry fs.DirEntry) bool {
		return entry.Name() != "lost+found"
	})
}

// chosen returns the source log. Its LastEpoch is -1 if the plan has none.
func (p *Plan) chosen() RankedCopy {
	for _, log := range p.Copies {
		if log.Name == p.Chosen.Name {
			return log
		}
	}
	return RankedCopy{LastEpoch: -1}
}

// Kept returns the path under which a node's old metadata log is kept.
func (p *Plan) Kept(machine *Machine) string {
	return filepath.Join(machine.Node.MetadataLogDir, p.swap(machine).Before)
}

// InstallSeed atomically replaces a node's metadata log with the seed in the directory seedDir.
func (p *Plan) InstallSeed(ctx context.Context, machine *Machine, seedDir string) error {
	var all, log, properties []stage.File
	for _, file := range p.Files {
		if len(file.SHA256) != 2*sha256.Size {
			return fmt.Errorf("the recovery plan is corrupt: %s has the invalid SHA-256 checksum %q",
				file.Path, file.SHA256)
		}

		source := filepath.Join(seedDir, filepath.FromSlash(file.Path))
		file.Mode = stage.Secret
		file.Open = func() (io.ReadCloser, error) { return fsx.OS{}.Open(source) }
		all = append(all, file)

		if name, isInLog := strings.CutPrefix(file.Path, metadataFolder); isInLog {
			file.Path = name
			log = append(log, file)
		} else if file.Path == metaprops.Name {
			properties = append(properties, file)
		}
	}

	dir := machine.Node.MetadataLogDir
	switch machine.Disk {
	case Blank:
		return stage.Make(ctx, machine.FS, stage.Work{Dir: dir, Files: all})
	case Unformatted:
		if err := stage.Make(ctx, machine.FS, stage.Work{Dir: dir, Files: properties}); err != nil {
			return err
		}
	}

	swap := p.swap(machine)
	swap.Files = log
	return swap.Run(ctx, machine.FS)
}

// SetAsideLog renames a node's metadata log, so that the node fetches the leader's log.
func (p *Plan) SetAsideLog(machine *Machine) error {
	return p.swap(machine).MoveOldAside(machine.FS)
}

// swap uses names that Kafka ignores. It treats both as inactive replicas, and skips those of
// the metadata log (kafka.log.LogManager.loadLogs; observed on 3.6.2 to 4.4.0).
func (p *Plan) swap(machine *Machine) *stage.Swap {
	return &stage.Swap{
		Dir:    machine.Node.MetadataLogDir,
		Name:   metalog.PartitionDir,
		Guard:  metaprops.Name,
		Held:   metaprops.Name + metaprops.RecoveringSuffix,
		Next:   fmt.Sprintf("%s.%.8s-future", metalog.PartitionDir, p.Hash),
		Before: fmt.Sprintf("%s.%.8s-stray", metalog.PartitionDir, p.Hash),
	}
}
