package recovery

import (
	"bufio"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/metaprops"
)

// This file reads the metadata logs for the planner, and the files that the seed reuses.
// The "seed" is the recovered metadata log: the source log, followed by a generated [Tail].

// readSourceLog returns the valid part of the source log, and the state at its end.
func readSourceLog(source *copies.Copy) (*metalog.Log, *replayed, error) {
	valid, err := source.ValidLog()
	if err != nil {
		return nil, nil, err
	}
	end, err := replay(valid)
	if err != nil {
		return nil, nil, err
	}
	end.state.CorrectVoters(source.SnapshotFault)
	return valid, end, nil
}

// findDeletedTopics returns the topics in unknown that the source log lacks because they were
// deleted.
func findDeletedTopics(
	unknown map[clusterid.ID]bool, source *copies.Copy, logs []*copies.Copy,
) (map[clusterid.ID]bool, error) {
	deleted := map[clusterid.ID]bool{}
	for _, log := range logs {
		if len(deleted) == len(unknown) {
			break // every unknown topic is accounted for
		}
		if !isUsableLog(log) {
			continue
		}
		ids, err := findDeletionsInLog(log, source, unknown)
		if err != nil {
			return nil, err
		}
		for _, id := range ids {
			deleted[id] = true
		}
	}
	return deleted, nil
}

// findDeletionsInLog returns the topics in unknown that log proves to be deleted. The source
// log lacks all topics in unknown. The result may contain duplicates.
func findDeletionsInLog(log, source *copies.Copy, unknown map[clusterid.ID]bool) ([]clusterid.ID, error) {
	valid, err := log.ValidLog()
	if err != nil {
		return nil, err
	}
	deleted, err := ondisk.FindDeletedTopics(valid, unknown)
	if err != nil {
		return nil, err
	}

	// The record of the deletion may have been replaced by a snapshot. A topic that exists
	// in an earlier state of the source log must have been deleted too.
	isEarlierState := copies.CompareRecency(source, log) > 0 && !copies.Agree(source, log).Diverged
	if !isEarlierState {
		return deleted, nil
	}

	// A record that cannot be decoded is skipped. That can only hide a topic, whose replicas are then kept.
	states := image.States{Log: valid}
	states.IgnorePartitions = true
	states.Damaged = func(*metalog.Damage) {}
	earlier, err := states.Before(image.End)
	if err != nil {
		return nil, err
	}
	for id := range unknown {
		if earlier.Topics.ByID(id) != nil {
			deleted = append(deleted, id)
		}
	}
	return deleted, nil
}

// nodeFiles are the existing files that the seed reuses.
type nodeFiles struct {
	// properties is the seed node's meta.properties, or nil if a new one is needed.
	properties []byte
	// propertiesError is set if the existing meta.properties is unreadable. That is not fatal:
	// the plan generates a new file, and warns about it.
	propertiesError error
	// propertiesOwner names the node of that file in the warning.
	propertiesOwner string

	// bootstrap has one element, bootstrap.checkpoint, or none if that file does not exist.
	bootstrap []stage.File
}

// readNodeFiles reads meta.properties and the bootstrap snapshot for the seed.
func readNodeFiles(source *copies.Copy, quorum newQuorum) (nodeFiles, error) {
	var files nodeFiles
	seedNodeLog := quorum.seedNodeLog
	if seedNodeLog != nil {
		files.properties, files.propertiesError = readProperties(seedNodeLog, quorum)
		files.propertiesOwner = seedNodeLog.Title()
	}

	// The bootstrap snapshot is the same on all nodes of a cluster, so use the first one found.
	for _, log := range []*copies.Copy{seedNodeLog, source} {
		if log == nil || log.Log.Bootstrap.Kind != metalog.Bootstrap {
			continue
		}
		data, err := log.Log.LogDir().ReadFile(metalog.BootstrapName)
		if err != nil {
			return nodeFiles{}, err
		}
		files.bootstrap = []stage.File{stage.Bytes(metalog.BootstrapName, stage.Secret, data)}
		break
	}
	return files, nil
}

