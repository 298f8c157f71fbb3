package recovery

import (
	"errors"
	"io/fs"
	"path"
	"path/filepath"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/metaprops"
)

// Machine is what the disks of a node show about its progress in a recovery, whose goal is
// that all nodes follow the seed (the recovered metadata log).
type Machine struct {
	Node *config.Node
	FS   fsx.FS // the file system, with the permissions of the node's user

	// Arguments are the arguments of 'kraftctl recover' that stand for the node. The caller sets them.
	Arguments []string

	// Disk is the state of the directory that holds the metadata log.
	Disk Disk
	// LogEnd is the end of the metadata log. Its offset is 0 if there is no log.
	LogEnd metalog.OffsetAndEpoch
	// Snapshots are those of the metadata log.
	Snapshots []metalog.Name
	// DirectoryID identifies the directory of the metadata log. It may be empty.
	DirectoryID string

	// Directories has the meta.properties of each directory.
	Directories metaprops.Ensemble
	// LogDirs are a broker's log directories with their replicas. Only [Rollout.Examine] reads them.
	LogDirs []*facts.Directory

	Running       bool // a process has locked one of the directories
	IsUnfinished  bool // meta.properties is hidden while the log is replaced, so the node cannot start
	HasSeenLeader bool // the node has known a leader in an epoch after the seed's
	HasOldLog     bool // this plan has moved a metadata log of the node aside
}

// Disk is the state of the directory that holds a node's metadata log.
type Disk string

const (
	// NoLog means that the metadata log is missing or empty.
	NoLog Disk = "empty"
	// PreRecovery means that the log is from before this recovery.
	PreRecovery Disk = "before"
	// Recovered means that the log contains the seed.
	Recovered Disk = "recovered"
)

// ReadMachine examines the directories of a node. It returns an error if they belong to
// another node or cluster.
func (p Rollout) ReadMachine(node *config.Node, fsys fsx.FS) (*Machine, error) {
	isRunning, err := source.IsInUse(fsys, node.Directories()...)
	if err != nil {
		return nil, stage.WrapError("look at", err)
	}
	machine := &Machine{Node: node, FS: fsys, Running: isRunning}

	_, err = fsys.Lstat(metaprops.FileIn(node.MetadataLogDir) + metaprops.RecoveringSuffix)
	machine.IsUnfinished = err == nil
	_, err = fsys.Lstat(p.OldLogPath(machine))
	machine.HasOldLog = err == nil
	machine.Directories = LoadDirectories(fsys, node.Directories()...)
	if err := p.checkDirectories(machine); err != nil {
		return nil, err
	}
	machine.DirectoryID = machine.metadataDirectory().Properties.Directory()

	if err := p.readMetadataLog(machine); err != nil {
		return nil, err
	}
	return machine, nil
}

// LoadDirectories is like [metaprops.Load], but also identifies a directory in which an
// installation was interrupted.
func LoadDirectories(fsys fsx.FS, dirs ...string) metaprops.Ensemble {
	return metaprops.Load(unfinishedDisk{fsys}, dirs)
}

// unfinishedDisk shows a hidden meta.properties under its usual name.
type unfinishedDisk struct{ fsx.FS }

func (d unfinishedDisk) ReadFile(name string) ([]byte, error) {
	data, err := d.FS.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) && filepath.Base(name) == metaprops.Name {
		return d.FS.ReadFile(name + metaprops.RecoveringSuffix)
	}
	return data, err
}

// metadataDirectory returns the element of m.Directories for the metadata log.
func (m *Machine) metadataDirectory() metaprops.Directory {
	dir, _ := sliceutil.Find(m.Directories, func(dir metaprops.Directory) bool {
		return dir.Path == m.Node.MetadataLogDir
	})
	return dir
}

// readMetadataLog sets the fields of machine that describe its metadata log.
func (p Rollout) readMetadataLog(machine *Machine) error {
	dir := machine.Node.MetadataLogDir
	name := path.Join(filepath.ToSlash(dir), metalog.PartitionDir)
	log, err := metalog.OpenLog(fsx.Dir(machine.FS, dir), metalog.PartitionDir, name)
	if errors.Is(err, fs.ErrNotExist) {
		machine.Disk = NoLog
		return nil
	}
	if err != nil {
		return err
	}

	machine.Snapshots = log.Snapshots
	machine.LogEnd, err = log.End()
	if err != nil {
		return err
	}

	// A node that has begun to follow the leader fetches the old records first, so only its
	// quorum-state has the new epoch. A candidate raises that epoch too, but records no leader.
	state, err := log.Quorum()
	remembersLeader := err == nil && state.LeaderID >= 0 && state.LeaderEpoch > p.Seed.Epoch
	machine.HasSeenLeader = remembersLeader || machine.LogEnd.Epoch > p.Seed.Epoch

	machine.Disk, err = p.classifyLog(machine, log)
	return err
}

