package remote

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// LogDir is a log directory as its broker reports it.
type LogDir struct {
	Path      string `json:"path"`
	IsOffline bool   `json:"isOffline,omitempty"`

	// TotalBytes and FreeBytes describe the file system. Both are 0 if they are unknown.
	TotalBytes int64 `json:"totalBytes,omitempty"`
	FreeBytes  int64 `json:"freeBytes,omitempty"`

	// Replicas are those of the requested partitions that are in this directory.
	Replicas []ReplicaSize `json:"replicas,omitempty"`
}

// ReplicaSize is the total size of the segments of a replica.
type ReplicaSize struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Bytes     int64  `json:"bytes"`
}

// LogDirs returns the log directories of a broker, with the sizes of the given partitions.
// The list of partitions may be empty.
func (c *Cluster) LogDirs(ctx context.Context, server string, partitions []metadata.TopicPartition) ([]LogDir, error) {
	request := kmsg.NewPtrDescribeLogDirsRequest()
	request.Topics = []kmsg.DescribeLogDirsRequestTopic{} // nil would select all partitions
	for topic, ids := range groupByTopic(partitions) {
		request.Topics = append(request.Topics, kmsg.DescribeLogDirsRequestTopic{Topic: topic, Partitions: ids})
	}
	response, err := request.RequestWith(ctx, c.At(server))
	if err != nil {
		return nil, err
	}
	if err := c.ResponseError(server, "Describe", response.ErrorCode, nil); err != nil {
		return nil, err
	}

	var dirs []LogDir
	for _, described := range response.Dirs {
		dirs = append(dirs, newLogDir(described))
	}
	if len(dirs) == 0 {
		return nil, noLogDirsError(server)
	}
	return dirs, nil
}

// noLogDirsError returns the error for an empty DescribeLogDirs response, which is how a broker denies
// the request if the response has no error code (before version 3).
func noLogDirsError(server string) error {
	return fmt.Errorf("%s did not report any log directory, so it has probably %w the request", server, errDenied)
}

// newLogDir converts one directory of a DescribeLogDirs response.
func newLogDir(described kmsg.DescribeLogDirsResponseDir) LogDir {
	dir := LogDir{
		Path:      truncate(described.Dir),
		IsOffline: described.ErrorCode == kerr.KafkaStorageError.Code,
	}
	hasSizes := described.TotalBytes > 0 && described.UsableBytes >= 0
	if described.ErrorCode == 0 && hasSizes {
		dir.TotalBytes = described.TotalBytes
		dir.FreeBytes = described.UsableBytes
	}

	for _, topic := range described.Topics {
		for _, replica := range topic.Partitions {
			// A future replica is the incomplete target of a move between directories.
			if replica.IsFuture {
				continue
			}
			size := ReplicaSize{Topic: topic.Topic, Partition: replica.Partition, Bytes: replica.Size}
			dir.Replicas = append(dir.Replicas, size)
		}
	}
	return dir
}
