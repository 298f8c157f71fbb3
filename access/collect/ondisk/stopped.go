// This file reads the facts about a stopped broker's log directory that only a recovery
// needs. They require several reads for each replica, so [ReadDirectory] omits them.

package ondisk

import (
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/datadir"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// ExamineStopped completes the facts about the directory of a stopped broker. It validates
// the unflushed segments (see [ValidateUnflushed]), and sets [facts.Replica.Bytes],
// [facts.Replica.OldestTime], [facts.Contents.CoordinatorLogs], [facts.Contents.OpenTransactions] and
// [facts.Contents.HighestProducerID].
func ExamineStopped(d *facts.Directory, disk fsx.FS) {
	unflushed := validateUnflushed(d, disk, func(*facts.Replica) bool { return true })
	if !d.Contents.Known() {
		return
	}

	files := fsx.Dir(disk, d.Path)
	contents := d.Contents.Value
	replicas := slices.Collect(contents.Replicas.All())
	producerIDs := make([]int64, len(replicas))
	isInTransaction := make([]bool, len(replicas))
	forEachRead(len(replicas), func(i int) {
		replica := &replicas[i]

		// ReadDirectory has reported a directory that cannot be listed.
		entries, _ := fs.ReadDir(files, replica.Name)
		measureReplica(files, replica, entries)
		producers := readLatestProducers(files, replica.Name, entries)
		for _, producer := range producers {
			producerIDs[i] = max(producerIDs[i], producer.ProducerID)
		}
		isInTransaction[i] = hasOpenTransaction(producers, unflushed[replica.Name])
	})

	contents.OpenTransactions = nil
	for i, isOpen := range isInTransaction {
		if isOpen {
			contents.OpenTransactions = append(contents.OpenTransactions, strings.Clone(replicas[i].Name))
		}
	}
	contents.CoordinatorLogs = readCoordinatorLogs(files, replicas)
	contents.Replicas = facts.NewReplicaList(replicas...)
	contents.HighestProducerID = slices.Max(append(producerIDs, contents.HighestProducerID))
}

// measureReplica sets the size and the age of a replica whose directory has the given entries.
// Both remain zero, which means unknown, if a segment cannot be read.
func measureReplica(files fs.FS, replica *facts.Replica, entries []fs.DirEntry) {
	var size, oldest int64
	segments, _ := listSegments(entries) // ReadDirectory has reported the misnamed files
	for _, segment := range segments {
		name := path.Join(replica.Name, segment.Base)
		info, err := fs.Stat(files, name)
		if err != nil {
			return
		}

		isFirstWithRecords := size == 0 && info.Size() > 0
		if isFirstWithRecords {
			oldest, err = firstBatchTime(files, name, info)
			if err != nil {
				return
			}
		}
		size += info.Size()
	}

	replica.Bytes = size
	replica.OldestTime = oldest
}

// firstBatchTime returns the timestamp of a segment's first batch, in Unix milliseconds. If
// the batch has none, it returns the file's modification time, which Kafka's retention uses
// in that case (LogSegment.largestTimestamp).
func firstBatchTime(files fs.FS, name string, info fs.FileInfo) (int64, error) {
	segment, err := metalog.OpenTopicSegment(files, name, name)
	if err != nil {
		return 0, err
	}
	defer segment.Close()

	data := make([]byte, record.HeaderSize)
	if _, err := io.ReadFull(io.NewSectionReader(segment, 0, record.HeaderSize), data); err != nil {
		return 0, err
	}
	header, err := record.ParseHeader(data)
	if err != nil {
		return 0, err
	}

	const firstBatchMagic = 2 // earlier formats have single messages with another layout
	if header.Magic < firstBatchMagic || header.MaxTimestamp < 0 {
		return info.ModTime().UnixMilli(), nil
	}
	return header.MaxTimestamp, nil
}

// hasOpenTransaction combines a replica's producer snapshot with the batches at the end of its log.
func hasOpenTransaction(snapshot []datadir.ProducerStateEntry, unflushed transactionStates) bool {
	for _, isOpen := range unflushed {
		if isOpen {
			return true
		}
	}
	return slices.ContainsFunc(snapshot, func(producer datadir.ProducerStateEntry) bool {
		_, hasEnded := unflushed[producer.ProducerID]
		return producer.CurrentTxnFirstOffset >= 0 && !hasEnded
	})
}

// readLatestProducers returns the entries of the latest valid producer
// snapshot of a replica, or nil if there is none. Kafka writes such a snapshot whenever it rolls
// a segment or shuts down cleanly.
func readLatestProducers(files fs.FS, directory string, entries []fs.DirEntry) []datadir.ProducerStateEntry {
	for _, entry := range slices.Backward(entries) {
		if metalog.ParseName(entry.Name()).Kind != metalog.ProducerState {
			continue
		}

		// Like Kafka, fall back to an earlier snapshot if this one is corrupt.
		producers, err := readProducerSnapshot(files, path.Join(directory, entry.Name()))
		if err == nil {
			return producers
		}
	}
	return nil
}

// readProducerSnapshot parses an OFFSET.snapshot file of up to [metalog.MaxTopicDataSize] bytes.
func readProducerSnapshot(files fs.FS, name string) ([]datadir.ProducerStateEntry, error) {
	file, err := files.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()

	data, err := fsx.ReadAtMost(file, name, metalog.MaxTopicDataSize)
	if err != nil {
		return nil, err
	}
	return datadir.ParseProducerState(data)
}
