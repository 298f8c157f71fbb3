package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"syscall"
	"time"

	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/rescue/archive"
	"github.com/kraftctl/kraftctl/source"
)

// This file opens the storage behind a path argument: a directory, an archive, another host
// or a running cluster.

// openSource opens a path or an address. An archive that kraftctl has written is verified
// against its manifest. hint is shown if the path does not exist.
func openSource(app *App, path, hint string) (*inputfs.Source, error) {
	if source.IsCluster(path) {
		return openClusterAddress(app, path)
	}

	if err := app.FetchHosts([]string{path}); err != nil {
		return nil, err
	}

	// The cache has every path on another machine, and the local archives opened so far.
	opened := app.archives[path]
	if opened == nil {
		opened = openLocalPath(app, path, hint)
	}
	if opened.err != nil {
		return nil, opened.err
	}

	app.yieldToKafka()

	// Return a copy of the cached source, because the caller may rewind it to an earlier point.
	src := new(*opened.src)
	src.FS = app.Progress.count(src.FS)
	return src, nil
}

// yieldToKafka leaves memory and processor time for a Kafka node that may be running on this
// machine.
func (app *App) yieldToKafka() {
	if app.OwnsProcess {
		collectMoreOften()
		time.AfterFunc(progressDelay, lowerPriority) // short commands keep their priority
	}
}

// openLocalPath opens a path on this machine. If the path is an archive, it caches the result
// in app.archives. hint is shown if the path does not exist.
func openLocalPath(app *App, path, hint string) *openedArchive {
	src, err := inputfs.Open(path, inputfs.Options{Stdin: app.In, Part: metalog.PartitionDir})
	if err != nil {
		return &openedArchive{err: explainOpenError(path, err, hint)}
	}
	app.closeWithScope(src)

	collected, err := app.verifyArchive(src)
	opened := &openedArchive{src: src, collection: collected, err: err}
	isArchive := src.Root != nil
	if isArchive {
		app.archives[path] = opened
	}
	return opened
}

// explainOpenError converts an error from opening path to a usage error. missingHint is
// shown if the path does not exist.
func explainOpenError(path string, err error, missingHint string) error {
	if _, hasCode := errors.AsType[*ExitError](err); hasCode {
		return err
	}
	if path == "" {
		return UsageError(errors.New("the path is empty"), missingHint)
	}

	pathErr, ok := errors.AsType[*fs.PathError](err)
	if !ok || pathErr.Path != path {
		return UsageError(err, "")
	}

	// The messages omit the name of the system call that has failed.
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return UsageError(fmt.Errorf("%s: no such file or directory", path), missingHint)
	}
	if errors.Is(err, fs.ErrPermission) {
		return UsageError(fmt.Errorf("%s: %w", path, pathErr.Err), "")
	}
	return UsageError(err, "")
}

// OpenArchive opens and verifies the archive at path, or on standard input if path is "-".
func OpenArchive(app *App, path string) (*archive.Archive, error) {
	src, err := inputfs.Open(path, inputfs.Options{Stdin: app.In})
	if err != nil {
		const hint = "specify an archive created by 'kraftctl backup' or 'kraftctl inspect bundle'"
		return nil, explainOpenError(path, err, hint)
	}
	return archive.FromSource(src)
}
