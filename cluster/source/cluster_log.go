package source

import (
	"errors"

	"github.com/kraftctl/kraftctl/cluster/remote"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file opens the metadata log of a running cluster, by fetching it from the leader.

// KeepDownloads keeps the metadata logs that are fetched from now on until the scope ends. Reading
// the same leader's log again then fetches only the new records. It is not meant for a command
// that polls, because no record is discarded.
func (o *Opener) KeepDownloads() {
	o.downloads = &remote.Downloads{}
	o.CloseWithScope(o.downloads)
}

// openClusterLog opens the metadata log of a running cluster's leader.
func (o *Opener) openClusterLog(options remote.Options, viewOptions remote.ViewOptions) (*metalog.Log, error) {
	src, err := o.openClusterSource(options, viewOptions)
	if err != nil {
		return nil, err
	}

	const point = "" // the whole log
	target, err := o.findLogs(src, point)
	if err != nil {
		return nil, err
	}
	if len(target.Logs) == 0 {
		return nil, errors.New("the cluster has no metadata log")
	}
	return target.Logs[0], nil
}

// ReadClusterLog passes the metadata log of a running cluster's leader to read, and then closes
// the connections.
func (o *Opener) ReadClusterLog(controllers remote.Options, read func(*metalog.Log) error) error {
	return o.ReadClusterLogSince(controllers, 0, read)
}

// ReadClusterLogSince is like [Opener.ReadClusterLog], but the log may lack the records before a time
// in Unix milliseconds; see [remote.ViewOptions.Since].
func (o *Opener) ReadClusterLogSince(controllers remote.Options, since int64, read func(*metalog.Log) error) error {
	scope, end := o.Scope(o.env)
	defer end()

	log, err := scope.openClusterLog(controllers, remote.ViewOptions{Since: since})
	if err != nil {
		return err
	}
	return read(log)
}

// ClusterState fetches the current metadata of a running cluster, and closes the connections.
func (o *Opener) ClusterState(controllers remote.Options) (*image.Image, error) {
	scope, end := o.Scope(o.env)
	defer end()

	log, err := scope.openClusterLog(controllers, remote.ViewOptions{OnlyState: true})
	if err != nil {
		return nil, err
	}
	return image.Load(log, image.End, nil)
}

// openClusterAddress opens the metadata log of the running cluster at address.
func (o *Opener) openClusterAddress(address string) (*inputfs.Source, error) {
	options, err := o.ClusterOptions(address)
	if err != nil {
		return nil, err
	}
	src, err := o.openClusterSource(options, remote.ViewOptions{})
	if err != nil {
		return nil, o.suggestVolume(address, err)
	}

	// Behind a port-forward, the leader's own address is of no use on this machine.
	if options.Dial != nil {
		src.DisplayPath = address
	}
	return src, nil
}

// openClusterSource presents the metadata log of a running cluster's leader as a source.
func (o *Opener) openClusterSource(options remote.Options, viewOptions remote.ViewOptions) (*inputfs.Source, error) {
	cluster, err := o.Connect(options)
	if err != nil {
		return nil, err
	}

	viewOptions.Now = o.env.Now()
	viewOptions.Downloads = o.downloads
	viewOptions.MissingSnapshots = o.missingSnapshots
	view, err := remote.OpenView(cluster, viewOptions)
	if err != nil {
		// OpenView returns a view even on error, and closing the view closes cluster.
		return nil, errors.Join(err, view.Close())
	}
	o.CloseWithScope(view)
	return inputfs.FromFS(view, view.Name, view), nil
}
