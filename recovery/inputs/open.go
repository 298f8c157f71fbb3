// Package inputs opens and locks the inputs of a recovery, and decides what each of them is evidence
// of: a node's final metadata log, an older copy of that log, or the replicas on a broker's disks. Package
// recovery creates the plan from that evidence.
package inputs

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/access/source/kafkaversion"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/recovery"
)

// Request describes the plan to create.
type Request struct {
	// Options holds the operator's choices. [Open] adds the inventories and the settings in backups.
	recovery.Options

	WithoutMetadata bool   // rebuild the metadata from the brokers' topic data
	ReleaseVersion  string // sets the feature levels of a rebuild; empty to read bootstrap.checkpoint
	Digest          string // the digest that one of the backups must have; optional

	// Kafka sets the feature levels of a rebuild that has neither ReleaseVersion nor a bootstrap.checkpoint.
	Kafka kafkaversion.Result

	// KeepLocks keeps the directories of the logs locked, so that no node starts while the seed is written.
	// Only 'recover apply' sets it, so it also omits the lookups that affect only the text of a plan.
	KeepLocks bool
}

// Env is what this package needs from the process that calls it.
type Env struct {
	Opener    *source.Opener
	Backups   *ondisk.Backups
	Now       func() time.Time
	Warn      func(err error, consequence string)
	BeginStep func(title string) (end func())

	// CheckOutside returns an error if the caller's output would be inside one of the directories.
	CheckOutside func(sourceDirs ...string) error
}

// Open creates a plan from the sources in args. It refuses to restore a backup of a quorum that still
// has a leader. Unless there is an error, the caller must call unlock.
func Open(env *Env, r Request, args []string) (plan *recovery.Plan, unlock func(), err error) {
	var locks nodeLocks
	plan, err = r.createPlan(env, args, &locks)
	if err == nil && plan.OriginalQuorum() != nil {
		err = checkQuorumIsDown(env, plan.OriginalQuorum())
	}
	if err == nil {
		err = checkOutsideLogDirs(r.Out)
	}
	if err != nil {
		locks.release()
		return nil, nil, err
	}

	for _, warning := range recovery.CheckLogins(env.Opener.Kafka.Connect, plan, &r.Options) {
		env.Warn(warning.Err, warning.Consequence)
	}
	if plan.Out != r.Out {
		env.Warn(fmt.Errorf("--out %s belongs to an earlier recovery plan", text.ShellQuote(r.Out)),
			fmt.Sprintf("The commands of this plan use --out %s instead.", text.ShellQuote(plan.Out)))
	}
	return plan, locks.release, nil
}

// createPlan reads the sources and plans from them. It adds the locks that it keeps to locks.
func (r *Request) createPlan(env *Env, args []string, locks *nodeLocks) (*recovery.Plan, error) {
	endReading := env.BeginStep("Examining the nodes")
	defer endReading()

	sources, err := r.openSources(env, args)
	if err != nil {
		return nil, r.hintAtExistingSeed(err)
	}
	r.FoundAt = sources.foundAt
	r.HasOnlyLocalDisks = len(sources.backups) == 0
	r.MetadataDisks = sources.readMetadataDisks(r.Configs)
	r.PartialConfigs = sources.addConfigs(r.Configs)

	if err := env.CheckOutside(slices.Concat(sources.brokerDirs, sources.emptyDirs)...); err != nil {
		return nil, err
	}

	paths, nodeIDs := source.SplitNodeIDs(sources.logs)
	if len(paths) == 0 && sources.hasFailedHost {
		return nil, errNoLogs
	}
	targets, logs, err := r.openLogs(env, paths)
	if err != nil {
		return nil, err
	}
	lockHolders, err := r.lockLogDirs(env, logs, locks)
	if err != nil {
		return nil, err
	}

	// logs, lockHolders and copies have the same order.
	copies, err := env.Backups.ReadCopies(targets, logs, nodeIDs, env.Now())
	if err != nil {
		return nil, err
	}
	for i, logCopy := range copies {
		if logCopy.InUse == "" {
			logCopy.InUse = lockHolders[i]
		}
	}
	sources.markBackupsOfDeadNodes(copies, r.presumedDead(copies))

	configured, err := r.collectConfigured(env, sources.brokerConfigs)
	if err != nil {
		return nil, err
	}
	localInventories, err := configured.readInventories(sources, logs, lockHolders)
	if err != nil {
		return nil, err
	}
	r.Inventories, r.Backups, err = sources.addInventories(env, localInventories)
	if err != nil {
		return nil, err
	}

	// 'recover apply' prints no plan, and must use the directory that it was given.
	if !r.KeepLocks {
		r.HostDirs = sources.hostDirs()
		r.IsOutTaken = isOutTaken
		r.FindLeader = func(plan *recovery.Plan) *recovery.RunningLeader { return r.findLeader(env, plan, copies) }
	}

	endPlanning := env.BeginStep("Planning the recovery")
	defer endPlanning()
	return r.newPlan(copies)
}

