//go:build conformance

package conformance

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// This file inspects and damages the disks of TestLifecycle. It reads Kafka's files without
// kraftctl's packages, so that a defect in those packages cannot affect both sides of the
// test.

// cutPower simulates a power failure. It kills the nodes and discards data that Kafka has
// not flushed. The checkpoint files are kept because Kafka does flush them, which leaves
// the high watermark checkpoint ahead of the log.
func (c *lifecycle) cutPower(t *testing.T, nodes ...*lifecycleNode) {
	t.Helper()
	killTogether(nodes)

	for _, n := range nodes {
		var cuts []string
		for _, topic := range c.topics {
			for _, partition := range topic.partitions {
				cuts = append(cuts, c.discardUnflushedRecords(t, n, partition)...)
			}
		}

		// Controllers flush the metadata log before they acknowledge it, but brokers do not.
		// The log has no recovery point, so what preceded the last start counts as flushed.
		if !n.isController() {
			isFlushed := func(batch batchLocation) bool { return batch.position < n.metadataSizeAtStart[batch.file] }
			if offset, ok := discardTail(t, c.noise, segmentFiles(t, n.metadataLogDir()), isFlushed); ok {
				cuts = append(cuts, fmt.Sprintf("the metadata log at offset %d", offset))
			}
		}
		c.logf(t, "node %d lost power; truncated [%s]", n.id, strings.Join(cuts, ", "))
	}
}

// discardUnflushedRecords truncates the node's replica of a partition at or after its
// recovery point, and returns a description of each truncation.
func (c *lifecycle) discardUnflushedRecords(t *testing.T, n *lifecycleNode, partition *lifecyclePartition) []string {
	t.Helper()
	var cuts []string
	for _, dir := range n.logDirs() {
		segments := segmentFiles(t, filepath.Join(dir, partition.String()))
		flushed := recoveryPoint(t, dir, partition)
		isFlushed := func(batch batchLocation) bool { return batch.baseOffset < flushed }
		if offset, ok := discardTail(t, c.noise, segments, isFlushed); ok {
			partition.excuseFrom(offset)
			cuts = append(cuts, fmt.Sprintf("%s at offset %d", partition, offset))
		}
	}
	return cuts
}

// batchLocation is the location of a record batch in a segment file.
type batchLocation struct {
	file           string
	position, size int64
	baseOffset     int64
}

// discardTail truncates a log at a random unflushed batch and returns the first offset that
// was lost. It returns false if the whole log was flushed.
func discardTail(t *testing.T, random *rand.Rand, segments []string, isFlushed func(batchLocation) bool) (int64, bool) {
	t.Helper()
	var unflushed []batchLocation
	for _, segment := range segments {
		for _, batch := range locateBatches(t, segment) {
			if !isFlushed(batch) {
				unflushed = append(unflushed, batch)
			}
		}
	}
	if len(unflushed) == 0 {
		return 0, false
	}

	// The operating system may have written back part of the tail, up to the middle of a batch.
	first := unflushed[0]
	if keepsSomeBatches := random.IntN(2) == 0; keepsSomeBatches {
		first = pickOne(random, unflushed)
	}
	size := first.position
	if endsInsideBatch := random.IntN(2) == 0; endsInsideBatch {
		size += random.Int64N(first.size)
	}
	if err := os.Truncate(first.file, size); err != nil {
		t.Fatal(err)
	}

	// Delete the later segments. Their names sort by base offset.
	for _, segment := range segments {
		if segment <= first.file {
			continue
		}
		for _, extension := range []string{".log", ".index", ".timeindex"} {
			mustRemoveAll(t, strings.TrimSuffix(segment, ".log")+extension)
		}
	}
	return first.baseOffset, true
}

// locateBatches returns the complete batches of a segment.
func locateBatches(t *testing.T, segment string) []batchLocation {
	t.Helper()
	data, err := os.ReadFile(segment)
	if err != nil {
		t.Fatal(err)
	}

	var batches []batchLocation
	for position := int64(0); position+batchLengthEnd <= int64(len(data)); {
		batch := batchLocation{
			file:       segment,
			position:   position,
			size:       batchLengthEnd + int64(binary.BigEndian.Uint32(data[position+batchLengthStart:])),
			baseOffset: int64(binary.BigEndian.Uint64(data[position:])),
		}
		position += batch.size
		if position <= int64(len(data)) {
			batches = append(batches, batch)
		}
	}
	return batches
}

