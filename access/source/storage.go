package source

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"syscall"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/archive"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file opens the storage behind a path argument: a directory, an archive, another host
// or a running cluster.

// openSource opens a path or an address. An archive that kraftctl has written is verified
// against its manifest. hint is shown if the path does not exist.
func (o *Opener) openSource(path, hint string) (*inputfs.Source, error) {
	if IsCluster(path) {
		return o.openClusterAddress(path, kafka.ViewOptions{})
	}

	if err := o.FetchHosts(context.Background(), []string{path}); err != nil {
		return nil, err
	}

	// The cache has every path on another machine, and the local archives opened so far.
	opened := o.archives[path]
	if opened == nil {
		opened = o.openLocalPath(path, hint)
	}
	if opened.err != nil {
		return nil, opened.err
	}

	// Return a copy of the cached source, because the caller may rewind it to an earlier point.
	src := new(*opened.src)
	src.FS = o.env.Console.TrackReads(src.FS)
	return src, nil
}

// openLocalPath opens a path on this machine. If the path is an archive, it caches the result
// in o.archives. hint is shown if the path does not exist.
func (o *Opener) openLocalPath(path, hint string) *openedArchive {
	description := "Opening " + path
	if len(o.archives) > 0 {
		description = fmt.Sprintf("Read %s; opening %s", text.Count(len(o.archives), "archive"), path)
	}
	endStep := o.env.Console.BeginStep(description)
	defer endStep()

	src, err := inputfs.Open(path, inputfs.Options{Stdin: o.env.Stdin, Part: metalog.PartitionDir})
	if err != nil {
		return &openedArchive{err: explainOpenError(path, err, hint)}
	}
	o.CloseWithScope(src)

	backup, err := verifyArchive(src)
	opened := &openedArchive{src: src, backup: backup, err: err}
	isArchive := src.Root != nil
	if isArchive {
		o.archives[path] = opened
	}
	return opened
}

// explainOpenError converts an error from opening path to a usage error. missingHint is
// shown if the path does not exist.
func explainOpenError(path string, err error, missingHint string) error {
	if _, hasCode := errors.AsType[*fault.Error](err); hasCode {
		return err
	}
	if path == "" {
		return fault.AsUsage(errors.New("the path is empty"), missingHint)
	}

	pathErr, ok := errors.AsType[*fs.PathError](err)
	if !ok || pathErr.Path != path {
		return fault.AsUsage(err, "")
	}

	// The messages omit the name of the system call that has failed.
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return fault.AsUsage(&MissingPathError{Path: path}, missingHint)
	}
	if errors.Is(err, fs.ErrPermission) {
		return fault.AsUsage(fmt.Errorf("%s: %w", path, pathErr.Err), "")
	}
	return fault.AsUsage(err, "")
}

// OpenArchive opens and verifies the archive at path, or on standard input if path is "-".
func (o *Opener) OpenArchive(path string) (*archive.Archive, error) {
	const hint = "specify an archive created by 'kraftctl backup'"
	if IsCluster(path) || IsHost(path) || isTextFile(path) {
		return nil, fault.New(fault.Usage, hint, "%s is %s, not a local archive", path, describeArgument(path))
	}

	src, err := inputfs.Open(path, inputfs.Options{Stdin: o.env.Stdin})
	if err != nil {
		return nil, explainOpenError(path, err, hint)
	}
	return archive.FromSource(src)
}

// MissingPathError reports that a path on the command line does not exist.
type MissingPathError struct {
	Path string
}

func (e *MissingPathError) Error() string {
	return e.Path + ": no such file or directory"
}
