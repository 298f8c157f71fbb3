// This file encodes and decodes the facts about a node's disks in a backup. Package
// recovery/backup describes the archive.

package ondisk

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/archive"
	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// The limits on the content of the facts. They are above what fits into an entry for a
// real node, and keep a crafted file from using much more memory than a real one.
var (
	factsLimit = &encode.Limit{Items: 20_000, Bytes: facts.Mebibyte, Parts: map[string]*encode.Limit{
		"nodes.directories.contents": contentsLimit,
	}}
	contentsLimit = &encode.Limit{Items: 1_000_000, Parts: map[string]*encode.Limit{"replicas": replicasLimit}}
	replicasLimit = &encode.Limit{Items: facts.MaxListedReplicas, OfStructs: true, Parts: map[string]*encode.Limit{
		"epochs": {Items: facts.MaxListedEpochs, OfStructs: true},
	}}
)

// BackupDetails are the details in the manifest of a backup that concern the facts.
type BackupDetails struct {
	// LogError is why the metadata log could not be read. It is empty if the log is in
	// the archive, or if the node has none.
	LogError string `json:"error,omitempty"`

	// Scheduled is true if the backup is one of a series, such as a nightly backup.
	Scheduled bool `json:"scheduled,omitempty"`
}

// Backup holds the facts about the disks of one node, as a backup stores them.
type Backup struct {
	BackupDetails

	Time    time.Time                   // when the backup was created
	Version facts.Fact[release.Release] // the node's Kafka version

	// Node has only the fields Layout, Directories, MayHaveOtherDirectories and Running.
	Node *facts.Node
}

// FactsEntry is the JSON that is written to the entry [archive.FactsName]. It has the keys of
// [facts.Cluster] that a backup needs, so that a new fact about a node is not stored by accident. Every
// later version must read these keys; see docs/reference/stability.md.
type FactsEntry struct {
	Time    time.Time                   `json:"time,omitzero"`
	Version facts.Fact[release.Release] `json:"kafkaVersion,omitzero"`
	Nodes   []storedNode                `json:"nodes"`
	Partial bool                        `json:"partial"` // always true, because the other nodes are unknown
}

// storedNode has the fields of [facts.Node] that a backup stores.
type storedNode struct {
	Config                  facts.Fact[*facts.Config] `json:"config"`
	Layout                  *facts.Config             `json:"layout,omitempty"`
	Directories             []*facts.Directory        `json:"directories,omitempty"`
	MayHaveOtherDirectories bool                      `json:"mayHaveOtherDirectories,omitempty"`
	Running                 bool                      `json:"running,omitempty"`
}

// Files returns the entries of an archive that hold b, except for its [BackupDetails]. The
// replicas must be in memory.
func (b *Backup) Files() (archive.Files, error) {
	node := storedNode{
		Config:                  b.Node.Config,
		Layout:                  b.Node.Layout,
		MayHaveOtherDirectories: b.Node.MayHaveOtherDirectories,
		Running:                 b.Node.Running,
	}
	for _, dir := range b.Node.Directories {
		stored := *dir
		if dir.Contents.Known() {
			withoutReplicas := *dir.Contents.Value
			withoutReplicas.Replicas = facts.ReplicaList{}
			stored.Contents.Value = &withoutReplicas
		}
		node.Directories = append(node.Directories, &stored)
	}

	encoded, err := json.Marshal(FactsEntry{Time: b.Time, Version: b.Version, Nodes: []storedNode{node}, Partial: true})
	if err != nil {
		return nil, err
	}

	const mode = 0o600
	return archive.Files{
		{Name: archive.FactsName, Mode: mode, Content: inputfs.Bytes(encoded, b.Time)},
		{
			Name:    facts.ReplicasName,
			Mode:    mode,
			Content: inputfs.Bytes(facts.EncodeReplicas(b.Node.Directories), b.Time),
		},
	}, nil
}

// ReadBackup returns the facts in a verified archive for which [archive.Manifest.HasFacts]
// is true. Error messages refer to the archive as displayName. If the metadata log in the archive can
// be used without the facts, the error is a [LogOnlyError].
func ReadBackup(files fs.FS, manifest *archive.Manifest, displayName string) (*Backup, error) {
	invalid := func(name string, err error) error {
		return explainInvalidEntry(manifest, displayName, name, err)
	}

	backup, err := decodeFacts(files, manifest)
	if err != nil {
		return nil, invalid(archive.FactsName, err)
	}

	// In the earliest kind of archive, the replicas are part of the facts.
	if manifest.Kind != archive.Collection {
		if err := facts.AddReplicas(backup.Node, files); err != nil {
			return nil, invalid(facts.ReplicasName, err)
		}
	}
	if err := backup.Node.CheckInventory(); err != nil {
		return nil, invalid(archive.FactsName, err)
	}

	// Those replicas lack their checkpoints, without which a loss of records would go unnoticed.
	if manifest.Kind == archive.Collection {
		backup.Node.ForgetReplicas(facts.Reason{
			Cause:   facts.NotProvided,
			Subject: "the replicas in " + displayName,
			Message: "an unreleased build of kraftctl created the archive",
			Hint:    "back up the node again",
		})
	}
	return backup, nil
}

// decodeFacts parses the entry [archive.FactsName] and the details in the manifest.
func decodeFacts(files fs.FS, manifest *archive.Manifest) (*Backup, error) {
	data, err := facts.ReadEntry(files, archive.FactsName)
	if err != nil {
		return nil, err
	}
	if err := factsLimit.Check(data); err != nil {
		return nil, err
	}

	// Call UnmarshalJSON directly: json.Unmarshal would first scan all replicas twice.
	var cluster facts.Cluster
	if err := cluster.UnmarshalJSON(data); err != nil {
		return nil, err
	}
	if len(cluster.Nodes) != 1 {
		return nil, fmt.Errorf("expected 1 node, but found %d", len(cluster.Nodes))
	}

	// Copy only the fields that a backup stores. A crafted archive could use the other fields
	// to contradict its own metadata log.
	stored := cluster.Nodes[0]
	backup := &Backup{
		Time:    cluster.Time,
		Version: cluster.Version,
		Node: &facts.Node{
			Layout:                  stored.KnownSettings(),
			Directories:             stored.Directories,
			MayHaveOtherDirectories: stored.MayHaveOtherDirectories,
			Running:                 stored.Running,
		},
	}
	if err := json.Unmarshal(manifest.Details, &backup.BackupDetails); err != nil {
		return nil, err
	}
	return backup, nil
}

// spill moves the replica lists of all directories from memory to spool; see [facts.Directory.Spill].
func (b *Backup) spill(spool *inputfs.Spool) error {
	for _, dir := range b.Node.Directories {
		if err := dir.Spill(spool); err != nil {
			return fmt.Errorf("cannot write the replica list of log directory %q to a temporary file: %w",
				dir.Path, err)
		}
	}
	return nil
}

// HasMetadataLog reports whether the archive contains __cluster_metadata-0.
func (b *Backup) HasMetadataLog() bool {
	dir := b.Node.Directory(b.Node.Settings().MetadataLogDir)
	return dir != nil && dir.HasMetadataLog && b.LogError == ""
}
