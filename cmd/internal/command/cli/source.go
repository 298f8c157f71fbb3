package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"runtime/debug"
	"syscall"
	"time"

	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/remote"
	"github.com/kraftctl/kraftctl/rescue/archive"
)

// This file opens the storage behind a path argument: a directory, an archive, another host
// or a running cluster.

// readingGCPercent is the value of GOGC while logs are read. It is low enough for two images of
// a cluster with a million partitions to fit in 256 MiB.
const readingGCPercent = 40

// openSource opens a path or an address. An archive that kraftctl has written is verified
// against its manifest. hint is shown if the path does not exist.
func openSource(app *App, path, hint string) (*source.Source, error) {
	if IsCluster(path) {
		return openClusterAddress(app, path)
	}

	if err := app.FetchHosts([]string{path}); err != nil {
		return nil, err
	}
	opened := app.archives[path]
	if opened == nil {
		opened = openLocalPath(app, path, hint)
	}
	if opened.err != nil {
		return nil, opened.err
	}

	// A Kafka node may be running on this machine, and must not be starved.
	if app.OwnsProcess {
		if !collectsLessOften.Load() {
			debug.SetGCPercent(readingGCPercent)
		}
		time.AfterFunc(progressDelay, lowerPriority) // short commands keep their priority
	}

	// Return a copy of the cached source, because the caller may rewind it to an earlier point.
	src := new(*opened.src)
	src.FS = app.Progress.count(src.FS)
	return src, nil
}

// openLocalPath opens a path on this machine. If the path is an archive, it caches the result
// in app.archives. hint is shown if the path does not exist.
func openLocalPath(app *App, path, hint string) *openedArchive {
	src, err := source.Open(path, source.Options{Stdin: app.In, Part: metalog.PartitionDir})
	if err != nil {
		return &openedArchive{err: explainOpenError(path, err, hint)}
	}
	app.closeWithScope(src)

	collected, err := app.verifyArchive(src)
	opened := &openedArchive{src: src, collection: collected, err: err}
	if isArchive := src.Root != nil; isArchive {
		app.archives[path] = opened
	}
	return opened
}

// openClusterAddress opens the metadata log of the running cluster at address.
func openClusterAddress(app *App, address string) (*source.Source, error) {
	options, err := app.ClusterOptions(address)
	if err != nil {
		return nil, err
	}
	src, err := openClusterSource(app, options)
	if err != nil {
		return nil, app.suggestVolume(address, err)
	}

	// Behind a port-forward, the leader's own address is of no use on this machine.
	if options.Dial != nil {
		src.DisplayPath = address
	}
	return src, nil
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
	src, err := source.Open(path, source.Options{Stdin: app.In})
	if err != nil {
		const hint = "specify an archive created by 'kraftctl backup' or 'kraftctl inspect bundle'"
		return nil, explainOpenError(path, err, hint)
	}
	return archive.FromSource(src)
}

// SpillReplicas keeps the replica lists of collections that are opened from now on out of
// memory. The command must call [collect.Directory.Load] to read them.
func (app *App) SpillReplicas() {
	app.replicaSpool = source.NewSpool("")
	app.closeWithScope(app.replicaSpool)
}

// openClusterSource presents the metadata log of a running cluster's leader as a source.
func openClusterSource(app *App, options remote.Options) (*source.Source, error) {
	cluster, err := app.Connect(options)
	if err != nil {
		return nil, err
	}
	view, err := remote.OpenView(cluster, app.Now())
	if err != nil {
		return nil, errors.Join(err, view.Close())
	}
	app.closeWithScope(view)
	return source.FromFS(view, view.Name, view), nil
}

// OpenCluster opens the metadata log of a running cluster's leader.
func OpenCluster(app *App, options remote.Options) (*metalog.Log, error) {
	src, err := openClusterSource(app, options)
	if err != nil {
		return nil, err
	}

	target, err := findLogs(app, src, "")
	if err != nil {
		return nil, err
	}
	if len(target.Logs) == 0 {
		return nil, errors.New("the cluster has no metadata log")
	}
	return target.Logs[0], nil
}

// FetchState fetches the current metadata of a running cluster, and closes the connections.
func FetchState(app *App, controllers remote.Options) (*image.Image, error) {
	scope, end := app.Scope()
	defer end()

	log, err := OpenCluster(scope, controllers)
	if err != nil {
		return nil, err
	}
	return image.Load(log, image.End, nil)
}