// recoveryPoint returns the offset below which Kafka has flushed a partition, or 0 if the
// checkpoint has no line "TOPIC PARTITION OFFSET" for it.
func recoveryPoint(t *testing.T, logDir string, partition *lifecyclePartition) int64 {
	t.Helper()
	checkpoint := readIfExists(t, filepath.Join(logDir, "recovery-point-offset-checkpoint"))
	for line := range strings.Lines(checkpoint) {
		if value, ok := strings.CutPrefix(line, fmt.Sprintf("%s %d ", partition.topic, partition.index)); ok {
			offset, err := strconv.ParseInt(strings.TrimSpace(value), 10, 64)
			if err != nil {
				t.Fatalf("invalid recovery point in %s: %q", logDir, line)
			}
			return offset
		}
	}
	return 0
}

// strayReplica is a partition directory that Kafka has marked as stray.
type strayReplica struct {
	node      *lifecycleNode
	topic     string
	partition int32

	// topicID is empty if the directory has no partition.metadata file.
	topicID string
}

// strayDirName captures the topic and the partition in a name such as
// "orders-0.5f3c9a-stray".
var strayDirName = regexp.MustCompile(`^(.+)-(\d+)\.[0-9a-f]+-stray$`)

// strayReplicas returns the stray replicas that contain records, by path.
func (c *lifecycle) strayReplicas(t *testing.T) map[string]strayReplica {
	t.Helper()
	strays := map[string]strayReplica{}
	for _, n := range c.nodes {
		for _, dir := range globFiles(t, n.logDir+"*", "*-stray") {
			if hasRecords(t, dir) {
				strays[dir] = readStrayReplica(t, n, dir)
			}
		}
	}
	return strays
}

// hasRecords reports whether a partition directory has a segment that is not empty.
func hasRecords(t *testing.T, dir string) bool {
	t.Helper()
	for _, size := range fileSizes(t, segmentFiles(t, dir)) {
		if size > 0 {
			return true
		}
	}
	return false
}

// hasMetadata reports whether the node's metadata log has a snapshot or a complete batch.
func (n *lifecycleNode) hasMetadata(t *testing.T) bool {
	t.Helper()
	hasBatch := func(segment string) bool { return len(locateBatches(t, segment)) > 0 }
	return len(n.snapshotFiles(t)) > 0 || slices.ContainsFunc(segmentFiles(t, n.metadataLogDir()), hasBatch)
}

// readStrayReplica identifies the partition of one of the node's stray directories.
func readStrayReplica(t *testing.T, n *lifecycleNode, dir string) strayReplica {
	t.Helper()
	match := strayDirName.FindStringSubmatch(filepath.Base(dir))
	if match == nil {
		t.Fatalf("the name of stray directory %s does not match %s", dir, strayDirName)
	}
	topic := match[1]
	partition, err := strconv.Atoi(match[2])
	if err != nil {
		t.Fatalf("invalid partition in the name of %s: %v", dir, err)
	}

	_, topicID, _ := strings.Cut(readIfExists(t, filepath.Join(dir, "partition.metadata")), "topic_id:")
	return strayReplica{node: n, topic: topic, partition: int32(partition), topicID: strings.TrimSpace(topicID)}
}

// wipeDisk leaves an empty directory, like the mount point of a new disk.
func wipeDisk(t *testing.T, dir string) {
	t.Helper()
	if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o755)); err != nil {
		t.Fatal(err)
	}
}

// segmentFiles returns the segments of a log in offset order.
func segmentFiles(t *testing.T, dir string) []string {
	t.Helper()
	return globFiles(t, dir, "*.log")
}

// globFiles returns the files that match the pattern formed by joining the path elements.
func globFiles(t *testing.T, elements ...string) []string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(elements...))
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// fileSizes returns the size of each file that still exists.
func fileSizes(t *testing.T, files []string) map[string]int64 {
	t.Helper()
	sizes := map[string]int64{}
	for _, file := range files {
		info, err := os.Stat(file)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			t.Fatal(err)
		}
		sizes[file] = info.Size()
	}
	return sizes
}

// readIfExists returns the content of a file, or an empty string if the file does not exist.
func readIfExists(t *testing.T, file string) string {
	t.Helper()
	data, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}
	return string(data)
}
