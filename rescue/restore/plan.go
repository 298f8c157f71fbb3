// Package restore makes a log directory out of a backup: for the node it is of, or as another node.
//
// The segments and snapshots of the backup are restored unchanged, and meta.properties is
// written with the requested IDs.
//
// A restore is for a cluster without topic data; package recovery combines a backup with the
// brokers' disks. A restore cannot see those disks, though, so a voter gets one more segment,
// which starts a new Raft epoch and advances producer IDs, leader epochs and partition epochs
// (see [recovery.RestoreTail]). That segment is identical for every voter that is restored from
// the same backup. The voter's quorum-state is in the new epoch, without a leader or a vote.
//
// Any other node keeps the quorum-state of the backup if it keeps its identity. Otherwise its
// quorum-state is in the next epoch, without a leader or a vote.
//
// A node is a voter of a dynamic quorum by its ID and its directory ID together (KIP-853), of a static one by its ID alone. The
// plan says which it will be, and what follows from that.
package restore

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/rescue/archive"
	"github.com/kraftctl/kraftctl/rescue/backup"
	"github.com/kraftctl/kraftctl/rescue/recovery"
)

// SameNode is Options.Node for the node the backup is of.
const SameNode int32 = -1

// The values of Options.DirectoryID that are no ID.
const (
	Keep = "keep" // takes the directory ID of the backup
	// New draws a directory ID.
	New = "new"
)

// Options say what to restore.
type Options struct {
	File        string          // how messages call the backup
	Dir         string          // the log directory to make
	Node        int32           // the ID of the node it is for, or SameNode
	DirectoryID string          // Keep, New, or an ID; "" is Keep for the node of the backup and New for another
	ClusterID   string          // the ID of the cluster, for a backup that does not say of which cluster it is
	Release     release.Release // the one whose form meta.properties gets
	Report      string          // the prefix of the reports; "" is Dir
	Tool        string
	Now         time.Time
	Rand        io.Reader // where a new directory ID comes from
}

func refuse(hint, format string, args ...any) error {
	return fault.New(fault.Usage, hint, format, args...)
}

// Plan is everything that a restore does, decided before anything is written. Its JSON form is that of the report.
type Plan struct {
	Version   int    `json:"version"` // that of the JSON form
	Tool      string `json:"tool"`
	Time      string `json:"time"`
	Restored  bool   `json:"restored"`
	Directory string `json:"directory"` // the log directory
	Backup    Backup `json:"backup"`    // what is restored
	ClusterID string `json:"clusterId"`
	NodeID    int32  `json:"nodeId"`
	// DirectoryID is what it will say too; empty for none, and in a plan that has yet to draw a new one.
	DirectoryID     string `json:"directoryId,omitempty"`
	DirectoryChoice string `json:"directoryChoice"` // where it comes from: "kept", "new", "given", or "none"
	Role            Role   `json:"role"`            // what the node will be in the quorum
	// Advance is how the restored log advances producer IDs and epochs; zero for a node that does not vote.
	Advance recovery.Advance `json:"advance,omitzero"`
	// QuorumState is the origin of the quorum-state file: "kept", "next epoch", "new epoch",
	// or "none" if the backup has no such file.
	QuorumState string   `json:"quorumStateOrigin"`
	Files       []File   `json:"files"` // what the directory will hold
	Warnings    []string `json:"warnings"`
	Steps       []Step   `json:"steps"`

	opts    Options
	archive *archive.Archive
	details *backup.Details
	quorum  []byte // the new quorum-state; nil if the backup's is kept
	props   metaprops.Properties
	staged  []stage.File

	continuation continuation
}

// Backup is the archive that is restored.
type Backup struct {
	File    string          `json:"file"`
	Digest  string          `json:"digest"`
	Created string          `json:"created"`
	Details *backup.Details `json:"details"` // what the backup says of itself
}

// File is a file of the directory.
type File struct {
	Path   string `json:"path"`
	Size   int64  `json:"size"`   // in bytes; 0 for a file that is yet to be made
	Origin string `json:"origin"` // "backup", or "new" for a file that is made again
}

const (
	fromBackup = "backup"
	writtenNew = "new"
)

const quorumStateName = metalog.PartitionDir + "/quorum-state"

// NewPlan decides everything. Nothing is written, and a new directory ID is not drawn yet. The error is a *fault.Error, or one of
// reading the archive.
func NewPlan(a *archive.Archive, o Options) (*Plan, error) {
	p := &Plan{
		Version: 1, Tool: o.Tool, Time: o.Now.UTC().Format(time.RFC3339), Directory: o.Dir,
		Warnings: []string{}, Steps: []Step{}, opts: o, archive: a,
	}
	for _, step := range []func() error{
		p.readBackup, p.decideDirectoryID, p.decideRole, p.planAdvance, p.decideQuorumState, p.listFiles,
	} {
		if err := step(); err != nil {
			return nil, err
		}
	}
	p.warn()
	p.next()
	return p, nil
}

