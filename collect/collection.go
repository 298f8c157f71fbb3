// This file decodes the facts in a collection, which is the archive that "kraftctl collect"
// writes. Package rescue/collection describes the format.

package collect

import (
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"time"

	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/source/archive"
)

const (
	// CollectionFactsName is the name of the file that describes the node's disks.
	CollectionFactsName = "kraftctl-facts.json"

	// maxFactsSize, in bytes, is enough for about 150,000 replicas on one node.
	maxFactsSize = 64 * mebibyte
	mebibyte     = 1 << 20
)

// The limits on the content of the facts file. They are above what fits into maxFactsSize for a
// real node, and keep a crafted file from using much more memory than a real one.
var (
	factsLimit = &encode.Limit{Items: 20_000, Bytes: mebibyte, Parts: map[string]*encode.Limit{
		"nodes.directories.contents": contentsLimit,
	}}
	contentsLimit = &encode.Limit{Items: 1_000_000, Parts: map[string]*encode.Limit{"replicas": replicasLimit}}
	replicasLimit = &encode.Limit{Items: 500_000, OfStructs: true, Parts: map[string]*encode.Limit{
		"epochs": {Items: 2_500_000, OfStructs: true},
	}}
)

// CollectionDetails are the part of the manifest that is specific to a collection.
type CollectionDetails struct {
	// LogError is why the metadata log could not be read. It is empty if the log is in
	// the archive, or if the node has none.
	LogError string `json:"error,omitempty"`
}

// Collection describes a collected node. It holds the validated facts of an archive.
type Collection struct {
	CollectionDetails

	Time    time.Time             // when the node was collected
	Version Fact[release.Release] // the node's Kafka version

	// Node has only the fields Layout, Directories, MayHaveOtherDirectories and Running.
	Node *Node
}

// ReadCollection returns the facts in a verified archive of the kind [archive.Collection].
// Error messages refer to the archive as displayName.
func ReadCollection(files fs.FS, manifest *archive.Manifest, displayName string) (*Collection, error) {
	collection, err := decodeCollection(files, manifest)
	if err != nil {
		return nil, fault.New(fault.Usage,
			"collect the node again, with the same kraftctl version as on this machine",
			"%s: the archive has an invalid %s: %w", displayName, CollectionFactsName, err)
	}
	return collection, nil
}

// decodeCollection parses and validates the facts file of an archive.
func decodeCollection(files fs.FS, manifest *archive.Manifest) (*Collection, error) {
	data, err := readFactsFile(files)
	if err != nil {
		return nil, err
	}

	if err := factsLimit.Check(data); err != nil {
		return nil, err
	}

	// Call UnmarshalJSON directly: json.Unmarshal would first scan all replicas twice.
	var cluster Cluster
	if err := cluster.UnmarshalJSON(data); err != nil {
		return nil, err
	}
	if len(cluster.Nodes) != 1 {
		return nil, fmt.Errorf("expected 1 node, but found %d", len(cluster.Nodes))
	}

	// Copy only the fields that kraftctl collect stores. A crafted archive could use the other fields
	// to contradict its own metadata log.
	stored := cluster.Nodes[0]
	collection := &Collection{
		Time:    cluster.Time,
		Version: cluster.Version,
		Node: &Node{
			Layout:                  stored.knownSettings(),
			Directories:             stored.Directories,
			MayHaveOtherDirectories: stored.MayHaveOtherDirectories,
			Running:                 stored.Running,
		},
	}
	if err := json.Unmarshal(manifest.Details, &collection.CollectionDetails); err != nil {
		return nil, err
	}
	if err := collection.Node.CheckInventory(); err != nil {
		return nil, err
	}
	return collection, nil
}

// readFactsFile returns the contents of the facts file, unless it exceeds maxFactsSize.
func readFactsFile(files fs.FS) ([]byte, error) {
	file, err := files.Open(CollectionFactsName)
	if err != nil {
		return nil, err
	}
	defer file.Close()

	// The extra byte shows whether the file exceeds the limit.
	data, err := io.ReadAll(io.LimitReader(file, maxFactsSize+1))
	if err != nil {
		return nil, err
	}
	if len(data) > maxFactsSize {
		return nil, fmt.Errorf("the file is larger than %d MiB", maxFactsSize/mebibyte)
	}
	return data, nil
}

// spill moves the replica lists of all directories from memory to spool, because those of
// a large cluster need gigabytes. Call [Directory.Load] before reading them again.
func (c *Collection) spill(spool *inputfs.Spool) error {
	for _, dir := range c.Node.Directories {
		if err := dir.Spill(spool); err != nil {
			return fmt.Errorf("cannot write the replica list of log directory %q to a temporary file: %w",
				dir.Path, err)
		}
	}
	return nil
}

// HasMetadataLog reports whether the archive contains __cluster_metadata-0.
func (c *Collection) HasMetadataLog() bool {
	dir := c.Node.Directory(c.Node.Settings().MetadataLogDir)
	return dir != nil && dir.HasMetadataLog && c.LogError == ""
}
