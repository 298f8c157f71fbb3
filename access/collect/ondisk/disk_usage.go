package ondisk

import (
	"io/fs"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/kraft/datadir"
)

// measureTopics returns [facts.Directory.TopicBytes] for a log directory with the given entries.
func measureTopics(files fs.FS, entries []fs.DirEntry) map[string]int64 {
	topics := make([]string, len(entries))
	sizes := make([]int64, len(entries))
	forEachRead(len(entries), func(i int) {
		parsed, ok := datadir.ParsePartitionDirectory(entries[i].Name())
		if ok && datadir.IsDirectory(files, entries[i]) {
			topics[i] = parsed.Topic
			segments, _ := fs.ReadDir(files, parsed.Name) // a running broker may be deleting it
			sizes[i] = sizeOfSegments(segments)
		}
	})

	topicBytes := map[string]int64{}
	for i, topic := range topics {
		if sizes[i] > 0 {
			topicBytes[topic] += sizes[i]
		}
	}
	return topicBytes
}

// sizeOfSegments adds up the segments and metadata snapshots among the entries of a partition's
// directory. Indexes are omitted, because Kafka creates them as sparse files of 10 MiB. Errors are
// ignored, because the size is only displayed, and a running broker may be deleting files.
func sizeOfSegments(entries []fs.DirEntry) (size int64) {
	for _, entry := range entries {
		name := entry.Name()
		if !strings.HasSuffix(name, facts.SegmentExtension) && !strings.HasSuffix(name, ".checkpoint") {
			continue
		}
		if info, err := entry.Info(); err == nil {
			size += info.Size()
		}
	}
	return size
}
