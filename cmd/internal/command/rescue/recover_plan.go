// This file opens and locks the inputs of recover, and creates a recovery plan from them.

package rescue

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/command/inspect"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/rescue/recovery"
)

// withPlan creates the plan and calls use while the metadata logs are still open. With
// --apply, their directories stay locked until use returns, so that no node can start.
func (o *recoverOptions) withPlan(app *cli.App, args []string, use func(*recovery.Plan) error) error {
	stopLimit := app.LimitMemory()
	defer stopLimit()

	sources, err := openSources(app, args, o.brokers, o.rebuild.withoutMetadata)
	if err != nil {
		return o.hintAtExistingSeed(err)
	}
	sources.addConfigs(o.Configs)

	brokerLogs := brokerLogDirs(args, sources.brokerDirs, o.rebuild.withoutMetadata)
	paths, nodeIDs := inspect.SplitNodeIDs(slices.Concat(sources.logs, brokerLogs))
	if len(paths) == 0 && sources.hasFailedHost {
		return errNoLogs
	}
	targets, logs, err := o.openLogs(app, paths)
	if err != nil {
		return err
	}

	lockHolders, locks, err := o.lockLogDirs(logs)
	defer releaseLocks(locks)
	if err != nil {
		return err
	}

	copies, err := inspect.ReadCopies(targets, logs, nodeIDs)
	if err != nil {
		return err
	}
	for i, logCopy := range copies {
		if logCopy.InUse == "" {
			logCopy.InUse = lockHolders[i]
		}
	}

	localInventories, err := readInventories(logs, sources.brokerDirs, lockHolders)
	if err != nil {
		return err
	}
	o.Inventories = sources.addInventories(app, localInventories)

	plan, err := o.rebuild.newPlan(copies, o.Options)
	if err != nil {
		return err
	}
	return use(plan)
}

// openLogs opens the metadata logs in paths, without the records that --abandon-epoch discards.
func (o *recoverOptions) openLogs(app *cli.App, paths []string) (*cli.Targets, []*metalog.Log, error) {
	targets, _, err := o.rebuild.openLogs(app, paths)
	if err != nil {
		return nil, nil, o.hintAtExistingSeed(err)
	}
	if i := slices.IndexFunc(targets.List, func(t cli.Target) bool { return t.Earlier }); i >= 0 {
		err := fmt.Errorf("cannot recover from %s: recovery needs the complete metadata log, not an "+
			"earlier point in it", paths[i])
		return nil, nil, cli.UsageError(err,
			"remove the @ suffix from the path; to save an earlier state as a backup, run 'kraftctl backup DIR@POINT'")
	}

	// Hiding records replaces the logs of the targets, so they are listed afterward.
	if err := hideAbandonedRecords(targets, o.AbandonedEpochs); err != nil {
		return nil, nil, err
	}
	logs, err := targets.Logs()
	return targets, logs, err
}

// lockLogDirs checks that the output is outside the directory of each log, and tries to lock
// that directory. holders[i] is the holder that lockNode reports for logs[i].
//
// The locks are kept only for --apply. The caller must release them, even after an error.
func (o *recoverOptions) lockLogDirs(logs []*metalog.Log) (holders []string, locks []io.Closer, err error) {
	for _, log := range logs {
		dir := filepath.FromSlash(log.LogDir().Path)
		if err := o.checkOutside(dir); err != nil {
			return nil, locks, err
		}

		lock, holder, err := lockNode(dir)
		if err != nil {
			return nil, locks, err
		}
		holders = append(holders, holder)
		if o.apply != "" {
			locks = append(locks, lock)
		} else if err := lock.Close(); err != nil {
			return nil, locks, err
		}
	}
	return holders, locks, nil
}

// releaseLocks closes locks in reverse order.
func releaseLocks(locks []io.Closer) {
	for _, lock := range slices.Backward(locks) {
		_ = lock.Close() // if this fails, the lock is released when the process exits
	}
}

// lockNode tries to take Kafka's lock on a log directory. If a running node has the lock,
// holder is a phrase such as "by process 123". Unless err is set, the caller must close
// lock, which has no effect if the lock was not acquired.
func lockNode(dir string) (lock io.Closer, holder string, err error) {
	lock, err = fsx.OS{}.LockNode(dir)
	if held, isHeld := errors.AsType[*fsx.HeldError](err); isHeld {
		holder = "by a running node"
		if held.PID > 0 {
			holder = fmt.Sprintf("by process %d", held.PID)
		}
		return io.NopCloser(nil), holder, nil
	}

	// The lock cannot be tested without write permission, and no node can run on a
	// read-only file system.
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS) {
		return io.NopCloser(nil), "", nil
	}
	return lock, "", err
}

// brokerLogDirs returns the brokerDirs that have a metadata log and are not also in args.
// With includeAll, it also returns those without a metadata log.
func brokerLogDirs(args, brokerDirs []string, includeAll bool) []string {
	cleanArgs := sliceutil.Map(args, filepath.Clean)
	return sliceutil.Filter(brokerDirs, func(dir string) bool {
		_, err := os.Stat(filepath.Join(dir, metalog.PartitionDir))
		hasMetadataLog := err == nil
		isWanted := hasMetadataLog || includeAll
		return isWanted && !slices.Contains(cleanArgs, filepath.Clean(dir))
	})
}

// hintAtExistingSeed adds a hint to the error for an unreadable metadata log if --out
// already contains a recovered log. The operator probably wants to continue that recovery.
func (o *recoverOptions) hintAtExistingSeed(err error) error {
	plan, _, planErr := readPlanFile(o.out)
	if planErr != nil {
		return err
	}

	hint := fmt.Sprintf("correct the path to start a new recovery. Directory %s already contains a recovered "+
		"metadata log; to continue that recovery, run this on node %d: %s",
		text.ShellQuote(o.out), plan.Seed.NodeID, o.continueCommand())
	return &cli.ExitError{Code: cli.ExitUsage, Err: err, Hint: hint}
}
