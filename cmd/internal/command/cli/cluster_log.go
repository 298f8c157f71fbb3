package cli

import (
	"errors"

	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// This file opens the metadata log of a running cluster, by fetching it from the leader.

// OpenCluster opens the metadata log of a running cluster's leader.
func OpenCluster(app *App, options remote.Options) (*metalog.Log, error) {
	src, err := openClusterSource(app, options)
	if err != nil {
		return nil, err
	}

	const point = "" // the whole log
	target, err := findLogs(app, src, point)
	if err != nil {
		return nil, err
	}
	if len(target.Logs) == 0 {
		return nil, errors.New("the cluster has no metadata log")
	}
	return target.Logs[0], nil
}

// ReadClusterLog passes the metadata log of a running cluster's leader to read, and then closes
// the connections. It implements [collect.Connector].
func (app *App) ReadClusterLog(controllers remote.Options, read func(*metalog.Log) error) error {
	scope, end := app.Scope()
	defer end()

	log, err := OpenCluster(scope, controllers)
	if err != nil {
		return err
	}
	return read(log)
}

// FetchState fetches the current metadata of a running cluster, and closes the connections.
func FetchState(app *App, controllers remote.Options) (state *image.Image, err error) {
	err = app.ReadClusterLog(controllers, func(log *metalog.Log) (err error) {
		state, err = image.Load(log, image.End, nil)
		return err
	})
	return state, err
}

// openClusterAddress opens the metadata log of the running cluster at address.
func openClusterAddress(app *App, address string) (*inputfs.Source, error) {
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

// openClusterSource presents the metadata log of a running cluster's leader as a source.
func openClusterSource(app *App, options remote.Options) (*inputfs.Source, error) {
	cluster, err := app.Connect(options)
	if err != nil {
		return nil, err
	}
	view, err := remote.OpenView(cluster, app.Now())
	if err != nil {
		// OpenView returns a view even on error, and closing the view closes cluster.
		return nil, errors.Join(err, view.Close())
	}
	app.closeWithScope(view)
	return inputfs.FromFS(view, view.Name, view), nil
}
