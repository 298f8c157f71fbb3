package metalog

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/java"
)

// ParsePartitionMetadata returns the topic ID from a partition.metadata file
// (org.apache.kafka.storage.internals.checkpoint.PartitionMetadataFile).
func ParsePartitionMetadata(data []byte) (clusterid.ID, error) {
	// Kafka accepts the line endings and the byte order mark that a Windows editor leaves.
	content := strings.TrimPrefix(string(data), java.ByteOrderMark)
	content = strings.ReplaceAll(content, "\r\n", "\n")

	version, laterLines, _ := strings.Cut(content, "\n")
	if version != "version: 0" {
		return clusterid.ID{}, fmt.Errorf("line 1: expected \"version: 0\", found %q", version)
	}

	line, _, _ := strings.Cut(laterLines, "\n")
	idText, ok := strings.CutPrefix(line, "topic_id: ")
	if !ok {
		return clusterid.ID{}, fmt.Errorf("line 2: expected \"topic_id: \" followed by an ID, found %q", line)
	}
	id, err := clusterid.Parse(idText)
	if err != nil {
		return id, fmt.Errorf("line 2: %w", err)
	}
	return id, nil
}
