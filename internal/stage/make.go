package stage

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
)

// Work describes the files to create in one directory.
type Work struct {
	// Dir is the directory. It is created if necessary.
	Dir string

	// RequireEmpty requires Dir to be empty, apart from lost+found and the leftovers of an
	// interrupted run. A new Dir is then accessible only to its owner, because a metadata
	// log contains credentials.
	RequireEmpty bool

	// TempSuffix overrides the suffix of temporary files, so that the leftovers of another tool
	// are replaced.
	TempSuffix string

	// Files must not be empty. The last file marks the directory as complete.
	Files []File

	// Reports are written outside Dir. Their paths are not relative to Dir.
	Reports []File
}

// Make creates the files of one or more directories, atomically for each directory. It
// makes three passes over all directories:
//
//   - check locks and examines them, so that predictable errors occur before any write;
//   - prepare writes and syncs all files under temporary names, so that a full disk is
//     detected before the first directory is complete;
//   - commit renames the files, the last one only when all others are durable.
//
// An error or the cancellation of ctx rolls back every incomplete directory. The error
// names the directories that were completed or could not be rolled back. The first pass
// returns [ErrExists] if a file is in the way, a [*fsx.HeldError] if Kafka is using a
// directory, a [*fsx.LockedError] if another kraftctl process is, or an access error. The
// later passes return write errors and checksum mismatches.
func Make(ctx context.Context, fsys fsx.FS, work ...Work) error {
	txns := make([]*dirTxn, len(work))
	for i := range work {
		txns[i] = newDirTxn(ctx, fsys, work[i])
		defer txns[i].locks.release()
	}

	if err := runPasses(ctx, txns); err != nil {
		return abort(txns, err)
	}
	return nil
}

// runPasses makes the three passes that [Make] describes, and stops at the first error.
func runPasses(ctx context.Context, txns []*dirTxn) error {
	if err := forEachTxn(ctx, txns, (*dirTxn).check); err != nil {
		return err
	}
	if err := forEachTxn(ctx, txns, (*dirTxn).prepare); err != nil {
		return err
	}
	return forEachTxn(ctx, txns, (*dirTxn).commit)
}

// forEachTxn calls step for each transaction, until step fails or ctx is canceled.
func forEachTxn(ctx context.Context, txns []*dirTxn, step func(*dirTxn) error) error {
	for _, txn := range txns {
		if err := checkInterrupted(ctx, txn.Dir); err != nil {
			return err
		}
		if err := step(txn); err != nil {
			return err
		}
	}
	return nil
}

// abort rolls back the uncommitted directories. It returns cause, extended by the names of
// the directories that remain changed.
func abort(txns []*dirTxn, cause error) error {
	var dirty []string
	for _, txn := range slices.Backward(txns) {
		if txn.committed {
			continue
		}
		if err := txn.rollBack(); err != nil {
			dirty = append(dirty, txn.Dir)
		}
	}

	summary := describeProgress(txns, dirty)
	if summary == "" {
		return cause
	}
	if classified, ok := errors.AsType[*fault.Error](cause); ok {
		return fault.New(classified.Code, classified.Hint, "%w%s", cause, summary)
	}
	return fault.New(fault.Failure, retryHint, "%w%s", cause, summary)
}

// describeProgress returns a suffix for an error message that lists the committed
// directories and the dirty ones, whose rollback failed. It returns "" if there are none.
func describeProgress(txns []*dirTxn, dirty []string) string {
	var completed, incomplete []string
	for _, txn := range txns {
		if txn.committed {
			completed = append(completed, txn.Dir)
		} else {
			incomplete = append(incomplete, txn.Dir)
		}
	}

	var summary string
	if len(completed) > 0 {
		summary = fmt.Sprintf("; completed: %s; not completed: %s",
			strings.Join(completed, ", "), strings.Join(incomplete, ", "))
	}
	if len(dirty) > 0 {
		summary += "; incomplete files remain in " + strings.Join(dirty, ", ")
	}
	return summary
}