// checkDirectories returns an error if a log directory belongs to another node or cluster,
// or if the metadata log is not in the configured directory.
func (p Rollout) checkDirectories(machine *Machine) error {
	node := machine.Node

	// Only the first conflict is reported.
	for dir, conflict := range machine.Directories.Conflicts(p.ClusterID, node.NodeID) {
		hint := "mount the node's own disks. " + otherMachineHint
		return conflictError(hint, "log directory %s %s", dir, conflict)
	}

	for _, dir := range node.Directories() {
		_, err := machine.FS.Lstat(fsx.Join(dir, metalog.PartitionDir))
		if err == nil && dir != node.MetadataLogDir {
			return conflictError("set metadata.log.dir="+dir,
				"the metadata log of node %d is in directory %q, but %s expects it in directory %q",
				node.NodeID, dir, node.File, node.MetadataLogDir)
		}
	}
	return nil
}

// refuseSupersededPlan returns the error for a node on which a later plan has replaced this
// plan's seed.
func refuseSupersededPlan(node *config.Node) error {
	return conflictError("run 'kraftctl recover apply' with the --out directory of the most recent plan",
		"this recovery plan was superseded: another plan has replaced its metadata log in log directory %s",
		node.MetadataLogDir)
}

// classifyLog returns the state of a metadata log. It returns an error if the log belongs to
// another recovery that must not be undone.
func (p Rollout) classifyLog(machine *Machine, log *metalog.Log) (Disk, error) {
	node := machine.Node
	end := machine.LogEnd
	if end.Offset == 0 {
		return NoLog, nil
	}
	if end.Epoch < p.Seed.Epoch {
		return PreRecovery, nil
	}

	isOwnSeed, err := p.continuesSeed(log)
	if err != nil {
		return "", err
	}
	switch {
	case isOwnSeed && end.Offset >= p.Seed.EndOffset:
		return Recovered, nil
	case end.Epoch == p.Seed.Epoch && machine.HasSeenLeader:
		return PreRecovery, nil // the node is still fetching the seed
	case end.Epoch == p.Seed.Epoch && !machine.HasOldLog:
		return PreRecovery, nil // the node has the unused seed of another plan
	case machine.HasOldLog:
		return "", refuseSupersededPlan(node)
	default:
		return "", conflictError(
			"create a new recovery plan, and also pass this node's log directory to 'kraftctl recover plan'",
			"node %d has taken part in a different recovery, and %s contains that recovery's log",
			node.NodeID, node.MetadataLogDir)
	}
}

// continuesSeed reports whether a log has the batches that the seed appends to the source
// log, or starts after them. The epoch is not enough, because two seeds of the same logs
// have the same epoch.
func (p *Plan) continuesSeed(log *metalog.Log) (bool, error) {
	// The seed keeps the source log up to the offset Loss.Kept and appends its batches there.
	firstAppended := p.Loss.Kept

	var sum uint32
	foundBatch := false
	for batch, err := range log.Batches(firstAppended) {
		if err != nil {
			return false, err
		}
		if !foundBatch && batch.BaseOffset > firstAppended {
			return true, nil // a snapshot has replaced the start of the appended batches
		}

		foundBatch = true
		sum = addCRC(sum, &batch.Batch)
		if batch.NextOffset() >= p.Seed.EndOffset {
			break
		}
	}

	// Without a batch to compare, as when a snapshot has replaced them all, nothing
	// contradicts the seed. The callers rule out an older log by its epoch.
	if !foundBatch {
		return true, nil
	}
	return sum == p.Seed.CRC, nil
}

// addCRC folds the CRC of batch into the order-sensitive checksum sum.
func addCRC(sum uint32, batch *record.Batch) uint32 {
	const multiplier = 31 // part of the plan format, because Seed.CRC stores the result
	return multiplier*sum + batch.CRC
}

// readLogDirs lists the replicas of a stopped broker.
func (p Rollout) readLogDirs(machine *Machine) ([]*facts.Directory, error) {
	// The plan ignores the records after an invalid batch, so those records must not make a
	// replica count as longer than planned. To keep a normal start fast, the batches are
	// validated only in the replicas that seem longer.
	seemsLonger := func(replica *facts.Replica) bool { return p.wouldTruncate(machine.Node.NodeID, replica) }

	disk := machine.FS
	if machine.IsUnfinished {
		disk = unfinishedDisk{disk}
	}

	var dirs []*facts.Directory
	for _, name := range machine.Node.LogDirs {
		view := disk
		if len(p.Strays) > 0 {
			var err error
			if view, err = newRestoredDisk(disk, name, p.Strays); err != nil {
				return nil, err
			}
		}

		dir := ondisk.ReadDirectory(view, name)
		ondisk.ValidateUnflushed(dir, view, seemsLonger)
		if !dir.Contents.Known() {
			return nil, fault.New(fault.Failure, "run this command as the user that runs Kafka, or as root",
				"cannot compare log directory %s with the recovery plan: %s", name, dir.Contents.Reason.Message)
		}
		dirs = append(dirs, dir)
	}
	return dirs, nil
}
