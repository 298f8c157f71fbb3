// This file encodes and decodes the entry of a backup that lists the replicas.
//
// The entry begins with replicasMagic and a version of two bytes. The rest has, for each log
// directory whose contents are known, its path and its packed [ReplicaList]. Both are preceded by
// their length, as Kafka's compact strings and bytes are. The other [Contents] are in the facts.

package facts

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/kraftctl/kraftctl/internal/wire"
)

const (
	// maxFactsSize, in bytes, limits each entry. It is enough for [MaxListedReplicas].
	maxFactsSize = 64 * Mebibyte
	Mebibyte     = 1 << 20
)

// ReadEntry returns the content of the named entry, unless it exceeds maxFactsSize.
func ReadEntry(files fs.FS, name string) ([]byte, error) {
	file, err := files.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()

	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	if info.Size() > maxFactsSize {
		return nil, fmt.Errorf("the file is larger than %d MiB", maxFactsSize/Mebibyte)
	}

	// The replicas stay in this buffer, so it has no spare capacity.
	data := make([]byte, info.Size())
	if _, err := io.ReadFull(file, data); err != nil {
		return nil, err
	}
	return data, nil
}

const (
	// ReplicasName is the name of the entry that lists the replicas. The list is much larger than
	// the other facts, so it has its own entry, a binary format and its own version.
	ReplicasName = "kraftctl-replicas.bin"

	replicasMagic = "kraftctl replicas\n"

	// replicasVersion is the only version of that entry that can be read and written.
	replicasVersion = 2

	// The limits on the replicas of one node. They keep a crafted list from using much more
	// memory than a real one.
	MaxListedReplicas = 500_000
	MaxListedEpochs   = 2_500_000
)

// EncodeReplicas returns the entry [ReplicasName] for the directories of a node.
func EncodeReplicas(dirs []*Directory) []byte {
	data := wire.AppendUint16([]byte(replicasMagic), replicasVersion)
	for _, dir := range dirs {
		if dir.Contents.Known() {
			data = wire.AppendString(data, storedPath(dir))
			data = wire.AppendBytes(data, dir.Contents.Value.Replicas.packed)
		}
	}
	return data
}

// storedPath returns the path of a directory as it is read back from the facts. JSON replaces each
// byte that is not valid UTF-8, as the conversion to runes does.
func storedPath(dir *Directory) string {
	return string([]rune(dir.Path))
}

// AddReplicas adds the replicas in the entry [ReplicasName] to the contents of node's directories.
func AddReplicas(node *Node, files fs.FS) error {
	data, err := ReadEntry(files, ReplicasName)
	if err != nil {
		return err
	}
	data, hasMagic := bytes.CutPrefix(data, []byte(replicasMagic))
	reader := wire.NewReader(data)
	version := reader.Uint16()
	if !hasMagic || reader.Failed() {
		return errors.New("the file is not a list of replicas")
	}
	if version != replicasVersion {
		return fmt.Errorf("the list has version %d, but this kraftctl supports only version %d",
			version, replicasVersion)
	}

	// Every directory must be listed, because one that is omitted would look empty.
	budget := listBudget{replicas: MaxListedReplicas, epochs: MaxListedEpochs}
	for _, dir := range node.Directories {
		if !dir.Contents.Known() {
			continue
		}
		path := reader.CompactString("path")
		packed := reader.CompactBytes("replicas")
		contents := dir.Contents.Value
		if reader.Failed() || path != dir.Path || contents.Replicas.Len() > 0 {
			return fmt.Errorf("the replicas of log directory %q are missing, truncated or listed twice", dir.Path)
		}

		contents.Replicas, err = parseReplicaList(packed, &budget)
		if err != nil {
			return fmt.Errorf("log directory %q: %w", dir.Path, err)
		}
	}
	if reader.Remaining() > 0 {
		return errors.New("the list has an unknown log directory")
	}
	return nil
}
