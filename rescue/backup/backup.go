package backup

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"path"
	"time"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/source/archive"
)

// maxAttempts limits how often Take reads the files of a node. A few attempts suffice,
// because a node rolls a segment or writes a snapshot within milliseconds, and does so
// only minutes apart.
const maxAttempts = 10

// Options configures a backup.
type Options struct {
	// Whole includes all retained segments and all valid snapshots, instead of only the
	// files that are needed to load the current state.
	Whole bool
	// UntilDamage backs up the valid part of a corrupt log instead of failing.
	UntilDamage bool
	// Pause, if not nil, is called before each retry with the number of the upcoming
	// attempt, starting at 2.
	Pause func(attempt int)
}

// Plan is a backup that is ready to be written. It refers to open files, and is valid only
// during the callback of [Take].
type Plan struct {
	Details Details       // the summary for the manifest
	Files   archive.Files // the content of the archive, in order

	node       *nodeReader
	properties []byte // the content of meta.properties when the plan was created
}

// Take plans a backup of the metadata log in the directory dir of fsys, and passes the
// plan to use, which may call [Plan.Write] and [Verify]. Messages refer to the root of fsys
// as displayRoot. The files of fsys must implement [io.ReaderAt].
//
// If planning or use fails because the node changed its files, Take repeats both. It also
// retries after finding corruption until the same error occurs twice in a row, because a
// log that is being truncated can look corrupt.
//
// The error for a corrupt log is a [fault.Findings] error that wraps a *metalog.Damage.
// Other errors are a [*fault.Error], come from the file system, or were returned by use.
func Take(fsys fs.FS, dir, displayRoot string, opts Options, use func(*Plan) error) error {
	var err, previousErr error
	for attempt := 1; attempt <= maxAttempts; attempt++ {
		if attempt > 1 && opts.Pause != nil {
			opts.Pause(attempt)
		}

		err = takeOnce(fsys, dir, displayRoot, opts, use)
		if !shouldRetry(err, previousErr) {
			return err
		}
		previousErr = err
	}

	// Every attempt failed. A changedError needs an explanation for the user, whereas the
	// error for a corrupt log already has one.
	if change, ok := errors.AsType[changedError](err); ok {
		return fault.New(fault.Failure,
			"retry the backup; to check the metadata log, run 'kraftctl inspect verify'",
			"the node's files changed during each of %d backup attempts: %s", maxAttempts, change)
	}
	return err
}

// shouldRetry reports whether another attempt may succeed after one that returned err.
// previousErr is the error of the attempt before that, or nil if there was none.
func shouldRetry(err, previousErr error) bool {
	if isChanged(err) {
		return true
	}
	if fault.KindOf(err) != fault.Findings {
		return false
	}

	// Corruption is real only if two attempts in a row report it.
	return previousErr == nil || err.Error() != previousErr.Error()
}

// takeOnce makes one attempt of [Take], and closes the files that it opened.
func takeOnce(fsys fs.FS, dir, displayRoot string, opts Options, use func(*Plan) error) (err error) {
	node := &nodeReader{fsys: fsys, dir: dir, displayRoot: displayRoot, warnings: []string{}}
	defer func() {
		if closeErr := node.close(); err == nil {
			err = closeErr
		}
	}()

	plan, err := newPlan(node, opts)
	if err != nil {
		return err
	}
	return use(plan)
}

// Write writes the backup to w and returns its manifest, which records tool and now as the
// creator and creation time. It fails if a file was truncated, or meta.properties was
// replaced, after the plan was created.
func (p *Plan) Write(w io.Writer, tool string, now time.Time) (archive.Manifest, error) {
	manifest, err := archive.Write(w, archive.Backup, tool, now, p.Files, p.Details)
	pathErr, isPathErr := errors.AsType[*fs.PathError](err)
	if isPathErr && errors.Is(err, io.ErrUnexpectedEOF) {
		// The file is now shorter than it was when the plan was created.
		displayPath := p.node.log.Path(path.Base(pathErr.Path))
		return manifest, changedError(displayPath + " was truncated")
	}
	if err != nil {
		return manifest, err
	}

	// If the directory was reformatted in the meantime, the files that were written may
	// belong to different nodes.
	properties, err := p.node.readSmallFile(metaprops.Name)
	if err != nil {
		return manifest, err
	}
	if properties == nil || !bytes.Equal(properties.data, p.properties) {
		displayPath := p.node.displayPath(p.node.sourcePath(metaprops.Name))
		return manifest, changedError(displayPath + " was replaced")
	}
	return manifest, nil
}