func (p *Plan) readBackup() error {
	m := &p.archive.Manifest
	if m.Kind == archive.Bundle {
		return refuse("pass an archive created by 'kraftctl backup'; incident bundles can only be read with "+
			"'kraftctl inspect'",
			"cannot restore incident bundle %s: its SCRAM credentials and secret configuration values were replaced "+
				"with %s", p.opts.File, release.Redacted)
	}
	details, err := backup.ParseDetails(m)
	if err != nil {
		return refuse("pass an archive created by 'kraftctl backup'", "%s: %v", p.opts.File, err)
	}
	text, err := fs.ReadFile(p.archive.FS, metaprops.Name)
	if errors.Is(err, fs.ErrNotExist) {
		return refuse("back up the node's entire log directory, not only "+metalog.PartitionDir,
			"%s does not contain %s", p.opts.File, metaprops.Name)
	}
	if err != nil {
		return err
	}
	if p.props, err = metaprops.Parse(text); err != nil {
		return refuse("create a new backup of the node's log directory",
			"%s contains an invalid meta.properties file: %v", p.opts.File, err)
	}
	if p.props.Version != 1 {
		return refuse("restore a controller's backup instead; for a broker, run 'kraftctl format' and let it fetch "+
			"the metadata from the controllers",
			"cannot restore %s because it is from a broker that was created in ZooKeeper mode (meta.properties "+
				"version %d)",
			p.opts.File, p.props.Version)
	}
	if details.NodeID != p.props.NodeID || details.ClusterID != p.props.ClusterID {
		return refuse("use another copy of the backup",
			"the manifest of %s lists node %d of cluster %s, but its meta.properties has node %d of cluster %s",
			p.opts.File, details.NodeID, details.ClusterID, p.props.NodeID, p.props.ClusterID)
	}
	if p.props.ClusterID == "" {
		if p.opts.ClusterID == "" {
			return refuse("pass the cluster ID with --cluster-id; you can find it in any node's meta.properties or "+
				"at the start of a broker's server.log",
				"%s has no cluster ID because it was taken over the network from a cluster that did not report one",
				p.opts.File)
		}
		p.props.ClusterID = p.opts.ClusterID
	}
	if p.NodeID = p.opts.Node; p.NodeID == SameNode {
		p.NodeID = p.props.NodeID
	}
	p.details, p.ClusterID = details, p.props.ClusterID
	p.Backup = Backup{File: p.opts.File, Digest: m.Digest, Created: m.Created, Details: details}
	return nil
}

func (p *Plan) sameNode() bool { return p.NodeID == p.props.NodeID }

const (
	choiceKept  = "kept"
	choiceNew   = "new"
	choiceGiven = "given"
	choiceNone  = "none"
)

func (p *Plan) decideDirectoryID() error {
	stored, wanted := p.details.DirectoryID, cmp.Or(p.opts.DirectoryID, Keep)
	if p.opts.DirectoryID == "" && stored != "" && !p.sameNode() {
		wanted = New
	}
	switch written := release.DirectoryIDs.Contains(p.opts.Release); {
	case !written && wanted != Keep:
		return refuse("remove --directory-id, or pass --kafka-version 3.7 or later",
			"Kafka %s does not support directory IDs in meta.properties", p.opts.Release)
	case !written || wanted == Keep && stored == "":
		p.DirectoryChoice = choiceNone
	case wanted == New:
		p.DirectoryChoice = choiceNew
	case wanted != Keep:
		return p.giveDirectoryID(wanted)
	case !p.sameNode():
		return p.refuseTwins(stored)
	default:
		p.DirectoryChoice, p.DirectoryID = choiceKept, stored
	}
	return nil
}

func (p *Plan) refuseTwins(id string) error {
	return refuse(fmt.Sprintf("remove --directory-id to generate a new directory ID for node %d",
		p.NodeID), "directory ID %s already belongs to node %d; directory IDs must be unique", id, p.props.NodeID)
}

func (p *Plan) giveDirectoryID(text string) error {
	id, err := clusterid.Parse(text)
	if err != nil || id.String() != text {
		return refuse("generate a directory ID with 'kraftctl random-uuid'",
			"invalid value %q for --directory-id: must be \"new\", \"keep\" or a 22-character ID", text)
	}
	if id.ReservedDirectory() {
		return refuse("generate another directory ID with 'kraftctl random-uuid'",
			"directory ID %s is reserved by Kafka", text)
	}
	if text == p.details.DirectoryID && !p.sameNode() {
		return p.refuseTwins(text)
	}
	for _, v := range p.details.Voters {
		if v.DirectoryID == text && v.ID != p.NodeID {
			return refuse("generate another directory ID with 'kraftctl random-uuid'",
				"directory ID %s already belongs to voter %d; directory IDs must be unique", text, v.ID)
		}
	}
	p.DirectoryChoice, p.DirectoryID = choiceGiven, text
	if text == p.details.DirectoryID {
		p.DirectoryChoice = choiceKept
	}
	return nil
}
