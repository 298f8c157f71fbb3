// Package collection reads and writes the archives of kraftctl collect. A collection holds
// what other commands need to know about one node's disks:
//
//	meta.properties           of the directory with the metadata log, if it is formatted
//	bootstrap.checkpoint      if that directory has one
//	__cluster_metadata-0/…    the metadata log, if the node has one
//	kraftctl-facts.json       a collect.Cluster with one node: its log directories, their
//	                          replicas, its storage settings, and whether it was running
//	kraftctl-manifest.json    see package archive
//
// The contents of kraftctl-facts.json are called the facts.
//
// A backup holds only the valid part of a metadata log. A collection holds the files as they
// are, including corrupt ones, so that every command reaches the same conclusions as it
// would on the node itself. The cluster state is not part of the facts, because the reader
// can load it from the log.
//
// A collection may come from a compromised machine. [Read] validates the facts, and no path
// in them is ever opened on the reader's machine.
package collection

import (
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"time"

	"github.com/kraftctl/kraftctl/check/disks"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/rescue/archive"
)

const (
	// factsName is the name of the file that describes the node's disks.
	factsName = "kraftctl-facts.json"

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

// Details are the part of the manifest that is specific to a collection.
type Details struct {
	// LogError is why the metadata log could not be read. It is empty if the log is in
	// the archive, or if the node has none.
	LogError string `json:"error,omitempty"`
}

// Collection describes a collected node. It holds the validated facts of an archive.
type Collection struct {
	Details

	Time    time.Time                     // when the node was collected
	Version collect.Fact[release.Release] // the node's Kafka version

	// Node has only the fields Config, Directories, MayHaveOtherDirectories and Running.
	Node *collect.Node
}

// Read returns the facts in a verified archive of the kind [archive.Collection].
// Error messages refer to the archive as displayName.
func Read(files fs.FS, manifest *archive.Manifest, displayName string) (*Collection, error) {
	collection, err := decode(files, manifest)
	if err != nil {
		return nil, fault.New(fault.Usage,
			"collect the node again, with the same kraftctl version as on this machine",
			"%s: the archive has an invalid %s: %w", displayName, factsName, err)
	}
	return collection, nil
}

// decode parses and validates the facts file of an archive.
func decode(files fs.FS, manifest *archive.Manifest) (*Collection, error) {
	data, err := readFactsFile(files)
	if err != nil {
		return nil, err
	}

	if err := factsLimit.Check(data); err != nil {
		return nil, err
	}

	// Call UnmarshalJSON directly: json.Unmarshal would first scan all replicas twice.
	var cluster collect.Cluster
	if err := cluster.UnmarshalJSON(data); err != nil {
		return nil, err
	}
	if len(cluster.Nodes) != 1 {
		return nil, fmt.Errorf("expected 1 node, but found %d", len(cluster.Nodes))
	}

	// Copy only the fields that Write stores. A crafted archive could use the other fields
	// to contradict its own metadata log.
	stored := cluster.Nodes[0]
	collection := &Collection{
		Time:    cluster.Time,
		Version: cluster.Version,
		Node: &collect.Node{
			Config:                  stored.Config,
			Directories:             stored.Directories,
			MayHaveOtherDirectories: stored.MayHaveOtherDirectories,
			Running:                 stored.Running,
		},
	}
	if err := json.Unmarshal(manifest.Details, &collection.Details); err != nil {
		return nil, err
	}
	if err := collection.Node.CheckInventory(); err != nil {
		return nil, err
	}
	return collection, nil
}

// readFactsFile returns the contents of the facts file, unless it exceeds maxFactsSize.
func readFactsFile(files fs.FS) ([]byte, error) {
	file, err := files.Open(factsName)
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

// Spill moves the replica lists of all directories from memory to spool, because those of
// a large cluster need gigabytes. Call [collect.Directory.Load] before reading them again.
func (c *Collection) Spill(spool *inputfs.Spool) error {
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

// Inventory lists the log directories of a broker whose replicas could be read.
type Inventory struct {
	// Directories are the log directories whose replicas are known.
	Directories []*collect.Directory

	// IsComplete is true if Directories are known to be all of the broker's log
	// directories. Only then does a replica that they lack not exist on the broker.
	IsComplete bool

	// Unusable has one error for each directory that is not in Directories.
	Unusable []error
}

// Inventory returns the directories whose replicas are known. A directory that is missing or
// unformatted is not evidence that its replicas are lost, because its disk may only be
// unmounted. It therefore makes the inventory incomplete.
func (c *Collection) Inventory() Inventory {
	inventory := Inventory{IsComplete: !c.Node.MayHaveOtherDirectories}
	for _, dir := range c.Node.BrokerDirectories() {
		if err := disks.CheckComparable(dir); err != nil {
			inventory.Unusable = append(inventory.Unusable, err)
			inventory.IsComplete = false
			continue
		}

		// If the disk of another broker is mounted here, its replicas are known, but those
		// on this broker's own disk are not. CheckComparable ensures that NodeID is set.
		if *dir.Meta.Value.NodeID != c.Node.StoredNodeID() {
			inventory.IsComplete = false
		}
		inventory.Directories = append(inventory.Directories, dir)
	}
	return inventory
}