// isOutTaken reports whether out holds a seed, or has a plan file, that is not for the given hash.
func isOutTaken(out, hash string) bool {
	if saved, _, err := recovery.ReadPlan(out); err == nil {
		return saved.Hash != hash
	}
	_, err := fsx.OS{}.Lstat(metaprops.FileIn(out))
	return err == nil
}

// openLogs opens the metadata logs in paths, without the records that --abandon-epoch discards.
func (r *Request) openLogs(env *Env, paths []string) (*source.Targets, []*metalog.Log, error) {
	targets, err := r.openTargets(env, paths)
	if err != nil {
		return nil, nil, r.hintAtExistingSeed(err)
	}

	if err := checkDigest(targets, r.Digest); err != nil {
		return nil, nil, err
	}

	isRewound := func(t source.Target) bool { return t.Earlier } // passed as DIR@POINT
	if i := slices.IndexFunc(targets.List, isRewound); i >= 0 {
		err := fmt.Errorf("cannot recover from %s: recovery needs the complete metadata log, not an "+
			"earlier point in it", paths[i])
		save := finding.NewCommand("kraftctl", "backup", paths[i], "--out", "earlier.tar.zst")
		return nil, nil, fault.AsUsage(err,
			"remove the @ suffix from the path; to save an earlier state as a backup, run: "+save.String())
	}

	// Hiding records replaces the logs of the targets, so they are listed afterward.
	if err := hideAbandonedRecords(targets, r.AbandonedEpochs); err != nil {
		return nil, nil, err
	}
	logs, err := targets.Logs()
	return targets, logs, err
}

// lockLogDirs checks that the output is outside the directory of each log, and tries to lock
// that directory. holders[i] describes the running node that has locked the directory of
// logs[i], and is empty if there is none.
//
// 'recover apply' adds the acquired locks to kept. 'recover plan' only tests the locks.
func (r *Request) lockLogDirs(env *Env, logs []*metalog.Log, kept *nodeLocks) (holders []string, err error) {
	for _, log := range logs {
		dir := filepath.FromSlash(log.LogDir().Path)
		if err := env.CheckOutside(dir); err != nil {
			return nil, err
		}

		if r.KeepLocks {
			err = kept.take(dir)
		} else {
			err = source.CheckUnused(fsx.OS{}, dir)
		}
		holder, err := holderIn(err)
		if err != nil {
			return nil, err
		}
		holders = append(holders, holder)
	}
	return holders, nil
}

// nodeLocks are the locks that kraftctl holds on log directories.
type nodeLocks []io.Closer

// release closes the locks in reverse order.
func (locks nodeLocks) release() {
	for _, lock := range slices.Backward(locks) {
		_ = lock.Close() // if this fails, the lock is released when the process exits
	}
}

// take adds Kafka's lock on a log directory. It fails like [source.LockUnused].
func (locks *nodeLocks) take(dir string) error {
	lock, err := source.LockUnused(fsx.OS{}, dir)
	if err == nil {
		*locks = append(*locks, lock)
	}
	return err
}

// holderIn interprets the result of [source.CheckUnused]. If a node is using the directory,
// holder is a phrase such as "by process 123".
func holderIn(result error) (holder string, err error) {
	if held, isHeld := errors.AsType[*fsx.HeldError](result); isHeld {
		if held.PID > 0 {
			return fmt.Sprintf("by process %d", held.PID), nil
		}
		return "by a running node", nil
	}

	// A plan only reads the directory. 'recover apply' tests the lock again before it changes a node.
	if errors.Is(result, fs.ErrPermission) {
		return "", nil
	}
	return "", result
}

// hintAtExistingSeed adds a hint to the error for an unreadable metadata log if --out
// already contains a recovered log. The operator probably wants to continue that recovery.
func (r *Request) hintAtExistingSeed(err error) error {
	plan, _, planErr := recovery.ReadPlan(r.Out)
	if planErr != nil {
		return err
	}

	hint := fmt.Sprintf("correct the path to start a new recovery. Directory %s already contains a recovered "+
		"metadata log; to continue that recovery, run: %s",
		text.ShellQuote(r.Out), plan.ResumeCommand(r.Out))
	return &fault.Error{Code: fault.Usage, Err: err, Hint: hint}
}

// checkOutsideLogDirs returns a conflict if dir is inside a Kafka log directory. Kafka
// treats a log directory with an unknown subdirectory as failed.
func checkOutsideLogDirs(dir string) error {
	abs, err := filepath.Abs(dir)
	if err != nil {
		return fault.AsUsage(err, "")
	}

	logDir, breaksLogDir, found := format.EnclosingLogDir(fsx.OS{}, abs)
	if !found || !breaksLogDir {
		return nil
	}
	return fault.New(fault.Conflict, "choose a path outside "+logDir+". If no Kafka node uses that directory, "+
		"move its meta.properties file elsewhere so that it is no longer treated as a log directory",
		"cannot create directory %s because it is inside the Kafka log directory %s", dir, logDir)
}
