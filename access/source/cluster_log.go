package source

import (
	"errors"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// This file opens the metadata log of a running cluster, by fetching it from the leader.

// ReadClusterLog passes the metadata log of a running cluster's leader to read, and then closes
// the connections.
func (k *Kafka) ReadClusterLog(controllers kafka.Options, read func(*metalog.Log) error) error {
	return k.readLog(controllers, kafka.ViewOptions{}, read)
}

// ReadClusterLogSince is like [Kafka.ReadClusterLog], but the log may lack the records before a time
// in Unix milliseconds; see [kafka.ViewOptions.Since].
func (k *Kafka) ReadClusterLogSince(controllers kafka.Options, since int64, read func(*metalog.Log) error) error {
	return k.readLog(controllers, kafka.ViewOptions{Since: since}, read)
}

// ClusterState fetches the current metadata of a running cluster, and closes the connections.
//
// Corrupt or missing batches result in a [kafka.DamageError] while they are fetched. A record in a
// valid batch that cannot be decoded is skipped: another distribution of Kafka writes such records,
// and the features in the result identify that distribution.
func (k *Kafka) ClusterState(controllers kafka.Options) (state *image.Image, err error) {
	err = k.readLog(controllers, kafka.ViewOptions{OnlyState: true}, func(log *metalog.Log) (err error) {
		state, _, err = image.LoadSkippingDamage(log, image.End)
		return err
	})
	return state, err
}

// readLog is like [Kafka.ReadClusterLog], for the part of the log that viewOptions selects.
func (k *Kafka) readLog(options kafka.Options, viewOptions kafka.ViewOptions, read func(*metalog.Log) error) error {
	view, err := k.openView(options, viewOptions)
	if err != nil {
		return err
	}
	defer view.Close()

	dirs, err := metalog.Find(view, ".", view.Name)
	if err != nil {
		return fault.AsUsage(err, "")
	}
	if len(dirs) == 0 {
		return errors.New("the cluster has no metadata log")
	}
	return read(dirs[0].Log)
}

// openView presents the metadata log of a running cluster's leader as files. The caller must close it.
func (k *Kafka) openView(options kafka.Options, viewOptions kafka.ViewOptions) (*kafka.View, error) {
	cluster, err := k.Connect(options)
	if err != nil {
		return nil, err
	}

	viewOptions.Now = k.env.Now()
	viewOptions.Downloads = k.downloads
	viewOptions.MissingSnapshots = k.missingSnapshots
	return kafka.OpenView(cluster, viewOptions)
}
