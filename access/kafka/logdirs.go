package kafka

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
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
	described, err := c.describeLogDirs(ctx, server, request)
	if err != nil {
		return nil, err
	}
	return sliceutil.Map(described, newLogDir), nil
}

// OnlineReplicas returns the set of partitions that a broker has in its working log directories,
// regardless of the client's permissions on them. It requires the Describe permission on the cluster.
func (c *Cluster) OnlineReplicas(ctx context.Context, server string) (map[metadata.TopicPartition]bool, error) {
	described, err := c.describeLogDirs(ctx, server, kmsg.NewPtrDescribeLogDirsRequest())
	if err != nil {
		return nil, err
	}

	replicas := map[metadata.TopicPartition]bool{}
	for _, dir := range described {
		if dir.ErrorCode != 0 && dir.ErrorCode != kerr.KafkaStorageError.Code {
			return nil, unlistedDirError(server, dir.Dir)
		}
		for _, replica := range newLogDir(dir).Replicas {
			replicas[metadata.TopicPartition{Topic: replica.Topic, Partition: replica.Partition}] = true
		}
	}
	return replicas, nil
}

func unlistedDirError(server, path string) error {
	return fmt.Errorf("%s cannot list the replicas in %s", server, truncate(path))
}

// describeLogDirs sends a request, and returns at least one directory or an error.
func (c *Cluster) describeLogDirs(
	ctx context.Context, server string, request *kmsg.DescribeLogDirsRequest,
) ([]kmsg.DescribeLogDirsResponseDir, error) {
	response, err := request.RequestWith(ctx, c.At(server))
	if err != nil {
		return nil, err
	}
	if err := c.ResponseError(server, "Describe", response.ErrorCode, nil); err != nil {
		return nil, err
	}

	// Before version 3, the response has no error code, and a broker denies the request in this way.
	if len(response.Dirs) == 0 {
		return nil, fmt.Errorf("%s did not report any log directory, so it has probably %w the request",
			server, errDenied)
	}
	return response.Dirs, nil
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