// readProperties returns the meta.properties next to log. It returns nil if the file does not
// exist, belongs to a node other than the seed node, or is a backup's incomplete file.
func readProperties(log *copies.Copy, quorum newQuorum) ([]byte, error) {
	data, err := log.Log.LogDir().ReadFile(metaprops.Name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	properties, err := metaprops.Parse(data)
	if err != nil {
		return nil, err
	}

	// A backup that was taken over the network has only the IDs that the controller reported.
	lacksDirectoryID := quorum.mode == Standalone && properties.DirectoryID == nil
	isIncomplete := properties.ClusterID == "" || (log.Backup && lacksDirectoryID)
	if properties.NodeID != quorum.seedNode || isIncomplete {
		return nil, nil
	}
	return data, nil
}

// readLogFiles returns the snapshots and segments of the seed, with their checksums. They are
// the valid part of the source log, followed by the tail and by a snapshot of the result.
func readLogFiles(valid *metalog.Log, tail *Tail) ([]stage.File, tailExtent, error) {
	// checksum is reset before each file, not after, so that the tail can be added to the
	// checksum of the last segment without reading that segment again.
	checksum := sha256.New()
	var files []stage.File
	for _, name := range slices.Concat(valid.Snapshots, valid.Segments) {
		checksum.Reset()
		file, err := checksumLogFile(valid, name, checksum)
		if err != nil {
			return nil, tailExtent{}, err
		}
		files = append(files, file)
	}

	// If the source log has only a snapshot, the tail is the first segment.
	if len(valid.Segments) == 0 {
		checksum.Reset()
		files = append(files, stage.Bytes(metadataFolder+metalog.SegmentName(tail.Offset), stage.Secret, nil))
	}

	// The tail is appended to the last segment.
	last := &files[len(files)-1]
	extent, snapshots := tail.measure(checksum)
	last.Size += extent.size
	last.SHA256 = hex.EncodeToString(checksum.Sum(nil))
	last.Open = withTail(last.Open, tail)
	return append(files, snapshots...), extent, nil
}

// An opener opens the content of a file of the seed.
type opener = func() (io.ReadCloser, error)

// checksumLogFile returns the seed's entry for a file of log. It writes the content of the
// file to checksum, which must be an empty SHA-256.
func checksumLogFile(log *metalog.Log, name metalog.Name, checksum hash.Hash) (stage.File, error) {
	info, err := log.Stat(name.Base)
	if err != nil {
		return stage.File{}, err
	}
	open := logFileOpener(log, name, info.Size())
	content, err := open()
	if err != nil {
		return stage.File{}, err
	}
	defer content.Close()

	size, err := io.Copy(checksum, content)
	if err != nil {
		return stage.File{}, err
	}
	if size != info.Size() {
		return stage.File{}, fmt.Errorf("%s was truncated while it was being read", log.Path(name.Base))
	}

	sum := hex.EncodeToString(checksum.Sum(nil))
	return stage.File{Path: metadataFolder + name.Base, Size: size, SHA256: sum, Mode: stage.Secret, Open: open}, nil
}

// readCloser adds a close function to a reader.
type readCloser struct {
	io.Reader
	close func() error
}

func (r readCloser) Close() error { return r.close() }

// logFileOpener returns an opener of the first size bytes of a file of log.
func logFileOpener(log *metalog.Log, name metalog.Name, size int64) opener {
	const maxBufferSize = 1 << 20

	return func() (io.ReadCloser, error) {
		f, err := log.Open(name)
		if err != nil {
			return nil, err
		}
		buffered := bufio.NewReaderSize(io.NewSectionReader(f, 0, size), int(min(size, maxBufferSize)))
		return readCloser{Reader: buffered, close: f.Close}, nil
	}
}

// withTail returns an opener of a segment followed by tail.
func withTail(open opener, tail *Tail) opener {
	return func() (io.ReadCloser, error) {
		segment, err := open()
		if err != nil {
			return nil, err
		}
		batches := tail.Open()
		closeBoth := func() error { return errors.Join(segment.Close(), batches.Close()) }
		return readCloser{Reader: io.MultiReader(segment, batches), close: closeBoth}, nil
	}
}
