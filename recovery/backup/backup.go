package backup

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/internal/archive"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/metaprops"
)

// maxAttempts limits how often Take reads the files of a node. A few attempts suffice,
// because a node rolls a segment or writes a snapshot within milliseconds, and does so
// only minutes apart.
const maxAttempts = 10

// Source is what to back up: a metadata log and, if they are known, the facts about its node.
type Source struct {
	FS          fs.FS  // its files must implement [io.ReaderAt]
	Dir         string // the directory of the metadata log in FS
	DisplayRoot string // the name of the root of FS in messages

	// Facts is nil if the source is only a metadata log. If it is set, the log may be missing.
	Facts *ondisk.Backup

	// KnownProblems are those that were found when the log was read on another machine.
	KnownProblems []string

	isRunning func() (bool, error) // set only for a node on this machine
}

// IsStopped reports whether the source is a node on which Kafka was not running.
func (s *Source) IsStopped() bool {
	return s.Facts != nil && !s.Facts.Node.Running
}

// checkNotStarted returns an error if the node was stopped when its facts were read, and is running
// now. A recovery relies on the logs of a stopped node being final.
func (s *Source) checkNotStarted() error {
	if s.isRunning == nil || !s.IsStopped() {
		return nil
	}
	isRunning, err := s.isRunning()
	if isRunning {
		return fault.New(fault.Failure, "run the command again", "Kafka was started while its files were being read")
	}
	return err
}

// Options configures a backup.
type Options struct {
	// Whole includes all retained segments and snapshots, even if only the newest ones are
	// needed to load the current state.
	Whole bool
	// Scheduled marks the backup as one of a series, such as a nightly backup.
	Scheduled bool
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
	properties *smallFile // meta.properties when the plan was created; nil if there was none
}

// Take plans a backup of src, and passes the plan to use, which may call [Plan.Write] and
// [Verify]. A damaged log is not an error; see [Details.Problems].
//
// If planning or use fails because the node changed its files, Take repeats both. Unless the node
// is stopped, it also retries after finding damage until the same problem occurs twice in a row,
// because a log that is being truncated can look damaged.
//
// An error is a [*fault.Error], comes from the file system, or was returned by use.
func Take(src *Source, opts Options, use func(*Plan) error) error {
	var previousProblem string
	useIfConfirmed := func(plan *Plan) error {
		problems := plan.Details.Problems
		mayBeTransient := len(problems) > 0 && !src.IsStopped()
		if mayBeTransient && problems[0] != previousProblem {
			previousProblem = problems[0]
			return changedError(previousProblem)
		}
		return use(plan)
	}

	var err error
	for attempt := 1; attempt <= maxAttempts; attempt++ {
		if attempt > 1 && opts.Pause != nil {
			opts.Pause(attempt)
		}

		err = takeOnce(src, opts, useIfConfirmed)
		if !isChanged(err) {
			return err
		}
	}
	return fault.New(fault.Failure, "retry the backup",
		"the node's files changed during each of %d backup attempts: %v", maxAttempts, err)
}

// Stream writes a backup of src to w, and returns its details. It cannot read the archive back,
// and cannot start over once it has begun to write. After an error, the output must be discarded.
func Stream(w io.Writer, src *Source, opts Options, tool string, now time.Time) (details *Details, err error) {
	err = Take(src, opts, func(plan *Plan) error {
		details = &plan.Details
		_, err := plan.Write(w, tool, now)
		if isChanged(err) {
			return fault.New(fault.Failure, "run the command again",
				"the node's files changed during the backup: %v", err)
		}
		return err
	})
	return details, err
}

// takeOnce makes one attempt of [Take], and closes the files that it opened.
func takeOnce(src *Source, opts Options, use func(*Plan) error) (err error) {
	node := &nodeReader{Source: src}
	defer func() {
		if closeErr := node.close(); err == nil {
			err = closeErr
		}
	}()

	plan, err := newPlan(node, opts)
	if change := node.change.Load(); change != nil {
		return *change
	}
	if err != nil {
		return err
	}
	return use(plan)
}

// Write writes the backup to w and returns its manifest, which records tool and now as the
// creator and creation time. It fails if a file was truncated, meta.properties was replaced,
// or a stopped node was started, after the plan was created.
func (p *Plan) Write(w io.Writer, tool string, now time.Time) (archive.Manifest, error) {
	manifest, err := archive.Write(w, archive.Backup, tool, now, p.Files, p.Details)
	pathErr, isPathErr := errors.AsType[*fs.PathError](err)
	if isPathErr && errors.Is(err, io.ErrUnexpectedEOF) {
		// The file is now shorter than it was when the plan was created.
		return manifest, changedError(p.node.displayPath(p.node.sourcePath(pathErr.Path)) + " was truncated")
	}
	if err != nil {
		return manifest, err
	}

	if err := p.node.checkNotStarted(); err != nil {
		return manifest, err
	}
	return manifest, p.checkNotReformatted()
}

// checkNotReformatted returns an error if meta.properties has changed. The files that were written
// may then belong to different nodes.
func (p *Plan) checkNotReformatted() error {
	if p.properties == nil {
		return nil
	}
	current, err := p.node.readSmallFile(metaprops.Name)
	if err != nil {
		return err
	}
	if current == nil || !bytes.Equal(current.data, p.properties.data) {
		return changedError(p.node.displayPath(p.node.sourcePath(metaprops.Name)) + " was replaced")
	}
	return nil
}
