// This file reads what one log directory shows about tiered storage. See [facts.RemoteStorage]
// for the conclusions.

package ondisk

import (
	"errors"
	"io/fs"
	"path"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/coordinator"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// noteTiering adds the evidence of a replica that has already been read. It performs no I/O.
func (r *contentsReader) noteTiering(replica *facts.Replica) {
	tiering := &r.contents.Tiering
	if replica.Topic == coordinator.RemoteLogTopic {
		catalog := facts.SegmentCatalog{
			Directory: replica.Name,
			Partition: replica.Partition,
			EndOffset: replica.EndOffset,
		}
		tiering.Catalogs = append(tiering.Catalogs, catalog)
		return
	}

	if r.logStartOffsets == nil && replica.FirstSegmentOffset > 0 {
		// The replicas are sorted by name, so those of one topic are usually adjacent.
		count := len(tiering.UnclassifiedTopics)
		if count == 0 || tiering.UnclassifiedTopics[count-1] != replica.TopicID {
			tiering.UnclassifiedTopics = append(tiering.UnclassifiedTopics, replica.TopicID)
		}
	}
	logStart, isListed := r.logStartOffsets[replica.Name]
	if isListed && logStart <= replica.FirstSegmentOffset {
		tiering.Replicas = append(tiering.Replicas, facts.TieredReplica{
			Name:               replica.Name,
			TopicID:            replica.TopicID,
			Partition:          replica.Partition,
			LogStartOffset:     logStart,
			FirstSegmentOffset: replica.FirstSegmentOffset,
		})
	}
}

// ReadSegmentCatalogs reads the directory's replicas of __remote_log_metadata, if it has any.
// [ReadDirectory] only lists them, because that topic is never truncated and can be large.
// Call it if the cluster metadata may be missing or outdated.
func ReadSegmentCatalogs(d *facts.Directory, disk fsx.FS) {
	if !d.Contents.Known() {
		return
	}

	files := fsx.Dir(disk, d.Path)
	catalogs := d.Contents.Value.Tiering.Catalogs
	forEachRead(len(catalogs), func(i int) {
		segments := coordinator.NewRemoteSegments()
		replayed := facts.Gather(func() (struct{}, error) {
			return struct{}{}, replayCatalog(files, catalogs[i].Directory, segments)
		})
		catalogs[i].IsComplete = replayed.Known()
		catalogs[i].Partitions = segments.Partitions()
	})
}

// errCatalogTruncated reports that the first records of a catalog no longer exist.
var errCatalogTruncated = errors.New("the log does not begin at offset 0")

// replayCatalog replays the log in a replica's directory. It continues after a failure, and
// returns an error if any record may have been missed.
func replayCatalog(files fs.FS, directory string, segments *coordinator.RemoteSegments) error {
	entries, failure := fs.ReadDir(files, directory)
	names, _ := listSegments(entries) // ReadDirectory has reported the misnamed files
	if len(names) == 0 || names[0].Offset > 0 {
		failure = errCatalogTruncated
	}

	replay := func(_ *record.Batch, r *record.Record) error { return segments.Replay(r.Value) }
	for _, name := range names {
		if err := replaySegment(files, path.Join(directory, name.Base), replay); err != nil {
			failure = err
		}
	}
	return failure
}

// replaySegment passes each record of a segment file to replay. It continues after a failure.
func replaySegment(files fs.FS, name string, replay func(*record.Batch, *record.Record) error) error {
	file, err := metalog.OpenTopicSegment(files, name, name)
	if err != nil {
		return err
	}
	defer file.Close()

	var failure error
	var records record.Iterator
	for batch, err := range file.Batches(0) {
		if err != nil {
			failure = err
			continue
		}

		records.Start(&batch.Batch, batch.Data)
		for records.Next() {
			if err := replay(&batch.Batch, records.Record()); err != nil {
				failure = err
			}
		}
		if err := records.Err(); err != nil {
			failure = err
		}
	}
	return failure
}
