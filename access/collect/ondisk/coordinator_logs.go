// This file reads what the coordinators' topics on a stopped broker show about the clients.

package ondisk

import (
	"errors"
	"io/fs"
	"path"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/kraft/coordinator"
)

const (
	// maxCoordinatorLogBytes limits the replay of one replica. A replica is larger only if compaction
	// has stopped, and its last segments still have the offsets of the active groups.
	maxCoordinatorLogBytes = 512 * facts.Mebibyte

	// maxPositionBytes limits the packed positions of one log directory, which must fit into a backup.
	maxPositionBytes = facts.Mebibyte
)

// readCoordinatorLogs replays those of replicas that belong to a coordinator. It reads one at a
// time, to bound the memory.
func readCoordinatorLogs(files fs.FS, replicas []facts.Replica) []facts.CoordinatorLog {
	var logs []facts.CoordinatorLog
	budget := maxPositionBytes
	for i := range replicas {
		replica := &replicas[i]
		clients, ok := coordinator.NewClients(replica.Topic)
		if !ok {
			continue
		}

		replayed := facts.Gather(func() (struct{}, error) { return struct{}{}, replayClients(files, replica, clients) })
		log := facts.CoordinatorLog{
			Name:      replica.Name,
			LastEpoch: replica.LastBatchEpoch,
			EndOffset: replica.EndOffset,
			Features:  clients.Features,
		}
		if packed := facts.PackPositions(clients.Positions()); len(packed) <= budget {
			budget -= len(packed)
			log.Packed = packed
			log.IsComplete = replayed.Known()
		}
		logs = append(logs, log)
	}
	return logs
}

// replayClients continues after a failure, and returns an error if any record may have been missed.
func replayClients(files fs.FS, replica *facts.Replica, clients *coordinator.Clients) error {
	entries, failure := fs.ReadDir(files, replica.Name)
	segments, _ := listSegments(entries) // ReadDirectory has reported the misnamed files

	remaining := replica.Bytes
	for i, segment := range segments {
		name := path.Join(replica.Name, segment.Base)
		if remaining > maxCoordinatorLogBytes && i < len(segments)-1 {
			failure = errors.New("the log is too large")
			if info, err := fs.Stat(files, name); err == nil {
				remaining -= info.Size()
			}
		} else if err := replaySegment(files, name, clients.Replay); err != nil {
			failure = err
		}
	}
	return failure
}
